/* SPDX-License-Identifier: Apache-2.0 */
#include "parquet/parquet_statistics.h"

#include "parquet/test/hex.h"

static void expect_statistics(struct parquet_column *c, const char *want)
{
    struct buf out = {0};
    parquet_statistics_put(&(struct thrift_writer){.out = &out}, THRIFT_ITEM, c);
    expect_hex(&out, want);
}

static void add_string(struct parquet_column *c, struct bytes value)
{
    parquet_column_add(c, PARQUET_VALUE, parquet_column_word_of(c, value), 1);
}

TEST(parquet_statistics, integers_are_signed_and_nulls_are_only_counted)
{
    struct parquet_column c = {.field = &(struct parquet_field){.type = PARQUET_INT32}};
    parquet_column_add(&c, PARQUET_NULL, 99, 3);
    expect_statistics(&c, "3606 00");
    parquet_column_add(&c, PARQUET_VALUE, 5, 1);
    parquet_column_add(&c, PARQUET_VALUE, UINT64_MAX, 1);
    expect_statistics(&c, "3606 2804 05000000 1804 ffffffff 00");
    parquet_column_deinit(&c);
}

TEST(parquet_statistics, a_zero_has_both_signs_and_a_nan_removes_the_bounds)
{
    struct parquet_column c = {.field = &(struct parquet_field){.type = PARQUET_FLOAT}};
    parquet_column_add(&c, PARQUET_VALUE, 0, 1);
    expect_statistics(&c, "3600 2804 00000000 1804 00000080 3600 00");
    parquet_column_add(&c, PARQUET_VALUE, 0xbf800000, 1); /* -1 */
    parquet_column_add(&c, PARQUET_VALUE, 0xc0000000, 1); /* -2 */
    parquet_column_add(&c, PARQUET_VALUE, 0x7f800000, 1); /* infinity */
    expect_statistics(&c, "3600 2804 0000807f 1804 000000c0 3600 00");
    parquet_column_add(&c, PARQUET_VALUE, 0xffc00000, 2);
    expect_statistics(&c, "3600 6604 00");
    parquet_column_deinit(&c);
}

TEST(parquet_statistics, bytes_are_unsigned_and_a_long_bound_is_left_out)
{
    static const uint8_t zeros[PARQUET_BOUND_SIZE_MAX + 1] = {0};
    struct parquet_column c = {.field = &(struct parquet_field){.type = PARQUET_BYTES}};
    add_string(&c, bytes_str("\xff"));
    add_string(&c, bytes_str("ab"));
    add_string(&c, bytes_str("a"));
    expect_statistics(&c, "3600 2801 ff 1801 61 00");
    add_string(&c, bytes_of(zeros, sizeof zeros));
    expect_statistics(&c, "3600 00");
    parquet_column_deinit(&c);
}

TEST(parquet_statistics, a_wide_decimal_is_signed)
{
    struct parquet_column c = {.field = &(struct parquet_field){.type = PARQUET_WIDE_DECIMAL}};
    for (int first = 0; first <= UINT8_MAX; first += UINT8_MAX) {
        const uint8_t value[PARQUET_FIXED_SIZE] = {(uint8_t)first};
        add_string(&c, bytes_of(value, sizeof value));
    }
    expect_statistics(&c, "3600 2810 00000000000000000000000000000000"
                          "1810 ff000000000000000000000000000000 00");
    parquet_column_deinit(&c);
}
