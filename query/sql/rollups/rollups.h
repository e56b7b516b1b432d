/* SPDX-License-Identifier: Apache-2.0 */
/* Defines and refreshes materialized views, and shows their state. tsdb/rollup/ keeps their buckets.
 *
 * Such a view is a plain view whose definition also has a width and some aggregates. Its query is
 * bound as that of any view, and planner/push_rollups.c makes the scan read the buckets.
 * changes/rollups/ deletes and loads frozen buckets. */
#ifndef TIDEMARK_SQL_ROLLUPS_ROLLUPS_H
#define TIDEMARK_SQL_ROLLUPS_ROLLUPS_H

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/hypertables/hypertables.h"
#include "tsdb/rollup/rollup.h"

/* --- rollup_query.c --- */

struct rollup_request {
    const struct sql_select *select; /* as written */
    const char *text;                /* its normal form */
    const char *database;            /* of the view */
    bool needs_states;               /* even if storage could compute it */
};

/* Fails with 0A000, because buckets cannot give the result of a query. */
bool rollup_refuse(struct sql_context *c, uint32_t position, const char *format, ...)
    ERR_FORMAT(3, 4);
/* Finds what a view must store for a query. Returns the table or the view in its FROM clause. Fails
 * with 0A000 and the reason if buckets cannot give the query's result. */
const struct table *rollup_wish_of(struct sql_arena *a, const struct rollup_request *request,
                                   struct rollup_wish *out);

/* For a query on a hypertable: the table, and its tags with the columns that the query groups by.
 * NULL: it needs no further tag. */
const struct table *rollup_wanted_tags(struct sql_arena *a, const struct sql_select *select,
                                       struct sql_list *tags);

/* --- rollup_states.c --- */

struct sql_program;
struct sql_table_groups;

/* Sets all but the scale for a state view with that query, or refuses the query. */
void rollup_wish_states(struct sql_program *p, const struct sql_table_groups *query,
                        struct rollup_wish *out);

/* --- rollup_size.c --- */

/* For a view that the statement has created. It judges by the first rows of a few series. */
void rollup_warn_of_size(struct sql_execution *x, const struct table *view);

/* --- rollup_freeze.c --- */

/* Adds the steps that freeze the views which read the table or view 't', so that a later step can
 * delete its times up to *last. Lowers *last to the end of a bucket that has ended, with a notice.
 * False: an error, or no such bucket is left. */
bool rollup_freeze_readers(struct sql_execution *x, const struct table *t, int64_t *last);

/* --- rollup_drop.c --- */

/* Adds the step that deletes the wholly frozen buckets which start within these times. */
bool rollup_drop_buckets(struct sql_execution *x, const struct table *view, int64_t first,
                         int64_t last);
/* Before the view loses its floor, which hides what is left of a bucket whose start has expired.
 * Adds the steps that delete that rest, or warns if it cannot be frozen. */
void rollup_drop_expired_rest(struct sql_execution *x, const struct table *view);
/* The same before the view 'name' is created on a table or a view. It would count that rest. */
void rollup_drop_rest_of_source(struct sql_execution *x, const struct table *source,
                                const char *name);
/* The view, and then the materialized views whose query names it. */
struct sql_list rollup_with_readers(struct sql_arena *a, const struct table *view);

/* --- rollup_policy_calls.c --- */

bool rollup_add_policy(struct sql_call *call);
bool rollup_remove_policy(struct sql_call *call);
/* 'text' is an interval, or NULL for none. Before cluster version 4 it only warns. */
void draft_set_start_offset(struct table_draft *d, const char *text);

/* --- rollup_refresh.c --- */

/* The materialized view of the first argument, which the user may define. NULL after an error. */
const struct table *rollup_call_target(struct sql_call *call);

/* --- rollup_statements.c --- */

/* The table or the view that the query of a materialized view names. */
const struct table *rollup_source_of(const struct catalog *catalog, const struct table *view);
/* Puts the draft of a materialized view whose retention has been changed. */
void put_view_retention(struct table_draft *d);

/* --- rollup_tables.c --- */

void sql_fill_continuous_aggregates(struct sql_row *r); /* of timescaledb_information */

#endif
