/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/memory_source.h"

#include "base/fast_path.h"
#include "testkit/test.h"
#include "tsdb/test/random_batch.h"

static const uint32_t place_of_i[] = {1};

/* The last value of each time among rows of index <= 'index', by a plain loop. */
struct plain {
    int64_t times[512];
    uint64_t values[512];
    uint64_t indexes[512];
    size_t count;
};

static size_t expected(const struct plain *p, uint64_t index, int64_t from, int64_t until,
                       int64_t *times, uint64_t *values)
{
    size_t count = 0;
    for (int64_t time = 0; time < 64; time++) {
        bool found = false;
        for (size_t i = 0; i < p->count; i++) {
            if (p->indexes[i] <= index && p->times[i] == time && time >= from && time <= until) {
                times[count] = time;
                values[count] = p->values[i];
                found = true;
            }
        }
        count += found ? 1 : 0;
    }
    return count;
}

/* One question. */
struct question {
    uint64_t index;
    int64_t from;
    int64_t until;
    size_t max; /* rows in a batch */
};

static void compare(struct memtable *m, struct series *s, const struct plain *p,
                    const struct question *q)
{
    int64_t times[64];
    uint64_t values[64];
    size_t count = expected(p, q->index, q->from, q->until, times, values);
    struct memory_source source;
    struct rows rows;
    rows_init(&rows, memtable_find(m, s)->first->table, place_of_i, 1);
    memory_source_init(
        &source, memtable_find(m, s),
        &(struct memory_range){.index = q->index, .from = q->from, .until = q->until});
    size_t at = 0;
    for (;;) {
        memory_source_next(&source, &rows, q->max);
        if (rows.count == 0) {
            break;
        }
        EXPECT(rows.count <= q->max);
        for (size_t i = 0; i < rows.count; i++, at++) {
            EXPECT(at < count && rows.times[i] == times[at]);
            EXPECT(at < count && rows.columns[0].words[i] == values[at]);
        }
    }
    EXPECT_UINT(at, count);
    memory_source_deinit(&source);
    rows_deinit(&rows);
}

enum order { RISING, REPEATED, RANDOM };

static void play(uint64_t seed, enum order order)
{
    struct random random = random_seeded(seed);
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    static struct plain p;
    p.count = 0;
    size_t rows = order == RISING ? 60 : 400;
    for (size_t i = 0; i < rows; i++) {
        int64_t time = (int64_t)(order == RISING ? i : random_below(&random, 64));
        if (order == REPEATED) { /* some times often, over the ends of chunks */
            time = (int64_t)(i / 100 * 16 + i % 100 / 30);
        }
        uint64_t index = 10 + i / 3;
        append_one(m, t, s, (struct one_row){index, time, i});
        p.times[p.count] = time;
        p.values[p.count] = i;
        p.indexes[p.count++] = index;
    }
    for (int round = 0; round < 60; round++) {
        struct question q = {.index = 9 + random_below(&random, rows / 3 + 3)};
        q.from = round % 3 == 0 ? INT64_MIN : (int64_t)random_below(&random, 70) - 3;
        q.until = round % 4 == 0 ? INT64_MAX : (int64_t)random_below(&random, 70) - 3;
        q.max = 1 + (size_t)random_below(&random, 30);
        compare(m, s, &p, &q);
    }
    memtable_close(m);
    table_unref(t);
}

TEST(memory_source, rows_in_order_are_read_as_they_stand)
{
    play(1, RISING);
}

TEST(memory_source, of_rows_that_repeat_a_time_the_last_is_read)
{
    for (uint64_t seed = 2; seed < 6; seed++) {
        play(seed, REPEATED);
    }
}

TEST(memory_source, rows_out_of_order_are_sorted_and_the_last_of_a_time_wins)
{
    for (uint64_t seed = 2; seed < 12; seed++) {
        play(seed, RANDOM);
    }
}

TEST(memory_source, the_ends_of_time_are_included)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    append_one(m, t, s, (struct one_row){5, INT64_MIN, 1});
    append_one(m, t, s, (struct one_row){5, 0, 2});
    append_one(m, t, s, (struct one_row){5, INT64_MAX, 3});
    struct memory_source source;
    struct rows rows;
    rows_init(&rows, t, place_of_i, 1);
    memory_source_init(&source, memtable_find(m, s),
                       &(struct memory_range){.index = 5, .from = INT64_MIN, .until = INT64_MAX});
    memory_source_next(&source, &rows, 10);
    EXPECT_UINT(rows.count, 3);
    EXPECT_INT(rows.times[0], INT64_MIN);
    EXPECT_INT(rows.times[2], INT64_MAX);
    memory_source_deinit(&source);
    rows_deinit(&rows);
    memtable_close(m);
    table_unref(t);
}

