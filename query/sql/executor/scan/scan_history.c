/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a scan read the history of its table, or tells the user what the result lacks. */
#include "sql/executor/scan/scan_history.h"

#include <stdlib.h>

#include "sql/catalog/sql_class.h"
#include "sql/core/sql_remarks.h"
#include "sql/core/sql_strings.h"
#include "sql/planner/push_down.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

bool sql_history_is_on(const struct sql_context *c)
{
    const struct sql_settings *s = c->settings;
    const char *value = s->setting != NULL ? s->setting(s->session, "read_history") : NULL;
    return value == NULL || strcmp(value, "off") != 0;
}

static int64_t last_time(const struct tsdb_query *q)
{
    return q->has_until ? q->until - 1 : INT64_MAX;
}

static bool wants_newest(const struct sql_scan *scan)
{
    return scan->newest || scan->history.newest_suffices;
}

/* Whether a view or a level of the table has frozen some time from 'from' on. */
static bool reaches_frozen(const struct sql_operator *op, int64_t from)
{
    const struct rollups *all = op->run->view->version->rollups;
    for (size_t i = 0; i < rollups_count(all); i++) {
        if (all->items[i]->source_id == op->plan->scan.table->id && from < all->items[i]->frozen) {
            return true;
        }
    }
    return false;
}

/* --- remarks --- */

/* Returns the visible view that has expired times of the range and reaches furthest back. */
static const struct table *find_view(const struct sql_history_scan *h)
{
    const struct sql_run *run = h->op->run;
    const struct version *version = run->view->version;
    const struct table *best = NULL;
    for (size_t i = 0; i < rollups_count(version->rollups); i++) {
        const struct rollup_state *s = version->rollups->items[i];
        const struct table *view = s->source_id == h->op->plan->scan.table->id
                                       ? catalog_table_of_id(version->catalog, s->id)
                                       : NULL;
        if (view != NULL && !table_is_history(view) && sql_class_may_see(run->context, view) &&
            (best == NULL ||
             (best->time_floor > h->query.from && view->time_floor < best->time_floor)) &&
            history_view_may_have(run->view, view, h->query.from, last_time(&h->query))) {
            best = view;
        }
    }
    return best;
}

static void name_view(const struct sql_history_scan *h)
{
    const struct table *view = find_view(h);
    if (view != NULL) {
        struct buf text = {0};
        buf_printf(&text,
                   "the query reaches expired times of \"%.63s\". The materialized view \"%.63s\" "
                   "has their aggregates",
                   h->op->plan->scan.table->name, view->name);
        sql_remark_add(h->op->run->context, SQL_REMARK_ADVICE, &text);
    }
}

static void report_omission(const struct sql_history_scan *h)
{
    if (history_may_have(h->op->run->view, &h->spans, h->query.from, last_time(&h->query))) {
        struct buf text = {0};
        history_print_warning(&h->spans, h->op->plan->scan.table, h->obstacle, &text);
        sql_remark_add(h->op->run->context, SQL_REMARK_INCOMPLETE, &text);
    }
    name_view(h);
}

static bool has_late_mark(const struct rollup_marks *marks, int64_t from, int64_t until)
{
    bool has = false;
    for (size_t i = 0; i < marks->count && !has; i++) {
        const struct rollup_mark *m = &marks->items[i];
        has = m->kind >= MARK_LATE && m->first <= until && from <= m->last;
    }
    return has;
}

/* Late rows are read as buckets too, before any level stores them. */
static bool may_read_buckets(const struct sql_history_scan *h, const struct table *level,
                             int64_t from, int64_t until)
{
    const struct tsdb_view *v = h->op->run->view;
    bool may = history_view_may_have(v, level, from, until);
    for (size_t i = 0; i < rollups_count(v->version->rollups) && from <= until && !may; i++) {
        const struct rollup_state *s = v->version->rollups->items[i];
        may = s->source_id == h->op->plan->scan.table->id &&
              (has_late_mark(&s->late, from, until) || has_late_mark(&s->marks, from, until));
    }
    return may;
}

/* Whether the times before 'edge' and those from it on may share a stored bucket. A gap in the
 * history does not count, because whether it shows depends on how the buckets lie in files. */
