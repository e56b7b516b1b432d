/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/predicate.h"

#include <math.h>

#include "tsdb/test/number_rows.h"

static struct err err;

static enum err_code read_condition(struct predicate *p, const struct table *t, struct arena *arena,
                                    const char *column, int comparison, const char *value)
{
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): also invalid ones. */
    struct query_column_filter filter = {bytes_str(column), (enum comparison)comparison,
                                         bytes_str(value), NULL};
    return predicate_init(p, t, &filter, arena, &err);
}

/* For each comparison from EQUAL to IS_NOT_NULL the rows that fulfil it, as "01.." */
static const char *judge(const char *column, const char *value, const uint64_t *words, size_t count,
                         size_t null)
{
    static char text[200];
    struct table *t = example_table();
    struct arena arena = {0};
    size_t at = 0;
    uint32_t place = (uint32_t)table_find_column(t, bytes_str(column), 0);
    struct rows rows = number_rows(t, place, words, count);
    if (null < count) {
        set_null(&rows, null);
    }
    for (int c = COMPARISON_EQUAL; c <= COMPARISON_IS_NOT_NULL; c++) {
        struct predicate p;
        uint8_t keep[20];
        memset(keep, 1, sizeof keep);
        REQUIRE_OK(read_condition(&p, t, &arena, column, c, value));
        predicate_judge(&p, &rows, 0, count, keep);
        text[at++] = c == COMPARISON_EQUAL ? '=' : ' ';
        for (size_t i = 0; i < count; i++) {
            text[at++] = keep[i] != 0 ? '1' : '0';
        }
    }
    text[at] = '\0';
    rows_deinit(&rows);
    arena_deinit(&arena);
    table_unref(t);
    return text;
}

/* The order is that of the comparisons: = != < <= > >= null, not null. */
TEST(predicate, whole_numbers_compare_up_to_their_ends)
{
    const uint64_t words[] = {(uint64_t)INT64_MIN, (uint64_t)-1, 0, 5, INT64_MAX, 0};
    EXPECT_STR(judge("i", "0", words, 6, 5),
               "=001000 110110 110000 111000 000110 001110 000001 111110");
    EXPECT_STR(judge("i", "-9223372036854775808", words, 6, 5),
               "=100000 011110 000000 100000 011110 111110 000001 111110");
    EXPECT_STR(judge("i", "9223372036854775807", words, 6, 5),
               "=000010 111100 111100 111110 000000 000010 000001 111110");
    EXPECT_STR(judge("t2", "5", words, 6, 6),
               "=000100 111011 111001 111101 000010 000110 000000 111111");
    EXPECT_STR(judge("b", "true", (const uint64_t[]){0, 1}, 2, 2), "=01 10 10 11 00 01 00 11");
}

/* -0 is 0; a NaN is different from all, and nothing else. */
TEST(predicate, floating_point_numbers_compare_as_processors_do)
{
    uint64_t words[8];
    const double values[] = {-HUGE_VAL, -1e-320, -0.0, 0, 0.1, HUGE_VAL, NAN, 0};
    for (size_t i = 0; i < 8; i++) {
        words[i] = word_of_double(values[i]);
    }
    EXPECT_STR(judge("x", "0", words, 8, 7), "=00110000 11001110 11000000 11110000 00001100 "
                                             "00111100 00000001 11111110");
    EXPECT_STR(judge("x", "0.1", words, 8, 7), "=00001000 11110110 11110000 11111000 00000100 "
                                               "00001100 00000001 11111110");
    EXPECT_STR(judge("x", "1.7976931348623157e308", words, 8, 7),
               "=00000000 11111110 11111000 11111000 00000100 00000100 00000001 11111110");
    /* A float equals what it is printed as. */
    const uint64_t floats[] = {0x3dcccccd, 0x3dccccce, 0x3dcccccc};
    EXPECT_STR(judge("f", "0.1", floats, 3, 3), "=100 011 001 101 010 110 000 111");
}

