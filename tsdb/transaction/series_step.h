/* SPDX-License-Identifier: Apache-2.0 */
/* A range delete or a tag change of a transaction (proto/transaction.h), resolved against a
 * catalog.
 *
 * It borrows from the step and from the catalog. One thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_SERIES_STEP_H
#define TIDEMARK_TSDB_TRANSACTION_SERIES_STEP_H

#include "proto/transaction.h"
#include "tsdb/catalog/tag_values.h"
#include "tsdb/ended/id_selection.h"
#include "tsdb/store/tombstones.h"
#include "tsdb/transaction/row_step.h"

struct series_step {
    struct table *table;
    bool deletes; /* false: it changes tags */
    bool all_series;
    struct bytes *keys; /* series keys, sorted and distinct */
    int64_t *lasts;     /* delete only: last deleted time for each key */
    size_t key_count;
    struct id_selection ids; /* in place of the keys and the values */
    int64_t first;           /* delete only: the time range [first, last] */
    int64_t last;
    uint64_t row_count;       /* delete only: number of rows that the statement saw; 0: unknown */
    struct tag_values values; /* tag change only: the new values */
};

/* Decodes a range delete or a tag change. Errors: ERR_INVALID, ERR_RANGE, ERR_NOT_FOUND, and
 * ERR_STATE as for table_need_id(). After an error there is nothing to free. */
MUST_CHECK enum err_code series_step_init(struct series_step *s, const struct catalog *catalog,
                                          const struct step *step, bool after_gaps, struct err *e);
void series_step_deinit(struct series_step *s);

/* For a delete: adds a row tombstone to 'out' for each series that the step names by key. */
void series_step_draft(const struct series_step *s, series_resolver *resolve, void *context,
                       struct row_tombstones_draft *out);
/* For a delete of all series or by ids: returns 't' plus the step's tombstone at log index 'index'. The
 * caller owns the result. */
struct tombstones *series_step_hide_all(const struct series_step *s, struct tombstones *t,
                                        uint64_t index);

#endif
