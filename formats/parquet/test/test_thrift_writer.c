/* SPDX-License-Identifier: Apache-2.0 */
#include "parquet/thrift_writer.h"

#include "parquet/test/hex.h"

TEST(thrift_writer, ids_count_from_the_previous_field_of_the_same_struct)
{
    struct buf out = {0};
    struct thrift_writer t = {.out = &out};
    thrift_begin(&t, THRIFT_ITEM);
    thrift_put_i32(&t, 1, 64);
    thrift_begin(&t, 3);
    thrift_put_bool(&t, 1, true);
    thrift_put_bool(&t, 2, false);
    thrift_put_empty(&t, 14);
    thrift_end(&t);
    thrift_put_binary(&t, 4, bytes_str("ab"));
    thrift_put_i8(&t, 5, 16);
    thrift_put_i64(&t, 7, INT64_MAX);
    thrift_end(&t);
    expect_hex(&out, "15 8001  2c 11 12 cc00 00  18 02 6162  13 10  26 feffffffffffffffff01  00");
}

TEST(thrift_writer, a_list_of_15_items_has_its_count_after_the_type)
{
    struct buf out = {0};
    struct thrift_writer t = {.out = &out};
    thrift_put_list(&t, THRIFT_ITEM, THRIFT_I32, 14);
    thrift_put_list(&t, THRIFT_ITEM, THRIFT_STRUCT, 15);
    expect_hex(&out, "e5 fc0f");
}
