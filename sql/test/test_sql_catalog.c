/* SPDX-License-Identifier: Apache-2.0 */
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
