/* SPDX-License-Identifier: Apache-2.0 */
/* A stable, parallel, in-memory sample sort. sample_sort.h describes its phases. */
#include "sql/executor/sort/sample_sort.h"

#include "base/fast_path.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/sort/sort_keys.h"

enum {
    CLASSIFIED_COUNT_MIN = 64 * 1024,
    /* Not a power of two, so that the pieces of a class in different blocks do not compete for the
     * same cache sets. */
    BLOCK_ROWS = 30000,
    /* Target size of a class, in rows times columns, as far as the class limit allows. */
    CLASS_VALUES = 48 * 1024,
    SAMPLES_PER_CLASS = 16,
    WAVE_CLASSES = 16, /* number of average-sized classes that are sorted together, as one "wave" */
    WORKERS_MAX = 8,
    /* A worker's bytes per row: a row number and the working space of sort_keys.h. */
    WORKER_ROW_SIZE = sizeof(uint32_t) + SORT_SPACE_SIZE,
    /* Allowance that usually covers the workers and the buffer of sorted rows. */
    FIXED_SIZE = 32 * LIMIT_MIB,
};

struct sample_sort {
    struct sql_context *context;
    struct sql_rows *rows;
    struct sort_keys keys;
    uint32_t *order; /* sorted row numbers, if all rows were sorted in one step */
    size_t position; /* next position to read in 'order' */

    uint32_t *splitters;
    size_t class_count;
    size_t block_count;
    uint16_t *classes;    /* the class of each row */
    uint32_t *starts;     /* for each block: the first row of each class, and then its end */
    size_t *class_starts; /* start of each class in the sorted result, followed by the end */

    uint8_t *spaces[WORKERS_MAX];
    size_t worker_count;
    size_t space_rows; /* rows that each of 'spaces' can hold */
    void (*task)(struct sample_sort *s, size_t index, struct sort_rows space);
    atomic_size_t task_next;
    size_t task_end;

    /* The wave: sorted rows that wait to be read. */
    union sql_value *values; /* 'capacity' values for each column */
    uint8_t *nulls;
    size_t capacity;
    size_t wave_first; /* the buffer holds the classes [wave_first, wave_end) */
    size_t wave_end;
    size_t wave_count; /* rows in the buffer */
    size_t wave_read;
    struct sql_vector *vectors;
};

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static size_t classified_size(size_t row_count)
{
    return FIXED_SIZE + (row_count * sizeof(uint16_t));
}

size_t sample_sort_size(size_t row_count)
{
    return smaller(row_count * WORKER_ROW_SIZE, classified_size(row_count));
}

/* --- tasks, on any thread --- */

static void work(void *argument, size_t worker)
{
    struct sample_sort *s = argument;
    struct sort_rows space = {.space = s->spaces[worker]};
    space.rows = (uint32_t *)space.space + (s->space_rows * SORT_SPACE_SIZE / sizeof(uint32_t));
    for (size_t i = s->task_next++; i < s->task_end; i = s->task_next++) {
        s->task(s, i, space);
    }
}

static uint32_t *starts_of(const struct sample_sort *s, size_t block)
{
    return s->starts + (block * (s->class_count + 1));
}

static void classify_block(struct sample_sort *s, size_t block, struct sort_rows r)
{
    size_t first = block * BLOCK_ROWS;
    r.count = smaller(BLOCK_ROWS, s->rows->count - first);
    for (size_t i = 0; i < r.count; i++) {
        r.rows[i] = (uint32_t)(first + i);
    }
    sort_keys_classify(s->keys, r, s->splitters, s->class_count - 1, s->classes);
}

static void arrange_block(struct sample_sort *s, size_t block, struct sort_rows r)
{
    size_t first = block * BLOCK_ROWS;
    size_t count = smaller(BLOCK_ROWS, s->rows->count - first);
    const uint16_t *classes = s->classes + first;
    uint32_t places[SORT_SPLITTERS_MAX + 1] = {0};
    for (size_t i = 0; i < count; i++) {
        places[classes[i]]++;
    }
    uint32_t *starts = starts_of(s, block);
    starts[0] = (uint32_t)first;
    for (size_t k = 0; k < s->class_count; k++) {
        starts[k + 1] = starts[k] + places[k];
        places[k] = starts[k] - starts[0];
    }
    for (size_t i = 0; i < count; i++) {
        r.rows[places[classes[i]]++] = (uint32_t)i;
    }
    for (size_t k = 0; k < s->rows->width; k++) {
        const struct sql_rows_column *column = &s->rows->columns[k];
        union sql_value *values = column->values + first;
        const union sql_value *old = memcpy(r.space, values, count * sizeof *values);
        for (size_t i = 0; i < count; i++) {
            values[i] = old[r.rows[i]];
        }
        if (column->has_nulls) {
            const uint8_t *old_nulls = memcpy(r.space, column->nulls + first, count);
            for (size_t i = 0; i < count; i++) {
                column->nulls[first + i] = old_nulls[r.rows[i]];
            }
        }
    }
}

