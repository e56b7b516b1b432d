/* SPDX-License-Identifier: Apache-2.0 */
/* Moves work into the scans of stored tables (struct sql_scan), wherever the result is the same.
 * This header declares the functions of all push-down files.
 *
 *   conditions   a time range; any condition on tags; a column compared with a value
 *   aggregates   the scan returns partial aggregates by tags and time, which the plan combines
 *   order        by any expressions of tags, by time, or by both
 *   no order     a hypertable is read as it is stored, where the plan needs no order
 *   newest rows  where the plan discards all other rows of a series
 *   keys         an index of an ordinary table finds the rows, or gives them in order
 *   joins        the keys of a small input select the series or rows of the other; two tables
 *                are joined on series and time in their stored order
 *
 * A value may be any expression that is the same for all rows, so it is known only when the scan
 * starts. With the setting push_down_off, this is done only for materialized views and history. */
#ifndef TIDEMARK_SQL_PLANNER_PUSH_DOWN_H
#define TIDEMARK_SQL_PLANNER_PUSH_DOWN_H

#include "sql/functions/time/sql_bucket.h"
#include "sql/planner/effects.h"

/* --- push_conditions.c --- */

/* Flags for the kinds of scan column that an expression reads. Columns of other nodes are
 * ignored. */
enum {
    SQL_READS_TAG = 1,
    SQL_READS_TIME = 2,
    SQL_READS_VALUE = 4, /* a column other than the time and the tags, or a volatile function */
};

unsigned sql_reads(const struct sql_program *p, const struct sql_plan *scan,
                   const struct sql_expr *e);
/* Whether 'e' is not NULL and has the same value for all rows of a series. */
bool sql_reads_only_tags(const struct sql_program *p, const struct sql_plan *scan,
                         const struct sql_expr *e);
/* Returns the non-aggregating scan at or below 'plan' if only projections without side effects lie
 * between them. Otherwise returns NULL. */
struct sql_plan *sql_scan_below(struct sql_plan *plan);
/* Rewrites 'e', an expression over the output of 'plan', over the first node from 'plan' down that
 * is not a projection. Returns NULL if that is impossible. */
struct sql_expr *sql_below_projections(struct sql_program *p, const struct sql_plan *plan,
                                       struct sql_expr *e);
/* Returns the column whose stored values 'e' yields unchanged, or NULL. */
const struct sql_expr *sql_stored_column_of(const struct sql_expr *e);
/* Whether storage can select the rows whose field is equal to a value. */
bool sql_can_test_equality(const struct table *t, size_t source);
/* Returns the conditions that the scan did not take. */
struct sql_list sql_push_conditions(struct sql_program *p, struct sql_plan *scan,
                                    struct sql_list conditions);

/* --- push_keys.c --- */

/* Whether scans use an index on the fields of the constraint. */
bool sql_constraint_finds_rows(const struct constraint *k);
/* Chooses the indexes for a scan (scan.keys) from its pushed conditions. Call it again after adding
 * conditions. */
void sql_choose_keys(struct sql_program *p, struct sql_plan *scan);
/* Whether an index gives the rows of a scan in the order of an expression. */
bool sql_has_key_order(const struct sql_program *p, const struct sql_plan *scan,
                       const struct sql_expr *key);
/* Lets the scan below a sort with a limit read in index order and stop early. Returns false if the
 * first sort key has no index. */
bool sql_push_key_order(struct sql_program *p, struct sql_plan *sort);

/* --- push_joins.c --- */

/* Passes the key values of one join input to the scans of the other. Call it top-down, for a join
 * before the joins below it. */
void sql_push_join_keys(struct sql_program *p, struct sql_plan *join);
/* Chooses the input that each hash join of the tree reads first, and adds runtime filters on its
 * keys above the scans of the other input. Call it when the order of all nodes is final. */
