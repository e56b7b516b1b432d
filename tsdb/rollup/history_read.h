/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a read where the expired times of a table are.
 *
 *        1h               5m              rows
 *   ────────────┼────────────────┼─────────────────► time
 *           its 'end'     its 'end', the boundary
 *
 * Each time has one source: the coarsest level of KEEP that has frozen it, or else the rows.
 * Times are in the table's precision, and ranges are inclusive. Nothing here reads a file. Any
 * thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_HISTORY_READ_H
#define TIDEMARK_TSDB_ROLLUP_HISTORY_READ_H

#include "tsdb/query/scan_request.h"
#include "tsdb/rollup/rollup_coverage.h"

struct tsdb_view;

struct history_span {
    const struct table *level; /* borrowed from the view's catalog */
    int64_t end;               /* exclusive */
};

/* The levels that are the source of some time, oldest times first. */
struct history_spans {
    struct history_span items[ROLLUP_LEVELS_MAX];
    size_t count;
    int64_t boundary; /* INT64_MIN: there are no spans */
};

struct history_spans history_spans_of(const struct tsdb_view *v, const struct table *t);
/* Returns NULL for a time of the rows. */
const struct history_span *history_span_at(const struct history_spans *h, int64_t time);
void history_print_time(int64_t time, uint32_t precision, struct buf *out);
/* Appends the resolutions within a range: "1h before 2024-01-02T00:00:00Z, and 5m before ...". */
void history_spans_print(const struct history_spans *h, int64_t from, int64_t until,
                         struct buf *out);

/* False only if no frozen bucket of the materialized view overlaps the range. */
bool history_view_may_have(const struct tsdb_view *v, const struct table *view, int64_t from,
                           int64_t until);
/* The same for all spans. */
bool history_may_have(const struct tsdb_view *v, const struct history_spans *h, int64_t from,
                      int64_t until);
/* Appends the warning for a read that sees only rows. 'reason' follows the word "because". */
void history_print_warning(const struct history_spans *h, const struct table *t, const char *reason,
                           struct buf *out);

/* Whether a level has what the partial scan needs. If not, appends the reason to 'why'.
 * The only condition that it can apply is IS NOT NULL on the one aggregated column. */
bool history_can_answer(const struct table *level, const struct scan_request *r, struct buf *why);
/* Returns the stored aggregate from which aggregate 'index' of such a scan follows. Under IS NOT
 * NULL, MIN and MAX of the time are the times of the column's FIRST and LAST. */
struct aggregate history_stored_aggregate(const struct scan_request *r, size_t index);

/* --- history_gaps.c: the times for which an answer is not whole --- */

/* Steps through the gaps within a range of times. */
struct history_gaps {
    const struct tsdb_view *view;
    const struct table *table; /* the source table */
    struct time_range times;
    const struct table *holder; /* the level or view that has the current gap */
    size_t position;
};

/* 'relation' is a level, a materialized view, or a table, which stands for all its levels. */
struct history_gaps history_gaps_of(const struct tsdb_view *v, const struct table *relation,
                                    struct time_range times);
const struct rollup_gap *history_gaps_next(struct history_gaps *g); /* NULL: the end */
/* Whether a scan that the level can answer reads a measure of this gap of a column. */
bool history_gap_has_aggregate(const struct rollup_gap *gap, const struct table *level,
                               const struct scan_request *r);
/* Appends a phrase such as 'lacks "v" before 2024-01-02T00:00:00Z (not kept at that time)'. */
void history_gap_print(const struct rollup_gap *gap, const struct table *t, struct buf *out);
/* Appends the warning for a read that meets the current gap. */
void history_gap_print_warning(const struct history_gaps *g, const struct rollup_gap *gap,
                               struct buf *out);

#endif
