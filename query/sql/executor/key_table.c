/* SPDX-License-Identifier: Apache-2.0 */
/* A hash table with open addressing that numbers the distinct rows of some key columns.
 *
 * A batch is looked up in short loops, whose reads of memory do not wait for each other: hash each
 * column, find an entry with that hash, and compare each column. Each loop lists the rows for the
 * next, because a branch on a row's outcome cannot be predicted. Only new keys and collisions are
 * then handled row by row. Keys that are numbers have two shortcuts before that, and of
 * repeated texts only the first is looked up. Integers that lie close together use key_array.h. */
#include "base/fast_path.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/key_array.h"
#include "sql/executor/repeats.h"
#include "sql/types/sql_loops.h"

enum {
    SPARSE_CAPACITY_MAX = 64 * 1024, /* a smaller table is kept emptier, for fewer collisions */
    CACHED_CAPACITY_MAX = 64 * 1024, /* from this capacity on, entries are prefetched */
    USUAL_PROBES_MAX = 4,            /* these further entries may lie in the next cache line */
    SMALL_CAPACITY_MAX = 4096,
    RUN_LENGTH_MIN = 16,      /* average length from which runs of equal keys are worth finding */
    LARGE_RUN_LENGTH_MIN = 2, /* the same for a table that is not small */
    SHORT_TEXT_SIZE_MAX = 64, /* texts up to this size are hashed and compared without a call */
};

#define COLLIDED (SQL_NO_ROW - 1)

__extension__ typedef unsigned __int128 unsigned_wide;

struct lookup {
    struct sql_key_table *table;
    const struct sql_vector *keys;
    bool is_dense; /* 'rows' holds consecutive row numbers */
    size_t count;  /* entries used in 'rows', 'hashes' and 'numbers' */
    uint32_t rows[SQL_LIMIT_BATCH_ROWS];
    uint64_t hashes[SQL_LIMIT_BATCH_ROWS];
    uint32_t numbers[SQL_LIMIT_BATCH_ROWS];
    uint32_t slots[SQL_LIMIT_BATCH_ROWS];  /* the entry at which the search for a row has stopped */
    uint16_t listed[SQL_LIMIT_BATCH_ROWS]; /* indexes into the arrays above, for the next loop */
    size_t listed_count;
    /* Rows that have hash entries, but whose keys are not stored yet. */
    uint32_t added[SQL_LIMIT_BATCH_ROWS];
    size_t added_count;
};

void sql_key_table_deinit(struct sql_key_table *t)
{
    sql_free(t->keys.arena.context, t->entries);
    sql_free(t->keys.arena.context, t->array.numbers);
    sql_rows_deinit(&t->keys);
    *t = (struct sql_key_table){0};
}

void sql_key_table_clear(struct sql_key_table *t)
{
    if (t->entries != NULL) {
        sql_charge(t->capacity);
        memset(t->entries, 0, t->capacity * sizeof *t->entries);
    }
    if (t->entries != NULL || t->array.numbers != NULL) {
        sql_clear_rows(&t->keys);
    }
    sql_key_array_clear(&t->array);
}

static void move_entries(uint64_t *old, size_t count, uint64_t *entries, size_t capacity)
{
    /* Moving the used entries together first avoids a branch that cannot be predicted. */
    size_t used = 0;
    for (size_t i = 0; i < count; i++) {
        old[used] = old[i];
        used += (size_t)(old[used] != 0);
    }
    for (size_t i = 0; i < used; i++) {
        size_t at = (old[i] >> 32) & (capacity - 1);
        while (entries[at] != 0) {
            at = (at + 1) & (capacity - 1);
        }
        entries[at] = old[i];
    }
    sql_charge(count * SQL_WORK_STEP);
}

static void grow(struct sql_key_table *t)
{
    size_t capacity = t->capacity > 0 ? 2 * t->capacity : 16;
    uint64_t *entries = sql_resize(t->keys.arena.context, NULL, capacity * sizeof *entries);
    sql_clear(entries, capacity * sizeof *entries);
    for (size_t i = 0; i < t->capacity; i += SQL_LIMIT_BATCH_ROWS) {
        move_entries(t->entries + i, sql_batch_size(t->capacity - i), entries, capacity);
    }
    sql_free(t->keys.arena.context, t->entries);
    t->entries = entries;
    t->capacity = capacity;
}

