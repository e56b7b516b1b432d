/* SPDX-License-Identifier: Apache-2.0 */
#include "node/config/receivers.h"
#include "testkit/test.h"

TEST(receivers, a_name_selects_all_its_urls)
{
    struct receivers r = {0};
    struct bytes unknown;
    REQUIRE_OK(receivers_add(&r, "a=http://x/, b=http://y,a=https://z/api/v2/alerts", false, NULL));
    EXPECT_UINT(receivers_select(&r, "c,a", &unknown), 5);
    EXPECT(bytes_equal(unknown, bytes_str("c")));
    EXPECT_STR(r.urls[0].url, "http://x/api/v2/alerts");
    EXPECT_STR(r.urls[2].url, "https://z/api/v2/alerts");
    EXPECT(r.urls[0].key != r.urls[2].key);
}

TEST(receivers, a_refusal_quotes_no_url)
{
    static const char *const options[] = {"http://x/secret", "http://secret?a=b", "a=ftp://secret",
                                          "a=http://x,secret"};
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        struct receivers r = {0};
        struct err e;
        REQUIRE_ERR(receivers_add(&r, options[i], true, &e), ERR_INVALID);
        EXPECT(strstr(e.text, "secret") == NULL);
    }
}
