/* SPDX-License-Identifier: Apache-2.0 */
/* Gap filling, in the forms of TimescaleDB and of KWDB.
 *
 * time_bucket_gapfill() groups as time_bucket() does. Above the grouping, one step adds the missing
 * buckets, and locf() and interpolate() are window functions over the result. */
#include <strings.h>

#include "sql/binder/binder.h"
#include "sql/functions/time/sql_bucket.h"
#include "sql/planner/gap_role.h"

enum { WIDTH, TIME, ZONE, START, FINISH, GAPFILL_ARGUMENTS };

/* Puts each named argument at the index of its name in 'names'. Positional arguments keep their
 * positions. */
static void arrange(struct sql_binder *b, const struct sql_node *call, const char *const *names,
                    size_t count, const struct sql_node **out)
{
    for (uint32_t i = 0; i < call->args.count; i++) {
        const struct sql_node *arg = call->args.items[i];
        size_t index = i;
        if (arg->kind == SQL_NODE_NAMED) {
            for (index = 0; index < count && strcmp(names[index], arg->text) != 0;) {
                index++;
            }
            arg = arg->args.items[0];
        }
        if (index >= count || out[index] != NULL) {
            sql_fail_at(b->context, arg->position, SQLSTATE_UNDEFINED_FUNCTION,
                        "%s() does not take this argument", call->text);
            return;
        }
        out[index] = arg;
    }
}

static void bind_gapfill_arguments(struct sql_binder *b, struct sql_scope *scope,
                                   const struct sql_node *call, struct sql_expr **args)
{
    static const char *const names[] = {"bucket_width", "ts", "timezone", "start", "finish"};
    const struct sql_node *nodes[GAPFILL_ARGUMENTS] = {0};
    arrange(b, call, names, SQL_COUNT(names), nodes);
    for (size_t i = 0; i < GAPFILL_ARGUMENTS; i++) {
        args[i] =
            nodes[i] != NULL ? sql_bind_clause(b, scope, nodes[i], "time_bucket_gapfill()") : NULL;
    }
    /* The time zone is optional. Four positional arguments do not include it. With three, the third
     * is the zone if it is text that does not start like a date. */
    const struct sql_node *third = call->args.count > ZONE ? call->args.items[ZONE] : NULL;
    if (third == NULL || third->kind == SQL_NODE_NAMED || args[ZONE] == NULL) {
        return;
    }
    bool is_date = third->kind == SQL_NODE_STRING && strspn(third->text, "0123456789") == 4;
    bool is_text = args[ZONE]->type == SQL_UNKNOWN || sql_type_category(args[ZONE]->type) == 'S';
    bool fourth_is_bare = call->args.count == 4 && call->args.items[START] == nodes[START];
    if (call->args.count < GAPFILL_ARGUMENTS && (is_date || !is_text || fourth_is_bare)) {
        if (args[FINISH] == NULL) {
            args[FINISH] = args[START];
        }
        args[START] = args[ZONE];
        args[ZONE] = NULL;
    }
}

static bool is_timestamp(enum sql_type type)
{
    return type >= SQL_DATE && type <= SQL_TIMESTAMPTZ;
}

/* KWDB's form has the time first, and its width may be a number of seconds. */
static void swap_time_and_width(struct sql_binder *b, struct sql_expr **args)
{
    struct sql_expr *width = args[TIME];
    args[TIME] = args[WIDTH];
    if (sql_type_is_integer(width->type)) {
        struct sql_datum second = {
            .value = sql_interval_value(b->arena, (struct sql_interval){.micros = 1000000})};
        width = sql_bind_operator(b, "*", width, sql_constant(b->program, SQL_INTERVAL, second),
                                  width->position);
    }
    args[WIDTH] = width;
}

/* Whether buckets over a date can have the type date, because no other argument needs a time of
 * day. */
