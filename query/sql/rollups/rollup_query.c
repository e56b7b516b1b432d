/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a query can be a materialized view, and which buckets and aggregates the view
 * must store.
 *
 * The bound query is a chain of nodes, with one aggregation for each level of views:
 *
 *   anything that reads only the groups ── aggregation ── conditions on tags ── source
 *
 * The source is the scan of a table, or such a chain again.
 *
 * The checks here are those for a view whose buckets storage computes, and for a stacked view (a
 * view on another view) that stores wider buckets than its source. A
 * query that fails them becomes a state view (rollup_states.c), or stores the buckets of its source
 * as they are. */
#include <stdarg.h>
#include <stdio.h>

#include "sql/binder/binder.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/scan/scans.h"
#include "sql/planner/push_down.h"
#include "sql/rollups/rollups.h"
#include "sql/states/state_views.h"
#include "tsdb/catalog/time_unit.h"

#define WHEN_READING "Leave it out of the view, and apply it in the query that reads the view."
#define ON_THE_TABLE "Define the new view on the table instead."
#define NEEDS_BUCKET                                                                               \
    "Group by time_bucket('1 hour', %.63s), for example. Cast it in the select list."
#define AGGREGATES                                                                                 \
    "A view can store count, sum, avg, min, max, first, last, bool_and and bool_or of a column."

struct analysis {
    struct sql_context *context;
    struct sql_arena *arena;
    const struct sql_select *select;
    struct sql_program program;
    const struct table *source;
    struct sql_plan *top; /* the query's own aggregation */
    struct sql_plan *scan;
    struct rollup_wish *wish;
    struct sql_list wanted_tags; /* names of the grouped columns that should become tags */
    /* The stored grouping keys of a source view that stores SQL aggregate states. */
    struct sql_list stored_keys;
    bool needs_states;
    bool has_mutable_constant;
};

bool rollup_refuse(struct sql_context *c, uint32_t position, const char *format, ...)
{
    char reason[SQL_ERROR_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    return sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "a materialized view cannot keep this query exact: %.330s", reason);
}

static bool advise(struct analysis *n, const char *hint)
{
    sql_hint(n->context, "%s", hint);
    return false;
}

static const char *name_of(const struct analysis *n, const struct sql_expr *column)
{
    return sql_info(&n->program, column)->name;
}

/* Returns the name of the first timestamp column of a table or view, for error hints. */
static const char *time_name(const struct table *t)
{
    for (struct stored_index i = {0}; i.in_storage < t->column_count; i.in_storage++) {
        struct sql_column column = sql_stored_attribute(t, i).column;
        if (column.type == SQL_TIMESTAMPTZ || column.type == SQL_TIMESTAMP) {
            return column.name;
        }
    }
    return "time";
}

/* --- the form of the query --- */

static bool find_source(struct analysis *n)
{
    const struct sql_select *s = n->select;
    struct sql_relation relation;
    if (s->kind != SQL_SELECT_PLAIN || s->with.count > 0) {
        rollup_refuse(n->context, s->position, "it is not a single SELECT");
        return advise(n, "Use a plain view, or CREATE TABLE ... AS for a copy of the result.");
    }
    if (s->from != NULL && s->from->kind == SQL_FROM_JOIN) {
        rollup_refuse(n->context, s->from->position, "it has a join");
        return advise(n, "Group by the tag that the join compares, and join the view when you read "
                         "it.");
    }
    if (s->from != NULL && s->from->sample != NULL) {
        rollup_refuse(n->context, s->from->sample->position, "it has TABLESAMPLE");
        return advise(n, "Aggregate all rows, or use a plain view.");
    }
    if (s->from != NULL && s->from->kind == SQL_FROM_TABLE &&
        sql_relation_find(n->context, s->from->table, &relation)) {
        n->source = relation.stored;
    }
    uint32_t position = s->from != NULL ? s->from->position : s->position;
    if (n->source == NULL || table_is_history(n->source) ||
        (table_has_row_ids(n->source) && !table_is_rollup(n->source))) {
        rollup_refuse(n->context, position,
                      "FROM must name a replacing table, a hypertable or a materialized view");
        return advise(n, "Use create_hypertable() on a table with times. Otherwise use a plain "
                         "view, or CREATE TABLE ... AS.");
    }
    return true;
}

