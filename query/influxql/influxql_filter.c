/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a WHERE clause, and resolves its names. influxql_filter_sql.c prints the result. */
#include "influxql/influxql_filter.h"

#include <math.h>

#include "base/text/ascii.h"
#include "sql/core/sql_guard.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/table.h"

struct splitter {
    struct influxql_run *run;
    struct sql_list schema;
    const struct time_zone *zone;
    struct influxql_filter filter;
};

/* Returns the first column called 'name'. The cast ::field skips tags. */
static const struct influxql_column *find_in(struct sql_list schema, const char *name,
                                             enum influxql_type cast)
{
    sql_charge(schema.count);
    for (uint32_t i = 0; i < schema.count; i++) {
        const struct influxql_column *column = schema.items[i];
        if (strcmp(column->name, name) == 0 &&
            (cast != INFLUXQL_FIELD || column->type != INFLUXQL_TAG)) {
            return column;
        }
    }
    return NULL;
}

enum influxql_type influxql_resolve(struct sql_list schema, const char *name,
                                    enum influxql_type cast)
{
    if (cast != INFLUXQL_NULL && cast != INFLUXQL_FIELD) {
        return cast;
    }
    const struct influxql_column *column = find_in(schema, name, cast);
    if (column != NULL) {
        return column->type;
    }
    return cast == INFLUXQL_FIELD ? INFLUXQL_FLOAT : INFLUXQL_NULL;
}

struct influxql_expr *influxql_copy_node(struct sql_arena *a, const struct influxql_expr *e)
{
    struct influxql_expr *copy = sql_take(a, sizeof *copy);
    *copy = *e;
    copy->args = (struct sql_list){0};
    return copy;
}

/* Whether 'name' is an InfluxDB function that Tidemark does not implement: forecasts and technical
 * analysis indicators. */
static bool is_lacking(const char *name)
{
    static const char *const names[] = {"holt_winters",
                                        "holt_winters_with_fit",
                                        "chande_momentum_oscillator",
                                        "exponential_moving_average",
                                        "double_exponential_moving_average",
                                        "triple_exponential_moving_average",
                                        "triple_exponential_derivative",
                                        "kaufmans_efficiency_ratio",
                                        "kaufmans_adaptive_moving_average",
                                        "relative_strength_index"};
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

const struct influxql_function *influxql_find_function(struct sql_context *c,
                                                       const struct influxql_expr *call)
{
    const struct influxql_function *f = influxql_function_named(call->name);
    uint32_t count = call->args.count;
    if (f == NULL && is_lacking(call->name)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "%s() is not supported: use moving_average(), or regr_slope() and window "
                 "functions in SQL",
                 call->name);
    } else if (f == NULL) {
        sql_fail(c, SQLSTATE_UNDEFINED_FUNCTION, "undefined function %.100s()", call->name);
    } else if (count >= f->args_min && count <= f->args_max) {
        return f;
    } else if (f->args_min == f->args_max) {
        sql_fail(c, SQLSTATE_UNDEFINED_FUNCTION,
                 "invalid number of arguments for %s, expected %u, got %u", f->name, f->args_min,
                 count);
    } else {
        sql_fail(c, SQLSTATE_UNDEFINED_FUNCTION,
                 "invalid number of arguments for %s, expected at least %u but no more than %u, "
                 "got %u",
                 f->name, f->args_min, f->args_max, count);
    }
    return NULL;
}

/* --- times --- */

static int64_t narrow_time(struct sql_context *c, sql_wide ns)
{
    if (ns <= INT64_MIN || ns >= INT64_MAX) {
        sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "a time must be in the years 1677 to 2262");
        return 0;
    }
    return (int64_t)ns;
}

