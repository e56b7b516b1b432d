/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/memtable.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/core/arena.h"
#include "tsdb/core/index_map.h"
#include "tsdb/store/row_journal.h"

enum {
    CHUNK_ROWS_FIRST = 8,
    CHUNK_ROWS_SPARSE = 2,
    SPARSE_SERIES_MIN = 4096,
    CHUNK_ROWS_MAX = 4096,
    PREFETCHED_COLUMNS_MAX = 16,
    EXPECTED_SHARE = 32,          /* once this part of the expected series has come, all get room */
    CHUNK_SHARE = 4,              /* a chunk has room for a quarter of the rows before it */
    CHUNK_SIZE_MAX = 1024 * 1024, /* of wide tables; but at least CHUNK_ROWS_FIRST rows */
};

struct memtable {
    uint64_t generation;
    enum dedup_rule rule;
    struct arena arena; /* series, chunks, strings */
    struct index_map by_series;
    size_t series_expected;
    bool is_sparse; /* it expects so many series that each gets hardly more than a row */
    struct memory_series *first;
    uint64_t row_count;
    struct row_journals journals;
};

struct ordinary_series {
    struct memory_series rows;
    struct row_directory directory;
};

struct memtable *memtable_new(uint64_t generation, enum dedup_rule rule)
{
    CHECK(generation > 0);
    struct memtable *m = mem_zalloc(sizeof *m);
    m->generation = generation;
    m->rule = rule;
    return m;
}

void memtable_close(struct memtable *m)
{
    if (m == NULL) {
        return;
    }
    for (struct memory_series *s = m->first; s != NULL; s = s->next) {
        for (struct memory_chunk *c = memory_series_first(s); c != NULL; c = memory_chunk_next(c)) {
            table_unref(c->table == s->table ? NULL : c->table);
        }
        table_unref(s->table);
    }
    row_journals_deinit(&m->journals);
    index_map_deinit(&m->by_series);
    arena_deinit(&m->arena);
    mem_free(m);
}

void memtable_follow(struct memtable *m, const struct memtable *before)
{
    m->series_expected = before->by_series.count;
    m->is_sparse = m->series_expected >= SPARSE_SERIES_MIN &&
                   before->row_count < CHUNK_ROWS_SPARSE * (uint64_t)m->series_expected;
}

size_t memtable_size(const struct memtable *m)
{
    return m->arena.size + m->by_series.size + m->journals.size;
}

uint64_t memtable_row_count(const struct memtable *m)
{
    return m->row_count;
}

struct memory_series *memtable_first(const struct memtable *m)
{
    return m->first;
}

enum dedup_rule memtable_rule(const struct memtable *m)
{
    return m->rule;
}

enum dedup_rule memtable_rule_for(const struct table *t, enum dedup_rule rule)
{
    if (table_has_row_ids(t) || t->is_store) { /* safety-rules-rollups.md R10 */
        return DEDUP_OVERRIDE;
    }
    if (table_traits(t)->keeps_equal_times) {
        return DEDUP_KEEP;
    }
    return rule == DEDUP_OVERRIDE && t->joins_rows ? DEDUP_MERGE : rule;
}

/* By id, because the overlay of a transaction has its own copies of series. */
static bool is_of_series(const void *item, const void *key)
{
    return ((const struct memory_series *)item)->series_id == ((const struct series *)key)->id;
}

struct memory_series *memtable_find(const struct memtable *m, const struct series *series)
{
    return index_map_find(&m->by_series, series->hash, is_of_series, series);
}

struct row_journal *memtable_journal(const struct memtable *m, uint64_t table_id)
{
    return row_journals_find(&m->journals, table_id);
}

const struct row_directory *memory_series_directory(const struct memory_series *s)
{
    return s->has_directory ? &((const struct ordinary_series *)s)->directory : NULL;
}

/* --- appending --- */

/* As memtable_find(), without looking it up: the series itself knows. */
static struct memory_series *known_rows(const struct memtable *m, const struct series *series)
{
    uint64_t generation = atomic_load_explicit(&series->memory_generation, memory_order_relaxed);
    return generation == m->generation ? series->memory : NULL;
}

static struct memory_series *new_ordinary_series(struct memtable *m, const struct write_batch *w,
                                                 size_t row)
{
    struct ordinary_series *s = arena_array(&m->arena, 1, sizeof *s);
    s->rows.has_directory = true;
    row_directory_init(&s->directory, &m->journals, w->table->id, write_batch_time(w, row));
    return &s->rows;
}

