/* SPDX-License-Identifier: Apache-2.0 */
/* Reads one series from a memtable. It sorts late rows, applies deduplication and deletes, and
 * converts rows of older table versions. */
#include "tsdb/store/memory_source.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "base/short_copy.h"
#include "tsdb/codec/string_handle.h"
#include "tsdb/store/row_journal.h"

/* At this many moves per row, insertion sort is about as slow as qsort(). */
enum { MOVES_PER_PLACE_MAX = 32 };

void memory_source_deinit(struct memory_source *s)
{
    mem_free(s->pieces);
    mem_free(s->places);
    *s = (struct memory_source){0};
}

/* Returns the first position in the sorted 'times' whose time is at least 'time'. */
static size_t lower_bound(const int64_t *times, size_t count, int64_t time)
{
    size_t low = 0;
    while (low < count) {
        size_t middle = low + (count - low) / 2;
        if (times[middle] < time) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

static void add_piece(struct memory_source *s, size_t *capacity, const struct memory_chunk *c,
                      size_t from, size_t to)
{
    s->pieces = mem_grow(s->pieces, capacity, s->piece_count + 1, sizeof *s->pieces);
    s->pieces[s->piece_count++] = (struct memory_piece){c, from, to};
}

/* Returns the first position in the sorted 'times' whose time is greater than 'time'. */
static size_t upper_bound(const int64_t *times, size_t count, int64_t time)
{
    return time == INT64_MAX ? count : lower_bound(times, count, time + 1);
}

/* For a series in time order, lists the rows of each chunk that lie in the time range. */
static void list_ordered(struct memory_source *s, const struct memory_series *series,
                         const struct memory_range *r)
{
    size_t capacity = 0;
    for (const struct memory_chunk *c = memory_series_first(series); c != NULL;
         c = memory_chunk_next(c)) {
        size_t rows = memory_chunk_rows(c, r->index);
        if (rows == 0) {
            return;
        }
        const int64_t *times = memory_chunk_times(c);
        if (times[0] > r->until) {
            return;
        }
        if (times[rows - 1] < r->from) {
            continue;
        }
        size_t first = times[0] >= r->from ? 0 : lower_bound(times, rows, r->from);
        size_t end = times[rows - 1] <= r->until ? rows : upper_bound(times, rows, r->until);
        if (first < end) {
            add_piece(s, &capacity, c, first, end);
        }
    }
}

/* Orders by time. Equal times keep their arrival order, which is by chunk and then row. */
static int compare_places(const void *a, const void *b)
{
    const struct memory_place *x = a;
    const struct memory_place *y = b;
    if (x->time != y->time) {
        return x->time < y->time ? -1 : 1;
    }
    if (x->chunk != y->chunk) {
        return x->chunk < y->chunk ? -1 : 1;
    }
    return x->row < y->row ? -1 : x->row > y->row;
}

/* Among rows with the same time, keeps the first (DEDUP_DISCARD) or the last (DEDUP_OVERRIDE). The
 * other rules keep all. */
static void drop_repeated(struct memory_source *s, enum dedup_rule rule)
{
    if (rule == DEDUP_MERGE || rule == DEDUP_KEEP) {
        return;
    }
    size_t kept = 0;
    for (size_t i = 1; i < s->place_count; i++) {
        bool repeats = s->places[i].time == s->places[kept].time;
        kept += repeats ? 0 : 1;
        if (!repeats || rule == DEDUP_OVERRIDE) {
            s->places[kept] = s->places[i];
        }
    }
    s->place_count = kept + 1;
}

/* Tries insertion sort, because concurrent requests usually displace few rows, and not far. Gives
 * up and returns false if there is more disorder. */
static bool sort_by_insertion(struct memory_place *places, size_t count)
{
    size_t moves = 0;
    for (size_t i = 1; i < count; i++) {
        if (places[i - 1].time <= places[i].time) {
            continue;
        }
        struct memory_place place = places[i];
        size_t at = i;
        for (; at > 0 && places[at - 1].time > place.time; at--) {
            places[at] = places[at - 1];
        }
        places[at] = place;
        moves += i - at;
        if (moves > count * MOVES_PER_PLACE_MAX) {
            return false;
        }
    }
    return true;
}

static void sort_places(struct memory_source *s, enum dedup_rule rule)
{
    if (s->place_count == 0) {
        return;
    }
    if (!sort_by_insertion(s->places, s->place_count)) {
        qsort(s->places, s->place_count, sizeof *s->places, compare_places);
    }
    drop_repeated(s, rule);
}

static bool is_hidden(const struct memory_range *r, int64_t time, uint64_t index)
{
    for (size_t i = 0; i < r->hidden_count; i++) {
        const struct hidden *h = &r->hidden[i];
        if (index < h->index && time >= h->from && time <= h->until) {
            return true;
        }
    }
    return r->tombstones != NULL && series_tombstones_touch(r->tombstones, index, time, time);
}

/* Lists the visible ones of a chunk's first 'rows' rows. s->places must have room for all. */
static void add_places(struct memory_source *s, const struct memory_chunk *c, size_t rows,
                       struct memory_range r)
{
    const int64_t *times = memory_chunk_times(c);
    bool has_deletes = r.hidden_count > 0 || r.tombstones != NULL;
    uint32_t piece = (uint32_t)s->piece_count;
    struct memory_place *next = s->places + s->place_count;
    for (uint32_t row = 0; row < rows; row++) {
        int64_t time = times[row];
        if (time >= r.from && time <= r.until &&
            !(has_deletes && is_hidden(&r, time, memory_chunk_index(c, row)))) {
            *next++ = (struct memory_place){time, piece, row};
        }
    }
    s->place_count = (size_t)(next - s->places);
}

static void list_unordered(struct memory_source *s, const struct memory_series *series,
                           const struct memory_range *r)
{
    size_t capacity = 0;
    size_t place_capacity = 8;
    s->places = mem_array(place_capacity, sizeof *s->places);
    for (const struct memory_chunk *c = memory_series_first(series); c != NULL;
         c = memory_chunk_next(c)) {
        size_t rows = memory_chunk_rows(c, r->index);
        s->places = mem_grow(s->places, &place_capacity, s->place_count + rows, sizeof *s->places);
        add_places(s, c, rows, *r);
        add_piece(s, &capacity, c, 0, rows);
    }
    sort_places(s, series->rule);
}

/* Lists the newest version of each row of an ordinary table. A delete that hides the newest version
 * hides the older ones too. */
static void list_newest(struct memory_source *s, const struct row_directory *d,
                        const struct memory_range *r)
{
    size_t capacity = 0;
    size_t place_capacity = 8;
    s->places = mem_array(place_capacity, sizeof *s->places);
    int64_t from = r->from;
    const struct row_version *v = NULL;
    while ((v = row_directory_next(d, &from, r->until, r->index)) != NULL) {
        if (is_hidden(r, row_version_id(v), row_version_index(v))) {
            continue;
        }
        if (s->piece_count == 0 || s->pieces[s->piece_count - 1].chunk != v->chunk) {
            add_piece(s, &capacity, v->chunk, 0, 0);
        }
        s->places = mem_grow(s->places, &place_capacity, s->place_count + 1, sizeof *s->places);
        s->places[s->place_count++] =
            (struct memory_place){row_version_id(v), (uint32_t)s->piece_count - 1, v->row};
    }
}

/* Whether a delete came after the first row, so that it may hide some. */
static bool may_hide(const struct memory_series *series, const struct memory_range *r)
{
    const struct memory_chunk *first = memory_series_first(series);
    for (size_t i = 0; i < r->hidden_count && first != NULL; i++) {
        if (first->index_base < r->hidden[i].index) {
            return true;
        }
    }
    if (first == NULL || r->tombstones == NULL) {
        return false;
    }
    /* If the rows are in time order, ignore tombstones before the first row's time. They concern
     * older rows and may be very numerous. */
    bool ordered = memory_series_is_ordered(series, r->index) &&
                   memory_chunk_rows(first, r->index) > 0 && memory_chunk_times(first)[0] > r->from;
    return series_tombstones_touch(r->tombstones, first->index_base,
                                   ordered ? memory_chunk_times(first)[0] : r->from, r->until);
}

void memory_source_init(struct memory_source *s, const struct memory_series *series,
                        const struct memory_range *range)
{
    *s = (struct memory_source){.merges = series->rule == DEDUP_MERGE};
    if (range->from > range->until) {
        return;
    }
    bool repeats = series->rule != DEDUP_KEEP && memory_series_repeats(series, range->index);
    const struct row_directory *directory = memory_series_directory(series);
    bool simple = !repeats || (series->rule == DEDUP_OVERRIDE && directory == NULL);
    if (simple && memory_series_is_ordered(series, range->index) && !may_hide(series, range)) {
        s->repeats = repeats;
        list_ordered(s, series, range);
    } else if (directory != NULL) {
        list_newest(s, directory, range);
    } else {
        list_unordered(s, series, range);
    }
}

/* --- copying rows out --- */

/* Returns the column's position in the chunk's version of the table, or SIZE_MAX if that version
 * lacks it. */
static size_t place_in(const struct memory_chunk *c, const struct rows *rows,
                       const struct rows_column *column)
{
    return c->table == rows->table
               ? column->place
               : table_place_of_id(c->table, rows->table->columns[column->place].id);
}

/* Copies one value from chunk row 'from' to output row 'to'. 'place' is the column's position in
 * the chunk. */
static inline void put_value(struct rows *rows, struct rows_column *column,
                             const struct memory_chunk *c, size_t place, size_t from, size_t to)
{
    if (place == SIZE_MAX || memory_chunk_is_null(c, place, from)) {
        column->words[to] = 0;
        column->nulls[to] = 1;
        column->any_null = true;
        return;
    }
    if (value_is_long(column->type)) {
        column->words[to] = rows_put_string(rows, memory_chunk_string(c, place, from));
    } else {
        enum value_type stored = c->table->columns[place].type;
        uint64_t word = memory_chunk_word(c, place, from);
        column->words[to] = stored == column->type ? word : value_widen(stored, column->type, word);
    }
    column->nulls[to] = 0;
}

static void put_row(struct rows *rows, const struct memory_chunk *c, size_t row)
{
    rows->times[rows->count] = memory_chunk_times(c)[row];
    for (size_t i = 0; i < rows->column_count; i++) {
        struct rows_column *column = &rows->columns[i];
        put_value(rows, column, c, place_in(c, rows, column), row, rows->count);
    }
    rows->count++;
}

void memory_chunk_append_row(const struct memory_chunk *c, size_t row, struct rows *rows)
{
    rows_reserve(rows, 1);
    put_row(rows, c, row);
}

/* Tests whole bytes of the null bitmap, so a null in a neighboring row also gives true. The loads
 * are atomic, because the apply lane may be setting later bits. */
static bool may_have_nulls(const struct memory_chunk *c, size_t place, size_t from, size_t to)
{
    const uint8_t *bits = memory_chunk_nulls(c, place);
    uint8_t any = 0;
    for (size_t i = from / 8; i < (to + 7) / 8; i++) {
        any |= __atomic_load_n(bits + i, __ATOMIC_RELAXED);
    }
    return any != 0;
}

/* A column that the chunk does not hold is null. */
static void put_column(struct rows *rows, struct rows_column *column, const struct memory_chunk *c,
                       size_t from, size_t to)
{
    size_t place = place_in(c, rows, column);
    if (place == SIZE_MAX || !memory_chunk_holds(c, place)) {
        memset(column->words + rows->count, 0, (to - from) * sizeof *column->words);
        memset(column->nulls + rows->count, 1, to - from);
        column->any_null = true;
        return;
    }
    bool simple = !value_is_long(column->type) && column->type != VALUE_BOOL;
    if (!simple || c->table->columns[place].type != column->type) {
        for (size_t row = from; row < to; row++) {
            put_value(rows, column, c, place, row, rows->count + row - from);
        }
        return;
    }
    uint64_t *words = column->words + rows->count;
    uint8_t *nulls = column->nulls + rows->count;
    memcpy(words, memory_chunk_values(c, place) + from * 8, (to - from) * 8);
    if (!may_have_nulls(c, place, from, to)) {
        memset(nulls, 0, to - from);
        return;
    }
    for (size_t i = 0; i < to - from; i++) {
        nulls[i] = memory_chunk_is_null(c, place, from + i) ? 1 : 0;
        if (nulls[i] != 0) {
            words[i] = 0;
            column->any_null = true;
        }
    }
}

static void put_piece(struct rows *rows, const struct memory_chunk *c, size_t from, size_t to)
{
    memcpy(rows->times + rows->count, memory_chunk_times(c) + from,
           (to - from) * sizeof *rows->times);
    for (size_t i = 0; i < rows->column_count; i++) {
        put_column(rows, &rows->columns[i], c, from, to);
    }
    rows->count += to - from;
}

void memory_series_append_rows(const struct memory_series *s, uint64_t index, struct rows *rows)
{
    for (const struct memory_chunk *c = s->first; c != NULL; c = memory_chunk_next(c)) {
        size_t count = memory_chunk_rows(c, index);
        if (count > 0) {
            rows_reserve(rows, count);
            put_piece(rows, c, 0, count);
        }
    }
}

/* Returns how many rows to copy at once, so that even maximum-length strings do not take a batch
 * far past ROWS_HEAP_SIZE. */
static size_t step_of(const struct rows *rows, size_t max)
{
    size_t size = 0;
    for (size_t i = 0; i < rows->column_count; i++) {
        size += rows->table->columns[rows->columns[i].place].size_max;
    }
    return size == 0 ? max : size < ROWS_HEAP_SIZE ? ROWS_HEAP_SIZE / size : 1;
}

/* Inlined, because GCC may remove the call of a function that only prefetches. */
__attribute__((always_inline)) static inline void
prefetch_row(const struct rows *rows, const struct memory_chunk *c, size_t row)
{
    for (size_t i = 0; c->table == rows->table && !c->is_sparse && i < rows->column_count; i++) {
        const uint8_t *values = memory_chunk_values(c, rows->columns[i].place);
        size_t width = rows->columns[i].type == VALUE_BOOL ? 1 : sizeof(uint64_t);
        __builtin_prefetch(values + (row * width));
    }
}

/* --- rows with strings --- */

/* step_of() allows few such rows at once. So they are first copied in larger groups, column by
 * column, until a group turns out to be too large. */
enum { GATHERED_ROWS_MIN = 4, GATHERED_ROWS_MAX = 128 };

struct gathered_rows {
    size_t count;
    const struct memory_chunk *chunks[GATHERED_ROWS_MAX];
    size_t rows[GATHERED_ROWS_MAX];
};

/* Adds a row, unless there are enough or its values need a conversion. */
static bool add_gathered(struct gathered_rows *g, const struct rows *rows, size_t max,
                         const struct memory_chunk *c, size_t row)
{
    if (g->count == GATHERED_ROWS_MAX || rows->count + g->count >= max || c->table != rows->table ||
        c->is_sparse) {
        return false;
    }
    g->chunks[g->count] = c;
    g->rows[g->count++] = row;
    return true;
}

/* Sets the null flags, and the words of a column of numbers. */
static void gather_words(const struct gathered_rows *g, struct rows_column *column, size_t at)
{
    uint64_t *words = column->words + at;
    uint8_t *nulls = column->nulls + at;
    bool is_flag = column->type == VALUE_BOOL;
    bool is_long = value_is_long(column->type);
    for (size_t i = 0, count = g->count; i < count;) {
        const struct memory_chunk *c = g->chunks[i];
        const uint8_t *bits = memory_chunk_nulls(c, column->place);
        const uint8_t *values = memory_chunk_values(c, column->place);
        for (; i < count && g->chunks[i] == c; i++) {
            size_t row = g->rows[i];
            nulls[i] = __atomic_load_n(bits + row / 8, __ATOMIC_RELAXED) >> (row % 8) & 1;
            if (nulls[i] != 0 || is_long) {
                words[i] = 0;
            } else if (is_flag) {
                words[i] = values[row];
            } else {
                memcpy(&words[i], values + row * sizeof *words, sizeof *words);
            }
        }
    }
    column->any_null |= memchr(nulls, 1, g->count) != NULL;
}

/* Returns false if the strings would fill the batch. */
static bool gather_strings(const struct gathered_rows *g, struct rows *rows,
                           const struct rows_column *column)
{
    uint64_t *words = column->words + rows->count;
    const uint8_t *nulls = column->nulls + rows->count;
    struct bytes texts[GATHERED_ROWS_MAX];
    size_t count = g->count;
    size_t end = rows->heap.size;
    for (size_t i = 0; i < count; i++) {
        texts[i] = (struct bytes){0};
        if (nulls[i] == 0) {
            texts[i] = memory_chunk_string(g->chunks[i], column->place, g->rows[i]);
            words[i] = string_handle_of(end, texts[i].size);
            end += texts[i].size;
        }
    }
    if (end >= ROWS_HEAP_SIZE) {
        return false;
    }
    uint8_t *to = buf_extend(&rows->heap, end - rows->heap.size);
    for (size_t i = 0; i < count; i++) {
        to = short_copy(to, texts[i]);
    }
    return true;
}

/* Appends all of the rows, or none if they are too few or would fill the batch. */
static bool put_gathered(const struct gathered_rows *g, struct rows *rows)
{
    if (g->count < GATHERED_ROWS_MIN || !fast_path_take(FAST_PATH_GATHERED_ROWS)) {
        return false;
    }
    size_t heap_size = rows->heap.size;
    rows_reserve(rows, g->count);
    for (size_t i = 0; i < rows->column_count; i++) {
        struct rows_column *column = &rows->columns[i];
        gather_words(g, column, rows->count);
        if (value_is_long(column->type) && !gather_strings(g, rows, column)) {
            rows->heap.size = heap_size;
            return false;
        }
    }
    for (size_t i = 0; i < g->count; i++) {
        rows->times[rows->count++] = memory_chunk_times(g->chunks[i])[g->rows[i]];
    }
    return true;
}

static bool gather_ordered(struct memory_source *s, struct rows *rows, size_t max)
{
    struct gathered_rows g;
    g.count = 0;
    size_t at = s->piece_at;
    size_t taken = 0; /* rows of that piece */
    while (at < s->piece_count &&
           add_gathered(&g, rows, max, s->pieces[at].chunk, s->pieces[at].from + taken)) {
        taken = s->pieces[at].from + taken + 1 < s->pieces[at].to ? taken + 1 : 0;
        at += taken == 0 ? 1 : 0;
    }
    if (!put_gathered(&g, rows)) {
        return false;
    }
    s->piece_at = at;
    if (taken > 0) {
        s->pieces[at].from += taken;
    }
    return true;
}

static bool gather_sorted(struct memory_source *s, struct rows *rows, size_t max)
{
    struct gathered_rows g;
    g.count = 0;
    for (size_t at = s->place_at; at < s->place_count; at++) {
        const struct memory_place *p = &s->places[at];
        bool merges = s->merges && at + 1 < s->place_count && p[1].time == p->time;
        if (merges || !add_gathered(&g, rows, max, s->pieces[p->chunk].chunk, p->row)) {
            break;
        }
    }
    bool is_put = put_gathered(&g, rows);
    s->place_at += is_put ? g.count : 0;
    return is_put;
}

/* --- batches --- */

static void next_ordered(struct memory_source *s, struct rows *rows, size_t max)
{
    size_t step = step_of(rows, max);
    for (bool gathers = step < GATHERED_ROWS_MAX && rows_have_strings(rows); gathers;) {
        gathers = gather_ordered(s, rows, max);
    }
    while (s->piece_at < s->piece_count && rows->count < max && rows->heap.size < ROWS_HEAP_SIZE) {
        struct memory_piece *p = &s->pieces[s->piece_at];
        size_t left = max - rows->count < step ? max - rows->count : step;
        size_t count = p->to - p->from < left ? p->to - p->from : left;
        if (s->piece_at + 1 < s->piece_count) {
            prefetch_row(rows, p[1].chunk, p[1].from);
        }
        rows_reserve(rows, count);
        put_piece(rows, p->chunk, p->from, p->from + count);
        p->from += count;
        s->piece_at += p->from == p->to ? 1 : 0;
    }
}

/* Returns whether the piece after 'at' begins with 'time'. */
static bool goes_on(const struct memory_source *s, size_t at, int64_t time)
{
    if (at + 1 == s->piece_count) {
        return false;
    }
    const struct memory_piece *next = &s->pieces[at + 1];
    return memory_chunk_times(next->chunk)[next->from] == time;
}

/* Like next_ordered(), but returns only the last of consecutive rows with the same time. */
static void next_repeated(struct memory_source *s, struct rows *rows, size_t max)
{
    while (s->piece_at < s->piece_count && rows->count < max && rows->heap.size < ROWS_HEAP_SIZE) {
        struct memory_piece *p = &s->pieces[s->piece_at];
        const int64_t *times = memory_chunk_times(p->chunk);
        int64_t time = times[p->from];
        p->from += upper_bound(times + p->from, p->to - p->from, time);
        if (p->from < p->to || !goes_on(s, s->piece_at, time)) {
            rows_reserve(rows, 1);
            put_row(rows, p->chunk, p->from - 1);
        }
        s->piece_at += p->from == p->to ? 1 : 0;
    }
}

/* Fills the nulls in the last row of 'rows' from an older row with the same time. */
static void fill_row(struct rows *rows, const struct memory_chunk *c, size_t row)
{
    for (size_t i = 0; i < rows->column_count; i++) {
        struct rows_column *column = &rows->columns[i];
        if (column->nulls[rows->count - 1] != 0) {
            put_value(rows, column, c, place_in(c, rows, column), row, rows->count - 1);
        }
    }
}

/* How many of the next sorted rows, at most 'max', are neighbours in one chunk and need no
 * merging. */
static size_t count_neighbours(const struct memory_source *s, size_t max)
{
    const struct memory_place *p = &s->places[s->place_at];
    size_t left = s->place_count - s->place_at;
    size_t count = 0;
    while (count < max && count < left && p[count].chunk == p->chunk &&
           p[count].row == p->row + count &&
           (count + 1 == left || p[count + 1].time != p[count].time)) {
        count++;
    }
    return count;
}

static void next_sorted(struct memory_source *s, struct rows *rows, size_t max)
{
    size_t left = s->place_count - s->place_at;
    size_t step = step_of(rows, max);
    rows_reserve(rows, left < max ? left : max);
    for (bool gathers = step < GATHERED_ROWS_MAX && rows_have_strings(rows); gathers;) {
        gathers = gather_sorted(s, rows, max);
    }
    while (s->place_at < s->place_count && rows->count < max && rows->heap.size < ROWS_HEAP_SIZE) {
        size_t count = count_neighbours(s, max - rows->count < step ? max - rows->count : step);
        if (count > 1) {
            const struct memory_place *p = &s->places[s->place_at];
            if (s->place_at + count < s->place_count) {
                const struct memory_place *next = p + count;
                prefetch_row(rows, s->pieces[next->chunk].chunk, next->row);
            }
            put_piece(rows, s->pieces[p->chunk].chunk, p->row, p->row + count);
            s->place_at += count;
            continue;
        }
        size_t first = s->place_at++;
        while (s->merges && s->place_at < s->place_count &&
               s->places[s->place_at].time == s->places[first].time) {
            s->place_at++;
        }
        const struct memory_place *p = &s->places[s->place_at - 1];
        put_row(rows, s->pieces[p->chunk].chunk, p->row);
        while (p > &s->places[first]) {
            p--;
            fill_row(rows, s->pieces[p->chunk].chunk, p->row);
        }
    }
}

void memory_source_next(struct memory_source *s, struct rows *rows, size_t max)
{
    CHECK(max > 0);
    rows_clear(rows);
    if (s->places != NULL) {
        next_sorted(s, rows, max);
    } else if (s->repeats) {
        next_repeated(s, rows, max);
    } else {
        next_ordered(s, rows, max);
    }
}
