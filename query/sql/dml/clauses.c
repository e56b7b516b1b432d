/* SPDX-License-Identifier: Apache-2.0 */
/* The clauses that DELETE, UPDATE and ON CONFLICT share, and the trees of the queries they run. */
#include "sql/dml/row_changes.h"
#include "sql/parser/grammar.h"

struct sql_from *sql_parse_changed_table(struct sql_parser *p)
{
    struct sql_from *from = sql_new(p->arena, 1, sizeof *from);
    (void)sql_accept(p, "only");
    from->kind = SQL_FROM_TABLE;
    from->is_target = true;
    from->position = p->token.position;
    from->table = sql_parse_table_name(p);
    if (sql_accept(p, "as") || (sql_at_name(p) && !sql_at(p, "set"))) {
        from->alias = sql_parse_name(p);
    }
    return from;
}

static struct sql_node *parse_value(struct sql_parser *p)
{
    uint32_t position = p->token.position;
    return sql_accept(p, "default") ? sql_node_new(p, SQL_NODE_DEFAULT, position, NULL, NULL, NULL)
                                    : sql_parse_expression(p);
}

/* Parses a source of 'count' values that starts with a query. It is a subquery, or a row whose
 * first value is one. */
static void parse_query_values(struct sql_parser *p, uint32_t count, struct sql_list *values)
{
    struct sql_node *source = sql_parse_parenthesized(p, true);
    sql_list_extend(p->arena, values, source->args);
    for (uint32_t i = 0; source->kind == SQL_NODE_SUBQUERY && i < count; i++) {
        struct sql_node *node =
            sql_node_new(p, SQL_NODE_ROW_PART, source->position, NULL, source, NULL);
        node->part.index = i;
        node->part.count = count;
        sql_list_add(p->arena, values, node);
    }
}

/* Parses a multi-column assignment: (a, b) = (x, y) or (a, b) = (SELECT ...). */
static void parse_several(struct sql_parser *p, struct sql_assignments *out)
{
    struct sql_list names = sql_parse_names(p);
    sql_list_extend(p->arena, &out->names, names);
    sql_expect(p, "=");
    uint32_t position = p->token.position;
    if (sql_at_query(p)) {
        parse_query_values(p, names.count, &out->values);
    } else {
        (void)sql_accept(p, "row");
        sql_expect(p, "(");
        do {
            sql_list_add(p->arena, &out->values, parse_value(p));
        } while (sql_accept(p, ","));
        sql_expect(p, ")");
    }
    if (out->values.count != out->names.count) {
        sql_fail_at(p->arena->context, position, SQLSTATE_SYNTAX_ERROR,
                    "number of columns does not match number of values");
    }
}

struct sql_assignments sql_parse_assignments(struct sql_parser *p)
{
    sql_expect(p, "set");
    struct sql_assignments out = {.position = p->token.position};
    do {
        if (sql_at(p, "(")) {
            parse_several(p, &out);
        } else {
            sql_list_add(p->arena, &out.names, (void *)(uintptr_t)sql_parse_name(p));
            sql_expect(p, "=");
            sql_list_add(p->arena, &out.values, parse_value(p));
        }
    } while (sql_accept(p, ","));
    return out;
}

struct sql_list sql_assigned_values(struct sql_arena *a, const struct sql_targets *targets,
                                    struct sql_list values)
{
    struct sql_list resolved = {0};
    for (uint32_t i = 0; i < values.count; i++) {
        struct sql_node *value = values.items[i];
        if (i < targets->count && value->kind == SQL_NODE_DEFAULT) {
            value = sql_default_of(a, targets->table, targets->indexes[i]);
        } else if (i < targets->count) {
            (void)sql_may_assign(a->context, targets->table, targets->indexes[i]);
        }
        sql_list_add(a, &resolved, value);
    }
    return resolved;
}

