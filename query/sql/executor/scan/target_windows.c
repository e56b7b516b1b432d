/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the scans of a statement's target in its plan, and gives them one window of series. */
#include "sql/executor/scan/target_windows.h"
#include "base/mem.h"
#include "sql/core/sql_guard.h"
#include "tsdb/core/index_map.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/query/series_search.h"

/* A table whose buckets a view has stored is read by two scans. */
enum { SCANS_MAX = 2 };

struct sql_target_windows {
    const struct tsdb_view *view;
    const struct table *table;
    const struct sql_plan *scans[SCANS_MAX];
    size_t scan_count;
    bool has_join;
    bool has_begun;
    struct scan_request request; /* the filters that hold for all windows */
    struct ended_scan rest;
    const struct series **window; /* NULL: the scans read all series at once */
    size_t count;
    size_t capacity;
    bool owns_series;       /* the window has a reference to each */
    struct index_map ended; /* by key */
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

static void add_series(struct sql_target_windows *t, const struct series *s)
{
    t->window = mem_grow(t->window, &t->capacity, t->count + 1, sizeof(struct series *));
    t->window[t->count++] = s;
}

static bool selects_one_series(const struct scan_request *r)
{
    struct buf key = {0};
    bool selects = scan_request_key(r, &key);
    buf_deinit(&key);
    return selects;
}

/* Makes the first window. The scan itself reports a query that is not valid. */
static void begin(struct sql_target_windows *t, const struct tsdb_query *query)
{
    struct scan_request *r = &t->request;
    struct err e;
    t->has_begun = true;
    if (scan_request_init(r, t->view->version->catalog, query, &e) != ERR_OK || r->empty ||
        selects_one_series(r) || !series_search_reads_files(t->view, r)) {
        return;
    }
    r->index = t->view->index;
    struct series_choice choice = series_search_choice(r);
    choice.bounds = series_search_times(t->view, r->table, r->from, r->until).bounds;
    ended_scan_init(&t->rest, t->view, r->table, choice);
    t->window = mem_grow(NULL, &t->capacity, 1, sizeof(struct series *));
    struct series_search active;
    series_search_init(&active, t->view, r);
    for (const struct series *s; (s = series_search_next(&active)) != NULL;) {
        add_series(t, s);
    }
    series_search_deinit(&active);
}

struct sql_target_windows *sql_target_windows_open(const struct sql_program *program,
                                                   const struct tsdb_view *view,
                                                   const struct table *table, bool wants_ids)
{
    if (view == NULL || view->loaded == NULL || program->is_volatile || program->locks_rows ||
        series_set_ended(view_series_set(view, table)) == NULL) {
        return NULL;
    }
    struct sql_target_windows *t = mem_zalloc(sizeof *t);
    t->view = view;
    t->table = table;
    find_scans(t, program->root);
    if (t->scan_count == 0 || t->scan_count > (t->has_join ? 1 : SCANS_MAX) ||
        ((t->has_join || !wants_ids) && view_can_load(view, table, INT64_MIN, INT64_MAX))) {
        mem_free(t);
        return NULL;
    }
    if (t->has_join) { /* which may open the scan several times, with other filters */
        begin(t, &(struct tsdb_query){.database = bytes_str(table->database),
                                      .table = bytes_str(table->name)});
    }
    return t;
}

void sql_target_windows_narrow(struct sql_operator *op, struct tsdb_query *query)
{
    struct sql_target_windows *t = op->run->target;
    if (op->plan != t->scans[0] && op->plan != t->scans[1]) {
        return;
    }
    if (!t->has_begun) {
        bool was_paused = sql_guard_pause();
        begin(t, query);
        sql_guard_resume(was_paused);
    }
    query->series = t->window;
    query->series_count = t->count;
}

static void clear_window(struct sql_target_windows *t)
{
    for (size_t i = 0; t->owns_series && i < t->count; i++) {
        series_unref((struct series *)(uintptr_t)t->window[i]);
    }
    t->count = 0;
    index_map_deinit(&t->ended);
    t->ended = (struct index_map){0};
}

bool sql_target_windows_advance(struct sql_target_windows *t, struct sql_context *c)
{
    if (t->window == NULL || !sql_continue(c)) {
        return false;
    }
    size_t max = (size_t)settings_value(t->view->version->settings, SETTING_KEY_SERIES_PER_FILE);
    clear_window(t);
    t->owns_series = true;
    while (t->count < max && ended_scan_next(&t->rest) != NULL) {
        struct series *s = ended_scan_take(&t->rest);
        add_series(t, s);
        if (t->rest.woken == NULL) {
            index_map_put(&t->ended, s->hash, s);
        }
    }
    series_sort(t->window, t->count);
    struct err e;
    if (t->count == 0 && ended_scan_end(&t->rest, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    return t->count > 0;
}

static bool has_key(const void *series, const void *key)
{
    return bytes_equal(((const struct series *)series)->key, *(const struct bytes *)key);
}

const struct series *sql_target_windows_find(const struct sql_target_windows *t, struct bytes key)
{
    return index_map_find(&t->ended, series_key_hash(key), has_key, &key);
}

void sql_target_windows_close(struct sql_target_windows *t)
{
    if (t != NULL) {
        clear_window(t);
        (void)!ended_scan_end(&t->rest, NULL);
        scan_request_deinit(&t->request);
        mem_free(t->window);
        mem_free(t);
    }
}
