/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/flat_filter.h"

#include "testkit/test.h"
#include "tsdb/test/random_rows.h"

enum { FILTERED_ROWS = 700 };

static void compare_with_rows(struct random *r, const struct rows *rows, size_t column)
{
    const struct rows_column *from = &rows->columns[column];
    uint64_t word = from->words[random_below(r, FILTERED_ROWS)];
    bool is_long = value_is_long(from->type);
    struct predicate p = {.position = from->place,
                          .column = column,
                          .type = from->type,
                          .low = (int64_t)word,
                          .high = (int64_t)from->words[0],
                          .real_high = 5,
                          .text = rows_string(rows, is_long ? word : 0)};
    struct flat_column c;
    (random_chance(r, 1, 2) ? flat_column_init : flat_column_init_coded)(&c, rows, from);
    for (p.comparison = COMPARISON_EQUAL; p.comparison <= COMPARISON_IS_NOT_NULL; p.comparison++) {
        uint8_t keep[2][FILTERED_ROWS];
        size_t first = (size_t)random_below(r, FILTERED_ROWS);
        memset(keep, 1, sizeof keep);
        predicate_judge(&p, rows, first, FILTERED_ROWS, keep[0]);
        flat_filter_test(&p, &c, (struct flat_rows){first, NULL, FILTERED_ROWS - first}, keep[1]);
        EXPECT(memcmp(keep[0], keep[1], FILTERED_ROWS) == 0);
    }
    flat_column_deinit(&c);
}

TEST(flat_filter, every_comparison_agrees_with_that_of_plain_rows)
{
    struct table *t = example_table();
    struct random r = random_seeded(1);
    for (int round = 0; round < 60; round++) {
        struct rows rows;
        rows_init(&rows, t, all_places, EXAMPLE_COLUMNS);
        add_random_rows(&rows, FILTERED_ROWS, &r);
        for (size_t i = 0; i < rows.column_count; i++) {
            compare_with_rows(&r, &rows, i);
        }
        rows_deinit(&rows);
    }
    table_unref(t);
}

TEST(flat_filter, a_substring_lies_within_one_text)
{
    static const char *const texts[] = {"xa", "aa", "", "a", "ax", "xaa"};
    uint64_t words[6];
    struct rows rows = {.count = 6};
    for (size_t i = 0; i < rows.count; i++) {
        words[i] = rows_put_string(&rows, bytes_str(texts[i]));
    }
    struct flat_column c;
    flat_column_init_coded(&c, &rows, &(struct rows_column){.type = VALUE_STRING, .words = words});
    const struct bytes wanted = bytes_str("aa");
    uint8_t keep[] = {1, 1, 1, 1, 1, 1};
    flat_filter_sift(&(struct query_sieve){.texts = &wanted, .text_count = 1, .is_substring = true},
                     &c, (struct flat_rows){.count = 6}, keep);
    EXPECT(memcmp(keep, "\0\1\0\0\0\1", sizeof keep) == 0);
    flat_column_deinit(&c);
    buf_deinit(&rows.heap);
}

TEST(flat_filter, a_range_with_a_member_of_a_set_may_pass)
{
    const uint64_t bits[4] = {1, 0, 0, 2}; /* -10 and 183 */
    const struct query_sieve s = {.words = &(struct word_set){bits, (uint64_t)-10, 194}};
    EXPECT(flat_filter_may_pass(&s, INT64_MIN, -10));
    EXPECT(flat_filter_may_pass(&s, 183, INT64_MAX));
    EXPECT(!flat_filter_may_pass(&s, INT64_MIN, -11));
    EXPECT(!flat_filter_may_pass(&s, 60, 170));
    EXPECT(!flat_filter_may_pass(&s, 300, 400));
}
