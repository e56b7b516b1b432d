/* SPDX-License-Identifier: Apache-2.0 */
/* State views: the materialized views whose buckets the executor computes
 * (docs/decisions/0048-sql-computes-the-buckets-of-views.md). They store mergeable aggregate
 * states.
 *
 * An aggregation over such a view, or over its table, is planned in two steps:
 *
 *   aggregation that merges states ── append ─┬─ the stored groups of the clean buckets
 *                                             └─ aggregation into states ── the remaining rows
 *
 * The stored bytes of one series and bucket are its groups, sorted by their bytes:
 *
 *   group:  (is null u8 | [value]) for each stored key | blob for each state
 *
 * sql_state_format.h has the values and the states. The first state is that of count(*). */
#ifndef TIDEMARK_SQL_STATES_STATE_VIEWS_H
#define TIDEMARK_SQL_STATES_STATE_VIEWS_H

#include "sql/functions/sql_state.h"
#include "sql/planner/push_down.h"

/* --- state_layout.c --- */

/* An aggregation of the rows of one scan. All expressions read the columns of that scan. */
struct sql_table_groups {
    struct sql_plan *scan;
    struct sql_list conditions;
    struct sql_list keys;
    struct sql_list calls; /* struct sql_plan_call */
};

/* The keys and aggregate states that a view stores. Tags and the time bucket are not stored keys,
 * because a read gets them from the series and the bucket's start. */
struct sql_layout {
    /* In a chain of views, the one defined directly on the table; NULL while it is being
     * created. */
    const struct table *view;
    struct sql_table_groups stored;
    struct sql_list tag_conditions; /* conditions on tags, which are evaluated at each read */
};

/* Rewrites an aggregation over the columns of its scan. Returns false unless its input is a scan
 * below only filters and projections. */
bool sql_table_groups_of(struct sql_program *p, const struct sql_plan *aggregation,
                         struct sql_table_groups *out);
/* Derives the stored layout from the query of a view that is defined directly on a table. */
struct sql_layout sql_layout_of(struct sql_program *p, const struct sql_table_groups *query);
/* Binds the view at the bottom of the chain under 'view', and sets *out to its aggregation. Returns
 * false after an error. */
bool sql_bind_view_groups(struct sql_program *p, const struct table *view,
                          struct sql_table_groups *out);
/* Derives the layout from a view's query. Fails if it differs from the layout that the view has
 * stored. */
bool sql_stored_layout(struct sql_program *p, const struct table *view,
                       const struct sql_table_groups *query, struct sql_layout *out);
const struct table *sql_lowest_view(const struct catalog *catalog, const struct table *view);
uint64_t sql_layout_signature(const struct sql_layout *l);
/* Visits the top-level expressions of 'g', but not their arguments. */
void sql_table_groups_visit(struct sql_table_groups *g, sql_expr_visitor *visit, void *context);
bool sql_reads_changing_tag(const struct sql_program *p, const struct sql_plan *scan,
                            const struct sql_expr *e);

struct sql_state_call sql_state_call_of(const struct sql_plan_call *call);
/* Returns the index of a call that has the same aggregate state as 'wanted', or SIZE_MAX. */
size_t sql_find_state(struct sql_list calls, const struct sql_plan_call *wanted);
/* Whether the states of a call merge only if their times do not overlap. */
bool sql_needs_disjoint_times(const struct sql_plan_call *call);
/* Whether the rows of each group belong to one series. */
bool sql_groups_by_series(const struct sql_table_groups *g);

/* --- state_plan.c --- */

/* The expression with to[i] in place of each part that equals from[i]. */
struct sql_expr *sql_replace_parts(struct sql_program *p, struct sql_expr *e, struct sql_list from,
                                   struct sql_list to);
/* Returns an expression for the start of the stored bucket that contains 'time'. Its type is bigint
 * if 'time' is not a timestamp. */
struct sql_expr *sql_stored_bucket_of(struct sql_program *p, const struct table *view,
                                      struct sql_expr *time);
/* Plans the union of stored and newly computed aggregate states. It outputs the query's keys, and
 * then a state for each call. 'layout' must refer to the columns of the query's scan, and contain
 * everything that the query needs. */
struct sql_plan *sql_plan_states(struct sql_program *p, const struct sql_table_groups *query,
                                 const struct sql_layout *layout, struct sql_state_read read);
/* Returns an aggregate call that applies 'step' to 'states', a column of partial states of
 * 'call'. */
struct sql_plan_call *sql_merge_call(struct sql_program *p, const struct sql_plan_call *call,
                                     enum sql_state_step step, struct sql_expr *states);

/* --- view_choice.c --- */

/* Before the optimizer: plans each aggregation that reads a state view, or that can use one. */
void sql_use_state_views(struct sql_program *p);

#endif