static struct memory_series *series_rows(struct memtable *m, struct series *series,
                                         const struct write_batch *w, size_t row)
{
    struct memory_series *s = known_rows(m, series);
    if (s != NULL) {
        return s;
    }
    struct table *table = w->table;
    s = table_has_row_ids(table) ? new_ordinary_series(m, w, row)
                                 : arena_array(&m->arena, 1, sizeof *s);
    s->series = series;
    s->series_id = series->id;
    s->rule = memtable_rule_for(table, m->rule);
    s->table = table_ref(table);
    atomic_init(&s->repeated_index, UINT64_MAX);
    atomic_init(&s->unordered_index, UINT64_MAX);
    s->next = m->first;
    m->first = s;
    series->memory = s;
    atomic_store_explicit(&series->memory_generation, m->generation, memory_order_relaxed);
    if (m->by_series.count == m->series_expected / EXPECTED_SHARE) {
        index_map_reserve(&m->by_series, m->series_expected);
    }
    index_map_put(&m->by_series, series->hash, s);
    return s;
}

static size_t chunk_size(const struct table *t, size_t capacity)
{
    return sizeof(struct memory_chunk) + capacity * (t->row_size + sizeof(uint32_t)) +
           (capacity + 7) / 8 * t->column_count;
}

/* Each node refuses a committed write that takes too much: all must find the same, whatever
 * version of this program they run. So these are numbers of their own, not what memory takes now. */
uint64_t memtable_write_size(size_t column_count, size_t series_count, size_t row_count)
{
    enum { SERIES_SIZE = 136, SERIES_ROWS = 8, ROW_SIZE = 4 };
    uint64_t row = 8 * (uint64_t)column_count + column_count / 8 + ROW_SIZE;
    return series_count * (SERIES_SIZE + SERIES_ROWS * row) + row_count * row;
}

/* Thousands of series that report at the same time need new chunks at the same
 * time, and all of them may stay as good as empty: so they grow slowly. */
static size_t next_capacity(const struct table *t, const struct memory_series *s)
{
    size_t capacity = s->capacity / CHUNK_SHARE;
    capacity = capacity < CHUNK_ROWS_MAX ? capacity : CHUNK_ROWS_MAX;
    while (capacity > CHUNK_ROWS_FIRST && chunk_size(t, capacity) > CHUNK_SIZE_MAX) {
        capacity /= 2;
    }
    capacity -= capacity % CHUNK_ROWS_FIRST;
    return capacity > 0 ? capacity : CHUNK_ROWS_FIRST;
}

/* An empty chunk at the end of the series' list. */
static struct memory_chunk *add_chunk(struct memtable *m, struct memory_series *s, struct table *t,
                                      uint64_t index)
{
    bool is_short = m->is_sparse && s->last == NULL && !s->has_directory &&
                    t->row_size == t->column_count * sizeof(uint64_t);
    size_t capacity = is_short ? CHUNK_ROWS_SPARSE : next_capacity(t, s);
    struct memory_chunk *c = arena_take(&m->arena, chunk_size(t, capacity));
    uint8_t *data = (uint8_t *)(c + 1);
    memset(c, 0, sizeof *c);
    c->table = t == s->table ? t : table_ref(t);
    c->index_base = index;
    c->capacity = (uint32_t)capacity;
    c->values = data;
    void *deltas = data + capacity * t->row_size; /* aligned, as each column is */
    c->index_deltas = deltas;
    c->nulls = data + capacity * (t->row_size + sizeof(uint32_t));
    memset(c->nulls, 0, (capacity + 7) / 8 * t->column_count);
    if (s->last == NULL) {
        atomic_store_explicit(&s->first, c, memory_order_release);
    } else {
        atomic_store_explicit(&s->last->next, c, memory_order_release);
    }
    s->last = c;
    s->capacity += capacity;
    return c;
}

static uint8_t *column_values(const struct memory_chunk *c, size_t place)
{
    return c->values + (size_t)c->capacity * c->table->row_offsets[place];
}

static void prefetch_slots(const struct memory_chunk *c)
{
    size_t row = atomic_load_explicit(&c->count, memory_order_relaxed);
    size_t count = c->table->column_count;
    __builtin_prefetch(c->index_deltas + row, 1);
    for (size_t place = 0; place < count && place < PREFETCHED_COLUMNS_MAX; place++) {
        size_t size = c->table->columns[place].type == VALUE_BOOL ? 1 : 8;
        __builtin_prefetch(column_values(c, place) + row * size, 1);
    }
}

void memtable_prefetch(const struct memtable *m, const struct series *series,
                       enum memtable_stage stage)
{
    const struct memory_series *s = known_rows(m, series);
    if (s == NULL) {
        if (stage == MEMTABLE_SERIES) {
            index_map_prefetch(&m->by_series, series->hash);
        }
        return;
    }
    switch (stage) {
    case MEMTABLE_SERIES:
        __builtin_prefetch(&s->rule, 1);
        __builtin_prefetch(&s->last_time, 1);
        break;
    case MEMTABLE_CHUNK:
        __builtin_prefetch(&s->last->table, 1);
        __builtin_prefetch(&s->last->values, 1);
        break;
    case MEMTABLE_SLOTS:
        prefetch_slots(s->last);
        break;
    }
}

