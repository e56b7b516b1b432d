/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/csv_number.h"
#include "testkit/test.h"

static void expect_plain(const char *text, enum csv_decimal decimal, const char *want)
{
    char dst[CSV_NUMBER_SIZE];
    char is[CSV_NUMBER_SIZE] = "";
    struct bytes plain;
    if (csv_number_plain(bytes_str(text), decimal, dst, &plain)) {
        memcpy(is, plain.data, plain.size);
    }
    EXPECT_STR(is, want);
}

TEST(csv_number, each_decimal_mark_reads_its_own_forms)
{
    static const struct {
        const char *text, *point, *comma;
        enum csv_number_form form;
    } cases[] = {
        {"12", "12", "12", CSV_NUMBER_NEUTRAL},
        {"1 234 567", "1234567", "1234567", CSV_NUMBER_NEUTRAL},
        {"\xe2\x88\x92"
         "1'234.5",
         "-1234.5", "", CSV_NUMBER_POINT},
        {"1,234,567", "1234567", "", CSV_NUMBER_POINT},
        {"0.125", "0.125", "", CSV_NUMBER_POINT},
        {"1.234,5", "", "1234.5", CSV_NUMBER_COMMA},
        {"1,5E-03\xc2\xa0", "", "1.5E-03", CSV_NUMBER_COMMA},
        {"1234,567", "", "1234.567", CSV_NUMBER_COMMA},
        {"1.234", "1.234", "1234", CSV_NUMBER_OPEN_POINT},
        {"-1,234", "-1234", "-1.234", CSV_NUMBER_OPEN_COMMA},
        {"1,23,4", "", "", CSV_NUMBER_NONE},
        {"1 2", "", "", CSV_NUMBER_NONE},
        {"5,", "", "", CSV_NUMBER_NONE},
        {"14.03.2026", "", "", CSV_NUMBER_NONE},
        {"12%", "", "", CSV_NUMBER_NONE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("%s", cases[i].text);
        expect_plain(cases[i].text, CSV_DECIMAL_POINT, cases[i].point);
        expect_plain(cases[i].text, CSV_DECIMAL_COMMA, cases[i].comma);
        EXPECT_INT(csv_number_form(bytes_str(cases[i].text)), cases[i].form);
    }
}

TEST(csv_number, without_a_known_mark_an_open_number_is_refused)
{
    expect_plain("1.234", CSV_DECIMAL_PLAIN, "1.234");
    expect_plain("1,234", CSV_DECIMAL_PLAIN, "");
    expect_plain("1,5", CSV_DECIMAL_PLAIN, "");
    expect_plain("1.234", CSV_DECIMAL_EITHER, "");
    expect_plain("1,5", CSV_DECIMAL_EITHER, "1.5");
}
