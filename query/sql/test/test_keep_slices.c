/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"
#include "sql/types/sql_time.h"

#define LEVELS(span)                                                                               \
    ", 1h " span ", 2h " span ", 4h " span ", 8h " span ", 1d " span ", 2d " span ", 4d " span
#define PERIODS "SELECT retention, count(*) FROM pg_stat_materialized_views GROUP BY 1"

/* Besides m, it has tables with 1,040 cutoffs, counting their levels. */
static struct session_client *open_large(struct session_fixture *f)
{
    session_node_open(&f->node);
    session_connect(&f->client, &f->node);
    struct session_client *c = &f->client;
    for (int i = 0; i < 130; i++) {
        char text[256];
        (void)snprintf(text, sizeof text,
                       "CREATE TABLE t%d (ts timestamptz PRIMARY KEY, v int); INSERT INTO t%d "
                       "VALUES ('2023-10-01Z', 1), ('2023-12-10Z', 2), ('2024-01-01Z', 4)",
                       i, i);
        PREPARE(c, text);
    }
    PREPARE(c, "ALTER DATABASE d KEEP ROWS FOR 10d" LEVELS("FOR 50d"));
    f->node.now_ns += 2 * SQL_DAY;
    lead_and_expire(&f->node);
    return c;
}

TEST(keep_slices, a_large_database_gets_longer_periods_and_no_expired_row_back)
{
    struct session_fixture f;
    struct session_client *c = open_large(&f);
    EXPECT_CONTAINS(session_run(c, "ALTER DATABASE d KEEP ROWS FOR 200d, 1h FOREVER"), "ERROR");
    PREPARE(c, "BEGIN; ALTER DATABASE d KEEP ROWS FOREVER" LEVELS("FOREVER"));
    EXPECT_RUN(c, "ROLLBACK; " PERIODS, "ROLLBACK\n50 days|917");
    PREPARE(c, "SET client_min_messages = warning");
    PREPARE(c, "ALTER DATABASE d KEEP ROWS FOREVER" LEVELS("FOREVER"));
    EXPECT_RUN(c, PERIODS, "NULL|917");
    EXPECT_RUN(c, "SELECT sum(v) FROM t0 WHERE ts > '-infinity'", "6");
    EXPECT_RUN(c, "SET read_history = off; SELECT v FROM t0 UNION ALL SELECT v FROM t99",
               "SET\n4\n4");
    session_fixture_close(&f);
}
