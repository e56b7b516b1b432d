/* SPDX-License-Identifier: Apache-2.0 */
/* Serializes rows of any type to a spill stream and reads them back, and computes an operator's
 * memory budget. */
#include "sql/executor/spill/sql_spill.h"

#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/spill/spill_words.h"
#include "sql/types/sql_numeric.h"
#include "sql/types/sql_time.h"

/* A chunk, or a batch that is read, ends soon after its pointer-typed values reach this many
 * bytes. */
enum { OBJECTS_SIZE_MAX = 128 * LIMIT_KIB };

/* Written instead of a pointer-typed value that repeats the previous value of its column. */
#define REPEATED UINT32_MAX

enum { HAS_NULLS = 1, HAS_WORDS = 2 }; /* flags in the first byte of a stored column */

struct sql_spill {
    struct spill_stream stream;
    struct sql_arena arena;   /* holds the arrays below */
    struct sql_arena objects; /* pointer-typed values of the batch that was last read */
    size_t width;
    enum sql_storage *storages;
    bool *has_words; /* for each column of the chunk being written: no value is a pointer */
    struct sql_vector *vectors;
    /* Read buffer: 'capacity' values for each column, then the null flags. */
    union sql_value *values;
    size_t capacity;
    uint64_t count;
    uint64_t read_count;
    uint32_t waiting; /* row count of the next chunk, if its header is already read */
    bool finished;
    bool is_borrowed; /* the pages of the stream belong to another spill */
};

/* --- when to spill --- */

size_t sql_spill_budget(const struct sql_context *c, size_t held, unsigned depth)
{
    if (c->settings->spill == NULL || depth >= SQL_SPILL_DEPTH_MAX) {
        return SIZE_MAX;
    }
    size_t wanted = c->settings->work_memory > 0 ? c->settings->work_memory : SQL_LIMIT_WORK_MEMORY;
    size_t possible = (held / 2) + (sql_memory_left(c) / 2);
    return wanted < possible ? wanted : possible;
}

size_t sql_rows_size(const struct sql_rows *rows)
{
    return rows->arena.size + (rows->capacity * sql_row_size(rows));
}

/* --- objects: the values that are pointers. Each starts with a u32. --- */

static enum sql_storage item_storage(const struct sql_array *array, size_t i)
{
    return sql_type_storage(array->types != NULL ? array->types[i] : array->element);
}

static size_t object_size(enum sql_storage storage, union sql_value value)
{
    switch (storage) {
    case SQL_AS_INTEGER:
    case SQL_AS_REAL:
        return 0;
    case SQL_AS_TEXT:
        return sizeof *value.text + value.text->size;
    case SQL_AS_NUMERIC:
        return sql_numeric_size(value.numeric);
    case SQL_AS_INTERVAL:
        return sizeof *value.interval;
    case SQL_AS_ARRAY:
        break;
    }
    const struct sql_array *array = value.array;
    size_t size = sizeof *array + (array->count * sizeof *array->values);
    for (size_t i = 0; i < array->count && size < OBJECTS_SIZE_MAX; i++) {
        size += array->nulls[i] == 0 ? object_size(item_storage(array, i), array->values[i]) : 0;
    }
    return size;
}

static void put_u32(struct spill_stream *s, size_t number)
{
    uint32_t word = (uint32_t)number;
    spill_stream_put(s, &word, sizeof word);
}

static uint32_t get_u32(struct spill_stream *s)
{
    uint32_t word = 0;
    spill_stream_get(s, &word, sizeof word);
    return word;
}

static void put_value(struct spill_stream *s, enum sql_storage storage, union sql_value value);
static union sql_value get_object(struct sql_spill *s, enum sql_storage storage, uint32_t first);

/* Writes an array or record. Field names live as long as the statement, so only their address is
 * written. */
static void put_array(struct spill_stream *s, const struct sql_array *array)
{
    put_u32(s, array->count);
    put_u32(s, array->element);
    put_u32(s, (uint32_t)array->lower);
    put_u32(s, array->types != NULL ? 1 : 0);
    union sql_value names = {.array = array->names};
    spill_stream_put(s, &names, sizeof names);
    spill_stream_put(s, array->types,
                     array->types != NULL ? array->count * sizeof *array->types : 0);
    spill_stream_put(s, array->nulls, array->count);
    for (size_t i = 0; i < array->count && !sql_failed(s->context); i++) {
        if (array->nulls[i] == 0) {
            put_value(s, item_storage(array, i), array->values[i]);
        }
    }
}

