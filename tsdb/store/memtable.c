/* SPDX-License-Identifier: Apache-2.0 */
/* Appends rows to the columnar chunks of a memtable, and publishes them to lock-free readers.
 * memtable.h describes the layout. */
#include "tsdb/store/memtable.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/core/arena.h"
#include "tsdb/core/id_array.h"
#include "tsdb/store/row_journal.h"

enum {
    CHUNK_ROWS_FIRST = 8,
    CHUNK_ROWS_SPARSE = 2,
    SPARSE_SERIES_MIN = 4096,
    CHUNK_ROWS_MAX = 4096,
    PREFETCHED_COLUMNS_MAX = 16,
    /* Once 1 / EXPECTED_SHARE of the expected series has arrived, space for all is reserved. */
    EXPECTED_SHARE = 32,
    CHUNK_SHARE = 4, /* a new chunk holds a quarter as many rows as the series' earlier chunks */
    /* Byte limit for wide tables; a chunk still has CHUNK_ROWS_FIRST rows. */
    CHUNK_SIZE_MAX = 1024 * 1024,
    SPARSE_ABSENT_MIN = 32,
    HEAD_WORDS_MAX = (1 << 15) - 1,
};

_Static_assert((CHUNK_SHARE + 1) * CHUNK_ROWS_MAX <= UINT16_MAX, "capacities have 16 bits");
_Static_assert(sizeof(struct row_directory) % sizeof(uint64_t) == 0, "a chunk follows it");

struct held_table {
    struct table *table; /* one reference, which also keeps the table's series alive */
    struct held_table *next;
};

struct memtable {
    uint64_t generation;
    enum dedup_rule rule;
    struct arena arena;     /* chunks, strings, held tables */
    struct id_array series; /* the items are struct memory_series */
    struct held_table *tables;
    struct index_map tables_by_version;
    size_t series_expected;
    size_t first_capacity; /* rows in each of the first chunks of a series */
    uint64_t row_count;
    struct row_journals journals;
};

struct memtable *memtable_new(uint64_t generation, enum dedup_rule rule)
{
    CHECK(generation > 0);
    struct memtable *m = mem_zalloc(sizeof *m);
    m->generation = generation;
    m->rule = rule;
    m->series.item_size = sizeof(struct memory_series);
    m->first_capacity = CHUNK_ROWS_FIRST;
    return m;
}

void memtable_close(struct memtable *m)
{
    if (m == NULL) {
        return;
    }
    for (struct held_table *held = m->tables; held != NULL; held = held->next) {
        table_unref(held->table);
    }
    row_journals_deinit(&m->journals);
    index_map_deinit(&m->tables_by_version);
    id_array_deinit(&m->series);
    arena_deinit(&m->arena);
    mem_free(m);
}

void memtable_follow(struct memtable *m, const struct memtable *before)
{
    size_t count = memtable_series_count(before);
    m->series_expected = count;
    if (count >= SPARSE_SERIES_MIN) {
        /* The average rows per series, rounded mostly down. With oversized chunks, not all series
         * would fit in the memtable. */
        uint64_t rows = (before->row_count + count / 4) / count;
        rows = rows > CHUNK_ROWS_SPARSE ? rows : CHUNK_ROWS_SPARSE;
        m->first_capacity = rows < CHUNK_ROWS_FIRST ? rows : CHUNK_ROWS_FIRST;
    }
}

size_t memtable_size(const struct memtable *m)
{
    return m->arena.size + m->series.size + m->tables_by_version.size + m->journals.size;
}

uint64_t memtable_row_count(const struct memtable *m)
{
    return m->row_count;
}

size_t memtable_series_count(const struct memtable *m)
{
    return m->series.items.count;
}

struct memory_series *memtable_series_at(const struct memtable *m, size_t position)
{
    CHECK(position < memtable_series_count(m));
    return id_array_at(&m->series, position);
}

enum dedup_rule memtable_rule(const struct memtable *m)
{
    return m->rule;
}

enum dedup_rule memtable_rule_for(const struct table *t, enum dedup_rule rule)
{
    /* These tables ignore the setting (safety-rules-rollups.md R10). */
    if (table_has_row_ids(t) || t->is_store) {
        return DEDUP_OVERRIDE;
    }
    if (table_traits(t)->keeps_equal_times) {
        return DEDUP_KEEP;
    }
    return rule == DEDUP_OVERRIDE && t->joins_rows ? DEDUP_MERGE : rule;
}

/* Looks up by id rather than by pointer, because a transaction's overlay has its own copies of
 * series. */