void sql_add_key_filters(struct sql_program *p, struct sql_plan *plan);
/* Whether a scan can look up rows by the stored column 'source' without reading the whole table. */
bool sql_finds_rows_by(const struct table *t, size_t source);

/* --- merge_joins.c --- */

/* Sorts each input of a merge join by the join keys. */
void sql_sort_inputs(struct sql_program *p, struct sql_plan *join);
/* Turns 'join' into a merge join if its scans can return rows in key order. Call it bottom-up,
 * after the joins below it. */
void sql_choose_merge(struct sql_program *p, struct sql_plan *join);

/* --- lateral_joins.c --- */

/* Takes an input that needs no lateral argument out of the part of a join that is repeated. Returns
 * the plan that replaces the join, or NULL. Call it before conditions are pushed down. */
struct sql_plan *sql_lift_from_lateral(struct sql_program *p, struct sql_plan *join);

/* --- push_top.c --- */

/* If 'plan' is a filter or DISTINCT that keeps only the first rows of each group, adds a top-N step
 * before its window or sort. Call it when the order of the nodes below is final. */
void sql_push_top(struct sql_program *p, struct sql_plan *plan);

/* --- push_aggregates.c, combine.c --- */

/* Call after the conditions below the aggregation are pushed down. */
void sql_push_aggregates(struct sql_program *p, struct sql_plan *aggregation);

/* Whether a scan can compute partial results of this aggregate, given suitable arguments. */
bool sql_is_partial_aggregate(const struct sql_expr *call);

/* The aggregates that combine partial results. Their arguments are the columns of a struct
 * sql_pushed_aggregate. */
extern const struct sql_function sql_combine_count;
extern const struct sql_function sql_combine_sum;
extern const struct sql_function sql_combine_average;
extern const struct sql_function sql_combine_long_sum; /* these two are for a long numeric */
extern const struct sql_function sql_combine_long_average;
/* These take the lower and upper half of an integer sum, and a factor. They give the halves of the
 * product, and the product as a float8. The last also takes the scale of the product. */
extern const struct sql_function sql_product_low;
extern const struct sql_function sql_product_high;
extern const struct sql_function sql_product_real;

/* --- history_scaling.c --- */

struct sql_scaling {
    struct sql_expr *column; /* NULL: the expression is no column scaled by constants */
    bool reverses;           /* a greater value of the column gives a smaller result */
    bool is_linear; /* nothing rounds more than float8 does, so a sum can be scaled instead */
    /* With 'is_linear': the operations on integers and numerics multiply by factor / 10^scale. */
    int64_t factor;
    int32_t scale;
};

struct sql_scaling sql_scaling_of(struct sql_expr *e);
/* Applies the float8 operations of a scaled column 'e' to 'sum', which is a float8. */
struct sql_expr *sql_scale_real(struct sql_program *p, const struct sql_expr *e,
                                struct sql_expr *sum);

/* --- history_sets.c. These change only plans that read a table with KEEP. --- */

void sql_push_distinct(struct sql_program *p, const struct sql_plan *distinct);
/* For an aggregation that has only projections between itself and a UNION ALL. */
void sql_push_into_union(struct sql_program *p, struct sql_plan *aggregation);

/* --- history_times.c --- */

/* Turns a condition such as "$1 IS NULL OR time >= $1" into a plain bound. Returns any other as it is. */
struct sql_expr *sql_fold_optional_bound(struct sql_program *p, const struct sql_expr *time,
                                         struct sql_expr *e);
/* Like sql_collect_buckets(), but also for to_char() of the time and its comparison with a date. */
bool sql_collect_history_buckets(struct sql_program *p, struct sql_expr *e,
                                 const struct sql_expr *time, struct sql_list *buckets);

/* --- push_rollups.c --- */

/* Whether 'e' is a call of time_bucket() or date_bin() whose arguments are constant except for the
 * time. */
