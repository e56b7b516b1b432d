/* SPDX-License-Identifier: Apache-2.0 */
/* An external merge sort. It sorts rows in memory, spills sorted runs when the memory budget is
 * exceeded, and merges them. With a limit it keeps only the best rows. */
#include "sql/executor/sort/sql_sorter.h"

#include "sql/core/sql_check.h"
#include "sql/executor/sort/run_merge.h"
#include "sql/executor/sort/sample_sort.h"
#include "sql/executor/sort/sort_keys.h"
#include "sql/types/sql_numeric.h"

enum {
    MERGED_RUNS_MIN = 4,
    MERGED_RUNS_MAX = 64,
    LEVELS_MAX = 16, /* merge levels; even runs of one batch would need 2^42 rows to reach this */
    /* Bytes needed to read one run, apart from its vectors and large values. */
    READER_SIZE = 512 * LIMIT_KIB,
    VALUE_SIZE = sizeof(union sql_value) + 1,
};

struct sql_sorter {
    struct sql_operator *op;
    struct sql_arena arena; /* holds this struct and its arrays */
    struct sql_arena work;  /* memory of the running sort or merge */
    enum sql_type *types;
    size_t width;
    struct sql_list keys;
    size_t needed;

    struct sql_rows rows;
    struct sql_rows best; /* receives the first 'needed' rows while the others are dropped */
    bool bounded;         /* stored row 'needed' - 1 is the last that can be in the result */
    /* Keys of stored row 'needed' - 1, against which new rows are compared. */
    struct sort_key *worst;
    struct sort_key *offered;

    /* The sorted runs on disk, in input order. A run's level counts its merges, and never rises
     * along the list. So a row is merged about as often as in a balanced tree. */
    struct sql_spill **runs;
    uint8_t *levels;
    size_t run_count;
    size_t row_size_max;       /* largest average row size of any run, in bytes */
    struct sql_spill *writing; /* the run being written */

    struct sample_sort *sorted; /* the result comes from either 'sorted' or 'merge' */
    struct run_merge *merge;
};

struct sql_sorter *sql_sorter_open(struct sql_operator *op, const enum sql_type *types,
                                   size_t width, struct sql_list keys, size_t needed)
{
    struct sql_context *c = op->run->context;
    struct sql_arena arena = {.context = c};
    struct sql_sorter *s = sql_take(&arena, sizeof *s);
    *s = (struct sql_sorter){.op = op,
                             .work = {.context = c},
                             .types = sql_take(&arena, width * sizeof *types),
                             .width = width,
                             .keys = keys,
                             .needed = needed,
                             .worst = sql_take(&arena, keys.count * sizeof *s->worst),
                             .offered = sql_take(&arena, keys.count * sizeof *s->offered)};
    s->arena = arena;
    for (size_t i = 0; i < width; i++) {
        s->types[i] = types[i];
    }
    sql_rows_init(&s->rows, c, types, width);
    return s;
}

void sql_sorter_close(struct sql_sorter *s)
{
    if (s == NULL) {
        return;
    }
    for (size_t i = 0; i < s->run_count; i++) {
        sql_spill_close(s->runs[i]);
    }
    sql_spill_close(s->writing);
    sql_rows_deinit(&s->rows);
    sql_rows_deinit(&s->best);
    sql_arena_deinit(&s->work);
    struct sql_arena arena = s->arena;
    sql_arena_deinit(&arena);
}

/* How many of 'count' sorted rows are needed, after 'done' others. */
static size_t needed_of(const struct sql_sorter *s, uint64_t done, size_t count)
{
    return s->needed - done < count ? (size_t)(s->needed - done) : count;
}

/* --- the limit --- */

