/* SPDX-License-Identifier: Apache-2.0 */
/* Opens a scan, and dispatches its calls to the row scan, the time-ordered scan, the aggregating
 * scan or an unordered scan. */
#include "tsdb/query/scan.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/shared_block.h"
#include "tsdb/query/group_scan.h"
#include "tsdb/query/row_scan.h"
#include "tsdb/query/series_search.h"
#include "tsdb/query/series_windows.h"
#include "tsdb/query/time_scan.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_plan.h"
#include "tsdb/unordered/unordered_rows.h"
#include "tsdb/unordered/unordered_totals.h"

struct tsdb_scan {
    struct scan_request request;
    bool is_fork;      /* another scan owns the memory of the request */
    size_t batch_rows; /* value of the setting ts.scan.batch_size */
    bool started;      /* the first batch was returned */
    struct batch_builder builder;
    const struct tsdb_view *view;
    /* The next batch must first read ended files. Opening reads none, because the apply lane opens scans. */
    bool waits;
    struct series_windows *windows; /* NULL: the scan has all its series at once */
    uint64_t rows_before;           /* of the finished windows */
    struct row_scan *rows;          /* one of these five is set, unless the scan waits */
    struct time_scan *times;
    struct group_scan *groups;
    struct unordered_rows *unordered;
    struct unordered_totals *totals;
    struct source_list *sources; /* of the last two; NULL in a fork */
};

static enum err_code begin(struct tsdb_scan *s, const struct tsdb_view *v, bool adds_ended,
                           struct err *e)
{
    enum err_code code = adds_ended ? series_search_add_ended(v, &s->request, e) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    s->waits = false;
    s->sources = source_list_open(v, &s->request);
    if (s->sources != NULL && s->request.aggregate_count > 0) {
        s->totals = unordered_totals_open(s->sources);
    } else if (s->sources != NULL) {
        s->unordered = unordered_rows_open(s->sources);
    } else if (s->request.aggregate_count > 0) {
        s->groups = group_scan_open(v, &s->request);
    } else if (s->request.order != SCAN_BY_SERIES) {
        s->times = time_scan_open(v, &s->request);
    } else {
        s->rows = row_scan_open(v, &s->request);
    }
    return ERR_OK;
}

static bool has_ascending_ids(const struct tsdb_query *query)
{
    bool ascend = query->series != NULL && query->series_count > 1;
    for (size_t i = 1; i < query->series_count && ascend; i++) {
        ascend = query->series[i - 1]->id < query->series[i]->id;
    }
    return ascend;
}

/* Totals always use windows, and the caller combines their partial aggregates. Rows do if their
 * series may not fit into memory, and the series then come in no fixed order. */
static bool suits_windows(const struct tsdb_view *v, const struct scan_request *r)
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

enum err_code tsdb_scan_open_query(struct tsdb_view *v, const struct tsdb_query *query,
                                   struct tsdb_scan **out, struct err *e)
{
    *out = NULL;
    struct tsdb_scan *s = mem_zalloc(sizeof *s);
    enum err_code code = scan_request_init(&s->request, v->version->catalog, query, e);
    if (code == ERR_OK) {
        code =
            query->reads_history && query->partial
                ? rollup_plan_history(&s->request, v, query->without_rollups, e)
                : rollup_plan_choose(&s->request, v, query->rollup_id, query->without_rollups, e);
    }
    if (code != ERR_OK) {
        scan_request_deinit(&s->request);
        mem_free(s);
        return code;
    }
    s->request.index = v->index;
    batch_builder_init(&s->builder, &s->request);
    s->batch_rows = (size_t)settings_value(v->version->settings, SETTING_KEY_SCAN_BATCH_SIZE);
    bool adds_ended = series_set_ended(s->request.table->series) != NULL &&
                      (query->series == NULL || query->adds_ended);
    /* A window of series (series_windows.h) may read ahead in cold parts, as a whole table does. */
    s->request.has_ended = !adds_ended && series_set_ended(s->request.table->series) != NULL &&
                           tsdb_scan_touches_cold(s, v) && has_ascending_ids(query);
    s->view = v;
    s->waits = adds_ended && series_search_reads_files(v, &s->request);
    if (s->waits && suits_windows(v, &s->request)) {
        s->windows = mem_alloc(sizeof *s->windows);
        series_windows_init_rest(s->windows, v, &s->request);
        adds_ended = false;
    }
    if (!s->waits || s->windows != NULL) {
        code = begin(s, v, adds_ended, e);
        CHECK(code == ERR_OK);
    }
    *out = s;
    return ERR_OK;
}