static void refuse_subquery(void *context, struct sql_expr **at)
{
    if (((*at)->traits & (SQL_HAS_SUBQUERY | SQL_HAS_VOLATILE)) != 0) {
        rollup_refuse(((struct analysis *)context)->context, (*at)->position,
                      "it has a subquery or a volatile function");
        advise(context, WHEN_READING);
    }
}

/* Returns the first aggregation node at or below 'plan', or NULL. */
static struct sql_plan *aggregation_of(struct sql_plan *plan)
{
    while (plan != NULL && plan->kind != SQL_PLAN_AGGREGATE) {
        plan = plan->left;
    }
    return plan;
}

static const char *unfit_clause(const struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_LIMIT) {
        return "LIMIT or OFFSET";
    }
    if (plan->kind == SQL_PLAN_GAP_FILL) {
        return "gap filling";
    }
    if (plan->kind == SQL_PLAN_EXPAND) {
        return "a function that returns a set";
    }
    return plan->sets.count > 0 ? "grouping sets" : NULL;
}

static bool check_chain(struct analysis *n, struct sql_plan *plan)
{
    n->top = n->select->group.count > 0 ? aggregation_of(plan) : NULL;
    for (; plan->left != NULL; plan = plan->left) {
        sql_plan_visit(plan, refuse_subquery, n);
        if (unfit_clause(plan) != NULL) {
            rollup_refuse(n->context, n->select->position, "it has %s", unfit_clause(plan));
            return advise(n, WHEN_READING);
        }
    }
    n->scan = plan;
    if (n->top == NULL) {
        rollup_refuse(n->context, n->select->position, "it has no GROUP BY");
        sql_hint(n->context, NEEDS_BUCKET, time_name(n->source));
        return false;
    }
    return !sql_failed(n->context);
}

/* Rewrites 'e', an expression over the output of 'plan', over the scan's columns. Returns NULL if
 * it reads an aggregate. */
static struct sql_expr *lowered(struct analysis *n, const struct sql_plan *plan, struct sql_expr *e)
{
    for (; e != NULL && plan != n->scan; plan = plan->left) {
        if (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_AGGREGATE) {
            e = sql_substitute(&n->program, e, plan->defined, plan->values);
        }
    }
    return e;
}

static bool is_of_stored_group(struct analysis *n, const struct sql_expr *e)
{
    if (sql_reads_only_tags(&n->program, n->scan, e) ||
        sql_expr_find(n->stored_keys, e) != SIZE_MAX) {
        return true;
    }
    bool is = e->args.count > 0 && !sql_is_bucket_of_time(&n->program, n->scan, e);
    for (uint32_t i = 0; is && i < e->args.count; i++) {
        is = is_of_stored_group(n, e->args.items[i]);
    }
    return is;
}

/* Whether 'e' reads only tags. The stored grouping keys of a source view count as tags, because a
 * view built on it keeps them. */
static bool reads_only_tags(struct analysis *n, const struct sql_plan *plan, struct sql_expr *e)
{
    const struct sql_expr *own = lowered(n, plan, e);
    return own != NULL && is_of_stored_group(n, own);
}

/* The first column in an expression over the output of 'plan' that is no tag, or NULL. */
static const struct sql_expr *first_value(struct analysis *n, const struct sql_plan *plan,
                                          struct sql_expr *e)
{
    const struct sql_expr *found =
        e->kind == SQL_EXPR_COLUMN && !reads_only_tags(n, plan, e) ? e : NULL;
    for (uint32_t i = 0; found == NULL && i < e->args.count; i++) {
        found = first_value(n, plan, e->args.items[i]);
    }
    return found;
}

static bool could_become_tag(const struct analysis *n, const struct sql_expr *column)
{
    size_t place = sql_info(&n->program, column)->source;
    const struct table *t = n->source;
    return table_traits(t)->tags_are_columns && place > 0 && place < t->column_count &&
           !value_is_real(t->columns[place].type) && !t->columns[place].declared.is_opaque;
}

