/* SPDX-License-Identifier: Apache-2.0 */
/* Splits an aggregation in two steps. The scan aggregates by tags and spans of time. The plan's
 * aggregation then evaluates its keys for those few rows, and combines the partial results.
 *
 * Joins and filters may lie between the two, if they read only tags and buckets of that scan. They
 * then keep, drop or repeat a partial result as they would each of its rows. */
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_strings.h"
#include "sql/planner/push_down.h"
#include "sql/planner/stored_counts.h"
#include "tsdb/query/query.h"

/* Stays below the storage engine's limit of aggregates per scan. */
enum { AGGREGATE_COUNT_MAX = 1024 };
enum { TRIED_SCANS_MAX = 4 };

/* Builds a tentative scan with partial aggregates. It replaces the real scan only if every
 * aggregate call can be split. */
struct splitter {
    struct sql_program *program;
    const struct sql_plan *input; /* the input node of the aggregation */
    const struct sql_plan *source;
    bool is_padded; /* an outer join may give nulls in place of a row of the source */
    struct sql_scan scan;
    struct sql_list columns; /* the scan's new columns for partial results */
    bool failed;
};

static void lower(void *context, struct sql_expr **at)
{
    struct splitter *s = context;
    struct sql_expr *e = sql_below_projections(s->program, s->input, *at);
    s->failed |= e == NULL;
    if (e != NULL) {
        *at = e;
    }
}

/* Returns a copy of an aggregate call, rewritten over the columns of the scan. */
static struct sql_plan_call *lower_call(struct splitter *s, const struct sql_plan_call *call)
{
    struct sql_program *p = s->program;
    struct sql_plan_call *copy = memcpy(sql_take(p->arena, sizeof *call), call, sizeof *call);
    struct sql_list args = {0};
    sql_list_extend(p->arena, &args, call->call->args);
    copy->call = sql_expr_with(p, call->call, args);
    copy->order = (struct sql_list){0};
    for (uint32_t i = 0; i < call->order.count; i++) {
        size_t size = sizeof(struct sql_sort_key);
        sql_list_add(p->arena, &copy->order,
                     memcpy(sql_take(p->arena, size), call->order.items[i], size));
    }
    sql_call_visit(copy, lower, s);
    return copy;
}

static void add_tags(struct splitter *s, struct sql_expr *e)
{
    if (e->kind == SQL_EXPR_COLUMN && sql_reads(s->program, s->source, e) == SQL_READS_TAG &&
        sql_expr_find(s->scan.tags, e) == SIZE_MAX) {
        sql_list_add(s->program->arena, &s->scan.tags, e);
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        add_tags(s, e->args.items[i]);
    }
}

/* Adds tags and time buckets to the scan's grouping, so that the expression is constant within each
 * group. */
static void group_by(void *context, struct sql_expr **at)
{
    struct splitter *s = context;
    s->failed |= (sql_reads(s->program, s->source, *at) & SQL_READS_VALUE) != 0 ||
                 !(s->scan.history.has_levels ? sql_collect_history_buckets : sql_collect_buckets)(
                     s->program, *at, s->source->defined.items[0], &s->scan.buckets);
    add_tags(s, *at);
}

static bool is_extreme(const struct sql_plan_call *call)
{
    return sql_is_call(call->call, "min") || sql_is_call(call->call, "max");
}

/* Whether the result stays the same if a row is repeated. */
static bool ignores_repeats(const struct sql_plan_call *call)
{
    return call->distinct || is_extreme(call);
}

static void add_reads(void *context, struct sql_expr **at)
{
    struct splitter *s = context;
    s->failed |= !sql_reads_only_tags(s->program, s->source, *at);
}

static bool call_reads_only_tags(const struct splitter *s, struct sql_plan_call *call)
{
    struct splitter probe = {.program = s->program, .source = s->source};
    sql_call_visit(call, add_reads, &probe);
    return !probe.failed;
}

static bool is_time(const struct splitter *s, const struct sql_expr *e)
{
    return sql_expr_equal(e, s->source->defined.items[0]);
}

