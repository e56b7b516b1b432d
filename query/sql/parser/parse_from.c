/* SPDX-License-Identifier: Apache-2.0 */
/* The FROM clause: tables, subqueries, functions and joins. */
#include "sql/parser/grammar.h"
#include "sql/parser/with_order.h"

static struct sql_from *parse_joins(struct sql_parser *p);

static struct sql_from *from_new(struct sql_parser *p, enum sql_from_kind kind)
{
    struct sql_from *from = sql_new(p->arena, 1, sizeof *from);
    from->kind = kind;
    from->position = p->token.position;
    return from;
}

static struct sql_from *parse_parenthesized(struct sql_parser *p)
{
    struct sql_from *from = from_new(p, SQL_FROM_SUBQUERY);
    bool query = !sql_at(p, "( (") && sql_at_query(p);
    sql_expect(p, "(");
    if (query) {
        from->select = sql_parse_select(p);
    } else {
        from = parse_joins(p);
        if (from->kind == SQL_FROM_SUBQUERY && from->alias == NULL) {
            from->select = sql_parse_select_after(p, from->select);
        } else if (from->kind != SQL_FROM_JOIN) {
            sql_syntax_error(p);
        }
    }
    if (from->select != NULL) {
        sql_deepen(p, &from->depth, from->select->depth);
    }
    sql_expect(p, ")");
    return from;
}

/* ROWS FROM (f(), g()). unnest(a, b) is short for ROWS FROM (unnest(a), unnest(b)). */
static struct sql_node *parse_functions(struct sql_parser *p)
{
    struct sql_node *calls = sql_node_new(p, SQL_NODE_ROW, p->token.position, NULL, NULL, NULL);
    bool listed = sql_accept(p, "rows from (");
    do {
        struct sql_node *call = sql_parse_primary(p);
        bool splits = call->kind == SQL_NODE_CALL && call->call == NULL && call->args.count > 1 &&
                      strcmp(call->text, "unnest") == 0;
        for (uint32_t i = 0; i < (splits ? call->args.count : 1); i++) {
            sql_node_add(p, calls,
                         splits ? sql_node_new(p, SQL_NODE_CALL, call->position, call->text,
                                               call->args.items[i], NULL)
                                : call);
        }
    } while (listed && sql_accept(p, ","));
    if (listed) {
        sql_expect(p, ")");
    }
    return calls;
}

static struct sql_from *parse_table_or_function(struct sql_parser *p)
{
    struct sql_from *from = from_new(p, SQL_FROM_TABLE);
    (void)sql_accept(p, "only");
    struct sql_parser start = *p;
    bool keyword = sql_at(p, "current_schema") || sql_at(p, "current_user") ||
                   sql_at(p, "current_date") || sql_at(p, "current_timestamp") ||
                   sql_at(p, "cast (") || sql_at(p, "rows from");
    if (!keyword) {
        from->table = sql_parse_read_table(p);
    }
    if (keyword || sql_at(p, "(")) {
        *p = start;
        from->kind = SQL_FROM_FUNCTION;
        from->function = parse_functions(p);
        from->ordinality = sql_accept(p, "with ordinality");
        sql_deepen(p, &from->depth, from->function->depth);
    }
    return from;
}

/* Whether the list of column names at the next token also gives their types. */
static bool at_column_definitions(const struct sql_parser *p)
{
    struct sql_parser ahead = *p;
    if (!sql_accept(&ahead, "(")) {
        return false;
    }
    enum sql_token_kind second = sql_peek_second(&ahead).kind;
    return second == SQL_TOKEN_WORD || second == SQL_TOKEN_QUOTED;
}

