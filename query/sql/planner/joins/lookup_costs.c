/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates what it costs to look up the rows of a correlated subquery for each outer row. The unit
 * is a row of a scan. */
#include <math.h>

#include "sql/planner/joins/batched_subqueries.h"
#include "tsdb/catalog/series.h"

/* Finding a range in one series decodes about a block. */
static const double seek_cost = 2000;
/* Below both limits, a subquery is cheap however it runs. */
static const double few_runs = 16;
static const double few_rows = 1000;

static const struct table *largest_indexed_table(struct sql_program *p, struct sql_list keys)
{
    const struct table *largest = NULL;
    for (uint32_t i = 0; i < keys.count; i++) {
        const struct sql_expr *column = NULL;
        const struct sql_plan *scan = sql_trace_column(p, keys.items[i], &column);
        if (scan != NULL && sql_finds_rows_by(scan->scan.table, sql_info(p, column)->source) &&
            (largest == NULL || sql_statistics_rows(p->statistics, scan->scan.table) >
                                    sql_statistics_rows(p->statistics, largest))) {
            largest = scan->scan.table;
        }
    }
    return largest;
}

double sql_indexed_rows(struct sql_program *p, struct sql_list keys)
{
    const struct table *t = largest_indexed_table(p, keys);
    return t != NULL ? sql_statistics_rows(p->statistics, t) : 0;
}

bool sql_join_beats_lookups(struct sql_program *p, const struct sql_outer_input *outer,
                            struct sql_lookup lookup)
{
    const struct table *by_key = largest_indexed_table(p, lookup.keys);
    if (lookup.range == NULL && (lookup.keys.count == 0 || by_key != NULL)) {
        return false;
    }
    double runs = fmin(sql_estimate_rows(p, outer->estimated), outer->rows_wanted);
    struct sql_list bounded = {0};
    for (uint32_t i = 0; lookup.range != NULL && i < lookup.range->count; i++) {
        sql_list_add(p->arena, &bounded, lookup.range->bounds[i].values[1]);
    }
    const struct table *by_range = largest_indexed_table(p, bounded);
    const struct table *t = by_key != NULL ? by_key : by_range;
    if (t == NULL) {
        return runs >= few_runs || sql_estimate_rows(p, lookup.plan) >= few_rows;
    }
    double rows = sql_statistics_rows(p->statistics, t);
    double key_count = 1;
    for (uint32_t i = 0; i < lookup.keys.count; i++) {
        key_count *= sql_distinct_values(p, lookup.keys.items[i], 1);
    }
    double series = (double)series_set_total(t->series) / (by_key != NULL ? key_count : 1);
    double run_cost = (seek_cost * fmax(series, 1)) + (by_range == NULL ? rows / key_count : 0);
    /* The guess for closed ranges lies between ranges that are disjoint and that cover all rows. */
    double share = lookup.range != NULL && lookup.range->is_closed ? 1 / sqrt(runs) : 1;
    double pair_cost = lookup.skips_rows ? share * rows / key_count : 0;
    return runs >= few_runs && runs * (run_cost - pair_cost) >= rows;
}
