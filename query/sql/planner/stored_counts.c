/* SPDX-License-Identifier: Apache-2.0 */
/* Looks for the count of a column in a materialized view or in history. */
#include "sql/planner/stored_counts.h"

#include "tsdb/catalog/history.h"

bool sql_view_stores_count(const struct table *view, uint32_t column_id)
{
    const struct rollup_measure count = {.function = MEASURE_COUNT, .column_id = column_id};
    return rollup_find_word(&view->declared.rollup, &count) != 0;
}

/* History can then count only the column that is tested. */
static bool tests_values(const struct sql_scan *scan)
{
    for (uint32_t i = 0; i < scan->pushed.count; i++) {
        const struct sql_pushed *test = scan->pushed.items[i];
        if (test->source > 0 && test->source < scan->table->column_count) {
            return true;
        }
    }
    return false;
}

bool sql_reads_stored_count(struct sql_program *p, const struct sql_scan *scan,
                            const struct sql_expr *e)
{
    size_t place = e->kind == SQL_EXPR_COLUMN ? sql_info(p, e)->source : 0;
    if (place == 0) {
        return false;
    }
    uint32_t id = scan->table->columns[place].id;
    if (scan->rollup.view != NULL) {
        return sql_view_stores_count(scan->rollup.view, id);
    }
    const struct table *levels[ROLLUP_LEVELS_MAX];
    return sql_may_read_history(scan) && !tests_values(scan) &&
           history_levels_of(p->arena->context->catalog, scan->table, levels) > 0 &&
           sql_view_stores_count(levels[0], id);
}
