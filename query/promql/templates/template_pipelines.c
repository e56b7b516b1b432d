/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the inside of an action, and resolves the names of variables and functions.
 *
 *   pipeline:  [$a [, $b] {:= | =}] command [| command ...]
 *   command:   term [term ...]
 *   term:      {constant | . | $name | function | (pipeline)}[.field ...] */
#include "base/text/ascii.h"
#include "promql/templates/template_parts.h"
#include "sql/core/sql_strings.h"

enum { SHOWN_SIZE_MAX = 40 };

struct variable {
    struct bytes name; /* without the $ */
    size_t slot;
};

size_t template_declare(struct sql_arena *a, struct template_scope *scope, struct bytes name)
{
    struct variable *v = sql_take(a, sizeof *v);
    *v = (struct variable){name, scope->slot_count++};
    sql_list_add(a, &scope->variables, v);
    return v->slot;
}

void template_refuse(struct template_reader *r, const char *mistake)
{
    r->mistake = r->mistake != NULL ? r->mistake : mistake;
    r->rest = bytes_str("");
}

static void refuse_word(struct template_reader *r, const char *before, struct bytes word)
{
    const char *shown = sql_string(r->arena, template_cut(word, SHOWN_SIZE_MAX));
    template_refuse(r, sql_printf(r->arena, "%s%s", before, shown));
}

/* --- words --- */

/* Returns -1 past the end. */
static int peek(const struct template_reader *r, size_t ahead)
{
    return ahead < r->rest.size ? r->rest.data[ahead] : -1;
}

static struct bytes take(struct template_reader *r, size_t size)
{
    struct bytes head = sql_part(r->rest, 0, size);
    r->rest = sql_part(r->rest, size, r->rest.size);
    return head;
}

static bool is_name_byte(int c)
{
    return ascii_is_alnum(c) || c == '_' || c >= 0x80;
}

static struct bytes take_name(struct template_reader *r)
{
    size_t size = 0;
    while (is_name_byte(peek(r, size))) {
        size++;
    }
    return take(r, size);
}

bool template_is_at_end(struct template_reader *r)
{
    while (ascii_is_space(peek(r, 0))) {
        (void)take(r, 1);
    }
    return r->rest.size == 0;
}

static bool accept_symbol(struct template_reader *r, const char *symbol)
{
    return !template_is_at_end(r) && bytes_take_prefix(&r->rest, symbol);
}

bool template_accept(struct template_reader *r, const char *keyword)
{
    (void)template_is_at_end(r);
    struct bytes before = r->rest;
    bool is_found =
        template_is(take_name(r), keyword) &&
        (peek(r, 0) < 0 || ascii_is_space(peek(r, 0)) || peek(r, 0) == '(' || peek(r, 0) == '.');
    r->rest = is_found ? r->rest : before;
    return is_found;
}

/* --- terms --- */

static struct template_value parse_quoted(struct template_reader *r)
{
    struct template_value v = {0};
    if (!template_read_quoted(r->arena, take(r, template_quoted_size(r->rest)), &v)) {
        template_refuse(r, "a string is malformed; write \\\\ for a backslash, or use backquotes");
    }
    return v;
}

struct bytes template_parse_name(struct template_reader *r)
{
    if (template_is_at_end(r) || (peek(r, 0) != '"' && peek(r, 0) != '`')) {
        template_refuse(r, "the name of a template needs double quotes");
    }
    return parse_quoted(r).text;
}

static struct template_value parse_number(struct template_reader *r)
{
    struct template_value v = {0};
    size_t size = 1;
    for (int c = peek(r, 1); is_name_byte(c) || c == '.' || c == '+' || c == '-';) {
        c = peek(r, ++size);
    }
    struct bytes word = take(r, size);
    if (!template_read_number(word, &v)) {
        refuse_word(r, "there is no number ", word);
    }
    return v;
}

/* Returns SIZE_MAX if there is none. */
static size_t find_variable(struct template_reader *r, struct bytes name)
{
    struct sql_list variables = r->scope->variables;
    sql_charge((size_t)variables.count * SQL_WORK_STEP);
    for (size_t i = variables.count; i-- > 0;) {
        const struct variable *v = variables.items[i];
        if (bytes_equal(v->name, name)) {
            return v->slot;
        }
    }
    return SIZE_MAX;
}

static const struct template_function *find_function(struct bytes name)
{
    static const struct template_function *const tables[] = {template_builtins, template_functions,
                                                             template_humanizers, template_queries,
                                                             template_times};
    for (size_t i = 0; i < SQL_COUNT(tables); i++) {
        for (const struct template_function *f = tables[i]; f->name != NULL; f++) {
            if (template_is(name, f->name)) {
                return f;
            }
        }
    }
    return NULL;
}

