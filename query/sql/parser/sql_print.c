/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the syntax tree of an expression as SQL text. */
#include "sql/parser/sql_print.h"

#include "base/text/ascii.h"
#include "base/text/quote.h"
#include "sql/parser/grammar.h"
#include "sql/parser/printer.h"
#include "sql/types/sql_numeric.h"

enum { CASE_INDENT = 4 };

void sql_print_type(enum sql_type type, int32_t modifier, struct buf *out)
{
    enum sql_type item = type >= SQL_ARRAY ? sql_type_element(type) : type;
    const char *name = sql_type_name(item);
    if (item == SQL_NUMERIC && modifier >= SQL_MODIFIER_BIAS) {
        struct sql_numeric_limit limit = sql_numeric_limit_of(modifier);
        buf_printf(out, "numeric(%d,%d)", limit.precision, limit.scale);
    } else if ((item == SQL_VARCHAR || item == SQL_BPCHAR) && modifier > SQL_MODIFIER_BIAS) {
        buf_printf(out, "%s(%d)", name, modifier - SQL_MODIFIER_BIAS);
    } else if (item >= SQL_TIMESTAMP && item <= SQL_INTERVAL && modifier >= 0) {
        int word = (int)strcspn(name, " ");
        buf_printf(out, "%.*s(%d)%s", word, name, modifier & 0xffff, name + word);
    } else {
        buf_printf(out, "%s", name);
    }
    buf_put(out, "[]", type >= SQL_ARRAY ? 2 : 0);
}

void sql_print_string(const char *text, struct buf *out)
{
    quote_put(out, bytes_str(text), '\'', '\'');
}

void sql_print_names(struct sql_list names, struct buf *out)
{
    for (uint32_t i = 0; i < names.count; i++) {
        buf_put(out, ", ", i > 0 ? 2 : 0);
        sql_quote_name(bytes_str(names.items[i]), out);
    }
}

void sql_emit_line(struct sql_printer p, size_t column, const char *text)
{
    while (p.out->size > 0 && p.out->data[p.out->size - 1] == ' ') {
        p.out->size--;
    }
    buf_printf(p.out, "\n%*s%s", (int)column, "", text);
}

void sql_emit_nodes(struct sql_printer p, struct sql_list nodes, const char *separator)
{
    for (uint32_t i = 0; i < nodes.count; i++) {
        sql_emit(p, i > 0 ? separator : "");
        sql_emit_node(p, nodes.items[i]);
    }
}

/* Prints a type name. An unlimited bpchar is not printed as "character", which would mean
 * character(1). */
void sql_emit_type(struct sql_printer p, const struct sql_type_name *t)
{
    enum sql_type item = t->type >= SQL_ARRAY ? sql_type_element(t->type) : t->type;
    if (t->type == SQL_NONE) {
        sql_emit_name(p, t->name);
    } else if (item == SQL_BPCHAR && t->modifier < 0) {
        sql_emit(p, item == t->type ? "bpchar" : "bpchar[]");
    } else if (item == SQL_BYTEA && t->modifier >= 0) {
        buf_printf(p.out, "varbytes(%d)%s", t->modifier - SQL_MODIFIER_BIAS,
                   item == t->type ? "" : "[]");
    } else {
        sql_print_type(t->type, t->modifier, p.out);
    }
}

static void emit_upper(struct sql_printer p, const char *word)
{
    for (; *word != 0; word++) {
        buf_put_u8(p.out, (uint8_t)ascii_upper(*word));
    }
}

static void emit_enclosed(struct sql_printer p, const struct sql_node *node, bool encloses)
{
    sql_emit(p, encloses ? "(" : "");
    sql_emit_node(p, node);
    sql_emit(p, encloses ? ")" : "");
}

/* --- operators --- */

static const struct sql_node *argument(const struct sql_node *node, size_t index)
{
    return node->args.items[index];
}

static bool is_negated_test(const struct sql_node *node)
{
    return node->kind == SQL_NODE_NOT && argument(node, 0)->kind == SQL_NODE_IS &&
           argument(node, 0)->is_negated;
}

