/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/csv_name.h"
#include "testkit/test.h"

TEST(csv_name, an_exact_name_wins_and_two_similar_ones_match_nothing)
{
    char names[][4] = {"Ab", "aB", "c[", "ab"};
    char *list[] = {names[0], names[1], names[2], names[3]};
    EXPECT_UINT(csv_name_find(list, 4, bytes_str("ab"), false), 3);
    EXPECT_UINT(csv_name_find(list, 4, bytes_str("AB"), false), CSV_NO_FIELD);
    EXPECT_UINT(csv_name_find(list, 4, bytes_str("C["), false), 2);
    EXPECT_UINT(csv_name_find(list, 4, bytes_str("C["), true), CSV_NO_FIELD);
    EXPECT_UINT(csv_name_find(list, 4, bytes_str("c{"), false), CSV_NO_FIELD);
    EXPECT(csv_name_is_in("x, y z ,", bytes_str("Y Z")));
}

TEST(csv_name, shown_text_is_short_and_safe_for_a_terminal)
{
    EXPECT_STR(csv_name_shown(bytes_str("a\x1b[1m\xff\xc3\xa4")).text, "a?[1m?\xc3\xa4");
    char text[CSV_SHOWN_SIZE_MAX + 2];
    memset(text, 'x', sizeof text);
    memcpy(text + CSV_SHOWN_SIZE_MAX - 1, "\xc3\xa4", 3);
    EXPECT_UINT(strlen(csv_name_shown(bytes_str(text)).text), CSV_SHOWN_SIZE_MAX - 1 + 3);
}
