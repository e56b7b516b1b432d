/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/duration.h"

#include "testkit/test.h"

enum { REFUSED = 77 };

#define DAY UINT64_C(86400000)

static const struct duration_rules usual = {.ms_max = UINT64_MAX};
static const struct duration_rules lenient = {UINT64_MAX, "s", .capital_m = true, .nearest = true};

static uint64_t parse(const char *text, struct duration_rules rules)
{
    uint64_t ms = REFUSED;
    test_context("\"%s\"", text);
    bool good = duration_parse(text, rules, &ms);
    EXPECT(good == (ms != REFUSED));
    return ms;
}

TEST(duration, a_text_with_units_means_the_same_under_all_rules)
{
    static const struct {
        const char *text;
        uint64_t ms;
    } cases[] = {
        {"0", 0},
        {"0s", 0},
        {"500ms", 500},
        {"5Ms", 5},
        {"1m30s", 90000},
        {"1m 30s", 90000},
        {"1s02d1h", 176401000},
        {"10min", 600000},
        {" 1.5 h ", 5400000},
        {"1.1s", 1100},
        {".5s", 500},
        {"+1e3ms", 1000},
        {"0x1.8p1s", 3000},
        {"-0s", 0},
        {"1e-9999s", 0},
        {"1.100000000000000000000000000000000000000000s", 1100},
        {"900719925474099.3e1ms", 9007199254740993},
        {"2w", 14 * DAY},
        {"30 Days", 30 * DAY},
        {"1mon", 30 * DAY},
        {"1 year 2 months", 425 * DAY},
        {"2000000ns", 2},
        {"1000u1000us1000\xc2\xb5"
         "1000\xc2\xb5s",
         4},
        {"18446744073709551615ms", UINT64_MAX},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_UINT(parse(cases[i].text, usual), cases[i].ms);
        EXPECT_UINT(parse(cases[i].text, lenient), cases[i].ms);
    }
}

TEST(duration, the_rules_decide_on_bare_numbers_a_capital_m_and_rounding)
{
    static const struct {
        const char *text;
        uint64_t usual, lenient;
    } cases[] = {
        {"3", REFUSED, 3000}, {"6M", REFUSED, 360000}, {"5ms1u", 6, 5},
        {"1.5ms", 2, 2},      {"0.1ns", 1, 0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_UINT(parse(cases[i].text, usual), cases[i].usual);
        EXPECT_UINT(parse(cases[i].text, lenient), cases[i].lenient);
    }
}

TEST(duration, other_texts_are_refused)
{
    static const char *const texts[] = {"",
                                        " ",
                                        "s",
                                        "1x",
                                        "0x",
                                        "-1s",
                                        "1m-1s",
                                        "10s5",
                                        "10s0",
                                        "1 2s",
                                        "1mss",
                                        "1msms",
                                        "1,5s",
                                        "1.5.5s",
                                        "inf",
                                        "nan s",
                                        "18446744073709551616ms",
                                        "18446744073709552s"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT_UINT(parse(texts[i], usual), REFUSED);
        EXPECT_UINT(parse(texts[i], lenient), REFUSED);
    }
}

TEST(duration, the_limit_applies_to_the_sum)
{
    const struct duration_rules rules = {.ms_max = 1500, .bare_unit = "s"};
    EXPECT_UINT(parse("1s500ms", rules), 1500);
    EXPECT_UINT(parse("1s501ms", rules), REFUSED);
    EXPECT_UINT(parse("2", rules), REFUSED);
}

TEST(duration, taking_ends_before_the_next_word)
{
    uint64_t ms = 0;
    struct bytes text = bytes_str("1h 30m SHARD");
    EXPECT(duration_take(&text, usual, &ms));
    EXPECT_UINT(ms, 5400000);
    EXPECT(!duration_take(&text, usual, &ms));
    EXPECT(bytes_equal(text, bytes_str("SHARD")));
}

TEST(duration, prints_in_the_largest_unit_that_divides_it)
{
    char text[DURATION_TEXT_SIZE];
    EXPECT_STR(duration_print(0, text), "0ms");
    EXPECT_STR(duration_print(90000, text), "90s");
    EXPECT_STR(duration_print(600000, text), "10m");
    EXPECT_STR(duration_print(14 * DAY, text), "14d");
    EXPECT_STR(duration_print(UINT64_MAX, text), "18446744073709551615ms");
    EXPECT_STR(duration_print_postgres(0, text), "0");
    EXPECT_STR(duration_print_postgres(600000, text), "10min");
}