static struct sql_vector skip_rows(struct sql_vector v, size_t first)
{
    return (struct sql_vector){v.values + first, v.nulls != NULL ? v.nulls + first : NULL};
}

/* Selects the rows to look up. Rows of one series and bucket are adjacent, so if equal keys form
 * long runs, only the first row of each run is selected, and marked in 'starts'. */
static void select_rows(struct lookup *l, size_t first, size_t count, uint8_t *starts)
{
    size_t width = l->table->keys.width;
    size_t changes_max =
        count / (l->table->capacity > SMALL_CAPACITY_MAX ? LARGE_RUN_LENGTH_MIN : RUN_LENGTH_MIN);
    size_t most = 0;
    memset(starts, 0, count);
    for (size_t k = 0; k < width && most <= changes_max; k++) {
        struct sql_vector v = skip_rows(l->keys[k], first);
        size_t changes = sql_loop_count_changes(v.values, count);
        most = changes > most ? changes : most;
        if (most <= changes_max && (changes > 0 || v.nulls != NULL)) {
            sql_loop_mark_changes(v, count, starts);
        }
    }
    l->is_dense = most > changes_max;
    l->count = count;
    if (l->is_dense) {
        sql_loop_number_rows((uint32_t)first, count, l->rows);
        return;
    }
    starts[0] = 1;
    l->count = sql_loop_select_marked(starts, count, l->rows);
    for (size_t i = 0; first > 0 && i < l->count; i++) {
        l->rows[i] += (uint32_t)first;
    }
}

static uint64_t mix(uint64_t hash, uint64_t word)
{
    unsigned_wide product =
        (unsigned_wide)(hash ^ word ^ 0x2545f4914f6cdd1dU) * 0x9e3779b97f4a7c15U;
    return (uint64_t)product ^ (uint64_t)(product >> 64);
}

/* Returns the bits of a float for hashing. +0 and -0 give the same word, and so do all NaNs. */
static uint64_t word_of_real(union sql_value value)
{
    uint64_t size = (uint64_t)value.integer & INT64_MAX;
    bool is_special = size - 1 >= UINT64_C(0x7ff0000000000000);
    return __builtin_expect(is_special, 0) ? size != 0 : (uint64_t)value.integer;
}

static inline uint64_t word_at(const uint8_t *data, size_t size)
{
    uint64_t word = 0;
    memcpy(&word, data, size);
    return word;
}

/* Two words that hold the last 16 bytes of a text, or all bytes of a shorter one. */
struct text_words {
    uint64_t head;
    uint64_t tail;
};

/* The reads overlap, so that texts of mixed sizes take the same branch. */
static inline struct text_words last_words(struct bytes text)
{
    const uint8_t *data = text.data;
    size_t size = text.size < sizeof(struct text_words) ? text.size : sizeof(struct text_words);
    if (size < 4) {
        return size == 0
                   ? (struct text_words){0}
                   : (struct text_words){(uint64_t)data[0] << 8 | data[size / 2], data[size - 1]};
    }
    data += text.size - size;
    size_t step = size / 8 * 4;
    const uint8_t *last = data + size - 4;
    return (struct text_words){word_at(data, 4) << 32 | word_at(data + step, 4),
                               word_at(last, 4) << 32 | word_at(last - step, 4)};
}

static inline uint64_t hash_text(enum sql_type type, union sql_value value)
{
    struct bytes text = type == SQL_BPCHAR ? sql_unpadded(*value.text) : *value.text;
    if (text.size > SHORT_TEXT_SIZE_MAX || type == SQL_JSONB) {
        return sql_hash(type, value);
    }
    uint64_t hash = text.size * 0x9e3779b97f4a7c15U;
    for (size_t at = 0; at + sizeof(struct text_words) < text.size;
         at += sizeof(struct text_words)) {
        hash = mix(mix(hash, word_at(text.data + at, 8)), word_at(text.data + at + 8, 8));
    }
    struct text_words last = last_words(text);
    return mix(mix(hash, last.head), last.tail);
}

