/* SPDX-License-Identifier: Apache-2.0 */
/* Fills windows from the search among active series, and then from the ended files. */
#include "tsdb/query/series_windows.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/query/series_search.h"

/* A scan holds groups and aggregates for each series of a window, so a small node gets small ones. */
enum { BUDGET_PER_SERIES = 16 * LIMIT_KIB, WINDOW_SERIES_MIN = 4096 };
/* Comparing more values with the keys of a page costs more than reading it. */
enum { CHOSEN_VALUES_MAX = 1024 };

static size_t fit_to_budget(const struct tsdb_view *v, size_t max)
{
    uint64_t budget = loaded_series_budget(v->loaded);
    size_t share = budget > 0 ? budget / BUDGET_PER_SERIES : max;
    share = share > WINDOW_SERIES_MIN ? share : WINDOW_SERIES_MIN;
    return share < max ? share : max;
}

static void open_rest(struct series_windows *w, const struct table *t, struct series_choice choice)
{
    ended_scan_init(&w->rest, w->view, t, choice);
    w->count_max = (size_t)settings_value(w->view->version->settings, SETTING_KEY_SERIES_PER_FILE);
    w->has_more = true;
    /* A scan takes a list that is NULL for all series. */
    w->list.items = mem_grow(NULL, &w->list.capacity, 1, sizeof(struct series *));
}

enum err_code series_windows_init(struct series_windows *w, const struct tsdb_view *v,
                                  const struct tsdb_query *query, struct err *e)
{
    *w = (struct series_windows){.view = v};
    struct scan_request *r = &w->request;
    enum err_code code = scan_request_init(r, v->version->catalog, query, e);
    if (code != ERR_OK || r->empty) {
        return code;
    }
    r->index = v->index;
    struct series_choice choice = series_search_choice_of_rows(v, r);
    choice.value_count = choice.value_count <= CHOSEN_VALUES_MAX ? choice.value_count : 0;
    open_rest(w, r->table, choice);
    w->count_max = fit_to_budget(v, w->count_max);
    w->has_key = scan_request_key(r, &w->key);
    return ERR_OK;
}

void series_windows_init_rest(struct series_windows *w, const struct tsdb_view *v,
                              const struct scan_request *r)
{
    *w = (struct series_windows){.view = v, .window_count = 1};
    open_rest(w, r->table, series_search_choice_of_rows(v, r));
}

static void clear_window(struct series_windows *w)
{
    for (size_t i = 0; w->window_count > 1 && i < w->list.count; i++) {
        series_unref((struct series *)(uintptr_t)w->list.items[i]);
    }
    w->list.count = 0;
}

void series_windows_deinit(struct series_windows *w)
{
    clear_window(w);
    (void)!ended_scan_end(&w->rest, NULL);
    scan_request_deinit(&w->request);
    buf_deinit(&w->key);
    mem_free(w->list.items);
    *w = (struct series_windows){0};
}

static bool is_key_in_memory(const struct series_windows *w)
{
    struct bytes key = buf_bytes(&w->key);
    return w->has_key && series_set_find_at(w->request.table->series, series_key_hash(key), key,
                                            w->view->index) != NULL;
}

bool series_windows_read_files(const struct series_windows *w)
{
    return w->has_more && !is_key_in_memory(w) && ended_scan_reads_files(&w->rest);
}

bool series_windows_fit(const struct series_windows *w)
{
    /* One series fits while there is any room, which a choice of no ids tests without reading. */
    return view_can_load_chosen(w->view, w->request.table,
                                w->has_key ? (struct series_choice){0} : w->rest.choice);
}

static void list_active(struct series_windows *w)
{
    struct series_search active;
    series_search_init_active(&active, w->view, &w->request);
    for (const struct series *s; (s = series_search_next(&active)) != NULL;) {
        series_list_add(&w->list, s);
    }
    series_search_deinit(&active);
    w->has_more = !w->has_key || w->list.count == 0;
}

static void list_by_key(struct series_windows *w)
{
    struct bytes key = buf_bytes(&w->key);
    const struct series *s = is_key_in_memory(w)
                                 ? ended_scan_next(&w->rest) /* woken series come first */
                                 : ended_scan_find(&w->rest, series_key_hash(key), key);
    if (s != NULL && scan_request_matches(&w->request, s)) {
        series_list_add(&w->list, ended_scan_take(&w->rest));
    }
    w->has_more = false;
}

static void list_others(struct series_windows *w)
{
    while (w->list.count < w->count_max && ended_scan_next(&w->rest) != NULL) {
        series_list_add(&w->list, ended_scan_take(&w->rest));
    }
    series_sort(w->list.items, w->list.count);
    w->has_more = w->list.count == w->count_max;
}

enum err_code series_windows_next(struct series_windows *w, struct err *e)
{
    CHECK(w->has_more);
    clear_window(w);
    if (w->window_count++ == 0) {
        list_active(w);
    } else if (w->has_key) {
        list_by_key(w);
    } else {
        list_others(w);
    }
    return w->has_more ? ERR_OK : ended_scan_end(&w->rest, e);
}