/* Readers look at the bits of earlier rows in the same byte meanwhile. */
static void set_null(struct memory_chunk *c, size_t place, size_t row)
{
    uint8_t *byte = memory_chunk_nulls(c, place) + row / 8;
    uint8_t bits = __atomic_load_n(byte, __ATOMIC_RELAXED);
    __atomic_store_n(byte, (uint8_t)(bits | 1U << (row % 8)), __ATOMIC_RELAXED);
}

/* Numbers in the request are little-endian, here they are the machine's. */
static void copy_words(void *dst, const uint8_t *src, size_t count)
{
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    if (count == 1) { /* needs no call */
        memcpy(dst, src, 8);
    } else {
        memcpy(dst, src, count * 8);
    }
#else
    for (size_t i = 0; i < count; i++) {
        uint64_t word = bytes_get_u64(src + i * 8);
        memcpy((uint8_t *)dst + i * 8, &word, sizeof word);
    }
#endif
}

/* A string stands in the arena behind its size; the chunk has its address. */
static const uint8_t *store_string(struct memtable *m, struct bytes b)
{
    uint32_t size = (uint32_t)b.size;
    uint8_t *p = arena_take(&m->arena, sizeof size + b.size);
    memcpy(p, &size, sizeof size);
    if (b.size > 0) {
        memcpy(p + sizeof size, b.data, b.size);
    }
    return p;
}

static void append_strings(struct memtable *m, struct memory_chunk *c,
                           const struct write_column *column, size_t from, size_t count)
{
    size_t row = atomic_load_explicit(&c->count, memory_order_relaxed);
    uint8_t *dst = column_values(c, column->place) + row * sizeof(uint8_t *);
    for (size_t i = 0; i < count; i++) {
        const uint8_t *p = NULL;
        if (!write_column_is_null(column, from + i)) {
            p = store_string(m, column->strings[from + i]);
        }
        memcpy(dst + i * sizeof p, &p, sizeof p);
    }
}

static void append_column(struct memtable *m, struct memory_chunk *c,
                          const struct write_column *column, size_t from, size_t count)
{
    size_t row = atomic_load_explicit(&c->count, memory_order_relaxed);
    if (column->nulls.size > 0) {
        for (size_t i = 0; i < count; i++) {
            if (write_column_is_null(column, from + i)) {
                set_null(c, column->place, row + i);
            }
        }
    }
    if (value_is_long(column->type)) {
        append_strings(m, c, column, from, count);
    } else if (column->type == VALUE_BOOL) {
        memcpy(column_values(c, column->place) + row, column->values.data + from, count);
    } else {
        copy_words(column_values(c, column->place) + row * 8, column->values.data + from * 8,
                   count);
    }
}

static void note_index(_Atomic uint64_t *first, uint64_t index)
{
    if (atomic_load_explicit(first, memory_order_relaxed) == UINT64_MAX) {
        atomic_store_explicit(first, index, memory_order_relaxed);
    }
}

/* Noted before the rows are published: who sees them sees this. */
static void note_order(struct memory_series *s, uint64_t index, const struct write_batch *w,
                       size_t from, size_t to)
{
    int64_t last = s->last == NULL ? INT64_MIN : s->last_time;
    bool repeated = false;
    bool unordered = false;
    for (size_t i = from; i < to; i++) {
        int64_t time = (int64_t)bytes_get_u64(w->columns[0].values.data + i * 8);
        repeated = repeated || (time == last && (s->last != NULL || i > from));
        unordered = unordered || time < last;
        last = time;
    }
    s->last_time = last;
    if (repeated) {
        note_index(&s->repeated_index, index);
    }
    if (unordered) {
        note_index(&s->unordered_index, index);
    }
}

/* As many rows as fit in the chunk; they must. */
static void append_rows(struct memtable *m, struct memory_chunk *c, uint64_t index,
                        const struct write_batch *w, size_t from, size_t count)
{
    size_t row = atomic_load_explicit(&c->count, memory_order_relaxed);
    CHECK(row + count <= c->capacity);
    for (size_t i = 0; i < w->column_count; i++) {
        append_column(m, c, &w->columns[i], from, count);
    }
    for (size_t i = 0; i < w->absent_count; i++) {
        for (size_t j = 0; j < count; j++) {
            set_null(c, w->absent[i], row + j);
        }
    }
    uint32_t delta = (uint32_t)(index - c->index_base);
    for (size_t j = 0; j < count; j++) {
        c->index_deltas[row + j] = delta;
    }
    atomic_store_explicit(&c->count, (unsigned)(row + count), memory_order_release);
}