static void parse_word(struct template_reader *r, struct template_term *t)
{
    struct bytes word = take_name(r);
    t->function = find_function(word);
    if (t->function != NULL) {
        t->kind = TERM_FUNCTION;
    } else if (template_is(word, "true") || template_is(word, "false")) {
        t->constant = template_bool(template_is(word, "true"));
    } else if (template_is(word, "nil")) {
        t->constant.type = TEMPLATE_NIL;
    } else if (word.size == 0) {
        refuse_word(r, "unexpected ", r->rest);
    } else if (!template_read_number(word, &t->constant)) { /* stored rules may have Inf or NaN */
        refuse_word(r, "there is no function ", word);
    }
}

static bool is_at_field(const struct template_reader *r)
{
    return peek(r, 0) == '.' && is_name_byte(peek(r, 1));
}

static bool is_at_command_end(struct template_reader *r)
{
    return template_is_at_end(r) || peek(r, 0) == '|' || peek(r, 0) == ')';
}

static struct template_pipeline *parse_pipeline(struct template_reader *r, size_t variables_max);

static void parse_head(struct template_reader *r, struct template_term *t)
{
    int c = peek(r, 0);
    if (c == '"' || c == '`' || c == '\'') {
        t->constant = parse_quoted(r);
    } else if (c == '+' || c == '-' || ascii_is_digit(c == '.' ? peek(r, 1) : c)) {
        t->constant = parse_number(r);
    } else if (c == '.') {
        t->kind = TERM_DOT;
        (void)take(r, is_at_field(r) ? 0 : 1);
    } else if (accept_symbol(r, "$")) {
        t->kind = TERM_VARIABLE;
        struct bytes name = take_name(r);
        t->slot = find_variable(r, name);
        if (t->slot == SIZE_MAX) {
            refuse_word(r, "there is no variable $", name);
        }
    } else if (r->depth == TEMPLATE_DEPTH_MAX) {
        template_refuse(r, "the parentheses are nested too deeply");
    } else if (accept_symbol(r, "(")) {
        r->depth++;
        t->kind = TERM_PIPELINE;
        t->pipeline = parse_pipeline(r, 1);
        r->depth--;
        if (!accept_symbol(r, ")")) {
            template_refuse(r, "a ) is missing");
        }
    } else {
        parse_word(r, t);
    }
}

static struct template_term *parse_term(struct template_reader *r)
{
    struct template_term *t = sql_new(r->arena, 1, sizeof *t);
    parse_head(r, t);
    while (t->kind != TERM_CONSTANT && is_at_field(r)) {
        struct bytes *field = sql_take(r->arena, sizeof *field);
        (void)take(r, 1);
        *field = take_name(r);
        sql_list_add(r->arena, &t->fields, field);
    }
    if (!ascii_is_space(peek(r, 0)) && !is_at_command_end(r)) {
        refuse_word(r, "unexpected ", r->rest);
    }
    return t;
}

/* --- pipelines --- */

static void parse_commands(struct template_reader *r, struct template_pipeline *p)
{
    do {
        struct sql_list *terms = sql_new(r->arena, 1, sizeof *terms);
        while (!is_at_command_end(r)) {
            sql_list_add(r->arena, terms, parse_term(r));
        }
        const struct template_term *first = terms->count > 0 ? terms->items[0] : NULL;
        if (first == NULL) {
            template_refuse(r, "a value is missing");
        } else if (p->commands.count > 0 && first->kind == TERM_CONSTANT) {
            template_refuse(r, "a function must follow a |");
        }
        sql_list_add(r->arena, &p->commands, terms);
    } while (accept_symbol(r, "|") && !template_is_at_end(r) && peek(r, 0) != ')');
}

static struct template_pipeline *parse_pipeline(struct template_reader *r, size_t variables_max)
{
    struct template_pipeline *p = sql_new(r->arena, 1, sizeof *p);
    struct bytes start = r->rest;
    struct bytes names[SQL_COUNT(p->slots)];
    size_t count = 0;
    CHECK(variables_max <= SQL_COUNT(names));
    while (count < variables_max && (count == 0 || accept_symbol(r, ",")) &&
           accept_symbol(r, "$")) {
        names[count++] = take_name(r);
    }
    bool declares = count > 0 && accept_symbol(r, ":=");
    if (!declares && (count == 0 || !accept_symbol(r, "="))) {
        r->rest = start;
        count = 0;
    }
    parse_commands(r, p);
    for (size_t i = 0; i < count; i++) {
        p->slots[i] = declares ? SIZE_MAX : find_variable(r, names[i]);
        if (p->slots[i] == SIZE_MAX) {
            p->lacks_variable |= !declares;
            p->slots[i] = template_declare(r->arena, r->scope, names[i]);
        }
    }
    p->slot_count = count;
    return p;
}

const struct template_pipeline *template_parse_pipeline(struct template_reader *r,
                                                        size_t variables_max)
{
    const struct template_pipeline *p = parse_pipeline(r, variables_max);
    if (!template_is_at_end(r)) {
        refuse_word(r, "unexpected ", r->rest);
    }
    return r->mistake == NULL ? p : NULL;
}