enum err_code tsdb_scan_need_plain(const struct tsdb_scan *s, struct err *e)
{
    return scan_request_need_plain(&s->request, e);
}

const struct scan_batch *tsdb_scan_batch(const struct tsdb_scan *s)
{
    return &s->builder.batch;
}

static void end_window(struct tsdb_scan *s)
{
    group_scan_close(s->groups);
    row_scan_close(s->rows);
    unordered_rows_close(s->unordered);
    unordered_totals_close(s->totals);
    source_list_close(s->sources);
    s->groups = NULL;
    s->rows = NULL;
    s->unordered = NULL;
    s->totals = NULL;
    s->sources = NULL;
}

void tsdb_scan_close(struct tsdb_scan *s)
{
    if (s == NULL) {
        return;
    }
    end_window(s);
    if (s->windows != NULL) {
        series_windows_deinit(s->windows);
        mem_free(s->windows);
    }
    time_scan_close(s->times);
    batch_builder_deinit(&s->builder);
    if (!s->is_fork) {
        scan_request_deinit(&s->request);
    }
    mem_free(s);
}

struct rollup_use tsdb_scan_rollup_use(const struct tsdb_scan *s)
{
    const struct rollup_plan *p = s->request.rollup;
    return p == NULL ? (struct rollup_use){0}
                     : (struct rollup_use){p->levels[0].view, atomic_load(&p->stored_count),
                                           atomic_load(&p->computed_count),
                                           atomic_load(&p->lacks_aggregates),
                                           atomic_load(&p->has_doubts)};
}

void tsdb_scan_print_warning(const struct tsdb_scan *s, struct buf *out)
{
    const struct scan_request *r = &s->request;
    const struct history_spans h = history_spans_of(s->view, r->table);
    if (!r->empty && history_may_have(s->view, &h, r->from, r->until)) {
        history_print_warning(&h, r->table, "a scan reads only rows. Use an aggregate in SQL", out);
    }
}

bool tsdb_scan_prefers_any_order(const struct table *t, uint64_t row_count, uint64_t rows_min)
{
    return source_list_suits(t, row_count, rows_min);
}

bool tsdb_scan_has_large_blocks(const struct table *t)
{
    return shared_block_is_large(t);
}

bool tsdb_scan_is_long(const struct tsdb_scan *s)
{
    const struct scan_request *r = &s->request;
    return s->rows == NULL || s->windows != NULL || r->predicate_count > 0 || r->count_only ||
           r->newest || row_scan_is_long(s->rows);
}

bool tsdb_scan_reads_parts(const struct tsdb_scan *s)
{
    CHECK(s->rows != NULL);
    return row_scan_reads_parts(s->rows);
}

bool tsdb_scan_touches_cold(const struct tsdb_scan *s, const struct tsdb_view *v)
{
    const struct scan_request *r = &s->request;
    bool touches = !r->series_only && view_touches_cold(v, r->table->id, r->from, r->until);
    for (size_t i = 0; r->rollup != NULL && i < r->rollup->level_count && !touches; i++) {
        /* A bucket is stored at its start, which may lie before the request's times. */
        touches = view_touches_cold(v, r->rollup->levels[i].view->store->id, INT64_MIN, r->until);
    }
    return touches;
}

size_t tsdb_scan_size(const struct tsdb_scan *s)
{
    if (s->waits) {
        return sizeof *s;
    }
    if (s->rows != NULL) {
        return 0;
    }
    if (s->unordered != NULL || s->totals != NULL) {
        return (s->sources != NULL ? source_list_size(s->sources) : 0) +
               (s->totals != NULL ? unordered_totals_size(s->totals)
                                  : unordered_rows_size(s->unordered));
    }
    return s->times != NULL ? time_scan_size(s->times) : group_scan_size(s->groups);
}

size_t tsdb_scan_partition_count(const struct tsdb_scan *s)
{
    if (s->unordered != NULL) {
        return unordered_rows_partition_count(s->unordered);
    }
    if (s->totals != NULL) {
        return unordered_totals_partition_count(s->totals);
    }
    return s->groups == NULL ? 0 : group_scan_partition_count(s->groups);
}

enum err_code tsdb_scan_read_partition(struct tsdb_scan *s, size_t partition, struct err *e)
{
    if (s->unordered != NULL) {
        unordered_rows_read_partition(s->unordered, partition);
        return ERR_OK;
    }
    return s->totals != NULL ? unordered_totals_read_partition(s->totals, partition, e)
                             : group_scan_read_partition(s->groups, partition, e);
}

