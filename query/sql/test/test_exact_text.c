/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/transfer/exact_text.h"

#include <stdlib.h>

#include "base/random.h"
#include "testkit/test.h"

static const char *print(enum value_type type, uint32_t precision, uint64_t word)
{
    static uint8_t text[EXACT_TEXT_SIZE + 1];
    struct exact_printer p = {.precision = precision};
    text[exact_text_print(&p, type, word, text)] = 0;
    return (const char *)text;
}

TEST(exact_text, values_have_their_usual_form_where_sql_can_read_it)
{
    EXPECT_STR(print(VALUE_TIMESTAMP, 3, 1704164645060), "2024-01-02 03:04:05.060+00:00");
    EXPECT_STR(print(VALUE_TIMESTAMP, 9, UINT64_MAX), "1969-12-31 23:59:59.999999999+00:00");
    EXPECT_STR(print(VALUE_TIMESTAMP, 3, 253402300800000), "253402300800000ms");
    EXPECT_STR(print(VALUE_TIMESTAMP, 9, (uint64_t)INT64_MIN), "-9223372036854775808ns");
    EXPECT_STR(print(VALUE_UINT64, 3, UINT64_MAX), "18446744073709551615");
    EXPECT_STR(print(VALUE_DOUBLE, 3, UINT64_C(1) << 63), "-0");
    EXPECT_STR(print(VALUE_DOUBLE, 3, UINT64_C(0x7ff8000000000000)), "NaN");
    EXPECT_STR(print(VALUE_FLOAT, 3, 0xffc00001), "NaN(0xffc00001)");
    EXPECT_STR(print(VALUE_FLOAT, 3, 0x3dcccccd), "0.1");
}

TEST(exact_text, a_counted_time_converts_only_without_a_rest)
{
    uint64_t word = 0;
    EXPECT(exact_text_read(VALUE_TIMESTAMP, 9, bytes_str("5ms"), &word) && word == 5000000);
    EXPECT(exact_text_read(VALUE_TIMESTAMP, 3, bytes_str("5000us"), &word) && word == 5);
    EXPECT(!exact_text_read(VALUE_TIMESTAMP, 3, bytes_str("5001us"), &word));
    EXPECT(!exact_text_read(VALUE_TIMESTAMP, 9, bytes_str("9223372036854775807ms"), &word));
    EXPECT(!exact_text_read(VALUE_TIMESTAMP, 3, bytes_str("5xs"), &word));
    EXPECT(!exact_text_read(VALUE_DOUBLE, 3, bytes_str("NaN(0x1)"), &word));
}

TEST(exact_text, floats_agree_with_the_c_library)
{
    struct random r = random_seeded(1);
    size_t wrong_count = 0;
    for (size_t i = 0; i < (test_is_full() ? 20000000U : 50000U); i++) {
        uint32_t bits = (uint32_t)random_between(&r, 0x37000000, 0x4f000000);
        const char *text = print(VALUE_FLOAT, 3, bits);
        float real = strtof(text, NULL);
        uint32_t read_bits = 0;
        memcpy(&read_bits, &real, sizeof real);
        uint64_t word = 0;
        wrong_count += read_bits != bits ? 1 : 0;
        wrong_count += exact_text_read(VALUE_FLOAT, 3, bytes_str(text), &word) && word != bits;
    }
    EXPECT_UINT(wrong_count, 0);
}