static void keep_best(struct sql_sorter *s)
{
    struct sample_sort *sorted = sample_sort_open(&s->work, &s->rows, s->keys);
    sql_rows_init(&s->best, s->work.context, s->types, s->width);
    const struct sql_vector *vectors = NULL;
    for (size_t count = 1; count > 0 && s->best.count < s->needed;) {
        count = needed_of(s, s->best.count, sample_sort_read(sorted, &vectors));
        sql_rows_append(&s->best, vectors, NULL, count);
    }
    sql_arena_reset(&s->work);
    sql_rows_deinit(&s->rows);
    s->rows = s->best;
    s->best = (struct sql_rows){0};
    s->bounded = s->needed > 0 && s->rows.count == s->needed;
}

static bool starts_with_number(const struct sort_key *key)
{
    return !sql_is_null(key->vector, 0) &&
           (key->code <= SORT_BY_REAL ||
            (key->type == SQL_NUMERIC && sql_numeric_is_short(key->vector.values[0].numeric)));
}

/* Fast prefilter for a top-N sort: selects the rows whose numeric first key does not sort after
 * 'worst'. It rejects nearly all rows. */
static size_t select_by_number(const struct sort_key *key, union sql_value worst, size_t count,
                               uint32_t *selected)
{
    const union sql_value *values = key->vector.values;
    size_t kept = 0;
    if (key->code != SORT_BY_REAL) {
        int64_t flip = key->descending ? -1 : 0;
        int64_t tag = key->type == SQL_NUMERIC ? SQL_SHORT_TAG_MASK : 0;
        for (uint32_t i = 0; i < count; i++) {
            if ((values[i].integer ^ flip) <= (worst.integer ^ flip) ||
                ((values[i].integer ^ worst.integer) & tag) != 0 || sql_is_null(key->vector, i)) {
                selected[kept++] = i;
            }
        }
        return kept;
    }
    double sign = key->descending ? -1 : 1;
    for (uint32_t i = 0; i < count; i++) {
        if (!(values[i].real * sign > worst.real * sign) || sql_is_null(key->vector, i)) {
            selected[kept++] = i;
        }
    }
    return kept;
}

/* Many rows tie in a first key such as a count. Drops those that have no second key, or an integer
 * that sorts after that of the worst row. Returns how many rows remain. */
static size_t drop_worse_ties(const struct sql_sorter *s, uint32_t *rows, size_t count)
{
    size_t second = s->keys.count > 1 ? 1 : 0;
    const struct sort_key *next = &s->offered[second];
    if (s->offered->vector.nulls != NULL || next->vector.nulls != NULL ||
        sql_type_storage(next->type) != SQL_AS_INTEGER || sql_is_null(s->worst[second].vector, 0)) {
        return count;
    }
    int64_t tie = s->worst->vector.values[0].integer;
    int64_t flip = next->descending ? -1 : 0;
    int64_t worst = s->worst[second].vector.values[0].integer ^ flip;
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (s->offered->vector.values[rows[i]].integer != tie ||
            (second > 0 && (next->vector.values[rows[i]].integer ^ flip) <= worst)) {
            rows[kept++] = rows[i];
        }
    }
    return kept;
}

/* Lists in 'selected' the offered rows that sort before the worst row kept so far, and returns
 * their number. */
static size_t select_better(struct sql_sorter *s, const struct sql_vector *vectors,
                            struct sql_selection offered, uint32_t *selected)
{
    for (uint32_t k = 0; k < s->keys.count; k++) {
        s->offered[k] = sort_key_of(s->keys.items[k], s->types[k], vectors[k]);
        s->worst[k] = s->offered[k];
        s->worst[k].vector = sql_rows_vector(&s->rows, k, s->needed - 1);
    }
    if (offered.rows == NULL && s->keys.count > 0 && starts_with_number(s->worst)) {
        offered.count =
            select_by_number(s->offered, s->worst->vector.values[0], offered.count, selected);
        offered.rows = selected;
        offered.count = drop_worse_ties(s, selected, offered.count);
    }
    size_t kept = 0;
    for (uint32_t i = 0; i < offered.count; i++) {
        uint32_t row = offered.rows != NULL ? offered.rows[i] : i;
        if (sort_keys_compare((struct sort_keys){s->offered, s->keys.count}, row,
                              (struct sort_keys){s->worst, s->keys.count}, 0) < 0) {
            selected[kept++] = row;
        }
    }
    return kept;
}

