/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_cast, numbers_round_and_modifiers_apply)
{
    EXPECT_SQL("SELECT 2.5::int, 2.5::float8::int, 1.25::numeric(3, 1), 'héllo'::varchar(2), "
               "true::text, 5::bool",
               "3|2|1.3|hé|true|t");
    EXPECT_SQL("SELECT time::date, time::timestamp(0)::time, ARRAY[i]::text[] FROM m WHERE i = 2",
               "1970-01-01|00:00:02|{2}");
}

TEST(sql_cast, impossible_conversions_are_refused)
{
    EXPECT_SQL("SELECT 100::numeric(3, 1)", "ERROR 22003");
    EXPECT_SQL("SELECT time::int FROM m", "ERROR 42846");
    EXPECT_SQL("SELECT 1::nothing", "ERROR 42704");
    EXPECT_SQL("SELECT '1'::money", "ERROR 0A000");
}

TEST(sql_cast, a_char_above_127_is_an_octal_escape)
{
    EXPECT_SQL("SELECT '\\311'::\"char\", 'é'::\"char\", '\\101'::\"char\"", "\\311|\\303|A");
}