static bool advise_tag(struct analysis *n, const struct sql_expr *column, const char *otherwise)
{
    const struct table *t = n->source;
    if (!could_become_tag(n, column)) {
        return advise(n, otherwise);
    }
    struct buf tags = {0};
    struct buf table = {0};
    for (size_t i = 0; i < t->tag_count; i++) {
        sql_quote_name(bytes_str(t->tags[i].name), &tags);
        buf_printf(&tags, ", ");
    }
    sql_quote_name(bytes_str(name_of(n, column)), &tags);
    sql_quote_name(bytes_str(t->name), &table);
    buf_printf(&table, " SET (timescaledb.segmentby = ");
    sql_print_string(sql_keep_buf(n->arena, &tags), &table);
    sql_hint(n->context, "If it has few values, make it a tag first: ALTER TABLE %.140s).",
             sql_keep_buf(n->arena, &table));
    return false;
}

/* Fails unless condition 'e' reads only tags. 'e' refers to the output of 'plan', and may be
 * NULL. */
static bool check_condition(struct analysis *n, const char *clause, const struct sql_plan *plan,
                            struct sql_expr *e)
{
    const struct sql_expr *value = e != NULL ? first_value(n, plan, e) : NULL;
    if (value == NULL) {
        return true;
    }
    rollup_refuse(n->context, e->position, "%s reads \"%s\", which is not a tag", clause,
                  name_of(n, value));
    return advise_tag(n, value, "Buckets hold all rows of a series. Only tags can select.");
}

static bool check_where(struct analysis *n)
{
    const struct sql_plan *filter = n->top->left;
    bool is_fit = true;
    for (uint32_t i = 0; is_fit && i < filter->conditions.count; i++) {
        is_fit = check_condition(n, "WHERE", filter->left, filter->conditions.items[i]);
    }
    return is_fit;
}

/* The nodes above the aggregation of a source view must pass on each of its groups. */
static bool check_source(struct analysis *n)
{
    const struct sql_plan *plan = n->top->left;
    for (; plan != n->scan && plan->kind != SQL_PLAN_AGGREGATE; plan = plan->left) {
        bool passes = plan->kind != SQL_PLAN_WINDOW && plan->kind != SQL_PLAN_DISTINCT;
        for (uint32_t i = 0; passes && i < plan->conditions.count; i++) {
            passes = reads_only_tags(n, plan->left, plan->conditions.items[i]);
        }
        if (!passes) {
            rollup_refuse(n->context, n->select->from->position,
                          "\"%s\" has HAVING, DISTINCT or a window function", n->source->name);
            return advise(n, ON_THE_TABLE);
        }
    }
    return true;
}

/* --- buckets --- */

static bool is_bucket_key(struct analysis *n, const struct sql_plan *aggregation,
                          struct sql_expr *key)
{
    return sql_is_bucket_of_time(&n->program, n->scan, lowered(n, aggregation->left, key));
}

/* Returns the grouping key that is a time bucket, or NULL. A valid view has exactly one. */
static struct sql_expr *bucket_key(struct analysis *n, const struct sql_plan *aggregation)
{
    for (uint32_t i = 0; i < aggregation->values.count; i++) {
        if (is_bucket_key(n, aggregation, aggregation->values.items[i])) {
            return aggregation->values.items[i];
        }
    }
    return NULL;
}

/* Whether 'e' is the time column of the table, or the time bucket of the source view. */
static bool is_source_time(struct analysis *n, struct sql_expr *e)
{
    const struct sql_plan *below = aggregation_of(n->top->left);
    const struct sql_expr *own = lowered(n, n->top->left, e);
    const struct sql_expr *time =
        below != NULL ? lowered(n, below->left, bucket_key(n, below)) : n->scan->defined.items[0];
    return own != NULL && time != NULL && sql_expr_equal(own, time);
}

/* Checks that GROUP BY has one time bucket and otherwise only tags. With 'takes_values', the other
 * keys may read any column. */
