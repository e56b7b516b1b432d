/* SPDX-License-Identifier: Apache-2.0 */
/* What a writer is told about frozen buckets and about rows past the retention. */
#include "sql/test/views_fixture.h"

#define WARNED "\nWARNING 01000"

TEST(frozen_reports, a_delete_warns_if_it_selects_frozen_buckets_of_a_series)
{
    static const char *const cases[][2] = {
        {"DELETE FROM r WHERE k = 'new'", "DELETE 1"},
        {"DELETE FROM r WHERE k = 'none'", "DELETE 0"},
        {"DELETE FROM r WHERE k = 'a' AND ts >= '2023-12-31'", "DELETE 4"},
        {"DELETE FROM r WHERE ts = '2023-12-30'", "DELETE 1"},
        {"DELETE FROM r WHERE '2023-06-01' > ts", "DELETE 0"},
        {"DELETE FROM r WHERE v = 99", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE k = 'old' AND ts < '2023-08-01'", "DELETE 0"},
        {"DELETE FROM r x WHERE upper(x.k) = 'OLD'", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE k IN (SELECT 'old')", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE ts BETWEEN '2023-08-01' AND '2023-08-09'", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE ts::date < '2023-08-01'", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE v = 5 RETURNING k", "a" WARNED},
        {"DELETE FROM r WHERE k = 'a' AND ts < '2023-12-02'", "DELETE 8" WARNED},
        {"DELETE FROM days WHERE k = 'old'", "DELETE 1"},
        {"DELETE FROM r WHERE k = 'old'", "DELETE 0"},
    };
    for (int i = 0; i < 4; i++) {
        struct session_fixture f;
        struct session_client *c =
            views_fixture_open(&f, i < 2 ? REPLACING_TABLE : HYPERTABLE, DAYS);
        PREPARE(c, "INSERT INTO r VALUES ('2023-08-05', 1, 'old'), ('2023-12-20', 1, 'new'), "
                   "('2023-12-20 01:00', 5, 'a')");
        lead(&f.node);
        PREPARE(c, i % 2 == 0 ? "SELECT drop_chunks('r', timestamptz '2023-11-30Z')"
                              : "SELECT add_retention_policy('r', interval '33 days')");
        lead_and_expire(&f.node);
        EXPECT_CASES(c, cases);
        session_fixture_close(&f);
    }
}

TEST(frozen_reports, a_cascade_warns_too)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, HYPERTABLE, DAYS);
    PREPARE(c, "CREATE TABLE p (k text PRIMARY KEY); INSERT INTO p VALUES ('a'), ('b')");
    PREPARE(c, "ALTER TABLE r ADD FOREIGN KEY (k) REFERENCES p ON DELETE CASCADE");
    lead(&f.node);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-12-01Z')");
    EXPECT_RUN(c, "DELETE FROM p WHERE k = 'b'", "DELETE 1");
    EXPECT_RUN(c, "DELETE FROM p WHERE k = 'a'", "DELETE 1" WARNED);
    EXPECT_CONTAINS(c->message, "view \"days\"");
    session_fixture_close(&f);
}

TEST(frozen_reports, a_row_is_reported_as_not_kept_only_if_the_view_does_not_count_it)
{
    static const char *const cases[][2] = {
        {"INSERT INTO r VALUES ('2024-01-02 01:00Z', 10, 'b')", "INSERT 0 1"},
        {"INSERT INTO r VALUES ('2024-01-01 23:00Z', 20, 'b')", "INSERT 0 1" WARNED},
        {"SELECT sum(n) FROM days WHERE k = 'b'", "10"},
    };
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, DAYS);
    PREPARE(c, "ALTER TABLE r SET RETENTIONS 1h");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

/* December is frozen before the 13th. */
static struct session_client *open_half_frozen(struct session_fixture *f, const char *table,
                                               const char *views)
{
    struct session_client *c = views_fixture_open(f, table, views);
    PREPARE(c, "SELECT add_retention_policy('r', interval '20 days')");
    lead_and_expire(&f->node);
    return c;
}

TEST(frozen_reports, a_statement_names_the_month_that_it_cuts_and_the_view_can_delete_it)
{
    /* The warning that names the month comes before the tag. */
    static const char *const cases[][2] = {
        {"TRUNCATE r", "WARNING 01000\nTRUNCATE TABLE" WARNED},
        {"DELETE FROM r", "WARNING 01000\nDELETE 76" WARNED},
        {"DELETE FROM r WHERE k = 'a'", "WARNING 01000\nDELETE 76" WARNED},
        {"DELETE FROM r WHERE ts >= '2023-12-13' AND ts < '2024-01-01'",
         "WARNING 01000\nDELETE 76"},
    };
    for (size_t i = 0; i < 2 * SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c =
            open_half_frozen(&f, i % 2 == 0 ? REPLACING_TABLE : HYPERTABLE, MONTHS);
        EXPECT_RUN(c, cases[i / 2][0], cases[i / 2][1]);
        if (i / 2 == SQL_COUNT(cases) - 1) {
            EXPECT_CONTAINS(c->message, "2023-12-01 00:00:00+00 of \"months\" is now incomplete");
        }
        EXPECT_RUN(c, "DELETE FROM months WHERE b = '2023-12-01'", "DELETE 1");
        EXPECT_RUN(c, "SELECT max(b) FROM months", "2023-11-01 00:00:00+00");
        session_fixture_close(&f);
    }
}

TEST(frozen_reports, a_delete_that_leaves_a_month_exact_does_not_name_it)
{
    static const char *const cases[][2] = {
        {"INSERT INTO r VALUES ('2023-12-20', 1, 'new')", "INSERT 0 1"},
        {"DELETE FROM r WHERE k = 'new'", "DELETE 1"},
        {"DELETE FROM r WHERE ts = '2023-12-13'", "DELETE 1"},
        {"DELETE FROM r WHERE ts >= '2023-12-31'", "DELETE 4"},
    };
    struct session_fixture f;
    struct session_client *c = open_half_frozen(&f, HYPERTABLE, MONTHS);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(frozen_reports, the_cut_month_of_a_stacked_view_is_removed_from_the_view_beneath_it)
{
    struct session_fixture f;
    struct session_client *c =
        open_half_frozen(&f, HYPERTABLE,
                         DAYS "; CREATE MATERIALIZED VIEW x AS SELECT time_bucket('1 month', b) b, "
                              "sum(n) n FROM days GROUP BY 1");
    PREPARE(c, "BEGIN; TRUNCATE r");
    EXPECT_CONTAINS(c->message, "of \"x\" is now incomplete");
    EXPECT_CONTAINS(c->message, "DELETE on \"days\"");
    PREPARE(c, "COMMIT");
    PREPARE(c, "DELETE FROM days WHERE b >= '2023-12-01'");
    EXPECT_RUN(c, "SELECT max(b) FROM x", "2023-11-01 00:00:00+00");
    session_fixture_close(&f);
}
