/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the materialized views that a partial scan reads. It is done when the scan opens, because
 * the marks change with every late row.
 *
 * A plan is a list of levels: a view, and then the views that it is stacked on. Buckets that are
 * dirty or only partly in range at one level are read from the next level, and finally from the
 * rows (rollup_reader.h).
 *
 * A scan of the table takes the widest view that has its aggregates and divides its buckets. It
 * reads no frozen bucket, so it never shows expired rows. A scan that names a view reads them too.
 *
 * A plan is immutable, except for its counters. The view and the request must outlive it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_PLAN_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_PLAN_H

#include <stdatomic.h>

#include "tsdb/query/scan_request.h"
#include "tsdb/query/series_span.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

struct rollup_level {
    const struct table *view;
    const struct rollup_state *state;
    int64_t first; /* stored buckets that start in [first, end) may be read */
    int64_t end;
};

struct rollup_plan {
    bool reads_frozen;
    bool is_history;
    struct rollup_level levels[ROLLUP_LEVELS_MAX];
    size_t level_count;
    _Atomic uint64_t stored_count; /* statistics for struct rollup_use */
    _Atomic uint64_t computed_count;
    atomic_bool lacks_aggregates;
    atomic_bool has_doubts;
};

/* Sets r->rollup, which stays NULL if no view helps. It lives in the request's arena. For the two
 * options see struct tsdb_query. ERR_NOT_FOUND, ERR_INVALID: view 'rollup_id' cannot answer. */
MUST_CHECK enum err_code rollup_plan_choose(struct scan_request *r, const struct tsdb_view *v,
                                            uint64_t rollup_id, bool without_rollups,
                                            struct err *e);

/* Sets r->rollup to all levels of the table's history (history_read.h). A frozen bucket counts at
 * its start, whatever the buckets of the scan are. ERR_INVALID: the levels cannot answer. */
MUST_CHECK enum err_code rollup_plan_history(struct scan_request *r, const struct tsdb_view *v,
                                             bool without_rollups, struct err *e);

/* A request to read from state views, the materialized views whose buckets the SQL executor
 * computes. */
struct rollup_demand {
    const struct table *source;
    uint64_t view_id;
    /* If true, read the content of view 'view_id', including its frozen buckets. Otherwise read the
     * table's content, using that view or one stacked on it. */
    bool is_content;
    bool without_rollups; /* as in struct tsdb_query */
    int64_t from;         /* 'from' and 'until' are inclusive */
    int64_t until;
    struct bucket_scale scale; /* width and origin of the query's buckets */
    int64_t stored_from;       /* earlier times come from the rows */
};

/* Builds the plan for a demand. The plan has no levels if no view helps. */
void rollup_plan_for_states(struct rollup_plan *p, const struct tsdb_view *v,
                            const struct rollup_demand *demand);

/* Whether the scan may give buckets at times that have no rows any more. 'p' may be NULL. */
bool rollup_plan_has_frozen(const struct rollup_plan *p);

/* Finds the nearest time from 'time' on, or with 'down' back, at which a frozen bucket may start.
 * Returns false if there is none. */
bool rollup_plan_nearest_frozen(const struct rollup_plan *p, bool down, int64_t time, int64_t *out);

/* Extends the estimate 'x' of the series' rows by their frozen buckets. */
void rollup_plan_add_span(struct series_span *x, const struct tsdb_view *v,
                          const struct scan_request *r, const struct series *const *series,
                          size_t count);

/* Returns whether 'v' belongs to a transaction that has changed the table's rows or the buckets of
 * its materialized views. */
bool rollup_source_is_changed(const struct tsdb_view *v, uint64_t table_id);

#endif
