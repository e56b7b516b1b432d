/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_optimizer, conditions_stay_above_what_they_would_change)
{
    EXPECT_SQL("SELECT i FROM (SELECT i FROM m ORDER BY i LIMIT 2) v WHERE i > 1", "2");
    EXPECT_SQL(
        "SELECT i FROM (SELECT DISTINCT ON (host) i FROM m ORDER BY host, time) v WHERE i > 1",
        "10");
    EXPECT_SQL("SELECT n FROM (SELECT count(*) n FROM m) v WHERE false", "");
    EXPECT_SQL(
        "SELECT n FROM (SELECT host, count(*) n FROM m GROUP BY 1) v WHERE host = 'b' AND n > 1",
        "2");
}

TEST(sql_optimizer, a_moved_condition_still_reads_varchar_as_text)
{
    EXPECT_SQL("WITH v AS (SELECT 1 n, 'a'::varchar s) SELECT n FROM (SELECT n, s FROM v) w"
               " WHERE ((n, s) IN (SELECT n, s FROM v)) IS TRUE",
               "1");
}