/* Parses a date, a date with a local time, or an RFC 3339 timestamp into nanoseconds since 1970. */
static int64_t read_time_text(struct sql_context *c, struct bytes text,
                              const struct time_zone *zone)
{
    static const char date[] = "2000-01-01";
    if (text.size < sizeof date - 1 || text.data[4] != '-' || text.data[7] != '-') {
        sql_fail(c, SQLSTATE_INVALID_DATETIME_FORMAT,
                 "invalid timestamp string: write a time as '2026-01-31T08:00:00Z'");
        return 0;
    }
    bool is_local = true;
    for (size_t i = sizeof date; i < text.size; i++) {
        is_local &= ascii_is_digit(text.data[i]) || text.data[i] == ':' || text.data[i] == '.';
    }
    int64_t code = sql_time_parse(c, is_local ? SQL_TIMESTAMP : SQL_TIMESTAMPTZ, text);
    sql_wide ns = sql_time_is_finite(code) ? sql_time_nanos(code) : code;
    return narrow_time(c, is_local ? sql_to_utc(zone, ns) : ns);
}

static int64_t read_time_operation(struct influxql_run *run, const struct influxql_expr *e,
                                   const struct time_zone *zone)
{
    sql_wide left = influxql_read_time(run, influxql_arg(e, 0), zone);
    sql_wide right = influxql_read_time(run, influxql_arg(e, 1), zone);
    if (e->op == INFLUXQL_DIVIDE) {
        return right == 0 ? 0 : narrow_time(run->context, left / right);
    }
    sql_wide sum = e->op == INFLUXQL_ADD ? left + right : left - right;
    return narrow_time(run->context, e->op == INFLUXQL_MULTIPLY ? left * right : sum);
}

int64_t influxql_read_time(struct influxql_run *run, const struct influxql_expr *e,
                           const struct time_zone *zone)
{
    struct sql_context *c = run->context;
    if (e->value.type == INFLUXQL_INTEGER) {
        return e->value.integer;
    }
    if (e->value.type == INFLUXQL_FLOAT) {
        return narrow_time(c, fabs(e->value.real) < 0x1p63 ? (int64_t)e->value.real : INT64_MAX);
    }
    if (e->value.type == INFLUXQL_STRING) {
        return read_time_text(c, *e->value.text, zone);
    }
    if (e->kind == INFLUXQL_CALL && strcmp(e->name, "now") == 0 && e->args.count == 0) {
        run->reads_now = true;
        return run->now != 0 ? run->now : narrow_time(c, sql_time_nanos(c->settings->now));
    }
    if (e->kind == INFLUXQL_OPERATION && (e->op == INFLUXQL_ADD || e->op == INFLUXQL_SUBTRACT ||
                                          e->op == INFLUXQL_MULTIPLY || e->op == INFLUXQL_DIVIDE)) {
        return read_time_operation(run, e, zone);
    }
    sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
             "invalid operation: a time must be now(), a number, a duration or a time in single "
             "quotes, or a sum of those");
    return 0;
}

static bool is_time(const struct influxql_expr *e)
{
    return e->kind == INFLUXQL_NAME && ascii_is_word(bytes_str(e->name), "time");
}

static enum influxql_operator mirrored(enum influxql_operator op)
{
    if (op == INFLUXQL_LESS || op == INFLUXQL_GREATER) {
        return op == INFLUXQL_LESS ? INFLUXQL_GREATER : INFLUXQL_LESS;
    }
    if (op == INFLUXQL_AT_MOST || op == INFLUXQL_AT_LEAST) {
        return op == INFLUXQL_AT_MOST ? INFLUXQL_AT_LEAST : INFLUXQL_AT_MOST;
    }
    return op;
}

static void narrow_range(struct splitter *s, enum influxql_operator op,
                         const struct influxql_expr *bound)
{
    if (op != INFLUXQL_EQUAL && !influxql_compares_order(op)) {
        sql_fail(s->run->context, SQLSTATE_UNDEFINED_FUNCTION,
                 "invalid time comparison operator: %s", influxql_operator_symbol(op));
        return;
    }
    struct influxql_range *range = &s->filter.range;
    int64_t time = narrow_time(s->run->context, influxql_read_time(s->run, bound, s->zone));
    int64_t first = op == INFLUXQL_GREATER ? time + 1 : time;
    int64_t last = op == INFLUXQL_LESS ? time - 1 : time;
    if (op != INFLUXQL_LESS && op != INFLUXQL_AT_MOST && first > range->first) {
        range->first = first;
    }
    if (op != INFLUXQL_GREATER && op != INFLUXQL_AT_LEAST && last < range->last) {
        range->last = last;
    }
}