struct sql_node *sql_parse_change_condition(struct sql_parser *p)
{
    struct sql_context *c = p->arena->context;
    if (sql_at(p, "where current of")) {
        sql_unsupported(p, "WHERE CURRENT OF");
        sql_hint(c, "Name the rows by their time and tags.");
    }
    return sql_accept(p, "where") ? sql_parse_expression(p) : NULL;
}

/* --- building trees --- */

struct sql_node *sql_make_node(struct sql_arena *a, enum sql_node_kind kind, const char *text,
                               struct sql_node *first, struct sql_node *second)
{
    struct sql_node *node = sql_new(a, 1, sizeof *node);
    node->kind = kind;
    node->text = text;
    if (first != NULL) {
        node->position = first->position;
        sql_list_add(a, &node->args, first);
    }
    if (second != NULL) {
        sql_list_add(a, &node->args, second);
    }
    return node;
}

struct sql_node *sql_make_name(struct sql_arena *a, const char *name)
{
    struct sql_node *node = sql_make_node(a, SQL_NODE_NAME, name, NULL, NULL);
    sql_list_add(a, &node->args, (void *)(uintptr_t)name);
    return node;
}

struct sql_node *sql_make_count(struct sql_arena *a)
{
    struct sql_node *node = sql_make_node(a, SQL_NODE_CALL, "count", NULL, NULL);
    node->call = sql_new(a, 1, sizeof *node->call);
    node->call->star = true;
    return node;
}

struct sql_node *sql_make_and(struct sql_arena *a, struct sql_list nodes)
{
    if (nodes.count < 2) {
        return nodes.count == 1 ? nodes.items[0] : NULL;
    }
    struct sql_node *node = sql_make_node(a, SQL_NODE_AND, NULL, NULL, NULL);
    node->args = nodes;
    return node;
}

struct sql_from *sql_make_supplied(struct sql_arena *a, const struct table *table,
                                   const char *alias)
{
    struct sql_from *from = sql_new(a, 1, sizeof *from);
    from->kind = SQL_FROM_SUPPLIED;
    from->supplied = table;
    from->table.name = table != NULL ? table->name : NULL;
    from->alias = alias;
    return from;
}

struct sql_from *sql_make_join(struct sql_arena *a, struct sql_from *left, struct sql_from *right)
{
    if (right == NULL) {
        return NULL;
    }
    struct sql_from *join = sql_new(a, 1, sizeof *join);
    *join = (struct sql_from){
        .kind = SQL_FROM_JOIN, .position = right->position, .left = left, .right = right};
    return join;
}

/* The values are bound inside a WHERE clause. Unlike a select list, that rejects functions that
 * change the number of rows. */
void sql_check_single_values(struct sql_binding *b, struct sql_from *from, struct sql_list values,
                             const char *clause)
{
    struct sql_arena *a = b->arena;
    struct sql_list tests = {0};
    for (uint32_t i = 0; i < values.count; i++) {
        struct sql_node *value = values.items[i];
        /* The parts of a row share their subquery. */
        if (value->kind != SQL_NODE_ROW_PART || value->part.index == 0) {
            sql_list_add(a, &tests, sql_make_node(a, SQL_NODE_IS, "null", value, NULL));
        }
    }
    struct sql_select *probe = sql_select_of(a, (struct sql_list){0});
    probe->from = from;
    probe->where = sql_make_and(a, tests);
    probe->where_name = clause;
    (void)sql_binding_query(b, probe, NULL, 0);
}

struct sql_from *sql_make_subquery(struct sql_arena *a, struct sql_list values,
                                   struct sql_from *from, const char *alias, struct sql_list names)
{
    struct sql_from *subquery = sql_new(a, 1, sizeof *subquery);
    subquery->kind = SQL_FROM_SUBQUERY;
    subquery->select = sql_select_of(a, values);
    subquery->select->from = from;
    subquery->alias = alias;
    subquery->column_aliases = names;
    return subquery;
}
