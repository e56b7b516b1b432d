/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a template into texts and actions, and nests its blocks. */
#include "base/text/ascii.h"
#include "promql/templates/template_parts.h"

struct parser {
    struct sql_arena *arena;
    struct template_tree *tree;
    struct bytes rest;
    struct template_scope scope;
    size_t depth;
    bool is_in_range;
    struct bytes source;           /* the last action, with its braces */
    struct template_reader action; /* its inside */
};

/* What has ended a list of nodes. */
enum ending { AT_NOTHING, AT_ELSE, AT_END };

static bool has_at(struct bytes text, size_t at, const char *word)
{
    struct bytes rest = sql_part(text, at, text.size);
    return bytes_take_prefix(&rest, word);
}

static struct template_node *add_node(struct parser *p, struct sql_list *nodes,
                                      enum template_node_kind kind, struct bytes source)
{
    struct template_node *n = sql_new(p->arena, 1, sizeof *n);
    n->kind = kind;
    n->source = source;
    sql_list_add(p->arena, nodes, n);
    return n;
}

/* --- finding the actions --- */

static bool trims_left(struct bytes action)
{
    return has_at(action, 0, "{{-") && action.size > 3 && ascii_is_space(action.data[3]);
}

static void take_text(struct parser *p, struct sql_list *nodes)
{
    size_t size = sql_chars_find(p->rest, 0, bytes_str("{{"));
    struct bytes text = sql_part(p->rest, 0, size != SQL_NOT_FOUND ? size : p->rest.size);
    p->rest = sql_part(p->rest, text.size, p->rest.size);
    while (trims_left(p->rest) && text.size > 0 && ascii_is_space(text.data[text.size - 1])) {
        text.size--;
    }
    if (text.size > 0) {
        add_node(p, nodes, TEMPLATE_TEXT, text);
    }
}

/* Returns the offset after the blanks and the comment at 'at', or 'at' if there is no comment. */
static size_t skip_comment(struct bytes text, size_t at)
{
    size_t first = at;
    while (first < text.size && ascii_is_space(text.data[first])) {
        first++;
    }
    if (!has_at(text, first, "/*")) {
        return at;
    }
    size_t end = sql_chars_find(text, first + 2, bytes_str("*/"));
    return end != SQL_NOT_FOUND ? end + 2 : text.size;
}

/* Consumes the action at the start of p->rest. Returns true for a comment. */
static bool take_action(struct parser *p)
{
    struct bytes text = p->rest;
    size_t opened = trims_left(text) ? 3 : 2;
    size_t first = skip_comment(text, opened);
    size_t end = first;
    while (end < text.size && !has_at(text, end, "}}")) {
        size_t size = template_quoted_size(sql_part(text, end, text.size));
        end += size > 0 ? size : 1;
    }
    bool is_closed = end < text.size;
    bool trims = is_closed && end >= first + 2 && text.data[end - 1] == '-' &&
                 ascii_is_space(text.data[end - 2]);
    p->source = sql_part(text, 0, is_closed ? end + 2 : end);
    p->action = (struct template_reader){
        .arena = p->arena, .scope = &p->scope, .rest = sql_part(text, first, end - trims)};
    size_t next = p->source.size;
    while (trims && next < text.size && ascii_is_space(text.data[next])) {
        next++;
    }
    p->rest = sql_part(text, next, text.size);
    if (!is_closed) {
        template_refuse(&p->action, "the action lacks its }}");
    } else if (first > opened && !template_is_at_end(&p->action)) {
        template_refuse(&p->action, "a comment must be alone in its action");
    }
    return first > opened;
}

/* Returns false, and reports it, if the last action is malformed. */
static bool finish_action(struct parser *p)
{
    if (!template_is_at_end(&p->action)) {
        template_refuse(&p->action, "the action has too many words");
    }
    if (p->action.mistake != NULL) {
        template_fault_add(p->arena, &p->tree->faults, TEMPLATE_MALFORMED, p->source,
                           p->action.mistake);
    }
    return p->action.mistake == NULL;
}