static bool fits_dates(struct sql_expr *const *args)
{
    const struct sql_expr *width = args[WIDTH];
    bool fits =
        args[ZONE] == NULL && (width->kind != SQL_EXPR_CONSTANT || width->constant.null ||
                               sql_interval_nanos(width->constant.value.interval) % SQL_DAY == 0);
    for (size_t i = START; i <= FINISH; i++) {
        fits &= args[i] == NULL || args[i]->type == SQL_DATE || args[i]->type == SQL_UNKNOWN;
    }
    return fits;
}

static struct sql_expr *bind_bucket(struct sql_binder *b, const struct sql_gaps *gaps,
                                    struct sql_expr **args, uint32_t position)
{
    const char *clause = "time_bucket_gapfill()";
    enum sql_type type = args[TIME]->type;
    if (is_timestamp(type)) {
        args[WIDTH] = sql_require(b, args[WIDTH], SQL_INTERVAL, clause);
    }
    /* Inside views, buckets over dates stay timestamps, as in release 0.3.0. Views that it stored
     * or dumped cannot be distinguished from newer views. */
    bool keeps_timestamp = b->view_count > 0;
    if (type == SQL_DATE && (keeps_timestamp || !gaps->bounded_by_where || !fits_dates(args))) {
        type = SQL_TIMESTAMP;
    }
    if (!is_timestamp(type) && !sql_type_is_integer(type)) {
        sql_fail_at(b->context, position, SQLSTATE_UNDEFINED_FUNCTION,
                    "time_bucket_gapfill() needs a timestamp or an integer, not %s",
                    sql_type_name(type));
    }
    for (size_t i = 0; i < GAPFILL_ARGUMENTS; i++) {
        unsigned unfit = i >= START ? SQL_HAS_COLUMN : SQL_VARIES_BY_ROW;
        if (i != TIME && args[i] != NULL && (args[i]->traits & unfit) != 0) {
            sql_fail_at(b->context, args[i]->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "only the time of time_bucket_gapfill() may vary from row to row");
        }
    }
    struct sql_list list =
        sql_list_of(b->program, args[WIDTH], sql_coerce(b, args[TIME], type, SQL_CAST_IMPLICIT));
    if (args[ZONE] != NULL) {
        sql_list_add(b->arena, &list, sql_require(b, args[ZONE], SQL_TEXT, clause));
    }
    if (type != SQL_DATE) {
        return sql_resolve(b, "time_bucket", list, NULL, position);
    }
    struct sql_expr *bucket = sql_call_new(b->program, &sql_gap_date_function, SQL_DATE, list);
    bucket->position = position;
    return bucket;
}

static struct sql_expr *bind_gapfill(struct sql_binder *b, struct sql_scope *scope,
                                     const struct sql_node *node)
{
    struct sql_gaps *gaps = scope->block->gaps;
    struct sql_expr *args[GAPFILL_ARGUMENTS];
    bind_gapfill_arguments(b, scope, node, args);
    if (gaps == NULL || args[WIDTH] == NULL || args[TIME] == NULL) {
        sql_fail_at(
            b->context, node->position,
            gaps == NULL ? SQLSTATE_FEATURE_NOT_SUPPORTED : SQLSTATE_UNDEFINED_FUNCTION,
            "time_bucket_gapfill() needs a width and a time, and must be a key of GROUP BY");
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    gaps->bounded_by_where = !is_timestamp(args[WIDTH]->type);
    if (!gaps->bounded_by_where) {
        swap_time_and_width(b, args);
    }
    struct sql_expr *bucket = bind_bucket(b, gaps, args, node->position);
    if (gaps->bucket != NULL && !sql_expr_equal(gaps->bucket, bucket)) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "different calls of time_bucket_gapfill() in one query are not supported");
    }
    gaps->bucket = bucket;
    for (size_t i = 0; i < 2; i++) {
        if (args[START + i] != NULL) {
            gaps->bounds[i] =
                sql_require(b, args[START + i], bucket->type, "time_bucket_gapfill()");
        }
    }
    return bucket;
}

