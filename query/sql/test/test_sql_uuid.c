/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_uuid.h"

#include "testkit/test.h"

TEST(sql_uuid, the_bytes_are_in_the_order_of_the_text)
{
    uint8_t uuid[SQL_UUID_SIZE];
    REQUIRE(sql_uuid_parse(bytes_str("{0001-02030405060708090A0B0C0D-0E0F}"), uuid));
    for (size_t i = 0; i < sizeof uuid; i++) {
        EXPECT_UINT(uuid[i], i);
    }
    struct buf text = {0};
    sql_uuid_print(uuid, &text);
    EXPECT(bytes_equal(buf_bytes(&text), bytes_str("00010203-0405-0607-0809-0a0b0c0d0e0f")));
    buf_deinit(&text);
}