static void keep_as_text(struct parser *p, struct sql_list *nodes, const char *mistake)
{
    template_refuse(&p->action, mistake);
    (void)finish_action(p);
    add_node(p, nodes, TEMPLATE_TEXT, p->source);
}

/* --- blocks --- */

static enum ending parse_nodes(struct parser *p, struct sql_list *nodes);

/* Parses up to the {{ end }} of the block that 'opener' began, and returns that action. */
static struct bytes parse_to_end(struct parser *p, struct sql_list *nodes, struct bytes opener)
{
    enum ending ending = AT_NOTHING;
    while ((ending = parse_nodes(p, nodes)) == AT_ELSE) {
        keep_as_text(p, nodes, "no block can take this else");
    }
    if (ending == AT_NOTHING) {
        template_fault_add(p->arena, &p->tree->faults, TEMPLATE_UNENDED, opener,
                           "its {{ end }} is missing");
    }
    return ending == AT_END ? p->source : bytes_str("");
}

static bool may_descend(struct parser *p, struct sql_list *nodes)
{
    if (p->depth == TEMPLATE_DEPTH_MAX) {
        keep_as_text(p, nodes, "the blocks are nested too deeply");
    }
    return p->depth < TEMPLATE_DEPTH_MAX;
}

static void parse_block(struct parser *p, struct sql_list *nodes, enum template_node_kind kind,
                        bool is_chained);

static void parse_else(struct parser *p, struct template_node *n)
{
    if (template_accept(&p->action, "if")) {
        parse_block(p, &n->otherwise, TEMPLATE_IF, true);
    } else if (template_accept(&p->action, "with")) {
        parse_block(p, &n->otherwise, TEMPLATE_WITH, true);
    } else {
        n->else_source = p->source;
        n->pipeline = finish_action(p) ? n->pipeline : NULL;
        n->end_source = parse_to_end(p, &n->otherwise, n->source);
    }
}

static void parse_block(struct parser *p, struct sql_list *nodes, enum template_node_kind kind,
                        bool is_chained)
{
    if (!may_descend(p, nodes)) {
        return;
    }
    struct template_node *n = add_node(p, nodes, kind, p->source);
    uint32_t outer_count = p->scope.variables.count;
    bool was_in_range = p->is_in_range;
    n->is_chained = is_chained;
    n->pipeline = template_parse_pipeline(&p->action, kind == TEMPLATE_RANGE ? 2 : 1);
    (void)finish_action(p);
    uint32_t own_count = p->scope.variables.count;
    p->depth++;
    p->is_in_range |= kind == TEMPLATE_RANGE;
    enum ending ending = parse_nodes(p, &n->body);
    p->is_in_range = was_in_range;
    p->scope.variables.count = own_count;
    if (ending == AT_ELSE) {
        parse_else(p, n);
    } else {
        n->end_source = ending == AT_END ? p->source : parse_to_end(p, &n->body, n->source);
    }
    p->depth--;
    p->scope.variables.count = outer_count;
}

/* --- named templates --- */

static void parse_definition(struct parser *p, struct bytes name)
{
    struct template_definition *d = sql_new(p->arena, 1, sizeof *d);
    struct template_scope outer = p->scope;
    struct bytes opener = p->source;
    bool was_in_range = p->is_in_range;
    p->scope = (struct template_scope){0};
    p->is_in_range = false;
    p->depth++;
    (void)template_declare(p->arena, &p->scope, bytes_str(""));
    (void)parse_to_end(p, &d->nodes, opener);
    d->slot_count = p->scope.slot_count;
    p->depth--;
    p->is_in_range = was_in_range;
    p->scope = outer;
    struct promql_entry *entry = promql_map_put(&p->tree->definitions, name);
    const struct template_definition *old = entry->value;
    if (old == NULL || old->nodes.count == 0) {
        entry->value = d;
    } else if (d->nodes.count > 0) {
        template_fault_add(p->arena, &p->tree->faults, TEMPLATE_MALFORMED, opener,
                           "it is defined twice");
    }
}