/* The bytes of a stored text follow its header, and often reach into the next cache line. */
static inline void prefetch_text(union sql_value value)
{
    __builtin_prefetch(value.text);
    __builtin_prefetch((const void *)((uintptr_t)value.text + (3 * sizeof *value.text) - 1));
}

/* Hashes a text column. Prefetches, because texts that a join has stored are scattered in memory. */
static void hash_texts(struct lookup *l, enum sql_type type, struct sql_vector v)
{
    const struct bytes *previous = NULL;
    uint64_t word = 0;
    size_t repeat_count = 0;
    for (size_t i = 0, count = l->count; i < count; i++) {
        prefetch_text(v.values[l->rows[i]]);
        repeat_count += (size_t)(v.values[l->rows[i]].text == previous);
        previous = v.values[l->rows[i]].text;
    }
    /* Unless most texts repeat, testing for that costs more than hashing them again. */
    bool remembers = repeat_count > l->count / 2;
    previous = NULL;
    for (size_t i = 0, count = l->count; i < count; i++) {
        const struct bytes *text = sql_is_null(v, l->rows[i]) ? NULL : v.values[l->rows[i]].text;
        if (!remembers || text != previous) {
            word = text != NULL ? hash_text(type, (union sql_value){.text = text}) : 0;
            previous = text;
        }
        l->hashes[i] = mix(l->hashes[i], word);
    }
}

static void hash_column(struct lookup *l, size_t k)
{
    enum sql_type type = l->table->keys.columns[k].type;
    enum sql_storage storage = sql_type_storage(type);
    const struct sql_vector v = l->keys[k];
    size_t count = l->count;
    if (l->is_dense && v.nulls == NULL && sql_is_by_value(storage)) {
        const union sql_value *values = v.values + l->rows[0];
        for (size_t i = 0; storage == SQL_AS_INTEGER && i < count; i++) {
            l->hashes[i] = mix(l->hashes[i], (uint64_t)values[i].integer);
        }
        for (size_t i = 0; storage == SQL_AS_REAL && i < count; i++) {
            l->hashes[i] = mix(l->hashes[i], word_of_real(values[i]));
        }
        return;
    }
    if (v.nulls == NULL && storage == SQL_AS_INTEGER) {
        for (size_t i = 0; i < count; i++) {
            l->hashes[i] = mix(l->hashes[i], (uint64_t)v.values[l->rows[i]].integer);
        }
        return;
    }
    if (storage == SQL_AS_TEXT) {
        hash_texts(l, type, v);
        return;
    }
    struct sql_datum previous = {.null = true};
    uint64_t word = 0;
    for (size_t i = 0; i < count; i++) {
        struct sql_datum key = sql_datum_at(v, l->rows[i]);
        if (key.null || storage == SQL_AS_INTEGER) {
            word = key.null ? INT64_MAX : (uint64_t)key.value.integer;
        } else if (storage == SQL_AS_REAL) {
            word = word_of_real(key.value);
        } else if (previous.null || key.value.integer != previous.value.integer) {
            word = sql_hash(type, key.value);
        }
        previous = key;
        l->hashes[i] = mix(l->hashes[i], word);
    }
}

static void hash_rows(struct lookup *l)
{
    memset(l->hashes, 0, l->count * sizeof *l->hashes);
    for (size_t k = 0; k < l->table->keys.width; k++) {
        hash_column(l, k);
    }
}

/* Reads one entry for a row. Returns 1 if it has another hash, and else 0. */
static inline size_t probe_entry(struct lookup *l, const uint64_t *entries, size_t i, size_t at)
{
    uint64_t entry = entries[at];
    l->slots[i] = (uint32_t)at;
    l->numbers[i] = (uint32_t)entry - 1;
    return (size_t)((entry ^ l->hashes[i]) >> 32 != 0) & (size_t)(entry != 0);
}

