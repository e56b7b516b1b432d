/* SPDX-License-Identifier: Apache-2.0 */
/* The headers that a copy takes from its flags. */
#include "cli/prometheus/copy_headers.h"

#include "testkit/test.h"

TEST(copy_headers, only_one_line_with_a_name_and_a_value_is_added)
{
    static const char *const bad[] = {"", "A", "A: ", ": b", "A b: c", "A: b\nC: d"};
    struct buf headers = {0};
    struct err e;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT_INT(copy_headers_add(&headers, bad[i], &e), ERR_INVALID);
    }
    REQUIRE_OK(copy_headers_add(&headers, "A: b:c\r\n", &e));
    EXPECT(bytes_equal(buf_bytes(&headers), bytes_of("A: b:c", sizeof "A: b:c")));
    buf_deinit(&headers);
}
