/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/block_column.h"

#include "testkit/test.h"
#include "tsdb/test/random_rows.h"

enum { ROWS_MAX = 300 };

static void append_chosen(struct bytes block, const struct block_choice *choice, struct rows *out)
{
    const struct block_input in = {.block = block};
    struct block_header h;
    struct block_column *columns = NULL;
    struct err e;
    REQUIRE_OK(block_open(&in, &h, &columns, &e));
    REQUIRE_OK(block_verify(&in, &h, columns, &e));
    rows_reserve(out, h.row_count);
    EXPECT_OK(block_column_times(&h, &columns[0], choice, out, &e));
    for (size_t i = 0; i < out->column_count; i++) {
        struct rows_column *to = &out->columns[i];
        const struct block_column *c =
            block_find_column(&h, columns, out->table->columns[to->place].id);
        bool is_narrowed_later = (i + out->count) % 2 == 0;
        const struct block_choice all = {.shares_strings = choice->shares_strings};
        EXPECT_OK(block_column_values(&h, c, is_narrowed_later ? &all : choice, out, to, &e));
        if (is_narrowed_later) {
            block_column_narrow(choice, out, to);
        }
    }
    out->count += choice->rows != NULL ? choice->count : h.row_count;
    mem_free(columns);
}

static void add_block(struct random *r, struct rows *want, struct rows *got)
{
    struct rows rows;
    rows_init_like(&rows, want);
    add_random_rows(&rows, 1 + (size_t)random_below(r, ROWS_MAX), r);
    for (size_t i = random_chance(r, 1, 2) ? 1 : rows.count; i < rows.count; i++) {
        rows.times[i] = rows.times[0] + (int64_t)i;
    }
    uint16_t kept[ROWS_MAX];
    bool has_all = random_chance(r, 1, 3);
    struct block_choice choice = {.rows = has_all ? NULL : kept,
                                  .shares_strings = random_chance(r, 1, 2)};
    for (size_t i = 0; i < rows.count; i++) {
        if (has_all || random_chance(r, 1, 3)) {
            kept[choice.count++] = (uint16_t)i;
            rows_append(want, &rows, i, i + 1);
        }
    }
    struct buf block = {0};
    block_encode(1, &rows, 0, rows.count, ENCODINGS_ALL, &block);
    append_chosen(buf_bytes(&block), &choice, got);
    buf_deinit(&block);
    rows_deinit(&rows);
}

TEST(block_column, the_chosen_rows_of_several_blocks_follow_each_other)
{
    struct table *t = example_table();
    struct random r = random_seeded(1);
    for (int round = 0; round < 40; round++) {
        struct rows want;
        struct rows got;
        rows_init(&want, t, all_places, EXAMPLE_COLUMNS);
        rows_init_like(&got, &want);
        for (int block = 0; block < 3; block++) {
            add_block(&r, &want, &got);
        }
        EXPECT(same_rows(&want, &got));
        rows_deinit(&want);
        rows_deinit(&got);
    }
    table_unref(t);
}

static size_t heap_size_of(size_t string_size, bool shares_strings)
{
    static const char letters[100] = {0};
    struct table *t = example_table();
    struct rows rows;
    struct rows got;
    rows_init(&rows, t, &(uint32_t){4}, 1);
    rows_init_like(&got, &rows);
    rows_reserve(&rows, 10);
    for (; rows.count < 10; rows.count++) {
        rows.times[rows.count] = (int64_t)rows.count;
        rows.columns[0].nulls[rows.count] = 0;
        rows.columns[0].words[rows.count] = rows_put_string(&rows, bytes_of(letters, string_size));
    }
    struct buf block = {0};
    block_encode(1, &rows, 0, rows.count, ENCODINGS_ALL, &block);
    append_chosen(buf_bytes(&block), &(struct block_choice){.shares_strings = shares_strings},
                  &got);
    size_t size = got.heap.size;
    buf_deinit(&block);
    rows_deinit(&rows);
    rows_deinit(&got);
    table_unref(t);
    return size;
}

TEST(block_column, only_short_strings_are_shared_and_only_on_request)
{
    EXPECT_UINT(heap_size_of(20, true), 20);
    EXPECT_UINT(heap_size_of(20, false), 200);
    EXPECT_UINT(heap_size_of(100, true), 1000);
}
