/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the rows of several series into one batch. */
#include "tsdb/query/row_batches.h"

#include "base/mem.h"
#include "tsdb/catalog/active_series.h"

enum { BATCH_SIZE = 640 * LIMIT_KIB, BATCH_SERIES_MAX = 8192 };

static bool is_active(const void *table, uint64_t series_id)
{
    return active_series_of_id(((const struct table *)table)->series, series_id) != NULL;
}

void row_batches_init(struct row_batches *b, const struct tsdb_view *v, const struct table *t,
                      int64_t last)
{
    *b = (struct row_batches){.series_max = BATCH_SERIES_MAX,
                              .view = v,
                              .places = mem_array(t->column_count, sizeof *b->places)};
    for (uint32_t i = 1; i < t->column_count; i++) {
        b->places[i - 1] = i;
    }
    rows_init(&b->rows, t, b->places, t->column_count - 1);
    b->merge =
        row_merge_new(&(struct row_range){t, b->places, t->column_count - 1, INT64_MIN, last});
    row_merge_expect(b->merge, is_active, t);
    b->cursor = series_cursor_open(v, t, series_between(INT64_MIN, last));
}

void row_batches_deinit(struct row_batches *b)
{
    row_merge_close(b->merge);
    (void)!series_cursor_close(b->cursor, ERR_OK, NULL);
    rows_deinit(&b->rows);
    buf_deinit(&b->tags);
    mem_free(b->runs);
    mem_free(b->places);
}

/* The rows that still fit. */
static size_t room_of(const struct row_batches *b)
{
    size_t row_size = (b->rows.column_count + 1) * sizeof(uint64_t) + 1;
    size_t size = (b->rows.count * row_size) + b->rows.heap.size + b->tags.size;
    return size < BATCH_SIZE ? (BATCH_SIZE - size) / row_size : 0;
}

static enum err_code read_run(struct row_batches *b, struct err *e)
{
    size_t first = b->rows.count;
    bool is_done = false;
    for (size_t room; !is_done && (room = room_of(b)) > 0;) {
        size_t max = b->rows.count + (room < LIMIT_BLOCK_ROWS_MAX ? room : LIMIT_BLOCK_ROWS_MAX);
        if (row_merge_next(b->merge, &b->rows, max, &is_done, e) != ERR_OK) {
            return e->code;
        }
    }
    if (b->rows.count > first) {
        struct bytes tags = series_tags(b->series, b->view->index);
        b->runs = mem_grow(b->runs, &b->run_capacity, b->run_count + 1, sizeof *b->runs);
        b->runs[b->run_count++] =
            (struct row_run){b->series->id, first, b->rows.count, b->tags.size, tags.size};
        buf_put_bytes(&b->tags, tags);
    }
    b->series = is_done ? NULL : b->series;
    return ERR_OK;
}

enum err_code row_batches_next(struct row_batches *b, struct err *e)
{
    enum err_code code = ERR_OK;
    rows_clear(&b->rows);
    buf_reset(&b->tags);
    b->run_count = 0;
    for (size_t i = 0; i < b->series_max && code == ERR_OK && room_of(b) > 0; i++) {
        if (b->series == NULL) {
            b->series = series_cursor_next(b->cursor);
            if (b->series == NULL) {
                b->is_done = true;
                return series_cursor_check(b->cursor, e);
            }
            row_merge_begin(b->merge);
            view_add_sources(b->view, b->series, b->merge);
        }
        code = read_run(b, e);
    }
    return code;
}