/* Finds for each row the first entry with a matching hash. A free entry yields SQL_NO_ROW. */
static void find_candidates(struct lookup *l)
{
    const uint64_t *entries = l->table->entries;
    size_t mask = l->table->capacity - 1;
    size_t count = l->count;
    size_t prefetched = l->table->capacity >= CACHED_CAPACITY_MAX ? count : 0;
    size_t left = 0;
    for (size_t i = 0; i < prefetched; i++) {
        __builtin_prefetch(&entries[(l->hashes[i] >> 32) & mask]);
        __builtin_prefetch(&entries[((l->hashes[i] >> 32) + USUAL_PROBES_MAX) & mask]);
    }
    for (size_t i = 0; i < count; i++) {
        l->listed[left] = (uint16_t)i;
        left += probe_entry(l, entries, i, (l->hashes[i] >> 32) & mask);
    }
    while (left > 0) {
        count = left;
        left = 0;
        for (size_t n = 0; n < count; n++) {
            uint16_t i = l->listed[n];
            l->listed[left] = i;
            left += probe_entry(l, entries, i, (l->slots[i] + 1) & mask);
        }
    }
}

/* Lists the rows whose number is from 'least' to 'greatest'. */
static void list_by_number(struct lookup *l, uint32_t least, uint32_t greatest)
{
    size_t listed = 0;
    for (size_t i = 0, count = l->count; i < count; i++) {
        l->listed[listed] = (uint16_t)i;
        listed += (size_t)(l->numbers[i] - least <= greatest - least);
    }
    l->listed_count = listed;
}

static bool are_equal(enum sql_type type, struct sql_datum a, struct sql_datum b)
{
    if (a.null || b.null) {
        return a.null && b.null;
    }
    return a.value.integer == b.value.integer || sql_compare(type, a.value, b.value) == 0;
}

static inline bool are_same_short_texts(struct bytes a, struct bytes b)
{
    if (a.size != b.size || a.size > SHORT_TEXT_SIZE_MAX) {
        return false;
    }
    struct text_words x = last_words(a);
    struct text_words y = last_words(b);
    uint64_t difference = (x.head ^ y.head) | (x.tail ^ y.tail);
    for (size_t at = 0; at + sizeof x < a.size; at += sizeof x) {
        difference |= (word_at(a.data + at, 8) ^ word_at(b.data + at, 8)) |
                      (word_at(a.data + at + 8, 8) ^ word_at(b.data + at + 8, 8));
    }
    return difference == 0;
}

/* These two compare the listed rows with their 'stored' candidates, and mark those that differ. A
 * stored null has the value 0. */
static void compare_texts(struct lookup *l, size_t k, const union sql_value *stored)
{
    enum sql_type type = l->table->keys.columns[k].type;
    const struct sql_vector v = l->keys[k];
    size_t count = l->listed_count;
    for (size_t n = 0; n < count; n++) {
        prefetch_text(stored[n]);
    }
    for (size_t n = 0; n < count; n++) {
        struct sql_datum a = {stored[n], stored[n].text == NULL};
        struct sql_datum b = sql_datum_at(v, l->rows[l->listed[n]]);
        if ((a.null || b.null || !are_same_short_texts(*a.value.text, *b.value.text)) &&
            !are_equal(type, a, b)) {
            l->numbers[l->listed[n]] = COLLIDED;
        }
    }
}

static void compare_others(struct lookup *l, size_t k, const union sql_value *stored)
{
    const struct sql_rows_column *c = &l->table->keys.columns[k];
    const struct sql_vector v = l->keys[k];
    bool has_nulls = c->has_nulls || v.nulls != NULL;
    /* The last two pointers whose values compared equal, to avoid repeating that comparison. */
    union sql_value pair[2] = {{0}, {0}};
    for (size_t n = 0, count = l->listed_count; n < count; n++) {
        size_t i = l->listed[n];
        if ((!has_nulls && stored[n].integer == v.values[l->rows[i]].integer) ||
            l->numbers[i] == COLLIDED) {
            continue;
        }
        struct sql_datum a = {stored[n], stored[n].integer == 0 && c->nulls[l->numbers[i]] != 0};
        struct sql_datum b = sql_datum_at(v, l->rows[i]);
        bool present = !a.null && !b.null;
        if (present && a.value.integer == pair[0].integer && b.value.integer == pair[1].integer) {
            continue;
        }
        if (!are_equal(c->type, a, b)) {
            l->numbers[i] = COLLIDED;
        } else if (present) {
            pair[0] = a.value;
            pair[1] = b.value;
        }
    }
}

