/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises the format of a file or request body from its first bytes, so that a parser that gets
 * the wrong format can advise the user. */
#ifndef TIDEMARK_PROTO_INGEST_DATA_FORMAT_H
#define TIDEMARK_PROTO_INGEST_DATA_FORMAT_H

#include "base/bytes.h"

enum data_format {
    DATA_FORMAT_UNKNOWN, /* such as CSV */
    DATA_FORMAT_JSON,
    DATA_FORMAT_LINES,
    DATA_FORMAT_PARQUET,
    DATA_FORMAT_GZIP,
    DATA_FORMAT_UTF16,
};

/* Guesses the format from at most the first 64 KiB. A text whose first line is valid line protocol
 * is never JSON. */
enum data_format data_format_guess(struct bytes start);
/* Whether the first line has separated fields. That is enough for advice, but not for a refusal. */
bool data_format_may_be_csv(struct bytes start);

#endif
