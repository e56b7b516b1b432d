/* SPDX-License-Identifier: Apache-2.0 */
/* A recall step: brings rows that may lie in cold parts back into memory (safety rule O6).
 *
 * It names time ranges of some series of one table, and holds all rows that a view had in them.
 * Applying it hides the ranges with row tombstones and stores the rows again, so no reader sees a change.
 * A later write in those ranges then needs nothing from a cold part. From cluster version 4 on, an
 * erasure also recalls rows of ordinary tables, and the buckets of materialized views.
 *
 *   body:    table id | table version | snapshot | series ...
 *   series:  key blob | ranges | (from i64 | width) ... | rows | row ...       by rising time
 *   row:     time i64 | value ...                       for each other column of the table
 *   value:   0 u8 for a null, or 1 u8 and then a blob, a u8 for a boolean, or a u64
 *
 * Numbers without a size are varints. 'snapshot' is the index of the view. One thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_RECALL_STEP_H
#define TIDEMARK_TSDB_TRANSACTION_RECALL_STEP_H

#include "tsdb/codec/rows.h"
#include "tsdb/store/row_tombstones.h"
#include "tsdb/store/write_batch.h"

/* --- writing --- */

/* The ranges and rows of one series. A zeroed struct is empty and ready for use. */
struct recall_series {
    struct buf ranges;
    struct buf rows;
    size_t range_count;
    size_t row_count;
};

void recall_step_begin(struct buf *body, const struct table *t, uint64_t snapshot);
void recall_series_put_range(struct recall_series *s, int64_t from, int64_t until);
/* 'rows' has all columns of the table, in its order. */
void recall_series_put_row(struct recall_series *s, const struct rows *rows, size_t at);
/* Appends a series that has at least one range, and frees 's'. */
void recall_step_put_series(struct buf *body, struct bytes key, struct recall_series *s);

/* --- reading --- */

/* A decoded recall step. It borrows from the encoded body and from the catalog. */
struct recall_step {
    uint64_t snapshot;
    struct write_batch batch;   /* the recalled rows, possibly none, with their series resolved */
    struct hidden_list *ranges; /* for each series of the batch */
};

/* Decodes a recall step. Returns ERR_INVALID if it is malformed, and ERR_STATE if the table was
 * altered or dropped or a series is gone. The caller frees 'out' even after an error. */
MUST_CHECK enum err_code recall_step_read(struct recall_step *out, const struct catalog *catalog,
                                          struct bytes body, struct err *e);
void recall_step_deinit(struct recall_step *s);
/* Adds a row tombstone to 'out' for each time range of the step. */
void recall_step_draft(const struct recall_step *s, struct row_tombstones_draft *out);

typedef void recall_key_visitor(void *context, const struct table *t, struct bytes key);

/* Calls 'visit' for the key of each series of an encoded step, as far as the step is valid. */
void recall_step_visit_keys(const struct catalog *catalog, struct bytes body,
                            recall_key_visitor *visit, void *context);

#endif
