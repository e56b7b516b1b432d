/* SPDX-License-Identifier: Apache-2.0 */
/* Prints a filter as SQL, in the forms that can be pushed down to a scan. Every name and value is
 * quoted.
 *
 * InfluxQL has no NOT. A comparison that is null in SQL therefore acts as false, and one that is
 * replaced by TRUE only lets more rows pass. */
#include <inttypes.h>
#include <math.h>

#include "base/text/ascii.h"
#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "influxql/influxql_filter.h"

struct printer {
    struct sql_arena *arena;
    const struct influxql_measurement *measurement;
    const struct influxql_value *nulls; /* a row with a null for each name in the filter */
    bool of_series;
    bool is_exact;
    struct buf *out;
};

static const char *text_sql(struct sql_arena *a, const struct influxql_column *column)
{
    return column->sql_type == SQL_TEXT ? column->sql : sql_printf(a, "%s::text", column->sql);
}

const char *influxql_tag_sql(struct sql_arena *a, const struct influxql_column *column)
{
    const char *text = text_sql(a, column);
    return column->not_null ? text : sql_printf(a, "coalesce(%s, '')", text);
}

static void print_literal(struct influxql_value v, struct buf *out)
{
    char digits[DIGITS_SIZE];
    if (v.type == INFLUXQL_STRING) {
        quote_put(out, *v.text, '\'', '\'');
    } else if (v.type == INFLUXQL_BOOLEAN) {
        buf_printf(out, "%s", v.integer != 0 ? "TRUE" : "FALSE");
    } else if (v.type == INFLUXQL_FLOAT) {
        buf_printf(out, "%s", digits_print_real(v.real, false, digits));
    } else if (v.type == INFLUXQL_UNSIGNED) {
        buf_printf(out, "%" PRIu64, v.natural);
    } else {
        buf_printf(out, "%" PRId64, v.integer);
    }
}

/* Turns a pattern of the form ^a$ or ^(a|b)$, which Grafana writes for variables, into a SQL list
 * of strings that the tag index can look up. Returns false if the pattern has another form or
 * matches the empty string. */
static bool print_choices(const char *pattern, struct buf *out)
{
    bool is_list = strncmp(pattern, "^(", 2) == 0;
    const char *end = is_list ? ")$" : "$";
    if (pattern[0] != '^') {
        return false;
    }
    size_t length = 0;
    buf_printf(out, "('");
    for (const char *at = pattern + (is_list ? 2 : 1); strcmp(at, end) != 0; at++) {
        if (is_list && *at == '|' && length > 0) {
            buf_printf(out, "', '");
            length = 0;
            continue;
        }
        if (at[0] == '\\' && at[1] >= ' ' && at[1] <= '~' && !ascii_is_alnum(at[1])) {
            at++;
        } else if (*at == '\0' || strchr("\\.+*?()|[]{}^$", *at) != NULL) {
            return false;
        }
        buf_put(out, "'", *at == '\'' ? 1 : 0);
        buf_put(out, at, 1);
        length++;
    }
    buf_printf(out, "')");
    return length > 0;
}

static const char *operand_sql(struct printer *p, const struct influxql_expr *name,
                               const struct influxql_column *column)
{
    if (name->type == INFLUXQL_TAG) {
        return influxql_tag_sql(p->arena, column);
    }
    return column->type == INFLUXQL_STRING ? text_sql(p->arena, column) : column->sql;
}

static void print_match(struct printer *p, const struct influxql_expr *e,
                        const struct influxql_column *column)
{
    const char *pattern = influxql_arg(e, 1)->name;
    size_t start = p->out->size;
    if (e->op == INFLUXQL_MATCHES) {
        buf_printf(p->out, "%s IN ", text_sql(p->arena, column));
        if (print_choices(pattern, p->out)) {
            return;
        }
        p->out->size = start;
    }
    buf_printf(p->out, "%s\"matches re2\"(%s, ", e->op == INFLUXQL_MATCHES ? "" : "NOT ",
               operand_sql(p, influxql_arg(e, 0), column));
    quote_put(p->out, bytes_str(pattern), '\'', '\'');
    buf_printf(p->out, ")");
}

/* Whether 'op' can ever be true for operands of these types. */
static bool is_comparable(enum influxql_operator op, enum influxql_type left,
                          enum influxql_type right)
{
    left = left == INFLUXQL_TAG ? INFLUXQL_STRING : left;
    right = right == INFLUXQL_TAG ? INFLUXQL_STRING : right;
    if (op == INFLUXQL_MATCHES || op == INFLUXQL_MISMATCHES) {
        return left == INFLUXQL_STRING;
    }
    return influxql_is_number(left) ? influxql_is_number(right)
                                    : left == right && !influxql_compares_order(op);
}

static const struct influxql_column *column_of(struct printer *p, const struct influxql_expr *name)
{
    return influxql_find_column(p->measurement, name->name, name->type == INFLUXQL_TAG);
}

/* Whether 'name' reads the column's values without a type conversion. */
static bool is_uncast(const struct influxql_expr *name, const struct influxql_column *column)
{
    return column != NULL && (name->type == INFLUXQL_TAG || name->type == column->type);
}

