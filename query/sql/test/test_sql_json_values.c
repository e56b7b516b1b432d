/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/json/sql_json_values.h"

#include "testkit/test.h"

TEST(sql_json_values, a_key_is_found_through_its_escapes_and_the_last_one_counts)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct bytes object = bytes_str("{\"a\": 1, \"\\u0061\" : [2], \"ab\": 3}");
    EXPECT(bytes_equal(sql_json_field(&c, object, bytes_str("a")), bytes_str("[2]")));
    EXPECT_UINT(sql_json_field(&c, object, bytes_str("b")).size, 0);
    EXPECT_UINT(sql_json_item(object, 0).size, 0);
    EXPECT(!sql_failed(&c));
    sql_context_deinit(&c);
}
