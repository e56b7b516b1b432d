/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that Go gives every template: logic, comparisons, indexes, printing and escapes. */
#include <inttypes.h>

#include "promql/templates/template_parts.h"

/* The outcomes of a comparison. A function's variant has those for which it is true. */
enum { LESS = 1, EQUAL = 2, GREATER = 4 };
enum printer { PRINT, PRINT_LINE, ESCAPE_HTML, ESCAPE_JS, ESCAPE_URL };

bool template_is_true(struct template_value v)
{
    switch (v.type) {
    case TEMPLATE_UNKNOWN:
    case TEMPLATE_NIL:
        return false;
    case TEMPLATE_BOOL:
    case TEMPLATE_INT:
        return v.integer != 0;
    case TEMPLATE_FLOAT:
        return v.number != 0;
    case TEMPLATE_STRING:
    case TEMPLATE_LABELS:
        return v.text.size > 0;
    case TEMPLATE_VECTOR:
    case TEMPLATE_ARGS:
        return v.count > 0;
    case TEMPLATE_SAMPLE:
    case TEMPLATE_ALERT:
    case TEMPLATE_TIME:
    case TEMPLATE_DURATION:
        break;
    }
    return true;
}

static struct template_value run_not(const struct template_call *c)
{
    return template_bool(!template_is_true(c->args[0]));
}

/* --- comparisons --- */

static int order_of(struct template_value a, struct template_value b)
{
    if (a.type == TEMPLATE_FLOAT) {
        /* Go derives gt from lt and eq, so that NaN is greater on either side. */
        return a.number < b.number ? LESS : (a.number == b.number ? EQUAL : GREATER);
    }
    int sign = a.type == TEMPLATE_STRING ? bytes_compare(a.text, b.text)
                                         : (a.integer > b.integer) - (a.integer < b.integer);
    return sign < 0 ? LESS : (sign == 0 ? EQUAL : GREATER);
}

static struct template_value compare(const struct template_call *c, struct template_value b)
{
    struct template_value a = c->args[0];
    bool is_ordered = c->variant != EQUAL && c->variant != (LESS | GREATER);
    bool is_number = a.type == TEMPLATE_INT || a.type == TEMPLATE_FLOAT;
    if (!is_ordered && (a.type == TEMPLATE_NIL || b.type == TEMPLATE_NIL)) {
        return template_bool((a.type == b.type) == (c->variant == EQUAL));
    }
    if (a.type == b.type &&
        (is_number || a.type == TEMPLATE_STRING || (a.type == TEMPLATE_BOOL && !is_ordered))) {
        return template_bool((order_of(a, b) & c->variant) != 0);
    }
    bool mixes_numbers = is_number && (b.type == TEMPLATE_INT || b.type == TEMPLATE_FLOAT);
    return template_fail(c->x, TEMPLATE_MISUSED, "%s and %s cannot be compared%s",
                         template_type_name(a), template_type_name(b),
                         mixes_numbers ? "; write a float as 5.0 and an int as 5" : "");
}

static struct template_value run_comparison(const struct template_call *c)
{
    struct template_value v = compare(c, c->args[1]);
    for (size_t i = 2; i < c->count && v.type == TEMPLATE_BOOL && v.integer == 0; i++) {
        v = compare(c, c->args[i]);
    }
    return v;
}

/* --- lengths and indexes --- */

static struct template_value run_len(const struct template_call *c)
{
    struct template_value v = c->args[0];
    size_t count = v.type == TEMPLATE_STRING ? v.text.size : v.count;
    if (v.type == TEMPLATE_LABELS) {
        for (struct metric_label l; promql_labels_next(&v.text, &l);) {
            count++;
        }
    } else if (v.type != TEMPLATE_STRING && v.type != TEMPLATE_VECTOR && v.type != TEMPLATE_ARGS) {
        return template_fail(c->x, TEMPLATE_MISUSED, "%s has no length", template_type_name(v));
    }
    return template_integer(TEMPLATE_INT, (int64_t)count);
}

struct template_value template_lookup(struct template_expansion *x, struct template_value map,
                                      struct bytes key)
{
    (void)template_charge(x, map.text.size + (map.count * SQL_WORK_STEP));
    if (map.type == TEMPLATE_LABELS) {
        struct bytes text = promql_labels_get(map.text, key);
        x->has_guessed = true;
        return template_string(text);
    }
    for (size_t i = 0; i < map.count; i++) {
        if (bytes_equal(map.items[2 * i].text, key)) {
            return map.items[(2 * i) + 1];
        }
    }
    return (struct template_value){.type = TEMPLATE_NIL};
}

/* Whether 'index' is an integer below the size of a string or vector, plus 'extra'. */
static bool is_within(struct template_expansion *x, struct template_value v,
                      struct template_value index, size_t extra)
{
    size_t size = v.type == TEMPLATE_STRING ? v.text.size : v.count;
    if ((v.type != TEMPLATE_STRING && v.type != TEMPLATE_VECTOR) || index.type != TEMPLATE_INT) {
        template_fail(x, TEMPLATE_MISUSED, "%s has no index of type %s", template_type_name(v),
                      template_type_name(index));
        return false;
    }
    if ((uint64_t)index.integer >= size + extra) {
        template_fail(x, TEMPLATE_FAILED, "the index %" PRId64 " is out of range", index.integer);
        return false;
    }
    return true;
}