static bool is_never_null(const struct splitter *s, const struct sql_expr *e)
{
    const struct table *t = s->scan.table;
    if (e->kind != SQL_EXPR_COLUMN) {
        return e->kind == SQL_EXPR_CONSTANT && !e->constant.null;
    }
    size_t source = sql_info(s->program, e)->source;
    return !sql_reads_only_tags(s->program, s->source, e) &&
           (source == 0 || (source < t->column_count && t->columns[source].not_null));
}

static bool needs_only_newest(const struct splitter *s, struct sql_plan_call *call)
{
    struct sql_list args = call->call->args;
    if (ignores_repeats(call) && call_reads_only_tags(s, call)) {
        return true;
    }
    if (args.count == 0 || !is_time(s, args.items[args.count - 1]) || call->order.count > 0 ||
        (call->filter != NULL && !sql_reads_only_tags(s->program, s->source, call->filter))) {
        return false;
    }
    return sql_is_call(call->call, "max") || sql_is_call(call->call, "last") ||
           (sql_is_call(call->call, "last value") &&
            (is_never_null(s, args.items[0]) ||
             sql_reads_only_tags(s->program, s->source, args.items[0])));
}

static struct sql_expr *add_column(struct splitter *s, const char *name, enum sql_type type)
{
    struct sql_expr *column = sql_column_new(s->program, name, type);
    sql_info(s->program, column)->source = SIZE_MAX;
    sql_list_add(s->program->arena, &s->columns, column);
    return column;
}

static const struct sql_pushed_aggregate *
add_partial(struct splitter *s, int function, const struct sql_expr *column, bool with_nulls)
{
    size_t source = sql_info(s->program, column)->source;
    for (uint32_t i = 0; i < s->scan.aggregates.count; i++) {
        const struct sql_pushed_aggregate *a = s->scan.aggregates.items[i];
        if (a->function == function && a->source == source && a->with_nulls == with_nulls) {
            return a;
        }
    }
    struct sql_pushed_aggregate *a = sql_take(s->program->arena, sizeof *a);
    *a = (struct sql_pushed_aggregate){
        .function = function, .source = source, .with_nulls = with_nulls};
    if (function == AGGREGATE_COUNT || function == AGGREGATE_SUM) {
        a->count = add_column(s, "count", SQL_INT8);
    }
    if (function == AGGREGATE_SUM && !value_is_long(s->scan.table->columns[source].type)) {
        a->value = add_column(s, "sum", column->type <= SQL_NUMERIC ? SQL_INT8 : SQL_FLOAT8);
        a->carry = add_column(s, "carry", SQL_INT8);
    } else if (function != AGGREGATE_COUNT) {
        a->value = add_column(s, sql_info(s->program, column)->name, column->type);
    }
    if (function == AGGREGATE_FIRST || function == AGGREGATE_LAST) {
        a->time = add_column(s, "time", sql_expr_at(s->source->defined, 0)->type);
    }
    sql_list_add(s->program->arena, &s->scan.aggregates, a);
    return a;
}

static const struct form {
    const char *name;
    enum aggregate_function partial;
    bool with_nulls;
    /* Combines the partial results; NULL: the original aggregate does that. */
    const struct sql_function *combine;
} forms[] = {
    {"count", AGGREGATE_COUNT, false, &sql_combine_count},
    {"sum", AGGREGATE_SUM, false, &sql_combine_sum},
    {"avg", AGGREGATE_SUM, false, &sql_combine_average},
    {"min", AGGREGATE_MIN, false, NULL},
    {"max", AGGREGATE_MAX, false, NULL},
    {"bool_and", AGGREGATE_MIN, false, NULL},
    {"every", AGGREGATE_MIN, false, NULL},
    {"bool_or", AGGREGATE_MAX, false, NULL},
    {"first", AGGREGATE_FIRST, true, NULL},
    {"last", AGGREGATE_LAST, true, NULL},
    {"first value", AGGREGATE_FIRST, false, NULL},
    {"last value", AGGREGATE_LAST, false, NULL},
};

