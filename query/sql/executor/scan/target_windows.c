/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the scans of a statement's target in its plan, and gives them one window of series. */
#include "sql/executor/scan/target_windows.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/scan/windowed_scan.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/query/series_windows.h"

/* A table whose buckets a view has stored is read by two scans. */
enum { SCANS_MAX = 2 };

struct sql_target_windows {
    const struct tsdb_view *view;
    const struct table *table;
    const struct sql_plan *scans[SCANS_MAX];
    size_t scan_count;
    bool has_ended; /* result rows may name ended series */
    bool has_join;
    bool has_begun;
    bool repeats; /* the query runs once for each of 'windows' */
    struct series_windows windows;
    struct index_map by_key; /* the series of a window other than the first */
    struct ended_scan lookup;
};

static void find_scans(struct sql_target_windows *t, const struct sql_plan *plan)
{
    for (; plan != NULL; plan = plan->left) {
        t->has_join |= plan->right != NULL && plan->kind != SQL_PLAN_APPEND;
        if (plan->scan.table != NULL && plan->scan.table->id == t->table->id &&
            t->scan_count++ < SCANS_MAX) {
            t->scans[t->scan_count - 1] = plan;
        }
        find_scans(t, plan->right);
    }
}

struct sql_target_windows *sql_target_windows_open(const struct sql_program *program,
                                                   const struct tsdb_view *view,
                                                   const struct table *table, bool is_by_series)
{
    if (view == NULL || view->loaded == NULL) {
        return NULL;
    }
    struct sql_target_windows *t = mem_zalloc(sizeof *t);
    t->view = view;
    t->table = table;
    if (is_by_series && !table_is_temporary(table) &&
        series_set_ended(view_series_set(view, table)) != NULL) {
        t->has_ended = true;
        ended_scan_init(&t->lookup, view, table, series_all());
        find_scans(t, program->root);
        t->repeats = !program->is_volatile && !program->locks_rows && !t->has_join &&
                     program->subquery_count == 0 && t->scan_count <= SCANS_MAX;
    }
    return t;
}

/* Makes the first window. The scan itself reports a query that is not valid. */
static void begin(struct sql_target_windows *t, const struct tsdb_query *query)
{
    struct err e;
    bool was_paused = sql_guard_pause();
    t->has_begun = true;
    t->repeats = series_windows_init(&t->windows, t->view, query, &e) == ERR_OK &&
                 series_windows_read_files(&t->windows) &&
                 series_windows_next(&t->windows, &e) == ERR_OK;
    sql_guard_resume(was_paused);
}

void sql_target_windows_narrow(struct sql_operator *op, struct tsdb_query *query)
{
    struct sql_target_windows *t = op->run->target;
    if (op->plan != t->scans[0] && op->plan != t->scans[1]) {
        return;
    }
    if (t->repeats && !t->has_begun) {
        begin(t, query);
    }
    if (t->repeats) {
        query->series = t->windows.list.items;
        query->series_count = t->windows.list.count;
    }
}

bool sql_target_windows_advance(struct sql_target_windows *t, struct sql_context *c)
{
    index_map_deinit(&t->by_key);
    t->by_key = (struct index_map){0};
    if (!t->repeats || !sql_next_window(c, &t->windows)) {
        return false;
    }
    for (size_t i = 0; i < t->windows.list.count; i++) {
        const struct series *s = t->windows.list.items[i];
        index_map_put(&t->by_key, s->hash, (void *)(uintptr_t)s);
    }
    return true;
}

static bool has_key(const void *series, const void *key)
{
    return bytes_equal(((const struct series *)series)->key, *(const struct bytes *)key);
}

const struct series *sql_target_windows_find(struct sql_target_windows *t, struct sql_context *c,
                                             struct bytes key)
{
    uint64_t hash = series_key_hash(key);
    if (!t->has_ended ||
        series_set_find_at(view_series_set(t->view, t->table), hash, key, t->view->index) != NULL) {
        return NULL;
    }
    if (t->repeats && t->has_begun) {
        return index_map_find(&t->by_key, hash, has_key, &key);
    }
    bool was_paused = sql_guard_pause();
    const struct series *s = ended_scan_find(&t->lookup, hash, key);
    struct err e;
    if (s == NULL) {
        if (ended_scan_end(&t->lookup, &e) != ERR_OK) {
            sql_fail_with(c, &e);
        }
        ended_scan_init(&t->lookup, t->view, t->table, series_all());
    }
    sql_guard_resume(was_paused);
    return s;
}

void sql_target_windows_close(struct sql_target_windows *t)
{
    if (t != NULL) {
        index_map_deinit(&t->by_key);
        series_windows_deinit(&t->windows);
        (void)!ended_scan_end(&t->lookup, NULL);
        mem_free(t);
    }
}

/* --- candidates --- */

struct filtering {
    struct sql_operator *scan;
    struct tsdb_query query;
    bool is_possible;
};

static void run_filtering(void *argument)
{
    struct filtering *job = argument;
    job->is_possible = sql_scan_filters(job->scan, &job->query);
}

void sql_target_candidates(struct sql_run *run, const struct table *table,
                           struct series_windows *out)
{
    struct sql_target_windows t = {.table = table};
    struct filtering job = {
        .query = {.database = bytes_str(table->database), .table = bytes_str(table->name)},
        .is_possible = true};
    find_scans(&t, run->program->root);
    if (t.scan_count == 1 && !t.has_join && run->program->subquery_count == 0) {
        job.scan = sql_operator_open(run, t.scans[0]);
        (void)sql_guard_run(run->context, run_filtering, &job);
    }
    struct err e;
    if (job.is_possible && !sql_failed(run->context) &&
        series_windows_init(out, run->view, &job.query, &e) != ERR_OK) {
        sql_fail_with(run->context, &e);
    }
    sql_operator_close(job.scan);
}
