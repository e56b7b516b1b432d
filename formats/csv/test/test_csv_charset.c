/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/csv_charset.h"

#include "testkit/test.h"

TEST(csv_charset, a_character_may_span_pieces)
{
    struct csv_charset *c = NULL;
    struct bytes out;
    REQUIRE_OK(csv_charset_open(csv_charset_name("gbk"), csv_charset_name("utf8"), &c, NULL));
    EXPECT(csv_charset_convert(c, bytes_str("a\xd6"), &out) && bytes_equal(out, bytes_str("a")));
    EXPECT(csv_charset_convert(c, bytes_str("\xd0\xd6"), &out) &&
           bytes_equal(out, bytes_str("\xe4\xb8\xad")));
    EXPECT(!csv_charset_convert(c, bytes_str(""), &out) && bytes_equal(out, bytes_str("\xff")));
    csv_charset_close(c);
}

TEST(csv_charset, a_missing_character_is_reported)
{
    struct csv_charset *c = NULL;
    struct bytes out;
    REQUIRE_OK(csv_charset_open("UTF-8", "BIG5", &c, NULL));
    EXPECT(!csv_charset_convert(c, bytes_str("\xf0\x9f\x98\x80"), &out));
    EXPECT(csv_charset_name("latin1") == NULL);
    csv_charset_close(c);
}