static bool is_logic(const struct sql_node *node)
{
    return node->kind >= SQL_NODE_AND && node->kind <= SQL_NODE_NOT && !is_negated_test(node);
}

static bool is_operation(const struct sql_node *node)
{
    return node->kind >= SQL_NODE_OPERATOR && node->kind <= SQL_NODE_QUANTIFIED;
}

/* Returns 2 for a multiplicative operator, 1 for an additive operator, and 0 for anything else. */
static int arithmetic_rank(const struct sql_node *node)
{
    if (node->kind != SQL_NODE_OPERATOR || node->args.count != 2 || node->text[1] != 0) {
        return 0;
    }
    if (strchr("*/%", node->text[0]) != NULL) {
        return 2;
    }
    return strchr("+-", node->text[0]) != NULL ? 1 : 0;
}

/* Whether an operand needs parentheses in the pretty style. */
static bool binds_weakly(const struct sql_node *node, const struct sql_node *parent)
{
    if (!is_operation(node)) {
        return node->kind == SQL_NODE_NUMBER && node->text[0] == '-' &&
               parent->kind == SQL_NODE_CAST;
    }
    if (is_logic(node)) {
        return parent->kind != SQL_NODE_OR &&
               (parent->kind != SQL_NODE_AND || node->kind == SQL_NODE_OR);
    }
    if (node->kind == SQL_NODE_QUANTIFIED) {
        return node->select == NULL;
    }
    int rank = arithmetic_rank(node);
    int parent_rank = arithmetic_rank(parent);
    if (rank > 0 && parent_rank > 0) {
        return rank < parent_rank || (rank == parent_rank && node != argument(parent, 0));
    }
    return !is_logic(parent);
}

static void emit_operand(struct sql_printer p, const struct sql_node *parent, size_t index)
{
    const struct sql_node *node = argument(parent, index);
    emit_enclosed(p, node, p.style.pretty && binds_weakly(node, parent));
}

static void emit_operands(struct sql_printer p, const struct sql_node *node, const char *word)
{
    for (uint32_t i = 0; i < node->args.count; i++) {
        if (i > 0 || node->args.count == 1) {
            buf_printf(p.out, "%s%s ", i > 0 ? " " : "", word);
        }
        emit_operand(p, node, i);
    }
}

static void emit_quantified(struct sql_printer p, const struct sql_node *node)
{
    emit_operand(p, node, 0);
    if (node->select != NULL && !node->is_for_all && strcmp(node->text, "=") == 0) {
        sql_emit(p, " IN ");
    } else {
        buf_printf(p.out, " %s %s ", node->text, node->is_for_all ? "ALL" : "ANY");
    }
    if (node->select != NULL) {
        sql_emit_subquery(p, node->select);
    } else {
        emit_enclosed(p, argument(node, 1), true);
    }
}

static void emit_predicate(struct sql_printer p, const struct sql_node *node)
{
    emit_operand(p, node, 0);
    if (node->kind == SQL_NODE_IS) {
        sql_emit(p, node->is_negated ? " IS NOT " : " IS ");
        emit_upper(p, node->text);
    } else if (node->kind == SQL_NODE_IN) {
        sql_emit(p, " IN (");
        sql_emit_nodes(p, (struct sql_list){node->args.items + 1, node->args.count - 1, 0}, ", ");
        sql_emit(p, ")");
    } else {
        sql_emit(p, node->is_symmetric ? " BETWEEN SYMMETRIC " : " BETWEEN ");
        emit_operand(p, node, 1);
        sql_emit(p, " AND ");
        emit_operand(p, node, 2);
    }
}

static void emit_operation(struct sql_printer p, const struct sql_node *node)
{
    static const char *const logic_words[] = {"AND", "OR", "NOT"};
    if (is_negated_test(node)) {
        node = argument(node, 0);
    }
    bool encloses = !p.style.pretty || (node->kind == SQL_NODE_QUANTIFIED && node->select != NULL);
    sql_emit(p, encloses ? "(" : "");
    if (is_logic(node)) {
        emit_operands(p, node, logic_words[node->kind - SQL_NODE_AND]);
    } else if (node->kind == SQL_NODE_OPERATOR) {
        emit_operands(p, node, node->text);
    } else if (node->kind == SQL_NODE_DISTINCT) {
        emit_operands(p, node, "IS DISTINCT FROM");
    } else if (node->kind == SQL_NODE_QUANTIFIED) {
        emit_quantified(p, node);
    } else {
        emit_predicate(p, node);
    }
    sql_emit(p, encloses ? ")" : "");
}