static struct sql_expr *has_role(struct sql_binder *b, struct sql_gaps *gaps,
                                 enum sql_gap_role role)
{
    if (gaps->role == NULL) {
        gaps->role = sql_column_new(b->program, "role in gap filling", SQL_INT4);
    }
    struct sql_expr *bit = sql_bind_integer(b, SQL_INT4, role);
    return sql_bind_operator(b, "=", sql_bind_operator(b, "&", gaps->role, bit, 0), bit, 0);
}

/* Wraps a 'prev' or 'next' argument, often a costly subquery, so that it is evaluated only for a
 * row that has 'role' and no known value. For other rows it is null. */
static struct sql_expr *only_where_needed(struct sql_binder *b, struct sql_gaps *gaps,
                                          struct sql_expr *outside, enum sql_gap_role role,
                                          struct sql_expr *known)
{
    struct sql_expr *null = sql_bind_null(b, outside->type);
    struct sql_list steps = sql_list_of(b->program, known, null);
    sql_list_extend(b->arena, &steps, sql_list_of(b->program, has_role(b, gaps, role), outside));
    sql_list_add(b->arena, &steps, null);
    return sql_expr_new(b->program, SQL_EXPR_CASE, outside->type, steps);
}

/* Adds a fill call for locf() or interpolate() to the block, and returns its result column. Rows
 * for which 'known' is true keep their value. */
static struct sql_expr *collect_fill(struct sql_binder *b, struct sql_block *block,
                                     const char *name, struct sql_list args, struct sql_expr *known)
{
    struct sql_plan_call *call = sql_new(b->arena, 1, sizeof *call);
    call->call = sql_resolve(b, name, args, NULL, sql_expr_at(args, 0)->position);
    call->filter = known;
    if ((call->call->traits & (SQL_HAS_WINDOW | SQL_HAS_SET)) != 0) {
        sql_fail_at(b->context, call->call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "locf() and interpolate() cannot contain window or set-returning functions");
    }
    struct sql_expr *result = sql_column_new(b->program, name, call->call->type);
    result->traits |= SQL_HAS_AGGREGATE;
    result->position = call->call->position;
    call->results = sql_list_of(b->program, result, NULL);
    sql_list_add(b->arena, &block->fills, call);
    return result;
}

static struct sql_expr *is_not_null(struct sql_binder *b, struct sql_expr *value)
{
    struct sql_program *p = b->program;
    struct sql_expr *null =
        sql_expr_new(p, SQL_EXPR_IS_NULL, SQL_BOOL, sql_list_of(p, value, NULL));
    return sql_expr_new(p, SQL_EXPR_NOT, SQL_BOOL, sql_list_of(p, null, NULL));
}

static struct sql_expr *bind_locf(struct sql_binder *b, struct sql_scope *scope,
                                  const struct sql_node *const *nodes, struct sql_expr *value)
{
    struct sql_list args = sql_list_of(
        b->program, value, nodes[1] != NULL ? sql_bind_expression(b, scope, nodes[1]) : NULL);
    if (nodes[2] != NULL && nodes[2]->kind != SQL_NODE_BOOL) {
        sql_fail_at(b->context, nodes[2]->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "treat_null_as_missing must be TRUE or FALSE");
    }
    bool skips_nulls =
        nodes[2] != NULL && nodes[2]->kind == SQL_NODE_BOOL && nodes[2]->text[0] == 't';
    struct sql_gaps *gaps = scope->block->gaps;
    struct sql_expr *known = skips_nulls ? is_not_null(b, value) : has_role(b, gaps, SQL_GAP_REAL);
    if (args.count > 1) {
        args = sql_resolve(b, "fill previous", args, NULL, value->position)->args;
    }
    if (args.count > 1) { /* resolving has given the 'prev' argument its type */
        args.items[1] = only_where_needed(b, gaps, args.items[1], SQL_GAP_START, known);
    }
    return args.count > 0 ? collect_fill(b, scope->block, "fill previous", args, known) : value;
}