static bool check_keys(struct analysis *n, bool takes_values)
{
    struct sql_context *c = n->context;
    const struct sql_expr *bucket = NULL;
    for (uint32_t i = 0; i < n->top->values.count; i++) {
        struct sql_expr *key = n->top->values.items[i];
        const struct sql_expr *value = first_value(n, n->top->left, key);
        struct sql_bucket b;
        if (value == NULL || (takes_values && !is_bucket_key(n, n->top, key))) {
            continue;
        }
        if (!is_source_time(n, (struct sql_expr *)(uintptr_t)value)) {
            rollup_refuse(n->context, key->position, "GROUP BY reads \"%s\", which is not a tag",
                          name_of(n, value));
            return advise_tag(n, value, "Group only by tags and by one bucket of the time.");
        }
        if (bucket != NULL || !sql_constant_bucket(c, key, &b) || sql_bucket_input(key) != value) {
            rollup_refuse(
                n->context, key->position,
                "GROUP BY may read \"%s\" only in one call of time_bucket() or date_bin(), whose "
                "other arguments are constants",
                name_of(n, value));
            sql_hint(c, NEEDS_BUCKET, name_of(n, value));
            return false;
        }
        bucket = key;
    }
    if (bucket == NULL) {
        rollup_refuse(n->context, n->select->position,
                      "GROUP BY has no bucket of the time, which is a call of time_bucket() or "
                      "date_bin() whose other arguments are constants");
        sql_hint(c, NEEDS_BUCKET, time_name(n->source));
    }
    return bucket != NULL;
}

/* Returns the fixed-width time spans that one view level stores. *is_fixed tells whether they are
 * the level's own buckets, rather than pieces of calendar buckets. */
static struct sql_grain grain_of(struct analysis *n, const struct sql_plan *aggregation,
                                 bool *is_fixed)
{
    const struct sql_expr *key = bucket_key(n, aggregation);
    struct sql_plan *below = aggregation_of(aggregation->left);
    struct sql_grain finer = {.width = 1};
    struct sql_bucket b = {0};
    *is_fixed = true;
    if (below != NULL) {
        finer = grain_of(n, below, is_fixed);
    }
    if (!*is_fixed || !sql_constant_bucket(n->context, key, &b)) {
        return finer;
    }
    struct sql_grain own = sql_grain_of_bucket(&b);
    *is_fixed = b.months == 0 && own.since == INT64_MIN;
    if (own.width % finer.width != 0 || (own.origin - finer.origin) % finer.width != 0) {
        rollup_refuse(n->context, key->position, "its buckets would divide some buckets of \"%s\"",
                      n->source->name);
        advise(n, "Use a multiple of that view's width, with a fitting origin and time zone. Or "
                  "define the new view on the table.");
    }
    return own;
}

static bool set_scale(struct analysis *n)
{
    bool is_fixed = false;
    struct sql_grain grain = grain_of(n, n->top, &is_fixed);
    const struct table *t = n->scan->scan.table;
    int64_t unit = sql_bucket_unit(t);
    int64_t narrowest = table_has_counted_time(t) && !table_has_integer_time(t) ? unit : unit + 1;
    if (!sql_failed(n->context) && (grain.width < narrowest || grain.width % unit != 0)) {
        rollup_refuse(n->context, bucket_key(n, n->top)->position,
                      "its buckets are too narrow or too wide");
        return advise(n, "The width must be a multiple of the table's precision, and at most about "
                         "two years. Use months for longer buckets.");
    }
    n->wish->scale = (struct bucket_scale){grain.width / unit, (grain.origin + unit - 1) / unit};
    return !sql_failed(n->context);
}

/* --- aggregates --- */

/* Returns the scan that aggregate push-down would produce if the lowest aggregation had 'calls'.
 * The plan is not changed. */
static struct sql_scan pushed_scan(struct analysis *n, struct sql_plan *aggregation,
                                   struct sql_list calls)
{
    struct sql_plan scan = *n->scan;
    struct sql_plan copy = *aggregation;
    scan.columns = (struct sql_list){0};
    copy.left = &scan;
    copy.calls = calls;
    sql_push_aggregates(&n->program, &copy);
    return scan.scan;
}