static const struct form *form_of(const struct sql_expr *call)
{
    for (size_t i = 0; i < SQL_COUNT(forms); i++) {
        if (sql_is_call(call, forms[i].name)) {
            return &forms[i];
        }
    }
    return NULL;
}

bool sql_is_partial_aggregate(const struct sql_expr *call)
{
    return form_of(call) != NULL;
}

/* Returns the scale of a numeric column that is stored as an integer, or -1 for any other
 * column. */
static int32_t scale_of(const struct splitter *s, const struct sql_expr *column)
{
    struct sql_stored_type type = sql_stored_type_of(
        s->scan.table, (struct stored_index){sql_info(s->program, column)->source});
    return sql_stored_scale(&type);
}

/* The column that the scan can aggregate for a call, or NULL. */
static const struct sql_expr *column_for(const struct splitter *s, const struct form *form,
                                         const struct sql_expr *call)
{
    bool counts = form->partial == AGGREGATE_COUNT;
    if (counts && (call->args.count == 0 ||
                   (is_never_null(s, call->args.items[0]) &&
                    !sql_reads_stored_count(s->program, &s->scan, call->args.items[0])))) {
        bool counts_padding = s->is_padded && (call->args.count == 0 ||
                                               sql_expr_at(call->args, 0)->kind != SQL_EXPR_COLUMN);
        return counts_padding ? NULL : s->source->defined.items[0];
    }
    const struct sql_expr *column = sql_expr_at(call->args, 0);
    if (column->kind != SQL_EXPR_COLUMN || sql_reads_only_tags(s->program, s->source, column) ||
        (call->args.count > 1 && !is_time(s, call->args.items[1]))) {
        return NULL;
    }
    /* In an ordinary table the row id takes the place of the time, and the storage engine cannot
     * convert or sum it. */
    if (table_has_row_ids(s->scan.table) && (call->args.count > 1 || is_time(s, column))) {
        return NULL;
    }
    /* sum(float4) is not pushed down, because it must round to float4 after each row. */
    bool same = sql_is_by_value(sql_type_storage(column->type)) &&
                (form->combine != &sql_combine_sum || column->type != SQL_FLOAT4);
    if (s->scan.history.has_levels) { /* history has no other way to answer these */
        same |= column->type == SQL_FLOAT4 || column->type == SQL_NUMERIC ||
                form->partial == AGGREGATE_FIRST || form->partial == AGGREGATE_LAST;
    }
    return counts || same || scale_of(s, column) >= 0 ? column : NULL;
}

/* Returns the call that combines the partial results of 'call', or NULL. */
static struct sql_expr *split_plain(struct splitter *s, const struct form *form,
                                    const struct sql_expr *call)
{
    struct sql_program *p = s->program;
    const struct sql_expr *column = column_for(s, form, call);
    if (column == NULL) {
        return NULL;
    }
    const struct sql_pushed_aggregate *a =
        add_partial(s, (int)form->partial, column, form->with_nulls);
    struct sql_list args = sql_list_of(p, a->count, a->value);
    if (a->carry != NULL || a->time != NULL) {
        sql_list_add(p->arena, &args, a->carry != NULL ? a->carry : a->time);
    }
    const struct sql_function *combine = form->combine;
    if (form->partial == AGGREGATE_SUM && a->carry == NULL) {
        combine = combine == &sql_combine_sum ? &sql_combine_long_sum : &sql_combine_long_average;
    }
    struct sql_expr *e =
        sql_call_new(p, combine != NULL ? combine : call->function, call->type, args);
    e->modifier = form->partial == AGGREGATE_SUM ? scale_of(s, column) : -1;
    return e;
}

static struct sql_expr *integer_of(struct sql_program *p, int64_t value)
{
    return sql_constant(p, SQL_INT8, (struct sql_datum){.value = sql_integer(value)});
}

