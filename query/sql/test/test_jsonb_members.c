/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/jsonb_members.h"

#include "sql/test/sql_fixture.h"

TEST(jsonb_members, brackets_and_escapes_in_strings_end_no_member)
{
    struct bytes value =
        bytes_str("{\"\": [{\"b\": \"]}\"}, []], \"a\": \"1234567\\\", \\\\\", \"b\": -1.50}");
    EXPECT(bytes_equal(sql_jsonb_field(value, bytes_str("b")), bytes_str("-1.50")));
    EXPECT_UINT(sql_jsonb_field(value, bytes_str("c")).size, 0);
    EXPECT_UINT(sql_jsonb_item(value, 0).size, 0);
    struct bytes array = sql_jsonb_field(value, bytes_str(""));
    EXPECT(bytes_equal(sql_jsonb_item(array, 1), bytes_str("[]")));
    EXPECT_UINT(sql_jsonb_item(array, 2).size, 0);
    EXPECT_UINT(sql_jsonb_field(array, bytes_str("")).size, 0);
}

TEST(jsonb_members, a_key_with_escapes_is_found_by_its_characters)
{
    EXPECT_SQL(

        "SELECT j ->> chr(10), j ->> '\\n', j ->> '\"', j ->> chr(127), j ->> chr(8232) FROM "
        "jsonb_build_object(chr(10), 1, '\\n', 2, '\"', 3, chr(127), 4, chr(8232), 5) j",
        "1|2|3|4|5");
}
