/* SPDX-License-Identifier: Apache-2.0 */
/* Defines and refreshes materialized views, and shows their state. tsdb/rollup/ keeps their buckets.
 *
 * Such a view is a plain view whose definition also has a width and some aggregates. Its query is
 * bound as that of any view, and planner/push_rollups.c makes the scan read the buckets.
 * changes/rollups/ deletes and loads frozen buckets. */
#ifndef TIDEMARK_SQL_ROLLUPS_ROLLUPS_H
#define TIDEMARK_SQL_ROLLUPS_ROLLUPS_H

#include "sql/hypertables/hypertables.h"
#include "tsdb/rollup/rollup.h"

static inline uint64_t sql_now_ms(const struct sql_context *c)
{
    const struct sql_backend *b = c->settings->backend;
    return (uint64_t)(b != NULL ? b->now_ns(b->self) : c->settings->now) / 1000000;
}

/* --- rollup_query.c --- */

/* Finds what a view must store for a query. Returns the table or the view in its FROM clause. Fails
 * with 0A000 and the reason if buckets cannot give the query's result. */
const struct table *rollup_wish_of(struct sql_arena *a, const struct sql_select *select,
                                   struct rollup_wish *out);

/* For a query on a hypertable: the table, and its tags with the columns that the query groups by.
 * NULL: it needs no further tag. */
const struct table *rollup_wanted_tags(struct sql_arena *a, const struct sql_select *select,
                                       struct sql_list *tags);

/* --- rollup_freeze.c --- */

/* Adds the steps that freeze the views which read the table or view 't', so that a later step can
 * delete its times up to *last. Lowers *last to the end of a bucket that has ended, with a notice.
 * False: an error, or no such bucket is left. */
bool rollup_freeze_readers(struct sql_execution *x, const struct table *t, int64_t *last);

/* --- rollup_refresh.c --- */

/* Waits until the leader has stored the buckets of a committed view that are dirty now. */
void rollup_await_buckets(struct sql_execution *x, const struct table *view);

/* --- rollup_statements.c --- */

/* The table or the view that the query of a materialized view names. */
const struct table *rollup_source_of(const struct catalog *catalog, const struct table *view);
/* Puts the draft of a materialized view whose retention has been changed. */
void put_view_retention(struct table_draft *d);

/* --- rollup_tables.c --- */

void sql_fill_continuous_aggregates(struct sql_row *r); /* of timescaledb_information */

#endif
