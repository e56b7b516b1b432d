/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"

TEST(keep_text, show_create_makes_the_same_table)
{
    static const char *const tables[] = {REPLACING_TABLE, (HYPERTABLE)};
    for (size_t i = 0; i < SQL_COUNT(tables); i++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        PREPARE(c, tables[i]);
        PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 7d, 5m FOR 90d, 1h FOREVER EXCEPT (v)");
        PREPARE(c, "ALTER TABLE r RENAME v TO \"it's\"");
        char *shown = mem_format("%s", session_run(c, "SHOW CREATE TABLE r"));
        EXPECT_CONTAINS(shown, "keep = 'ROWS FOR 7d, 5m FOR 90d, 1h FOREVER EXCEPT (\"it''s\")'");
        PREPARE(c, "DROP TABLE r");
        PREPARE(c, shown + strlen("r|"));
        EXPECT_RUN(c, "SHOW CREATE TABLE r", shown);
        mem_free(shown);
        session_fixture_close(&f);
    }
}

TEST(keep_text, the_setting_of_a_dump_spares_present_tables)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "ALTER DATABASE d SET default_keep TO 'ROWS FOR 7d, 1h FOREVER'");
    PREPARE(c, REPLACING_TABLE);
    EXPECT_RUN(c, "SELECT relname FROM pg_stat_materialized_views", "r@1h");
    EXPECT_CONTAINS(session_run(c, "SHOW CREATE DATABASE d"),
                    "ALTER DATABASE d KEEP ROWS FOR 7d, 1h FOREVER");
    session_fixture_close(&f);
}
