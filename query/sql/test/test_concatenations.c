/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(concatenations, a_string_skips_nulls_and_an_array_keeps_them)
{
    EXPECT_SQL("SELECT string_agg(v, '-'), array_agg(v) FROM (VALUES (NULL), ('a'), ('b')) t(v)",
               "a-b|{NULL,a,b}");
}

TEST(concatenations, are_null_without_rows)
{
    EXPECT_SQL("SELECT string_agg('a', '-'), array_agg(1) WHERE false", "NULL|NULL");
}
