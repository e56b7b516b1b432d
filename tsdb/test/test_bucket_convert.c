/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/column_loops.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/test/keep_fixture.h"

static enum err_code convert(enum measure_function function, enum value_type to_type,
                             int32_t exponent, int64_t value, uint64_t out[4])
{
    struct fixture f = fixture_open(false);
    const struct table *t = relation(&f, SOURCE_ID);
    struct rollup_measure old = {function, false, VALUE_INT64, 7, 0};
    struct rollup_measure new = {function, false, to_type, t->columns[1].id, 0};
    const struct rollup_definition from = {.measures = &old, .measure_count = 1};
    const struct rollup_definition to = {
        .measures = &new, .measure_count = 1, .history.is_level = true};
    const struct bucket_origin origins[5] = {[1] = {true, 7, exponent}};
    const uint64_t words[] = {1, 1, (uint64_t)value, value < 0 ? UINT64_MAX : 0};
    struct bucket_converter *c = bucket_converter_open(&from, &to, t, origins);
    struct bucket_words b = {.words = words};
    enum err_code code = bucket_convert(c, &b, NULL);
    memcpy(out, b.words, sizeof words);
    bucket_converter_close(c);
    fixture_close(&f);
    return code;
}

TEST(bucket_convert, a_negative_sum_keeps_its_value)
{
    uint64_t out[4];
    EXPECT_OK(convert(MEASURE_SUM, VALUE_INT64, 2, -3, out));
    EXPECT((int64_t)out[2] == -300 && out[3] == UINT64_MAX);
    EXPECT_OK(convert(MEASURE_SUM, VALUE_DOUBLE, -1, -25, out));
    EXPECT(decimal_value(DECIMAL_DOUBLE, out[2]) == -2.5 && out[3] == 0);
}

TEST(bucket_convert, a_value_must_fit_its_new_type)
{
    uint64_t out[4];
    EXPECT_OK(convert(MEASURE_MIN, VALUE_INT16, 0, -32768, out));
    EXPECT(convert(MEASURE_MAX, VALUE_INT16, 0, 32768, out) == ERR_RANGE);
    EXPECT(convert(MEASURE_MIN, VALUE_UINT64, 0, -1, out) == ERR_RANGE);
    EXPECT(convert(MEASURE_MAX, VALUE_INT64, 1, INT64_MAX / 8, out) == ERR_RANGE);
}
