/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves the ambiguity of "t asof JOIN u". ASOF is not a reserved word, so PostgreSQL reads it as
 * an alias of t, while our parser first reads an ASOF join. This file turns the word into an alias
 * if a qualifier "asof." would then refer to t.
 *
 * A tree "uses" the qualifier if it contains an "asof." that refers to none of its own tables. */
#include "sql/parser/grammar.h"

static bool node_uses(const struct sql_node *node);
static bool query_uses(const struct sql_select *s);

static bool is_asof(const char *name)
{
    return name != NULL && strcmp(name, "asof") == 0;
}

/* Whether 'from' exposes a table or alias named "asof". */
static bool defines(const struct sql_from *from)
{
    if (from == NULL || from->alias != NULL) {
        return from != NULL && is_asof(from->alias);
    }
    return from->kind == SQL_FROM_JOIN ? defines(from->left) || defines(from->right)
                                       : is_asof(from->table.name);
}

static bool nodes_use(struct sql_list nodes)
{
    bool uses = false;
    for (uint32_t i = 0; i < nodes.count && !uses; i++) {
        uses = node_uses(nodes.items[i]);
    }
    return uses;
}

static bool order_uses(struct sql_list order)
{
    bool uses = false;
    for (uint32_t i = 0; i < order.count && !uses; i++) {
        uses = node_uses(((const struct sql_order *)order.items[i])->value);
    }
    return uses;
}

static bool window_uses(const struct sql_window *w)
{
    return w != NULL && (nodes_use(w->partition) || order_uses(w->order) ||
                         node_uses(w->offsets[0]) || node_uses(w->offsets[1]));
}

static bool node_uses(const struct sql_node *node)
{
    if (node == NULL) {
        return false;
    }
    enum sql_node_kind kind = node->kind;
    if (kind == SQL_NODE_NAME || kind == SQL_NODE_STAR) {
        return node->args.count == (kind == SQL_NODE_NAME ? 2U : 1U) &&
               is_asof(node->args.items[0]);
    }
    if (nodes_use(node->args)) {
        return true;
    }
    if (kind == SQL_NODE_CALL && node->call != NULL) {
        return order_uses(node->call->order) || node_uses(node->call->filter) ||
               window_uses(node->call->over);
    }
    return (kind == SQL_NODE_QUANTIFIED || kind == SQL_NODE_ARRAY || kind == SQL_NODE_SUBQUERY ||
            kind == SQL_NODE_EXISTS) &&
           query_uses(node->select);
}

/* Selects the parts of a FROM item that from_uses() searches. */
struct parts {
    bool lateral; /* functions and LATERAL subqueries, which see the items before them */
    bool others;
};

static bool from_uses(const struct sql_from *from, struct parts parts)
{
    if (from->kind == SQL_FROM_FUNCTION) {
        return parts.lateral && node_uses(from->function);
    }
    if (from->kind != SQL_FROM_JOIN) {
        return (from->lateral ? parts.lateral : parts.others) &&
               (query_uses(from->select) || node_uses(from->sample));
    }
    bool is_left = defines(from->left);
    return from_uses(from->left, parts) ||
           from_uses(from->right, (struct parts){parts.lateral && !is_left, parts.others}) ||
           (parts.others && !is_left && !defines(from->right) && node_uses(from->on));
}

/* Whether the qualifier "asof." occurs in a clause that can refer to the tables of FROM. */
static bool clauses_use(const struct sql_select *s)
{
    bool uses = nodes_use(s->distinct_on) || node_uses(s->where) || nodes_use(s->group) ||
                node_uses(s->having) || nodes_use(s->rows) || order_uses(s->order) ||
                node_uses(s->limit) || node_uses(s->offset);
    for (uint32_t i = 0; i < s->targets.count && !uses; i++) {
        uses = node_uses(((const struct sql_target *)s->targets.items[i])->value);
    }
    for (uint32_t i = 0; i < s->windows.count && !uses; i++) {
        uses = window_uses(s->windows.items[i]);
    }
    return uses;
}

static bool query_uses(const struct sql_select *s)
{
    if (s == NULL) {
        return false;
    }
    bool uses = query_uses(s->left) || query_uses(s->right) ||
                (s->from != NULL && from_uses(s->from, (struct parts){true, true})) ||
                (!defines(s->from) && clauses_use(s));
    for (uint32_t i = 0; i < s->with.count && !uses; i++) {
        uses = query_uses(((const struct sql_with *)s->with.items[i])->select);
    }
    return uses;
}

/* The visibility that an item's alias "asof" would have within a subtree of FROM. */
enum reach { ABSENT, HIDDEN, VISIBLE, USED };

static enum reach reach_of(const struct sql_from *from, const struct sql_from *item)
{
    if (from == item || from->kind != SQL_FROM_JOIN) {
        return from == item ? VISIBLE : ABSENT;
    }
    enum reach left = reach_of(from->left, item);
    enum reach reach = left != ABSENT ? left : reach_of(from->right, item);
    if (reach != VISIBLE) {
        return reach;
    }
    if (defines(left == VISIBLE ? from->right : from->left)) {
        return HIDDEN; /* the other input of the join already has a table named "asof" */
    }
    if (node_uses(from->on) ||
        (left == VISIBLE && from_uses(from->right, (struct parts){.lateral = true}))) {
        return USED;
    }
    return from->alias != NULL ? HIDDEN : VISIBLE;
}

void sql_settle_asof(struct sql_parser *p, const struct sql_select *s)
{
    for (const struct sql_asof_word *w = p->asof_words;
         w != NULL && w->position > s->position && s->from != NULL &&
         sql_continue(p->arena->context);
         w = w->previous) {
        enum reach reach = w->item->alias == NULL ? reach_of(s->from, w->item) : ABSENT;
        if (reach == USED || (reach == VISIBLE && clauses_use(s))) {
            w->item->alias = "asof";
            w->join->asof = false;
            p->has_asof_alias |= w->join->join == SQL_JOIN_INNER || w->join->join == SQL_JOIN_LEFT;
        }
    }
}
