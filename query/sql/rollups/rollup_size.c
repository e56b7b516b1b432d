/* SPDX-License-Identifier: Apache-2.0 */
/* Warns if a new materialized view will be larger than its table. It computes the first buckets of a
 * few series, and compares their size with what the rows of those buckets take. */
#include "sql/core/sql_guard.h"
#include "sql/core/sql_stop.h"
#include "sql/rollups/rollups.h"
#include "sql/states/view_engine.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_span.h"
#include "tsdb/query/table_statistics.h"

enum { JUDGED_ROWS_MIN = 10000, SAMPLED_SERIES = 4 };

struct sample {
    struct rollup_compute *compute;
    struct series_reader *reader;
    int64_t from;
    uint64_t row_count;
    uint64_t size;
};

/* Adds the first buckets of a series to the sample. An error just stops the sampling, because only
 * a warning depends on it. */
static void add_series(struct sample *s, const struct series *series)
{
    struct err e;
    int64_t reached = 0;
    if (rollup_compute_run(s->compute, series, s->from, INT64_MAX, &reached, &e) != ERR_OK) {
        return;
    }
    struct buf run = {0};
    int64_t before = INT64_MIN;
    for (size_t i = 0; i < rollup_compute_count(s->compute); i++) {
        rollup_compute_put(s->compute, i, &run, &before);
    }
    s->size += run.size;
    buf_deinit(&run);
    series_reader_begin_within(s->reader, series, s->from, reached);
    for (bool done = false; !done;) {
        uint64_t count = 0;
        done = series_reader_count(s->reader, UINT32_MAX, &count, &done, &e) != ERR_OK || done;
        s->row_count += count;
    }
}

/* Samples a few series, skipping the rows in the object store. */
static struct sample take_sample(const struct sql_context *c, const struct tsdb_view *v,
                                 const struct table *view)
{
    struct table *source =
        catalog_table_of_id(v->version->catalog, view->declared.rollup.source_id);
    const struct scan_request request = {.table = source, .from = INT64_MIN, .until = INT64_MAX};
    struct rollup_engine *engine = sql_view_engine_open(c->settings->io);
    struct sample s = {.compute = rollup_compute_open(v, view, 0, engine),
                       .reader = series_reader_new(v, &request),
                       .from = INT64_MIN};
    if (series_span_cold_until(v, source, &s.from) && s.from < INT64_MAX) {
        s.from++;
    }
    const struct resident_series all = resident_series_of(source->series, v->index);
    for (size_t i = 0; i < all.count; i += (all.count / SAMPLED_SERIES) + 1) {
        add_series(&s, resident_series_at(&all, i));
    }
    series_reader_close(s.reader);
    rollup_compute_close(s.compute);
    sql_view_engine_close(engine);
    return s;
}

static void judge(struct sql_execution *x, const struct tsdb_view *v, const struct table *view)
{
    struct sql_context *c = x->context;
    const struct table *source =
        catalog_table_of_id(v->version->catalog, view->declared.rollup.source_id);
    struct table_estimate table =
        table_estimate_rows(v, source, ESTIMATE_COMMITTED, sql_scan_stop(c));
    struct sample s =
        table.row_count >= JUDGED_ROWS_MIN ? take_sample(c, v, view) : (struct sample){0};
    double size =
        s.row_count > 0 ? (double)s.size / (double)s.row_count * (double)table.row_count : 0;
    if (table.size > 0 && size > (double)table.size) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "\"%.63s\" will be about %.1f times as large as its table, because it "
                           "stores each series and bucket, however few groups it shows. Choose "
                           "wider buckets or fewer aggregates",
                           view->name, size / (double)table.size);
    }
}

void rollup_warn_of_size(struct sql_execution *x, const struct table *view)
{
    const struct table *source =
        catalog_table_of_id(x->context->catalog, view->declared.rollup.source_id);
    if (source == NULL || resident_series_of(source->series, UINT64_MAX).count == 0 ||
        view->declared.rollup.parent_id != 0) {
        return;
    }
    struct tsdb_view *v = sql_transaction_view(x->transaction, x->context, false);
    if (v == NULL) {
        return;
    }
    bool was_paused = sql_guard_pause(); /* a longjmp() out of the guard would leak the read view */
    view = catalog_table_of_id(v->version->catalog, view->id);
    if (view != NULL) {
        judge(x, v, view);
    }
    sql_guard_resume(was_paused);
    sql_transaction_release(x->transaction, v);
}