/* --- calls --- */

void sql_emit_order(struct sql_printer p, struct sql_list order)
{
    for (uint32_t i = 0; i < order.count; i++) {
        const struct sql_order *item = order.items[i];
        sql_emit(p, i > 0 ? ", " : "");
        sql_emit_node(p, item->value);
        sql_emit(p, item->descending ? " DESC" : "");
        if (item->nulls_first != item->descending) {
            sql_emit(p, item->nulls_first ? " NULLS FIRST" : " NULLS LAST");
        }
    }
}

static void emit_frame(struct sql_printer p, const struct sql_window *w)
{
    static const char *const units[] = {"RANGE", "ROWS", "GROUPS"};
    static const char *const edges[] = {"UNBOUNDED PRECEDING", " PRECEDING", "CURRENT ROW",
                                        " FOLLOWING", "UNBOUNDED FOLLOWING"};
    static const char *const exclusions[] = {"", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP",
                                             " EXCLUDE TIES"};
    sql_emit(p, units[w->frame.unit]);
    for (size_t i = 0; i < 2; i++) {
        sql_emit(p, i == 0 ? " BETWEEN " : " AND ");
        if (w->offsets[i] != NULL) {
            sql_emit_node(p, w->offsets[i]);
        }
        sql_emit(p, edges[w->frame.edges[i]]);
    }
    sql_emit(p, exclusions[w->frame.exclusion]);
}

void sql_emit_window(struct sql_printer p, const struct sql_window *w)
{
    sql_emit(p, "(");
    size_t start = p.out->size;
    if (w->base != NULL) {
        sql_emit_name(p, w->base);
    }
    if (w->partition.count > 0) {
        sql_emit(p, p.out->size > start ? " PARTITION BY " : "PARTITION BY ");
        sql_emit_nodes(p, w->partition, ", ");
    }
    if (w->order.count > 0) {
        sql_emit(p, p.out->size > start ? " ORDER BY " : "ORDER BY ");
        sql_emit_order(p, w->order);
    }
    if (w->has_frame) {
        sql_emit(p, p.out->size > start ? " " : "");
        emit_frame(p, w);
    }
    sql_emit(p, ")");
}

static void emit_clauses(struct sql_printer p, const struct sql_call_clauses *c)
{
    if (c->within_group) {
        sql_emit(p, " WITHIN GROUP (ORDER BY ");
        sql_emit_order(p, c->order);
        sql_emit(p, ")");
    }
    if (c->filter != NULL) {
        sql_emit(p, " FILTER (WHERE ");
        sql_emit_node(p, c->filter);
        sql_emit(p, ")");
    }
    const struct sql_window *w = c->over;
    sql_emit(p, w != NULL ? " OVER " : "");
    if (w != NULL && w->base != NULL && w->partition.count + w->order.count == 0 && !w->has_frame) {
        sql_emit_name(p, w->base);
    } else if (w != NULL) {
        sql_emit_window(p, w);
    }
}

/* Prints a call that has special syntax, such as EXTRACT. Returns false for an ordinary call. */
static bool emit_keyword_call(struct sql_printer p, const struct sql_node *node)
{
    if (node->args.count == 0 && node->call == NULL && sql_is_value_keyword(node->text)) {
        emit_upper(p, node->text);
        return true;
    }
    if (strcmp(node->text, "extract") == 0) {
        const char *field = argument(node, 0)->text;
        sql_emit(p, "EXTRACT(");
        if (field[0] != 0 && field[strspn(field, "abcdefghijklmnopqrstuvwxyz")] == 0) {
            sql_emit(p, field);
        } else {
            sql_print_string(field, p.out);
        }
        sql_emit(p, " FROM ");
        sql_emit_node(p, argument(node, 1));
    } else if (strcmp(node->text, "position") == 0) {
        sql_emit(p, "POSITION(");
        emit_enclosed(p, argument(node, 1), true);
        sql_emit(p, " IN ");
        emit_enclosed(p, argument(node, 0), true);
    } else {
        return false;
    }
    sql_emit(p, ")");
    return true;
}

