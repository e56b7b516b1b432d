/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_type, types_are_found_by_oid_and_name)
{
    for (enum sql_type type = SQL_UNKNOWN; type < SQL_TYPE_END; type++) {
        EXPECT_INT(sql_type_of_oid(sql_type_oid(type)), type);
        EXPECT_INT(sql_type_of_name(sql_type_info(type)->name), type);
    }
    EXPECT_INT(sql_type_of_oid(1009), SQL_ARRAY_OF(SQL_TEXT));
}

TEST(sql_type, equal_values_fall_into_one_group)
{
    EXPECT_SQL(
        "SELECT count(DISTINCT column1::float8) FROM (VALUES ('0'), ('-0'), ('NaN'), ('-NaN')) v",
        "2");
    EXPECT_SQL("SELECT count(DISTINCT column1) FROM (VALUES (10), (10.00), (1.0), (0), (0.0)) v",
               "3");
    EXPECT_SQL("SELECT 'NaN'::float8 > 'Infinity', interval '1 day' = '24 hours', ARRAY[1, NULL] > "
               "ARRAY[1, 2]",
               "t|t|t");
}