bool sql_constant_bucket(struct sql_context *c, const struct sql_expr *e, struct sql_bucket *out);
struct sql_expr *sql_bucket_input(const struct sql_expr *bucket); /* returns the time argument */
/* Makes the scan below 'plan', the bound query of a materialized view, read the view's stored
 * buckets. */
void sql_read_through(struct sql_program *p, struct sql_plan *plan, const struct table *view);
/* Whether the node is a scan of a materialized view's buckets, or a filter above such a scan. */
bool sql_reads_rollup(const struct sql_plan *plan);
/* Whether the table has KEEP, and the scan has a time bucket or a lower bound on the time. */
bool sql_may_read_history(const struct sql_scan *scan);
#define SQL_HISTORY_NEEDS_TIME "the query has neither a time bucket nor a lower bound on the time"
/* Whether the time range of a scan can take the place of a condition. */
bool sql_is_time_bound(struct sql_program *p, const struct sql_plan *scan, struct sql_expr *e);
/* Pushes conditions into a scan that has a struct sql_state_read. Returns the conditions that were
 * not pushed. */
struct sql_list sql_push_state_conditions(struct sql_program *p, struct sql_plan *scan,
                                          struct sql_list conditions);
/* Whether 'e' is a time bucket of the scan's time column, possibly nested in further buckets. */
bool sql_is_bucket_of_time(struct sql_program *p, const struct sql_plan *scan,
                           const struct sql_expr *e);
/* Returns the factor that converts a stored time to the unit of struct sql_bucket, normally
 * nanoseconds. Buckets of an integer time use the column's own unit. */
int64_t sql_bucket_unit(const struct table *t);
/* Whether the result of 'e' depends only on the columns that it reads (sql_immutable.h). */
bool sql_expr_is_immutable(struct sql_arena *a, const struct sql_expr *e);
/* Narrows the time range of a materialized view's scan by the conditions on its buckets. The plan
 * must still evaluate those conditions. */
void sql_push_bucket_range(struct sql_program *p, struct sql_plan *scan,
                           struct sql_list conditions);

/* --- push_order.c --- */

/* Removes the sorts that a scan can do, from the root down. Returns the node that replaces 'plan'. */
struct sql_plan *sql_push_order(struct sql_program *p, struct sql_plan *plan);

/* --- push_unordered.c --- */

/* Marks the scans of a query or subquery that need no order. Call it after sql_push_order(). */
void sql_push_any_order(struct sql_program *p, struct sql_plan *plan);
/* Whether an aggregation is faster on an unordered scan than on one in the order of its keys. */
bool sql_groups_need_no_order(struct sql_program *p, const struct sql_plan *aggregation);
/* Whether a scan probably keeps so few rows that sorting them beats reading in time order. */
bool sql_sorts_few_rows(struct sql_program *p, struct sql_plan *scan);
/* Lets the scan below a sort drop the rows beyond its limit, which must be repeatable. Returns false
 * if the scan cannot do that, or should provide the order instead. */
bool sql_push_sort_bound(struct sql_program *p, const struct sql_plan *sort);

/* --- push_newest.c --- */

/* If 'plan' is a DISTINCT, LIMIT or filter that keeps only the newest row of a series, tells the
 * scan below it to read only those rows. */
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
    const struct sql_expr *seconds; /* the divisor of SQL_BUCKET_EPOCH; NULL means 1 */
    int64_t width;                  /* for SQL_BUCKET_FIELD, in nanoseconds */
};

struct sql_bucket_shape sql_bucket_shape_of(const struct sql_expr *e);
/* Appends the bucket expressions on the column 'time' that occur in 'e'. Returns false if 'e' also
 * reads that column outside a bucket. */
bool sql_collect_buckets(struct sql_program *p, struct sql_expr *e, const struct sql_expr *time,
                         struct sql_list *buckets);
/* Whether 'e' is a non-decreasing function of 'time'. */
bool sql_rises_with(const struct sql_program *p, const struct sql_expr *e,
                    const struct sql_expr *time);

#endif
