/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the storage engine for an unordered scan (struct sql_unordered), and tests the early columns
 * of its batches, so that it reads the others only for the rows that pass. */
#include "base/fast_path.h"
#include "sql/executor/scan/scans.h"

enum {
    /* The filter above tests the rows again, which pays only if at most one in so many passes. */
    PASSING_SHARE = 8,
    UNTESTED_BATCHES = 15,
};

static bool mention_column(struct sql_list expressions, const struct sql_expr *column)
{
    for (uint32_t i = 0; i < expressions.count; i++) {
        const struct sql_expr *e = expressions.items[i];
        if (e->kind == SQL_EXPR_COLUMN ? e->id == column->id : mention_column(e->args, column)) {
            return true;
        }
    }
    return false;
}

struct sql_list sql_early_columns(struct sql_operator *op)
{
    struct sql_list early = {0};
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        if (mention_column(op->plan->scan.unordered.conditions, op->plan->columns.items[i])) {
            sql_list_add(&op->arena, &early, op->plan->columns.items[i]);
        }
    }
    return early;
}

/* A null or a negative count gives too many rows, and is left to the sort. */
static size_t count_of_bound(struct sql_operator *op, const struct sql_expr *e)
{
    struct sql_datum count = e != NULL ? sql_eval_single(op, e) : (struct sql_datum){0};
    return !count.null && (uint64_t)count.value.integer <= QUERY_TOP_COUNT_MAX
               ? (size_t)count.value.integer
               : QUERY_TOP_COUNT_MAX + 1;
}

static struct query_top top_of_scan(struct sql_operator *op, const size_t *places)
{
    const struct sql_scan *scan = &op->plan->scan;
    const struct sql_plan *sort = scan->unordered.sort;
    if (sort == NULL) {
        return (struct query_top){.count = scan->newest && scan->newest_of_all ? 1 : 0,
                                  .is_descending = true};
    }
    size_t count = count_of_bound(op, sort->limit) + count_of_bound(op, sort->offset);
    return (struct query_top){.count = count <= QUERY_TOP_COUNT_MAX ? count : 0,
                              .column = places[scan->unordered.sort_source],
                              .is_descending =
                                  ((const struct sql_sort_key *)sort->order.items[0])->descending};
}

void sql_request_any_order(struct sql_operator *op, const size_t *places, size_t early_count,
                           struct tsdb_query *query)
{
    const struct sql_scan *scan = &op->plan->scan;
    if (!scan->unordered.is_allowed || query->reads_history) {
        return;
    }
    struct query_unordered *u = sql_take(&op->arena, sizeof *u);
    *u = (struct query_unordered){.top = top_of_scan(op, places), .ignores_tags = true};
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        size_t source = sql_info(op->run->program, op->plan->columns.items[i])->source;
        u->ignores_tags &= source < scan->table->column_count || source == SIZE_MAX;
    }
    if (scan->unordered.conditions.count > 0 && scan->aggregates.count == 0 &&
        (u->top.count > 0 ||
         (early_count < query->column_count && fast_path_take(FAST_PATH_LATE_COLUMNS)))) {
        u->early_count = early_count;
    }
    query->unordered = u;
}

void sql_test_early_columns(struct sql_reader *r, struct sql_early_test *test, const size_t *places)
{
    struct sql_operator *op = r->op;
    const struct sql_scan *scan = &op->plan->scan;
    size_t row_count = r->batch->row_count;
    CHECK(r->first == 0);
    CHECK(row_count <= LIMIT_BLOCK_ROWS_MAX);
    /* The bound of a sort may count only rows that pass. */
    if (test->untested_count > 0 && scan->unordered.sort == NULL) {
        test->untested_count--;
        sql_reader_complete(r, NULL, row_count);
        return;
    }
    uint16_t kept[LIMIT_BLOCK_ROWS_MAX];
    size_t count = 0;
    do {
        for (uint32_t i = 0; i < test->columns.count; i++) {
            sql_reader_emit_field(r, test->columns.items[i], places);
        }
        struct sql_selection s = sql_eval_conditions(op, scan->unordered.conditions, r->count);
        for (size_t i = 0; i < s.count; i++) {
            kept[count++] = (uint16_t)(r->first + (s.rows != NULL ? s.rows[i] : i));
        }
        sql_arena_reset(&op->scratch);
    } while (r->first + r->count < row_count && !sql_failed(op->run->context) &&
             sql_reader_next(r) > 0);
    test->untested_count = count > row_count / PASSING_SHARE ? UNTESTED_BATCHES : 0;
    sql_reader_complete(r, kept, sql_failed(op->run->context) ? 0 : count);
}
