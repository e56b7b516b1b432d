/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the rows of several short series as one block, with the time and series id as extra
 * columns, and decodes such blocks. */
#include "tsdb/codec/shared_block.h"

#include "base/check.h"
#include "base/mem.h"

enum {
    ROWS_FULL = 1024,
    VALUES_FULL = 16 * 1024,
    /* A reader of one series decodes the whole block, so a block of so many does not grow large. */
    LARGE_SERIES_FULL = 64,
    EXTRA_COLUMNS = 2,
};

struct shared_limits {
    size_t row_count;
    size_t value_count;
    size_t strings_size;
};

/* A block is full when it reaches one of these. The second entry is for large blocks. */
static const struct shared_limits block_limits[] = {
    {ROWS_FULL, VALUES_FULL, (size_t)128 * LIMIT_KIB},
    {(size_t)2 * ROWS_FULL, (size_t)8 * VALUES_FULL, (size_t)512 * LIMIT_KIB},
};

/* Per-series limits, so that a block holds several series even of a very wide table. */
static const struct shared_limits series_limits[] = {
    {SHARED_SERIES_ROWS_MAX, VALUES_FULL / 2, (size_t)16 * LIMIT_KIB},
    {SHARED_LARGE_SERIES_ROWS_MAX, (size_t)4 * VALUES_FULL, (size_t)256 * LIMIT_KIB},
};

void shared_rows_deinit(struct shared_rows *s)
{
    rows_deinit(&s->rows);
    mem_free(s->series_ids);
    *s = (struct shared_rows){0};
}

bool shared_block_is_large(const struct table *t)
{
    if (t->column_count - 1 <= VALUES_FULL / ROWS_FULL || !table_traits(t)->keeps_equal_times) {
        return false;
    }
    for (size_t i = 1; i < t->column_count; i++) {
        if (value_is_long(t->columns[i].type)) {
            return true;
        }
    }
    return false;
}

bool shared_rows_accept(const struct rows *rows, bool is_large)
{
    const struct shared_limits *most = &series_limits[is_large ? 1 : 0];
    if (rows->count > most->row_count ||
        rows->count * (rows->table->column_count - 1) > most->value_count) {
        return false;
    }
    size_t size = 0;
    for (size_t i = 0; i < rows->count && rows->heap.size > most->strings_size; i++) {
        size += rows_string_size(rows, i);
    }
    return size <= most->strings_size;
}

void shared_rows_append(struct shared_rows *s, uint64_t series_id, const struct rows *rows)
{
    size_t at = s->rows.count;
    CHECK(at == 0 || s->series_ids[at - 1] < series_id);
    rows_append(&s->rows, rows, 0, rows->count);
    s->series_ids = mem_grow(s->series_ids, &s->id_capacity, s->rows.count, sizeof(uint64_t));
    for (; at < s->rows.count; at++) {
        s->series_ids[at] = series_id;
    }
}

static bool reaches_limits(const struct rows *rows, const struct shared_limits *l)
{
    return rows->count >= l->row_count ||
           rows->count * (rows->table->column_count - 1) >= l->value_count ||
           rows->heap.size >= l->strings_size;
}

static size_t count_shared_series(const struct shared_rows *s)
{
    size_t count = 1;
    for (size_t i = 1; i < s->rows.count; i++) {
        count += s->series_ids[i] != s->series_ids[i - 1] ? 1 : 0;
    }
    return count;
}

bool shared_rows_are_full(const struct shared_rows *s, bool is_large)
{
    const struct table *t = s->rows.table;
    if (table_has_row_ids(t) &&
        (s->rows.count >= rows_block_max(t) || s->rows.heap.size >= rows_block_heap_max(t))) {
        return true;
    }
    return reaches_limits(&s->rows, &block_limits[0]) &&
           (!is_large || reaches_limits(&s->rows, &block_limits[1]) ||
            count_shared_series(s) >= LARGE_SERIES_FULL);
}

size_t shared_rows_find(const struct shared_rows *s, uint64_t series_id)
{
    size_t low = 0;
    for (size_t count = s->rows.count; count > 0; count /= 2) {
        low += s->series_ids[low + count / 2] < series_id ? count - count / 2 : 0;
    }
    return low;
}

/* Builds a synthetic table with the columns of 'rows' at positions 1 to n, followed by the time and
 * series id columns. */
