/* SPDX-License-Identifier: Apache-2.0 */
/* Cuts the woken and ended series of a scan into windows of ts.series.per_file series. */
#include "tsdb/query/ended_windows.h"
#include "base/mem.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/query/series_search.h"

struct ended_windows {
    struct scan_request *request;
    struct ended_scan scan;
    struct series **series; /* one reference each */
    size_t count;
    size_t count_max;
    bool has_more;
    uint64_t rows_before; /* of the finished windows */
};

bool ended_windows_suit(const struct tsdb_view *v, const struct scan_request *r)
{
    if (r->aggregate_count == 0) { /* the callers of the other kinds keep the addresses of series */
        return r->order == SCAN_BY_SERIES && !r->series_only && !r->newest &&
               !view_can_load(v, r->table, r->from, r->until);
    }
    bool suits =
        r->partial && r->group_tag_count == 0 && r->scale.width == 0 && r->limit == UINT64_MAX;
    for (size_t i = 0; i < r->aggregate_count && suits; i++) {
        suits = r->aggregates[i].function != AGGREGATE_FIRST &&
                r->aggregates[i].function != AGGREGATE_LAST;
    }
    return suits;
}

struct ended_windows *ended_windows_open(const struct tsdb_view *v, struct scan_request *r)
{
    struct ended_windows *w = mem_zalloc(sizeof *w);
    struct series_choice choice = series_search_choice(r);
    choice.bounds = series_search_times(v, r->table, r->from, r->until).bounds;
    ended_scan_init(&w->scan, v, r->table, choice);
    w->request = r;
    w->count_max = (size_t)settings_value(v->version->settings, SETTING_KEY_SERIES_PER_FILE);
    w->series = mem_alloc(w->count_max * sizeof(struct series *));
    w->has_more = true;
    return w;
}

static void free_window(struct ended_windows *w)
{
    while (w->count > 0) {
        series_unref(w->series[--w->count]);
    }
}

enum err_code ended_windows_next(struct ended_windows *w, struct err *e)
{
    free_window(w);
    while (w->count < w->count_max && ended_scan_next(&w->scan) != NULL) {
        w->series[w->count++] = ended_scan_take(&w->scan);
    }
    series_sort((void *)w->series, w->count);
    w->request->series = (void *)w->series;
    w->request->series_count = w->count;
    w->request->has_ended = w->count > 0;
    w->has_more = w->count == w->count_max;
    return w->has_more ? ERR_OK : ended_scan_end(&w->scan, e);
}

bool ended_windows_take(struct ended_windows *w, struct scan_batch *batch)
{
    uint64_t rows = batch->rows_total;
    bool goes_on = batch->done && w->has_more && rows < w->request->limit;
    batch->rows_total += w->rows_before;
    if (goes_on) {
        batch->done = false;
        w->rows_before += rows;
        w->request->limit -= w->request->limit != UINT64_MAX ? rows : 0;
    }
    return goes_on;
}

void ended_windows_close(struct ended_windows *w)
{
    if (w != NULL) {
        free_window(w);
        (void)!ended_scan_end(&w->scan, NULL);
        mem_free(w->series);
        mem_free(w);
    }
}
