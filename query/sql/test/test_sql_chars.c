/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/text/sql_chars.h"
#include "testkit/test.h"

TEST(sql_chars, characters_are_counted_and_decoded)
{
    struct bytes text = bytes_str("aß€😀");
    EXPECT_UINT(sql_char_count(text), 4);
    EXPECT_UINT(sql_char_offset(text, 3), 6);
    EXPECT_UINT(sql_char_offset(text, 9), text.size);
    size_t at = 3;
    EXPECT_INT(sql_char_next(text, &at), 0x20ac);
    EXPECT_UINT(at, 6);
}

TEST(sql_chars, a_search_starts_at_the_offset)
{
    EXPECT_UINT(sql_chars_find(bytes_str("abab"), 1, bytes_str("ab")), 2);
    EXPECT_UINT(sql_chars_find(bytes_str("abab"), 3, bytes_str("ab")), SQL_NOT_FOUND);
    EXPECT_UINT(sql_chars_find(bytes_str("abab"), 5, bytes_str("")), SQL_NOT_FOUND);
}
