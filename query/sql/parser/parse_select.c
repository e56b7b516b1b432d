/* SPDX-License-Identifier: Apache-2.0 */
/* Queries: WITH, SELECT, VALUES, set operations, ORDER BY and LIMIT. */
#include "sql/parser/grammar.h"
#include "sql/parser/with_order.h"

static struct sql_select *select_new(struct sql_parser *p, enum sql_select_kind kind)
{
    struct sql_select *s = sql_new(p->arena, 1, sizeof *s);
    s->kind = kind;
    s->position = p->token.position;
    return s;
}

bool sql_at_select_clause(const struct sql_parser *p)
{
    return sql_at(p, "union") || sql_at(p, "intersect") || sql_at(p, "except") ||
           sql_at(p, "order") || sql_at(p, "limit") || sql_at(p, "offset") || sql_at(p, "fetch");
}

bool sql_at_change(const struct sql_parser *p)
{
    return sql_at(p, "insert") || sql_at(p, "update") || sql_at(p, "delete");
}

/* A reserved word can name a column without AS where it cannot mean anything else. */
static bool at_keyword_label(const struct sql_parser *p)
{
    struct sql_parser ahead = *p;
    if (p->token.kind != SQL_TOKEN_WORD || sql_at(p, "from")) {
        return false;
    }
    sql_advance(&ahead);
    return sql_at(&ahead, ",") || sql_at(&ahead, "from");
}

struct sql_target *sql_parse_target(struct sql_parser *p)
{
    struct sql_target *target = sql_new(p->arena, 1, sizeof *target);
    if (sql_at(p, "*")) {
        target->value = sql_node_new(p, SQL_NODE_STAR, sql_advance(p).position, NULL, NULL, NULL);
        return target;
    }
    target->value = sql_parse_expression(p);
    if (sql_accept(p, "as") || sql_at_name(p) || at_keyword_label(p)) {
        target->alias = sql_parse_label(p);
    }
    return target;
}