TEST(predicate, texts_compare_byte_by_byte)
{
    static const char *const texts[] = {"", "a", "ab", "b", "\xc3\xa4"};
    const int comparisons[] = {COMPARISON_EQUAL, COMPARISON_NOT_EQUAL, COMPARISON_LESS,
                               COMPARISON_LESS_OR_EQUAL, COMPARISON_GREATER};
    const uint8_t want[5][5] = {
        {0, 0, 1, 0, 0}, {1, 1, 0, 1, 1}, {1, 1, 0, 0, 0}, {1, 1, 1, 0, 0}, {0, 0, 0, 1, 1}};
    struct table *t = example_table();
    struct arena arena = {0};
    struct rows rows = number_rows(t, 4, (const uint64_t[6]){0}, 6);
    for (size_t i = 0; i < 5; i++) {
        rows.columns[0].words[i] = rows_put_string(&rows, bytes_str(texts[i]));
    }
    set_null(&rows, 5);
    for (size_t i = 0; i < 5; i++) {
        struct predicate p;
        uint8_t keep[6] = {1, 1, 1, 1, 1, 1};
        REQUIRE_OK(read_condition(&p, t, &arena, "s", comparisons[i], "ab"));
        predicate_judge(&p, &rows, 0, 6, keep);
        EXPECT_MEM(keep, want[i], 5);
        EXPECT_UINT(keep[5], 0);
    }
    rows_deinit(&rows);
    arena_deinit(&arena);
    table_unref(t);
}

TEST(predicate, what_can_not_be_a_condition_is_said)
{
    struct table *t = example_table();
    struct arena arena = {0};
    struct predicate p;
    EXPECT_ERR(read_condition(&p, t, &arena, "nope", 1, "1"), ERR_NOT_FOUND);
    EXPECT_STR(err.text, "no column \"nope\" in table \"m\"");
    EXPECT_ERR(read_condition(&p, t, &arena, "time", 1, "1"), ERR_INVALID);
    EXPECT_STR(err.text, "use the time range instead of a filter of \"time\"");
    EXPECT_ERR(read_condition(&p, t, &arena, "i", 1, "1.5"), ERR_INVALID);
    EXPECT_STR(err.text, "filter of column \"i\": not a whole number");
    EXPECT_ERR(read_condition(&p, t, &arena, "i16", 1, "40000"), ERR_RANGE);
    EXPECT_ERR(read_condition(&p, t, &arena, "i", 0, "1"), ERR_INVALID);
    EXPECT_ERR(read_condition(&p, t, &arena, "i", 9, "1"), ERR_INVALID);
    EXPECT_STR(err.text, "a column filter of the scan request is malformed");
    arena_deinit(&arena);
    table_unref(t);
}

TEST(predicate, statistics_prove_only_what_holds_for_every_row)
{
    enum { COUNT = 5 };
    struct table *t = example_table();
    struct arena arena = {0};
    size_t proven = 0;
    for (uint64_t seed = 0; seed < 4000; seed++) {
        test_context("seed %" PRIu64, seed);
        struct random random = random_seeded(seed);
        uint32_t place = 1;
        while (t->columns[place].type != (seed % 2 == 0 ? VALUE_INT64 : VALUE_DOUBLE)) {
            place++;
        }
        uint64_t words[COUNT];
        fill_edge_words(&random, false, words, COUNT);
        struct rows rows = number_rows(t, place, words, COUNT);
        struct block_column c = {.type = t->columns[place].type, .value_count = COUNT};
        if (random_below(&random, 4) == 0) {
            set_null(&rows, --c.value_count);
        }
        block_statistics_of(c.type, words, c.value_count, &c.statistics);
        struct predicate p;
        uint8_t keep[COUNT];
        memset(keep, 1, sizeof keep);
        REQUIRE_OK(read_condition(&p, t, &arena, t->columns[place].name,
                                  COMPARISON_EQUAL + (int)random_below(&random, 8),
                                  random_below(&random, 2) == 0 ? "0" : "1"));
        predicate_judge(&p, &rows, 0, COUNT, keep);
        if (predicate_must_hold(&p, &(struct block_header){.row_count = COUNT}, &c)) {
            EXPECT(memchr(keep, 0, COUNT) == NULL);
            proven++;
        }
        rows_deinit(&rows);
    }
    EXPECT(proven > 400);
    arena_deinit(&arena);
    table_unref(t);
}
