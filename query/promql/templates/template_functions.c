/* SPDX-License-Identifier: Apache-2.0 */
/* Prometheus's functions for texts, addresses and links, and args. */
#include <arpa/inet.h>
#include <stdlib.h>

#include "base/text/ascii.h"
#include "promql/evaluation/promql_evaluation.h"
#include "promql/templates/template_parts.h"
#include "sql/core/sql_strings.h"
#include "sql/functions/text/sql_regex.h"

enum letter_case { UPPER, LOWER, TITLE };
enum link { LINK_GRAPH, LINK_TABLE, LINK_NONE };

/* --- letters --- */

static bool ends_word(int32_t c)
{
    if (c < 0x80) {
        return !ascii_is_alnum(c) && c != '_';
    }
    return c == 0x85 || c == 0xa0 || c == 0x1680 || (c >= 0x2000 && c <= 0x200a) || c == 0x2028 ||
           c == 0x2029 || c == 0x202f || c == 0x205f || c == 0x3000;
}

static struct template_value run_case(const struct template_call *c)
{
    struct bytes text = template_valid(c->x, c->args[0].text);
    int32_t before = ' ';
    for (size_t at = 0; at < text.size;) {
        int32_t letter = sql_char_next(text, &at);
        if (c->variant == LOWER) {
            letter = sql_char_lower(letter);
        } else if (c->variant == UPPER || ends_word(before)) {
            letter = sql_char_upper(letter);
        }
        sql_char_put(&c->x->text, letter);
        before = letter;
    }
    return template_keep(c->x);
}

/* --- regular expressions --- */

/* The errors of a pattern go to the context, where they would end the whole run. */
static struct template_value unless_failed(const struct template_call *c, struct template_value v)
{
    struct sql_context *context = c->x->scratch.context;
    if (!sql_failed(context)) {
        return v;
    }
    struct sql_error error = context->error;
    context->error = (struct sql_error){0};
    return template_fail_with(c, &error);
}

static struct sql_regex *compile(const struct template_call *c)
{
    struct sql_call call = {.context = c->x->scratch.context, .site = &c->x->batch->patterns};
    if (!template_has_time(c->x)) {
        return NULL;
    }
    return sql_regex_of(&call, template_valid(c->x, c->args[0].text),
                        SQL_REGEX_RE2 | SQL_REGEX_NEWLINE_STOPS);
}

static struct template_value run_match(const struct template_call *c)
{
    struct bytes text = template_valid(c->x, c->args[1].text);
    struct sql_regex *r = compile(c);
    struct template_value v = {0};
    if (r != NULL) {
        v = template_bool(!c->x->batch->is_trial && sql_regex_test(r, text));
    }
    return unless_failed(c, v);
}

/* An empty match right after another match is not replaced. */
static void put_replaced(struct template_expansion *x, struct sql_regex *r, struct bytes text,
                         struct bytes replacement)
{
    size_t copied = 0;
    size_t from = 0;
    while (from <= text.size && x->text.size <= TEMPLATE_TEXT_SIZE_MAX &&
           template_charge(x, TEMPLATE_WORK_STEP + replacement.size) &&
           sql_regex_find(r, text, from)) {
        struct sql_regex_span match = sql_regex_group(r, 0);
        buf_put_bytes(&x->text, sql_part(text, copied, match.first));
        if (match.end > copied || match.first == 0) {
            promql_put_replacement(r, text, replacement, TEMPLATE_TEXT_SIZE_MAX, &x->text);
        }
        copied = match.end;
        from = match.end > from ? match.end : sql_char_end(text, from);
    }
    buf_put_bytes(&x->text, sql_part(text, copied, text.size));
}

static struct template_value run_replace(const struct template_call *c)
{
    struct template_expansion *x = c->x;
    struct bytes text = template_valid(x, c->args[2].text);
    struct sql_regex *r = compile(c);
    struct template_value v = {0};
    if (r != NULL && x->batch->is_trial) {
        x->has_guessed = true;
        v = c->args[2];
    } else if (r != NULL) {
        put_replaced(x, r, text, c->args[1].text);
        v = template_keep(x);
    }
    return unless_failed(c, v);
}

/* --- addresses and links --- */

