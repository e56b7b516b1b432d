/* SPDX-License-Identifier: Apache-2.0 */
/* test_bundled_parts.c covers bundles in parts. */
#include "testkit/test.h"
#include "tsdb/test/bundle_rows.h"

enum { BOOLS = 3, SHORTS = 5, FLOATS = 7 }; /* places in the example table */

struct example {
    struct table *table;
    struct shared_rows shared;
    struct bundle_tally tally;
    struct rows series; /* the next one */
    struct buf block;
};

static struct example open_example(const uint32_t *places, size_t count)
{
    struct example x = {.table = example_table()};
    rows_init(&x.series, x.table, places, count);
    rows_init_like(&x.shared.rows, &x.series);
    return x;
}

static void add_series(struct example *x, uint64_t id)
{
    shared_rows_append(&x->shared, id, &x->series);
    bundle_tally_add(&x->tally, &x->shared);
}

static struct bytes encode(struct example *x)
{
    buf_reset(&x->block);
    bundle_encode(&x->shared, &x->block);
    return buf_bytes(&x->block);
}

static void close_example(struct example *x)
{
    rows_deinit(&x->series);
    shared_rows_deinit(&x->shared);
    buf_deinit(&x->block);
    table_unref(x->table);
}

TEST(bundle, series_of_every_narrow_table_come_back)
{
    static const uint32_t places[] = {1, 2, BOOLS, SHORTS, 6, FLOATS, 9};
    for (unsigned seed = 0; seed < 72; seed++) {
        test_context("seed %u", seed);
        struct random r = random_seeded(seed);
        struct example x = open_example(places + seed / 3 % 6, seed % 3);
        for (uint64_t id = 1; !bundle_is_full(&x.tally);
             id += UINT64_C(1) << random_below(&r, 1 + seed % 50)) {
            rows_clear(&x.series);
            add_random_rows(&x.series, random_between(&r, 1, UINT64_C(1) << seed % 13), &r);
            add_series(&x, id);
        }
        EXPECT(bundle_has(encode(&x), &x.shared));
        close_example(&x);
    }
}

TEST(bundle, equal_strands_are_stored_once)
{
    struct random r = random_seeded(1);
    struct example x = open_example(all_places, 2);
    add_random_rows(&x.series, 500, &r);
    add_series(&x, 1);
    size_t size = encode(&x).size;
    for (uint64_t id = 2; id < 100; id++) {
        add_series(&x, id);
    }
    EXPECT(encode(&x).size < size + 30);
    close_example(&x);
}

TEST(bundle, only_a_hypertable_has_equal_times_and_none_has_falling_ones)
{
    struct random r = random_seeded(1);
    struct example x = open_example(all_places, 1);
    add_random_rows(&x.series, 5, &r);
    x.series.times[2] = x.series.times[1];
    add_series(&x, 1);
    EXPECT(!bundle_has(encode(&x), &x.shared));
    x.table->declared.kind = TABLE_HYPERTABLE;
    EXPECT(bundle_has(encode(&x), &x.shared));
    x.shared.rows.times[2]--;
    EXPECT(!bundle_has(encode(&x), &x.shared));
    close_example(&x);
}

TEST(bundle, a_reader_gets_widened_columns_and_nulls_for_added_ones)
{
    struct random r = random_seeded(1);
    struct example x = open_example((const uint32_t[]){SHORTS, FLOATS}, 2);
    add_random_rows(&x.series, 100, &r);
    add_series(&x, 1);
    x.table->columns[FLOATS].type = VALUE_DOUBLE;
    struct shared_rows read = {0};
    rows_init(&read.rows, x.table, (const uint32_t[]){BOOLS, FLOATS}, 2);
    REQUIRE_OK(read_bundle(encode(&x), &read));
    EXPECT_UINT(read.rows.count, 100);
    for (size_t i = 0; i < read.rows.count; i++) {
        EXPECT_UINT(read.rows.columns[0].nulls[i], 1);
        EXPECT_UINT(read.rows.columns[1].words[i],
                    value_widen(VALUE_FLOAT, VALUE_DOUBLE, x.series.columns[1].words[i]));
    }
    shared_rows_deinit(&read);
    close_example(&x);
}

TEST(bundle, every_flipped_bit_is_detected)
{
    struct random r = random_seeded(1);
    struct example x = open_example(all_places, 2);
    for (uint64_t id = 1; id < 4; id++) {
        add_random_rows(&x.series, 3, &r);
        add_series(&x, id);
    }
    struct bytes block = encode(&x);
    rows_clear(&x.shared.rows);
    for (size_t bit = 0; bit < block.size * 8; bit++) {
        x.block.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
        EXPECT_ERR(read_bundle(block, &x.shared), ERR_CORRUPT);
        x.block.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    close_example(&x);
}
