/* SPDX-License-Identifier: Apache-2.0 */
/* Parses function calls, including the SQL standard's keyword syntax, and window definitions. */
#include "sql/parser/grammar.h"

static void add_expression(struct sql_parser *p, struct sql_node *node)
{
    sql_node_add(p, node, sql_parse_expression(p));
}

static void swap_arguments(struct sql_node *node)
{
    void *first = node->args.items[0];
    node->args.items[0] = node->args.items[1];
    node->args.items[1] = first;
}

static void parse_extract(struct sql_parser *p, struct sql_node *node)
{
    uint32_t position = p->token.position;
    const char *field =
        p->token.kind == SQL_TOKEN_STRING ? sql_parse_string(p) : sql_parse_label(p);
    sql_node_add(p, node, sql_node_new(p, SQL_NODE_STRING, position, field, NULL, NULL));
    sql_expect(p, "from");
    add_expression(p, node);
}

/* Parses "part IN text", or "text, part", which postgres_fdw sends. */
static void parse_position(struct sql_parser *p, struct sql_node *node)
{
    sql_node_add(p, node, sql_parse_operand(p, SQL_BINDS_OTHER));
    if (sql_accept(p, ",")) {
        add_expression(p, node);
        return;
    }
    sql_expect(p, "in");
    add_expression(p, node);
    swap_arguments(node);
}

static void parse_trim(struct sql_parser *p, struct sql_node *node)
{
    node->text = "btrim";
    if (sql_accept(p, "leading")) {
        node->text = "ltrim";
    } else if (sql_accept(p, "trailing")) {
        node->text = "rtrim";
    } else {
        (void)sql_accept(p, "both");
    }
    (void)sql_accept(p, "from");
    add_expression(p, node);
    if (sql_accept(p, "from")) {
        add_expression(p, node);
        swap_arguments(node);
    } else if (sql_accept(p, ",")) {
        add_expression(p, node);
    }
}

/* Parses the keyword arguments of substring() or overlay(), such as FROM and FOR. */
static void parse_from_for(struct sql_parser *p, struct sql_node *node)
{
    if (sql_accept(p, "placing")) {
        add_expression(p, node);
    }
    if (strcmp(node->text, "substring") == 0 && sql_accept(p, "similar")) {
        add_expression(p, node);
        sql_expect(p, "escape");
        add_expression(p, node);
    } else if (sql_accept(p, "from")) {
        add_expression(p, node);
        if (sql_accept(p, "for")) {
            add_expression(p, node);
        }
    } else if (sql_accept(p, "for")) {
        struct sql_node *count = sql_parse_expression(p);
        sql_node_add(p, node,
                     sql_accept(p, "from")
                         ? sql_parse_expression(p)
                         : sql_node_new(p, SQL_NODE_NUMBER, node->position, "1", NULL, NULL));
        sql_node_add(p, node, count);
    }
}

static struct sql_node *parse_argument(struct sql_parser *p)
{
    struct sql_node *value = sql_parse_expression(p);
    if (value->kind == SQL_NODE_NAME && value->args.count == 1 &&
        (sql_accept(p, "=>") || sql_accept(p, ":="))) {
        return sql_node_new(p, SQL_NODE_NAMED, value->position, value->text,
                            sql_parse_expression(p), NULL);
    }
    return value;
}

/* The items of VARIADIC ARRAY[...] become the last arguments. */
static void parse_variadic(struct sql_parser *p, struct sql_node *node)
{
    if (!sql_accept(p, "array [")) {
        sql_unsupported(p, "VARIADIC with anything but ARRAY[...]");
    }
    do {
        add_expression(p, node);
    } while (sql_accept(p, ","));
    sql_expect(p, "]");
}

static void parse_arguments(struct sql_parser *p, struct sql_node *node,
                            struct sql_call_clauses *clauses)
{
    clauses->star = sql_accept(p, "*");
    if (clauses->star || sql_at(p, ")")) {
        return;
    }
    clauses->distinct = !sql_accept(p, "all") && sql_accept(p, "distinct");
    do {
        if (sql_accept(p, "variadic")) {
            parse_variadic(p, node);
            return;
        }
        sql_node_add(p, node, parse_argument(p));
        if (node->args.count == 1 &&
            (strcmp(node->text, "substring") == 0 || strcmp(node->text, "overlay") == 0)) {
            parse_from_for(p, node);
        }
    } while (sql_accept(p, ","));
    if (sql_accept(p, "order by")) {
        clauses->order = sql_parse_order(p);
    }
}

static void parse_clauses(struct sql_parser *p, struct sql_call_clauses *clauses)
{
    uint32_t position = p->token.position;
    if (clauses->order.count == 0 && sql_accept(p, "within group (")) {
        if (clauses->distinct) {
            sql_fail_at(p->arena->context, position, SQLSTATE_SYNTAX_ERROR,
                        "cannot use DISTINCT with WITHIN GROUP");
        }
        sql_expect(p, "order by");
        clauses->order = sql_parse_order(p);
        clauses->within_group = true;
        sql_expect(p, ")");
    }
    if (sql_accept(p, "filter (")) {
        sql_expect(p, "where");
        clauses->filter = sql_parse_expression(p);
        sql_expect(p, ")");
    }
    if (sql_at(p, "ignore nulls") || sql_at(p, "respect nulls")) {
        sql_unsupported(p, "IGNORE NULLS or RESPECT NULLS");
    }
    if (!sql_accept(p, "over")) {
        return;
    }
    if (sql_at(p, "(")) {
        clauses->over = sql_parse_window(p);
        return;
    }
    clauses->over = sql_new(p->arena, 1, sizeof *clauses->over);
    clauses->over->position = p->token.position;
    clauses->over->base = sql_parse_name(p);
}