struct memory_series *memtable_find(const struct memtable *m, const struct series *series)
{
    return id_array_find(&m->series, series->id);
}

struct row_journal *memtable_journal(const struct memtable *m, uint64_t table_id)
{
    return row_journals_find(&m->journals, table_id);
}

/* The row directory is allocated directly before the series' first chunk. */
static struct row_directory *directory_of(const struct memory_series *s)
{
    void *end = s->first;
    return (struct row_directory *)end - 1;
}

const struct row_directory *memory_series_directory(const struct memory_series *s)
{
    return s->has_directory ? directory_of(s) : NULL;
}

/* --- appending --- */

/* Like memtable_find(), but uses the pointer that is cached in the series. */
static struct memory_series *known_rows(const struct memtable *m, const struct series *series)
{
    uint64_t generation = atomic_load_explicit(&series->memory_generation, memory_order_relaxed);
    return generation == m->generation ? series->memory : NULL;
}

static bool is_table(const void *held, const void *table)
{
    return ((const struct held_table *)held)->table == table;
}

static void hold_table(struct memtable *m, struct table *t)
{
    if (m->tables != NULL && m->tables->table == t) {
        return;
    }
    uintptr_t address = (uintptr_t)t;
    uint64_t hash = hash64(bytes_of(&address, sizeof address));
    if (index_map_find(&m->tables_by_version, hash, is_table, t) == NULL) {
        struct held_table *held = arena_take(&m->arena, sizeof *held);
        *held = (struct held_table){table_ref(t), m->tables};
        m->tables = held;
        index_map_put(&m->tables_by_version, hash, held);
    }
}

/* Decides refusals too, like memtable_write_size(). */
static bool is_sparse(size_t column_count, size_t written_count)
{
    return column_count >= written_count + SPARSE_ABSENT_MIN && column_count >= 2 * written_count;
}

static bool is_sparse_write(const struct write_batch *w)
{
    return is_sparse(w->table->column_count, w->column_count);
}

/* Returns the bytes of the list of columns and of the null bits in a chunk for the batch. */
static size_t head_size(const struct write_batch *w, size_t capacity)
{
    size_t bitmap = (capacity + 7) / 8;
    return is_sparse_write(w) ? sizeof(uint16_t) + (sizeof(uint16_t) + bitmap) * w->column_count
                              : bitmap * w->table->column_count;
}

static size_t head_words(const struct write_batch *w, size_t capacity)
{
    size_t size = offsetof(struct memory_chunk, head) + head_size(w, capacity);
    return (size + capacity * sizeof(uint32_t) + 7) / 8;
}

static size_t chunk_size(const struct write_batch *w, size_t capacity)
{
    size_t row_size = is_sparse_write(w) ? w->column_count * sizeof(uint64_t) : w->table->row_size;
    return head_words(w, capacity) * 8 + capacity * row_size;
}

/* Returns the number of a sparse chunk's columns that precede table position 'place'. */
static size_t slot_of(const struct memory_chunk *c, size_t place)
{
    size_t low = 0;
    for (size_t count = c->head[0]; count > 0; count /= 2) {
        low += c->head[1 + low + count / 2] < place ? count - count / 2 : 0;
    }
    return low;
}

bool memory_chunk_holds(const struct memory_chunk *c, size_t place)
{
    if (!c->is_sparse) {
        return true;
    }
    size_t slot = slot_of(c, place);
    return slot < c->head[0] && c->head[1 + slot] == place;
}

uint8_t *memory_chunk_nulls(const struct memory_chunk *c, size_t place)
{
    const uint16_t *first = c->is_sparse ? c->head + 1 + c->head[0] : c->head;
    size_t slot = c->is_sparse ? slot_of(c, place) : place;
    return (uint8_t *)(uintptr_t)first + (((size_t)c->capacity + 7) / 8 * slot);
}

/* Returns whether the chunk has the columns that a new chunk for the batch would have. */
static bool suits(const struct memory_chunk *c, const struct write_batch *w)
{
    if (c->table != w->table || !c->is_sparse) {
        return c->table == w->table && !is_sparse_write(w);
    }
    bool same = c->head[0] == w->column_count;
    for (size_t i = 0; same && i < w->column_count; i++) {
        same = memory_chunk_holds(c, w->columns[i].place);
    }
    return same;
}

static int compare_places(const void *a, const void *b)
{
    return *(const uint16_t *)a - *(const uint16_t *)b;
}

