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
    const char *text;                /* the normal form of the query */
    const char *database;            /* the database of the view */
    /* Store SQL aggregate states even if the storage engine could compute the view. */
    bool needs_states;
};

/* Fails with 0A000, giving the reason why the query cannot be a materialized view. */
bool rollup_refuse(struct sql_context *c, uint32_t position, const char *format, ...)
    ERR_FORMAT(3, 4);
/* Finds what a view must store for a query. Returns the table or the view in its FROM clause. Fails
 * with 0A000 and the reason if buckets cannot give the query's result. */
const struct table *rollup_wish_of(struct sql_arena *a, const struct rollup_request *request,
                                   struct rollup_wish *out);

/* For a query on a hypertable, sets *tags to the table's tags plus the grouped columns, and returns
 * the table. Returns NULL if no new tag is needed. */
const struct table *rollup_wanted_tags(struct sql_arena *a, const struct sql_select *select,
                                       struct sql_list *tags);

/* --- rollup_states.c --- */

struct sql_program;
struct sql_table_groups;

/* Fills *out, except for the bucket scale, for a view that stores SQL aggregate states. Fails if
 * the query is unsuitable. */
void rollup_wish_states(struct sql_program *p, const struct sql_table_groups *query,
                        struct rollup_wish *out);

/* --- rollup_size.c --- */

/* Warns if the newly created view will be larger than its table, judging by the first rows of a few
 * series. */
void rollup_warn_of_size(struct sql_execution *x, const struct table *view);

/* --- rollup_freeze.c --- */

/* Adds transaction steps that freeze the views built on 't', so that a later step can delete the
 * data of 't' up to *last. Lowers *last to the end of a completed bucket, with a notice. Returns
 * false after an error, or if there is no such bucket. */
bool rollup_freeze_readers(struct sql_execution *x, const struct table *t, int64_t *last);

/* --- rollup_drop.c --- */

/* Adds a transaction step that deletes the fully frozen buckets that start between 'first' and
 * 'last'. */
bool rollup_drop_buckets(struct sql_execution *x, const struct table *view, int64_t first,
                         int64_t last);
/* Adds transaction steps that delete the remainder of a partly expired bucket, or warns if it
 * cannot be frozen. Call it before clearing the view's retention cutoff, which hides that
 * remainder. */
void rollup_drop_expired_rest(struct sql_execution *x, const struct table *view);
/* Deletes the remainder of a partly expired bucket of 'source' before the view 'name' is created on
 * it. The new view would otherwise include that remainder. */
void rollup_drop_rest_of_source(struct sql_execution *x, const struct table *source,
                                const char *name);
/* Returns 'view', followed by the materialized views built directly on it. */
struct sql_list rollup_with_readers(struct sql_arena *a, const struct table *view);

/* --- rollup_policy_calls.c --- */

bool rollup_add_policy(struct sql_call *call);
bool rollup_remove_policy(struct sql_call *call);
/* 'text' is an interval, or NULL for none. */
void draft_set_start_offset(struct table_draft *d, const char *text);

/* --- rollup_refresh.c --- */

/* Returns the materialized view named by the call's first argument, after checking the user's
 * ACCESS_DEFINE right. Returns NULL after an error. */
const struct table *rollup_call_target(struct sql_call *call);

/* --- rollup_statements.c --- */

/* The table or the view that the query of a materialized view names. */
const struct table *rollup_source_of(const struct catalog *catalog, const struct table *view);
/* Adds the changed retention in a materialized view's draft to the transaction. */
void put_view_retention(struct table_draft *d);

/* --- rollup_tables.c --- */

/* Fills timescaledb_information.continuous_aggregates. */
void sql_fill_continuous_aggregates(struct sql_row *r);

#endif
