/* SPDX-License-Identifier: Apache-2.0 */
/* Appends, filters and searches batches of decoded rows in columnar form, and defines the size
 * limits of batches and blocks. */
#include "tsdb/codec/rows.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/short_copy.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/string_handle.h"

enum {
    COLUMNS_FULL = 64, /* tables with more columns get smaller batches */
    BATCH_MIN = 64,
    FITTED_ROWS = 32, /* rows_fit() measures so many at once */
    ORDINARY_BLOCK_ROWS = 256,
    ORDINARY_BLOCK_HEAP_SIZE = 32 * LIMIT_KIB,
};

void rows_init(struct rows *r, const struct table *table, const uint32_t *places, size_t count)
{
    *r = (struct rows){.table = table, .column_count = count};
    r->columns = mem_array(count + 1, sizeof *r->columns);
    for (size_t i = 0; i < count; i++) {
        CHECK(places[i] > 0);
        CHECK(places[i] < table->column_count);
        r->columns[i].place = places[i];
        r->columns[i].type = table->columns[places[i]].type;
    }
}

void rows_init_like(struct rows *r, const struct rows *other)
{
    *r = (struct rows){.table = other->table, .column_count = other->column_count};
    r->columns = mem_array(r->column_count + 1, sizeof *r->columns);
    for (size_t i = 0; i < r->column_count; i++) {
        r->columns[i].place = other->columns[i].place;
        r->columns[i].type = other->columns[i].type;
    }
}

void rows_deinit(struct rows *r)
{
    for (size_t i = 0; i < r->column_count; i++) {
        mem_free(r->columns[i].words);
        mem_free(r->columns[i].nulls);
    }
    mem_free(r->columns);
    mem_free(r->times);
    buf_deinit(&r->heap);
    *r = (struct rows){0};
}

void rows_clear(struct rows *r)
{
    r->count = 0;
    for (size_t i = 0; i < r->column_count; i++) {
        r->columns[i].any_null = false;
    }
    buf_reset(&r->heap);
}

void rows_reserve(struct rows *r, size_t more)
{
    size_t need = r->count + more;
    if (need <= r->capacity) {
        return;
    }
    size_t capacity = r->capacity * 2 > need ? r->capacity * 2 : need;
    r->times = mem_resize(r->times, capacity * sizeof *r->times);
    for (size_t i = 0; i < r->column_count; i++) {
        struct rows_column *c = &r->columns[i];
        c->words = mem_resize(c->words, capacity * sizeof *c->words);
        c->nulls = mem_resize(c->nulls, capacity);
    }
    r->capacity = capacity;
}

size_t rows_size(const struct rows *r)
{
    return r->capacity * (sizeof *r->times + r->column_count * (sizeof(uint64_t) + 1)) +
           r->heap.capacity;
}

uint64_t rows_put_string(struct rows *r, struct bytes b)
{
    CHECK(b.size <= LIMIT_STRING_SIZE_MAX);
    uint64_t word = string_handle_of(r->heap.size, b.size);
    buf_put_bytes(&r->heap, b);
    return word;
}

struct bytes rows_heap_string(struct bytes heap, uint64_t word)
{
    return string_handle_text(heap, word);
}

struct bytes rows_string(const struct rows *r, uint64_t word)
{
    return rows_heap_string(buf_bytes(&r->heap), word);
}

static size_t sum_string_sizes(const uint64_t *handles, size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        size += string_handle_size(handles[i]);
    }
    return size;
}

static void append_heap_range(struct buf *to, struct bytes heap, size_t from, size_t end)
{
    if (from < end) {
        CHECK(end <= heap.size);
        CHECK(end - from <= to->capacity - to->size);
        (void)short_copy(to->data + to->size, bytes_of(heap.data + from, end - from));
        to->size += end - from;
    }
}