static struct table *open_table(const struct rows *rows)
{
    struct table *t = mem_zalloc(sizeof *t);
    size_t n = rows->column_count;
    t->column_count = 1 + n + EXTRA_COLUMNS;
    t->columns = mem_array(t->column_count, sizeof *t->columns);
    for (size_t i = 0; i < n; i++) {
        t->columns[1 + i].id = rows->table->columns[rows->columns[i].place].id;
    }
    t->columns[1 + n].id = SHARED_TIME_ID;
    t->columns[2 + n].id = SHARED_SERIES_ID;
    return t;
}

/* Presents 's' as rows of the synthetic table of open_table(), borrowing its columns and heap. The
 * time of each row is its row number. */
static struct rows open_view(const struct shared_rows *s)
{
    struct rows view = s->rows;
    size_t n = s->rows.column_count;
    view.table = open_table(&s->rows);
    view.column_count = n + EXTRA_COLUMNS;
    view.columns = mem_array(view.column_count, sizeof *view.columns);
    view.times = mem_array(view.capacity, sizeof *view.times);
    uint8_t *nulls = mem_array(view.capacity, 1);
    for (size_t i = 0; i < view.column_count; i++) {
        view.columns[i] =
            i < n ? s->rows.columns[i] : (struct rows_column){.type = VALUE_INT64, .nulls = nulls};
        view.columns[i].place = 1 + i;
    }
    view.columns[n].words = (uint64_t *)s->rows.times; /* the real times become a value column */
    view.columns[n + 1].words = s->series_ids;
    return view;
}

static void close_view(struct rows *view)
{
    mem_free(view->columns[view->column_count - 1].nulls);
    mem_free(view->times);
    mem_free(view->columns);
    mem_free(view->table->columns);
    mem_free((void *)(uintptr_t)view->table);
}

void shared_block_encode(const struct shared_rows *s, enum encoding_set set, struct buf *out)
{
    struct rows view = open_view(s);
    for (size_t i = 0; i < view.count; i++) {
        view.times[i] = (int64_t)i;
    }
    block_encode(s->rows.table->id, &view, 0, view.count, set, out);
    close_view(&view);
}

bool shared_block_is_one(const struct block_header *h, const struct block_column *columns)
{
    const struct block_column *last = &columns[h->column_count - 1];
    return h->column_count > EXTRA_COLUMNS && last->id == SHARED_SERIES_ID &&
           last[-1].id == SHARED_TIME_ID;
}

static bool is_in_order(const struct shared_rows *s)
{
    const int64_t *times = s->rows.times;
    bool may_repeat = table_traits(s->rows.table)->keeps_equal_times;
    size_t most = series_limits[may_repeat ? 1 : 0].row_count;
    bool good = true;
    for (size_t i = 1; i < s->rows.count; i++) {
        uint64_t before = s->series_ids[i - 1];
        bool follows = times[i - 1] < times[i] || (may_repeat && times[i - 1] == times[i]);
        good = good && (before < s->series_ids[i] || (before == s->series_ids[i] && follows));
        good = good && (i < most || s->series_ids[i - most] != s->series_ids[i]);
    }
    return good;
}

enum err_code shared_block_decode(const struct block_input *in, struct shared_rows *s,
                                  struct err *e)
{
    struct block_header h;
    struct block_column *columns = NULL;
    enum err_code code = block_open(in, &h, &columns, e);
    mem_free(columns);
    if (code != ERR_OK) {
        return code;
    }
    rows_clear(&s->rows);
    /* Reserve first, so that decoding does not reallocate arrays that the view borrows. */
    rows_reserve(&s->rows, h.row_count);
    s->series_ids = mem_grow(s->series_ids, &s->id_capacity, h.row_count, sizeof(uint64_t));
    struct rows view = open_view(s);
    code = block_decode(in, &h, &view, e);
    size_t n = s->rows.column_count;
    s->rows.count = view.count;
    s->rows.heap = view.heap;
    for (size_t i = 0; i < n; i++) {
        s->rows.columns[i].any_null = view.columns[i].any_null;
    }
    bool complete = !view.columns[n].any_null && !view.columns[n + 1].any_null;
    close_view(&view);
    if (code == ERR_OK && !(complete && is_in_order(s))) {
        rows_clear(&s->rows);
        code = err_set(e, ERR_CORRUPT, "the series of a shared block are malformed");
    }
    return code;
}