/* Makes 'total', which combines the sums of a column, combine those of the expression 'scaled'. */
static void scale_sums(struct sql_program *p, struct sql_expr *total, struct sql_expr *scaled,
                       struct sql_scaling scaling)
{
    void **sum = &total->args.items[1];
    if (total->args.count == 2) { /* a long numeric has no carry */
        *sum = sql_substitute(p, scaled, sql_list_of(p, scaling.column, NULL),
                              sql_list_of(p, *sum, NULL));
        if (scaled->type == SQL_FLOAT8) {
            total->function =
                total->function == &sql_combine_long_sum ? &sql_combine_sum : &sql_combine_average;
            sql_list_add(p->arena, &total->args, integer_of(p, 0));
        }
        return;
    }
    void **carry = &total->args.items[2];
    if (scaling.column->type > SQL_NUMERIC) {
        *sum = sql_scale_real(p, scaled, *sum);
        return;
    }
    int32_t scale = (total->modifier > 0 ? total->modifier : 0) + scaling.scale;
    struct sql_list args = sql_list_of(p, *sum, *carry);
    sql_list_add(p->arena, &args, integer_of(p, scaling.factor));
    if (scaled->type == SQL_FLOAT8) {
        sql_list_add(p->arena, &args, integer_of(p, scale));
        *sum = sql_scale_real(p, scaled, sql_call_new(p, &sql_product_real, SQL_FLOAT8, args));
        *carry = integer_of(p, 0);
        total->modifier = -1;
    } else {
        *sum = sql_call_new(p, &sql_product_low, SQL_INT8, args);
        *carry = sql_call_new(p, &sql_product_high, SQL_INT8, args);
        total->modifier = scale > 0 ? scale : -1;
    }
}

/* Like split_plain(), for a column that is scaled by constants. */
static struct sql_expr *split_scaled(struct splitter *s, struct form form,
                                     const struct sql_expr *call)
{
    struct sql_program *p = s->program;
    struct sql_expr *scaled = call->args.items[0];
    const struct sql_scaling scaling = sql_scaling_of(scaled);
    if (scaling.column == NULL || (form.partial == AGGREGATE_SUM && !scaling.is_linear)) {
        return NULL;
    }
    if (scaling.reverses && (form.partial == AGGREGATE_MIN || form.partial == AGGREGATE_MAX)) {
        if (scaling.column->type > SQL_INT8) {
            return NULL; /* a NaN stays the greatest value, and hides the greatest number */
        }
        form.partial = form.partial == AGGREGATE_MIN ? AGGREGATE_MAX : AGGREGATE_MIN;
    }
    struct sql_list args =
        sql_list_of(p, scaling.column, call->args.count > 1 ? call->args.items[1] : NULL);
    struct sql_expr *e = split_plain(s, &form, sql_expr_with(p, call, args));
    if (e == NULL || form.partial == AGGREGATE_COUNT) {
        return e;
    }
    if (form.partial == AGGREGATE_SUM) {
        scale_sums(p, e, scaled, scaling);
    } else {
        e->args.items[0] = sql_substitute(p, scaled, sql_list_of(p, scaling.column, NULL), e->args);
    }
    return sql_expr_with(p, e, e->args);
}

/* Like split_plain(), for first() and last() of tags, which need only the times of each series. */
static struct sql_expr *split_end_of_tags(struct splitter *s, const struct form *form,
                                          const struct sql_expr *call)
{
    struct sql_expr *tags = call->args.items[0];
    group_by(s, &tags);
    const struct sql_pushed_aggregate *a =
        add_partial(s, form->partial == AGGREGATE_FIRST ? AGGREGATE_MIN : AGGREGATE_MAX,
                    call->args.items[1], false);
    return sql_expr_with(s->program, call, sql_list_of(s->program, tags, a->value));
}

static struct sql_expr *split_form(struct splitter *s, const struct form *form,
                                   const struct sql_expr *call)
{
    struct sql_expr *e = split_plain(s, form, call);
    if (e != NULL || !s->scan.history.has_levels || call->args.count == 0) {
        return e;
    }
    bool is_end_of_tags = call->args.count == 2 && is_time(s, call->args.items[1]) &&
                          sql_reads_only_tags(s->program, s->source, call->args.items[0]);
    return is_end_of_tags ? split_end_of_tags(s, form, call) : split_scaled(s, *form, call);
}

