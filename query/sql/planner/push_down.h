/* SPDX-License-Identifier: Apache-2.0 */
/* Moves work into the scans of stored tables (struct sql_scan), wherever the result is the same.
 * This header joins the files that do so.
 *
 *   conditions   a time range; any condition on tags; a column compared with a value
 *   aggregates   the scan returns partial aggregates by tags and time, which the plan combines
 *   order        by any expressions of tags, by time, or by both
 *   newest rows  where the plan discards all other rows of a series
 *   keys         an index of an ordinary table finds the rows, or gives them in order
 *   joins        the keys of a small input select the series or rows of the other; two tables
 *                are joined on series and time in their stored order
 *
 * A value may be any expression that is the same for all rows, so it is known only when the scan
 * starts. With the setting push_down_off, this is done only for materialized views. */
#ifndef TIDEMARK_SQL_PLANNER_PUSH_DOWN_H
#define TIDEMARK_SQL_PLANNER_PUSH_DOWN_H

#include "sql/functions/time/sql_bucket.h"
#include "sql/planner/effects.h"

/* --- push_conditions.c --- */

/* What an expression depends on of the columns of a scan. Other columns do not count. */
enum sql_reads {
    SQL_READS_TAG = 1,
    SQL_READS_TIME = 2,
    SQL_READS_VALUE = 4, /* another column, or a volatile function */
};

unsigned sql_reads(const struct sql_program *p, const struct sql_plan *scan,
                   const struct sql_expr *e);
/* Whether there is an expression, and it is the same for all rows of a series. */
bool sql_reads_only_tags(const struct sql_program *p, const struct sql_plan *scan,
                         const struct sql_expr *e);
/* The scan of rows that a node reads through nothing but projections without effects, or NULL. */
struct sql_plan *sql_scan_below(struct sql_plan *plan);
/* An expression over the columns of 'plan', in terms of the first node from there down that is no
 * projection. NULL: it cannot be moved. */
struct sql_expr *sql_below_projections(struct sql_program *p, const struct sql_plan *plan,
                                       struct sql_expr *e);
/* The column whose stored values an expression has, or NULL. */
const struct sql_expr *sql_stored_column_of(const struct sql_expr *e);
/* Whether storage can select the rows whose field is equal to a value. */
bool sql_can_test_equality(const struct table *t, size_t source);
/* Returns the conditions that the scan did not take. */
struct sql_list sql_push_conditions(struct sql_program *p, struct sql_plan *scan,
                                    struct sql_list conditions);

/* --- push_keys.c --- */

/* Whether scans use an index on the fields of the constraint. */
bool sql_constraint_finds_rows(const struct constraint *k);
/* Sets scan->keys from its tests. Call it again when there are more. */
void sql_choose_keys(struct sql_program *p, struct sql_plan *scan);
/* Whether an index gives the rows of a scan in the order of an expression. */
bool sql_has_key_order(const struct sql_program *p, const struct sql_plan *scan,
                       const struct sql_expr *key);
/* Lets the scan below a sort with a limit stop early. False: it has no index on the first key. */
bool sql_push_key_order(struct sql_program *p, struct sql_plan *sort);

/* --- push_joins.c --- */

/* Call it for a join before the joins below it. */
void sql_push_join_keys(struct sql_program *p, struct sql_plan *join);
/* Chooses the input that each hash join of the tree reads first, and puts filters by its keys above
 * the scans of the other. Call it when the order of all nodes is settled. */
void sql_add_key_filters(struct sql_program *p, struct sql_plan *plan);
/* Whether a scan finds the rows with a value of that field without reading the others. */
bool sql_finds_rows_by(const struct table *t, size_t source);

/* --- merge_joins.c --- */

/* Puts a sort by its keys below each input of a merge join. */
void sql_sort_inputs(struct sql_program *p, struct sql_plan *join);
/* Makes it a merge join if the scans can give that order. Call it after the joins below. */
void sql_choose_merge(struct sql_program *p, struct sql_plan *join);

/* --- lateral_joins.c --- */

/* Takes an input that needs no lateral argument out of the part of a join that is repeated. Returns
 * the plan that replaces the join, or NULL. Call it before conditions are pushed down. */
struct sql_plan *sql_lift_from_lateral(struct sql_program *p, struct sql_plan *join);

