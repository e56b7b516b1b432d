/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the syntax tree of a query as SQL text. */
#include "sql/parser/grammar.h"
#include "sql/parser/printer.h"

/* Offsets of a query's clauses from its indentation, in characters. Expressions and subqueries are
 * indented by a further STEP. */
enum { STEP = 8, ITEM_COLUMN = 4, JOIN_COLUMN = 5, FROM_COLUMN = 3, CLAUSE_COLUMN = 2 };

static struct sql_printer deeper(struct sql_printer p)
{
    p.indent += STEP;
    return p;
}

static void emit_name_list(struct sql_printer p, struct sql_list names)
{
    if (names.count > 0) {
        sql_emit(p, "(");
        sql_print_names(names, p.out);
        sql_emit(p, ")");
    }
}

void sql_emit_subquery(struct sql_printer p, const struct sql_select *s)
{
    sql_emit(p, "(");
    sql_emit_select(p, s);
    sql_emit(p, ")");
}

/* --- FROM --- */

static void emit_item(struct sql_printer p, const struct sql_from *from);

static bool is_name_of_with(const struct sql_print_scope *scope, const char *name)
{
    for (; scope != NULL; scope = scope->parent) {
        for (uint32_t i = 0; i < scope->with.count; i++) {
            if (strcmp(((const struct sql_with *)scope->with.items[i])->name, name) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Prints a table name. The schema is kept if the bare name would resolve to a WITH query, a system
 * table or a temporary table instead. */
static void emit_table(struct sql_printer p, struct sql_table_name name)
{
    bool hides =
        p.style.hides_schema && name.database == NULL && name.schema != NULL &&
        strcmp(name.schema, strncmp(name.name, "pg_", 3) == 0 ? "pg_catalog" : "public") == 0 &&
        !is_name_of_with(p.scope, name.name) &&
        (p.style.finds_temporary == NULL || !p.style.finds_temporary(p.style.context, name.name));
    const char *qualifiers[] = {name.database, hides ? NULL : name.schema};
    for (size_t i = 0; i < SQL_COUNT(qualifiers); i++) {
        if (qualifiers[i] != NULL) {
            sql_emit_name(p, qualifiers[i]);
            sql_emit(p, ".");
        }
    }
    sql_emit_name(p, name.name);
}

static void emit_functions(struct sql_printer p, const struct sql_from *from)
{
    struct sql_list calls = from->function->args;
    const struct sql_node *first = calls.items[0];
    bool is_listed =
        calls.count > 1 || first->kind != SQL_NODE_CALL || sql_is_value_keyword(first->text);
    sql_emit(p, is_listed ? "ROWS FROM(" : "");
    for (uint32_t i = 0; i < calls.count; i++) {
        const struct sql_node *call = calls.items[i];
        sql_emit(p, i > 0 ? ", " : "");
        sql_emit(p, call->kind == SQL_NODE_CAST ? "CAST(" : "");
        sql_emit_node(p, call->kind == SQL_NODE_CAST ? call->args.items[0] : call);
        if (call->kind == SQL_NODE_CAST) {
            sql_emit(p, " AS ");
            sql_emit_type(p, call->type);
            sql_emit(p, ")");
        }
    }
    sql_emit(p, is_listed ? ")" : "");
    sql_emit(p, from->ordinality ? " WITH ORDINALITY" : "");
}

static bool is_cross_join(const struct sql_from *from)
{
    return from->kind == SQL_FROM_JOIN && from->on == NULL && from->using.count == 0 &&
           !from->natural;
}

static void emit_join(struct sql_printer p, const struct sql_from *from)
{
    static const char *const words[] = {"JOIN ", "LEFT JOIN ", "RIGHT JOIN ", "FULL JOIN "};
    bool encloses = !p.style.pretty || from->alias != NULL;
    bool encloses_right =
        p.style.pretty && from->right->kind == SQL_FROM_JOIN && from->right->alias == NULL;
    sql_emit(p, encloses ? "(" : "");
    emit_item(p, from->left);
    sql_emit_line(p, p.indent + JOIN_COLUMN, from->natural ? "NATURAL " : "");
    sql_emit(p, from->asof ? "ASOF " : "");
    sql_emit(p, is_cross_join(from) ? "CROSS JOIN " : words[from->join]);
    sql_emit(p, encloses_right ? "(" : "");
    emit_item(p, from->right);
    sql_emit(p, encloses_right ? ")" : "");
    sql_emit(p, from->using.count > 0 ? " USING " : "");
    emit_name_list(p, from->using);
    if (from->on != NULL) {
        sql_emit(p, p.style.pretty ? " ON " : " ON (");
        sql_emit_node(deeper(p), from->on);
        sql_emit(p, p.style.pretty ? "" : ")");
    }
    sql_emit(p, encloses ? ")" : "");
}

static void emit_alias(struct sql_printer p, const struct sql_from *from)
{
    if (from->alias != NULL) {
        sql_emit(p, strcmp(from->alias, "asof") == 0 ? " AS " : " ");
        sql_emit_name(p, from->alias);
    }
    if (from->column_types.count == 0) {
        emit_name_list(p, from->column_aliases);
        return;
    }
    sql_emit(p, from->alias != NULL ? "(" : " AS (");
    for (uint32_t i = 0; i < from->column_types.count; i++) {
        sql_emit(p, i > 0 ? ", " : "");
        sql_emit_name(p, from->column_aliases.items[i]);
        sql_emit(p, " ");
        sql_emit_type(p, from->column_types.items[i]);
    }
    sql_emit(p, ")");
}

static void emit_sample(struct sql_printer p, const struct sql_node *sample)
{
    sql_emit(p, " TABLESAMPLE ");
    sql_emit_name(p, sample->text);
    for (uint32_t i = 0; i < sample->args.count; i++) {
        sql_emit(p, i == 0 ? " (" : " REPEATABLE (");
        sql_emit_node(p, sample->args.items[i]);
        sql_emit(p, ")");
    }
}

static void emit_item(struct sql_printer p, const struct sql_from *from)
{
    sql_emit(p, from->lateral ? "LATERAL " : "");
    switch (from->kind) {
    case SQL_FROM_TABLE:
    case SQL_FROM_SUPPLIED:
        emit_table(p, from->table);
        break;
    case SQL_FROM_SUBQUERY:
        sql_emit_subquery(deeper(p), from->select);
        break;
    case SQL_FROM_FUNCTION:
        emit_functions(deeper(p), from);
        break;
    case SQL_FROM_JOIN:
        emit_join(p, from);
        break;
    }
    emit_alias(p, from);
    if (from->sample != NULL) {
        emit_sample(deeper(p), from->sample);
    }
}

static void emit_items(struct sql_printer p, const struct sql_from *from)
{
    if (is_cross_join(from) && from->alias == NULL) {
        emit_items(p, from->left);
        sql_emit(p, ",");
        sql_emit_line(p, p.indent + ITEM_COLUMN, "");
        from = from->right;
    }
    emit_item(p, from);
}

/* --- SELECT --- */

static void emit_targets(struct sql_printer p, struct sql_list targets)
{
    for (uint32_t i = 0; i < targets.count; i++) {
        const struct sql_target *t = targets.items[i];
        sql_emit(p, i > 0 ? ", " : " ");
        if (i > 0 && t->value->kind != SQL_NODE_CASE) {
            sql_emit_line(p, p.indent + ITEM_COLUMN, "");
        }
        sql_emit_node(deeper(p), t->value);
        if (t->alias != NULL) {
            sql_emit(p, " AS ");
            sql_emit_name(p, t->alias);
        }
    }
}

static void emit_group(struct sql_printer p, struct sql_list items)
{
    for (uint32_t i = 0; i < items.count; i++) {
        const struct sql_node *item = items.items[i];
        sql_emit(p, i > 0 ? ", " : "");
        if (item->kind == SQL_NODE_GROUPING) {
            const char *word = item->text[0] == 'r' ? "ROLLUP" : "CUBE";
            sql_emit(p, item->text[0] == 's' ? "GROUPING SETS " : word);
        }
        if (item->kind == SQL_NODE_GROUPING || item->kind == SQL_NODE_ROW) {
            sql_emit(p, "(");
            emit_group(p, item->args);
            sql_emit(p, ")");
        } else {
            sql_emit_node(p, item);
        }
    }
}

static void emit_clause(struct sql_printer p, size_t column, const char *words,
                        const struct sql_node *value)
{
    if (value != NULL) {
        sql_emit_line(p, p.indent + column, words);
        sql_emit_node(deeper(p), value);
    }
}

static void emit_plain(struct sql_printer p, const struct sql_select *s)
{
    sql_emit(p, s->distinct ? " SELECT DISTINCT" : " SELECT");
    if (s->distinct_on.count > 0) {
        sql_emit(p, " DISTINCT ON (");
        sql_emit_nodes(deeper(p), s->distinct_on, ", ");
        sql_emit(p, ")");
    }
    emit_targets(p, s->targets);
    if (s->from != NULL) {
        sql_emit_line(p, p.indent + FROM_COLUMN, "FROM ");
        emit_items(p, s->from);
    }
    emit_clause(p, CLAUSE_COLUMN, "WHERE ", s->where);
    if (s->group.count > 0) {
        sql_emit_line(p, p.indent + CLAUSE_COLUMN,
                      s->distinct_sets ? "GROUP BY DISTINCT " : "GROUP BY ");
        emit_group(deeper(p), s->group);
    }
    emit_clause(p, 1, "HAVING ", s->having);
    for (uint32_t i = 0; i < s->windows.count; i++) {
        const struct sql_window *w = s->windows.items[i];
        if (i == 0) {
            sql_emit_line(p, p.indent + CLAUSE_COLUMN, "WINDOW ");
        }
        sql_emit(p, i > 0 ? ", " : "");
        sql_emit_name(p, w->name);
        sql_emit(p, " AS ");
        sql_emit_window(deeper(p), w);
    }
}

static void emit_values(struct sql_printer p, const struct sql_select *s)
{
    for (uint32_t i = 0; i < s->rows.count; i++) {
        sql_emit(p, i > 0 ? ", (" : " VALUES (");
        sql_emit_nodes(deeper(p), ((const struct sql_node *)s->rows.items[i])->args, ",");
        sql_emit(p, ")");
    }
}

/* --- set operations and the clauses around them --- */

static bool has_own_clauses(const struct sql_select *s)
{
    return s->with.count + s->order.count > 0 || s->limit != NULL || s->offset != NULL;
}

static bool is_bare_operation(const struct sql_select *s)
{
    return s->kind >= SQL_SELECT_UNION && !has_own_clauses(s);
}

static void emit_operand(struct sql_printer p, const struct sql_select *s, bool is_block)
{
    if (is_block) {
        sql_emit(p, "(");
        sql_emit_line(p, p.indent + STEP, "");
        sql_emit_select(deeper(p), s);
        sql_emit_line(p, p.indent, ")");
    } else {
        (has_own_clauses(s) ? sql_emit_subquery : sql_emit_select)(p, s);
    }
}

static void emit_operation(struct sql_printer p, const struct sql_select *s)
{
    static const char *const words[] = {"UNION", "INTERSECT", "EXCEPT"};
    bool continues = s->left->kind == s->kind && s->left->all == s->all;
    bool left_is_block = is_bare_operation(s->left) && !continues;
    emit_operand(p, s->left, left_is_block);
    if (left_is_block) {
        sql_emit(p, " ");
    } else {
        sql_emit_line(p, p.indent, "");
    }
    buf_printf(p.out, "%s%s ", words[s->kind - SQL_SELECT_UNION], s->all ? " ALL" : "");
    if (!is_bare_operation(s->right)) {
        sql_emit_line(p, p.indent, "");
    }
    emit_operand(p, s->right, is_bare_operation(s->right));
}

static void emit_with(struct sql_printer p, const struct sql_select *s)
{
    sql_emit(p, s->recursive ? " WITH RECURSIVE " : " WITH ");
    for (uint32_t i = 0; i < s->with.count; i++) {
        const struct sql_with *with = s->with.items[i];
        sql_emit(p, i > 0 ? ", " : "");
        sql_emit_name(p, with->name);
        emit_name_list(p, with->columns);
        sql_emit(p, " AS (");
        sql_emit_line(p, p.indent + STEP, "");
        sql_emit_select(deeper(p), with->select);
        sql_emit_line(p, p.indent + STEP, ")");
    }
    sql_emit_line(p, p.indent, "");
}

static void emit_tail(struct sql_printer p, const struct sql_select *s)
{
    if (s->order.count > 0) {
        sql_emit_line(p, p.indent + CLAUSE_COLUMN, "ORDER BY ");
        sql_emit_order(deeper(p), s->order);
    }
    emit_clause(p, 1, "OFFSET ", s->offset);
    emit_clause(p, 1, s->with_ties ? "FETCH FIRST (" : "LIMIT ", s->limit);
    sql_emit(p, s->with_ties ? ") ROWS WITH TIES" : "");
}

void sql_emit_select(struct sql_printer p, const struct sql_select *s)
{
    struct sql_print_scope scope = {p.scope, s->with};
    p.scope = &scope;
    if (s->with.count > 0) {
        emit_with(p, s);
    }
    if (s->kind == SQL_SELECT_PLAIN) {
        emit_plain(p, s);
    } else if (s->kind == SQL_SELECT_VALUES) {
        emit_values(p, s);
    } else if (s->kind == SQL_SELECT_NESTED) {
        sql_emit_subquery(p, s->left);
    } else {
        emit_operation(p, s);
    }
    emit_tail(p, s);
}

void sql_print_select(const struct sql_select *select, struct sql_print_style style,
                      struct buf *out)
{
    sql_emit_select((struct sql_printer){.out = out, .style = style}, select);
}

void sql_reprint_select(struct sql_arena *a, const char *text, struct sql_print_style style,
                        struct buf *out)
{
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(text));
    p.keeps_with_order = true;
    const struct sql_select *select = sql_parse_select(&p);
    if (!sql_failed(a->context)) {
        sql_print_select(select, style, out);
    }
}
