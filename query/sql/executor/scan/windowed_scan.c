/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a scan needs windows, and runs its inner operators. */
#include "sql/executor/scan/windowed_scan.h"

#include "base/mem.h"
#include "sql/core/sql_guard.h"
#include "tsdb/query/series_windows.h"

struct sql_scan_windows {
    struct series_windows series; /* zeroed if 'inner' is a sort */
    struct tsdb_query query;
    struct sql_operator *inner;
};

static struct sql_windowed_scan *state_of(struct sql_operator *op)
{
    return (struct sql_windowed_scan *)(op + 1);
}

static bool is_ordered(const struct sql_plan *scan)
{
    return scan->order.count > 0 || scan->scan.time_order != 0;
}

/* --- a sort in place of the scan's order --- */

static void add_columns(struct sql_arena *a, struct sql_list *columns, struct sql_expr *e)
{
    if (e->kind == SQL_EXPR_COLUMN && sql_expr_find(*columns, e) == SIZE_MAX) {
        sql_list_add(a, columns, e);
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        add_columns(a, columns, e->args.items[i]);
    }
}

static void add_key(struct sql_arena *a, struct sql_plan *sort, struct sql_sort_key *key)
{
    sql_list_add(a, &sort->order, key);
    add_columns(a, &sort->left->columns, key->value);
}

static const struct sql_plan *make_sort(struct sql_arena *a, const struct sql_plan *scan)
{
    struct sql_plan *input = memcpy(sql_take(a, sizeof *scan), scan, sizeof *scan);
    input->order = (struct sql_list){0};
    input->scan.time_order = 0;
    input->scan.leading_keys = 0;
    input->limit = NULL;
    input->offset = NULL;
    input->is_paced = false;
    input->columns = (struct sql_list){0};
    sql_list_extend(a, &input->columns, scan->columns);

    struct sql_plan *sort = sql_take(a, sizeof *sort);
    struct sql_sort_key *time = sql_take(a, sizeof *time);
    *sort = (struct sql_plan){
        .kind = SQL_PLAN_SORT, .id = scan->id, .left = input, .columns = scan->columns};
    *time = (struct sql_sort_key){.value = scan->defined.items[0],
                                  .descending = scan->scan.time_order < 0};
    for (uint32_t i = 0; i <= scan->order.count; i++) {
        if (scan->scan.time_order != 0 && i == scan->scan.leading_keys) {
            add_key(a, sort, time);
        }
        if (i < scan->order.count) {
            add_key(a, sort, scan->order.items[i]);
        }
    }
    return sort;
}

/* --- the decision --- */

static bool may_need_windows(const struct sql_operator *op, const struct tsdb_view *v,
                             const struct table *t, const struct tsdb_query *query)
{
    const struct sql_state_read *states = op->plan->scan.rollup.states;
    if (v->loaded == NULL || query->series != NULL || (states != NULL && states->task != NULL) ||
        series_set_ended(view_series_set(v, t)) == NULL) {
        return false;
    }
    return op->run->target != NULL ||
           !view_can_load(v, t, query->from, query->has_until ? query->until : INT64_MAX);
}

static void open_inner(struct sql_operator *op, const struct sql_plan *plan)
{
    state_of(op)->windows->inner = sql_operator_open(op->run, plan);
    op->run->counts[plan->id].loops--;
}

/* Returns whether the operator delegates. The scan itself reports a query that is not valid. */
static bool open_windows(struct sql_operator *op, const struct tsdb_view *v,
                         const struct tsdb_query *query)
{
    struct sql_scan_windows *w = mem_zalloc(sizeof *w);
    struct err e;
    state_of(op)->windows = w;
    w->query = *query;
    w->query.tag_filter_count = 0; /* the series of a window have passed them */
    bool was_paused = sql_guard_pause();
    bool delegates = series_windows_init(&w->series, v, query, &e) == ERR_OK &&
                     series_windows_read_files(&w->series) &&
                     !(is_ordered(op->plan) && series_windows_fit(&w->series));
    sql_guard_resume(was_paused);
    if (!delegates) {
        sql_windowed_scan_close(op);
    } else if (is_ordered(op->plan)) {
        series_windows_deinit(&w->series);
        open_inner(op, make_sort(&op->arena, op->plan));
    }
    return delegates;
}

bool sql_windowed_scan_begin(struct sql_operator *op, struct tsdb_query *query)
{
    if (state_of(op)->given != NULL) {
        *query = *state_of(op)->given;
        return true;
    }
    const struct table *t = op->plan->scan.table;
    const struct tsdb_view *v = view_of_table(op->run->view, &t);
    return sql_scan_filters(op, query) &&
           !(may_need_windows(op, v, t, query) && open_windows(op, v, query));
}

/* --- reading --- */

bool sql_next_window(struct sql_context *c, struct series_windows *w)
{
    if (!w->has_more || !sql_continue(c)) {
        return false;
    }
    struct err e;
    bool was_paused = sql_guard_pause();
    bool ok = series_windows_next(w, &e) == ERR_OK || sql_fail_with(c, &e);
    sql_guard_resume(was_paused);
    return ok;
}

/* The inner operators have the id of the scan, which counts its own rows and time. */
static size_t pull_inner(struct sql_operator *op, struct sql_operator *inner)
{
    struct sql_counts *counts = &op->run->counts[op->plan->id];
    const struct sql_counts before = *counts;
    inner->wanted = op->wanted;
    size_t count = sql_pull(inner);
    counts->rows = before.rows;
    counts->loops = before.loops;
    counts->elapsed_us = before.elapsed_us;
    return count;
}

size_t sql_windowed_scan_next(struct sql_operator *op)
{
    struct sql_scan_windows *w = state_of(op)->windows;
    for (;;) {
        size_t count = w->inner != NULL ? pull_inner(op, w->inner) : 0;
        if (count > 0) {
            return count;
        }
        sql_operator_close(w->inner);
        w->inner = NULL;
        if (!sql_next_window(op->run->context, &w->series)) {
            return 0;
        }
        w->query.series = w->series.list.items;
        w->query.series_count = w->series.list.count;
        open_inner(op, op->plan);
        state_of(w->inner)->given = &w->query;
    }
}

void sql_windowed_scan_close(struct sql_operator *op)
{
    struct sql_scan_windows *w = state_of(op)->windows;
    if (w != NULL) {
        sql_operator_close(w->inner);
        series_windows_deinit(&w->series);
        mem_free(w);
        state_of(op)->windows = NULL;
    }
}