static void split_call(struct splitter *s, struct sql_plan_call *call)
{
    const struct form *form = form_of(call->call);
    struct sql_expr *combined = form != NULL && !call->distinct && call->order.count == 0
                                    ? split_form(s, form, call->call)
                                    : NULL;
    if (combined == NULL) {
        s->failed |= !ignores_repeats(call);
        sql_call_visit(call, group_by, s);
        if (s->failed && s->scan.history.has_levels) {
            s->scan.history.obstacle =
                sql_printf(s->program->arena, "it does not store %s()%s",
                           call->call->function->name, form != NULL ? " of this expression" : "");
        }
        return;
    }
    if (call->filter != NULL) {
        group_by(s, &call->filter);
    }
    call->call = combined;
}

/* Returns false if the aggregation needs more than the newest row of each series. */
static bool push_newest(const struct splitter *s, struct sql_list keys, struct sql_list calls)
{
    bool newest = !s->failed && s->scan.buckets.count == 0;
    for (uint32_t i = 0; i < keys.count && newest; i++) {
        newest = sql_reads_only_tags(s->program, s->source, keys.items[i]);
    }
    for (uint32_t i = 0; i < calls.count && newest; i++) {
        newest = needs_only_newest(s, calls.items[i]);
    }
    return newest;
}

/* For aggregates that need only the newest row of each series: whether the rows with the latest
 * time of all series are enough. */
static bool need_only_latest_time(const struct splitter *s, struct sql_list calls)
{
    for (uint32_t i = 0; i < calls.count; i++) {
        const struct sql_plan_call *call = calls.items[i];
        struct sql_list args = call->call->args;
        if (!(sql_is_call(call->call, "max") || sql_is_call(call->call, "last")) ||
            !is_time(s, args.items[args.count - 1]) || call->filter != NULL) {
            return false;
        }
    }
    return true;
}

/* The path from a scan up to the aggregation, as a linked list of joins and filters. */
struct way {
    struct sql_plan *plan;
    bool is_padded; /* an outer join at or above this node may null-extend the scan's rows */
    const struct way *above;
};

static bool push_into_scan(struct sql_program *p, struct sql_plan *plan, struct sql_plan *scan,
                           const struct way *way)
{
    struct splitter s = {.program = p,
                         .input = plan->left,
                         .source = scan,
                         .is_padded = way != NULL && way->is_padded,
                         .scan = scan->scan};
    for (const struct way *w = way; w != NULL; w = w->above) {
        sql_plan_visit(w->plan, group_by, &s);
    }
    struct sql_list keys = {0};
    struct sql_list calls = {0};
    for (uint32_t i = 0; i < plan->values.count; i++) {
        struct sql_expr *key = plan->values.items[i];
        lower(&s, &key);
        sql_list_add(p->arena, &keys, key);
    }
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        sql_list_add(p->arena, &calls, lower_call(&s, plan->calls.items[i]));
    }
    bool is_newest = push_newest(&s, keys, calls);
    if (is_newest) {
        scan->scan.newest = true;
        scan->scan.newest_of_all =
            way == NULL && keys.count == 0 && need_only_latest_time(&s, calls);
        if (!sql_may_read_history(&s.scan)) {
            scan->scan.history.obstacle = SQL_HISTORY_NEEDS_TIME;
            return true;
        }
        s.scan.newest_of_all = scan->scan.newest_of_all;
        s.scan.history.newest_suffices = true;
    }
    for (uint32_t i = 0; i < keys.count && !s.failed; i++) {
        struct sql_expr *key = keys.items[i];
        group_by(&s, &key);
    }
    for (uint32_t i = 0; i < calls.count && !s.failed; i++) {
        split_call(&s, calls.items[i]);
    }
    if (s.failed || s.scan.aggregates.count > AGGREGATE_COUNT_MAX) {
        scan->scan.history.obstacle = s.scan.history.obstacle;
        return is_newest;
    }
    if (s.scan.aggregates.count == 0) {
        (void)add_partial(&s, AGGREGATE_COUNT, scan->defined.items[0], false);
    }
    scan->scan = s.scan;
    sql_list_extend(p->arena, &scan->columns, s.columns);
    plan->left = scan;
    for (const struct way *w = way; w != NULL; w = w->above) {
        sql_list_extend(p->arena, &w->plan->columns, s.columns);
        plan->left = w->plan;
    }
    plan->values = keys;
    plan->calls = calls;
    return true;
}

