/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the select list: checks it as it is written, expands its wildcards, and gives each column its
 * name, its type and its slots. The messages are those that InfluxDB's users know. */
#include <stdarg.h>
#include <stdio.h>

#include "influxql/influxql_plan.h"
#include "sql/core/sql_guard.h"

struct planner {
    struct influxql_run *run;
    struct influxql_plan *plan;
    struct sql_list schema;
    bool has_own_interval;

    /* Collected while the select list is checked: */
    uint32_t call_count;
    bool has_names;
    bool has_aggregates; /* selectors do not count as aggregates here */
    /* The name of a called function that cannot be combined with other calls. */
    const char *lone_call;

    struct sql_list aliases; /* for each column; an item may be NULL */
};

static void fail(struct planner *p, const char *format, ...) ERR_FORMAT(2, 3);

static void fail(struct planner *p, const char *format, ...)
{
    char message[SQL_ERROR_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(message, sizeof message, format, args);
    va_end(args);
    sql_fail(p->run->context, SQLSTATE_GROUPING_ERROR, "%s", message);
}

static bool is_wild(const struct influxql_expr *e)
{
    return e->kind == INFLUXQL_WILDCARD || e->kind == INFLUXQL_PATTERN;
}

static bool is_call(const struct influxql_expr *e, const char *name)
{
    return e->kind == INFLUXQL_CALL && strcmp(e->name, name) == 0;
}

static bool ranks(const struct influxql_expr *e)
{
    return is_call(e, "top") || is_call(e, "bottom");
}

/* --- checks --- */

static void check_setting(struct planner *p, const struct influxql_function *f,
                          const struct influxql_expr *e)
{
    bool is_literal = e->kind == INFLUXQL_LITERAL;
    int64_t least = f->id == INFLUXQL_MOVING_AVERAGE ? 2 : 1;
    if (f->id == INFLUXQL_PERCENTILE) {
        if (!is_literal || !influxql_is_number(e->value.type)) {
            fail(p, "expected float argument in percentile()");
        }
    } else if (f->args_min == 1) {
        if (e->kind != INFLUXQL_DURATION || e->value.integer <= 0) {
            fail(p, "second argument to %s must be a positive duration", f->name);
        }
    } else if (!is_literal || e->value.type != INFLUXQL_INTEGER || e->value.integer < least) {
        fail(p, "the last argument of %s() must be an integer of at least %d", f->name, (int)least);
    }
}

static void check_ranking(struct planner *p, const struct influxql_expr *e)
{
    uint64_t limit = p->plan->statement->rows.limit;
    struct influxql_value count = influxql_arg(e, e->args.count - 1)->value;
    for (uint32_t i = 0; i + 1 < e->args.count; i++) {
        if (influxql_arg(e, i)->kind != INFLUXQL_NAME) {
            fail(p, "only fields or tags are allowed in %s()", e->name);
        }
    }
    if (limit > 0 && count.type == INFLUXQL_INTEGER && count.natural > limit) {
        fail(p,
             "limit (%llu) in %s function can not be larger than the LIMIT (%llu) in the select "
             "statement",
             (unsigned long long)count.natural, e->name, (unsigned long long)limit);
    }
}

static void check_series_call(struct planner *p, const struct influxql_expr *e)
{
    const struct influxql_function *f = influxql_find_function(p->run->context, e);
    if (f == NULL) {
        return;
    }
    const struct influxql_expr *input = influxql_arg(e, 0);
    p->has_aggregates |= !influxql_is_selector(f);
    p->lone_call = ranks(e) || f->id == INFLUXQL_DISTINCT ? f->name : p->lone_call;
    if (ranks(e)) {
        check_ranking(p, e);
    }
    if (f->id != INFLUXQL_MATH && e->args.count > 1) {
        check_setting(p, f, influxql_arg(e, e->args.count - 1));
    }
    if (influxql_is_transformation(f) && input->kind == INFLUXQL_CALL) {
        if (p->plan->bucket.width == 0) {
            fail(p, "%s aggregate requires a GROUP BY interval", f->name);
        }
        check_series_call(p, input);
    } else if (influxql_is_transformation(f) && p->has_own_interval) {
        fail(p, "aggregate function required inside the call to %s", f->name);
    } else if (f->id == INFLUXQL_COUNT && is_call(input, "distinct")) {
        const char *lone_call = p->lone_call;
        check_series_call(p, input);
        p->lone_call = lone_call;
    } else if (f->id == INFLUXQL_MATH) {
        fail(p, "%s() cannot be the input of another function: use a subquery", f->name);
    } else if (input->kind != INFLUXQL_NAME && (!is_wild(input) || f->id == INFLUXQL_DISTINCT)) {
        fail(p, "expected field argument in %s()", f->name);
    }
}

/* Checks an expression of the select list. Returns whether it contains a name or a wildcard. */
static bool check_expr(struct planner *p, const struct influxql_expr *e)
{
    if (e->kind == INFLUXQL_NAME || is_wild(e)) {
        p->has_names = true;
        return true;
    }
    const struct influxql_function *f =
        e->kind == INFLUXQL_CALL ? influxql_find_function(p->run->context, e) : NULL;
    if (f != NULL && f->id != INFLUXQL_MATH) {
        p->call_count++;
        check_series_call(p, e);
        return true;
    }
    if (e->kind == INFLUXQL_OPERATION && influxql_gives_boolean(e->op)) {
        fail(p, "invalid operator %s in SELECT clause; operator is intended for WHERE clause",
             influxql_operator_symbol(e->op));
    }
    bool has_variable = false;
    for (uint32_t i = 0; i < e->args.count; i++) {
        has_variable |= check_expr(p, influxql_arg(e, i));
    }
    return has_variable;
}

static void check_combination(struct planner *p)
{
    enum influxql_fill fill = p->plan->statement->fill;
    bool is_distinct = p->lone_call != NULL && strcmp(p->lone_call, "distinct") == 0;
    if (p->call_count == 0 && !p->has_names) {
        fail(p, "at least 1 non-time field must be queried");
    } else if (is_distinct && (p->call_count > 1 || p->has_names)) {
        fail(p, "aggregate function distinct() cannot be combined with other functions or fields");
    } else if (p->lone_call != NULL && p->call_count > 1) {
        fail(p, "selector function %s() cannot be combined with other functions", p->lone_call);
    } else if (p->call_count == 0 && (fill == INFLUXQL_FILL_NONE || fill == INFLUXQL_FILL_LINEAR)) {
        fail(p, "fill(%s) must be used with a function",
             fill == INFLUXQL_FILL_NONE ? "none" : "linear");
    } else if (p->call_count == 0 && p->has_own_interval) {
        fail(p, "GROUP BY requires at least one aggregate function");
    } else if (p->has_names && p->has_aggregates) {
        fail(p, "mixing aggregate and non-aggregate queries is not supported");
    } else if (p->has_names && p->call_count > 1) {
        fail(p, "mixing multiple selector functions with tags or fields is not supported");
    }
}

/* --- types --- */

static void type_call(struct planner *p, struct influxql_expr *e)
{
    const struct influxql_function *f = influxql_function_named(e->name);
    enum influxql_type input = influxql_arg(e, 0)->type;
    e->function = f;
    e->type = f->result != INFLUXQL_NULL ? f->result : input;
    if (input == INFLUXQL_TAG && p->plan->subqueries.count > 0) {
        input = INFLUXQL_STRING;
    }
    if (input != INFLUXQL_NULL && input != INFLUXQL_TAG && (f->types >> input & 1U) == 0) {
        fail(p, "unsupported type of the argument of %s(): %s", f->name, influxql_type_name(input));
    }
}

static void type_operation(struct planner *p, struct influxql_expr *e)
{
    enum influxql_type left = influxql_arg(e, 0)->type;
    enum influxql_type right = influxql_arg(e, 1)->type;
    e->type = influxql_operation_type(e->op, left, right);
    if (left == INFLUXQL_NULL || right == INFLUXQL_NULL) {
        e->type = left == INFLUXQL_NULL ? right : left;
    } else if (e->type == INFLUXQL_NULL) {
        fail(p, "incompatible types: %s %s %s", influxql_type_name(left),
             influxql_operator_symbol(e->op), influxql_type_name(right));
    }
}

/* Copies an expression and assigns its types. The column 'match' replaces the wildcard that is its
 * innermost input. */
static struct influxql_expr *type_expr(struct planner *p, const struct influxql_expr *written,
                                       const struct influxql_column *match)
{
    struct influxql_expr *e = influxql_copy_node(p->run->arena, written);
    for (uint32_t i = 0; i < written->args.count; i++) {
        sql_list_add(p->run->arena, &e->args,
                     type_expr(p, influxql_arg(written, i), i == 0 ? match : NULL));
    }
    if (is_wild(e) && match != NULL) {
        *e =
            (struct influxql_expr){.kind = INFLUXQL_NAME, .name = match->name, .type = match->type};
    } else if (is_wild(e)) {
        fail(p, "unsupported expression with wildcard or regex field: name each field");
    } else if (e->kind == INFLUXQL_NAME) {
        e->type = influxql_resolve(p->schema, e->name, e->type);
    } else if (e->kind == INFLUXQL_CALL) {
        type_call(p, e);
    } else if (e->kind == INFLUXQL_OPERATION) {
        type_operation(p, e);
    } else {
        e->type = e->value.type;
    }
    return e;
}

/* --- columns --- */

static void print_name(const struct influxql_expr *e, struct buf *out)
{
    if (e->kind == INFLUXQL_NAME || e->kind == INFLUXQL_CALL) {
        buf_printf(out, "%s%s", out->size > 0 ? "_" : "", e->name);
    } else if (e->kind == INFLUXQL_OPERATION) {
        print_name(influxql_arg(e, 0), out);
        print_name(influxql_arg(e, 1), out);
    }
}

static char *name_of(struct sql_arena *a, const struct influxql_expr *e)
{
    struct buf name = {0};
    print_name(e, &name);
    return sql_keep_buf(a, &name);
}

static void add_column(struct planner *p, struct influxql_expr *e, const char *alias)
{
    struct sql_arena *a = p->run->arena;
    if (p->plan->columns.count >= SQL_LIMIT_COLUMNS) {
        sql_fail(p->run->context, SQLSTATE_TOO_MANY_COLUMNS, "a result can have at most %d columns",
                 SQL_LIMIT_COLUMNS);
        return;
    }
    sql_list_add(a, &p->plan->columns, e);
    sql_list_add(a, &p->aliases, alias != NULL ? sql_string(a, bytes_str(alias)) : NULL);
    for (uint32_t i = 1; ranks(e) && i + 1 < e->args.count; i++) {
        add_column(p, influxql_copy_node(a, influxql_arg(e, i)), NULL);
    }
}

static bool groups_by_wildcard(const struct influxql_statement *s)
{
    for (uint32_t i = 0; i < s->dimensions.count; i++) {
        if (is_wild(s->dimensions.items[i])) {
            return true;
        }
    }
    return false;
}

/* Whether the wildcard may expand to 'column'. 'call' is the call whose argument is the wildcard,
 * or NULL for a bare wildcard. */
static bool fits(struct planner *p, const struct influxql_expr *wild,
                 const struct influxql_expr *call, const struct influxql_column *column)
{
    if (call != NULL) {
        return (influxql_function_named(call->name)->types >> column->type & 1U) != 0;
    }
    if (column->type != INFLUXQL_TAG) {
        return wild->type != INFLUXQL_TAG;
    }
    return wild->type != INFLUXQL_FIELD && !groups_by_wildcard(p->plan->statement) &&
           !sql_names_have(p->plan->tags, column->name);
}

static void add_field(struct planner *p, const struct influxql_field *field)
{
    struct sql_arena *a = p->run->arena;
    const struct influxql_expr *call = NULL;
    const struct influxql_expr *input = field->expr;
    while (input->kind == INFLUXQL_CALL) {
        call = input;
        input = influxql_arg(call, 0);
    }
    if (!is_wild(input)) {
        add_column(p, type_expr(p, field->expr, NULL), field->alias);
        return;
    }
    struct sql_regex *regex =
        input->kind == INFLUXQL_PATTERN ? influxql_compile(p->run->context, input->name) : NULL;
    const char *prefix = field->alias != NULL ? field->alias : field->expr->name;
    for (uint32_t i = 0; i < p->schema.count && !sql_failed(p->run->context); i++) {
        const struct influxql_column *column = p->schema.items[i];
        if (fits(p, input, call, column) &&
            (input->kind == INFLUXQL_WILDCARD || influxql_matches(regex, column->name))) {
            add_column(p, type_expr(p, field->expr, column),
                       call != NULL ? sql_printf(a, "%s_%s", prefix, column->name) : NULL);
        }
    }
}

/* Names the output columns. A name already used by an alias or an earlier column gets a numeric
 * suffix. */
static void name_columns(struct planner *p)
{
    struct sql_arena *a = p->run->arena;
    struct sql_list taken = {0};
    for (uint32_t i = 0; i < p->aliases.count; i++) {
        if (p->aliases.items[i] != NULL) {
            sql_list_add(a, &taken, p->aliases.items[i]);
        }
    }
    for (uint32_t i = 0; i < p->aliases.count; i++) {
        char *name = p->aliases.items[i];
        if (name == NULL) {
            char *stem = name_of(a, p->plan->columns.items[i]);
            name = stem;
            for (unsigned number = 1; sql_names_have(taken, name); number++) {
                sql_charge(taken.count);
                name = sql_printf(a, "%s_%u", stem, number);
            }
            sql_list_add(a, &taken, name);
        }
        sql_list_add(a, &p->plan->column_names, name);
    }
}

/* --- slots --- */

static bool is_same(const struct influxql_expr *a, const struct influxql_expr *b)
{
    bool same = a->kind == b->kind && a->type == b->type && a->args.count == b->args.count &&
                (a->name != NULL ? strcmp(a->name, b->name) == 0
                                 : influxql_compare(a->value, b->value) == 0);
    for (uint32_t i = 0; same && i < a->args.count; i++) {
        same = is_same(influxql_arg(a, i), influxql_arg(b, i));
    }
    return same;
}

/* Assigns a slot (an index in the input row) to each call or each name in 'e', depending on 'kind'.
 * Equal expressions share a slot. */
static void give_slots(struct planner *p, struct influxql_expr *e, enum influxql_expr_kind kind)
{
    if (e->kind != INFLUXQL_NAME &&
        (e->kind != INFLUXQL_CALL || e->function->id == INFLUXQL_MATH)) {
        for (uint32_t i = 0; i < e->args.count; i++) {
            give_slots(p, influxql_arg(e, i), kind);
        }
    } else if (e->kind == kind) {
        struct sql_list *slots = kind == INFLUXQL_CALL ? &p->plan->calls : &p->plan->names;
        uint32_t i = 0;
        sql_charge(slots->count);
        while (i < slots->count && !is_same(slots->items[i], e)) {
            i++;
        }
        if (i == slots->count) {
            sql_list_add(p->run->arena, slots, e);
        }
        e->slot = kind == INFLUXQL_CALL ? i : p->plan->calls.count + i;
    }
}

static bool is_time(const struct influxql_field *field)
{
    return field->expr->kind == INFLUXQL_NAME && strcmp(field->expr->name, "time") == 0;
}

void influxql_plan_columns(struct influxql_run *run, struct influxql_plan *plan,
                           struct sql_list schema, bool has_own_interval)
{
    struct planner p = {
        .run = run, .plan = plan, .schema = schema, .has_own_interval = has_own_interval};
    struct sql_list fields = plan->statement->fields;
    plan->time_name = "time";
    for (uint32_t i = 0; i < fields.count; i++) {
        const struct influxql_field *field = fields.items[i];
        if (is_time(field)) {
            plan->time_name = field->alias != NULL ? field->alias : plan->time_name;
        } else if (!check_expr(&p, field->expr)) {
            fail(&p, "field must contain at least one variable");
        }
    }
    check_combination(&p);
    for (uint32_t i = 0; i < fields.count && !sql_failed(run->context); i++) {
        if (!is_time(fields.items[i])) {
            add_field(&p, fields.items[i]);
        }
    }
    name_columns(&p);
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        give_slots(&p, plan->columns.items[i], INFLUXQL_CALL);
    }
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        give_slots(&p, plan->columns.items[i], INFLUXQL_NAME);
    }
    p.call_count = plan->calls.count; /* a call on a wildcard may have expanded to several calls */
    if (p.call_count > 1) {
        check_combination(&p);
    }
}