static void compare_column(struct lookup *l, size_t k)
{
    const struct sql_rows_column *c = &l->table->keys.columns[k];
    union sql_value stored[SQL_LIMIT_BATCH_ROWS];
    for (size_t n = 0, count = l->listed_count; n < count; n++) {
        uint32_t number = l->numbers[l->listed[n]];
        stored[n] = c->values[number < COLLIDED ? number : 0];
    }
    (sql_type_storage(c->type) == SQL_AS_TEXT ? compare_texts : compare_others)(l, k, stored);
}

static bool is_key(const struct lookup *l, uint32_t number, uint32_t row)
{
    const struct sql_rows *stored = &l->table->keys;
    for (size_t k = 0; k < stored->width; k++) {
        const struct sql_rows_column *column = &stored->columns[k];
        struct sql_datum known =
            number < stored->count
                ? (struct sql_datum){column->values[number], column->nulls[number] != 0}
                : sql_datum_at(l->keys[k], l->added[number - stored->count]);
        if (!are_equal(column->type, known, sql_datum_at(l->keys[k], row))) {
            return false;
        }
    }
    return true;
}

static size_t key_count_max(const struct sql_key_table *t)
{
    return t->capacity / 8 * (t->capacity < SPARSE_CAPACITY_MAX ? 2 : 5);
}

static uint32_t find_row(struct lookup *l, size_t i, bool add)
{
    struct sql_key_table *t = l->table;
    size_t count = t->keys.count + l->added_count;
    if (add && count >= key_count_max(t)) {
        grow(t);
    }
    uint64_t tag = l->hashes[i] >> 32;
    size_t at = tag & (t->capacity - 1);
    for (; t->entries[at] != 0; at = (at + 1) & (t->capacity - 1)) {
        uint32_t number = (uint32_t)t->entries[at] - 1;
        if (t->entries[at] >> 32 == tag && is_key(l, number, l->rows[i])) {
            return number;
        }
    }
    if (!add) {
        return SQL_NO_ROW;
    }
    l->added[l->added_count++] = l->rows[i];
    t->entries[at] = tag << 32 | (count + 1);
    return (uint32_t)count;
}

/* Finds or adds the listed rows, in their order. A key is new if the entry at which its search has
 * stopped is still free. */
static void add_listed(struct lookup *l)
{
    struct sql_key_table *t = l->table;
    size_t count = l->listed_count;
    bool may_grow = t->keys.count + count > key_count_max(t);
    for (size_t n = 0; n < count; n++) {
        uint64_t *entries = t->entries;
        size_t known = t->keys.count;
        size_t added = l->added_count;
        for (; !may_grow && n < count && entries[l->slots[l->listed[n]]] == 0; n++) {
            size_t i = l->listed[n];
            l->numbers[i] = (uint32_t)(known + added);
            l->added[added++] = l->rows[i];
            entries[l->slots[i]] = l->hashes[i] >> 32 << 32 | (known + added);
        }
        l->added_count = added;
        if (n < count) {
            l->numbers[l->listed[n]] = find_row(l, l->listed[n], true);
        }
    }
}

static void find_batch(struct lookup *l, bool add)
{
    struct sql_rows *stored = &l->table->keys;
    sql_charge(l->count * SQL_WORK_STEP * (stored->width + 1));
    hash_rows(l);
    find_candidates(l);
    list_by_number(l, 0, COLLIDED - 1);
    for (size_t k = 0; k < stored->width && l->listed_count > 0; k++) {
        compare_column(l, k);
    }
    if (sql_loop_largest_row(l->numbers, l->count) < COLLIDED) {
        return;
    }
    l->added_count = 0;
    list_by_number(l, COLLIDED, add ? SQL_NO_ROW : COLLIDED);
    if (add) {
        add_listed(l);
        sql_rows_append(stored, l->keys, l->added, l->added_count);
    }
    for (size_t n = 0; !add && n < l->listed_count; n++) {
        l->numbers[l->listed[n]] = find_row(l, l->listed[n], false);
    }
}