static void copy_to_wave(const struct sample_sort *s, const uint32_t *order, size_t count,
                         size_t place)
{
    for (size_t k = 0; k < s->rows->width; k++) {
        struct sql_vector from = sql_rows_vector(s->rows, k, 0);
        union sql_value *values = s->values + (k * s->capacity) + place;
        uint8_t *nulls = s->nulls + (k * s->capacity) + place;
        for (size_t i = 0; i < count; i++) {
            values[i] = from.values[order[i]];
        }
        for (size_t i = 0; from.nulls != NULL && i < count; i++) {
            nulls[i] = from.nulls[order[i]];
        }
    }
}

/* Prefetches a class's rows within one block. They are too few for the hardware prefetcher. */
static void prefetch_piece(const struct sql_rows *rows, size_t first, size_t end)
{
    enum { LINE_VALUES = 8 };
    for (size_t k = 0; k < rows->width; k++) {
        for (size_t row = first; row < end; row += LINE_VALUES) {
            __builtin_prefetch(rows->columns[k].values + row, 0, 2);
        }
    }
}

static void sort_class(struct sample_sort *s, size_t class, struct sort_rows r)
{
    for (size_t block = 0; block < s->block_count; block++) {
        const uint32_t *starts = starts_of(s, block) + class;
        prefetch_piece(s->rows, starts[0], starts[1]);
        for (uint32_t row = starts[0], end = starts[1]; row < end; row++) {
            r.rows[r.count++] = row;
        }
    }
    sort_keys_sort(s->keys, r);
    copy_to_wave(s, r.rows, r.count, s->class_starts[class] - s->class_starts[s->wave_first]);
}

/* --- on the statement's thread --- */

/* Runs s->task for the indexes from 'first' to before 'end'. */
static void run_tasks(struct sample_sort *s, size_t first, size_t end)
{
    enum { TASKS_PER_CHECK = 64 };
    const struct sql_helpers *helpers = s->context->settings->helpers;
    for (; first < end && sql_continue(s->context); first = s->task_end) {
        s->task_next = first;
        s->task_end = smaller(first + TASKS_PER_CHECK, end);
        if (s->worker_count == 1) {
            work(s, 0);
            continue;
        }
        bool was_paused = sql_guard_pause();
        helpers->run(helpers->threads, smaller(s->worker_count, s->task_end - first), work, s);
        sql_guard_resume(was_paused);
    }
}

static void reserve_spaces(struct sample_sort *s, struct sql_arena *a, size_t row_count)
{
    for (size_t i = 0; i < s->worker_count && row_count > s->space_rows; i++) {
        s->spaces[i] = sql_take(a, row_count * WORKER_ROW_SIZE);
    }
    s->space_rows = row_count > s->space_rows ? row_count : s->space_rows;
}

static void sort_at_once(const struct sample_sort *s, uint32_t *rows, size_t count)
{
    void *space = sql_resize(s->context, NULL, count * SORT_SPACE_SIZE);
    sort_keys_sort(s->keys, (struct sort_rows){rows, count, space});
    sql_free(s->context, space);
}

/* Chooses the splitters from a sorted sample. Takes one row from each of equally long intervals, at
 * a pseudo-random offset, so that periodic data cannot bias it. */
static void choose_splitters(struct sample_sort *s, struct sql_arena *a)
{
    size_t count = s->class_count * SAMPLES_PER_CLASS;
    uint64_t row_count = s->rows->count;
    uint32_t *sample = sql_take(a, count * sizeof *sample);
    for (size_t i = 0; i < count; i++) {
        uint64_t noise = sql_hash(SQL_INT8, sql_integer((int64_t)i));
        sample[i] = (uint32_t)((i * row_count / count) + (noise % (row_count / count)));
    }
    sort_at_once(s, sample, count);
    for (size_t k = 1; k < s->class_count; k++) {
        sample[k - 1] = sample[k * SAMPLES_PER_CLASS];
    }
    s->splitters = sample;
}

/* Returns the size of the largest class. */
static size_t measure_classes(struct sample_sort *s, struct sql_arena *a)
{
    s->class_starts = sql_new(a, s->class_count + 1, sizeof *s->class_starts);
    for (size_t block = 0; block < s->block_count; block++) {
        const uint32_t *starts = starts_of(s, block);
        for (size_t k = 1; k <= s->class_count; k++) {
            s->class_starts[k] += starts[k] - starts[0];
        }
    }
    size_t largest = 0;
    for (size_t k = 0; k < s->class_count; k++) {
        size_t size = s->class_starts[k + 1] - s->class_starts[k];
        largest = size > largest ? size : largest;
    }
    return largest;
}

