/* SPDX-License-Identifier: Apache-2.0 */
/* A delete or a tag change of a transaction (proto/transaction.h), resolved against a catalog.
 *
 * It borrows from the step and from the catalog. One thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_SERIES_STEP_H
#define TIDEMARK_TSDB_TRANSACTION_SERIES_STEP_H

#include "proto/transaction.h"
#include "tsdb/catalog/tag_values.h"
#include "tsdb/store/tombstones.h"

struct series_step {
    struct table *table;
    bool all_series;
    struct bytes *keys; /* sorted, each once */
    size_t key_count;
    int64_t first; /* of a delete: its times, both included */
    int64_t last;
    struct tag_values values; /* of a tag change */
};

/* ERR_INVALID, ERR_RANGE, ERR_NOT_FOUND, and ERR_STATE as for table_need_id(). After an error there
 * is nothing to free. */
MUST_CHECK enum err_code series_step_init(struct series_step *s, const struct catalog *catalog,
                                          const struct step *step, bool after_gaps, struct err *e);
void series_step_deinit(struct series_step *s);

bool series_step_names(const struct series_step *s, struct bytes key);
/* The set with a tombstone of 'index' for a delete; the caller's. Only the series that were created
 * up to index 'created_max' count. If the delete names none of them, it adds no tombstone. */
struct tombstones *series_step_hide(const struct series_step *s, struct tombstones *t,
                                    uint64_t index, uint64_t created_max);

#endif
