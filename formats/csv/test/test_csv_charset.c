/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/csv_charset.h"

#include "testkit/test.h"

TEST(csv_charset, a_character_may_span_pieces)
{
    struct csv_charset *c = NULL;
    struct buf out = {0};
    struct bytes text = bytes_str("a\xd6\xd0\xd6");
    REQUIRE_OK(csv_charset_open("gbk", "utf8", &c, NULL));
    EXPECT(csv_charset_convert(c, &text, false, &out));
    EXPECT(!csv_charset_convert(c, &text, true, &out));
    EXPECT(bytes_equal(text, bytes_str("\xd6")));
    EXPECT(bytes_equal(buf_bytes(&out), bytes_str("a\xe4\xb8\xad")));
    csv_charset_close(c);
    buf_deinit(&out);
}

TEST(csv_charset, a_name_cannot_ask_iconv_to_drop_characters_or_to_follow_the_locale)
{
    EXPECT_ERR(csv_charset_check("latin1//IGNORE", NULL), ERR_INVALID);
    EXPECT_ERR(csv_charset_check("", NULL), ERR_INVALID);
}
