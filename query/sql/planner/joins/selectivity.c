/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the distinct values of expressions, and the share of rows that pass conditions.
 *
 * The conditions on one table are evaluated together on its samples, which needs no rule for each
 * operator and sees how the columns depend on each other. Other conditions, such as those with
 * parameters, get a guess by their form. */
#include <math.h>

#include "sql/planner/joins/join_planning.h"
#include "tsdb/catalog/series.h"
#include "tsdb/series/series_limits.h"

enum { GUESSED_VALUES = 200, GUESSED_ITEMS = 10, SAMPLED_SIZE_MAX = 256, TRACED_STEPS_MAX = 64 };

/* A sample of a clustered column changes its value at most at every 8th row, and has more than 32
 * different values. */
enum { CLUSTER_ROWS_MIN = 8, CLUSTER_COUNT_MIN = 32 };

static const double range_share = 1.0 / 3;
static const double other_share = 0.25;

/* Returns the expression from which a projection or grouping computes 'column', or NULL. */
static struct sql_expr *value_of(const struct sql_program *p, const struct sql_expr *column)
{
    const struct sql_plan *plan = sql_info(p, column)->definer;
    if (plan == NULL || (plan->kind != SQL_PLAN_PROJECT && plan->kind != SQL_PLAN_AGGREGATE &&
                         plan->kind != SQL_PLAN_SHARED)) {
        return NULL;
    }
    struct sql_list values = plan->kind == SQL_PLAN_SHARED ? plan->shared->columns : plan->values;
    size_t index = sql_expr_find(plan->defined, column);
    return index < values.count ? values.items[index] : NULL;
}

const struct sql_plan *sql_trace_column(const struct sql_program *p, const struct sql_expr *e,
                                        const struct sql_expr **column)
{
    while (e != NULL && (e = sql_stored_column_of(e)) != NULL) {
        const struct sql_column_info *info = sql_info(p, e);
        if (info->definer != NULL && info->definer->kind == SQL_PLAN_SCAN &&
            info->source < table_field_count(info->definer->scan.table)) {
            *column = e;
            return info->definer;
        }
        e = value_of(p, e);
    }
    return NULL;
}

/* --- distinct values --- */

static bool is_unique_field(const struct table *t, size_t source)
{
    const char *name = table_field(t, (struct stored_index){source}).name;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (constraint_identifies_rows(k) && k->field_count == 1 &&
            strcmp(k->fields[0], name) == 0) {
            return true;
        }
    }
    return source == 0 && table_has_row_ids(t);
}

static double distinct_in_field(struct sql_program *p, const struct table *t, size_t source)
{
    double rows = sql_statistics_rows(p->statistics, t);
    if (is_unique_field(t, source)) {
        return rows;
    }
    if (source >= t->column_count && t->tags[source - t->column_count].primary) {
        return series_estimate_tag_values(t, &t->tags[source - t->column_count]);
    }
    const struct sql_sample *sample = sql_statistics_sample(p->statistics, t, source);
    return sample != NULL && sample->distinct > 0 ? sample->distinct : fmin(rows, GUESSED_VALUES);
}

static double count_distinct(struct sql_program *p, const struct sql_expr *e, double unknown,
                             size_t *steps);

/* The branches of a UNION ALL mostly have the same values, unless a constant tells them apart. */
static double distinct_in_union(struct sql_program *p, const struct sql_plan *append,
                                const struct sql_expr *column, double unknown, size_t *steps)
{
    size_t index = sql_expr_find(append->defined, column);
    if (index >= append->values.count) {
        return unknown;
    }
    double left = count_distinct(p, append->values.items[index], unknown, steps);
    double right = count_distinct(p, append->right_values.items[index], unknown, steps);
    return fmin(left, right) <= 1 ? left + right : fmax(left, right);
}

static double count_distinct(struct sql_program *p, const struct sql_expr *e, double unknown,
                             size_t *steps)
{
    if ((e->traits & SQL_VARIES_BY_ROW) == 0) {
        return 1;
    }
    if (e->type == SQL_BOOL) {
        return 2;
    }
    if (++*steps > TRACED_STEPS_MAX || (e->traits & SQL_HAS_VOLATILE) != 0) {
        return unknown;
    }
    if (e->kind == SQL_EXPR_COLUMN) {
        const struct sql_expr *column = NULL;
        const struct sql_plan *scan = sql_trace_column(p, e, &column);
        if (scan != NULL) {
            return distinct_in_field(p, scan->scan.table, sql_info(p, column)->source);
        }
        const struct sql_plan *definer = sql_info(p, e)->definer;
        if (definer != NULL && definer->kind == SQL_PLAN_APPEND) {
            return distinct_in_union(p, definer, e, unknown, steps);
        }
        const struct sql_expr *value = value_of(p, e);
        return value != NULL ? count_distinct(p, value, unknown, steps) : unknown;
    }
    double count = 1;
    for (uint32_t i = 0; i < e->args.count; i++) {
        count = fmax(count, count_distinct(p, e->args.items[i], unknown, steps));
    }
    /* A time bucket or extracted date field has far fewer distinct values than its input. */
    return sql_bucket_shape_of(e).form != SQL_BUCKET_NONE ? sqrt(count) : count;
}

