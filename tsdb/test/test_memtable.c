/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/memtable.h"

#include <stdio.h>

#include "testkit/test.h"
#include "tsdb/test/random_batch.h"

/* Rows of the state after 'index'. */
static size_t visible(const struct memtable *m, const struct series *s, uint64_t index)
{
    size_t count = 0;
    const struct memory_series *rows = memtable_find(m, s);
    if (rows == NULL) {
        return 0;
    }
    for (struct memory_chunk *c = memory_series_first(rows); c != NULL; c = memory_chunk_next(c)) {
        count += memory_chunk_rows(c, index);
    }
    return count;
}

TEST(memtable, the_state_after_an_index_is_a_prefix_of_the_rows)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    EXPECT(memtable_find(m, s) == NULL);
    /* Index 10 writes one row, 11 two, 12 three ... */
    for (uint64_t i = 1; i <= 100; i++) {
        struct small_batch b;
        small_batch_begin(&b, t);
        for (uint64_t j = 0; j < i; j++) {
            small_batch_put(&b, (int64_t)(i * 1000 + j), i);
        }
        memtable_append(m, s, 9 + i, &b.w, 0, (size_t)i);
        small_batch_end(&b);
    }
    EXPECT_UINT(memtable_row_count(m), 5050);
    EXPECT_UINT(visible(m, s, 9), 0);
    for (uint64_t i = 1; i <= 100; i++) {
        EXPECT_UINT(visible(m, s, 9 + i), i * (i + 1) / 2);
    }
    EXPECT_UINT(visible(m, s, UINT64_MAX), 5050);
    EXPECT(memtable_size(m) > (size_t)5050 * 16);
    memtable_close(m);
    memtable_close(NULL);
    table_unref(t);
}

/* One row written again and again would else be read through each time. */
TEST(memtable, the_newest_row_gives_its_place_to_one_of_the_same_time)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    struct small_batch b;
    small_batch_begin(&b, t);
    small_batch_put(&b, 7, 70);
    small_batch_put(&b, 8, 80);
    small_batch_put(&b, 8, 81);
    small_batch_put(&b, 7, 71);
    EXPECT(!memtable_replace(m, s, 4, &b.w, 0)); /* there is none yet */
    memtable_append(m, s, 4, &b.w, 0, 1);
    EXPECT(!memtable_replace(m, s, 5, &b.w, 1)); /* another time */
    memtable_append(m, s, 5, &b.w, 1, 2);
    EXPECT(memtable_replace(m, s, 6, &b.w, 2));
    EXPECT(!memtable_replace(m, s, 7, &b.w, 3)); /* not the newest */
    EXPECT_UINT(visible(m, s, 4), 1);
    EXPECT_UINT(visible(m, s, 6), 2);
    const struct memory_chunk *c = memory_series_first(memtable_find(m, s));
    EXPECT_INT(memory_chunk_times(c)[1], 8);
    EXPECT_UINT(memory_chunk_word(c, 1, 1), 81);
    EXPECT(memory_chunk_is_null(c, 2, 1));
    EXPECT(memory_series_is_ordered(memtable_find(m, s), 6));
    small_batch_end(&b);
    memtable_close(m);
    table_unref(t);
}

TEST(memtable, values_and_nulls_stand_where_they_were_put)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    struct small_batch b;
    small_batch_begin(&b, t);
    for (uint64_t i = 0; i < 50; i++) {
        small_batch_put(&b, (int64_t)i, i * 7);
    }
    memtable_append(m, s, 5, &b.w, 0, 3);
    memtable_append(m, s, 5, &b.w, 3, 50);
    size_t row = 0;
    for (struct memory_chunk *c = memory_series_first(memtable_find(m, s)); c != NULL;
         c = memory_chunk_next(c)) {
        for (size_t i = 0; i < memory_chunk_rows(c, 5); i++, row++) {
            EXPECT_INT(memory_chunk_times(c)[i], (int64_t)row);
            EXPECT_UINT(memory_chunk_word(c, 1, i), row * 7);
            EXPECT(!memory_chunk_is_null(c, 1, i));
            EXPECT(memory_chunk_is_null(c, 2, i));
            EXPECT(memory_chunk_is_null(c, 4, i));
        }
    }
    EXPECT_UINT(row, 50);
    small_batch_end(&b);
    memtable_close(m);
    table_unref(t);
}

