/* SPDX-License-Identifier: Apache-2.0 */
/* Reads stored rows, usually from cold parts, and encodes them as recall steps, which bring the
 * rows back into memory. */
#include "tsdb/transaction/recall.h"

#include <stdlib.h>

#include "base/mem.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/transaction/cold_overlap.h"
#include "tsdb/transaction/recall_step.h"
#include "tsdb/transaction/replaced_rows.h"
#include "tsdb/view.h"

enum { REPLACED_STEP_SIZE = 512 * LIMIT_KIB };

/* State for reading the old rows that one write needs. */
struct reader {
    const struct tsdb_view *view;
    size_t size_max; /* limit for 'body', in bytes */
    struct buf body;
    struct recall_series series;
    struct row_merge *merge;
    struct rows rows;
};

static int compare_wanted(const void *a, const void *b)
{
    const struct wanted_row *x = a;
    const struct wanted_row *y = b;
    if (x->series->id != y->series->id) {
        return x->series->id < y->series->id ? -1 : 1;
    }
    return x->time < y->time ? -1 : x->time > y->time;
}

/* Sorts the rows and removes duplicates. Returns the new count. */
static size_t sort_wanted(struct wanted_row *rows, size_t count)
{
    qsort(rows, count, sizeof *rows, compare_wanted);
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (kept == 0 || compare_wanted(&rows[kept - 1], &rows[i]) != 0) {
            rows[kept++] = rows[i];
        }
    }
    return kept;
}

/* Lists the rows of the write that need a cold part, sorted and without duplicates. Returns their
 * number. */
static size_t list_wanted(const struct version *v, const struct write_batch *w,
                          struct wanted_row *out)
{
    struct cold_overlap overlap;
    size_t count = 0;
    cold_overlap_init(&overlap, v, w, NULL);
    for (size_t row = 0; cold_overlap_next(&overlap, &row); row++) {
        out[count++] = (struct wanted_row){overlap.series, write_batch_time(w, row)};
    }
    cold_overlap_deinit(&overlap);
    return sort_wanted(out, count);
}

static bool is_full(const struct reader *r)
{
    return r->body.size + r->series.ranges.size + r->series.rows.size >= r->size_max;
}

/* Adds the wanted rows up to time 'last' to the step. r->rows has all stored rows up to that time.
 * Neighbours with no other stored row between them share a range, so that a backfill into a gap
 * needs only one tombstone. Returns the number of wanted rows consumed, at least one. */
static size_t take_rows(struct reader *r, const struct wanted_row *wanted, size_t count,
                        int64_t last)
{
    int64_t from = wanted[0].time;
    size_t at = 0;
    size_t i = 0;
    for (; i == 0 || (i < count && wanted[i].time <= last && !is_full(r)); i++) {
        size_t found = rows_find(&r->rows, at, wanted[i].time);
        if (i > 0 && found > at) {
            recall_series_put_range(&r->series, from, wanted[i - 1].time);
            from = wanted[i].time;
        }
        at = found;
        if (at < r->rows.count && r->rows.times[at] == wanted[i].time) {
            recall_series_put_row(&r->series, &r->rows, at++);
        }
    }
    recall_series_put_range(&r->series, from, wanted[i - 1].time);
    return i;
}

/* Each read begins at a wanted time, so the blocks between distant rows are not fetched. */
static enum err_code read_series(struct reader *r, const struct wanted_row *wanted, size_t count,
                                 struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < count && (i == 0 || !is_full(r));) {
        bool done = false;
        row_merge_begin(r->merge);
        row_merge_set_times(r->merge, wanted[i].time, wanted[count - 1].time);
        view_add_sources(r->view, wanted->series, r->merge);
        rows_clear(&r->rows);
        size_t max = rows_batch_max(r->rows.column_count + 1);
        code = row_merge_next(r->merge, &r->rows, count - i < max ? count - i : max, &done, e);
        if (code == ERR_OK) {
            i += take_rows(r, wanted + i, count - i,
                           done ? INT64_MAX : r->rows.times[r->rows.count - 1]);
        }
    }
    recall_step_put_series(&r->body, wanted->series->key, &r->series);
    return code;
}