static const struct sql_array *get_array(struct sql_spill *s, size_t count)
{
    struct spill_stream *in = &s->stream;
    struct sql_array *array = sql_array_new(&s->objects, (enum sql_type)get_u32(in), count);
    array->lower = (int32_t)get_u32(in);
    bool has_types = get_u32(in) != 0;
    union sql_value names = {0};
    spill_stream_get(in, &names, sizeof names);
    array->names = names.array;
    if (has_types) {
        array->types = sql_take(&s->objects, count * sizeof *array->types);
        spill_stream_get(in, array->types, count * sizeof *array->types);
    }
    spill_stream_get(in, array->nulls, count);
    for (size_t i = 0; i < count && !sql_failed(in->context); i++) {
        enum sql_storage storage = item_storage(array, i);
        if (array->nulls[i] == 0 && sql_is_by_value(storage)) {
            spill_stream_get(in, &array->values[i], sizeof array->values[i]);
        } else if (array->nulls[i] == 0) {
            array->values[i] = get_object(s, storage, get_u32(in));
        }
    }
    return array;
}

static void put_value(struct spill_stream *s, enum sql_storage storage, union sql_value value)
{
    switch (storage) {
    case SQL_AS_INTEGER:
    case SQL_AS_REAL:
        spill_stream_put(s, &value, sizeof value);
        break;
    case SQL_AS_TEXT:
        put_u32(s, value.text->size);
        spill_stream_put(s, value.text->data, value.text->size);
        break;
    case SQL_AS_NUMERIC:
    case SQL_AS_INTERVAL:
        put_u32(s, object_size(storage, value));
        if (object_size(storage, value) == 0) { /* a short numeric, stored in the word itself */
            spill_stream_put(s, &value, sizeof value);
            break;
        }
        spill_stream_put(s,
                         storage == SQL_AS_NUMERIC ? (const void *)value.numeric : value.interval,
                         object_size(storage, value));
        break;
    case SQL_AS_ARRAY:
        put_array(s, value.array);
        break;
    }
}

static union sql_value get_object(struct sql_spill *s, enum sql_storage storage, uint32_t first)
{
    if (storage == SQL_AS_ARRAY) {
        return (union sql_value){.array = get_array(s, first)};
    }
    if (storage == SQL_AS_TEXT) {
        struct bytes *text = sql_take(&s->objects, sizeof *text + first);
        *text = bytes_of(text + 1, first);
        spill_stream_get(&s->stream, text + 1, first);
        return (union sql_value){.text = text};
    }
    if (storage == SQL_AS_NUMERIC && first == 0) {
        union sql_value value = {0};
        spill_stream_get(&s->stream, &value, sizeof value);
        /* Force the tag bit of a short numeric, so that a failed read cannot give a null
         * pointer. */
        return sql_integer(value.integer | 1);
    }
    void *object = sql_take(&s->objects, first);
    spill_stream_get(&s->stream, object, first);
    return storage == SQL_AS_NUMERIC ? (union sql_value){.numeric = object}
                                     : (union sql_value){.interval = object};
}

/* --- writing --- */

struct sql_spill *sql_spill_open(struct sql_operator *op, const enum sql_type *types, size_t width)
{
    struct sql_context *c = op->run->context;
    struct sql_arena arena = {.context = c};
    struct sql_spill *s = sql_take(&arena, sizeof *s);
    *s = (struct sql_spill){
        .stream = {.context = c, .written = &op->run->counts[op->plan->id].spilled},
        .objects = {.context = c},
        .width = width,
        .storages = sql_take(&arena, width * sizeof *s->storages),
        .has_words = sql_take(&arena, width * sizeof *s->has_words),
        .vectors = sql_take(&arena, width * sizeof *s->vectors)};
    s->arena = arena;
    for (size_t i = 0; i < width; i++) {
        s->storages[i] = sql_type_storage(types[i]);
    }
    return s;
}

struct sql_spill *sql_spill_open_reader(struct sql_operator *op, const enum sql_type *types,
                                        const struct sql_spill *s)
{
    CHECK(s->finished);
    struct sql_spill *reader = sql_spill_open(op, types, s->width);
    reader->stream.file = s->stream.file;
    reader->stream.pages = s->stream.pages;
    reader->stream.page_count = s->stream.page_count;
    reader->count = s->count;
    reader->finished = true;
    reader->is_borrowed = true;
    return reader;
}

