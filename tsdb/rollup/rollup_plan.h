/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the materialized views that a partial scan reads. It is done when the scan opens, because
 * the marks change with every late row.
 *
 * A plan is a list of levels: a view, and then the views that it is stacked on. What is dirty or
 * ragged at one level comes from the next one, and after the last from the rows (rollup_reader.h).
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
    int64_t first; /* the stored buckets from this start on may be read, */
    int64_t end;   /* up to before this one */
};

struct rollup_plan {
    bool reads_frozen;
    struct rollup_level levels[ROLLUP_LEVELS_MAX];
    size_t level_count;
    _Atomic uint64_t stored_count; /* as in struct rollup_use */
    _Atomic uint64_t computed_count;
};

/* Sets r->rollup, which stays NULL if no view helps. It lives in the request's arena. For the two
 * options see struct tsdb_query. ERR_NOT_FOUND, ERR_INVALID: view 'rollup_id' cannot answer. */
MUST_CHECK enum err_code rollup_plan_choose(struct scan_request *r, const struct tsdb_view *v,
                                            uint64_t rollup_id, bool without_rollups,
                                            struct err *e);

/* What a reader wants of state views. */
struct rollup_demand {
    const struct table *source;
    uint64_t view_id;
    /* The content of that view, with its frozen buckets. Else the table's, from that view or from
     * one that is stacked on it. */
    bool is_content;
    bool without_rollups; /* as in struct tsdb_query */
    int64_t from;         /* both included */
    int64_t until;
    struct bucket_scale scale; /* of the reader's buckets */
    int64_t stored_from;       /* earlier times come from the rows */
};

/* The plan has no level if no view helps. */
void rollup_plan_for_states(struct rollup_plan *p, const struct tsdb_view *v,
                            const struct rollup_demand *demand);

/* Whether the scan may give buckets at times that have no rows any more. 'p' may be NULL. */
bool rollup_plan_has_frozen(const struct rollup_plan *p);

/* Adds the frozen buckets of the series to a span of their rows. */
void rollup_plan_add_span(struct series_span *x, const struct tsdb_view *v,
                          const struct scan_request *r, const struct series *const *series,
                          size_t count);

/* Whether the view is that of a transaction which has changed the rows of that table, or the buckets
 * of its materialized views. */
bool rollup_source_is_changed(const struct tsdb_view *v, uint64_t table_id);

#endif