static bool check_call(struct analysis *n, struct sql_plan_call *call)
{
    const struct sql_expr *e = call->call;
    const char *name = e->function->name;
    struct sql_scan scan = pushed_scan(n, n->top, sql_list_of(&n->program, call, NULL));
    if (scan.aggregates.count > 0 && scan.buckets.count == 1) {
        return true;
    }
    const struct sql_expr *first = e->args.count > 0 ? e->args.items[0] : e;
    if (!sql_is_partial_aggregate(e)) {
        rollup_refuse(n->context, e->position, "%s() cannot be computed from buckets", name);
    } else if (call->distinct || call->order.count > 0) {
        rollup_refuse(n->context, e->position, "%s() with DISTINCT or ORDER BY needs all rows",
                      name);
    } else if (first->kind != SQL_EXPR_COLUMN) {
        rollup_refuse(n->context, e->position, "the argument of %s() is an expression", name);
        return advise(n,
                      "Aggregate the columns, and compute with the results: 2 * sum(a) + sum(b).");
    } else if (e->args.count > 1 && !is_source_time(n, e->args.items[1])) {
        rollup_refuse(n->context, e->position, "%s() must go by the time column", name);
    } else if (reads_only_tags(n, n->scan, e->args.items[0])) {
        rollup_refuse(n->context, e->position, "the argument of %s() is a tag", name);
        return advise(n, "Group by the tag instead.");
    } else {
        rollup_refuse(n->context, e->position, "%s() of the type %s cannot be stored", name,
                      sql_type_name(first->type));
        return advise(n, first->type == SQL_FLOAT4
                             ? "Such a sum is rounded after each row. Write avg(x) * count(x)."
                             : "Buckets hold integers, floats, numeric of up to 18 digits, times "
                               "and booleans. count() takes any type.");
    }
    return advise(n, AGGREGATES);
}

/* Returns the source view's aggregate call that produces its column 'e', or NULL. */
static const struct sql_plan_call *source_call(struct analysis *n, struct sql_expr *e)
{
    const struct sql_plan *plan = n->top->left;
    for (; e != NULL && plan->kind != SQL_PLAN_AGGREGATE; plan = plan->left) {
        if (plan->kind == SQL_PLAN_PROJECT) {
            e = sql_substitute(&n->program, e, plan->defined, plan->values);
        }
    }
    for (uint32_t i = 0; e != NULL && i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        if (sql_expr_equal(e, call->results.items[0])) {
            return call;
        }
    }
    return NULL;
}

/* Whether applying 'outer' to the results of 'inner' equals applying 'inner' to all rows, as for a
 * sum of counts. */
static bool continues(const struct sql_plan_call *outer, const struct sql_plan_call *inner)
{
    static const char *const pairs[][2] = {
        {"sum", "sum"},        {"sum", "count"},         {"min", "min"},        {"max", "max"},
        {"first", "first"},    {"bool_and", "bool_and"}, {"bool_and", "every"}, {"every", "every"},
        {"every", "bool_and"}, {"bool_or", "bool_or"},   {"last", "last"}};
    bool is_plain = !outer->distinct && !inner->distinct && outer->order.count == 0 &&
                    (outer->call->args.count == 1 || inner->filter == NULL);
    if (is_plain && sql_is_call(outer->call, "rollup")) {
        return sql_type_is_summary(inner->call->type) || sql_needs_disjoint_times(inner);
    }
    for (size_t i = 0; is_plain && i < SQL_COUNT(pairs); i++) {
        if (sql_is_call(outer->call, pairs[i][0]) && sql_is_call(inner->call, pairs[i][1])) {
            return true;
        }
    }
    return false;
}

static bool keeps_source_groups(struct analysis *n)
{
    const struct sql_plan *below = aggregation_of(n->top->left);
    struct sql_list own = {0};
    for (uint32_t i = 0; i < n->top->values.count; i++) {
        sql_list_add(n->arena, &own, lowered(n, n->top->left, n->top->values.items[i]));
    }
    for (uint32_t i = 0; i < below->values.count; i++) {
        struct sql_expr *key = below->values.items[i];
        if (key != bucket_key(n, below) &&
            sql_expr_find(own, lowered(n, below->left, key)) == SIZE_MAX) {
            return false;
        }
    }
    return true;
}

/* Whether the source view's first() or last() call is also ordered by time. */
static bool goes_by_time(struct analysis *n, const struct sql_plan_call *inner)
{
    const struct sql_plan *below = aggregation_of(n->top->left);
    return (below != NULL && aggregation_of(below->left) != NULL) ||
           sql_expr_equal(inner->call->args.items[1], n->scan->defined.items[0]);
}