struct sql_selection sql_sorter_select(struct sql_sorter *s, const struct sql_vector *keys,
                                       size_t count, uint32_t *rows)
{
    struct sql_selection all = sql_all_rows(count);
    return s->bounded ? (struct sql_selection){rows, select_better(s, keys, all, rows)} : all;
}

/* --- runs --- */

/* How many runs the memory lets one merge read. */
static size_t merge_width(const struct sql_sorter *s)
{
    size_t each =
        READER_SIZE + (s->width * VALUE_SIZE * SQL_LIMIT_BATCH_ROWS) + (2 * s->row_size_max);
    size_t count = sql_spill_budget(s->work.context, 0, 0) / each;
    count = count < MERGED_RUNS_MAX ? count : MERGED_RUNS_MAX;
    return count > MERGED_RUNS_MIN ? count : MERGED_RUNS_MIN;
}

/* Finishes the run being written, which replaces the runs from 'first' on. */
static void end_run(struct sql_sorter *s, size_t first, unsigned level)
{
    sql_spill_finish(s->writing);
    sql_arena_deinit(&s->work);
    while (s->run_count > first) {
        sql_spill_close(s->runs[--s->run_count]);
    }
    s->levels[first] = (uint8_t)level;
    s->runs[s->run_count++] = s->writing;
    s->writing = NULL;
}

/* Checks that the run being written has all its input rows, up to the limit of the sort. */
static void check_run(const struct sql_sorter *s, size_t input_count)
{
    struct sql_context *c = s->work.context;
    if (!sql_failed(c)) {
        (void)SQL_CHECK(c, sql_spill_count(s->writing) == needed_of(s, 0, input_count));
    }
}

static void merge_last_runs(struct sql_sorter *s, size_t run_count)
{
    size_t first = s->run_count - run_count;
    struct run_merge *merge =
        run_merge_open(&s->work, s->runs + first, run_count, s->keys, s->types, s->width);
    s->writing = sql_spill_open(s->op, s->types, s->width);
    const struct sql_vector *vectors = NULL;
    for (size_t count = 1; count > 0 && sql_continue(s->work.context);) {
        count = needed_of(s, sql_spill_count(s->writing), run_merge_read(merge, &vectors));
        sql_spill_write(s->writing, vectors, NULL, count);
    }
    size_t input_count = 0;
    for (size_t i = first; i < s->run_count; i++) {
        input_count += sql_spill_count(s->runs[i]);
    }
    check_run(s, input_count);
    end_run(s, first, s->levels[first] + 1U);
}

/* Counts the trailing runs that have the same merge level as the last run. */
static size_t count_peers(const struct sql_sorter *s)
{
    size_t count = 1;
    while (count < s->run_count &&
           s->levels[s->run_count - 1 - count] == s->levels[s->run_count - 1]) {
        count++;
    }
    return count;
}

static void spill_rows(struct sql_sorter *s)
{
    struct sql_context *c = s->work.context;
    enum { RUNS_MAX = LEVELS_MAX * MERGED_RUNS_MAX };
    if (s->runs == NULL) {
        s->levels = sql_take(&s->arena, RUNS_MAX);
        s->runs = sql_take(&s->arena, RUNS_MAX * sizeof(void *));
    }
    if (!SQL_CHECK(c, s->run_count < RUNS_MAX)) {
        return;
    }
    size_t row_size = s->rows.arena.size / s->rows.count;
    s->row_size_max = row_size > s->row_size_max ? row_size : s->row_size_max;
    struct sample_sort *sorted = sample_sort_open(&s->work, &s->rows, s->keys);
    s->writing = sql_spill_open(s->op, s->types, s->width);
    const struct sql_vector *vectors = NULL;
    for (size_t count = 1; count > 0;) {
        count = needed_of(s, sql_spill_count(s->writing), sample_sort_read(sorted, &vectors));
        sql_spill_write(s->writing, vectors, NULL, count);
    }
    check_run(s, s->rows.count);
    end_run(s, s->run_count, 0);
    /* Free the row buffer, because a merge, other operators or other statements may need the
     * memory. */
    sql_rows_deinit(&s->rows);
    sql_rows_init(&s->rows, c, s->types, s->width);
    s->bounded = false;
    while (count_peers(s) >= merge_width(s) && !sql_failed(c)) {
        merge_last_runs(s, count_peers(s));
    }
}