static bool is_within_bucket(const struct sql_history_scan *h, int64_t edge)
{
    const struct history_span *span = history_span_at(&h->spans, edge);
    if (span == NULL || edge == INT64_MIN) {
        return false;
    }
    const struct rollup_definition *d = &span->level->declared.rollup;
    return ((sql_wide)edge - d->origin) % d->width != 0 &&
           may_read_buckets(h, span->level, INT64_MIN, edge) &&
           may_read_buckets(h, span->level, edge, INT64_MAX);
}

/* Whether the query's buckets may cut those of a level between two times. */
static bool cuts_level(const struct sql_history_scan *h, const struct table *level, int64_t from,
                       int64_t last)
{
    const struct sql_scan *scan = &h->op->plan->scan;
    const struct rollup_definition *d = &level->declared.rollup;
    int64_t unit = sql_time_unit(scan->table);
    int64_t limit = INT64_MAX / unit;
    struct sql_grain grid = {d->width * unit, d->origin % d->width * unit, 0};
    /* Most time zones once had odd offsets. They matter only if the history is that old, so go back
     * year by year while it has buckets. */
    int64_t year = 365 * SQL_DAY / unit;
    int64_t since = last < limit ? last : limit;
    while (since > year - limit && may_read_buckets(h, level, from, since)) {
        since -= year;
        grid.since = (since > from ? since : from) * unit;
        if (!sql_buckets_fit(h->op, scan->buckets, grid)) {
            return true;
        }
    }
    return false;
}

static void report_cut(const struct sql_history_scan *h, const char *cause,
                       const struct history_span *span)
{
    struct buf text = {0};
    buf_printf(&text,
               "the result may be inexact, because the query's %s buckets of the history of "
               "\"%.63s\", which are ",
               cause, h->op->plan->scan.table->name);
    history_spans_print(&h->spans, span->end - 1, span->end - 1, &text);
    buf_printf(&text, ". Align the query with them");
    sql_remark_add(h->op->run->context, SQL_REMARK_INEXACT, &text);
}

/* Names only the coarsest level that is cut, because its edges are also edges of the finer ones. */
static void check_cuts(const struct sql_history_scan *h)
{
    const struct tsdb_query *q = &h->query;
    if (is_within_bucket(h, q->from)) {
        report_cut(h, "time range cuts", history_span_at(&h->spans, q->from));
        return;
    }
    int64_t from = q->from;
    for (size_t i = 0; i < h->spans.count && h->op->plan->scan.buckets.count > 0; i++) {
        const struct history_span *span = &h->spans.items[i];
        if (cuts_level(h, span->level, from,
                       span->end <= last_time(q) ? span->end - 1 : last_time(q))) {
            report_cut(h, "buckets cut", span);
            return;
        }
        from = span->end > from ? span->end : from;
    }
    if (q->has_until && is_within_bucket(h, q->until)) {
        report_cut(h, "time range cuts", history_span_at(&h->spans, q->until));
    }
}

static enum err_code init_request(const struct sql_history_scan *h, struct scan_request *r,
                                  struct err *e)
{
    struct sql_operator *op = h->op;
    struct tsdb_query query = h->query;
    query.partial = true;
    query.aggregates = sql_partials_of(&op->arena, &op->plan->scan);
    query.aggregate_count = op->plan->scan.aggregates.count;
    return scan_request_init(r, op->run->view->version->catalog, &query, e);
}

static void check_gaps(const struct sql_history_scan *h)
{
    struct scan_request r = {0};
    struct err e;
    if (init_request(h, &r, &e) == ERR_OK || sql_fail_with(h->op->run->context, &e)) {
        sql_report_gaps(h->op, &h->query, &r);
    }
    scan_request_deinit(&r);
}

/* node/console/resolution.js reads this text. */
static void report_resolution(const struct sql_history_scan *h)
{
    check_gaps(h);
    check_cuts(h);
    struct buf text = {0};
    buf_printf(&text, "\"%.63s\" is read from its history, at a resolution of ",
               h->op->plan->scan.table->name);
    history_spans_print(&h->spans, h->query.from, last_time(&h->query), &text);
    buf_printf(&text, ". Each bucket counts at its start");
    sql_remark_add(h->op->run->context, SQL_REMARK_RESOLUTION, &text);
}

/* --- the decision --- */