double sql_distinct_values(struct sql_program *p, const struct sql_expr *e, double unknown)
{
    size_t steps = 0;
    return fmax(1, count_distinct(p, e, unknown, &steps));
}

double sql_value_span(struct sql_program *p, const struct sql_expr *e)
{
    const struct sql_expr *column = NULL;
    const struct sql_plan *scan = sql_type_is_integer(e->type) || e->type == SQL_DATE
                                      ? sql_trace_column(p, e, &column)
                                      : NULL;
    const struct sql_sample *sample =
        scan != NULL
            ? sql_statistics_sample(p->statistics, scan->scan.table, sql_info(p, column)->source)
            : NULL;
    if (sample == NULL || !value_is_integer(sample->type)) {
        return 0;
    }
    int64_t least = INT64_MAX;
    int64_t greatest = INT64_MIN;
    for (size_t i = 0; i < sample->count; i++) {
        int64_t value = (int64_t)sample->words[i];
        least = sample->nulls[i] == 0 && value < least ? value : least;
        greatest = sample->nulls[i] == 0 && value > greatest ? value : greatest;
    }
    return fmax(0, (double)greatest - (double)least + 1);
}

/* --- guesses --- */

static double equal_share(struct sql_program *p, const struct sql_expr *e, double rows)
{
    double unknown = fmin(rows, GUESSED_VALUES);
    double values = sql_distinct_values(p, e->args.items[0], unknown);
    const struct sql_expr *other = e->args.items[1];
    if (e->kind == SQL_EXPR_COMPARE) {
        return 1 / fmax(values, sql_distinct_values(p, other, unknown));
    }
    double items = sql_is_call(other, "array of") ? other->args.count : GUESSED_ITEMS;
    if (other->kind == SQL_EXPR_SUBQUERY) {
        items = fmin(sql_estimate_rows(p, other->subquery->plan), values / 2);
    }
    return fmin(1, items / values);
}

static double guess_share(struct sql_program *p, const struct sql_expr *e, double rows)
{
    if ((e->traits & SQL_VARIES_BY_ROW) == 0) {
        return 1;
    }
    if (e->kind == SQL_EXPR_NOT) {
        return fmax(1 - guess_share(p, e->args.items[0], rows), other_share);
    }
    if (e->kind == SQL_EXPR_AND || e->kind == SQL_EXPR_OR) {
        double product = 1;
        for (uint32_t i = 0; i < e->args.count; i++) {
            double share = guess_share(p, e->args.items[i], rows);
            product *= e->kind == SQL_EXPR_AND ? share : 1 - share;
        }
        return e->kind == SQL_EXPR_AND ? product : 1 - product;
    }
    if (e->kind != SQL_EXPR_COMPARE && e->kind != SQL_EXPR_ANY) {
        return other_share;
    }
    if (e->comparison == (SQL_LESS | SQL_GREATER) && e->kind == SQL_EXPR_COMPARE) {
        return fmax(1 - equal_share(p, e, rows), other_share);
    }
    return e->comparison == SQL_EQUAL ? equal_share(p, e, rows) : range_share;
}

/* --- samples --- */

/* The conditions that can be evaluated on the samples of one scan. */
struct sampled {
    const struct sql_plan *scan;
    struct sql_list conditions;
    struct sql_list columns;
    double guess;
};

/* Rewrites 'e' over the columns of a single scan, and records the scan and columns in 's'. Returns
 * NULL if that is impossible. */
static struct sql_expr *lower_to_scan(struct sql_program *p, struct sql_expr *e, struct sampled *s)
{
    if (e->kind == SQL_EXPR_COLUMN) {
        const struct sql_expr *column = NULL;
        const struct sql_plan *scan = sql_trace_column(p, e, &column);
        if (scan == NULL || (s->scan != NULL && s->scan != scan)) {
            return NULL;
        }
        s->scan = scan;
        sql_list_add(p->arena, &s->columns, (void *)(uintptr_t)column);
        return e->id == column->id ? e : (struct sql_expr *)(uintptr_t)column;
    }
    if (e->kind == SQL_EXPR_PARAMETER || e->kind == SQL_EXPR_OUTER ||
        e->kind == SQL_EXPR_SUBQUERY ||
        (e->kind == SQL_EXPR_CALL && (e->function->flags & SQL_NOT_PARALLEL) != 0)) {
        return NULL;
    }
    struct sql_list args = {0};
    bool is_same = true;
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = lower_to_scan(p, e->args.items[i], s);
        if (arg == NULL) {
            return NULL;
        }
        is_same &= arg == e->args.items[i];
        sql_list_add(p->arena, &args, arg);
    }
    return is_same ? e : sql_expr_with(p, e, args);
}

