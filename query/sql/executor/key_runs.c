/* SPDX-License-Identifier: Apache-2.0 */
/* Divides a batch into runs of adjacent rows for which some expressions have the same values.
 *
 * It compares the columns that the expressions read, and does not evaluate them. A scan returns
 * long runs of one series and one bucket of time, so a key is computed and hashed once for each. */
#include "base/fast_path.h"
#include "sql/executor/executor.h"
#include "sql/planner/push_down.h"
#include "sql/types/sql_loops.h"

static void add_inputs(struct sql_run_finder *f, struct sql_arena *a, struct sql_expr *e)
{
    f->every_row |= (e->traits & SQL_HAS_VOLATILE) != 0;
    if (e->kind == SQL_EXPR_COLUMN && sql_expr_find(f->inputs, e) == SIZE_MAX) {
        sql_list_add(a, &f->inputs, e);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_COLUMN) != 0; i++) {
        add_inputs(f, a, e->args.items[i]);
    }
}

void sql_run_finder_init(struct sql_run_finder *f, struct sql_operator *op, struct sql_list keys,
                         struct sql_list buckets)
{
    *f = (struct sql_run_finder){.op = op, .buckets = buckets};
    f->every_row = keys.count > 0 && !fast_path_take(FAST_PATH_KEY_RUNS);
    for (uint32_t i = 0; i < keys.count; i++) {
        add_inputs(f, &op->arena, keys.items[i]);
    }
    f->time = buckets.count > 0 ? sql_bucket_shape_of(buckets.items[0]).time : NULL;
}

static void find_spans(struct sql_grain grain, const union sql_value *times, size_t count,
                       uint8_t *starts)
{
    int64_t limit = SQL_TIME_EXACT - grain.width;
    for (size_t row = 0; row < count;) {
        int64_t time = times[row].integer;
        uint64_t start = (uint64_t)time;
        uint64_t width = 1;
        if (time > -limit && time < limit && time >= grain.since) {
            int64_t offset = (time - grain.origin) % grain.width;
            start -= (uint64_t)(offset < 0 ? offset + grain.width : offset);
            width = (uint64_t)grain.width;
        }
        starts[row++] = 1;
        while (row < count && (uint64_t)times[row].integer - start < width) {
            row++;
        }
    }
}

struct sql_runs sql_find_runs(struct sql_run_finder *f, size_t count)
{
    struct sql_operator *op = f->op;
    uint8_t *starts = memset(sql_take(&op->scratch, count), f->every_row, count);
    if (f->time != NULL && f->grain.width == 0) {
        f->grain = sql_grain_of(op, f->buckets);
    }
    for (uint32_t i = 0; i < f->inputs.count; i++) {
        const struct sql_expr *column = f->inputs.items[i];
        struct sql_vector v = op->run->columns[column->id];
        if (f->time != NULL && column->id == f->time->id && f->grain.width > 1) {
            find_spans(f->grain, v.values, count, starts);
        } else if (memcmp(v.values, v.values + 1, (count - 1) * sizeof *v.values) != 0) {
            sql_loop_mark_changes((struct sql_vector){v.values, NULL}, count, starts);
        }
        for (size_t row = 1; v.nulls != NULL && row < count; row++) {
            starts[row] |= v.nulls[row] != v.nulls[row - 1];
        }
    }
    starts[0] = 1;
    struct sql_runs runs = {sql_take(&op->scratch, (count + 1) * sizeof *runs.starts), 0};
    runs.count = sql_loop_select_marked(starts, count, runs.starts);
    runs.starts[runs.count] = (uint32_t)count;
    return runs;
}