static struct sql_node *parse_group_item(struct sql_parser *p)
{
    uint32_t position = p->token.position;
    if (sql_accept(p, "( )")) {
        return sql_node_new(p, SQL_NODE_ROW, position, NULL, NULL, NULL);
    }
    bool sets = sql_accept(p, "grouping sets");
    if (!sets && !sql_at(p, "rollup (") && !sql_at(p, "cube (")) {
        return sql_parse_expression(p);
    }
    struct sql_node *node = sql_node_new(p, SQL_NODE_GROUPING, position,
                                         sets ? "sets" : sql_advance(p).text, NULL, NULL);
    if (!sql_enter(p)) {
        return node;
    }
    sql_expect(p, "(");
    do {
        sql_node_add(p, node, sets ? parse_group_item(p) : sql_parse_expression(p));
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
    sql_leave(p);
    return node;
}

static void parse_grouping(struct sql_parser *p, struct sql_select *s)
{
    if (sql_accept(p, "group by")) {
        s->distinct_sets = !sql_accept(p, "all") && sql_accept(p, "distinct");
        do {
            sql_list_add(p->arena, &s->group, parse_group_item(p));
        } while (sql_accept(p, ","));
    }
    if (sql_accept(p, "having")) {
        s->having = sql_parse_expression(p);
    }
    if (!sql_accept(p, "window")) {
        return;
    }
    do {
        const char *name = sql_parse_name(p);
        sql_expect(p, "as");
        struct sql_window *window = sql_parse_window(p);
        window->name = name;
        if (s->windows.count >= SQL_LIMIT_DEPTH) {
            sql_fail_at(p->arena->context, window->position, SQLSTATE_STATEMENT_TOO_COMPLEX,
                        "a query may name at most %d windows", SQL_LIMIT_DEPTH);
        }
        for (uint32_t i = 0; i < s->windows.count; i++) {
            if (strcmp(((const struct sql_window *)s->windows.items[i])->name, name) == 0) {
                sql_fail_at(p->arena->context, window->position, SQLSTATE_WINDOWING_ERROR,
                            "window \"%s\" is already defined", name);
            }
        }
        sql_list_add(p->arena, &s->windows, window);
    } while (sql_accept(p, ","));
}

static void parse_into(struct sql_parser *p, const struct sql_select *s)
{
    struct sql_into *into = p->into;
    if (into == NULL || into->select_position != s->position) {
        sql_fail_at(p->arena->context, p->token.position, SQLSTATE_SYNTAX_ERROR,
                    "SELECT ... INTO is not allowed here");
        sql_hint(p->arena->context, "Use CREATE TABLE ... AS SELECT.");
        return;
    }
    sql_expect(p, "into");
    /* Look ahead, because UNLOGGED, LOCAL, GLOBAL, TEMP and TEMPORARY may also be the table's
     * name. */
    struct sql_parser ahead = *p;
    bool is_unlogged = sql_accept(&ahead, "unlogged");
    if (!is_unlogged && !sql_accept(&ahead, "local")) {
        (void)sql_accept(&ahead, "global");
    }
    if ((is_unlogged || sql_accept(&ahead, "temp") || sql_accept(&ahead, "temporary")) &&
        (sql_at(&ahead, "table") || sql_at_name(&ahead))) {
        into->is_temporary = !is_unlogged;
        *p = ahead;
    }
    (void)sql_accept(p, "table");
    into->name = sql_parse_table_name(p);
}

static void parse_plain(struct sql_parser *p, struct sql_select *s)
{
    if (sql_accept(p, "distinct on (")) {
        s->distinct_on = sql_parse_expressions(p);
        sql_expect(p, ")");
    } else {
        s->distinct = !sql_accept(p, "all") && sql_accept(p, "distinct");
    }
    bool empty = p->token.kind == SQL_TOKEN_END || sql_at(p, "from") || sql_at(p, "where") ||
                 sql_at(p, ";") || sql_at(p, ")") || sql_at_select_clause(p);
    if (!empty || s->distinct) {
        do {
            sql_list_add(p->arena, &s->targets, sql_parse_target(p));
        } while (sql_accept(p, ","));
    }
    if (sql_at(p, "into")) {
        parse_into(p, s);
    }
    if (sql_accept(p, "from")) {
        s->from = sql_parse_from(p);
    }
    if (sql_accept(p, "where")) {
        s->where = sql_parse_expression(p);
    }
    parse_grouping(p, s);
    sql_settle_asof(p, s);
}

static void parse_values(struct sql_parser *p, struct sql_select *s)
{
    s->kind = SQL_SELECT_VALUES;
    do {
        struct sql_node *row = sql_node_new(p, SQL_NODE_ROW, p->token.position, NULL, NULL, NULL);
        sql_expect(p, "(");
        do {
            sql_node_add(p, row, sql_parse_expression(p));
        } while (sql_accept(p, ","));
        sql_expect(p, ")");
        sql_list_add(p->arena, &s->rows, row);
    } while (sql_accept(p, ","));
}

static struct sql_select *parse_operand(struct sql_parser *p)
{
    if (sql_accept(p, "(")) {
        struct sql_select *inner = sql_parse_select(p);
        sql_expect(p, ")");
        return inner;
    }
    struct sql_select *s = select_new(p, SQL_SELECT_PLAIN);
    uint16_t deepest = p->deepest;
    p->deepest = 0;
    if (sql_accept(p, "values")) {
        parse_values(p, s);
    } else if (sql_accept(p, "table")) {
        struct sql_target *all = sql_new(p->arena, 1, sizeof *all);
        all->value = sql_node_new(p, SQL_NODE_STAR, s->position, NULL, NULL, NULL);
        sql_list_add(p->arena, &s->targets, all);
        s->from = sql_new(p->arena, 1, sizeof *s->from);
        s->from->table = sql_parse_read_table(p);
    } else if (sql_accept(p, "select")) {
        parse_plain(p, s);
    } else if (sql_at_change(p)) {
        sql_unsupported(p, "a data-modifying statement below the top level");
        sql_hint(p->arena->context, "Put it into a WITH clause that begins the statement.");
    } else {
        sql_syntax_error(p);
    }
    sql_deepen(p, &s->depth, p->deepest);
    p->deepest = deepest > p->deepest ? deepest : p->deepest;
    return s;
}

static struct sql_select *begin_operation(struct sql_parser *p, enum sql_select_kind kind,
                                          struct sql_select *left)
{
    struct sql_select *s = select_new(p, kind);
    sql_advance(p);
    s->all = !sql_accept(p, "distinct") && sql_accept(p, "all");
    s->left = left;
    sql_deepen(p, &s->depth, left->depth);
    return s;
}

static struct sql_select *parse_intersections(struct sql_parser *p, struct sql_select *left)
{
    while (sql_at(p, "intersect")) {
        left = begin_operation(p, SQL_SELECT_INTERSECT, left);
        left->right = parse_operand(p);
        sql_deepen(p, &left->depth, left->right->depth);
    }
    return left;
}

static struct sql_select *nest(struct sql_parser *p, struct sql_select *inner)
{
    struct sql_select *s = select_new(p, SQL_SELECT_NESTED);
    s->left = inner;
    sql_deepen(p, &s->depth, inner->depth);
    return s;
}

static void parse_fetch(struct sql_parser *p, struct sql_select *s)
{
    if (!sql_accept(p, "first")) {
        sql_expect(p, "next");
    }
    bool counted = !sql_at(p, "row") && !sql_at(p, "rows");
    s->limit = counted ? sql_parse_operand(p, SQL_BINDS_SIGN)
                       : sql_node_new(p, SQL_NODE_NUMBER, p->token.position, "1", NULL, NULL);
    if (!sql_accept(p, "row")) {
        sql_expect(p, "rows");
    }
    s->with_ties = s->order.count > 0 && sql_accept(p, "with ties");
    if (!s->with_ties) {
        sql_expect(p, "only");
    }
}

static void parse_limits(struct sql_parser *p, struct sql_select *s)
{
    for (;;) {
        uint32_t position = p->token.position;
        if (s->limit == NULL && sql_accept(p, "limit")) {
            s->limit = sql_accept(p, "all")
                           ? sql_node_new(p, SQL_NODE_NULL, position, NULL, NULL, NULL)
                           : sql_parse_expression(p);
        } else if (s->limit == NULL && sql_accept(p, "fetch")) {
            parse_fetch(p, s);
        } else if (s->offset == NULL && sql_accept(p, "offset")) {
            s->offset = sql_parse_expression(p);
            if (!sql_accept(p, "row")) {
                (void)sql_accept(p, "rows");
            }
        } else {
            return;
        }
    }
}

static struct sql_locking *parse_locking(struct sql_parser *p)
{
    struct sql_locking *k = sql_new(p->arena, 1, sizeof *k);
    k->position = p->token.position;
    k->is_shared = sql_accept(p, "for share") || sql_accept(p, "for key share");
    if (!k->is_shared && !sql_accept(p, "for no key update")) {
        sql_expect(p, "for");
        sql_expect(p, "update");
    }
    for (bool more = sql_accept(p, "of"); more; more = sql_accept(p, ",")) {
        sql_list_add(p->arena, &k->tables, (void *)(uintptr_t)sql_parse_name(p));
    }
    k->never_waits = sql_accept(p, "nowait");
    k->skips = !k->never_waits && sql_accept(p, "skip locked");
    return k;
}

/* Parses locking clauses such as FOR UPDATE, and a LIMIT that follows them. */
static void parse_lockings(struct sql_parser *p, struct sql_select *s)
{
    if (sql_accept(p, "for read only")) {
        return;
    }
    if (s->kind != SQL_SELECT_PLAIN) {
        sql_unsupported(p, "locking the rows of VALUES or of a combined query");
    }
    while (sql_at(p, "for")) {
        sql_list_add(p->arena, &s->lockings, parse_locking(p));
    }
    if (s->limit == NULL && s->offset == NULL) {
        uint16_t deepest = p->deepest;
        p->deepest = 0;
        parse_limits(p, s);
        sql_deepen(p, &s->depth, p->deepest);
        p->deepest = deepest > p->deepest ? deepest : p->deepest;
    }
}

struct sql_select *sql_parse_select_after(struct sql_parser *p, struct sql_select *first)
{
    struct sql_select *s = parse_intersections(p, first);
    while (sql_at(p, "union") || sql_at(p, "except")) {
        s = begin_operation(p, sql_at(p, "union") ? SQL_SELECT_UNION : SQL_SELECT_EXCEPT, s);
        s->right = parse_intersections(p, parse_operand(p));
        sql_deepen(p, &s->depth, s->right->depth);
    }
    if (sql_at_select_clause(p)) {
        if (s->limit != NULL || s->offset != NULL || (s->order.count > 0 && sql_at(p, "order"))) {
            s = nest(p, s);
        }
        uint16_t deepest = p->deepest;
        p->deepest = 0;
        if (sql_accept(p, "order by")) {
            s->order = sql_parse_order(p);
            sql_settle_asof(p, s);
        }
        parse_limits(p, s);
        sql_deepen(p, &s->depth, p->deepest);
        p->deepest = deepest > p->deepest ? deepest : p->deepest;
    }
    if (sql_at(p, "for")) {
        parse_lockings(p, s);
    }
    return s;
}

static struct sql_with *parse_with_item(struct sql_parser *p, sql_with_body_parser *parse_body)
{
    struct sql_with *with = sql_new(p->arena, 1, sizeof *with);
    with->position = p->token.position;
    with->name = sql_parse_name(p);
    if (sql_at(p, "(")) {
        with->columns = sql_parse_names(p);
    }
    sql_expect(p, "as");
    if (!sql_accept(p, "materialized")) {
        (void)sql_accept(p, "not materialized");
    }
    sql_expect(p, "(");
    if (parse_body != NULL) {
        parse_body(p, with);
    } else {
        with->select = sql_parse_select(p);
    }
    sql_expect(p, ")");
    if (sql_at(p, "search") || sql_at(p, "cycle")) {
        sql_unsupported(p, "SEARCH or CYCLE");
    }
    return with;
}

struct sql_with_clause sql_parse_with(struct sql_parser *p, sql_with_body_parser *parse_body)
{
    struct sql_with_clause with = {0};
    if (!sql_accept(p, "with") || !sql_enter(p)) {
        return with;
    }
    with.recursive = sql_accept(p, "recursive");
    uint32_t position = p->token.position;
    bool was_recording = p->records_table_uses;
    p->records_table_uses |= with.recursive;
    do {
        struct sql_with *item = parse_with_item(p, parse_body);
        if (!with.recursive) {
            sql_claim_table_uses(p, with.items, item->position);
        }
        sql_list_add(p->arena, &with.items, item);
        sql_deepen(p, &with.depth, item->select != NULL ? item->select->depth : 0);
    } while (sql_accept(p, ","));
    p->records_table_uses = was_recording;
    if (with.recursive) {
        sql_order_with(p, with.items);
        sql_claim_table_uses(p, with.items, position);
    }
    sql_leave(p);
    return with;
}

struct sql_select *sql_parse_select_with(struct sql_parser *p, struct sql_with_clause with)
{
    if (!sql_enter(p)) {
        return select_new(p, SQL_SELECT_PLAIN);
    }
    uint32_t position = p->token.position;
    struct sql_select *s = sql_parse_select_after(p, parse_operand(p));
    if (with.items.count > 0) {
        sql_claim_table_uses(p, with.items, position);
        if (s->with.count > 0) {
            s = nest(p, s);
        }
        s->with = with.items;
        s->recursive = with.recursive;
        sql_deepen(p, &s->depth, with.depth);
    }
    sql_leave(p);
    return s;
}

struct sql_select *sql_parse_select(struct sql_parser *p)
{
    return sql_parse_select_with(p, sql_parse_with(p, NULL));
}
