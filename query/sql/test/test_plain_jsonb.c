/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/plain_jsonb.h"

#include "testkit/test.h"

static const char *plain_form(const char *text)
{
    static uint8_t out[PLAIN_JSONB_SIZE_MAX + 1];
    out[plain_jsonb_normalize(bytes_str(text), out)] = 0;
    return (const char *)out;
}

TEST(plain_jsonb, keys_are_sorted_and_blanks_are_normal)
{
    EXPECT_STR(plain_form(" {\"aa\":[1 ,-0.50,{ }],\"b\":{\"y\":null,\"x\":[]},\n\"a\":true} "),
               "{\"a\": true, \"b\": {\"x\": [], \"y\": null}, \"aa\": [1, -0.50, {}]}");
}

TEST(plain_jsonb, other_and_invalid_texts_are_declined)
{
    static const char *const texts[] = {"",
                                        " ",
                                        "1e2",
                                        "-0.0",
                                        "01",
                                        "\"\\n\"",
                                        "\"a",
                                        "[1,]",
                                        "1 2",
                                        "truer",
                                        "{1:2}",
                                        "{\"a\":1,\"b\":2,\"a\":3}",
                                        "[[[[[[[[[1]]]]]]]]]"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        EXPECT_STR(plain_form(texts[i]), "");
    }
}

TEST(plain_jsonb, members_and_size_are_limited)
{
    uint8_t out[PLAIN_JSONB_SIZE_MAX];
    for (int is_object = 0; is_object < 2; is_object++) {
        struct buf text = {0};
        buf_put_u8(&text, is_object ? '{' : '[');
        for (int count = 1; text.size < PLAIN_JSONB_SIZE_MAX; count++) {
            if (is_object) {
                buf_printf(&text, "\"%d\":", 9999 - count);
            }
            buf_put(&text, is_object ? "1}" : "1]", 2);
            bool fits = is_object ? count <= 64 : text.size <= PLAIN_JSONB_SIZE_MAX / 2;
            EXPECT((plain_jsonb_normalize(buf_bytes(&text), out) > 0) == fits);
            text.data[text.size - 1] = ',';
        }
        buf_deinit(&text);
    }
}