static bool print_two_names(struct printer *p, const struct influxql_expr *e)
{
    const struct influxql_expr *left = influxql_arg(e, 0);
    const struct influxql_expr *right = influxql_arg(e, 1);
    const struct influxql_column *first = column_of(p, left);
    const struct influxql_column *second = column_of(p, right);
    if (!is_uncast(left, first) || !is_uncast(right, second) ||
        !is_comparable(e->op, left->type, right->type) ||
        (p->of_series && right->type != INFLUXQL_TAG)) {
        return false;
    }
    buf_printf(p->out, "%s %s %s", operand_sql(p, left, first), influxql_operator_symbol(e->op),
               operand_sql(p, right, second));
    return true;
}

/* Appends a comparison as SQL. Returns false and appends nothing if SQL has no equivalent. */
static bool print_comparison(struct printer *p, const struct influxql_expr *e)
{
    const struct influxql_expr *name = influxql_arg(e, 0);
    const struct influxql_expr *other = influxql_arg(e, 1);
    if (name->kind != INFLUXQL_NAME ||
        (p->of_series && name->type != INFLUXQL_TAG && name->type != INFLUXQL_NULL)) {
        return false;
    }
    if (!influxql_is_constant(other)) {
        return other->kind == INFLUXQL_NAME && print_two_names(p, e);
    }
    const struct influxql_column *column = column_of(p, name);
    struct influxql_value v = other->value;
    if (column == NULL || !is_comparable(e->op, name->type, v.type)) {
        buf_printf(p->out, "%s", column == NULL && influxql_holds(e, p->nulls) ? "TRUE" : "FALSE");
    } else if (!is_uncast(name, column) || (v.type == INFLUXQL_FLOAT && !isfinite(v.real))) {
        return false;
    } else if (other->kind == INFLUXQL_PATTERN) {
        print_match(p, e, column);
    } else {
        bool needs_value = e->op == INFLUXQL_EQUAL && v.type == INFLUXQL_STRING && v.text->size > 0;
        buf_printf(p->out, "%s %s ",
                   needs_value ? text_sql(p->arena, column) : operand_sql(p, name, column),
                   influxql_operator_symbol(e->op));
        print_literal(v, p->out);
    }
    return true;
}

static void print_condition(struct printer *p, const struct influxql_expr *e,
                            enum influxql_operator outer)
{
    if (e->kind == INFLUXQL_LITERAL) {
        print_literal(e->value, p->out);
    } else if (!influxql_is_comparison(e->op)) {
        buf_put(p->out, "(", e->op != outer ? 1 : 0);
        print_condition(p, influxql_arg(e, 0), e->op);
        buf_printf(p->out, " %s ", influxql_operator_symbol(e->op));
        print_condition(p, influxql_arg(e, 1), e->op);
        buf_put(p->out, ")", e->op != outer ? 1 : 0);
    } else if (!print_comparison(p, e)) {
        buf_printf(p->out, "TRUE");
        p->is_exact = false;
    }
}

/* Appends a comparison of the time column with 'ns', rounded up to the column's unit. */
static void print_bound(const struct influxql_measurement *m, const char *op, int64_t ns,
                        struct buf *out)
{
    char text[UTC_TEXT_SIZE];
    buf_printf(out, " AND %s %s ", m->time->sql, op);
    if (m->unit_ns == 0) {
        buf_printf(out, "'%s'::%s(9)", utc_text_print(ns, 9, text),
                   m->time->sql_type == SQL_TIMESTAMP ? "timestamp" : "timestamptz");
        return;
    }
    int64_t count =
        calendar_floor_div(ns, m->unit_ns) + (calendar_floor_rest(ns, m->unit_ns) > 0 ? 1 : 0);
    if (m->time->sql_type == SQL_DATE) {
        buf_printf(out, "'%.10s'::date", utc_text_print(count * CALENDAR_DAY_S, 0, text));
    } else {
        buf_printf(out, "%" PRId64, count);
    }
}

static void print_range(const struct influxql_measurement *m, struct influxql_range range,
                        struct buf *out)
{
    if (m->time == NULL) {
        buf_printf(out, "%s", range.first <= 0 && range.last >= 0 ? "" : " AND FALSE");
        return;
    }
    if (range.first != INT64_MIN) {
        print_bound(m, ">=", range.first, out);
    }
    if (range.last != INT64_MAX) {
        print_bound(m, "<", range.last + 1, out);
    }
}

bool influxql_filter_print(struct sql_arena *a, const struct influxql_filter *f,
                           const struct influxql_measurement *m, bool of_series, struct buf *out)
{
    struct printer p = {a,         m,    sql_new(a, f->names.count + 1, sizeof *p.nulls),
                        of_series, true, out};
    if (f->condition != NULL) {
        print_condition(&p, f->condition, INFLUXQL_AND);
    } else {
        buf_printf(out, "TRUE");
    }
    if (!of_series) {
        print_range(m, f->range, out);
    }
    return p.is_exact;
}
