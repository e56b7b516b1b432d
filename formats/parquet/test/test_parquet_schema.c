/* SPDX-License-Identifier: Apache-2.0 */
#include "parquet/parquet_schema.h"

#include "parquet/test/hex.h"

TEST(parquet_schema, a_decimal_is_described_for_old_and_new_readers)
{
    const struct parquet_field field = {
        .name = "d", .id = 10, .type = PARQUET_WIDE_DECIMAL, .precision = 20, .scale = 2};
    struct buf out = {0};
    parquet_schema_put(&(struct thrift_writer){.out = &out}, THRIFT_ITEM, &field, 1);
    expect_hex(&out, "2c  48 06 736368656d61 1502 00"
                     "150e 1520 1502 18 01 64 250a 1504 1528 1514 1c 5c 1504 1528 00 00 00");
}

TEST(parquet_schema, a_list_of_intervals_has_three_nested_columns)
{
    const struct parquet_field field = {.name = "i", .type = PARQUET_INTERVAL, .is_list = true};
    EXPECT_UINT(parquet_column_count(&field), 3);
    EXPECT_UINT(parquet_storage_of(&field, 1), PARQUET_AS_INT32);
    EXPECT_UINT(parquet_storage_of(&field, 2), PARQUET_AS_INT64);
    struct buf out = {0};
    parquet_schema_put_path(&(struct thrift_writer){.out = &out}, THRIFT_ITEM, &field, 1);
    expect_hex(&out, "48 01 69 04 6c697374 07 656c656d656e74 04 64617973");
}