struct scan_progress tsdb_scan_progress(const struct tsdb_scan *s)
{
    const struct scan_request *r = &s->request;
    if (s->unordered != NULL && s->windows == NULL) {
        return unordered_rows_progress(s->unordered);
    }
    bool divisible =
        s->rows != NULL && s->windows == NULL && r->row_ids == NULL && r->limit == UINT64_MAX;
    return divisible ? row_scan_progress(s->rows) : (struct scan_progress){0};
}

void tsdb_scan_cut(struct tsdb_scan *s, size_t count, uint64_t rows_min)
{
    if (s->unordered != NULL) {
        unordered_rows_cut(s->unordered);
    } else {
        CHECK(s->rows != NULL);
        row_scan_cut(s->rows, count, rows_min);
    }
}

struct tsdb_scan *tsdb_scan_fork(const struct tsdb_scan *s, size_t first, size_t end)
{
    CHECK(s->rows != NULL || s->unordered != NULL);
    struct tsdb_scan *fork = mem_zalloc(sizeof *fork);
    fork->request = s->request;
    fork->is_fork = true;
    fork->batch_rows = s->batch_rows;
    batch_builder_init(&fork->builder, &fork->request);
    if (s->unordered != NULL) {
        fork->unordered = unordered_rows_fork(s->unordered, first, end);
    } else {
        fork->rows = row_scan_fork(s->rows, first, end);
    }
    return fork;
}

void tsdb_scan_trim(struct tsdb_scan *s, size_t end)
{
    if (s->unordered != NULL) {
        unordered_rows_trim(s->unordered, end);
        return;
    }
    CHECK(s->rows != NULL);
    row_scan_trim(s->rows, end);
}

static enum err_code read_ended(struct tsdb_scan *s, struct err *e)
{
    if (s->windows == NULL) {
        return begin(s, s->view, true, e);
    }
    end_window(s);
    enum err_code code = series_windows_next(s->windows, e);
    s->request.series = s->windows->list.items;
    s->request.series_count = s->windows->list.count;
    s->request.has_ended = s->request.series_count > 0;
    return code == ERR_OK ? begin(s, s->view, false, e) : code;
}

/* Makes a window's batch one of the whole scan. Returns true if the next window must follow. */
static bool join_window(struct tsdb_scan *s, struct scan_batch *batch)
{
    uint64_t rows = batch->rows_total;
    bool goes_on = batch->done && s->windows->has_more && rows < s->request.limit;
    batch->rows_total += s->rows_before;
    if (goes_on) {
        batch->done = false;
        s->rows_before += rows;
        s->request.limit -= s->request.limit != UINT64_MAX ? rows : 0;
    }
    return goes_on;
}

enum err_code tsdb_scan_next_batch(struct tsdb_scan *s, size_t size_max,
                                   const struct scan_batch **out, struct err *e)
{
    const struct scan_request *r = &s->request;
    size_t row_size = 8 + 9 * (r->aggregate_count > 0 ? r->aggregate_count : r->result_count);
    size_t max = size_max / row_size < s->batch_rows ? size_max / row_size : s->batch_rows;
    max = max > 0 ? max : 1;
    CHECK(!s->builder.batch.is_incomplete);
    batch_builder_clear(&s->builder);
    s->builder.batch.first = !s->started;
    s->started = true;
    *out = &s->builder.batch;
    enum err_code code = s->waits ? read_ended(s, e) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    if (s->unordered != NULL) {
        code = unordered_rows_next(s->unordered, &s->builder, e);
    } else if (s->totals != NULL) {
        code = unordered_totals_next(s->totals, max, &s->builder, e);
    } else if (s->groups != NULL) {
        code = group_scan_next(s->groups, max, size_max, &s->builder, e);
    } else {
        code = s->times != NULL ? time_scan_next(s->times, max, size_max, &s->builder, e)
                                : row_scan_next(s->rows, max, size_max, &s->builder, e);
    }
    s->waits = code == ERR_OK && s->windows != NULL && join_window(s, &s->builder.batch);
    return code;
}

enum err_code tsdb_scan_complete(struct tsdb_scan *s, const uint16_t *kept, size_t count,
                                 struct err *e)
{
    CHECK(s->builder.batch.is_incomplete);
    return unordered_rows_complete(s->unordered, kept, count, &s->builder, e);
}