static void list_columns(struct memory_chunk *c, const struct write_batch *w)
{
    c->head[0] = (uint16_t)w->column_count;
    for (size_t i = 0; i < w->column_count; i++) {
        c->head[1 + i] = (uint16_t)w->columns[i].place;
    }
    qsort(c->head + 1, w->column_count, sizeof *c->head, compare_places);
    CHECK(c->head[1] == 0); /* the times come first */
}

size_t memtable_charged_columns(uint32_t cluster_version, size_t column_count, size_t written_count)
{
    return cluster_version >= CLUSTER_VERSION_5 && is_sparse(column_count, written_count)
               ? written_count
               : column_count;
}

/* Every node refuses a committed write whose estimate is too large, so all releases must compute
 * the same value. The constants are therefore fixed, and do not follow the actual memory layout. */
uint64_t memtable_write_size(size_t column_count, size_t series_count, size_t row_count)
{
    enum { SERIES_SIZE = 136, SERIES_ROWS = 8, ROW_SIZE = 4 };
    uint64_t row = 8 * (uint64_t)column_count + column_count / 8 + ROW_SIZE;
    return series_count * (SERIES_SIZE + SERIES_ROWS * row) + row_count * row;
}

/* Returns the row capacity of a series' next chunk. Chunks grow slowly, because thousands of series
 * that report together need new chunks at once, and all may stay nearly empty. */
static size_t next_capacity(const struct memtable *m, const struct write_batch *w,
                            const struct memory_series *s)
{
    const struct table *t = w->table;
    if (s->capacity < CHUNK_ROWS_FIRST && !s->has_directory &&
        t->row_size == t->column_count * sizeof(uint64_t)) {
        return m->first_capacity;
    }
    size_t capacity = s->capacity / CHUNK_SHARE;
    capacity = capacity < CHUNK_ROWS_MAX ? capacity : CHUNK_ROWS_MAX;
    while (capacity > CHUNK_ROWS_FIRST && chunk_size(w, capacity) > CHUNK_SIZE_MAX) {
        capacity /= 2;
    }
    capacity -= capacity % CHUNK_ROWS_FIRST;
    return capacity > 0 ? capacity : CHUNK_ROWS_FIRST;
}

/* Appends an empty chunk to the series' list, for the next 'row_count' rows of the batch. */
static struct memory_chunk *add_chunk(struct memtable *m, struct memory_series *s,
                                      const struct write_batch *w, uint64_t index, size_t row_count)
{
    struct table *t = w->table;
    size_t capacity = next_capacity(m, w, s);
    s->has_sparse = s->has_sparse || is_sparse_write(w);
    if (s->has_sparse && s->last != NULL) {
        /* The next write may have other columns, so chunks grow only while the columns stay. */
        size_t expected = row_count + (suits(s->last, w) ? (size_t)2 * s->last->capacity : 0);
        capacity = expected < capacity ? expected : capacity;
    }
    size_t words = head_words(w, capacity);
    size_t front = s->has_directory && s->last == NULL ? sizeof(struct row_directory) : 0;
    CHECK(words <= HEAD_WORDS_MAX);
    void *memory = (uint8_t *)arena_take(&m->arena, front + chunk_size(w, capacity)) + front;
    struct memory_chunk *c = memory;
    *c = (struct memory_chunk){.table = t,
                               .index_base = index,
                               .capacity = (uint16_t)capacity,
                               .head_words = words & HEAD_WORDS_MAX,
                               .is_sparse = is_sparse_write(w)};
    memset(c->head, 0, head_size(w, capacity));
    if (c->is_sparse) {
        list_columns(c, w);
    }
    hold_table(m, t);
    if (s->last == NULL) {
        s->first = c;
    } else {
        atomic_store_explicit(&s->last->next, c, memory_order_release);
    }
    s->last = c;
    if (s->capacity < CHUNK_SHARE * CHUNK_ROWS_MAX) {
        s->capacity = (uint16_t)(s->capacity + capacity);
    }
    return c;
}

/* Adds a series to the memtable, with an empty chunk for row 'row' of the batch. */
static struct memory_series *add_series(struct memtable *m, struct series *series, uint64_t index,
                                        const struct write_batch *w, size_t row)
{
    struct memory_series s = {.series_id = series->id,
                              .rule = memtable_rule_for(w->table, m->rule),
                              .has_directory = table_has_row_ids(w->table)};
    (void)add_chunk(m, &s, w, index, 1);
    if (s.has_directory) {
        memset(directory_of(&s), 0, sizeof(struct row_directory));
        row_directory_init(directory_of(&s), &m->journals, w->table->id, write_batch_time(w, row));
    }
    if (memtable_series_count(m) == m->series_expected / EXPECTED_SHARE) {
        id_array_reserve(&m->series, m->series_expected);
    }
    atomic_store_explicit(&series->memory_generation, m->generation, memory_order_relaxed);
    series->memory = id_array_add(&m->series, &s);
    return series->memory;
}

