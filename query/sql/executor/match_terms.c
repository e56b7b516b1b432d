/* SPDX-License-Identifier: Apache-2.0 */
/* Multiplies out the ANDs and ORs of conditions. A part that is no term counts as true. */
#include "sql/executor/match_terms.h"

#include "sql/planner/joins/join_planning.h"

enum { BRANCH_COUNT_MAX = 16, CONDITION_SIZE_MAX = 1024 };

struct finder {
    struct sql_arena *arena;
    struct sql_list stored;
};

/* Returns SQL_SIDE_COUNT if no side can compute the expression by itself. */
static enum sql_match_side side_of(const struct finder *f, const struct sql_expr *e)
{
    if ((e->traits & (SQL_HAS_VOLATILE | SQL_HAS_SUBQUERY)) != 0) {
        return SQL_SIDE_COUNT;
    }
    if (!sql_reads_any(e, f->stored)) {
        return SQL_SIDE_PROBE;
    }
    bool is_stored = (e->traits & SQL_HAS_OUTER) == 0 && sql_reads_only(e, f->stored);
    return is_stored ? SQL_SIDE_STORED : SQL_SIDE_COUNT;
}

/* Recognizes =, IS NOT DISTINCT FROM, = ANY and the overlap of arrays. */
static bool read_equality(const struct finder *f, const struct sql_expr *e,
                          struct sql_match_term *term)
{
    term->nulls_match = e->kind == SQL_EXPR_NOT && sql_is_call(e->args.items[0], "is distinct");
    bool is_any = e->kind == SQL_EXPR_ANY && e->function == NULL && e->comparison == SQL_EQUAL;
    bool overlaps = sql_is_call(e, "&&");
    if (!term->nulls_match && !is_any && !overlaps && !sql_is_equality(e)) {
        return false;
    }
    struct sql_list args = term->nulls_match ? sql_expr_at(e->args, 0)->args : e->args;
    unsigned types[2];
    for (size_t i = 0; i < SQL_COUNT(types); i++) {
        const struct sql_expr *value = sql_expr_at(args, i);
        enum sql_match_side side = side_of(f, value);
        if (side == SQL_SIDE_COUNT || term->values[side] != NULL ||
            (value->traits & SQL_VARIES) == 0) {
            return false;
        }
        term->values[side] = value;
        term->is_array[side] = overlaps || (is_any && i == 1);
        types[i] = term->is_array[side] ? value->type ^ SQL_ARRAY : value->type;
    }
    return types[0] == types[1] && types[0] < SQL_INT2VECTOR;
}

static bool has_array(const struct sql_match_term *term)
{
    while (term != NULL && !term->is_array[SQL_SIDE_STORED] && !term->is_array[SQL_SIDE_PROBE]) {
        term = term->next;
    }
    return term != NULL;
}

static struct sql_list add_term(const struct finder *f, struct sql_list branches,
                                struct sql_match_term term)
{
    struct sql_list longer = {0};
    for (uint32_t i = 0; i < branches.count; i++) {
        struct sql_match_term *first = branches.items[i];
        if (!has_array(&term) || !has_array(first)) {
            first = memcpy(sql_take(f->arena, sizeof term), &term, sizeof term);
            first->next = branches.items[i];
        }
        sql_list_add(f->arena, &longer, first);
    }
    return longer;
}

/* Returns the branches for "branches AND e", or the same list if 'e' adds nothing. */
static struct sql_list narrow(const struct finder *f, struct sql_list branches,
                              const struct sql_expr *e)
{
    struct sql_match_term term = {0};
    enum sql_match_side side = side_of(f, e);
    if (side != SQL_SIDE_COUNT) {
        term.values[side] = e;
        return sql_may_fail(e) ? branches : add_term(f, branches, term);
    }
    if (e->kind == SQL_EXPR_AND) {
        for (uint32_t i = 0; i < e->args.count; i++) {
            branches = narrow(f, branches, e->args.items[i]);
        }
        return branches;
    }
    if (e->kind != SQL_EXPR_OR) {
        return read_equality(f, e, &term) ? add_term(f, branches, term) : branches;
    }
    struct sql_list all = {0};
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_list some = narrow(f, branches, e->args.items[i]);
        if (some.items == branches.items || all.count + some.count > BRANCH_COUNT_MAX) {
            return branches;
        }
        sql_list_extend(f->arena, &all, some);
    }
    return all;
}

struct sql_list sql_match_branches(struct sql_arena *a, struct sql_list conditions,
                                   struct sql_list stored)
{
    struct finder f = {a, stored};
    struct sql_list branches = {0};
    sql_list_add(a, &branches, NULL);
    for (uint32_t i = 0; i < conditions.count; i++) {
        if (sql_expr_at(conditions, i)->size <= CONDITION_SIZE_MAX) {
            branches = narrow(&f, branches, conditions.items[i]);
        }
    }
    for (uint32_t i = 0; i < branches.count; i++) {
        for (const struct sql_match_term *t = branches.items[i]; t != NULL; t = t->next) {
            if (t->values[SQL_SIDE_STORED] != NULL && t->values[SQL_SIDE_PROBE] != NULL) {
                return branches;
            }
        }
    }
    return (struct sql_list){0};
}