static void emit_call(struct sql_printer p, const struct sql_node *node)
{
    static const char *const constructs[] = {"coalesce", "greatest", "grouping", "least", "nullif"};
    static const struct sql_call_clauses none = {0};
    const struct sql_call_clauses *c = node->call != NULL ? node->call : &none;
    if (emit_keyword_call(p, node)) {
        return;
    }
    bool is_construct = false;
    for (size_t i = 0; i < SQL_COUNT(constructs); i++) {
        is_construct |= strcmp(node->text, constructs[i]) == 0;
    }
    (is_construct ? emit_upper : sql_emit_name)(p, node->text);
    sql_emit(p, c->distinct ? "(DISTINCT " : "(");
    sql_emit(p, c->star ? "*" : "");
    sql_emit_nodes(p, node->args, ", ");
    if (c->order.count > 0 && !c->within_group) {
        sql_emit(p, " ORDER BY ");
        sql_emit_order(p, c->order);
    }
    sql_emit(p, ")");
    emit_clauses(p, c);
}

/* --- the other kinds --- */

static void emit_word(struct sql_printer p, const struct sql_node *node)
{
    if (node->kind == SQL_NODE_STRING) {
        sql_print_string(node->text, p.out);
    } else if (node->kind == SQL_NODE_NULL || node->kind == SQL_NODE_DEFAULT) {
        sql_emit(p, node->kind == SQL_NODE_NULL ? "NULL" : "DEFAULT");
    } else {
        buf_printf(p.out, "%s%s", node->kind == SQL_NODE_PARAMETER ? "$" : "", node->text);
    }
}

static void emit_reference(struct sql_printer p, const struct sql_node *node)
{
    for (uint32_t i = 0; i < node->args.count; i++) {
        sql_emit(p, i > 0 ? "." : "");
        sql_emit_name(p, node->args.items[i]);
    }
    if (node->kind == SQL_NODE_STAR) {
        sql_emit(p, node->args.count > 0 ? ".*" : "*");
    }
}

static void emit_case(struct sql_printer p, const struct sql_node *node)
{
    sql_emit_line(p, p.indent, node->has_operand ? "CASE " : "CASE");
    struct sql_printer inner = p;
    inner.indent += CASE_INDENT;
    if (node->has_operand) {
        sql_emit_node(inner, argument(node, 0));
    }
    for (uint32_t i = node->has_operand ? 1 : 0; i + 1 < node->args.count; i += 2) {
        sql_emit_line(p, inner.indent, "WHEN ");
        sql_emit_node(inner, argument(node, i));
        sql_emit(p, " THEN ");
        sql_emit_node(inner, argument(node, i + 1));
    }
    sql_emit_line(p, inner.indent, "ELSE ");
    sql_emit_node(inner, argument(node, node->args.count - 1));
    sql_emit_line(p, p.indent, "END");
}

/* The text of a regclass, without its schema if the name alone finds the same relation. */
static const char *shortest_name(struct sql_print_style style, const char *text)
{
    bool is_temporary = strncmp(text, "pg_temp.", strlen("pg_temp.")) == 0;
    if (!is_temporary && strncmp(text, "public.", strlen("public.")) != 0) {
        return text;
    }
    const char *quoted = strchr(text, '.') + 1;
    char name[SQL_LIMIT_NAME_SIZE + 1] = {0};
    const char *at = quoted + (*quoted == '"' ? 1 : 0);
    for (size_t size = 0; size < SQL_LIMIT_NAME_SIZE && *at != 0 && strcmp(at, "\"") != 0; size++) {
        name[size] = *at;
        at += *at == '"' ? 2 : 1;
    }
    return style.finds_temporary == NULL ||
                   style.finds_temporary(style.context, name) == is_temporary
               ? quoted
               : text;
}