static struct template_value run_index(const struct template_call *c)
{
    struct template_value v = c->args[0];
    for (size_t i = 1; i < c->count; i++) {
        struct template_value key = c->args[i];
        if ((v.type == TEMPLATE_LABELS || v.type == TEMPLATE_ARGS) && key.type == TEMPLATE_STRING) {
            v = template_lookup(c->x, v, key.text);
        } else if (!is_within(c->x, v, key, 0)) {
            return (struct template_value){0};
        } else if (v.type == TEMPLATE_STRING) {
            v = template_integer(TEMPLATE_INT, v.text.data[key.integer]);
        } else {
            v = v.items[key.integer];
        }
    }
    return v;
}

static struct template_value run_slice(const struct template_call *c)
{
    struct template_value v = c->args[0];
    bool is_text = v.type == TEMPLATE_STRING;
    size_t size = is_text ? v.text.size : v.count;
    size_t bounds[] = {0, size, size};
    if ((!is_text && v.type != TEMPLATE_VECTOR) || c->count > (is_text ? 3U : 4U)) {
        return template_fail(c->x, TEMPLATE_MISUSED,
                             "slice takes a string or a query's result, a start and an end");
    }
    for (size_t i = 1; i < c->count; i++) {
        if (!is_within(c->x, v, c->args[i], 1)) {
            return (struct template_value){0};
        }
        bounds[i - 1] = (size_t)c->args[i].integer;
    }
    if (bounds[0] > bounds[1] || bounds[1] > bounds[2]) {
        return template_fail(c->x, TEMPLATE_FAILED, "the slice ends before its start");
    }
    if (is_text) {
        return template_string(sql_part(v.text, bounds[0], bounds[1]));
    }
    v.items += bounds[0];
    v.count = bounds[1] - bounds[0];
    return v;
}

static struct template_value run_call(const struct template_call *c)
{
    return template_fail(c->x, TEMPLATE_MISUSED, "no value is a function that could be called");
}

/* --- printing and escapes --- */

static void put_html(struct bytes text, struct buf *out)
{
    static const char special[] = "\"'&<>";
    static const char *const entities[] = {"&#34;", "&#39;", "&amp;",
                                           "&lt;",  "&gt;",  "\xef\xbf\xbd"};
    for (size_t i = 0; i < text.size; i++) {
        const char *found = strchr(special, text.data[i]); /* also finds the final zero */
        buf_put_bytes(out, found != NULL ? bytes_str(entities[found - special])
                                         : sql_part(text, i, i + 1));
    }
}

static void put_js(struct bytes text, struct buf *out)
{
    for (size_t at = 0; at < text.size;) {
        int32_t c = sql_char_next(text, &at);
        if (c == '<' || c == '>' || c == '&' || c == '=' ||
            (c != 0x7f && !template_is_printable(c))) {
            buf_printf(out, "\\u%04X", (unsigned)c);
        } else {
            buf_put(out, "\\", c == '\\' || c == '\'' || c == '"' ? 1 : 0);
            sql_char_put(out, c);
        }
    }
}

static struct template_value run_print(const struct template_call *c)
{
    struct template_expansion *x = c->x;
    for (size_t i = 0; i < c->count; i++) {
        bool is_apart =
            i > 0 && (c->variant == PRINT_LINE || (c->args[i - 1].type != TEMPLATE_STRING &&
                                                   c->args[i].type != TEMPLATE_STRING));
        buf_put(&x->text, " ", is_apart);
        template_print(x, c->args[i], &x->text);
    }
    buf_put(&x->text, "\n", c->variant == PRINT_LINE);
    struct template_value v = template_keep(x);
    if (v.type == TEMPLATE_UNKNOWN || c->variant <= PRINT_LINE) {
        return v;
    }
    if (c->variant == ESCAPE_JS) {
        put_js(template_valid(x, v.text), &x->text);
    } else {
        (c->variant == ESCAPE_HTML ? put_html : template_put_url_query)(v.text, &x->text);
    }
    return template_keep(x);
}

const struct template_function template_builtins[] = {
    {"and", "?*", NULL, false},
    {"or", "?*", NULL, true},
    {"not", "?", run_not, 0},
    {"eq", "??*", run_comparison, EQUAL},
    {"ne", "??", run_comparison, LESS | GREATER},
    {"lt", "??", run_comparison, LESS},
    {"le", "??", run_comparison, LESS | EQUAL},
    {"gt", "??", run_comparison, GREATER},
    {"ge", "??", run_comparison, GREATER | EQUAL},
    {"len", "?", run_len, 0},
    {"index", "?*", run_index, 0},
    {"slice", "?*", run_slice, 0},
    {"call", "?*", run_call, 0},
    {"printf", "s*", template_run_printf, 0},
    {"print", "*", run_print, PRINT},
    {"println", "*", run_print, PRINT_LINE},
    {"html", "*", run_print, ESCAPE_HTML},
    {"js", "*", run_print, ESCAPE_JS},
    {"urlquery", "*", run_print, ESCAPE_URL},
    {0},
};