void sql_spill_close(struct sql_spill *s)
{
    if (s == NULL) {
        return;
    }
    struct sql_arena arena = s->arena;
    (s->is_borrowed ? spill_stream_rewind : spill_stream_deinit)(&s->stream);
    sql_free(arena.context, s->values);
    sql_arena_deinit(&s->objects);
    sql_arena_deinit(&arena);
}

/* Whether none of the values points to an object. */
static bool are_words(enum sql_storage storage, struct sql_vector v, const uint32_t *rows,
                      size_t count)
{
    if (storage != SQL_AS_NUMERIC || v.nulls != NULL) {
        return sql_is_by_value(storage);
    }
    union sql_value all = {.integer = -1};
    for (size_t i = 0; i < count; i++) {
        all.integer &= v.values[rows[i]].integer;
    }
    return sql_numeric_is_short(all.numeric);
}

/* How many of the rows make the next chunk. */
static size_t plan_chunk(struct sql_spill *s, const struct sql_vector *vectors,
                         const uint32_t *rows, size_t count)
{
    size_t size = 0;
    bool has_objects = false;
    for (size_t k = 0; k < s->width; k++) {
        s->has_words[k] = are_words(s->storages[k], vectors[k], rows, count);
        has_objects |= !s->has_words[k];
    }
    for (size_t i = 0; has_objects && i < count; i++) {
        for (size_t k = 0; k < s->width; k++) {
            struct sql_vector v = vectors[k];
            if (!s->has_words[k] && !sql_is_null(v, rows[i])) {
                size += object_size(s->storages[k], v.values[rows[i]]);
            }
        }
        if (size >= OBJECTS_SIZE_MAX) {
            return i + 1;
        }
    }
    return count;
}

static void put_column(struct spill_stream *s, enum sql_storage storage, bool has_words,
                       struct sql_vector v, const uint32_t *rows, size_t count)
{
    uint8_t nulls[1 + SQL_LIMIT_BATCH_ROWS];
    nulls[0] = has_words ? HAS_WORDS : 0;
    for (size_t i = 0; v.nulls != NULL && i < count; i++) {
        nulls[1 + i] = v.nulls[rows[i]];
        nulls[0] |= nulls[1 + i] != 0 ? HAS_NULLS : 0;
    }
    spill_stream_put(s, nulls, (nulls[0] & HAS_NULLS) != 0 ? 1 + count : 1);
    if (has_words) {
        uint64_t words[SQL_LIMIT_BATCH_ROWS];
        for (size_t i = 0; i < count; i++) {
            words[i] = (uint64_t)v.values[rows[i]].integer;
        }
        spill_words_put(s, words, count);
        return;
    }
    union sql_value previous = {0};
    for (size_t i = 0; i < count; i++) {
        if (sql_is_null(v, rows[i])) {
            continue;
        }
        if (v.values[rows[i]].integer == previous.integer) {
            put_u32(s, REPEATED);
        } else {
            previous = v.values[rows[i]];
            put_value(s, storage, previous);
        }
    }
}

/* Writes the first of the rows as one chunk, and returns their number. */
static size_t put_chunk(struct sql_spill *s, const struct sql_vector *vectors, const uint32_t *rows,
                        size_t count)
{
    count = plan_chunk(s, vectors, rows, count);
    put_u32(&s->stream, count);
    for (size_t k = 0; k < s->width; k++) {
        put_column(&s->stream, s->storages[k], s->has_words[k], vectors[k], rows, count);
    }
    s->count += count;
    return count;
}

void sql_spill_write(struct sql_spill *s, const struct sql_vector *vectors,
                     const uint32_t *selection, size_t count)
{
    struct sql_context *c = s->arena.context;
    uint32_t sequence[SQL_LIMIT_BATCH_ROWS];
    for (size_t done = 0; done < count && !sql_failed(c) && SQL_CHECK(c, !s->finished);) {
        size_t step = sql_batch_size(count - done);
        for (size_t i = 0; selection == NULL && i < step; i++) {
            sequence[i] = (uint32_t)(done + i);
        }
        const uint32_t *rows = selection != NULL ? selection + done : sequence;
        done += put_chunk(s, vectors, rows, step);
    }
}