/* --- fast paths for consecutive rows with numeric, non-null keys --- */

static bool has_plain_words(const struct lookup *l)
{
    const struct sql_rows *stored = &l->table->keys;
    bool plain = l->is_dense && stored->count > 0;
    for (size_t k = 0; k < stored->width && plain; k++) {
        plain = sql_is_by_value(sql_type_storage(stored->columns[k].type)) &&
                !stored->columns[k].has_nulls && l->keys[k].nulls == NULL;
    }
    return plain;
}

/* Probes two adjacent hash entries for each row. Only the rows that remain unresolved stay in the
 * lookup. */
__attribute__((always_inline)) static inline void find_nearby(struct lookup *l, size_t width,
                                                              bool add, uint32_t *restrict numbers)
{
    const struct sql_rows_column *columns = l->table->keys.columns;
    const union sql_value *stored[] = {columns[0].values, columns[width - 1].values};
    const union sql_value *keys[] = {l->keys[0].values, l->keys[width - 1].values};
    const uint64_t *entries = l->table->entries;
    size_t mask = l->table->capacity - 1;
    size_t first = l->rows[0];
    size_t count = l->count;
    size_t left = 0;
    hash_rows(l);
    for (size_t i = 0; i < count; i++) {
        uint64_t tag = l->hashes[i] >> 32;
        uint64_t one = entries[tag & mask];
        uint64_t two = entries[(tag + 1) & mask];
        uint64_t entry = two ^ ((one ^ two) & -(uint64_t)(one >> 32 == tag));
        uint32_t number = (uint32_t)entry - 1;
        size_t row = first + i;
        if (entry >> 32 == tag && number != SQL_NO_ROW &&
            stored[0][number].integer == keys[0][row].integer &&
            (width == 1 || stored[1][number].integer == keys[1][row].integer)) {
            numbers[row] = number;
            continue;
        }
        numbers[row] = SQL_NO_ROW;
        l->rows[left] = (uint32_t)row;
        left += (size_t)add | ((size_t)(one != 0) & (size_t)(entry != 0));
    }
    l->count = left;
    l->is_dense = false;
}

/* Fast path for a batch that repeats a sequence of stored keys in order, as happens when series
 * have the same timestamps. Returns whether it applied. */
static bool find_sequence(struct lookup *l, uint32_t *numbers)
{
    const struct sql_rows *stored = &l->table->keys;
    size_t count = l->count;
    uint32_t first = l->rows[0];
    l->count = 1;
    find_batch(l, false);
    l->count = count;
    uint32_t number = l->numbers[0];
    bool same = number != SQL_NO_ROW && number + count <= stored->count;
    for (size_t k = 0; k < stored->width && same; k++) {
        same = memcmp(stored->columns[k].values + number, l->keys[k].values + first,
                      count * sizeof(union sql_value)) == 0;
    }
    if (same) {
        sql_loop_number_rows(number, count, numbers + first);
    }
    return same;
}

static void find_rows(struct lookup *l, bool add, uint32_t *numbers)
{
    if (has_plain_words(l)) {
        bool is_cached = l->table->capacity <= CACHED_CAPACITY_MAX;
        if (find_sequence(l, numbers)) {
            return;
        }
        if (is_cached && l->table->keys.width == 1) {
            find_nearby(l, 1, add, numbers);
        } else if (is_cached && l->table->keys.width == 2) {
            find_nearby(l, 2, add, numbers);
        }
    }
    find_batch(l, add);
    for (size_t i = 0; i < l->count; i++) {
        numbers[l->rows[i]] = l->numbers[i];
    }
}

