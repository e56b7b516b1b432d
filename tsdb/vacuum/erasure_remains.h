/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what an erasure (docs/internals/erasure.md) has not removed from the state yet. 'index' is
 * that of its VACUUM command. Any thread. */
#ifndef TIDEMARK_TSDB_VACUUM_ERASURE_REMAINS_H
#define TIDEMARK_TSDB_VACUUM_ERASURE_REMAINS_H

#include "tsdb/view.h"

/* ERR_CORRUPT: the finished vacuum has skipped a part with rows of one of the tables, because it
 * could not read it. */
MUST_CHECK enum err_code erasure_check_parts(const struct tsdb_view *v, const uint64_t *table_ids,
                                             size_t count, uint64_t index, struct err *e);

/* Follows the removal of a table's empty series, and then of the records in its ended files that
 * were outdated by that time. It starts with zeros. */
struct erasure_watch {
    bool is_done;
    bool waits; /* for the leader to remove something */
    /* The remaining fields are private. */
    uint64_t series_id;
    uint64_t swept_index;
};

/* Looks at a few thousand series. 't' is a stored table of the view, or NULL if it was dropped.
 * Fails if rows cannot be read. */
MUST_CHECK enum err_code erasure_watch_step(struct erasure_watch *w, const struct tsdb_view *v,
                                            const struct table *t, uint64_t index, struct err *e);

#endif
