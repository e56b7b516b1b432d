/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the cost of computing a state view's buckets, and ends each window when it reaches the
 * work limit. */
#include "tsdb/rollup/rollup_window.h"

#include "base/mem.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/rollup/rollup_pieces.h"
#include "tsdb/rollup/rollup_twins.h"

/* Costs of the SQL executor for each row, bucket and run, in units of one scanned row. */
enum { ROW_WORK = 4, BUCKET_WORK = 1024, RUN_WORK = 4096, BATCH_ROWS = 1024 };

/* Reads the rows, or the store of one level. */
struct source {
    struct scan_request request;
    struct twin_room twin;
    struct series_reader *reader;
    struct rows rows;
};

struct rollup_window {
    struct bucket_scale scale;
    struct rollup_plan plan;
    struct rollup_pieces pieces;
    uint32_t size_position;
    struct source sources[ROLLUP_FROM_ROWS + 1];
    uint64_t work;
    uint64_t work_max;
    /* State for the current series. */
    uint64_t work_end;
    bool has_bucket;
    int64_t bucket_last;
};

static void open_source(struct rollup_window *w, const struct tsdb_view *v, size_t level,
                        struct table *t)
{
    struct source *s = &w->sources[level];
    s->request = (struct scan_request){.table = t,
                                       .positions = &w->size_position,
                                       .read_count = t->is_store ? 1 : 0,
                                       .from = INT64_MIN,
                                       .until = INT64_MAX};
    s->reader = series_reader_new(v, &s->request);
    rows_init(&s->rows, t, s->request.positions, s->request.read_count);
}

struct rollup_window *rollup_window_open(const struct tsdb_view *v, const struct table *view,
                                         uint64_t through_id)
{
    const struct rollup_definition *d = &view->declared.rollup;
    struct table *source = catalog_table_of_id(v->version->catalog, d->source_id);
    struct rollup_window *w = mem_zalloc(sizeof *w);
    w->scale = (struct bucket_scale){d->width, d->origin};
    w->work_max = SERIES_READER_STEP;
    w->size_position = 1 + STATE_WORD_SIZE;
    rollup_plan_for_states(
        &w->plan, v,
        &(struct rollup_demand){
            .source = source, .view_id = through_id, .is_content = true, .stored_from = INT64_MIN});
    rollup_pieces_init(&w->pieces, &w->plan);
    for (size_t i = 0; i < w->plan.level_count; i++) {
        open_source(w, v, i, w->plan.levels[i].view->store);
    }
    open_source(w, v, ROLLUP_FROM_ROWS, source);
    return w;
}

void rollup_window_close(struct rollup_window *w)
{
    if (w == NULL) {
        return;
    }
    for (size_t i = 0; i <= ROLLUP_FROM_ROWS; i++) {
        series_reader_close(w->sources[i].reader);
        rows_deinit(&w->sources[i].rows);
    }
    rollup_pieces_deinit(&w->pieces);
    mem_free(w);
}

void rollup_window_limit(struct rollup_window *w, uint64_t work_max)
{
    w->work_max = work_max > 0 ? work_max : 1;
}

static bool is_full(const struct rollup_window *w)
{
    return w->work >= w->work_end;
}

/* Adds the cost of a batch to w->work. Each byte of stored states costs as much as a scanned
 * row. */
static void count_rows(struct rollup_window *w, const struct rows *rows)
{
    for (size_t row = 0; row < rows->count && !is_full(w);) {
        if (!w->has_bucket || rows->times[row] > w->bucket_last) {
            int64_t start = 0;
            bucket_range(&w->scale, rows->times[row], &start, &w->bucket_last);
            w->has_bucket = true;
            w->work += BUCKET_WORK;
        }
        size_t end = rows_find_after(rows, row, w->bucket_last);
        w->work += (end - row) * ROW_WORK;
        for (size_t i = row; rows->column_count > 0 && i < end; i++) {
            w->work += rows->columns[0].words[i];
        }
        row = end;
    }
}

static enum err_code count_piece(struct rollup_window *w, const struct series *series,
                                 const struct rollup_piece *p, struct err *e)
{
    struct source *s = &w->sources[p->level];
    const struct series *read = p->level == ROLLUP_FROM_ROWS
                                    ? series
                                    : rollup_twin_find(s->request.table, series->id, &s->twin);
    if (read == NULL) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    series_reader_begin_within(s->reader, read, p->first, p->last);
    for (bool done = false; !done && code == ERR_OK && !is_full(w);) {
        rows_clear(&s->rows);
        code = series_reader_next(s->reader, &s->rows, BATCH_ROWS, &done, e);
        if (code == ERR_OK) {
            count_rows(w, &s->rows);
        }
    }
    return code;
}

enum err_code rollup_window_narrow(struct rollup_window *w, const struct series *s, int64_t from,
                                   int64_t *until, bool *has_data, struct err *e)
{
    enum err_code code = ERR_OK;
    w->work_end = w->work + w->work_max;
    w->has_bucket = false;
    rollup_pieces_divide(&w->pieces, s->id, from, *until);
    for (size_t i = 0; i < w->pieces.count && code == ERR_OK && !is_full(w); i++) {
        code = count_piece(w, s, &w->pieces.items[i], e);
    }
    if (is_full(w) && w->bucket_last < *until) {
        *until = w->bucket_last;
    }
    *has_data |= w->has_bucket;
    w->work += w->has_bucket ? RUN_WORK : 1 + w->pieces.count;
    return code;
}

uint64_t rollup_window_work(const struct rollup_window *w)
{
    return w->work;
}
