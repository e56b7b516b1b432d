/* SPDX-License-Identifier: Apache-2.0 */
/* Hands on the rows of a paced node only as they are needed (planner/effects.h).
 *
 * Each pull tells an operator how many rows its reader is sure to take. In the other direction, an
 * operator tells how many rows are sure to follow. A call with effects that is certain by both
 * counts may be prepared early, as nextval() does to draw many values at once. */
#include "sql/executor/executor.h"

/* A count this high means "all rows", because a reader may count down from SIZE_MAX. */
#define ALL_ROWS_MIN (SIZE_MAX / 4)

size_t sql_wanted_of_input(const struct sql_operator *op)
{
    enum sql_plan_kind kind = op->plan->kind;
    if (kind == SQL_PLAN_SORT || kind == SQL_PLAN_AGGREGATE) {
        return SIZE_MAX;
    }
    bool adds_no_rows = kind == SQL_PLAN_PROJECT || kind == SQL_PLAN_FILTER ||
                        kind == SQL_PLAN_DISTINCT || kind == SQL_PLAN_APPEND ||
                        kind == SQL_PLAN_WITH || kind == SQL_PLAN_SHARED;
    return adds_no_rows || op->wanted >= ALL_ROWS_MIN ? op->wanted : 1;
}

void sql_hold_rows(struct sql_operator *op, size_t count)
{
    struct sql_list columns = op->plan->columns;
    struct sql_held_rows *h = &op->held;
    if (h->vectors == NULL) {
        h->vectors = sql_new(&op->arena, columns.count, sizeof *h->vectors);
    }
    for (uint32_t i = 0; i < columns.count; i++) {
        h->vectors[i] = op->run->columns[sql_expr_at(columns, i)->id];
    }
    h->first = 0;
    h->count = count;
}

size_t sql_release_rows(struct sql_operator *op)
{
    struct sql_held_rows *h = &op->held;
    size_t count = op->run->program->goes_by_row || op->wanted == 0 ? 1 : op->wanted;
    if (count > h->count) {
        count = h->count;
    }
    sql_emit_selected(op, op->plan->columns, h->vectors, NULL, h->first + h->count);
    sql_skip_rows(op, op->plan->columns, h->first);
    h->first += count;
    h->count -= count;
    return count;
}

/* Sets 'calls_ahead' for the calls with side effects in 'e'. Descends only through calls and
 * comparisons, because other expressions may skip an argument for some rows. */
static void announce(struct sql_run *run, const struct sql_expr *e, size_t count)
{
    if ((e->traits & SQL_HAS_EFFECT) == 0 ||
        (e->kind != SQL_EXPR_CALL && e->kind != SQL_EXPR_COMPARE)) {
        return;
    }
    unsigned traits = 0;
    for (uint32_t i = 0; i < e->args.count; i++) {
        traits |= sql_expr_at(e->args, i)->traits;
        announce(run, e->args.items[i], count);
    }
    if ((traits & (SQL_VARIES_BY_ROW | SQL_HAS_OBSERVER)) == 0) {
        run->states[e->id].site.calls_ahead = count;
    }
}

void sql_announce_calls(struct sql_operator *op, size_t count)
{
    op->rows_ahead = op->left->rows_ahead + op->left->held.count;
    size_t wanted = op->wanted > count ? op->wanted - count : 0;
    size_t certain = sql_batch_size(wanted < op->rows_ahead ? wanted : op->rows_ahead);
    for (uint32_t i = 0; i < op->plan->values.count; i++) {
        announce(op->run, op->plan->values.items[i], certain);
    }
}
