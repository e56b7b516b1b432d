/* SPDX-License-Identifier: Apache-2.0 */
/* A lateral join repeats all of its right input. If that is a join of which only one side needs
 * the arguments, the other side is joined afterwards and runs once:
 *
 *   a, b JOIN LATERAL f(a) ON c   ──►   (a, LATERAL f(a)) JOIN b ON c */
#include "base/fast_path.h"
#include "sql/planner/push_down.h"

static bool reads_slots(struct sql_plan *plan)
{
    if (plan == NULL) {
        return false;
    }
    return (sql_plan_traits(plan) & SQL_HAS_OUTER) != 0 || reads_slots(plan->left) ||
           reads_slots(plan->right) ||
           (plan->kind == SQL_PLAN_WITH && reads_slots(plan->shared->plan));
}

struct sql_plan *sql_lift_from_lateral(struct sql_program *p, struct sql_plan *join)
{
    const struct sql_plan *inner = join->right;
    if (join->correlation.slots.count == 0 || join->correlation.is_volatile ||
        join->shared != NULL || join->join != SQL_JOIN_INNER || inner->kind != SQL_PLAN_JOIN ||
        inner->join >= SQL_JOIN_RIGHT || inner->correlation.slots.count > 0 ||
        inner->merge.is_used || inner->is_subquery) {
        return NULL;
    }
    /* The conditions of the nested join cannot refer to the left input of the enclosing lateral
     * join. */
    bool lifts_right = !reads_slots(inner->right);
    if ((!lifts_right && (inner->join != SQL_JOIN_INNER || reads_slots(inner->left))) ||
        !fast_path_take(FAST_PATH_LATERAL_LIFTS)) {
        return NULL;
    }
    struct sql_plan *lateral =
        sql_plan_new(p, SQL_PLAN_JOIN, join->left, lifts_right ? inner->left : inner->right);
    lateral->correlation = join->correlation;
    struct sql_plan *lifted =
        sql_plan_new(p, SQL_PLAN_JOIN, lateral, lifts_right ? inner->right : inner->left);
    lifted->join = inner->join;
    lifted->conditions = inner->conditions;
    return sql_plan_filter(p, lifted, join->conditions);
}