struct join_search {
    struct sql_program *program;
    struct sql_plan *aggregation;
    size_t tried_count;
};

/* Pushes the aggregation into the first time-series scan below 'plan' that can compute it. */
static bool push_below_joins(struct join_search *j, struct sql_plan *plan, const struct way *above)
{
    if (plan->kind == SQL_PLAN_SCAN) {
        return !table_has_row_ids(plan->scan.table) && j->tried_count++ < TRIED_SCANS_MAX &&
               push_into_scan(j->program, j->aggregation, plan, above);
    }
    struct way way = {plan, above != NULL && above->is_padded, above};
    if (plan->kind == SQL_PLAN_FILTER) {
        return (plan->left->kind == SQL_PLAN_JOIN || sql_reads_rollup(plan) ||
                plan->left->scan.history.has_levels) &&
               push_below_joins(j, plan->left, &way);
    }
    if (plan->kind != SQL_PLAN_JOIN || plan->correlation.slots.count > 0) {
        return false;
    }
    struct way left = way;
    left.is_padded |= plan->join == SQL_JOIN_RIGHT || plan->join == SQL_JOIN_FULL;
    way.is_padded |= plan->join == SQL_JOIN_LEFT || plan->join == SQL_JOIN_FULL;
    return push_below_joins(j, plan->left, &left) ||
           (plan->test == SQL_TEST_NONE && push_below_joins(j, plan->right, &way));
}

static struct sql_expr *find_bucketed_column(const struct sql_expr *e)
{
    struct sql_expr *time = sql_bucket_shape_of(e).time;
    for (uint32_t i = 0; time == NULL && i < e->args.count; i++) {
        time = find_bucketed_column(e->args.items[i]);
    }
    return time;
}

/* Lets the executor evaluate the keys once for each run of rows in one bucket. */
static void find_key_buckets(struct sql_program *p, struct sql_plan *plan)
{
    struct sql_expr *time = NULL;
    for (uint32_t i = 0; time == NULL && i < plan->values.count; i++) {
        time = find_bucketed_column(plan->values.items[i]);
    }
    struct sql_list buckets = {0};
    for (uint32_t i = 0; time != NULL && i < plan->values.count; i++) {
        if (!sql_collect_buckets(p, plan->values.items[i], time, &buckets)) {
            time = NULL;
        }
    }
    plan->buckets = time != NULL ? buckets : (struct sql_list){0};
}

void sql_push_aggregates(struct sql_program *p, struct sql_plan *aggregation)
{
    if (sql_tree_acts(p, aggregation)) {
        return;
    }
    struct sql_plan *scan = sql_scan_below(aggregation->left);
    struct sql_plan *input = aggregation->left;
    for (; input->kind == SQL_PLAN_PROJECT; input = input->left) {
        if ((sql_plan_traits(input) & SQL_HAS_EFFECT) != 0) {
            /* A projection with side effects must stay, even if they are in a subquery that runs
             * once. */
            return;
        }
    }
    if (scan != NULL) {
        (void)push_into_scan(p, aggregation, scan, NULL);
    } else if (input->kind == SQL_PLAN_APPEND) {
        sql_push_into_union(p, aggregation);
    } else if (input->kind != SQL_PLAN_SCAN) {
        (void)push_below_joins(&(struct join_search){p, aggregation, 0}, input, NULL);
    }
    find_key_buckets(p, aggregation);
}