struct sql_node *sql_parse_call(struct sql_parser *p, const char *name, uint32_t position)
{
    struct sql_node *node = sql_node_new(p, SQL_NODE_CALL, position, name, NULL, NULL);
    struct sql_call_clauses clauses = {0};
    uint16_t deepest = p->deepest;
    p->deepest = 0;
    sql_expect(p, "(");
    if (strcmp(name, "extract") == 0) {
        parse_extract(p, node);
    } else if (strcmp(name, "trim") == 0) {
        parse_trim(p, node);
    } else if (strcmp(name, "position") == 0) {
        parse_position(p, node);
    } else {
        parse_arguments(p, node, &clauses);
    }
    sql_expect(p, ")");
    parse_clauses(p, &clauses);
    if (clauses.star || clauses.distinct || clauses.order.count > 0 || clauses.filter != NULL ||
        clauses.over != NULL) {
        node->call = sql_take(p->arena, sizeof clauses);
        *node->call = clauses;
        sql_deepen(p, &node->depth, p->deepest);
    }
    p->deepest = deepest > p->deepest ? deepest : p->deepest;
    return node;
}

struct sql_list sql_parse_order(struct sql_parser *p)
{
    struct sql_list list = {0};
    do {
        struct sql_order *order = sql_new(p->arena, 1, sizeof *order);
        order->value = sql_parse_expression(p);
        order->descending = !sql_accept(p, "asc") && !sql_accept(p, "using <") &&
                            (sql_accept(p, "desc") || sql_accept(p, "using >"));
        if (sql_at(p, "using")) {
            sql_unsupported(p, "ORDER BY with this operator");
        }
        order->nulls_first =
            sql_accept(p, "nulls first") || (!sql_accept(p, "nulls last") && order->descending);
        sql_list_add(p->arena, &list, order);
    } while (sql_accept(p, ","));
    return list;
}

static enum sql_frame_edge parse_edge(struct sql_parser *p, struct sql_node **offset)
{
    if (sql_accept(p, "unbounded preceding")) {
        return SQL_EDGE_FIRST;
    }
    if (sql_accept(p, "unbounded following")) {
        return SQL_EDGE_LAST;
    }
    if (sql_accept(p, "current row")) {
        return SQL_EDGE_CURRENT;
    }
    *offset = sql_parse_operand(p, SQL_BINDS_NOT);
    if (sql_accept(p, "preceding")) {
        return SQL_EDGE_PRECEDING;
    }
    sql_expect(p, "following");
    return SQL_EDGE_FOLLOWING;
}

static void parse_frame(struct sql_parser *p, struct sql_window *w)
{
    static const char *const exclusions[] = {[SQL_EXCLUDE_NONE] = "exclude no others",
                                             [SQL_EXCLUDE_CURRENT] = "exclude current row",
                                             [SQL_EXCLUDE_GROUP] = "exclude group",
                                             [SQL_EXCLUDE_TIES] = "exclude ties"};
    struct sql_frame *f = &w->frame;
    uint32_t position = p->token.position;
    bool between = sql_accept(p, "between");
    f->edges[0] = parse_edge(p, &w->offsets[0]);
    f->edges[1] = SQL_EDGE_CURRENT;
    if (between) {
        sql_expect(p, "and");
        f->edges[1] = parse_edge(p, &w->offsets[1]);
    }
    if (f->edges[0] == SQL_EDGE_LAST || f->edges[1] == SQL_EDGE_FIRST ||
        f->edges[0] > f->edges[1]) {
        sql_fail_at(p->arena->context, position, SQLSTATE_WINDOWING_ERROR,
                    "the window frame cannot start after its end");
    }
    for (size_t i = 0; i < SQL_COUNT(exclusions); i++) {
        if (sql_accept(p, exclusions[i])) {
            f->exclusion = (enum sql_frame_exclusion)i;
            break;
        }
    }
}

struct sql_window *sql_parse_window(struct sql_parser *p)
{
    static const char *const units[] = {
        [SQL_FRAME_RANGE] = "range", [SQL_FRAME_ROWS] = "rows", [SQL_FRAME_GROUPS] = "groups"};
    struct sql_window *w = sql_new(p->arena, 1, sizeof *w);
    w->position = p->token.position;
    sql_expect(p, "(");
    if (sql_at_name(p) && !sql_at(p, "partition") && !sql_at(p, "range") && !sql_at(p, "rows") &&
        !sql_at(p, "groups")) {
        w->base = sql_parse_name(p);
    }
    if (sql_accept(p, "partition by")) {
        w->partition = sql_parse_expressions(p);
    }
    if (sql_accept(p, "order by")) {
        w->order = sql_parse_order(p);
    }
    for (size_t i = 0; i < SQL_COUNT(units) && !w->has_frame; i++) {
        if (sql_accept(p, units[i])) {
            w->has_frame = true;
            w->frame.unit = (enum sql_frame_unit)i;
            parse_frame(p, w);
        }
    }
    sql_expect(p, ")");
    return w;
}
