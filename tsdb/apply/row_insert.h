/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the rows of a validated write batch in the current state. Apply lane only. */
#ifndef TIDEMARK_TSDB_ROW_INSERT_H
#define TIDEMARK_TSDB_ROW_INSERT_H

#include "tsdb/state/db.h"

/* Returns ERR_FULL unless 'count' more series and 'size' more bytes of tags fit within the
 * limits. */
MUST_CHECK enum err_code row_insert_check_room(const struct tsdb *db, uint64_t count, uint64_t size,
                                               struct err *e);
/* Finds or creates the batch's series that are still unresolved. New series get their ids in batch
 * order. */
void row_insert_make_series(struct tsdb *db, struct write_batch *w, uint64_t index);
/* Stores the rows [from, end) of a batch whose series are set. */
void row_insert_store(struct tsdb *db, const struct write_batch *w, uint64_t index, size_t from,
                      size_t end);
/* Like row_insert_store(), but skips the rows before the time 'cutoff'. */
void row_insert_store_from(struct tsdb *db, const struct write_batch *w, uint64_t index,
                           size_t from, size_t end, int64_t cutoff);

#endif