/* --- push_top.c --- */

/* Thins out the input of a window or of a sort, if the node is a filter or a DISTINCT that keeps
 * only the first rows of each group. Call it when the order of the nodes below is settled. */
void sql_push_top(struct sql_program *p, struct sql_plan *plan);

/* --- push_aggregates.c, combine.c --- */

/* Call after the conditions below the aggregation are pushed down. */
void sql_push_aggregates(struct sql_program *p, struct sql_plan *aggregation);

/* Whether a scan can compute that function in parts, for fitting arguments. */
bool sql_is_partial_aggregate(const struct sql_expr *call);

/* They take the columns of a struct sql_pushed_aggregate. */
extern const struct sql_function sql_combine_count;
extern const struct sql_function sql_combine_sum;
extern const struct sql_function sql_combine_average;

/* --- push_rollups.c --- */

/* Whether it is a call of time_bucket() or date_bin() in which only the time is no constant. */
bool sql_constant_bucket(struct sql_context *c, const struct sql_expr *e, struct sql_bucket *out);
struct sql_expr *sql_bucket_input(const struct sql_expr *bucket); /* its time */
/* Marks the scan below the bound query of a materialized view. */
void sql_read_through(struct sql_program *p, struct sql_plan *plan, const struct table *view);
/* Whether the node is such a scan, or a filter above one. */
bool sql_reads_rollup(const struct sql_plan *plan);
/* Whether the time range of a scan can take the place of a condition. */
bool sql_is_time_bound(struct sql_program *p, const struct sql_plan *scan, struct sql_expr *e);
/* For a scan with a struct sql_state_read. Returns the conditions that it did not take. */
struct sql_list sql_push_state_conditions(struct sql_program *p, struct sql_plan *scan,
                                          struct sql_list conditions);
/* Whether it is a bucket of the scan's time, or a bucket of such a bucket. */
bool sql_is_bucket_of_time(struct sql_program *p, const struct sql_plan *scan,
                           const struct sql_expr *e);
/* The nanoseconds of a stored time in a struct sql_bucket. That of an integer counts its own unit. */
int64_t sql_bucket_unit(const struct table *t);
/* Whether its result depends on its columns alone (sql_immutable.h). */
bool sql_expr_is_immutable(struct sql_arena *a, const struct sql_expr *e);
/* Narrows the times of such a scan by conditions on its buckets. The plan must still test them. */
void sql_push_bucket_range(struct sql_program *p, struct sql_plan *scan,
                           struct sql_list conditions);

/* --- push_order.c --- */

/* Removes the sorts that a scan can do, from the root down. Returns the node that replaces 'plan'. */
struct sql_plan *sql_push_order(struct sql_program *p, struct sql_plan *plan);

/* --- push_newest.c --- */

/* Marks the scan below a DISTINCT, a LIMIT or a filter that keeps only newest rows. */
void sql_push_newest(struct sql_program *p, struct sql_plan *plan);

/* --- time_buckets.c --- */

/* A bucket is an expression of a timestamptz column that changes only at the ends of known spans
 * of time. Its other arguments are the same for all rows. */
enum sql_bucket_form {
    SQL_BUCKET_NONE,
    SQL_BUCKET_CALL,  /* time_bucket(), date_bin() or date_trunc() */
    SQL_BUCKET_EPOCH, /* floor(extract(epoch FROM time) / seconds) */
    SQL_BUCKET_FIELD, /* a cast to date, or extract() of a field of the session's local time */
    SQL_BUCKET_COUNT, /* time_bucket() of an integer or a date */
};

struct sql_bucket_shape {
    enum sql_bucket_form form;
    struct sql_expr *time;
    const struct sql_expr *seconds; /* EPOCH; NULL: 1 */
    int64_t width;                  /* FIELD: in nanoseconds */
};

struct sql_bucket_shape sql_bucket_shape_of(const struct sql_expr *e);
/* Appends the buckets of the column 'time' in an expression. False: it reads that column in
 * another way too. */
bool sql_collect_buckets(struct sql_program *p, struct sql_expr *e, const struct sql_expr *time,
                         struct sql_list *buckets);
/* Whether a later time never gives a smaller value. */
bool sql_rises_with(const struct sql_program *p, const struct sql_expr *e,
                    const struct sql_expr *time);

#endif