static void classify_rows(struct sample_sort *s, struct sql_arena *a)
{
    size_t count = s->rows->count;
    size_t class_rows = (CLASS_VALUES / (s->rows->width + 2)) + SAMPLES_PER_CLASS;
    class_rows = smaller(class_rows, count / 2);
    const struct sql_helpers *helpers = s->context->settings->helpers;
    bool has_cores = helpers != NULL && helpers->core_count > 1;
    s->worker_count = has_cores ? smaller(helpers->core_count, WORKERS_MAX) : 1;
    s->class_count = smaller(count / class_rows, SORT_SPLITTERS_MAX + 1);
    s->block_count = (count + BLOCK_ROWS - 1) / BLOCK_ROWS;
    s->starts = sql_new(a, s->block_count * (s->class_count + 1), sizeof *s->starts);
    choose_splitters(s, a);
    reserve_spaces(s, a, BLOCK_ROWS);
    s->classes = sql_resize(s->context, NULL, count * sizeof *s->classes);
    s->task = classify_block;
    run_tasks(s, 0, s->block_count);
    /* This moves the splitter rows, so all blocks must be classified first. */
    s->task = arrange_block;
    run_tasks(s, 0, s->block_count);
    sql_free(s->context, s->classes);

    size_t largest = measure_classes(s, a);
    reserve_spaces(s, a, largest);
    size_t usual = smaller(count, WAVE_CLASSES * (count / s->class_count));
    s->capacity = usual > largest ? usual : largest;
    s->task = sort_class;
}

/* Whether to use the parallel sample sort. Few rows also qualify if the helpers' 'rows_min' is low
 * and there are enough samples for two classes. */
static bool is_worth_classes(const struct sample_sort *s)
{
    const struct sql_helpers *helpers = s->context->settings->helpers;
    size_t count = s->rows->count;
    return count >= CLASSIFIED_COUNT_MIN ||
           (helpers != NULL && count >= helpers->rows_min && count / 2 >= SAMPLES_PER_CLASS);
}

struct sample_sort *sample_sort_open(struct sql_arena *arena, struct sql_rows *rows,
                                     struct sql_list keys)
{
    struct sample_sort *s = sql_new(arena, 1, sizeof *s);
    struct sort_key *items = sql_take(arena, keys.count * sizeof *items);
    for (uint32_t i = 0; i < keys.count; i++) {
        items[i] = sort_key_of(keys.items[i], rows->columns[i].type, sql_rows_vector(rows, i, 0));
        sort_key_simplify(&items[i], rows->count);
    }
    s->context = arena->context;
    s->rows = rows;
    s->keys = (struct sort_keys){items, keys.count};
    if (sql_failed(s->context)) {
        return s;
    }
    if (is_worth_classes(s) && sql_memory_left(s->context) >= classified_size(rows->count) &&
        fast_path_take(FAST_PATH_SAMPLE_SORT)) {
        classify_rows(s, arena);
    } else {
        s->order = sql_take(arena, rows->count * sizeof *s->order);
        for (uint32_t i = 0; i < rows->count; i++) {
            s->order[i] = i;
        }
        sort_at_once(s, s->order, rows->count);
        s->capacity = sql_batch_size(rows->count);
    }
    s->values = sql_take(arena, rows->width * s->capacity * sizeof *s->values);
    s->nulls = sql_take(arena, rows->width * s->capacity);
    s->vectors = sql_take(arena, rows->width * sizeof *s->vectors);
    return s;
}

static void fill_wave(struct sample_sort *s)
{
    s->wave_read = 0;
    if (s->order != NULL) {
        s->wave_count = sql_batch_size(s->rows->count - s->position);
        copy_to_wave(s, s->order + s->position, s->wave_count, 0);
        s->position += s->wave_count;
        return;
    }
    s->wave_first = s->wave_end;
    size_t start = s->class_starts[s->wave_first];
    while (s->wave_end < s->class_count &&
           s->class_starts[s->wave_end + 1] - start <= s->capacity) {
        s->wave_end++;
    }
    s->wave_count = s->class_starts[s->wave_end] - start;
    run_tasks(s, s->wave_first, s->wave_end);
}

size_t sample_sort_read(struct sample_sort *s, const struct sql_vector **vectors)
{
    *vectors = s->vectors;
    if (s->wave_read == s->wave_count && !sql_failed(s->context)) {
        fill_wave(s);
    }
    if (sql_failed(s->context)) {
        return 0;
    }
    for (size_t k = 0; k < s->rows->width; k++) {
        size_t place = (k * s->capacity) + s->wave_read;
        s->vectors[k] = (struct sql_vector){
            s->values + place, s->rows->columns[k].has_nulls ? s->nulls + place : NULL};
    }
    size_t count = sql_batch_size(s->wave_count - s->wave_read);
    s->wave_read += count;
    return count;
}
