/* SPDX-License-Identifier: Apache-2.0 */
/* Changes the frozen buckets of a materialized view. Each change is a step of the transaction, which
 * the transaction itself does not see. It needs the right to define the view. */
#ifndef TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_CHANGES_H
#define TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_CHANGES_H

#include "proto/rollup_change.h"
#include "sql/dml/row_changes.h"
#include "sql/planner/view_buckets.h"
#include "sql/session/sql_figures.h"

/* The current time for the watermarks of materialized views, corrected if this node's clock is far
 * off. */
static inline uint64_t sql_now_ms(const struct sql_context *c)
{
    const struct sql_backend *b = c->settings->backend;
    return (uint64_t)sql_trusted_time(c, b != NULL ? b->now_ns(b->self) : c->settings->now) /
           1000000;
}

/* --- bucket_times.c; times are in the table's stored units --- */

/* Binds the view's query to find its bucket boundaries. After an error, the result describes only
 * the stored buckets. */
struct view_buckets sql_view_buckets(struct sql_arena *a, const struct table *view);
/* Formats a stored time for a message. 'view' may also be the source table. */
const char *sql_view_time_text(struct sql_arena *a, const struct table *view, int64_t time);

/* --- tag_default.c --- */

/* Returns the default of a tag as text. Returns NULL if the default is null, or on error. */
const struct bytes *sql_tag_default(struct sql_arena *a, struct tsdb_view *v, const struct table *t,
                                    size_t place);

/* --- bucket_wait.c --- */

/* Waits until the leader has stored the buckets of a committed view that are dirty now, or at least
 * those with times up to 'last'. Returns whether these can be frozen. */
bool sql_await_buckets(struct sql_execution *x, const struct table *view, int64_t last);
/* Has the late rows of a table up to 'last' stored in its history, and waits for that. 'action' is ROLLUP_ABSORB or ROLLUP_ABSORB_COPIES. */
void sql_absorb_late_rows(struct sql_execution *x, uint64_t table_id, int64_t last,
                          enum rollup_action action);
/* Waits until the view stores nothing of the rows that are deleted by now. A series whose buckets
 * cannot be computed loses the stored form of its dirty buckets. */
void sql_remove_stale_buckets(struct sql_execution *x, const struct table *view);

/* --- bucket_steps.c --- */

/* Sends a notice if a load of exported buckets freezes buckets. 'encoded' is the load's first
 * record. */
void sql_tell_of_loaded_buckets(struct sql_context *c, const struct table *view,
                                struct bytes encoded);
/* Appends 'change', addressed to 'view', to 'body', which may already hold keys or records. */
void sql_put_bucket_change(struct buf *body, const struct table *view, struct rollup_change change);
/* Adds the bucket change in 'body' as a step of the transaction, and frees 'body'. */
bool sql_transaction_change_buckets(struct sql_transaction *t, struct sql_context *c,
                                    const struct table *view, struct buf *body);

/* Adds a ROLLUP_KEEP for a view of 'table'. */
bool sql_transaction_keep_buckets(struct sql_transaction *t, struct sql_context *c,
                                  const struct table *table, const struct table *view,
                                  int64_t last);

/* Finds the next of a transaction's definition steps that changes buckets of the view. */
bool sql_next_bucket_step(struct cursor *steps, const struct table *view, struct bytes *body);
/* Whether the transaction has changed buckets of the view. No read sees that before the commit. */
bool sql_has_bucket_steps(const struct sql_transaction *t, const struct table *view);
/* Whether a statement with that list of columns loads exported buckets into the view. */
bool sql_loads_buckets(const struct sql_context *c, const struct table *view,
                       struct sql_list names);
/* Builds the single target column of a statement that loads exported buckets. A row writer with
 * this target produces bucket steps instead of write requests. */
bool sql_bucket_targets(struct sql_arena *a, const struct table *view, struct sql_targets *out);

/* --- implied_counts.c --- */

/* Supports the materialized views that answer count() of a NOT NULL column with their count of rows.
 * Releases before 0.6.0 have made them, and a view at the limit of aggregates is one too. */

/* Fails with 2BP01 if such a view relies on the NOT NULL of a column. */
void sql_refuse_implied_count(struct sql_arena *a, const struct table *t, uint32_t column_id);
/* Follows a COPY. A job of pg_restore truncates the table and copies its rows, possibly after another
 * job has loaded the buckets that count them. Tells history that such rows are copies. */
void sql_settle_dumped_rows(struct sql_execution *x, const struct table *t);
/* Appends an exported record to a ROLLUP_LOAD for 'view'. One from such a view gets the counts that it lacks. */
void sql_put_exported_record(struct sql_context *c, const struct table *view, struct bytes record,
                             bool is_first, struct buf *body);

/* --- bucket_keep.c --- */

/* Iterates over the materialized views of a table, including stacked views. *place starts at 0.
 * Returns NULL after the last. */
const struct table *sql_next_view_of(const struct catalog *catalog, const struct table *t,
                                     size_t *place);
/* Whether any materialized view of 't' has a start_offset. */
bool sql_has_start_offset(const struct catalog *catalog, const struct table *t);
/* Returns the end of the stored buckets that are older than the view's start_offset, or INT64_MIN
 * if it has no start_offset. */
int64_t sql_keepable_end(struct sql_execution *x, const struct table *t, const struct table *view);
/* Freezes the buckets that views with a start_offset keep. Call it before deleting all rows of the
 * table up to the stored time 'last'. 'first' is the time of the oldest row. */
void sql_keep_old_buckets(struct sql_execution *x, const struct table *t, int64_t first,
                          int64_t last);

/* --- bucket_fates.c --- */

struct sql_frozen_selection;

/* After a DELETE has run: removes history as tsdb/rollup/delete_rule.h says, and warns if it selects
 * frozen buckets that remain. */
void sql_settle_deleted_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
                                bool is_purge);
/* The same before a TRUNCATE. */
void sql_settle_truncated_buckets(struct sql_execution *x, const struct table *t);
/* Warns if an UPDATE may select rows of frozen buckets, which keep the old values. */
void sql_report_updated_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
                                const struct sql_targets *assigned);

/* --- bucket_cuts.c --- */

/* These warn of the partly frozen buckets that a DELETE or a TRUNCATE leaves incomplete. */
void sql_report_cut_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
                            bool is_purge);
void sql_report_truncated_buckets(struct sql_execution *x, const struct table *t);

/* --- bucket_selection.c --- */

/* What the condition of a DELETE on a view selects. */
struct sql_bucket_selection {
    /* Yields the start of each selected bucket and the primary tags of its series. If 'read' is
     * set, yields one row for each stored group, with the group's keys. */
    struct sql_query buckets;
    bool selects_series;
    /* Set if the DELETE selects single groups of a view with aggregate states. */
    const struct sql_state_read *read;
    /* If 'read' is set: yields a row if a selected group is not stored. */
    struct sql_query unstored;
};

struct sql_bucket_delete {
    const struct table *view;
    const struct table *source;
    const struct sql_query *count;
    struct sql_bucket_selection shown;
    /* Like 'shown', plus the buckets that the view hides if the user may read the table. */
    struct sql_bucket_selection all;
    bool skips_hidden; /* the view may hide series, and the user may not read the table */
};

/* Binds a DELETE on a materialized view. 'where' may be NULL. */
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
