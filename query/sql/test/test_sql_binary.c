/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_binary.h"

#include "sql/types/sql_text.h"
#include "testkit/test.h"

/* What reading the bytes gives: the text of the value, or the SQLSTATE. If there is a value, its
 * binary form must be those bytes again. */
static void expect_value(enum sql_type type, const char *hex, const char *want)
{
    const struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct buf data = {0};
    struct buf again = {0};
    struct buf text = {0};
    for (const char *p = hex; *p != 0; p += *p == ' ' ? 1 : 2) {
        if (*p != ' ') {
            int byte = (bytes_hex_digit((uint8_t)p[0]) * 16) + bytes_hex_digit((uint8_t)p[1]);
            buf_put_u8(&data, (uint8_t)byte);
        }
    }
    union sql_value value;
    if (sql_binary_input(&a, type, buf_bytes(&data), &value)) {
        sql_format(&c, type, value, &text);
        sql_binary_format(type, value, &again);
        EXPECT(bytes_equal(buf_bytes(&again), buf_bytes(&data)));
    } else {
        buf_printf(&text, "ERROR %s", c.error.state);
    }
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, want);
    buf_deinit(&data);
    buf_deinit(&again);
    buf_deinit(&text);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}

TEST(sql_binary, numbers_and_text_are_big_endian_and_exact)
{
    expect_value(SQL_BOOL, "01", "t");
    expect_value(SQL_INT2, "fffe", "-2");
    expect_value(SQL_INT4, "80000000", "-2147483648");
    expect_value(SQL_INT8, "0000000100000001", "4294967297");
    expect_value(SQL_OID, "ffffffff", "4294967295");
    expect_value(SQL_FLOAT4, "3fc00000", "1.5");
    expect_value(SQL_FLOAT8, "c004000000000000", "-2.5");
    expect_value(SQL_TEXT, "c3a4", "\xc3\xa4");
    expect_value(SQL_TEXT, "", "");
    expect_value(SQL_CHAR, "00", "");
    expect_value(SQL_BYTEA, "00ff", "\\x00ff");
}

TEST(sql_binary, times_count_from_the_year_2000)
{
    expect_value(SQL_TIMESTAMPTZ, "0000000000000001", "2000-01-01 00:00:00.000001+00");
    expect_value(SQL_TIMESTAMP, "fffca2fec4c81fff", "1969-12-31 23:59:59.999999");
    expect_value(SQL_TIMESTAMP, "8000000000000000", "-infinity");
    expect_value(SQL_DATE, "ffffffff", "1999-12-31");
    expect_value(SQL_DATE, "7fffffff", "infinity");
    expect_value(SQL_TIME, "00000000000f4240", "00:00:01");
    expect_value(SQL_INTERVAL, "00000000000f4240 00000002 00000003", "3 mons 2 days 00:00:01");
}

TEST(sql_binary, numerics_have_groups_of_four_digits)
{
    expect_value(SQL_NUMERIC, "0000 0000 0000 0002", "0.00");
    expect_value(SQL_NUMERIC, "0003 0001 4000 0003 0001 0929 1a7c", "-12345.678");
    expect_value(SQL_NUMERIC, "0001 0002 0000 0000 0001", "100000000");
    expect_value(SQL_NUMERIC, "0001 fffe 0000 0006 04b0", "0.000012");
    expect_value(SQL_NUMERIC, "0000 0000 c000 0000", "NaN");
    expect_value(SQL_NUMERIC, "0000 0000 f000 0000", "-Infinity");
}

TEST(sql_binary, arrays_keep_their_nulls)
{
    expect_value(SQL_ARRAY_OF(SQL_INT2),
                 "00000001 00000001 00000015 00000002 00000001 00000002 0007 ffffffff", "{7,NULL}");
    expect_value(SQL_ARRAY_OF(SQL_TEXT), "00000000 00000000 00000019", "{}");
}

TEST(sql_binary, malformed_values_are_refused)
{
    expect_value(SQL_INT4, "0000", "ERROR 22P03");
    expect_value(SQL_INT4, "0000000000", "ERROR 22P03");
    expect_value(SQL_TEXT, "61ff", "ERROR 22021");
    expect_value(SQL_TEXT, "6100", "ERROR 22021");
    expect_value(SQL_TIME, "7000000000000000", "ERROR 22008");
    expect_value(SQL_TIMESTAMP, "7000000000000000", "ERROR 22008");
    expect_value(SQL_NUMERIC, "0001 0000 0000 0000 2710", "ERROR 22P03");
    expect_value(SQL_ARRAY_OF(SQL_INT2), "00000001 00000000 00000015 7fffffff 00000000",
                 "ERROR 22P03");
    expect_value(SQL_ARRAY_OF(SQL_INT2), "00000000 00000000 00000019", "ERROR 42804");
    expect_value(SQL_ARRAY_OF(SQL_INT2), "00000002 00000000 00000015", "ERROR 0A000");
}
