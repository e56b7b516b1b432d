/* SPDX-License-Identifier: Apache-2.0 */
/* Parses lines (proto/influx/line_protocol.h) into records, for the tables that are not plain. */
#ifndef TIDEMARK_NODE_INGEST_LINE_RECORDS_H
#define TIDEMARK_NODE_INGEST_LINE_RECORDS_H

#include "ingest/lines/line_batch.h"
#include "node/ingest/ingest_records.h"

/* Adds or refuses each line of those spans of the text. The position of a record is its line number. */
void line_records_parse(struct ingest_records *r, struct bytes text, const struct line_span *spans,
                        size_t span_count);

#endif
