/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/http_pairs.h"

#include "testkit/test.h"

TEST(http_pairs, form_is_decoded)
{
    char memory[128];
    struct http_pairs pairs;
    size_t written = 0;
    struct bytes text = bytes_str("q=CREATE+DATABASE+%22a%22&&db=&flag&q=2&%41=b%3d=");
    REQUIRE(http_pairs_room(text.size) <= sizeof memory);
    REQUIRE(http_pairs_decode(text, memory, &pairs, &written));
    EXPECT_UINT(pairs.count, 5);
    EXPECT_STR(http_pairs_find(&pairs, "q"), "CREATE DATABASE \"a\"");
    EXPECT_STR(http_pairs_find(&pairs, "db"), "");
    EXPECT_STR(http_pairs_find(&pairs, "flag"), "");
    EXPECT_STR(http_pairs_find(&pairs, "A"), "b==");
    EXPECT(http_pairs_find(&pairs, "") == NULL);
    const char *value = NULL;
    EXPECT_UINT(http_pairs_count(&pairs, "q", &value), 2);
    EXPECT_STR(value, "CREATE DATABASE \"a\"");
    EXPECT_UINT(http_pairs_count(&pairs, "x", &value), 0);
}

/* The worst text for the room: names of one letter. */
TEST(http_pairs, short_names_fit_into_the_room)
{
    char memory[32];
    struct http_pairs pairs;
    size_t written = 0;
    struct bytes text = bytes_str("a&b&c&d&e&f&=");
    REQUIRE(http_pairs_room(text.size) <= sizeof memory);
    REQUIRE(http_pairs_decode(text, memory, &pairs, &written));
    EXPECT_UINT(pairs.count, 7);
    EXPECT_UINT(written, 6 * 3 + 2);
}

TEST(http_pairs, broken_escapes_and_zeros_are_refused)
{
    static const char *const cases[] = {"a=%", "a=%4", "a=%4g", "%g4=1", "a=%00", "a%00=1"};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char memory[32];
        struct http_pairs pairs;
        size_t written = 0;
        EXPECT(!http_pairs_decode(bytes_str(cases[i]), memory, &pairs, &written));
    }
}
