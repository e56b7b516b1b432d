/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/core/long_numeric.h"

#include "testkit/test.h"

static void expect_sum(const char *a, const char *b, const char *wanted)
{
    struct buf sum = {0};
    buf_put_bytes(&sum, bytes_str(a));
    long_numeric_add(&sum, bytes_str(b));
    buf_put_u8(&sum, 0);
    EXPECT_STR((const char *)sum.data, wanted);
    buf_deinit(&sum);
}

TEST(long_numeric, a_sum_is_exact_and_has_the_larger_scale)
{
    static const char *const cases[][3] = {{"18446744073709551615", "1", "18446744073709551616"},
                                           {"99.99", "0.010", "100.000"},
                                           {"-100", "0.5", "-99.5"},
                                           {"-1.50", "1.5", "0.00"},
                                           {"-9", "-1", "-10"},
                                           {"Infinity", "-5", "Infinity"},
                                           {"-Infinity", "-Infinity", "-Infinity"},
                                           {"Infinity", "-Infinity", "NaN"},
                                           {"NaN", "1", "NaN"},
                                           {"1e5", "1", "NaN"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_sum(cases[i][0], cases[i][1], cases[i][2]);
        expect_sum(cases[i][1], cases[i][0], cases[i][2]);
    }
    char nines[LONG_NUMERIC_DIGITS_MAX + 1] = {0};
    memset(nines, '9', LONG_NUMERIC_DIGITS_MAX);
    expect_sum(nines, "0", nines);
    expect_sum(nines, "1", "NaN");
}

TEST(long_numeric, numbers_are_ordered_by_value)
{
    static const char *const texts[] = {"-Infinity", "-10", "-9.5",     "0",  "0.01",
                                        "9",         "10",  "Infinity", "NaN"};
    for (size_t i = 1; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT(long_numeric_is_valid(bytes_str(texts[i])));
        EXPECT(long_numeric_compare(bytes_str(texts[i - 1]), bytes_str(texts[i])) < 0);
        EXPECT(long_numeric_compare(bytes_str(texts[i]), bytes_str(texts[i - 1])) > 0);
    }
    EXPECT(long_numeric_compare(bytes_str("1.0"), bytes_str("1")) == 0);
    EXPECT(!long_numeric_is_valid(bytes_str("")));
}
