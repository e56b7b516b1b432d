/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_text, floats_are_printed_with_the_fewest_digits)
{
    EXPECT_SQL("SELECT 0.1::float8 + 0.2, 1e15::float8, 123456.789::float8, 1e-5::float8, "
               "'-0'::float8, '5e-324'::float8",
               "0.30000000000000004|1e+15|123456.789|1e-05|-0|5e-324");
    EXPECT_SQL("SELECT 0.1::real, 1234567::real, '-inf'::real", "0.1|1.234567e+06|-Infinity");
}

TEST(sql_text, values_are_read)
{
    EXPECT_SQL("SELECT ' -32768 '::int2, 'of'::bool, 'a\\001'::bytea, '\\x0aFF'::bytea",
               "-32768|f|\\x6101|\\x0aff");
    EXPECT_SQL(
        "SELECT '{a, \"b c\",NULL,\"null\",\"\"}'::text[], ROW(1, 'a\"b', NULL), '1 2'::int2vector",
        "{a,\"b c\",NULL,\"null\",\"\"}|(1,\"a\"\"b\",)|1 2");
    EXPECT_SQL("SELECT '\\172'::\"char\", '\\000'::\"char\", '\\18'::\"char\"", "z||\\");
    EXPECT_SQL("SELECT '32768'::int2", "ERROR 22003");
    EXPECT_SQL("SELECT '1x'::float8", "ERROR 22P02");
}

TEST(sql_text, an_array_of_several_dimensions_is_refused_however_it_is_written)
{
    EXPECT_SQL("SELECT '{ { \"x\" , y } }'::text[]", "ERROR 0A000");
    EXPECT_SQL("SELECT '{{\\x}}'::text[]", "ERROR 0A000");
}
