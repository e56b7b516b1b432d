/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/shared_block.h"

#include "testkit/test.h"
#include "tsdb/test/random_rows.h"

enum { SERIES = 20 };

TEST(shared_block, returns_the_rows_of_each_series)
{
    struct table *t = example_table();
    struct random r = random_seeded(3);
    struct rows want[SERIES];
    struct shared_rows in = {0};
    struct shared_rows out = {0};
    struct buf block = {0};
    rows_init(&in.rows, t, all_places, EXAMPLE_COLUMNS);
    rows_init(&out.rows, t, all_places, EXAMPLE_COLUMNS);
    for (size_t i = 0; i < SERIES; i++) {
        rows_init(&want[i], t, all_places, EXAMPLE_COLUMNS);
        add_random_rows(&want[i], 1 + i % 5, &r);
        shared_rows_append(&in, 10 + 3 * i, &want[i]);
    }
    shared_block_encode(&in, ENCODINGS_ALL, &block);
    const struct block_input input = {.block = buf_bytes(&block)};
    REQUIRE_OK(shared_block_decode(&input, &out, NULL));
    for (size_t i = 0; i < SERIES; i++) {
        struct rows have;
        rows_init_like(&have, &want[i]);
        rows_append(&have, &out.rows, shared_rows_find(&out, 10 + 3 * i),
                    shared_rows_find(&out, 11 + 3 * i));
        EXPECT(same_rows(&have, &want[i]));
        rows_deinit(&have);
    }

    buf_reset(&block);
    block_encode(1, &want[0], 0, want[0].count, ENCODINGS_ALL, &block);
    const struct block_input ordinary = {.block = buf_bytes(&block)};
    EXPECT_ERR(shared_block_decode(&ordinary, &out, NULL), ERR_CORRUPT);
    for (size_t i = 0; i < SERIES; i++) {
        rows_deinit(&want[i]);
    }
    shared_rows_deinit(&in);
    shared_rows_deinit(&out);
    buf_deinit(&block);
    table_unref(t);
}
