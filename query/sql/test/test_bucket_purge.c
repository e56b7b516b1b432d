/* SPDX-License-Identifier: Apache-2.0 */
/* Which conditions make a DELETE a purge (rule R14). */
#include "sql/test/views_fixture.h"

#define TOTAL(view) "SELECT sum(n) FROM " view
#define NOTICED "NOTICE 00000\n"
#define WARNED "\nWARNING 01000"

static struct session_client *open_days(struct session_fixture *f, const char *table)
{
    return views_fixture_open(f, table,
                              DAYS "; ALTER MATERIALIZED VIEW days SET (start_offset = '1 month')");
}

TEST(bucket_purge, r14_a_purge_is_known_by_its_effect)
{
    static const char *const cases[][2] = {
        {"DELETE FROM r WHERE ts::date < date '2023-07-12' - 1", NOTICED "DELETE 40"},
        {"DELETE FROM r WHERE ts::date < date '2023-07-12' - 1", "DELETE 0"},
        {"DELETE FROM r WHERE date_trunc('day', ts) < '2023-07-13'", NOTICED "DELETE 8"},
        {"DELETE FROM r x WHERE time_bucket('1 day', x.ts) <= '2023-07-13'", NOTICED "DELETE 4"},
        {"DELETE FROM r WHERE ts < '2023-07-15 09:00' AND ts >= '2023-07-14'", NOTICED "DELETE 6"},
        {"DELETE FROM r WHERE ts BETWEEN '2023-07-15 09:00' AND '2023-07-16'", NOTICED "DELETE 3"},
        {"DELETE FROM r WHERE ts < clock_timestamp() - (clock_timestamp() - timestamptz "
         "'2023-07-20 01:00')",
         NOTICED "DELETE 16"},
        {"DELETE FROM r WHERE ts < clock_timestamp() - (clock_timestamp() - timestamptz "
         "'2023-07-20 07:00') "
         "RETURNING v",
         NOTICED "1"},
        {TOTAL("days") "; SELECT count(*) FROM r", "736\n658"},
        /* These leave older rows, or read more than the time. */
        {"DELETE FROM r WHERE ts::date = '2023-08-01'", "DELETE 4" WARNED},
        {"DELETE FROM r WHERE ts >= '2023-08-03' AND ts < '2023-08-04'", "DELETE 4" WARNED},
        {"DELETE FROM r WHERE v = 2 AND ts < clock_timestamp()", "DELETE 0" WARNED},
        {TOTAL("days"), "728"},
    };
    for (int i = 0; i < 4; i++) {
        struct session_fixture f;
        struct session_client *c = open_days(&f, i < 2 ? REPLACING_TABLE : HYPERTABLE);
        if (i % 2 == 1) {
            EXPECT_OK(set_setting(&f.node.store, "xact_logged_delete_rows", "0"));
        }
        EXPECT_CASES(c, cases);
        session_fixture_close(&f);
    }
}

TEST(bucket_purge, the_view_follows_a_delete_of_one_time_even_of_the_oldest)
{
    struct session_fixture f;
    struct session_client *c = open_days(&f, HYPERTABLE);
    EXPECT_RUN(c, "DELETE FROM r WHERE ts = '2023-07-01'", "DELETE 1" WARNED);
    EXPECT_RUN(c, TOTAL("days"), "735");
    session_fixture_close(&f);
}

TEST(bucket_purge, a_purge_by_the_clock_keeps_the_parameters_of_its_statement)
{
    struct session_fixture f;
    struct session_client *c = open_days(&f, HYPERTABLE);
    PREPARE(c, "PREPARE p AS DELETE FROM r WHERE ts < clock_timestamp() - (clock_timestamp() - "
               "$1::timestamptz) RETURNING v + $2");
    EXPECT_RUN(c, "EXECUTE p('2023-07-01 01:00', 1)", NOTICED "2");
    EXPECT_RUN(c, "EXECUTE p('2023-07-01 07:00', 2)", NOTICED "3");
    EXPECT_RUN(c, TOTAL("days"), "736");
    session_fixture_close(&f);
}
