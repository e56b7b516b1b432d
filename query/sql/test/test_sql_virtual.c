/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "sql/catalog/sql_virtual.h"
#include "sql/test/sql_fixture.h"

TEST(sql_virtual, every_table_can_be_read_and_only_the_empty_ones_have_no_rows)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    const struct sql_virtual_table *v = NULL;
    for (size_t i = 0; (v = sql_virtual_table_at(i)) != NULL; i++) {
        char text[200];
        (void)snprintf(text, sizeof text, "SELECT * FROM %s.%s", sql_virtual_schema(v), v->name);
        const char *rows = sql_fixture_run(&f, bytes_str(text));
        if (strstr(f.error.message, "figures of the node") != NULL) {
            continue;
        }
        EXPECT_STR(f.error.message, "");
        /* The fixture has no session, and only a replacing table. */
        bool is_empty =
            v->fill == NULL || strcmp(v->name, "pg_matviews") == 0 ||
            strcmp(v->name, "pg_stat_materialized_views") == 0 ||
            strstr("pg_settings pg_stat_activity sys_stat_activity pg_stat_ssl pg_stat_undo "
                   "pg_replication_slots pg_locks pg_attrdef pg_rewrite pg_sequences "
                   "pg_stat_all_indexes pg_stat_user_indexes check_constraints "
                   "pg_stat_cluster_activity pg_stat_cluster_statements tidemark_write_account "
                   "referential_constraints view_table_usage view_column_usage pg_db_role_setting",
                   v->name) != NULL;
        EXPECT_STR(rows[0] == 0 ? v->name : "", is_empty ? v->name : "");
    }
    sql_fixture_close(&f);
}

TEST(sql_virtual, oids_are_unique_and_references_resolve)
{
    EXPECT_SQL("SELECT oid FROM (SELECT oid FROM pg_class UNION ALL SELECT oid FROM pg_type "
               "UNION ALL SELECT oid FROM pg_proc UNION ALL SELECT oid FROM pg_constraint "
               "UNION ALL SELECT oid FROM pg_cast UNION ALL SELECT oid FROM pg_database) o "
               "GROUP BY oid HAVING count(*) > 1",
               "");
    EXPECT_SQL("SELECT attname FROM pg_attribute a LEFT JOIN pg_type t ON t.oid = atttypid "
               "LEFT JOIN pg_class c ON c.oid = attrelid WHERE t.oid IS NULL OR c.oid IS NULL",
               "");
}

TEST(sql_virtual, a_row_has_the_defaults_of_the_columns_that_it_does_not_set)
{
    EXPECT_SQL("SELECT collname, collprovider, collcollate, collencoding FROM pg_collation",
               "default|d|NULL|-1\nC|c|C|-1\nPOSIX|c|POSIX|-1");
}

TEST(sql_virtual, information_schema_needs_its_name)
{
    EXPECT_SQL("SELECT table_catalog, table_type FROM information_schema.tables "
               "WHERE table_schema = 'public'",
               "d|BASE TABLE");
    EXPECT_SQL("SELECT * FROM tables", "ERROR 42P01");
}

TEST(sql_virtual, time_zones_are_listed_as_of_now)
{
    EXPECT_SQL("SELECT * FROM pg_timezone_names WHERE name IN ('UTC', 'Australia/Sydney', "
               "'Asia/Kathmandu', 'America/New_York') ORDER BY 1",
               "America/New_York|EST|-05:00:00|f\nAsia/Kathmandu|+0545|05:45:00|f\n"
               "Australia/Sydney|AEDT|11:00:00|t\nUTC|UTC|00:00:00|f");
}

TEST(sql_virtual, tableoid_is_found_only_by_its_name)
{
    EXPECT_SQL("SELECT tableoid::regclass, *, a FROM pg_am a WHERE oid = 403",
               "pg_am|403|btree|-|i|(403,btree,-,i)");
    EXPECT_SQL("SELECT pg_am.tableoid, l.tableoid FROM pg_am LEFT JOIN pg_language l USING (oid) "
               "WHERE oid = 403",
               "2601|NULL");
    EXPECT_SQL("SELECT count(*) FROM pg_language NATURAL JOIN pg_user", "1");
    EXPECT_SQL("WITH a AS (TABLE pg_am) SELECT tableoid FROM a", "ERROR 42703");
}
