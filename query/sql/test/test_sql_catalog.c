/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/test/sql_fixture.h"

TEST(sql_catalog, tables_are_found_by_schema_or_database)
{
    EXPECT_SQL("SELECT count(*) FROM d.public.m", "5");
    EXPECT_SQL("SELECT nspname FROM pg_catalog.pg_namespace WHERE oid = 2200", "public");
    EXPECT_SQL("SELECT * FROM other.m", "ERROR 42P01");
}

TEST(sql_catalog, objects_are_named_by_the_reg_types)
{
    EXPECT_SQL("SELECT 'public.m'::regclass, 'pg_namespace'::regclass::oid, 'int8'::regtype, "
               "11::regnamespace",
               "m|2615|bigint|pg_catalog");
    EXPECT_SQL("SELECT 'n'::regclass", "ERROR 42P01");
}

TEST(sql_catalog, objects_that_do_not_exist_are_null_for_the_to_reg_functions)
{
    EXPECT_SQL("SELECT to_regclass('m'), to_regclass('m_pkey'), to_regclass('n'), "
               "to_regtype('hstore'), to_regnamespace('x'), to_regrole('tester'), to_regproc('y')",
               "m|m_pkey|NULL|NULL|NULL|tester|NULL");
    EXPECT_SQL("SELECT 'version'::regproc, 0::regproc", "version|-");
    EXPECT_SQL("SELECT 'sum'::regproc", "ERROR 42725");
    EXPECT_SQL("SELECT * FROM m_pkey", "ERROR 42P01");
}

TEST(sql_catalog, a_missing_table_gets_a_hint)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_OK(create_table(&f.store, "readings"));
    EXPECT_SQL_IN(&f, "SELECT * FROM readngs", "ERROR 42P01");
    EXPECT_STR(f.error.hint, "Did you mean readings?");
    f.settings.database = "defaultdb";
    EXPECT_SQL_IN(&f, "SELECT * FROM readings", "ERROR 42P01");
    EXPECT_STR(f.error.hint, "Did you mean d.readings?");
    EXPECT_SQL_IN(&f, "SELECT 'd.m'::regclass, pg_table_is_visible('d.m'::regclass)", "d.m|f");
    EXPECT_SQL_IN(&f, "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'", "0");
    sql_fixture_close(&f);
}

TEST(sql_catalog, the_session_is_described)
{
    EXPECT_SQL("SELECT current_user, user, current_database(), current_schema, "
               "current_schemas(true), pg_get_userbyid(10), pg_encoding_to_char(6)",
               "tester|tester|d|public|{pg_catalog,public}|tester|UTF8");
    EXPECT_SQL("SELECT datname FROM pg_database ORDER BY 1", "d\ndefaultdb");
    EXPECT_SQL("SELECT current_setting('none', true)", "NULL");
    EXPECT_SQL("SELECT current_setting('none')", "ERROR 42704");
    EXPECT_SQL("SELECT catcode FROM pg_get_keywords() WHERE word = 'select'", "R");
    EXPECT_SQL("SELECT pg_advisory_xact_lock(1)", "ERROR 0A000");
}

TEST(sql_catalog, privileges_need_an_existing_table)
{
    EXPECT_SQL("SELECT has_table_privilege('m', 'select'), has_table_privilege(1, 'select'), "
               "has_column_privilege(user, 'm', 'x', 'select')",
               "t|NULL|t");
    EXPECT_SQL("SELECT has_table_privilege(-9223372036854775807 - 1, 'select')", "NULL");
    EXPECT_SQL("SELECT has_table_privilege('n', 'select')", "ERROR 42P01");
}

TEST(sql_catalog, every_stored_type_has_a_sql_type)
{
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        EXPECT(!value_type_is_valid(type) || sql_stored_type_plain(type, 6).type != SQL_NONE);
    }
}

TEST(sql_catalog, a_table_with_the_name_of_a_system_table_needs_its_schema)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_OK(create_table(&f.store, "pg_am"));
    EXPECT_SQL_IN(&f,
                  "SELECT oid::regclass, pg_table_is_visible(oid) FROM pg_class "
                  "WHERE relname = 'pg_am' ORDER BY oid",
                  "pg_am|t\npublic.pg_am|f");
    sql_fixture_close(&f);
}