/* Whether 'e' is an equality on a unique column, which needs no sample to estimate. */
static bool is_lookup(const struct sql_program *p, const struct sql_expr *e)
{
    const struct sql_expr *column = NULL;
    const struct sql_plan *scan =
        e->comparison == SQL_EQUAL ? sql_trace_column(p, e->args.items[0], &column) : NULL;
    return scan != NULL && is_unique_field(scan->scan.table, sql_info(p, column)->source);
}

/* Adds 'e' to the conditions to evaluate on its scan's samples. Returns false if its selectivity
 * must be guessed instead. */
static bool add_sampled(struct sql_program *p, struct sql_list *groups, struct sql_expr *e,
                        double guess)
{
    struct sampled own = {.guess = 1};
    bool can_run = e->size <= SAMPLED_SIZE_MAX && !is_lookup(p, e) &&
                   !sql_may_fail_with(e, SQL_OVERFLOWS_NONE);
    struct sql_expr *lowered = can_run ? lower_to_scan(p, e, &own) : NULL;
    if (lowered == NULL || own.scan == NULL) {
        return false;
    }
    struct sampled *group = NULL;
    for (uint32_t i = 0; i < groups->count; i++) {
        if (((struct sampled *)groups->items[i])->scan == own.scan) {
            group = groups->items[i];
        }
    }
    if (group == NULL) {
        group = sql_take(p->arena, sizeof *group);
        *group = (struct sampled){.scan = own.scan, .guess = 1};
        sql_list_add(p->arena, groups, group);
    }
    sql_list_add(p->arena, &group->conditions, lowered);
    for (uint32_t i = 0; i < own.columns.count; i++) {
        if (sql_expr_find(group->columns, own.columns.items[i]) == SIZE_MAX) {
            sql_list_add(p->arena, &group->columns, own.columns.items[i]);
        }
    }
    group->guess *= guess;
    return true;
}

/* If a column has many values, each in adjacent rows, returns how many such clusters its sample has
 * met. Otherwise returns the sample's rows. Either is the number of independent draws. */
static size_t count_draws(const struct sql_sample *sample)
{
    bool is_long = value_is_long(sample->type);
    size_t clusters = 1;
    for (size_t i = 1; i < sample->count; i++) {
        struct sql_stored_value a = sql_sample_value(sample, is_long, i - 1);
        struct sql_stored_value b = sql_sample_value(sample, is_long, i);
        clusters += (is_long ? bytes_equal(a.bytes, b.bytes) : a.word == b.word) ? 0 : 1;
    }
    bool is_clustered =
        clusters > CLUSTER_COUNT_MIN && sample->distinct > (double)CLUSTER_COUNT_MIN &&
        clusters * CLUSTER_ROWS_MIN <= sample->count && (double)sample->count < sample->table_rows;
    return is_clustered ? clusters : sample->count;
}

static double sampled_share(struct sql_program *p, const struct sampled *s)
{
    struct sql_sample_test test = {.table = s->scan->scan.table,
                                   .columns = s->columns,
                                   .conditions = s->conditions,
                                   .row_count = SQL_LIMIT_BATCH_ROWS};
    for (uint32_t i = 0; i < s->columns.count; i++) {
        const struct sql_sample *sample = sql_statistics_sample(
            p->statistics, test.table, sql_info(p, s->columns.items[i])->source);
        if (sample == NULL || sample->count == 0) {
            return s->guess;
        }
        test.row_count = sample->count < test.row_count ? sample->count : test.row_count;
        sql_list_add(p->arena, &test.samples, (void *)(uintptr_t)sample);
    }
    size_t matches = p->count_matches(p, &test);
    if (matches == SIZE_MAX) {
        return s->guess;
    }
    double share = (double)matches / (double)test.row_count;
    double draws = (double)test.row_count;
    for (uint32_t i = 0; share * (double)CLUSTER_COUNT_MIN < 1 && i < test.samples.count; i++) {
        draws = fmin(draws, (double)count_draws(test.samples.items[i]));
    }
    /* Whether a sample meets a single cluster is luck, so that says little more than no match. */
    bool is_luck = draws < (double)test.row_count && share * draws < 2;
    return matches > 0 && !is_luck ? share : fmin(s->guess, fmax(share, 1 / (2 * draws)));
}

double sql_selectivity(struct sql_program *p, struct sql_list conditions, double rows)
{
    struct sql_list groups = {0};
    double share = 1;
    for (uint32_t i = 0; i < conditions.count; i++) {
        double guess = guess_share(p, conditions.items[i], rows);
        if (!add_sampled(p, &groups, conditions.items[i], guess)) {
            share *= guess;
        }
    }
    for (uint32_t i = 0; i < groups.count; i++) {
        share *= sampled_share(p, groups.items[i]);
    }
    return share;
}