/* Strings that are adjacent in 'heap' are copied together. */
static void append_heap_strings(struct buf *to, uint64_t *copies, struct bytes heap,
                                const struct rows_column *c, size_t from, size_t count)
{
    const uint64_t *words = c->words + from;
    const uint8_t *nulls = c->nulls + from;
    buf_reserve(to, sum_string_sizes(words, count));
    size_t first = 0;
    size_t end = 0;
    for (size_t i = 0, offset = to->size; i < count; i++) {
        size_t size = string_handle_size(words[i]);
        size_t source = (size_t)(words[i] >> STRING_HANDLE_SIZE_BITS);
        if (source != end && size > 0) {
            append_heap_range(to, heap, first, end);
            first = source;
            end = source;
        }
        copies[i] = nulls[i] == 0 ? string_handle_of(offset, size) : 0;
        offset += size;
        end += size;
    }
    append_heap_range(to, heap, first, end);
}

static void append_column(struct rows *dst, const struct rows *src, size_t column, size_t from,
                          size_t count)
{
    struct rows_column *to = &dst->columns[column];
    const struct rows_column *c = &src->columns[column];
    CHECK(to->place == c->place);
    to->any_null = to->any_null || c->any_null;
    if (count == 1 && !value_is_long(c->type)) { /* saves two calls for each last value */
        to->nulls[dst->count] = c->nulls[from];
        to->words[dst->count] = c->words[from];
        return;
    }
    memcpy(to->nulls + dst->count, c->nulls + from, count);
    if (!value_is_long(c->type)) {
        memcpy(to->words + dst->count, c->words + from, count * sizeof *c->words);
        return;
    }
    append_heap_strings(&dst->heap, to->words + dst->count, buf_bytes(&src->heap), c, from, count);
}

void rows_append(struct rows *dst, const struct rows *src, size_t from, size_t to)
{
    CHECK(from <= to);
    CHECK(to <= src->count);
    CHECK(dst->column_count == src->column_count);
    size_t count = to - from;
    if (count == 0) {
        return;
    }
    rows_reserve(dst, count);
    memcpy(dst->times + dst->count, src->times + from, count * sizeof *src->times);
    for (size_t i = 0; i < src->column_count; i++) {
        append_column(dst, src, i, from, count);
    }
    dst->count += count;
}

void rows_swap(struct rows *a, struct rows *b)
{
    CHECK(a->table == b->table);
    CHECK(a->column_count == b->column_count);
    struct rows rows = *a;
    *a = *b;
    *b = rows;
}

void rows_overlay(struct rows *dst, const struct rows *src, size_t at)
{
    CHECK(dst->count > 0);
    CHECK(at < src->count);
    CHECK(dst->column_count == src->column_count);
    size_t last = dst->count - 1;
    for (size_t i = 0; i < src->column_count; i++) {
        const struct rows_column *c = &src->columns[i];
        if (c->nulls[at] == 0) {
            dst->columns[i].nulls[last] = 0;
            dst->columns[i].words[last] = value_is_long(c->type)
                                              ? rows_put_string(dst, rows_string(src, c->words[at]))
                                              : c->words[at];
        }
    }
}

bool rows_have_strings(const struct rows *r)
{
    for (size_t i = 0; i < r->column_count; i++) {
        if (value_is_long(r->columns[i].type)) {
            return true;
        }
    }
    return false;
}

void rows_keep(struct rows *r, size_t from, size_t to)
{
    CHECK(from <= to);
    CHECK(to <= r->count);
    r->count = to - from;
    if (from == 0) {
        return;
    }
    memmove(r->times, r->times + from, r->count * sizeof *r->times);
    for (size_t i = 0; i < r->column_count; i++) {
        struct rows_column *c = &r->columns[i];
        memmove(c->words, c->words + from, r->count * sizeof *c->words);
        memmove(c->nulls, c->nulls + from, r->count);
    }
}

void rows_remove(struct rows *r, size_t from, size_t to)
{
    CHECK(from <= to);
    CHECK(to <= r->count);
    size_t behind = r->count - to;
    if (behind > 0) {
        memmove(r->times + from, r->times + to, behind * sizeof *r->times);
    }
    for (size_t i = 0; i < r->column_count && behind > 0; i++) {
        struct rows_column *c = &r->columns[i];
        memmove(c->words + from, c->words + to, behind * sizeof *c->words);
        memmove(c->nulls + from, c->nulls + to, behind);
    }
    r->count = from + behind;
}