/* What is taken ahead counts as full: of thousands of series it is much. */
TEST(memtable, room_is_taken_ahead_for_a_quarter_of_the_rows_at_most)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    for (uint64_t rows = 1; rows <= 2000; rows++) {
        append_one(m, t, s, (struct one_row){rows, (int64_t)rows, rows});
        size_t capacity = 0;
        for (struct memory_chunk *c = memory_series_first(memtable_find(m, s)); c != NULL;
             c = memory_chunk_next(c)) {
            capacity += c->capacity;
        }
        EXPECT(capacity <= rows + rows / 4 + 8);
    }
    memtable_close(m);
    table_unref(t);
}

TEST(memtable, indexes_far_apart_begin_a_new_chunk)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    append_one(m, t, s, (struct one_row){5, 1, 1});
    append_one(m, t, s, (struct one_row){5 + UINT64_C(0xffffffff), 2, 2});
    append_one(m, t, s, (struct one_row){6 + UINT64_C(0xffffffff), 3, 3});
    append_one(m, t, s, (struct one_row){UINT64_C(1) << 60, 4, 4});
    EXPECT_UINT(visible(m, s, 5), 1);
    EXPECT_UINT(visible(m, s, 5 + UINT64_C(0xffffffff)), 2);
    EXPECT_UINT(visible(m, s, 6 + UINT64_C(0xffffffff)), 3);
    EXPECT_UINT(visible(m, s, (UINT64_C(1) << 60) - 1), 3);
    EXPECT_UINT(visible(m, s, UINT64_C(1) << 60), 4);
    memtable_close(m);
    table_unref(t);
}

TEST(memtable, notes_from_which_index_on_rows_are_out_of_order)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    append_one(m, t, s, (struct one_row){5, INT64_MIN, 1});
    append_one(m, t, s, (struct one_row){6, 10, 1});
    append_one(m, t, s, (struct one_row){7, 20, 1});
    append_one(m, t, s, (struct one_row){8, 20, 1}); /* the same time again */
    append_one(m, t, s, (struct one_row){9, 30, 1});
    append_one(m, t, s, (struct one_row){10, 5, 1});
    append_one(m, t, s, (struct one_row){11, 5, 1});
    const struct memory_series *rows = memtable_find(m, s);
    EXPECT(memory_series_is_ordered(rows, 9));
    EXPECT(!memory_series_is_ordered(rows, 10));
    EXPECT(!memory_series_is_ordered(rows, 11));
    EXPECT(!memory_series_repeats(rows, 7));
    EXPECT(memory_series_repeats(rows, 8));
    memtable_close(m);
    table_unref(t);
}

/* Rows of a table that is dropped stay readable for who pinned them. */
TEST(memtable, keeps_the_tables_of_its_rows)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    append_one(m, t, s, (struct one_row){5, 1, 1});
    table_unref(t); /* the memory table's is left */
    EXPECT_UINT(memtable_series_at(m, 0)->series_id, s->id);
    EXPECT_UINT(s->id, 1);
    memtable_close(m);
}

TEST(memtable, a_series_has_rows_in_each_generation)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct series *other = add_series(t, 2, "b");
    struct memtable *first = memtable_new(1, DEDUP_OVERRIDE);
    struct memtable *second = memtable_new(2, DEDUP_OVERRIDE);
    append_one(first, t, s, (struct one_row){5, 1, 1});
    append_one(second, t, s, (struct one_row){6, 2, 2});
    append_one(second, t, s, (struct one_row){7, 3, 3});
    append_one(second, t, other, (struct one_row){7, 3, 3});
    EXPECT_UINT(visible(first, s, 9), 1);
    EXPECT_UINT(visible(second, s, 9), 2);
    EXPECT(memtable_find(first, other) == NULL);
    memtable_close(first);
    EXPECT_UINT(visible(second, s, 9), 2);
    memtable_close(second);
    table_unref(t);
}

