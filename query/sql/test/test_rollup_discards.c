/* SPDX-License-Identifier: Apache-2.0 */
/* What RECOMPUTE FROZEN says of the history that it discards. */
#include "sql/test/views_fixture.h"

#define RECOMPUTE(view, from, to)                                                                  \
    "REFRESH MATERIALIZED VIEW " view " RECOMPUTE FROZEN FROM '" from "' TO '" to "'"
#define DROP_ROWS "SELECT drop_chunks('r', timestamptz '2023-11-01Z')"
#define WEEKS                                                                                      \
    "CREATE MATERIALIZED VIEW weeks AS SELECT time_bucket('1 week', b) b, sum(n) n FROM days "     \
    "GROUP BY 1"
#define WARNING "WARNING 01000\n"
#define DONE "REFRESH MATERIALIZED VIEW"

TEST(rollup_discards, buckets_that_vanish_or_shrink_are_counted)
{
    for (int i = 0; i < 2; i++) {
        struct session_fixture f;
        struct session_client *c =
            views_fixture_open(&f, i == 0 ? REPLACING_TABLE : HYPERTABLE, DAYS);
        PREPARE(c, DROP_ROWS);
        PREPARE(c, "INSERT INTO r VALUES ('2023-10-30 01:00', 1, 'a')");
        EXPECT_RUN(c, RECOMPUTE("days", "2023-10-27", "infinity"), WARNING DONE);
        EXPECT_CONTAINS(c->message, "2023-10-27 00:00:00+00 and 2023-11-01 00:00:00+00");
        EXPECT_CONTAINS(c->message, "no rows for 4 of them, and fewer rows than before for 1.");
        EXPECT_CONTAINS(c->message, "ROLLBACK");
        EXPECT_RUN(c, "SELECT sum(n) FROM days", "717");
        EXPECT_RUN(c, RECOMPUTE("days", "2023-10-27", "infinity"), DONE);
        EXPECT_RUN(c, RECOMPUTE("days", "-infinity", "2023-07-02"), WARNING DONE);
        session_fixture_close(&f);
    }
}

TEST(rollup_discards, a_stacked_view_is_named_if_it_follows)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, HYPERTABLE, DAYS "; " WEEKS);
    PREPARE(c, DROP_ROWS);
    lead(&f.node);
    PREPARE(c, "BEGIN");
    EXPECT_RUN(c, RECOMPUTE("days", "2023-08-01", "2023-08-10"), WARNING WARNING DONE);
    EXPECT_CONTAINS(c->message, "\"weeks\" is stacked on \"days\"");
    EXPECT_RUN(c, "ROLLBACK; SELECT sum(n) FROM weeks", "ROLLBACK\n736");
    PREPARE(c, "SELECT drop_chunks('days', timestamptz '2023-07-10Z')");
    EXPECT_RUN(c, RECOMPUTE("weeks", "2023-07-10", "2023-09-01"), DONE);
    EXPECT_RUN(c, RECOMPUTE("weeks", "2023-07-03", "2023-09-01"), WARNING DONE);
    session_fixture_close(&f);
}

TEST(rollup_discards, a_complete_correction_gives_no_warning_also_at_other_hours_of_its_day)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, HYPERTABLE, VIEW_OF("local", "'1 day', ts, 'Europe/Berlin'"));
    PREPARE(c, DROP_ROWS);
    PREPARE(c, "BEGIN; INSERT INTO r SELECT t, 2, 'a' FROM "
               "generate_series(timestamptz '2023-08-04 08:00Z', '2023-08-04 11:00Z', '1 hour') t");
    EXPECT_RUN(c, RECOMPUTE("local", "2023-08-03", "2023-08-05"), DONE);
    PREPARE(c, "COMMIT");
    EXPECT_RUN(c, "SELECT sum(n) FROM local", "740");
    session_fixture_close(&f);
}