/* A batch ends when its strings have taken enough memory, also where each row has several. */
TEST(memory_source, batches_of_long_strings_are_short)
{
    static const uint32_t eight_strings[] = {4, 4, 4, 4, 4, 4, 4, 4};
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    char *text = mem_alloc(LIMIT_STRING_SIZE_MAX);
    memset(text, 'x', LIMIT_STRING_SIZE_MAX);
    uint8_t times[8 * 60];
    struct bytes strings[60];
    for (size_t i = 0; i < 60; i++) {
        bytes_put_u64(times + 8 * i, i);
        strings[i] = bytes_of(text, LIMIT_STRING_SIZE_MAX);
    }
    struct write_column columns[] = {
        {.place = 0, .type = VALUE_TIMESTAMP, .values = {times, sizeof times}},
        {.place = 4, .type = VALUE_STRING, .strings = strings},
    };
    uint32_t absent[] = {1, 2, 3};
    struct write_batch w = {.table = t,
                            .row_count = 60,
                            .column_count = 2,
                            .columns = columns,
                            .absent_count = 3,
                            .absent = absent};
    memtable_append(m, s, 5, &w, 0, 60);
    for (int ordered = 0; ordered < 2; ordered++) {
        struct memory_source source;
        struct rows rows;
        rows_init(&rows, t, eight_strings, 8);
        memory_source_init(
            &source, memtable_find(m, s),
            &(struct memory_range){.index = 6, .from = INT64_MIN, .until = INT64_MAX});
        size_t total = 0;
        for (;;) {
            memory_source_next(&source, &rows, 4096);
            if (rows.count == 0) {
                break;
            }
            EXPECT(rows.heap.size <= 2 * (size_t)ROWS_HEAP_SIZE);
            total += rows.count;
        }
        EXPECT_UINT(total, 60);
        memory_source_deinit(&source);
        rows_deinit(&rows);
        append_one(m, t, s, (struct one_row){6, 3, 1}); /* from now on it has to sort */
    }
    mem_free(text);
    memtable_close(m);
    table_unref(t);
}

/* Most rows have a string, of which some are long enough to end a batch. The others have a number. */
static void append_mixed_rows(struct memtable *m, struct table *t, struct series *s,
                              enum order order)
{
    static uint8_t text[LIMIT_STRING_SIZE_MAX];
    struct random random = random_seeded(1);
    for (uint64_t i = 0; i < 1000; i++) {
        uint8_t time[8];
        bytes_put_u64(time, order == RISING ? i : random_below(&random, 20000));
        if (random_chance(&random, 1, 5)) {
            append_one(m, t, s, (struct one_row){5, (int64_t)bytes_get_u64(time), i});
            continue;
        }
        bytes_put_u64(text, random_u64(&random));
        struct bytes string = bytes_of(text, i % 20 == 0 ? sizeof text : i % 41);
        struct write_column columns[] = {
            {.place = 0, .type = VALUE_TIMESTAMP, .values = {time, sizeof time}},
            {.place = 4, .type = VALUE_STRING, .strings = &string},
        };
        uint32_t absent[] = {1, 2, 3};
        const struct write_batch w = {.table = t,
                                      .row_count = 1,
                                      .column_count = 2,
                                      .columns = columns,
                                      .absent_count = 3,
                                      .absent = absent};
        memtable_append(m, s, 5, &w, 0, 1);
    }
}

static void read_without(const char *off, const struct memory_series *s, size_t max,
                         struct rows *all)
{
    struct err e;
    struct memory_source source;
    struct rows batch;
    EXPECT_OK(fast_path_configure(off, NULL, &e));
    rows_init(all, s->first->table, all_places, 4);
    rows_init_like(&batch, all);
    memory_source_init(&source, s, &(struct memory_range){.index = 5, .from = 3, .until = 19000});
    do {
        memory_source_next(&source, &batch, max);
        EXPECT(batch.count <= max);
        rows_append(all, &batch, 0, batch.count);
    } while (batch.count > 0);
    memory_source_deinit(&source);
    rows_deinit(&batch);
}

TEST(memory_source, gathered_rows_equal_those_that_are_copied_one_by_one)
{
    static const enum dedup_rule rules[] = {DEDUP_OVERRIDE, DEDUP_MERGE};
    for (size_t i = 0; i < 8; i++) {
        struct table *t = example_table();
        t->columns[4].size_max = LIMIT_STRING_SIZE_MAX;
        struct series *s = add_series(t, 1, "a");
        struct memtable *m = memtable_new(1, rules[i / 4]);
        struct rows plain;
        struct rows gathered;
        size_t max = i / 2 % 2 == 0 ? 133 : LIMIT_BLOCK_ROWS_MAX;
        append_mixed_rows(m, t, s, i % 2 == 0 ? RISING : RANDOM);
        read_without("gathered_rows", memtable_find(m, s), max, &plain);
        read_without("", memtable_find(m, s), max, &gathered);
        EXPECT(plain.count > 900);
        EXPECT(same_rows(&plain, &gathered));
        rows_deinit(&plain);
        rows_deinit(&gathered);
        memtable_close(m);
        table_unref(t);
    }
}