/* --- the other columns --- */

static void resolve_name(struct splitter *s, struct influxql_expr *e)
{
    struct sql_list *names = &s->filter.names;
    if (is_time(e)) {
        sql_fail(s->run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "time must stand alone on its side of a comparison");
    }
    e->type = influxql_resolve(s->schema, e->name, e->type);
    sql_charge(names->count);
    for (e->slot = 0; e->slot < names->count; e->slot++) {
        const struct influxql_expr *other = names->items[e->slot];
        if (other->type == e->type && strcmp(other->name, e->name) == 0) {
            return;
        }
    }
    sql_list_add(s->run->arena, names, e);
}

static void resolve_call(struct splitter *s, struct influxql_expr *e,
                         const struct influxql_expr *written)
{
    const struct influxql_function *f = influxql_function_named(e->name);
    if (f == NULL || f->id != INFLUXQL_MATH) {
        sql_fail(s->run->context, SQLSTATE_UNDEFINED_FUNCTION,
                 "invalid function call in condition: %.100s()", e->name);
    } else {
        e->function = influxql_find_function(s->run->context, written);
    }
}

/* Copies an expression, resolves its names and folds its constant subexpressions. */
static struct influxql_expr *resolve(struct splitter *s, const struct influxql_expr *written)
{
    struct sql_context *c = s->run->context;
    struct influxql_expr *e = influxql_copy_node(s->run->arena, written);
    bool is_constant = written->args.count > 0;
    for (uint32_t i = 0; i < written->args.count; i++) {
        sql_list_add(s->run->arena, &e->args, resolve(s, influxql_arg(written, i)));
        is_constant &= influxql_is_constant(influxql_arg(e, i));
    }
    if (e->kind == INFLUXQL_NAME) {
        resolve_name(s, e);
    } else if (e->kind == INFLUXQL_CALL) {
        resolve_call(s, e, written);
    } else if (e->kind == INFLUXQL_PATTERN) {
        e->regex = influxql_compile(c, e->name);
    } else if (e->kind == INFLUXQL_WILDCARD) {
        sql_fail(c, SQLSTATE_SYNTAX_ERROR, "a condition cannot have a wildcard");
    }
    if (is_constant && !sql_failed(c)) {
        static const struct influxql_value no_row[1];
        struct influxql_value value = influxql_evaluate(e, no_row);
        *e = (struct influxql_expr){.kind = INFLUXQL_LITERAL, .value = value};
    }
    return e;
}

/* Rewrites a comparison on a tag that is not stored as text. A SQL table may have integer tags, and
 * its other columns may serve as tags. Both sides become text, because otherwise the comparison
 * would silently match nothing. */
static const struct influxql_expr *with_sql_tags(struct splitter *s,
                                                 const struct influxql_expr *written)
{
    struct sql_arena *a = s->run->arena;
    const struct influxql_expr *name = influxql_arg(written, 0);
    const struct influxql_expr *other = influxql_arg(written, 1);
    const struct influxql_column *column =
        name->kind == INFLUXQL_NAME ? find_in(s->schema, name->name, name->type) : NULL;
    if (column == NULL || !column->can_group || column->type == INFLUXQL_STRING ||
        (name->type != INFLUXQL_NULL && name->type != INFLUXQL_TAG)) {
        return written;
    }
    struct influxql_expr *text = influxql_copy_node(a, other);
    if (column->type == INFLUXQL_TAG && column->sql_type >= SQL_INT2 &&
        column->sql_type <= SQL_NUMERIC && other->kind == INFLUXQL_LITERAL &&
        other->value.type == INFLUXQL_INTEGER) {
        text->value = influxql_string(a, sql_printf(a, "%lld", (long long)other->value.integer));
    } else if (other->kind != INFLUXQL_PATTERN && other->value.type != INFLUXQL_STRING) {
        return written;
    }
    struct influxql_expr *e = influxql_copy_node(a, written);
    sql_list_add(a, &e->args, influxql_copy_node(a, name));
    sql_list_add(a, &e->args, text);
    influxql_arg(e, 0)->type = INFLUXQL_TAG;
    return e;
}