void memtable_append(struct memtable *m, struct series *series, uint64_t index,
                     const struct write_batch *w, size_t from, size_t to)
{
    CHECK(from < to);
    CHECK(to <= w->row_count);
    struct memory_series *s = series_rows(m, series, w, from);
    m->row_count += to - from;
    note_order(s, index, w, from, to);
    while (from < to) {
        struct memory_chunk *c = s->last;
        size_t used = c == NULL ? 0 : atomic_load_explicit(&c->count, memory_order_relaxed);
        if (c == NULL || used == c->capacity || c->table != w->table ||
            index - c->index_base > UINT32_MAX) {
            c = add_chunk(m, s, w->table, index);
            used = 0;
        }
        CHECK(index >= c->index_base);
        size_t count = to - from < c->capacity - used ? to - from : c->capacity - used;
        append_rows(m, c, index, w, from, count);
        if (s->has_directory) {
            row_directory_add(&((struct ordinary_series *)s)->directory, &m->journals, c, used,
                              used + count);
        }
        from += count;
    }
}

static void clear_nulls(struct memory_chunk *c, size_t row)
{
    for (size_t place = 0; place < c->table->column_count; place++) {
        memory_chunk_nulls(c, place)[row / 8] &= (uint8_t)~(1U << (row % 8));
    }
}

bool memtable_replace(struct memtable *m, struct series *series, uint64_t index,
                      const struct write_batch *w, size_t at)
{
    CHECK(at < w->row_count);
    struct memory_series *s = known_rows(m, series);
    int64_t time = (int64_t)bytes_get_u64(w->columns[0].values.data + at * 8);
    if (s == NULL || s->rule != DEDUP_OVERRIDE || s->last == NULL || s->last_time != time ||
        s->last->table != w->table) {
        return false;
    }
    struct memory_chunk *c = s->last;
    unsigned count = atomic_load_explicit(&c->count, memory_order_relaxed);
    if (count == 0 || index - c->index_base > UINT32_MAX) {
        return false;
    }
    atomic_store_explicit(&c->count, count - 1, memory_order_relaxed);
    clear_nulls(c, count - 1);
    append_rows(m, c, index, w, at, 1);
    return true;
}

/* --- reading --- */

/* For rows up to a pinned index these were set before the view was pinned; what
 * is set meanwhile is above it, seen or not. */
bool memory_series_is_ordered(const struct memory_series *s, uint64_t index)
{
    return atomic_load_explicit(&s->unordered_index, memory_order_relaxed) > index;
}

bool memory_series_repeats(const struct memory_series *s, uint64_t index)
{
    return atomic_load_explicit(&s->repeated_index, memory_order_relaxed) <= index;
}

struct memory_chunk *memory_series_first(const struct memory_series *s)
{
    return atomic_load_explicit(&s->first, memory_order_acquire);
}

struct memory_chunk *memory_chunk_next(const struct memory_chunk *c)
{
    return atomic_load_explicit(&c->next, memory_order_acquire);
}

size_t memory_chunk_rows(const struct memory_chunk *c, uint64_t index)
{
    size_t count = atomic_load_explicit(&c->count, memory_order_acquire);
    if (index < c->index_base) {
        return 0;
    }
    uint64_t delta = index - c->index_base;
    if (count == 0 || c->index_deltas[count - 1] <= delta) {
        return count;
    }
    size_t low = 0;
    while (low < count) {
        size_t middle = low + (count - low) / 2;
        if (c->index_deltas[middle] <= delta) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

bool memory_chunk_is_null(const struct memory_chunk *c, size_t place, size_t row)
{
    const uint8_t *byte = memory_chunk_nulls(c, place) + row / 8;
    return (__atomic_load_n(byte, __ATOMIC_RELAXED) >> (row % 8) & 1) != 0;
}

const uint8_t *memory_chunk_values(const struct memory_chunk *c, size_t place)
{
    return column_values(c, place);
}

uint64_t memory_chunk_word(const struct memory_chunk *c, size_t place, size_t row)
{
    const uint8_t *values = column_values(c, place);
    if (c->table->columns[place].type == VALUE_BOOL) {
        return values[row];
    }
    uint64_t word = 0;
    memcpy(&word, values + row * 8, sizeof word);
    return word;
}

struct bytes memory_chunk_string(const struct memory_chunk *c, size_t place, size_t row)
{
    CHECK(value_is_long(c->table->columns[place].type));
    const uint8_t *p = NULL;
    memcpy(&p, column_values(c, place) + row * sizeof p, sizeof p);
    CHECK(p != NULL);
    uint32_t size = 0;
    memcpy(&size, p, sizeof size);
    return bytes_of(p + sizeof size, size);
}