/* Whether the rows must be spilled. Unused capacity is not counted, because the budget leaves
 * headroom for doubling. */
static bool is_full(const struct sql_sorter *s)
{
    size_t size = s->rows.arena.size + (s->rows.count * s->width * VALUE_SIZE) +
                  sample_sort_size(s->rows.count);
    return s->rows.count > 0 &&
           size > sql_spill_budget(s->work.context, sql_rows_size(&s->rows), 0);
}

/* Grows a large row buffer fourfold, within the budget. Touching fresh memory takes much of a
 * sort's time, and each growth step may copy the rows. */
static void reserve_ahead(struct sql_sorter *s, size_t more)
{
    enum { MANY_ROWS = 64 * 1024, FACTOR = 4 };
    if (s->rows.count >= MANY_ROWS && s->rows.count + more > s->rows.capacity) {
        size_t budget = sql_spill_budget(s->work.context, sql_rows_size(&s->rows), 0);
        size_t fitting = budget < SIZE_MAX ? budget / ((s->width * VALUE_SIZE) + 1) : 0;
        size_t wanted = FACTOR * s->rows.count;
        sql_rows_reserve(&s->rows, wanted < fitting ? wanted : fitting);
    }
}

void sql_sorter_add(struct sql_sorter *s, const struct sql_vector *vectors,
                    const uint32_t *selection, size_t count)
{
    struct sql_context *c = s->work.context;
    if (!SQL_CHECK(c, count <= SQL_LIMIT_BATCH_ROWS) || sql_failed(c)) {
        return;
    }
    uint32_t better[SQL_LIMIT_BATCH_ROWS];
    if (s->bounded) {
        count = select_better(s, vectors, (struct sql_selection){selection, count}, better);
        selection = better;
    }
    if (count == 0) {
        return;
    }
    reserve_ahead(s, count);
    sql_rows_append(&s->rows, vectors, selection, count);
    if (s->rows.count / 2 > s->needed && s->rows.count >= SQL_LIMIT_BATCH_ROWS) {
        keep_best(s);
    }
    if (is_full(s) && !sql_failed(c)) {
        spill_rows(s);
    }
}

static void start_reading(struct sql_sorter *s)
{
    if (s->run_count == 0) {
        s->sorted = sample_sort_open(&s->work, &s->rows, s->keys);
        return;
    }
    if (s->rows.count > 0) {
        spill_rows(s);
    }
    for (size_t width = merge_width(s); s->run_count > width && !sql_failed(s->work.context);) {
        size_t excess = s->run_count - width + 1;
        merge_last_runs(s, excess < width ? excess : width);
    }
    s->merge = run_merge_open(&s->work, s->runs, s->run_count, s->keys, s->types, s->width);
}

size_t sql_sorter_read(struct sql_sorter *s, const struct sql_vector **vectors)
{
    struct sql_context *c = s->work.context;
    if (s->sorted == NULL && s->merge == NULL && !sql_failed(c)) {
        start_reading(s);
    }
    if (sql_failed(c)) {
        return 0;
    }
    size_t count = s->sorted != NULL ? sample_sort_read(s->sorted, vectors)
                                     : run_merge_read(s->merge, vectors);
    return sql_failed(c) ? 0 : count;
}