static bool check_stacked_call(struct analysis *n, const struct sql_plan_call *call)
{
    const struct sql_expr *e = call->call;
    const struct sql_plan_call *inner = e->args.count > 0 ? source_call(n, e->args.items[0]) : NULL;
    if (inner == NULL || !continues(call, inner)) {
        rollup_refuse(n->context, e->position, "this %s() depends on the single buckets of \"%s\"",
                      e->function->name, n->source->name);
        return advise(
            n, "Take sum of a sum or a count, and min, max, first or last of the same. For a mean, "
               "divide the sum of sums by the sum of counts. Or define the new view on the table.");
    }
    if ((e->args.count > 1 && (!is_source_time(n, e->args.items[1]) || !goes_by_time(n, inner))) ||
        ((e->args.count > 1 || sql_needs_disjoint_times(call)) && !keeps_source_groups(n))) {
        rollup_refuse(n->context, e->position,
                      "%s() must go by the bucket of \"%s\", and keep all its groups",
                      e->function->name, n->source->name);
        return advise(n, ON_THE_TABLE);
    }
    return true;
}

static struct sql_plan *lowest_aggregation(const struct analysis *n)
{
    struct sql_plan *lowest = n->top;
    for (struct sql_plan *plan = n->top; plan != n->scan; plan = plan->left) {
        if (plan->kind == SQL_PLAN_AGGREGATE) {
            lowest = plan;
        }
    }
    return lowest;
}

static void release_nullable(void *t)
{
    table_unref(t);
}

/* NOT NULL can change, so a view counts each column by itself, unless that exceeds the limit. */
static void count_columns(struct analysis *n, struct sql_scan *scan)
{
    struct table *nullable = table_copy(n->source);
    sql_defer(n->context, release_nullable, nullable);
    for (size_t i = 1; i < nullable->column_count; i++) {
        nullable->columns[i].not_null = false;
    }
    n->scan->scan.table = nullable;
    struct sql_scan counting = pushed_scan(n, n->top, n->top->calls);
    if (counting.aggregates.count > 0 && counting.aggregates.count <= ROLLUP_MEASURES_MAX) {
        *scan = counting;
    }
}

/* Sets the aggregates to store. A view on another view stores all aggregates of its source, because
 * its plan contains them all. */
static void set_aggregates(struct analysis *n)
{
    struct sql_plan *lowest = lowest_aggregation(n);
    struct sql_scan scan = pushed_scan(n, lowest, lowest->calls);
    if (!table_is_rollup(n->source)) {
        count_columns(n, &scan);
    }
    if (scan.aggregates.count == 0) {
        rollup_refuse(n->context, n->select->position, "it has too many aggregates");
    }
    n->wish->aggregates = sql_partials_of(n->arena, &scan);
    n->wish->aggregate_count = scan.aggregates.count;
}

/* --- the complete analysis --- */

static bool bind_chain(struct analysis *n)
{
    struct sql_context *c = n->context;
    struct sql_binder b = {
        .context = c, .arena = n->arena, .program = &n->program, .top = n->select};
    if (!find_source(n)) {
        return false;
    }
    struct sql_result result = sql_bind_select(&b, NULL, n->select);
    n->has_mutable_constant = b.has_mutable_constant;
    return !sql_failed(c) && check_chain(n, result.plan);
}

/* Checks one view level against the strict rules for buckets that the storage engine computes. */
static bool check_level(struct analysis *n, bool is_stacked)
{
    if (!check_where(n) || !check_keys(n, false)) {
        return false;
    }
    for (uint32_t i = 0; i < n->top->calls.count && sql_continue(n->context); i++) {
        struct sql_plan_call *call = n->top->calls.items[i];
        if (!check_condition(n, "FILTER", n->top->left, call->filter)) {
            continue;
        }
        if (is_stacked) {
            (void)check_stacked_call(n, call);
        } else {
            (void)check_call(n, call);
        }
    }
    return !sql_failed(n->context);
}

/* Clears a "not supported" error of the strict checks, so that the analysis can try another kind of
 * view. */
static void set_aside(struct analysis *n)
{
    if (sqlstate_is(n->context->error.state, SQLSTATE_FEATURE_NOT_SUPPORTED)) {
        n->context->error = (struct sql_error){0};
    }
}

