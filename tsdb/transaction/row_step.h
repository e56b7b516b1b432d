/* SPDX-License-Identifier: Apache-2.0 */
/* An update or a removal of single rows (proto/row_change.h), resolved against a catalog.
 *
 * The struct is reused for the next step, and borrows from the step and the catalog until then. One
 * thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_ROW_STEP_H
#define TIDEMARK_TSDB_TRANSACTION_ROW_STEP_H

#include "proto/row_change.h"
#include "tsdb/store/row_tombstones.h"
#include "tsdb/store/write_batch.h"

/* A zeroed struct is empty and ready for use. */
struct row_step {
    bool updates;
    struct write_batch old;
    /* New values of an update: the same series and times as 'old', in the same order. */
    struct write_batch new;
    size_t old_size; /* bytes of the old values */
    struct buf old_request;
    struct buf new_request;
};

/* Decodes an update or removal step into 's'. The errors are those of write_batch_read(). */
MUST_CHECK enum err_code row_step_read(struct row_step *s, const struct catalog *catalog,
                                       const struct step *step, bool after_gaps, struct err *e);
void row_step_deinit(struct row_step *s);

/* Returns the id of the table's series with this key, or 0 if there is none. */
typedef uint64_t series_resolver(void *context, const struct table *t, uint64_t hash,
                                 struct bytes key);

/* Adds a row tombstone to 'out' for each row of the step. */
void row_step_draft(const struct row_step *s, series_resolver *resolve, void *context,
                    struct row_tombstones_draft *out);

#endif