static enum err_code read_table(struct reader *r, const struct table *t,
                                const struct wanted_row *wanted, size_t count, struct err *e)
{
    uint32_t *places = mem_array(t->column_count, sizeof *places);
    for (size_t i = 1; i < t->column_count; i++) {
        places[i - 1] = (uint32_t)i;
    }
    r->merge =
        row_merge_new(&(struct row_range){t, places, t->column_count - 1, INT64_MIN, INT64_MAX});
    rows_init(&r->rows, t, places, t->column_count - 1);
    recall_step_begin(&r->body, t, r->view->index);
    enum err_code code = ERR_OK;
    for (size_t first = 0, end = 0; code == ERR_OK && first < count && (first == 0 || !is_full(r));
         first = end) {
        while (end < count && wanted[end].series == wanted[first].series) {
            end++;
        }
        code = read_series(r, wanted + first, end - first, e);
    }
    rows_deinit(&r->rows);
    row_merge_close(r->merge);
    mem_free(places);
    return code;
}

static enum err_code put_step(struct reader *r, const struct table *t,
                              const struct wanted_row *wanted, size_t count, struct buf *steps,
                              struct err *e)
{
    enum err_code code = count == 0 ? ERR_OK : read_table(r, t, wanted, count, e);
    if (code == ERR_OK && count > 0) {
        transaction_put_step(steps, &(struct step){STEP_RECALL, buf_bytes(&r->body)});
    }
    buf_deinit(&r->body);
    return code;
}

/* Appends the recall step for one write. It uses the table as the view defines it, because recall
 * steps precede all DDL of the transaction. */
static enum err_code recall_write(const struct tsdb_view *v, const struct write_batch *w,
                                  size_t size_max, struct buf *steps, struct err *e)
{
    struct wanted_row *wanted = mem_array(w->row_count + 1, sizeof *wanted);
    size_t count = list_wanted(v->version, w, wanted);
    struct reader r = {.view = v, .size_max = size_max - steps->size};
    const struct table *t = catalog_version(v->version->catalog, w->table);
    enum err_code code = put_step(&r, t, wanted, count, steps, e);
    mem_free(wanted);
    return code == ERR_OK ? ERR_OK
                          : err_wrap(e, "the write needs old rows of table \"%s\"", t->name);
}

enum err_code recall_replaced(const struct tsdb_view *v, const struct table *t, uint64_t index,
                              uint64_t *series_id, struct buf *steps, struct err *e)
{
    struct wanted_rows found = {0};
    struct reader r = {.view = v, .size_max = REPLACED_STEP_SIZE};
    enum err_code code = replaced_rows_find(v, t, index, series_id, &found, e);
    if (code == ERR_OK && found.count > 0) {
        /* Resume here, because the step may be refused or incomplete. */
        *series_id = found.items[0].series->id;
        code = put_step(&r, t, found.items, sort_wanted(found.items, found.count), steps, e);
    }
    mem_free(found.items);
    return code;
}

enum err_code recall_make(const struct tsdb_view *v, const struct command *command, size_t size_max,
                          struct buf *steps, struct err *e)
{
    struct step_walk walk = step_walk_begin(v->version->catalog, NULL, v->index + 1);
    struct write_batch w = {0};
    struct effect_reader r = effect_reader_of(command, &walk);
    enum err_code code = ERR_OK;
    walk.is_lenient = true;
    for (struct logged_effect x;
         code == ERR_OK && steps->size < size_max && effect_reader_next(&r, &x);) {
        switch (x.kind) {
        case EFFECT_INSERT:
            if (write_batch_read(&w, walk.catalog, x.body, e) == ERR_OK) {
                code = recall_write(v, &w, size_max, steps, e);
            }
            break;
        case EFFECT_UPDATE:
        case EFFECT_REMOVE:
        case EFFECT_DELETE_RANGE:
        case EFFECT_RETAG:
        case EFFECT_BUCKETS:
        case EFFECT_REFRESH:
        case EFFECT_RECALL:
        case EFFECT_NONE:
            break;
        }
    }
    write_batch_deinit(&w);
    step_walk_end(&walk);
    return code;
}

struct bytes recall_strip(struct bytes transaction)
{
    struct effect_reader r = effect_reader_of_steps(transaction);
    struct bytes rest = transaction;
    for (struct logged_effect x; effect_reader_next(&r, &x) && x.kind == EFFECT_RECALL;) {
        rest = bytes_of(r.rest.data, r.rest.size);
    }
    return rest;
}
