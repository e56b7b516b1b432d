/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and applies the label matchers of a selector. */
#include <stdlib.h>

#include "base/sorted.h"
#include "base/utf8.h"
#include "promql/syntax/promql_syntax.h"
#include "sql/functions/text/sql_regex.h"

struct sql_regex *promql_regex(struct sql_context *c, struct bytes pattern)
{
    if (!utf8_is_valid(pattern)) {
        promql_fail(c, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                    "invalid regular expression: it is not valid UTF-8");
    }
    struct sql_regex *r = sql_regex_compile(c, pattern, SQL_REGEX_RE2 | SQL_REGEX_WHOLE);
    if (r == NULL) {
        promql_leave(c);
    }
    return r;
}

static bool is_special(uint8_t c)
{
    return c != 0 && strchr("\\.+*?()|[]{}^$", c) != NULL;
}

/* Turns a regex such as (a|b\.c), which dashboards write for variables, into a list of values. A
 * list needs no regex engine and can use an index. */
static bool read_alternatives(struct sql_arena *a, struct promql_matcher *m, struct bytes pattern)
{
    if (pattern.size >= 2 && pattern.data[0] == '(' && pattern.data[pattern.size - 1] == ')') {
        pattern = bytes_of(pattern.data + 1, pattern.size - 2);
    }
    size_t count = 1;
    for (size_t i = 0; i < pattern.size; i++) {
        count += pattern.data[i] == '|';
    }
    struct bytes *values = sql_take(a, count * sizeof *values);
    uint8_t *text = sql_take(a, pattern.size + 1);
    count = 1;
    values[0] = bytes_of(text, 0);
    for (size_t i = 0; i < pattern.size; i++) {
        uint8_t c = pattern.data[i];
        if (c == '|') {
            values[count++] = bytes_of(text, 0);
            continue;
        }
        if (c == '\\' && i + 1 < pattern.size && is_special(pattern.data[i + 1])) {
            c = pattern.data[++i];
        } else if (is_special(c)) {
            return false;
        }
        *text++ = c;
        values[count - 1].size++;
    }
    qsort(values, count, sizeof *values, sorted_compare_bytes);
    m->values = values;
    m->value_count = 1;
    for (size_t i = 1; i < count; i++) {
        if (!bytes_equal(values[i], values[m->value_count - 1])) {
            values[m->value_count++] = values[i];
        }
    }
    return true;
}

/* Turns a regex such as api-.* or .+ into a prefix test, which needs no regex engine. */
static bool read_prefix(struct promql_matcher *m, struct bytes pattern)
{
    const uint8_t *p = pattern.data;
    size_t size = 0;
    while (size < pattern.size && p[size] < 0x80 && !is_special(p[size])) {
        size++;
    }
    if (size + 2 != pattern.size || p[size] != '.' || (p[size + 1] != '*' && p[size + 1] != '+')) {
        return false;
    }
    m->prefix = bytes_of(p, size);
    m->size_min = size + (p[size + 1] == '+');
    return true;
}

struct promql_matcher *promql_matcher_make(struct sql_arena *a, struct bytes name,
                                           const char *symbol, struct bytes value)
{
    struct promql_matcher *m = sql_new(a, 1, sizeof *m);
    m->name = name;
    m->is_negated = symbol[0] == '!';
    m->is_equality = strcmp(symbol, "=") == 0;
    if (symbol[1] != '~') {
        struct bytes *only = sql_take(a, sizeof *only);
        *only = value;
        m->values = only;
        m->value_count = 1;
    } else if (!read_prefix(m, value) && !read_alternatives(a, m, value)) {
        m->pattern = promql_regex(a->context, value);
    }
    return m;
}

bool promql_matches(const struct promql_matcher *m, struct bytes value)
{
    bool found = value.size >= m->size_min;
    sql_charge(SQL_WORK_STEP);
    if (m->pattern != NULL) {
        found = sql_regex_test(m->pattern, value.size > 0 ? value : bytes_str(""));
    } else if (m->value_count > 0) {
        found =
            bsearch(&value, m->values, m->value_count, sizeof value, sorted_compare_bytes) != NULL;
    } else if (found && m->prefix.size > 0) {
        found = memcmp(value.data, m->prefix.data, m->prefix.size) == 0;
    }
    return found != m->is_negated;
}

struct bytes promql_parse_label_name(struct promql_parser *p)
{
    struct promql_token t = p->token;
    bool is_word = t.kind == PROMQL_TOKEN_WORD && memchr(t.text.data, ':', t.text.size) == NULL;
    if (!is_word && t.kind != PROMQL_TOKEN_STRING) {
        promql_unexpected(p, "a label name");
    }
    if (t.text.size == 0 || !utf8_is_valid(t.text)) {
        promql_refuse(p, t.position, "invalid label name %s", promql_quote(p->arena, t.text));
    }
    return promql_advance(p).text;
}

static struct promql_matcher *parse_matcher(struct promql_parser *p)
{
    static const char *const symbols[] = {"=", "!=", "=~", "!~"};
    bool is_quoted = p->token.kind == PROMQL_TOKEN_STRING;
    struct bytes name = promql_parse_label_name(p);
    for (size_t i = 0; i < SQL_COUNT(symbols); i++) {
        if (promql_accept(p, symbols[i])) {
            if (p->token.kind != PROMQL_TOKEN_STRING) {
                promql_unexpected(p, "a string in quotes");
            }
            return promql_matcher_make(p->arena, name, symbols[i], promql_advance(p).text);
        }
    }
    if (!is_quoted) {
        promql_unexpected(p, "=, !=, =~ or !~");
    }
    return promql_matcher_make(p->arena, PROMQL_NAME, "=", name);
}

struct promql_node *promql_parse_matchers(struct promql_parser *p, struct bytes name,
                                          uint32_t position)
{
    struct promql_node *n = promql_node_make(p, PROMQL_SELECTOR, PROMQL_VECTOR, position);
    bool has_name = name.size > 0;
    bool is_selective = has_name;
    n->has_one_name = has_name;
    if (has_name) {
        sql_list_add(p->arena, &n->matchers, promql_matcher_make(p->arena, PROMQL_NAME, "=", name));
    }
    for (bool is_open = promql_accept(p, "{"); is_open && !promql_accept(p, "}");) {
        struct promql_matcher *m = parse_matcher(p);
        bool is_of_name = bytes_equal(m->name, PROMQL_NAME);
        if (is_of_name && has_name) {
            promql_refuse(p, position, "metric name must not be set twice");
        }
        n->has_one_name |= is_of_name && m->is_equality;
        is_selective |= !promql_matches(m, bytes_str(""));
        sql_list_add(p->arena, &n->matchers, m);
        if (!promql_accept(p, ",") && !promql_sees(p, "}")) {
            promql_unexpected(p, "\",\" or \"}\"");
        }
    }
    if (!is_selective) {
        promql_refuse(p, position, "vector selector must contain at least one non-empty matcher");
    }
    return n;
}