static void parse_column_definitions(struct sql_parser *p, struct sql_from *from)
{
    sql_expect(p, "(");
    do {
        sql_list_add(p->arena, &from->column_aliases, (void *)(uintptr_t)sql_parse_name(p));
        struct sql_type_name *type = sql_take(p->arena, sizeof *type);
        *type = sql_parse_type(p);
        sql_list_add(p->arena, &from->column_types, type);
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
}

static bool at_asof_join(const struct sql_parser *p)
{
    return sql_at(p, "asof join") || sql_at(p, "asof inner") || sql_at(p, "asof left") ||
           sql_at(p, "asof right") || sql_at(p, "asof full");
}

/* Parses what follows TABLESAMPLE: method (percentage) [REPEATABLE (seed)]. */
static struct sql_node *parse_sample(struct sql_parser *p)
{
    struct sql_node *sample = sql_node_new(p, SQL_NODE_CALL, p->token.position, NULL, NULL, NULL);
    sample->text = sql_parse_name(p);
    do {
        sql_expect(p, "(");
        sql_node_add(p, sample, sql_parse_expression(p));
        sql_expect(p, ")");
    } while (sample->args.count == 1 && sql_accept(p, "repeatable"));
    return sample;
}

static struct sql_from *parse_item(struct sql_parser *p)
{
    if (!sql_enter(p)) {
        return from_new(p, SQL_FROM_TABLE);
    }
    bool lateral = sql_accept(p, "lateral");
    struct sql_from *from = sql_at(p, "(") ? parse_parenthesized(p) : parse_table_or_function(p);
    from->lateral = lateral;
    if (at_asof_join(p)) {
        struct sql_asof_word *word = sql_take(p->arena, sizeof *word);
        *word = (struct sql_asof_word){p->token.position, from, NULL, p->asof_words};
        p->asof_words = word;
    } else if (sql_accept(p, "as") || sql_at_name(p)) {
        from->alias = sql_at(p, "(") ? NULL : sql_parse_name(p);
        if (from->kind == SQL_FROM_FUNCTION && at_column_definitions(p)) {
            parse_column_definitions(p, from);
        } else if (from->alias == NULL) {
            sql_syntax_error(p);
        } else if (sql_at(p, "(")) {
            from->column_aliases = sql_parse_names(p);
        }
    }
    if (from->kind == SQL_FROM_TABLE && sql_accept(p, "tablesample")) {
        from->sample = parse_sample(p);
        sql_deepen(p, &from->depth, from->sample->depth);
    }
    sql_leave(p);
    return from;
}

/* Consumes the keywords of a join, if there are any. */
static bool parse_join_kind(struct sql_parser *p, enum sql_join_kind *kind)
{
    static const char *const words[] = {[SQL_JOIN_INNER] = "inner",
                                        [SQL_JOIN_LEFT] = "left",
                                        [SQL_JOIN_RIGHT] = "right",
                                        [SQL_JOIN_FULL] = "full"};
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        if (sql_accept(p, words[i])) {
            *kind = (enum sql_join_kind)i;
            if (i != SQL_JOIN_INNER) {
                (void)sql_accept(p, "outer");
            }
            sql_expect(p, "join");
            return true;
        }
    }
    return sql_accept(p, "join");
}

static struct sql_from *join_of(struct sql_parser *p, struct sql_from *left, struct sql_from *right)
{
    struct sql_from *join = from_new(p, SQL_FROM_JOIN);
    join->position = right->position;
    join->left = left;
    join->right = right;
    sql_deepen(p, &join->depth, left->depth);
    sql_deepen(p, &join->depth, right->depth);
    return join;
}

static struct sql_from *parse_joins(struct sql_parser *p)
{
    struct sql_from *left = parse_item(p);
    for (;;) {
        enum sql_join_kind kind = SQL_JOIN_INNER;
        struct sql_asof_word *word = p->asof_words;
        bool may_be_alias = word != NULL && word->position == p->token.position;
        bool asof = at_asof_join(p) && sql_accept(p, "asof");
        bool cross = sql_accept(p, "cross join");
        bool natural = !cross && sql_accept(p, "natural");
        if (!cross && !parse_join_kind(p, &kind)) {
            if (natural) {
                sql_syntax_error(p);
            }
            return left;
        }
        bool conditional = !cross && !natural;
        if (!sql_enter(p)) {
            return left;
        }
        left = join_of(p, left, conditional ? parse_joins(p) : parse_item(p));
        sql_leave(p);
        left->join = kind;
        left->natural = natural;
        left->asof = asof;
        if (may_be_alias) {
            word->join = left;
        }
        if (conditional && sql_accept(p, "using")) {
            left->using = sql_parse_names(p);
            if (sql_at(p, "as")) {
                sql_unsupported(p, "an alias after USING");
            }
        } else if (conditional) {
            sql_expect(p, "on");
            left->on = sql_parse_expression(p);
            sql_deepen(p, &left->depth, left->on->depth);
        }
    }
}

struct sql_from *sql_parse_from(struct sql_parser *p)
{
    struct sql_from *from = parse_joins(p);
    while (sql_accept(p, ",")) {
        from = join_of(p, from, parse_joins(p));
    }
    return from;
}
