/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_describe, the_options_of_a_time_series_table_show_what_its_columns_do_not)
{
    EXPECT_SQL("SELECT o.* FROM pg_class, pg_options_to_table(reloptions) o "
               "WHERE relname = 'm' AND option_name <> 'byte_limits'",
               "kind|replacing\ntime|time\ntime_precision|3\nprimary_tags|host, rack\ntags|up\n"
               "nullable_tags|rack\ntags_last|true");
}

TEST(sql_describe, a_text_that_is_not_the_tables_own_is_not_bound)
{
    EXPECT_SQL("SELECT pg_get_expr('(SELECT * FROM nothing)', 'm'::regclass), "
               "pg_get_expr('1', 0)",
               "( SELECT *\n   FROM nothing)|NULL");
}

TEST(sql_describe, the_schema_has_the_rights_and_the_comment_that_pg_dump_expects)
{
    EXPECT_SQL("SELECT nspacl, acldefault('n', nspowner), obj_description(oid) FROM pg_namespace "
               "WHERE oid = 2200",
               "{tester=UC/tester,=U/tester}|{tester=UC/tester}|standard public schema");
}

TEST(sql_describe, a_name_has_subscripts_from_zero)
{
    EXPECT_SQL("SELECT typname[0], typname[4], typname[5], pg_typeof(typname[0]) FROM pg_type "
               "WHERE oid = 1007",
               "_|4||\"char\"");
}
