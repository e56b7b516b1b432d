/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_value.h"

#include "testkit/test.h"

static struct err err;

static struct line_field field(enum line_type type, uint64_t word, const char *text)
{
    return (struct line_field){.type = type, .word = word, .text = bytes_str(text)};
}

static uint64_t bits(double v)
{
    uint64_t word = 0;
    memcpy(&word, &v, sizeof word);
    return word;
}

TEST(line_value, each_kind_has_its_columns)
{
    static const bool takes[VALUE_TYPE_END][5] = {
        [VALUE_TIMESTAMP] = {[LINE_INTEGER] = true, [LINE_UNSIGNED] = true},
        [VALUE_INT64] = {[LINE_INTEGER] = true, [LINE_UNSIGNED] = true},
        [VALUE_UINT64] = {[LINE_INTEGER] = true, [LINE_UNSIGNED] = true},
        [VALUE_INT32] = {[LINE_INTEGER] = true, [LINE_UNSIGNED] = true},
        [VALUE_INT16] = {[LINE_INTEGER] = true, [LINE_UNSIGNED] = true},
        [VALUE_DOUBLE] = {[LINE_FLOAT] = true, [LINE_INTEGER] = true, [LINE_UNSIGNED] = true},
        [VALUE_FLOAT] = {[LINE_FLOAT] = true, [LINE_INTEGER] = true, [LINE_UNSIGNED] = true},
        [VALUE_BOOL] = {[LINE_BOOL] = true},
        [VALUE_STRING] = {[LINE_STRING] = true},
        [VALUE_BYTES] = {[LINE_STRING] = true},
    };
    for (int type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        for (int kind = LINE_FLOAT; kind <= LINE_STRING; kind++) {
            test_context("%s to %s", line_type_name((enum line_type)kind),
                         value_type_name((enum value_type)type));
            struct line_field f = field((enum line_type)kind, 1, "x");
            enum err_code code = line_value_convert((enum value_type)type, 10, &f, &err);
            EXPECT(code == (takes[type][kind] ? ERR_OK : ERR_INVALID));
        }
    }
}

TEST(line_value, a_new_column_takes_what_it_was_made_for)
{
    for (int kind = LINE_FLOAT; kind <= LINE_STRING; kind++) {
        struct line_field f = field((enum line_type)kind, 1, "x");
        EXPECT_OK(line_value_convert(line_value_type((enum line_type)kind), 10, &f, &err));
    }
}

TEST(line_value, what_a_column_can_not_hold_is_refused)
{
    struct line_field f = field(LINE_INTEGER, 40000, "");
    EXPECT_OK(line_value_convert(VALUE_INT32, 0, &f, &err));
    EXPECT_ERR(line_value_convert(VALUE_INT16, 0, &f, &err), ERR_RANGE);
    f = field(LINE_UNSIGNED, UINT64_C(1) << 63, "");
    EXPECT_ERR(line_value_convert(VALUE_INT64, 0, &f, &err), ERR_RANGE);
    f = field(LINE_FLOAT, bits(1e39), "");
    EXPECT_ERR(line_value_convert(VALUE_FLOAT, 0, &f, &err), ERR_RANGE);
    f = field(LINE_STRING, 0, "abc\xff");
    EXPECT_OK(line_value_convert(VALUE_BYTES, 4, &f, &err));
    EXPECT_ERR(line_value_convert(VALUE_BYTES, 3, &f, &err), ERR_RANGE);
    EXPECT_ERR(line_value_convert(VALUE_STRING, 4, &f, &err), ERR_INVALID);
}

TEST(line_value, a_float_column_gets_the_nearest_of_32_bits)
{
    struct line_field f = field(LINE_FLOAT, bits(0.1), "");
    EXPECT_OK(line_value_convert(VALUE_FLOAT, 0, &f, &err));
    EXPECT_UINT(f.word, 0x3dcccccd);
}

TEST(line_value, a_time_is_converted_exactly_or_refused)
{
    int64_t time = 0;
    EXPECT_OK(line_value_time(7, 1000000000, line_value_unit(6), &time, &err));
    EXPECT_INT(time, 7000000);
    EXPECT_OK(line_value_time(-7000, 1, line_value_unit(6), &time, &err));
    EXPECT_INT(time, -7);
    EXPECT_ERR(line_value_time(7001, 1, line_value_unit(6), &time, &err), ERR_INVALID);
    EXPECT_ERR(line_value_time(INT64_MAX, 1000, line_value_unit(9), &time, &err), ERR_RANGE);
}

TEST(line_value, a_float_column_takes_only_the_integers_that_it_holds_exactly)
{
    struct err e;
    struct line_field f = {.type = LINE_INTEGER, .word = (uint64_t)-2};
    EXPECT_OK(line_value_convert(VALUE_DOUBLE, 0, &f, &e));
    EXPECT_UINT(f.word, UINT64_C(0xc000000000000000));
    f = (struct line_field){.type = LINE_INTEGER, .word = (UINT64_C(1) << 53) + 1};
    EXPECT_ERR(line_value_convert(VALUE_DOUBLE, 0, &f, &e), ERR_RANGE);
    f = (struct line_field){.type = LINE_UNSIGNED, .word = (UINT64_C(1) << 24) + 1};
    EXPECT_ERR(line_value_convert(VALUE_FLOAT, 0, &f, &e), ERR_RANGE);
}
