/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the tag names and the series of a write request into a batch (write_batch.h): for each
 * series its encoded tags, its key and the hash of the key. */
#ifndef TIDEMARK_TSDB_STORE_WRITE_SERIES_H
#define TIDEMARK_TSDB_STORE_WRITE_SERIES_H

#include "tsdb/store/write_batch.h"

/* All occurrences of one repeated field in a well-formed request. Other fields may lie between
 * them. */
struct write_fields {
    struct bytes span; /* bytes from the first occurrence through the last */
    size_t count;
};

/* Parses the tag names and series into 'w', whose table must be set. Fails like
 * write_batch_read(). */
MUST_CHECK enum err_code write_series_read(struct write_batch *w, const struct write_fields *names,
                                           const struct write_fields *series, struct err *e);

#endif