/* Whether the argument is the fill method 'name'. KWDB's interpolate() takes a method name, quoted
 * or not, or a constant. */
static bool is_method(const struct sql_node *node, const char *name)
{
    return (node->kind == SQL_NODE_STRING ||
            (node->kind == SQL_NODE_NAME && node->args.count == 1)) &&
           strcasecmp(node->text, name) == 0;
}

static struct sql_list linear_arguments(struct sql_binder *b, struct sql_expr *value)
{
    bool exact = value->type >= SQL_INT2 && value->type <= SQL_FLOAT4 && value->type != SQL_NUMERIC;
    return sql_list_of(b->program,
                       exact ? value : sql_require(b, value, SQL_FLOAT8, "interpolate()"), NULL);
}

/* Binds TimescaleDB's form of interpolate(), whose 'prev' and 'next' arguments are (time, value)
 * records. */
static struct sql_expr *bind_line(struct sql_binder *b, struct sql_scope *scope,
                                  const struct sql_node *const *nodes, struct sql_expr *value)
{
    struct sql_gaps *gaps = scope->block->gaps;
    struct sql_expr *known = has_role(b, gaps, SQL_GAP_REAL);
    struct sql_list args = linear_arguments(b, value);
    for (size_t i = 1; i <= 2 && (nodes[1] != NULL || nodes[2] != NULL); i++) {
        struct sql_expr *point = nodes[i] != NULL
                                     ? sql_require(b, sql_bind_expression(b, scope, nodes[i]),
                                                   SQL_RECORD, "interpolate()")
                                     : sql_bind_null(b, SQL_RECORD);
        sql_list_add(
            b->arena, &args,
            only_where_needed(b, gaps, point, i == 1 ? SQL_GAP_START : SQL_GAP_TAIL, known));
    }
    return collect_fill(b, scope->block, "fill linear", args, known);
}

/* Whether the call is KWDB's interpolate(value, method). KWDB has no named arguments, so prev =>
 * NULL does not mean the method NULL. */
static bool names_method(const struct sql_node *call, const struct sql_node *const *nodes)
{
    const struct sql_node *second = nodes[1];
    return second != NULL && nodes[2] == NULL && second->kind != SQL_NODE_SUBQUERY &&
           second->kind != SQL_NODE_ROW &&
           (second->kind != SQL_NODE_NULL || call->args.items[1] == second);
}

static struct sql_expr *bind_method(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_node *method, struct sql_expr *value)
{
    struct sql_expr *known = is_not_null(b, value);
    if (is_method(method, "linear")) {
        return collect_fill(b, scope->block, "fill linear", linear_arguments(b, value), known);
    }
    if (is_method(method, "prev") || is_method(method, "next")) {
        return collect_fill(b, scope->block,
                            is_method(method, "prev") ? "fill previous" : "fill next",
                            sql_list_of(b->program, value, NULL), known);
    }
    struct sql_list pair =
        sql_list_of(b->program, value,
                    is_method(method, "null") ? NULL : sql_bind_expression(b, scope, method));
    struct sql_expr *filled =
        sql_expr_new(b->program, SQL_EXPR_COALESCE, sql_unify(b, pair, "interpolate()"), pair);
    return collect_fill(b, scope->block, "fill next", sql_list_of(b->program, filled, NULL),
                        sql_bind_integer(b, SQL_BOOL, 1));
}