static void move_rows(struct rows *r, size_t to, size_t from, size_t count)
{
    memmove(r->times + to, r->times + from, count * sizeof *r->times);
    for (size_t i = 0; i < r->column_count; i++) {
        struct rows_column *c = &r->columns[i];
        memmove(c->words + to, c->words + from, count * sizeof *c->words);
        memmove(c->nulls + to, c->nulls + from, count);
    }
}

/* Moves row from + offsets[i] to row to + i, for each i below 'count'. */
static void gather_rows(struct rows *r, size_t to, size_t from, const uint16_t *offsets,
                        size_t count)
{
    for (size_t row = 0; row < count; row++) {
        r->times[to + row] = r->times[from + offsets[row]];
    }
    for (size_t i = 0; i < r->column_count; i++) {
        uint64_t *words = r->columns[i].words;
        uint8_t *nulls = r->columns[i].nulls;
        for (size_t row = 0; row < count; row++) {
            words[to + row] = words[from + offsets[row]];
            nulls[to + row] = nulls[from + offsets[row]];
        }
    }
}

void rows_select(struct rows *r, size_t from, const uint8_t *keep)
{
    enum { PIECE = 256 };
    size_t to = from;
    for (size_t first = from; first < r->count; first += PIECE) {
        uint16_t offsets[PIECE];
        size_t size = r->count - first < PIECE ? r->count - first : PIECE;
        size_t kept = column_loops()->list_kept(keep + (first - from), size, offsets);
        if (kept < size) {
            gather_rows(r, to, first, offsets, kept);
        } else if (to < first) {
            move_rows(r, to, first, kept);
        }
        to += kept;
    }
    r->count = to;
}

size_t rows_string_size(const struct rows *r, size_t row)
{
    size_t size = 0;
    for (size_t i = 0; i < r->column_count; i++) {
        const struct rows_column *c = &r->columns[i];
        if (value_is_long(c->type) && c->nulls[row] == 0) {
            size += string_handle_size(c->words[row]);
        }
    }
    return size;
}

static size_t size_of_strings(const struct rows *r, size_t from, size_t count)
{
    size_t size = 0;
    for (const struct rows_column *c = r->columns; c < r->columns + r->column_count; c++) {
        size += value_is_long(c->type) ? sum_string_sizes(c->words + from, count) : 0;
    }
    return size;
}

size_t rows_fit(const struct rows *r, size_t from, size_t size_max)
{
    CHECK(from < r->count);
    if (r->heap.size <= size_max) {
        return r->count;
    }
    size_t size = rows_string_size(r, from);
    size_t to = from + 1;
    for (; to + FITTED_ROWS <= r->count; to += FITTED_ROWS) {
        size_t more = size_of_strings(r, to, FITTED_ROWS);
        if (size + more > size_max) {
            break;
        }
        size += more;
    }
    while (to < r->count) {
        size += rows_string_size(r, to);
        if (size > size_max) {
            break;
        }
        to++;
    }
    return to;
}

size_t rows_find(const struct rows *r, size_t from, int64_t time)
{
    size_t low = from;
    size_t high = r->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (r->times[middle] < time) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

size_t rows_find_after(const struct rows *r, size_t from, int64_t time)
{
    return time == INT64_MAX ? r->count : rows_find(r, from, time + 1);
}

size_t rows_batch_max(size_t column_count)
{
    if (column_count <= COLUMNS_FULL) {
        return LIMIT_BLOCK_ROWS_MAX;
    }
    size_t rows = (size_t)LIMIT_BLOCK_ROWS_MAX * COLUMNS_FULL / column_count;
    return rows > BATCH_MIN ? rows : BATCH_MIN;
}

size_t rows_block_max(const struct table *t)
{
    size_t rows = rows_batch_max(t->column_count);
    return table_has_row_ids(t) && rows > ORDINARY_BLOCK_ROWS ? ORDINARY_BLOCK_ROWS : rows;
}

size_t rows_block_heap_max(const struct table *t)
{
    return table_has_row_ids(t) ? (size_t)ORDINARY_BLOCK_HEAP_SIZE : ROWS_HEAP_SIZE;
}