static const char *ask_storage(const struct sql_history_scan *h)
{
    struct sql_operator *op = h->op;
    struct scan_request r = {0};
    struct buf why = {0};
    struct err e;
    if (init_request(h, &r, &e) != ERR_OK) {
        buf_printf(&why, "%s", e.text);
    } else {
        (void)history_can_answer(h->spans.items[0].level, &r, &why);
    }
    scan_request_deinit(&r);
    return why.size > 0 ? sql_keep_buf(&op->arena, &why) : NULL;
}

static const char *find_obstacle(const struct sql_history_scan *h)
{
    const struct sql_scan *scan = &h->op->plan->scan;
    if (h->query.from >= h->spans.boundary) {
        return "it has none of these times";
    }
    if (scan->aggregates.count == 0 || scan->rollup.states != NULL) {
        return scan->history.obstacle != NULL
                   ? scan->history.obstacle
                   : "the query needs single rows. History has count, sum, average, min, max, "
                     "first and last of a column, by tags and time";
    }
    return sql_may_read_history(scan) ? ask_storage(h) : SQL_HISTORY_NEEDS_TIME;
}

void sql_history_begin(struct sql_history_scan *h, struct sql_operator *op,
                       struct tsdb_query *query)
{
    const struct sql_scan *scan = &op->plan->scan;
    bool reads_view = scan->rollup.view != NULL && op->run->program->wants_history;
    if (!(scan->history.is_wanted || reads_view) ||
        (query->has_until && query->until <= query->from) || !reaches_frozen(op, query->from) ||
        !sql_history_is_on(op->run->context)) {
        return;
    }
    if (reads_view) {
        sql_report_gaps(op, query, NULL);
        return;
    }
    h->op = op;
    h->query = *query;
    h->spans = history_spans_of(op->run->view, scan->table);
    h->obstacle = find_obstacle(h);
    if (h->obstacle != NULL) {
        h->is_pending = wants_newest(scan) || (scan->time_order < 0 && scan->leading_keys == 0);
        if (!h->is_pending) {
            report_omission(h);
        }
    } else if (wants_newest(scan) && last_time(query) >= h->spans.boundary) {
        h->is_pending = true;
        query->from = h->spans.boundary;
    } else {
        query->reads_history = true;
        report_resolution(h);
    }
}

/* --- the newest rows --- */

void sql_history_note_rows(struct sql_history_scan *h, const struct sql_reader *r)
{
    CHECK(h->is_pending);
    const struct sql_scan *scan = &h->op->plan->scan;
    if (scan->newest_of_all) {
        h->is_pending = false;
        return;
    }
    for (size_t i = 0; wants_newest(scan) && i < r->count; i++) { /* each series has one row */
        uint64_t id = r->batch->series[r->first + i].series->id;
        sql_list_add(&h->op->arena, &h->found, (void *)(uintptr_t)id);
    }
}

static int compare_ids(const void *a, const void *b)
{
    uintptr_t x = (uintptr_t)*(void *const *)a;
    uintptr_t y = (uintptr_t)*(void *const *)b;
    return (x > y) - (x < y);
}

static struct sql_series_list list_missing(struct sql_history_scan *h)
{
    h->query.reads_history = h->spans.count > 0;
    struct sql_series_list list = sql_list_series(h->op, &h->query);
    if (h->found.count == 0 || h->found.count == list.count) {
        list.count -= h->found.count;
        return list;
    }
    void *found = (void *)h->found.items;
    size_t count = 0;
    qsort(found, h->found.count, sizeof(void *), compare_ids);
    for (size_t i = 0; i < list.count; i++) {
        void *id = (void *)(uintptr_t)list.series[i]->id;
        if (bsearch((const void *)&id, found, h->found.count, sizeof id, compare_ids) == NULL) {
            list.series[count++] = list.series[i];
        }
    }
    list.count = count;
    return list;
}

struct sql_series_list sql_history_end(struct sql_history_scan *h)
{
    CHECK(h->is_pending);
    h->is_pending = false;
    bool is_newest = wants_newest(&h->op->plan->scan);
    struct sql_series_list missing = is_newest ? list_missing(h) : (struct sql_series_list){0};
    if (is_newest && missing.count == 0) {
        return missing;
    }
    if (h->obstacle != NULL) {
        report_omission(h);
        return (struct sql_series_list){0};
    }
    report_resolution(h);
    return missing;
}