static uint8_t *column_values(const struct memory_chunk *c, size_t place)
{
    uint8_t *times = (uint8_t *)(uintptr_t)memory_chunk_times(c);
    size_t offset =
        c->is_sparse ? slot_of(c, place) * sizeof(uint64_t) : c->table->row_offsets[place];
    return times + c->capacity * offset;
}

static void prefetch_slots(const struct memory_chunk *c)
{
    size_t row = atomic_load_explicit(&c->count, memory_order_relaxed);
    size_t count = c->is_sparse ? 1 : c->table->column_count;
    __builtin_prefetch(memory_chunk_index_deltas(c) + row, 1);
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
            id_array_prefetch(&m->series, series->id);
        }
        return;
    }
    switch (stage) {
    case MEMTABLE_SERIES:
        __builtin_prefetch(&s->rule, 1);
        __builtin_prefetch((const void *)&s->last, 1);
        break;
    case MEMTABLE_CHUNK:
        __builtin_prefetch(&s->last->table, 1);
        __builtin_prefetch(&s->last->capacity, 1);
        break;
    case MEMTABLE_SLOTS:
        prefetch_slots(s->last);
        break;
    }
}

/* Uses atomic accesses, because readers concurrently read the bits of earlier rows in the same
 * byte. */
static void set_null(struct memory_chunk *c, size_t place, size_t row)
{
    uint8_t *byte = memory_chunk_nulls(c, place) + row / 8;
    uint8_t bits = __atomic_load_n(byte, __ATOMIC_RELAXED);
    __atomic_store_n(byte, (uint8_t)(bits | 1U << (row % 8)), __ATOMIC_RELAXED);
}