static void emit_cast(struct sql_printer p, const struct sql_node *node)
{
    const struct sql_node *value = argument(node, 0);
    bool is_literal = value->kind == SQL_NODE_STRING || value->kind == SQL_NODE_NULL ||
                      (value->kind == SQL_NODE_ARRAY && value->args.count == 0);
    if (value->kind == SQL_NODE_STRING && node->type->type == SQL_REGCLASS &&
        p.style.hides_schema) {
        sql_print_string(shortest_name(p.style, value->text), p.out);
    } else {
        emit_enclosed(p, value, p.style.pretty ? binds_weakly(value, node) : !is_literal);
    }
    sql_emit(p, "::");
    sql_emit_type(p, node->type);
}

static void emit_collection(struct sql_printer p, const struct sql_node *node)
{
    if (node->select != NULL) {
        sql_emit(p, "ARRAY");
        sql_emit_subquery(p, node->select);
        return;
    }
    sql_emit(p, node->kind == SQL_NODE_ROW ? "ROW(" : "ARRAY[");
    sql_emit_nodes(p, node->args, ", ");
    sql_emit(p, node->kind == SQL_NODE_ROW ? ")" : "]");
}

static void emit_subscript(struct sql_printer p, const struct sql_node *node)
{
    const struct sql_node *value = argument(node, 0);
    emit_enclosed(p, value, !node->is_chained && value->kind != SQL_NODE_NAME);
    sql_emit(p, "[");
    sql_emit_nodes(p, (struct sql_list){node->args.items + 1, node->args.count - 1, 0}, ":");
    sql_emit(p, "]");
}

static void emit_field(struct sql_printer p, const struct sql_node *node)
{
    emit_enclosed(p, argument(node, 0), true);
    sql_emit(p, ".");
    (node->selects_all_fields ? sql_emit : sql_emit_name)(p, node->text);
}

static void emit_named(struct sql_printer p, const struct sql_node *node)
{
    sql_emit_name(p, node->text);
    sql_emit(p, " => ");
    sql_emit_node(p, argument(node, 0));
}

static void emit_query(struct sql_printer p, const struct sql_node *node)
{
    sql_emit(p, node->kind == SQL_NODE_EXISTS ? "(EXISTS " : "");
    sql_emit_subquery(p, node->select);
    sql_emit(p, node->kind == SQL_NODE_EXISTS ? ")" : "");
}

void sql_emit_node(struct sql_printer p, const struct sql_node *node)
{
    static void (*const emitters[SQL_NODE_GROUPING + 1])(struct sql_printer,
                                                         const struct sql_node *) = {
        [SQL_NODE_NAME] = emit_reference, [SQL_NODE_STAR] = emit_reference,
        [SQL_NODE_CASE] = emit_case,      [SQL_NODE_CAST] = emit_cast,
        [SQL_NODE_CALL] = emit_call,      [SQL_NODE_NAMED] = emit_named,
        [SQL_NODE_ROW] = emit_collection, [SQL_NODE_ARRAY] = emit_collection,
        [SQL_NODE_FIELD] = emit_field,    [SQL_NODE_SUBSCRIPT] = emit_subscript,
        [SQL_NODE_SUBQUERY] = emit_query, [SQL_NODE_EXISTS] = emit_query,
    };
    if (is_operation(node)) {
        emit_operation(p, node);
    } else if (emitters[node->kind] != NULL) {
        emitters[node->kind](p, node);
    } else {
        emit_word(p, node);
    }
}

void sql_print_node(const struct sql_node *node, struct sql_print_style style, struct buf *out)
{
    sql_emit_node((struct sql_printer){.out = out, .style = style}, node);
}

void sql_reprint_expressions(struct sql_arena *a, const char *text, struct sql_print_style style,
                             struct buf *out)
{
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(text));
    struct sql_list nodes = sql_parse_expressions(&p);
    if (p.token.kind != SQL_TOKEN_END) {
        sql_syntax_error(&p);
    }
    if (!sql_failed(a->context)) {
        sql_emit_nodes((struct sql_printer){.out = out, .style = style}, nodes, ", ");
    }
}
