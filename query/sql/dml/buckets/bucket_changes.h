/* SPDX-License-Identifier: Apache-2.0 */
/* Changes the frozen buckets of a materialized view. Each change is a step of the transaction, which
 * the transaction itself does not see. It needs the right to define the view. */
#ifndef TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_CHANGES_H
#define TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_CHANGES_H

#include "proto/rollup_change.h"
#include "sql/dml/row_changes.h"
#include "sql/planner/view_buckets.h"
#include "sql/session/sql_figures.h"

/* The time that the watermarks follow. */
static inline uint64_t sql_now_ms(const struct sql_context *c)
{
    const struct sql_backend *b = c->settings->backend;
    return (uint64_t)sql_trusted_time(c, b != NULL ? b->now_ns(b->self) : c->settings->now) /
           1000000;
}

/* --- bucket_times.c. Times are stored ones. --- */

/* Binds the view's query. After an error, the result has only the stored buckets. */
struct view_buckets sql_view_buckets(struct sql_arena *a, const struct table *view);
/* For messages. 'view' may also be the table. */
const char *sql_view_time_text(struct sql_arena *a, const struct table *view, int64_t time);

/* --- bucket_wait.c --- */

/* Waits until the leader has stored the buckets of a committed view that are dirty now, or at least
 * those with times up to 'last'. Returns whether these can be frozen. */
bool sql_await_buckets(struct sql_execution *x, const struct table *view, int64_t last);
/* Waits until the view stores nothing of the rows that are deleted by now. A series whose buckets
 * cannot be computed loses the stored form of its dirty buckets. */
void sql_remove_stale_buckets(struct sql_execution *x, const struct table *view);

/* --- bucket_steps.c --- */

/* Sends a notice if this first record of a load freezes buckets. */
void sql_tell_of_loaded_buckets(struct sql_context *c, const struct table *view,
                                struct bytes encoded);
/* Appends the change to 'body', which may have keys or records, and sets its view. */
void sql_put_bucket_change(struct buf *body, const struct table *view, struct rollup_change change);
/* Adds the step, and releases the body. */
bool sql_transaction_change_buckets(struct sql_transaction *t, struct sql_context *c,
                                    const struct table *view, struct buf *body);

/* Adds a ROLLUP_KEEP for a view of 'table'. */
bool sql_transaction_keep_buckets(struct sql_transaction *t, struct sql_context *c,
                                  const struct table *table, const struct table *view,
                                  int64_t last);

/* Whether the transaction has changed buckets of the view. No read sees that before the commit. */
bool sql_has_bucket_steps(const struct sql_transaction *t, const struct table *view);
/* Whether a statement with that list of columns loads exported buckets into the view. */
bool sql_loads_buckets(const struct sql_context *c, const struct table *view,
                       struct sql_list names);
/* The one target of such a statement. A writer with it makes the bodies of steps. */
bool sql_bucket_targets(struct sql_arena *a, const struct table *view, struct sql_targets *out);

/* --- bucket_keep.c --- */

/* The views of a table, also the stacked ones. *place starts as 0. NULL: there is no more. */
const struct table *sql_next_view_of(const struct catalog *catalog, const struct table *t,
                                     size_t *place);
bool sql_has_start_offset(const struct catalog *catalog, const struct table *t); /* one of them */
/* Where the stored buckets end that are older than the offset. INT64_MIN: the view has none. */
int64_t sql_keepable_end(struct sql_execution *x, const struct table *t, const struct table *view);
/* Before a DELETE of all rows of a table up to the stored time 'last'. The oldest is at 'first'. */
void sql_keep_old_buckets(struct sql_execution *x, const struct table *t, int64_t first,
                          int64_t last);

/* --- bucket_remains.c --- */

struct sql_bucket_remains;

/* For a DELETE on a table with views. */
const struct sql_bucket_remains *sql_bind_bucket_remains(const struct sql_changed_table *t,
                                                         const struct sql_condition_parts *parts);
/* After it has run: warns if it has selected frozen buckets, and names those that it has cut. */
void sql_report_bucket_remains(struct sql_execution *x, const struct sql_bucket_remains *r,
                               bool is_purge);
/* Names the buckets that a TRUNCATE of the table cuts. */
void sql_report_truncated_buckets(struct sql_execution *x, const struct table *t);

/* --- bucket_selection.c --- */

/* What the condition of a DELETE on a view selects. */
struct sql_bucket_selection {
    /* The start of each bucket and the primary tags of its series. With 'read', a row for each stored
     * group, which also has its keys. */
    struct sql_query buckets;
    bool selects_series;
    const struct sql_state_read *read; /* not NULL: it selects single groups of a state view */
    struct sql_query unstored;         /* with 'read': gives a row if such a group is not stored */
};

struct sql_bucket_delete {
    const struct table *view;
    const struct table *source;
    const struct sql_query *count;
    struct sql_bucket_selection shown;
    struct sql_bucket_selection all; /* also what the view hides, if the user may read the table */
    bool skips_hidden; /* the view may hide series, and the user may not read the table */
};

/* 'where' may be NULL. */
const struct sql_bucket_delete *sql_bind_bucket_delete(const struct sql_changed_table *t,
                                                       struct sql_node *where);

/* --- bucket_delete.c --- */

void sql_run_bucket_delete(struct sql_execution *x, const struct sql_bucket_delete *plan);
/* Sets the statement's count, and returns the selection whose frozen buckets are to be removed. NULL
 * after an error, which is 55000 if the view shows a selected bucket that is not frozen. */
const struct sql_bucket_selection *sql_begin_bucket_delete(struct sql_execution *x,
                                                           const struct sql_bucket_delete *plan,
                                                           struct tsdb_view *v);

/* --- group_delete.c --- */

void sql_run_group_delete(struct sql_execution *x, const struct sql_bucket_delete *plan);

#endif