/* Copies 64-bit values from the request's little-endian order to native byte order. */
static void copy_words(void *dst, const uint8_t *src, size_t count)
{
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    if (count == 1) { /* a constant size lets the compiler inline memcpy() */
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

/* Copies a string into the arena with a length prefix. The chunk stores the returned address. */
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

static void note_index(const struct memory_series *s, _Atomic uint32_t *from, uint64_t index)
{
    if (atomic_load_explicit(from, memory_order_relaxed) == 0) {
        uint64_t delta = index - s->first->index_base;
        atomic_store_explicit(from, delta < UINT32_MAX ? (uint32_t)delta + 1 : UINT32_MAX,
                              memory_order_relaxed);
    }
}

/* Records whether the new rows repeat a time or are out of order. This happens before they are
 * published, so a reader that sees the rows also sees the flags. */
static void note_order(struct memory_series *s, uint64_t index, const struct write_batch *w,
                       size_t from, size_t to)
{
    size_t count = atomic_load_explicit(&s->last->count, memory_order_relaxed);
    int64_t last = count == 0 ? INT64_MIN : memory_chunk_times(s->last)[count - 1];
    bool repeated = false;
    bool unordered = false;
    for (size_t i = from; i < to; i++) {
        int64_t time = (int64_t)bytes_get_u64(w->columns[0].values.data + i * 8);
        repeated = repeated || (time == last && (count > 0 || i > from));
        unordered = unordered || time < last;
        last = time;
    }
    if (repeated) {
        note_index(s, &s->repeated_from, index);
    }
    if (unordered) {
        note_index(s, &s->unordered_from, index);
    }
}

/* Appends 'count' rows, which must fit in the chunk. */
static void append_rows(struct memtable *m, struct memory_chunk *c, uint64_t index,
                        const struct write_batch *w, size_t from, size_t count)
{
    size_t row = atomic_load_explicit(&c->count, memory_order_relaxed);
    CHECK(row + count <= c->capacity);
    for (size_t i = 0; i < w->column_count; i++) {
        append_column(m, c, &w->columns[i], from, count);
    }
    for (size_t i = 0; !c->is_sparse && i < w->absent_count; i++) {
        for (size_t j = 0; j < count; j++) {
            set_null(c, w->absent[i], row + j);
        }
    }
    uint32_t delta = (uint32_t)(index - c->index_base);
    for (size_t j = 0; j < count; j++) {
        memory_chunk_index_deltas(c)[row + j] = delta;
    }
    atomic_store_explicit(&c->count, (uint16_t)(row + count), memory_order_release);
}

void memtable_append(struct memtable *m, struct series *series, uint64_t index,
                     const struct write_batch *w, size_t from, size_t to)
{
    CHECK(from < to);
    CHECK(to <= w->row_count);
    struct memory_series *s = known_rows(m, series);
    if (s == NULL) {
        s = add_series(m, series, index, w, from);
    }
    m->row_count += to - from;
    note_order(s, index, w, from, to);
    while (from < to) {
        struct memory_chunk *c = s->last;
        size_t used = atomic_load_explicit(&c->count, memory_order_relaxed);
        if (used == c->capacity || !suits(c, w) || index - c->index_base > UINT32_MAX) {
            c = add_chunk(m, s, w, index, to - from);
            used = 0;
        }
        CHECK(index >= c->index_base);
        size_t count = to - from < c->capacity - used ? to - from : c->capacity - used;
        append_rows(m, c, index, w, from, count);
        if (s->has_directory) {
            row_directory_add(directory_of(s), &m->journals, c, used, used + count);
        }
        from += count;
    }
}

static void clear_nulls(struct memory_chunk *c, size_t row)
{
    for (size_t slot = 0; slot < memory_chunk_column_count(c); slot++) {
        memory_chunk_nulls(c, memory_chunk_column(c, slot))[row / 8] &= (uint8_t)~(1U << (row % 8));
    }
}

bool memtable_replace(struct memtable *m, struct series *series, uint64_t index,
                      const struct write_batch *w, size_t at)
{
    CHECK(at < w->row_count);
    struct memory_series *s = known_rows(m, series);
    int64_t time = (int64_t)bytes_get_u64(w->columns[0].values.data + at * 8);
    if (s == NULL || s->rule != DEDUP_OVERRIDE || !suits(s->last, w)) {
        return false;
    }
    struct memory_chunk *c = s->last;
    unsigned count = atomic_load_explicit(&c->count, memory_order_relaxed);
    if (count == 0 || memory_chunk_times(c)[count - 1] != time ||
        index - c->index_base > UINT32_MAX) {
        return false;
    }
    atomic_store_explicit(&c->count, (uint16_t)(count - 1), memory_order_relaxed);
    clear_nulls(c, count - 1);
    append_rows(m, c, index, w, at, 1);
    return true;
}

/* --- reading --- */

/* Returns whether the marker *from applies to the rows up to 'index'. A relaxed load suffices: a
 * marker at or below a pinned index was set before the pin, and a later marker does not affect the
 * result. */
static bool is_noted(const struct memory_series *s, const _Atomic uint32_t *from, uint64_t index)
{
    uint32_t number = atomic_load_explicit(from, memory_order_relaxed);
    return number != 0 && s->first->index_base + (number - 1) <= index;
}

bool memory_series_is_ordered(const struct memory_series *s, uint64_t index)
{
    return !is_noted(s, &s->unordered_from, index);
}

bool memory_series_repeats(const struct memory_series *s, uint64_t index)
{
    return is_noted(s, &s->repeated_from, index);
}

struct memory_chunk *memory_series_first(const struct memory_series *s)
{
    return s->first;
}

struct memory_chunk *memory_chunk_next(const struct memory_chunk *c)
{
    /* The chunks of a series are scattered, so a walk would wait for memory several times in each. */
    struct memory_chunk *next = atomic_load_explicit(&c->next, memory_order_acquire);
    if (next != NULL) {
        __builtin_prefetch(atomic_load_explicit(&next->next, memory_order_relaxed));
        __builtin_prefetch(memory_chunk_times(next));
        __builtin_prefetch(memory_chunk_times(next) + next->capacity - 1);
    }
    return next;
}

size_t memory_chunk_rows(const struct memory_chunk *c, uint64_t index)
{
    size_t count = atomic_load_explicit(&c->count, memory_order_acquire);
    if (index < c->index_base) {
        return 0;
    }
    uint64_t delta = index - c->index_base;
    if (count == 0 || memory_chunk_index_deltas(c)[count - 1] <= delta) {
        return count;
    }
    size_t low = 0;
    while (low < count) {
        size_t middle = low + (count - low) / 2;
        if (memory_chunk_index_deltas(c)[middle] <= delta) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

bool memory_chunk_is_null(const struct memory_chunk *c, size_t place, size_t row)
{
    if (!memory_chunk_holds(c, place)) {
        return true;
    }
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
