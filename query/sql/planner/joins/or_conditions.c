/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the keys of joins and the filters of scans that an OR hides.
 *
 *   (k AND a) OR (k AND b)           ──►   k AND (a OR b)
 *   (x1 AND y1) OR (x2 AND y2)       ──►   also x1 OR x2, for the table that these read
 *
 * A condition that may fail stays in its branch, where other conditions may protect it from the
 * error. */
#include "base/fast_path.h"
#include "sql/planner/joins/join_planning.h"

enum { BRANCH_SIZE_MAX = 1024 }; /* nodes of an expression */

static void split_branches(struct sql_program *p, struct sql_expr *e, struct sql_list *out)
{
    if (e->kind != SQL_EXPR_OR) {
        struct sql_list *conjuncts = sql_new(p->arena, 1, sizeof *conjuncts);
        sql_split_conjuncts(p, e, conjuncts);
        sql_list_add(p->arena, out, conjuncts);
        return;
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        split_branches(p, e->args.items[i], out);
    }
}

static bool can_leave(const struct sql_expr *e)
{
    return (e->traits & SQL_HAS_SUBQUERY) == 0 && e->size <= BRANCH_SIZE_MAX && !sql_may_fail(e);
}

/* Whether 'list' contains 'e', treating a = b and b = a as the same. */
static bool has_condition(struct sql_list list, const struct sql_expr *e)
{
    for (uint32_t i = 0; i < list.count; i++) {
        const struct sql_expr *other = list.items[i];
        if (sql_expr_equal(other, e) || (sql_is_equality(e) && sql_is_equality(other) &&
                                         sql_expr_equal(e->args.items[0], other->args.items[1]) &&
                                         sql_expr_equal(e->args.items[1], other->args.items[0]))) {
            return true;
        }
    }
    return false;
}

static struct sql_list common_conditions(struct sql_program *p, struct sql_list branches)
{
    struct sql_list common = {0};
    if (branches.count == 0) {
        return common;
    }
    const struct sql_list *first = branches.items[0];
    for (uint32_t i = 0; i < first->count; i++) {
        bool is_common = can_leave(first->items[i]);
        for (uint32_t j = 1; j < branches.count && is_common; j++) {
            is_common = has_condition(*(struct sql_list *)branches.items[j], first->items[i]);
        }
        if (is_common) {
            sql_list_add(p->arena, &common, first->items[i]);
        }
    }
    return common;
}

static void factor(struct sql_program *p, struct sql_expr *e, struct sql_list *out)
{
    struct sql_list branches = {0};
    split_branches(p, e, &branches);
    struct sql_list common = common_conditions(p, branches);
    if (common.count == 0 || !fast_path_take(FAST_PATH_OR_CONDITIONS)) {
        sql_list_add(p->arena, out, e);
        return;
    }
    sql_list_extend(p->arena, out, common);
    struct sql_list rests = {0};
    for (uint32_t i = 0; i < branches.count; i++) {
        const struct sql_list *branch = branches.items[i];
        struct sql_list rest = {0};
        for (uint32_t j = 0; j < branch->count; j++) {
            if (!has_condition(common, branch->items[j])) {
                sql_list_add(p->arena, &rest, branch->items[j]);
            }
        }
        if (rest.count == 0) {
            return; /* this branch has only common conjuncts, so the remaining OR is always true */
        }
        sql_list_add(p->arena, &rests, sql_connect(p, SQL_EXPR_AND, rest));
    }
    sql_list_add(p->arena, out, sql_connect(p, SQL_EXPR_OR, rests));
}

struct sql_list sql_factor_conditions(struct sql_program *p, struct sql_list conditions)
{
    struct sql_list factored = {0};
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        if (e->kind == SQL_EXPR_OR && !sql_is_unstable(p, e)) {
            factor(p, e, &factored);
        } else {
            sql_list_add(p->arena, &factored, e);
        }
    }
    return factored;
}

struct sql_expr *sql_implied_condition(struct sql_program *p, const struct sql_expr *e,
                                       struct sql_list columns)
{
    if (e->kind != SQL_EXPR_AND && e->kind != SQL_EXPR_OR) {
        bool is_own = (e->traits & SQL_HAS_COLUMN) != 0 && sql_reads_only(e, columns);
        return is_own && can_leave(e) ? (struct sql_expr *)(uintptr_t)e : NULL;
    }
    struct sql_list parts = {0};
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *part = sql_implied_condition(p, e->args.items[i], columns);
        if (part != NULL) {
            sql_list_add(p->arena, &parts, part);
        } else if (e->kind == SQL_EXPR_OR) {
            return NULL;
        }
    }
    return parts.count > 0 && fast_path_take(FAST_PATH_OR_CONDITIONS)
               ? sql_connect(p, e->kind, parts)
               : NULL;
}