size_t sql_spill_write_chunk(struct sql_spill *s, const struct sql_vector *vectors, size_t count,
                             uint64_t *offset)
{
    uint32_t rows[SQL_LIMIT_BATCH_ROWS];
    for (uint32_t i = 0; i < SQL_COUNT(rows); i++) {
        rows[i] = i;
    }
    *offset = spill_stream_size(&s->stream);
    return SQL_CHECK(s->arena.context, !s->finished)
               ? put_chunk(s, vectors, rows, sql_batch_size(count))
               : 0;
}

void sql_spill_finish(struct sql_spill *s)
{
    if (!s->finished) {
        spill_stream_finish(&s->stream);
        s->finished = true;
    }
}

uint64_t sql_spill_count(const struct sql_spill *s)
{
    return s->count;
}

/* --- reading --- */

/* Appends a chunk's rows of column k to the 'first' rows that the batch has. */
static void get_column(struct sql_spill *s, size_t k, size_t first, size_t count)
{
    union sql_value *values = s->values + (k * s->capacity);
    uint8_t *nulls = (uint8_t *)(s->values + (s->width * s->capacity)) + (k * s->capacity);
    uint8_t form = 0;
    spill_stream_get(&s->stream, &form, 1);
    bool has_nulls = (form & HAS_NULLS) != 0;
    if (has_nulls) {
        spill_stream_get(&s->stream, nulls + first, count);
    } else {
        memset(nulls + first, 0, count);
    }
    bool any_null = has_nulls || (first > 0 && s->vectors[k].nulls != NULL);
    s->vectors[k] = (struct sql_vector){values, any_null ? nulls : NULL};
    if ((form & HAS_WORDS) != 0 || sql_is_by_value(s->storages[k])) {
        spill_words_get(&s->stream, (uint64_t *)(values + first), count);
        return;
    }
    union sql_value previous = {0};
    for (size_t i = first; i < first + count; i++) {
        uint32_t word = nulls[i] == 0 ? get_u32(&s->stream) : REPEATED;
        if (word != REPEATED) {
            previous = get_object(s, s->storages[k], word);
        }
        values[i] = previous;
    }
}

/* Discards the batch that was last read, and returns the vectors of the next. */
static const struct sql_vector *begin_batch(struct sql_spill *s)
{
    sql_spill_finish(s);
    if (s->values == NULL) {
        s->capacity = sql_batch_size((size_t)s->count);
        s->values =
            sql_resize(s->arena.context, NULL, s->width * s->capacity * (sizeof *s->values + 1));
    }
    sql_arena_reset(&s->objects);
    return s->vectors;
}

size_t sql_spill_read_chunk(struct sql_spill *s, uint64_t offset, const struct sql_vector **vectors)
{
    struct sql_context *c = s->arena.context;
    *vectors = begin_batch(s);
    spill_stream_seek(&s->stream, offset);
    size_t count = get_u32(&s->stream);
    for (size_t k = 0; k < s->width && !sql_failed(c) && SQL_CHECK(c, count <= s->capacity); k++) {
        get_column(s, k, 0, count);
    }
    return sql_failed(c) ? 0 : count;
}

size_t sql_spill_read(struct sql_spill *s, const struct sql_vector **vectors)
{
    struct sql_context *c = s->arena.context;
    *vectors = begin_batch(s);
    size_t size_max = s->objects.size + OBJECTS_SIZE_MAX;
    size_t count = 0;
    /* Partitions are written in small chunks, several of which make a batch. */
    while (s->read_count < s->count && s->objects.size < size_max && !sql_failed(c)) {
        s->waiting = s->waiting > 0 ? s->waiting : get_u32(&s->stream);
        if (count + s->waiting > s->capacity) {
            break;
        }
        for (size_t k = 0; k < s->width; k++) {
            get_column(s, k, count, s->waiting);
        }
        count += s->waiting;
        s->read_count += s->waiting;
        s->waiting = 0;
    }
    /* Cap the arena's block size. Otherwise each of many open spills would grow to full-size
     * blocks. */
    s->objects.block_size = OBJECTS_SIZE_MAX / 2;
    bool ok = !sql_failed(c) && SQL_CHECK(c, s->read_count <= s->count) &&
              SQL_CHECK(c, count > 0 || s->read_count == s->count);
    return ok ? count : 0;
}

void sql_spill_rewind(struct sql_spill *s)
{
    sql_spill_finish(s);
    spill_stream_rewind(&s->stream);
    s->read_count = 0;
    s->waiting = 0;
}