/* Moves the time comparisons of a condition into the filter's range. Returns the remaining
 * condition, or NULL if nothing remains. Literals are moved to the right side of comparisons. */
static struct influxql_expr *split(struct splitter *s, const struct influxql_expr *written)
{
    if (written->kind != INFLUXQL_OPERATION || !influxql_gives_boolean(written->op)) {
        if (written->value.type != INFLUXQL_BOOLEAN) {
            sql_fail(s->run->context, SQLSTATE_DATATYPE_MISMATCH,
                     "invalid condition expression: expected a comparison");
        }
        return resolve(s, written);
    }
    const struct influxql_expr *left = influxql_arg(written, 0);
    const struct influxql_expr *right = influxql_arg(written, 1);
    if (!influxql_is_comparison(written->op)) {
        struct influxql_expr *first = split(s, left);
        struct influxql_expr *second = split(s, right);
        if (first == NULL || second == NULL) {
            return first != NULL ? first : second;
        }
        struct influxql_expr *e = influxql_copy_node(s->run->arena, written);
        sql_list_add(s->run->arena, &e->args, first);
        sql_list_add(s->run->arena, &e->args, second);
        return e;
    }
    if (is_time(left) || is_time(right)) {
        narrow_range(s, is_time(left) ? written->op : mirrored(written->op),
                     is_time(left) ? right : left);
        return NULL;
    }
    struct influxql_expr *e = resolve(s, with_sql_tags(s, written));
    if (e->kind == INFLUXQL_OPERATION && influxql_arg(e, 0)->kind == INFLUXQL_LITERAL) {
        void *literal = e->args.items[0];
        e->args.items[0] = e->args.items[1];
        e->args.items[1] = literal;
        e->op = mirrored(e->op);
    }
    return e;
}

struct influxql_filter influxql_filter_make(struct influxql_run *run,
                                            const struct influxql_expr *where,
                                            struct sql_list schema, const struct time_zone *zone)
{
    struct splitter s = {run, schema, zone, {.range = {INT64_MIN, INT64_MAX}}};
    struct influxql_expr *condition = where != NULL ? split(&s, where) : NULL;
    s.filter.condition = sql_failed(run->context) ? NULL : condition;
    return s.filter;
}

/* Returns the columns that the running statement's condition can refer to. For SHOW, a tag hides a
 * field of the same name. Unless SHOW names exactly one measurement, all fields are hidden, because
 * another measurement may have a tag of that name. */
static struct sql_list visible_columns(struct influxql_run *run,
                                       const struct influxql_measurement *m)
{
    const struct influxql_statement *s = run->statement;
    if (influxql_deletes(s->kind) || s->condition == NULL) {
        return m->columns;
    }
    bool names_one = s->sources.count == 1 &&
                     ((const struct influxql_source *)s->sources.items[0])->name != NULL;
    struct sql_list visible = {0};
    for (uint32_t i = 0; i < m->columns.count; i++) {
        struct influxql_column *column = m->columns.items[i];
        if (column->can_group ||
            (names_one && influxql_find_column(m, column->name, true) == NULL)) {
            sql_list_add(run->arena, &visible, column);
        }
    }
    return visible;
}

struct influxql_filter influxql_tag_filter(struct influxql_run *run,
                                           const struct influxql_measurement *m)
{
    struct influxql_filter f =
        influxql_filter_make(run, run->statement->condition, visible_columns(run, m), NULL);
    for (uint32_t i = 0; i < f.names.count; i++) {
        struct influxql_expr *name = f.names.items[i];
        if (name->type != INFLUXQL_TAG && name->type != INFLUXQL_NULL &&
            (influxql_find_column(m, name->name, true) == NULL ||
             table_traits(m->table)->replaces_duplicates)) {
            sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "fields not supported in WHERE clause of this statement: %.100s is a field of "
                     "%.100s; use SQL, or write ::tag after a tag of that name",
                     name->name, m->name);
        }
    }
    return f;
}