/* Splits host:port or [host]:port. Any other text is all host. */
static struct bytes split_host(struct bytes text, struct bytes *port)
{
    size_t after = text.size;
    while (after > 0 && text.data[after - 1] != ':') {
        after--;
    }
    *port = bytes_str("");
    if (after == 0) {
        return text;
    }
    struct bytes host = sql_part(text, 0, after - 1);
    struct bytes rest = sql_part(text, after, text.size);
    bool is_enclosed = host.size >= 2 && host.data[0] == '[' && host.data[host.size - 1] == ']';
    host = is_enclosed ? sql_part(host, 1, host.size - 1) : host;
    if ((!is_enclosed && bytes_has(host, ':')) || bytes_has(host, '[') || bytes_has(host, ']') ||
        bytes_has(rest, '[') || bytes_has(rest, ']')) {
        return text;
    }
    *port = rest;
    return host;
}

static struct template_value run_strip_port(const struct template_call *c)
{
    struct bytes port;
    return template_string(split_host(c->args[0].text, &port));
}

static struct template_value run_strip_domain(const struct template_call *c)
{
    struct bytes port;
    struct bytes host = split_host(c->args[0].text, &port);
    const char *name = sql_string(&c->x->scratch, host);
    struct in6_addr address;
    if (inet_pton(bytes_has(host, ':') ? AF_INET6 : AF_INET, name, &address) == 1) {
        return c->args[0];
    }
    host.size = strcspn(name, ".");
    bool is_enclosed = port.size > 0 && bytes_has(host, ':');
    buf_put(&c->x->text, "[", is_enclosed);
    buf_put_bytes(&c->x->text, host);
    buf_put(&c->x->text, "]", is_enclosed);
    buf_put(&c->x->text, ":", port.size > 0);
    buf_put_bytes(&c->x->text, port);
    return template_keep(c->x);
}

void template_put_url_query(struct bytes text, struct buf *out)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (ascii_is_alnum(c) || bytes_has(bytes_str("-_.~ "), c)) {
            buf_put_u8(out, c == ' ' ? '+' : c);
        } else {
            buf_printf(out, "%%%02X", c);
        }
    }
}

static struct template_value run_link(const struct template_call *c)
{
    buf_printf(&c->x->text, "%s", c->variant != LINK_NONE ? "/graph?g0.expr=" : "");
    template_put_url_query(c->args[0].text, &c->x->text);
    if (c->variant != LINK_NONE) {
        buf_printf(&c->x->text, "&g0.tab=%d", c->variant == LINK_TABLE);
    }
    return template_keep(c->x);
}

/* --- the rest --- */

/* Returns the argument, or an empty string if there is none. */
static struct template_value run_same(const struct template_call *c)
{
    return c->count > 0 ? c->args[0] : template_string(bytes_str(""));
}

static int compare_keys(const void *a, const void *b)
{
    return bytes_compare(((const struct template_value *)a)->text,
                         ((const struct template_value *)b)->text);
}

/* The items are pairs of a key and a value, sorted by key. */
static struct template_value run_args(const struct template_call *c)
{
    struct template_value *items = sql_new(&c->x->scratch, (2 * c->count) + 1, sizeof *items);
    struct template_value v = {.type = TEMPLATE_ARGS, .items = items, .count = c->count};
    (void)template_charge(c->x, ((2 * c->count) + 1) * sizeof *items);
    for (size_t i = 0; i < c->count; i++) {
        items[2 * i] = template_string(bytes_str(sql_printf(&c->x->scratch, "arg%zu", i)));
        items[(2 * i) + 1] = c->args[i];
        if (c->args[i].type == TEMPLATE_ARGS && c->args[i].integer >= v.integer) {
            v.integer = c->args[i].integer + 1;
        }
    }
    if (v.integer > TEMPLATE_DEPTH_MAX) {
        return template_fail(c->x, TEMPLATE_FAILED, "args are nested too deeply");
    }
    qsort(items, c->count, 2 * sizeof *items, compare_keys);
    return v;
}

const struct template_function template_functions[] = {
    {"toUpper", "s", run_case, UPPER},
    {"toLower", "s", run_case, LOWER},
    {"title", "s", run_case, TITLE},
    {"match", "ss", run_match, 0},
    {"reReplaceAll", "sss", run_replace, 0},
    {"stripPort", "s", run_strip_port, 0},
    {"stripDomain", "s", run_strip_domain, 0},
    {"graphLink", "s", run_link, LINK_GRAPH},
    {"tableLink", "s", run_link, LINK_TABLE},
    {"urlQueryEscape", "s", run_link, LINK_NONE},
    {"safeHtml", "s", run_same, 0},
    {"externalURL", "", run_same, 0},
    {"pathPrefix", "", run_same, 0},
    {"args", "*", run_args, 0},
    {0},
};