/* "define" only defines a template, "template" only calls one, and "block" does both. */
static void parse_named(struct parser *p, struct sql_list *nodes, bool defines, bool calls)
{
    if (!may_descend(p, nodes)) {
        return;
    }
    struct bytes name = template_parse_name(&p->action);
    const struct template_pipeline *argument = NULL;
    if (calls && (defines || !template_is_at_end(&p->action))) {
        argument = template_parse_pipeline(&p->action, 1);
    } else if (!calls && p->depth > 0) {
        template_refuse(&p->action, "a template cannot be defined inside a block");
    }
    if (!finish_action(p)) {
        add_node(p, nodes, TEMPLATE_TEXT, p->source);
        return;
    }
    if (calls) {
        struct template_node *n = add_node(p, nodes, TEMPLATE_CALL, p->source);
        n->name = name;
        n->pipeline = argument;
    }
    if (defines) {
        parse_definition(p, name);
    }
}

/* --- lists of nodes --- */

static void parse_jump(struct parser *p, struct sql_list *nodes, enum template_node_kind kind)
{
    if (!p->is_in_range) {
        template_refuse(&p->action, "it is outside a range");
    }
    add_node(p, nodes, finish_action(p) ? kind : TEMPLATE_TEXT, p->source);
}

static void parse_action(struct parser *p, struct sql_list *nodes)
{
    struct template_reader *r = &p->action;
    if (template_accept(r, "if")) {
        parse_block(p, nodes, TEMPLATE_IF, false);
    } else if (template_accept(r, "with")) {
        parse_block(p, nodes, TEMPLATE_WITH, false);
    } else if (template_accept(r, "range")) {
        parse_block(p, nodes, TEMPLATE_RANGE, false);
    } else if (template_accept(r, "break")) {
        parse_jump(p, nodes, TEMPLATE_BREAK);
    } else if (template_accept(r, "continue")) {
        parse_jump(p, nodes, TEMPLATE_CONTINUE);
    } else if (template_accept(r, "define")) {
        parse_named(p, nodes, true, false);
    } else if (template_accept(r, "template")) {
        parse_named(p, nodes, false, true);
    } else if (template_accept(r, "block")) {
        parse_named(p, nodes, true, true);
    } else {
        const struct template_pipeline *pipeline = template_parse_pipeline(r, 1);
        add_node(p, nodes, finish_action(p) ? TEMPLATE_ACTION : TEMPLATE_TEXT, p->source)
            ->pipeline = pipeline;
    }
}

static enum ending parse_nodes(struct parser *p, struct sql_list *nodes)
{
    for (take_text(p, nodes); p->rest.size > 0; take_text(p, nodes)) {
        if (take_action(p) && finish_action(p)) {
            continue;
        }
        if (template_accept(&p->action, "else")) {
            return AT_ELSE;
        }
        if (template_accept(&p->action, "end")) {
            (void)finish_action(p);
            return AT_END;
        }
        parse_action(p, nodes);
    }
    return AT_NOTHING;
}

const struct template_tree *template_parse(struct sql_arena *a, struct bytes text)
{
    static const char *const names[TEMPLATE_SLOT_COUNT] = {"", "labels", "externalLabels",
                                                           "externalURL", "value"};
    struct template_tree *tree = sql_new(a, 1, sizeof *tree);
    struct parser p = {.arena = a, .tree = tree, .rest = text};
    tree->text = text;
    tree->definitions.arena = a;
    for (size_t i = 0; i < TEMPLATE_SLOT_COUNT; i++) {
        (void)template_declare(a, &p.scope, bytes_str(names[i]));
    }
    while (parse_nodes(&p, &tree->main.nodes) != AT_NOTHING) {
        keep_as_text(&p, &tree->main.nodes, "no block is open");
    }
    CHECK(p.depth == 0);
    tree->main.slot_count = p.scope.slot_count;
    return tree;
}