static void analyze_on_table(struct analysis *n)
{
    if (!n->needs_states && !table_has_counted_time(n->source) && check_level(n, false)) {
        if (set_scale(n)) {
            set_aggregates(n);
        }
        return;
    }
    set_aside(n);
    struct sql_table_groups query;
    if (!sql_failed(n->context) && check_keys(n, true) && set_scale(n) &&
        sql_table_groups_of(&n->program, n->top, &query)) {
        rollup_wish_states(&n->program, &query, n->wish);
    }
}

/* Analyzes a view on another view. It can store wider buckets only if each level's aggregates can
 * be merged from those of the level below. */
static void analyze_stacked(struct analysis *n)
{
    const struct rollup_definition *d = &n->source->declared.rollup;
    struct sql_table_groups lowest;
    if (rollup_has_states(d) && sql_table_groups_of(&n->program, lowest_aggregation(n), &lowest)) {
        n->stored_keys = sql_layout_of(&n->program, &lowest).stored.keys;
        rollup_wish_states(&n->program, &lowest, n->wish);
    }
    struct sql_plan *top = n->top;
    bool widens = !sql_failed(n->context);
    for (; widens && aggregation_of(n->top->left) != NULL; n->top = aggregation_of(n->top->left)) {
        widens = check_where(n) && check_source(n) && check_level(n, true);
    }
    n->top = top;
    if (widens) {
        (void)set_scale(n);
    } else {
        set_aside(n);
        if (!sql_failed(n->context) && check_keys(n, true)) {
            (void)set_scale(n);
        }
        n->wish->scale = (struct bucket_scale){d->width, d->origin};
    }
    if (!rollup_has_states(d) && !sql_failed(n->context)) {
        set_aggregates(n);
    }
}

static void analyze(void *argument)
{
    struct analysis *n = argument;
    *n->wish = (struct rollup_wish){0};
    if (bind_chain(n)) {
        (table_is_rollup(n->source) ? analyze_stacked : analyze_on_table)(n);
    }
}

/* Analyzes the query's normal form, which determines the stored layout. Two spellings of an
 * aggregate may have become one there. */
static void analyze_stored_text(struct analysis *n, const struct rollup_request *request)
{
    struct sql_context *c = n->context;
    const struct sql_settings *settings = c->settings;
    struct sql_settings at_home = *settings;
    struct sql_parser p;
    at_home.database = request->database;
    c->settings = &at_home;
    sql_parser_init(&p, n->arena, bytes_str(request->text));
    n->select = sql_parse_select(&p);
    n->needs_states = true;
    if (!sql_failed(c) && sql_guard_run(c, analyze, n) && n->has_mutable_constant) {
        rollup_refuse(c, 0, "the value of a constant depends on the settings of the session");
        sql_hint(c, "Write it as a literal of the type with which it is compared.");
    }
    c->settings = settings;
}

const struct table *rollup_wish_of(struct sql_arena *a, const struct rollup_request *request,
                                   struct rollup_wish *out)
{
    struct analysis n = {.context = a->context,
                         .arena = a,
                         .select = request->select,
                         .program = {.arena = a},
                         .wish = out,
                         .needs_states = request->needs_states};
    if (sql_guard_run(a->context, analyze, &n) && !sql_failed(a->context) && out->signature != 0 &&
        !table_is_rollup(n.source)) {
        analyze_stored_text(&n, request);
    }
    return sql_failed(a->context) ? NULL : n.source;
}

static void find_wanted_tags(void *argument)
{
    struct analysis *n = argument;
    if (!bind_chain(n) || !table_traits(n->source)->tags_are_columns) {
        return;
    }
    for (uint32_t i = 0; i < n->top->values.count; i++) {
        const struct sql_expr *key = n->top->values.items[i];
        if (key->kind == SQL_EXPR_COLUMN && could_become_tag(n, key)) {
            sql_names_add(n->arena, &n->wanted_tags, name_of(n, key));
        }
    }
}

const struct table *rollup_wanted_tags(struct sql_arena *a, const struct sql_select *select,
                                       struct sql_list *tags)
{
    struct analysis n = {
        .context = a->context, .arena = a, .select = select, .program = {.arena = a}};
    if (!sql_guard_run(a->context, find_wanted_tags, &n) || sql_failed(a->context) ||
        n.wanted_tags.count == 0) {
        return NULL;
    }
    *tags = hypertable_tags(a, n.source);
    sql_list_extend(a, tags, n.wanted_tags);
    return n.source;
}