struct sql_expr *sql_bind_fill(struct sql_binder *b, struct sql_scope *scope,
                               const struct sql_node *node)
{
    static const char *const locf_names[] = {"value", "prev", "treat_null_as_missing"};
    static const char *const interpolate_names[] = {"value", "prev", "next"};
    if (strcmp(node->text, "time_bucket_gapfill") == 0) {
        return bind_gapfill(b, scope, node);
    }
    bool locf = strcmp(node->text, "locf") == 0;
    if (!locf && strcmp(node->text, "interpolate") != 0) {
        return NULL;
    }
    const struct sql_node *nodes[3] = {0};
    struct sql_block *block = scope->block;
    arrange(b, node, locf ? locf_names : interpolate_names, SQL_COUNT(nodes), nodes);
    if (block->gaps == NULL || (block->allowed & SQL_HAS_WINDOW) == 0) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "%s() is not allowed in %s", node->text, block->clause);
    } else if (nodes[0] == NULL) {
        sql_fail_at(b->context, node->position, SQLSTATE_UNDEFINED_FUNCTION, "%s() needs a value",
                    node->text);
    } else {
        uint32_t before = block->fills.count;
        struct sql_expr *value = sql_settle(b, sql_bind_expression(b, scope, nodes[0]));
        if (locf) {
            value = bind_locf(b, scope, nodes, value);
        } else if (names_method(node, nodes)) {
            value = bind_method(b, scope, nodes[1], value);
        } else {
            value = bind_line(b, scope, nodes, value);
        }
        if (block->fills.count > before + 1) {
            sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "calls of locf() and interpolate() cannot be nested");
        }
        return value;
    }
    return sql_bind_null(b, SQL_UNKNOWN);
}

static struct sql_plan *plan_gaps(struct sql_binder *b, const struct sql_gaps *gaps,
                                  const struct sql_plan *aggregate, struct sql_plan *sorted)
{
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_GAP_FILL, sorted, NULL);
    struct sql_list args = {0};
    sql_list_extend(b->arena, &args, gaps->bucket->args);
    args.items[1] = sql_bind_null(b, sql_expr_at(args, 1)->type);
    plan->order = sorted->order;
    plan->values = sql_list_of(b->program, sql_expr_with(b->program, gaps->bucket, args),
                               sql_gap_bound(b, gaps, aggregate->left, 0));
    sql_list_add(b->arena, &plan->values, sql_gap_bound(b, gaps, aggregate->left, 1));
    plan->counter = gaps->role;
    if (plan->counter != NULL) {
        sql_list_add(b->arena, &plan->columns, plan->counter);
    }
    return plan;
}

struct sql_plan *sql_plan_gap_fill(struct sql_binder *b, struct sql_block *block,
                                   struct sql_grouping grouping, struct sql_plan *input)
{
    const struct sql_gaps *gaps = block->gaps;
    const struct sql_plan *aggregate = grouping.plan;
    if (sql_failed(b->context) || (gaps->bucket == NULL && block->fills.count == 0)) {
        return input;
    }
    size_t index = gaps->bucket != NULL ? sql_expr_find(aggregate->values, gaps->bucket) : SIZE_MAX;
    if (index == SIZE_MAX || aggregate->sets.count > 0) {
        sql_fail_at(b->context,
                    gaps->bucket != NULL ? gaps->bucket->position : block->select->position,
                    SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "gap filling needs time_bucket_gapfill() as a key of a plain GROUP BY");
        return input;
    }
    struct sql_list partition = {0};
    for (uint32_t i = 0; i < aggregate->values.count; i++) {
        if (i != index) {
            sql_list_add(b->arena, &partition, aggregate->defined.items[i]);
        }
    }
    struct sql_sort_key *key = sql_new(b->arena, 1, sizeof *key);
    key->value = aggregate->defined.items[index];
    struct sql_list order = sql_list_of(b->program, key, NULL);
    struct sql_plan *plan =
        plan_gaps(b, gaps, aggregate, sql_plan_partition_sort(b, input, partition, order));
    if (block->fills.count > 0) {
        plan = sql_plan_new(b->program, SQL_PLAN_WINDOW, plan, NULL);
        plan->calls = block->fills;
    }
    for (uint32_t i = 0; i < block->fills.count && !sql_failed(b->context); i++) {
        struct sql_plan_call *call = block->fills.items[i];
        sql_call_visit(call, sql_regroup, &grouping);
        call->partition = partition;
        call->order = order;
        sql_list_extend(b->arena, &plan->columns, call->results);
    }
    return plan;
}
