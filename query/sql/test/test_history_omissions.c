/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"

#define POLICY " KEEP ROWS FOR 30d, 1d FOREVER"
#define OMITS "SELECT omits FROM pg_stat_materialized_views WHERE source = 'p'"
#define POWER                                                                                      \
    "CREATE TABLE p (ts timestamptz, meter text, watts float8, cost numeric, price numeric(9, "    \
    "2)) WITH (tsdb.hypertable)"

TEST(history_omissions, keep_and_the_catalog_name_mixed_devices)
{
    static const char *const orders[][2] = {{POWER, "ALTER TABLE p" POLICY},
                                            {POWER, "ALTER DATABASE d" POLICY},
                                            {"ALTER DATABASE d" POLICY, POWER}};
    for (size_t i = 0; i < SQL_COUNT(orders); i++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        PREPARE(c, "SET client_min_messages = warning");
        PREPARE(c, orders[i][0]);
        EXPECT_CONTAINS(session_run(c, orders[i][1]), "WARNING 01000\n");
        EXPECT_CONTAINS(c->message, "the history of \"p\" omits groups by \"meter\", because");
        EXPECT_RUN(c, OMITS, "groups by \"meter\"");
        session_fixture_close(&f);
    }
}

TEST(history_omissions, a_change_of_the_table_warns_only_of_new_ones)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE p RENAME cost TO fee", "ALTER TABLE"},
        {"ALTER TABLE p SET (tsdb.segmentby = 'meter')", "ALTER TABLE"},
        {"ALTER TABLE p ALTER fee TYPE float8", "ALTER TABLE"},
        {OMITS, "NULL"},
        {"ALTER TABLE p ADD took interval", "WARNING 01000\nALTER TABLE"},
        {"ALTER TABLE p" POLICY " EXCEPT (took)", "WARNING 01000\nALTER TABLE"},
        {OMITS, "all aggregates of \"took\""},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "SET client_min_messages = warning; " POWER "; ALTER TABLE p" POLICY);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