TEST(memtable, chunks_start_short_after_many_series_had_one_row_each)
{
    struct table *t = example_table();
    struct small_batch b;
    small_batch_begin(&b, t);
    for (uint64_t i = 0; i < 5; i++) {
        small_batch_put(&b, (int64_t)i, i * 7);
    }
    size_t column_count = t->column_count;
    t->column_count = 3; /* those before the BOOL column */
    t->row_size = 24;
    b.w.absent_count = 1;
    struct memtable *before = memtable_new(1, DEDUP_OVERRIDE);
    struct series *s = NULL;
    for (unsigned i = 1; i <= 5000; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "%u", i);
        s = add_series(t, i, host);
        memtable_append(before, s, 5, &b.w, 0, 1);
    }
    struct memtable *m = memtable_new(2, DEDUP_OVERRIDE);
    memtable_follow(m, before);
    memtable_append(m, s, 6, &b.w, 0, 5);
    struct memory_chunk *c = memory_series_first(memtable_find(m, s));
    EXPECT_UINT(c->capacity, 2);
    size_t row = 0;
    for (; c != NULL; c = memory_chunk_next(c)) {
        for (size_t i = 0; i < memory_chunk_rows(c, 6); i++, row++) {
            EXPECT_INT(memory_chunk_times(c)[i], (int64_t)row);
            EXPECT_UINT(memory_chunk_word(c, 1, i), row * 7);
            EXPECT(!memory_chunk_is_null(c, 1, i));
            EXPECT(memory_chunk_is_null(c, 2, i));
        }
    }
    EXPECT_UINT(row, 5);
    t->column_count = column_count;
    small_batch_end(&b);
    memtable_close(m);
    memtable_close(before);
    table_unref(t);
}

/* So a million series fit in half of the default ts.mem_segment_size.max_limit. */
TEST(memtable, a_series_with_two_samples_takes_at_most_134_bytes)
{
    enum { COUNT = 1000000 / HASH_VGROUP_COUNT };
    struct table *t = example_table();
    struct small_batch b;
    small_batch_begin(&b, t);
    small_batch_put(&b, 1, 1);
    small_batch_put(&b, 2, 2);
    size_t column_count = t->column_count;
    t->column_count = 2;
    t->row_size = 16;
    b.w.absent_count = 0;
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    for (uint64_t generation = 2; generation <= 3; generation++) {
        struct memtable *before = m;
        m = memtable_new(generation, DEDUP_OVERRIDE);
        memtable_follow(m, before);
        memtable_close(before);
        for (uint64_t id = 1; id <= COUNT; id++) {
            memtable_append(m, &(struct series){.id = id}, generation, &b.w, 0, 2);
        }
    }
    EXPECT_UINT(memtable_series_count(m), COUNT);
    EXPECT(memtable_size(m) <= (size_t)COUNT * 134);
    t->column_count = column_count;
    small_batch_end(&b);
    memtable_close(m);
    table_unref(t);
}

TEST(memtable, disorder_is_noted_long_after_the_first_row)
{
    struct table *t = example_table();
    struct series *s = add_series(t, 1, "a");
    struct memtable *m = memtable_new(1, DEDUP_OVERRIDE);
    append_one(m, t, s, (struct one_row){5, 2, 1});
    append_one(m, t, s, (struct one_row){5 + (uint64_t)UINT32_MAX, 1, 1});
    EXPECT(memory_series_is_ordered(memtable_find(m, s), UINT32_MAX));
    EXPECT(!memory_series_is_ordered(memtable_find(m, s), 5 + (uint64_t)UINT32_MAX));
    memtable_close(m);
    table_unref(t);
}