static bool find_repeated(struct lookup *l, size_t count, bool add, uint32_t *numbers)
{
    const struct sql_rows *stored = &l->table->keys;
    bool has_text = false;
    for (size_t k = 0; k < stored->width; k++) {
        has_text |= sql_type_storage(stored->columns[k].type) == SQL_AS_TEXT;
    }
    size_t first = l->rows[0];
    struct sql_vector keys[SQL_REPEATS_WIDTH_MAX];
    struct sql_repeats r;
    if (!has_text ||
        stored->width > (stored->count > CACHED_CAPACITY_MAX ? 1 : SQL_REPEATS_WIDTH_MAX)) {
        return false;
    }
    for (size_t k = 0; k < stored->width; k++) {
        keys[k] = skip_rows(l->keys[k], first);
    }
    if (!sql_find_repeats(keys, stored->width, count, &r)) {
        return false;
    }
    l->is_dense = false;
    l->count = r.count;
    for (size_t i = 0; i < r.count; i++) {
        l->rows[i] = (uint32_t)first + r.firsts[i];
    }
    find_batch(l, add);
    for (size_t i = 0; i < count; i++) {
        numbers[first + i] = l->numbers[r.places[i]];
    }
    return true;
}

static void find_hashed(struct lookup *l, size_t first, size_t count, bool add, uint32_t *numbers)
{
    uint8_t starts[SQL_LIMIT_BATCH_ROWS];
    select_rows(l, first, count, starts);
    if (l->is_dense) {
        if (!find_repeated(l, count, add, numbers)) {
            find_rows(l, add, numbers);
        }
        return;
    }
    find_batch(l, add);
    for (size_t row = 0, run_count = 0; row < count; row++) {
        run_count += starts[row];
        numbers[first + row] = l->numbers[run_count - 1];
    }
}

/* --- choosing between array and hash table --- */

/* Creates the hash entries of a table that has none, and inserts any keys from its former array. */
static void make_entries(struct sql_key_table *t)
{
    size_t capacity = 16;
    while (capacity < 2 * t->keys.count) {
        capacity *= 2;
    }
    size_t size = capacity * sizeof *t->entries;
    t->entries = memset(sql_resize(t->keys.arena.context, NULL, size), 0, size);
    t->capacity = capacity;
    for (size_t i = 0; i < t->keys.count; i++) {
        const struct sql_rows_column *c = &t->keys.columns[0];
        uint64_t tag = mix(0, c->nulls[i] != 0 ? INT64_MAX : (uint64_t)c->values[i].integer) >> 32;
        size_t at = tag & (capacity - 1);
        while (t->entries[at] != 0) {
            at = (at + 1) & (capacity - 1);
        }
        t->entries[at] = tag << 32 | (i + 1);
    }
}

static void choose_form(struct sql_key_table *t, const struct sql_vector *keys, size_t first,
                        size_t count)
{
    if (t->keys.width == 1 && sql_type_storage(t->keys.columns[0].type) == SQL_AS_INTEGER &&
        fast_path_take(FAST_PATH_KEY_ARRAY) &&
        sql_key_array_prepare(t, skip_rows(keys[0], first), count)) {
        sql_free(t->keys.arena.context, t->entries);
        t->entries = NULL;
        t->capacity = 0;
    } else if (t->capacity == 0) {
        make_entries(t);
    }
}

/* Threads may share a table as long as none adds to it. */
void sql_key_table_find(struct sql_key_table *t, const struct sql_vector *keys, size_t count,
                        bool add, uint32_t *numbers)
{
    /* The last merge of an aggregation leaves keys without entries. */
    CHECK(t->keys.count == 0 || t->capacity > 0 || t->array.numbers != NULL);
    struct lookup l;
    l.table = t;
    l.keys = keys;
    for (size_t first = 0; first < count; first += SQL_LIMIT_BATCH_ROWS) {
        size_t step = sql_batch_size(count - first);
        sql_charge(step);
        if (add) {
            choose_form(t, keys, first, step);
        }
        if (t->array.numbers != NULL) {
            sql_key_array_find(t, skip_rows(keys[0], first), step, add, numbers + first);
        } else if (t->capacity > 0) {
            find_hashed(&l, first, step, add, numbers);
        } else {
            memset(numbers + first, 0xff, step * sizeof *numbers);
        }
    }
}
