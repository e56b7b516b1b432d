/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_class, columns_come_before_tags_and_comments_mark_the_tags)
{
    EXPECT_SQL("SELECT attnum, attname, format_type(atttypid, atttypmod), attnotnull, "
               "col_description(attrelid, attnum) FROM pg_attribute "
               "WHERE attrelid = 'm'::regclass AND attname NOT IN ('s', 'host')",
               "1|time|timestamp(3) with time zone|t|NULL\n2|i|bigint|f|NULL\n"
               "3|x|double precision|f|NULL\n4|b|boolean|f|NULL\n7|rack|bigint|t|tag (primary)\n"
               "8|up|boolean|f|tag");
    EXPECT_SQL("SELECT column_name, is_nullable, udt_name, numeric_precision, datetime_precision "
               "FROM information_schema.columns WHERE table_name = 'm' AND ordinal_position < 4",
               "time|NO|timestamptz|NULL|3\ni|YES|int8|64|NULL\nx|YES|float8|53|NULL");
}

TEST(sql_class, the_time_and_the_primary_tags_are_the_primary_key)
{
    EXPECT_SQL("SELECT indexrelid::regclass, indkey, indkey[1], pg_get_indexdef(indexrelid), "
               "pg_get_indexdef(indexrelid, 3, true) FROM pg_index",
               "m_pkey|1 6 7|6|CREATE UNIQUE INDEX m_pkey ON public.m USING btree (\"time\", host, "
               "rack)|rack");
    EXPECT_SQL("SELECT conname, conkey, pg_get_constraintdef(oid), pg_get_constraintdef(conrelid) "
               "FROM pg_constraint",
               "m_pkey|{1,6,7}|PRIMARY KEY (\"time\", host, rack)|NULL");
    EXPECT_SQL("SELECT column_name, ordinal_position FROM information_schema.key_column_usage",
               "time|1\nhost|2\nrack|3");
    EXPECT_SQL("SELECT x, n FROM pg_index, information_schema._pg_expandarray(indkey)",
               "1|1\n6|2\n7|3");
}

TEST(sql_class, the_key_of_a_table_with_a_long_name_has_a_shortened_name)
{
    char name[SQL_LIMIT_NAME_SIZE + 1] = "";
    memset(name, 'z', SQL_LIMIT_NAME_SIZE);
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_OK(raise_cluster_version(&f.store, 2));
    EXPECT_OK(create_table(&f.store, name));
    memcpy(name + SQL_LIMIT_NAME_SIZE - 5, "_pkey", sizeof "_pkey");
    EXPECT_SQL_IN(&f, "SELECT max(conname::text)::regclass FROM pg_constraint", name);
    sql_fixture_close(&f);
}

TEST(sql_class, sizes_count_rows_in_memory_and_in_parts)
{
    static const char figures[] =
        "SELECT n_live_tup, reltuples, pg_relation_size(oid) > 0, "
        "pg_total_relation_size(oid) = pg_table_size(oid) + pg_relation_size('m_pkey'), "
        "pg_database_size('d') = pg_total_relation_size(oid) "
        "FROM pg_stat_user_tables JOIN pg_class ON oid = relid";
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(&f, figures, "5|-1|t|t|t");
    EXPECT_OK(checkpoint(&f.store, NULL));
    EXPECT_OK(put(&f.store, "c 3 -", "1000 1 1 true one"));
    EXPECT_SQL_IN(&f, figures, "6|5|t|t|t");
    EXPECT_SQL_IN(&f, "SELECT pg_database_size('defaultdb')", "0");
    EXPECT_SQL_IN(&f, "SELECT pg_database_size('none')", "ERROR 3D000");
    sql_fixture_close(&f);
}

TEST(sql_class, sizes_are_printed_in_the_units_of_postgresql)
{
    EXPECT_SQL("SELECT pg_size_pretty(10239::int8), pg_size_pretty(10240::int8), "
               "pg_size_pretty(10485247::int8), pg_size_pretty(10485248::int8), "
               "pg_size_pretty(-5e12)",
               "10239 bytes|10 kB|10239 kB|10 MB|-4657 GB");
    EXPECT_SQL("SELECT pg_size_bytes(' 1.5 mb '), pg_size_bytes('7')", "1572864|7");
    EXPECT_SQL("SELECT pg_size_bytes('1 XB')", "ERROR 22023");
}
