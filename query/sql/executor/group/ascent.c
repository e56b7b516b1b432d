/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether a key of a grouping ascends in its input, by reading that input in advance.
 * A table that was filled in the order of an id or a time has such a key. */
#include "sql/executor/group/groups.h"
#include "sql/types/sql_loops.h"

/* Most rows per key, on average, for an ascending key to be useful. */
enum { CLUSTER_ROWS_MAX = SQL_LIMIT_BATCH_ROWS / 4 };

/* Whether reading the input twice gives the same rows. A filter on a join's keys does not, because
 * it may let any row pass. */
static bool is_repeatable(const struct sql_plan *plan)
{
    while ((plan->kind == SQL_PLAN_FILTER && plan->key_filters.count == 0) ||
           plan->kind == SQL_PLAN_PROJECT) {
        plan = plan->left;
    }
    return plan->kind == SQL_PLAN_SCAN && plan->scan.rollup.states == NULL &&
           plan->scan.aggregates.count + plan->scan.key_filters.count == 0;
}

size_t sql_ascent_key(const struct sql_operator *op)
{
    const struct sql_plan *plan = op->plan;
    const struct sql_program *p = op->run->program;
    if (p->is_volatile || p->has_effects || !is_repeatable(plan->left)) {
        return SIZE_MAX;
    }
    for (uint32_t i = 0; i < plan->values.count; i++) {
        const struct sql_expr *key = plan->values.items[i];
        if (key->kind == SQL_EXPR_COLUMN && sql_type_storage(key->type) == SQL_AS_INTEGER) {
            return i;
        }
    }
    return SIZE_MAX;
}

void sql_ascent_extend(struct sql_ascent *a, const struct sql_ascent *next)
{
    if (a->row_count == 0) {
        *a = *next;
        return;
    }
    a->is_broken |= next->is_broken || next->first < a->last;
    a->key_count += next->key_count - (next->first == a->last ? 1 : 0);
    a->row_count += next->row_count;
    a->last = next->last;
}

void sql_ascent_add(struct sql_ascent *a, struct sql_vector keys, size_t count)
{
    const union sql_value *v = keys.values;
    bool has_null = keys.nulls != NULL && memchr(keys.nulls, 1, count) != NULL;
    sql_ascent_extend(a, &(struct sql_ascent){.is_broken = has_null || sql_loop_falls(v, count),
                                              .first = v[0].integer,
                                              .last = v[count - 1].integer,
                                              .key_count = 1 + sql_loop_count_changes(v, count),
                                              .row_count = count});
}

bool sql_ascent_is_useful(const struct sql_ascent *a)
{
    return !a->is_broken && a->row_count / CLUSTER_ROWS_MAX <= a->key_count;
}
