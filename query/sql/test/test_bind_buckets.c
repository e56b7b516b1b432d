/* SPDX-License-Identifier: Apache-2.0 */
/* What a DELETE on a materialized view selects among the stored buckets. */
#include "sql/test/access_fixture.h"
#include "sql/test/views_fixture.h"

#define TAGGED                                                                                     \
    "CREATE TABLE r (ts timestamptz NOT NULL, v int8) TAGS (k text NOT NULL, plan text) PRIMARY "  \
    "TAGS (k)"
#define CUSTOMERS                                                                                  \
    "INSERT INTO r SELECT ts, v, c, 'free' FROM r, unnest('{b,c}'::text[]) c; UPDATE r SET plan "  \
    "= '1' WHERE k = 'a'"
#define VIEW(name) "CREATE MATERIALIZED VIEW " name " AS SELECT "
#define DAY "time_bucket('1 day', ts) b, "
#define OLD " AND b < '2023-08-01Z'"
#define SHOW_ALL "UPDATE r SET plan = '1'"
#define JULY "SELECT sum(n) FROM h WHERE true" OLD

/* The series a, b and c have 124 rows each in July, which is frozen. Only a has the plan '1'. */
static struct session_client *open_plans(struct session_fixture *f, const char *views)
{
    test_context("%s", views);
    struct session_client *c = views_fixture_open(f, TAGGED, CUSTOMERS);
    PREPARE(c, views);
    lead(&f->node);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-08-01Z')");
    if (strstr(views, "FROM low") != NULL) {
        lead(&f->node);
        PREPARE(c, "SELECT drop_chunks('low', timestamptz '2023-08-01Z')");
    }
    return c;
}

TEST(bind_buckets, delete_reaches_the_selected_series_whatever_the_view_shows)
{
    static const char *const cases[] = {
        (VIEW("h") DAY "k, sum(v) n FROM r WHERE plan = '1' GROUP BY 1, 2"),
        (VIEW("h") DAY "sum(v) n FROM r WHERE plan = '1' GROUP BY 1"),
        (VIEW("h") DAY "k, sum(v) n FROM r GROUP BY 1, 2, plan HAVING plan = '1' AND sum(v) > 0"),
        (VIEW("h") DAY
         "k, sum(v) n, rank() OVER (ORDER BY k) FROM r WHERE plan = '1' GROUP BY 1, 2"),
        (VIEW("low") DAY "plan, sum(v) n FROM r GROUP BY 1, 2; " VIEW(
            "h") "time_bucket('1 month', b) b, sum(n) n FROM low WHERE plan = '1' GROUP BY 1"),
        (VIEW("h") DAY "k, sum(v * v) n FROM r WHERE plan = '1' AND v > 0 GROUP BY 1, 2"),
        (VIEW("low") DAY "v, count(*) n FROM r WHERE plan = '1' GROUP BY 1, 2; " VIEW(
            "h") "time_bucket('1 month', b) b, sum(n) n FROM low WHERE v = 1 GROUP BY 1"),
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c = open_plans(&f, cases[i]);
        EXPECT_RUN(c, "DELETE FROM h WHERE k = 'a'", "ERROR 55000");
        EXPECT_RUN(c, "DELETE FROM h WHERE k = 'b' AND n IS NULL", "ERROR 0A000");
        EXPECT_RUN(c, "DELETE FROM h WHERE k = 'b'", "DELETE 0");
        EXPECT_RUN(c, "DELETE FROM h WHERE plan = '1' AND k = 'c'", "DELETE 0");
        EXPECT_RUN(c, "DELETE FROM h WHERE false", "DELETE 0");
        EXPECT_RUN(c, JULY, "124");
        PREPARE(c, SHOW_ALL);
        EXPECT_RUN(c, JULY, "248");
        EXPECT_RUN(c, "SELECT sum(n) FROM h WHERE b >= '2023-08-01Z'", "1836");
        PREPARE(c, "DELETE FROM h WHERE k = 'a'" OLD);
        EXPECT_RUN(c, JULY, "124");
        session_fixture_close(&f);
    }
}

TEST(bind_buckets, deleted_times_and_groups_do_not_return_with_a_change_of_tags)
{
    struct session_fixture f;
    struct session_client *c =
        open_plans(&f, VIEW("h") DAY "count(*) n FROM r WHERE plan = '1' GROUP BY 1, v");
    EXPECT_RUN(c, "WITH h AS (SELECT 1) DELETE FROM h WHERE h.b < '2023-07-02Z'", "DELETE 1");
    EXPECT_RUN(c, "DELETE FROM h WHERE v = 2", "DELETE 0");
    EXPECT_RUN(c, "DELETE FROM h WHERE v = 1", "ERROR 55000");
    EXPECT_RUN(c, "DELETE FROM h WHERE v = 1 AND k = 'b'", "DELETE 0");
    PREPARE(c, SHOW_ALL);
    EXPECT_RUN(c, JULY, "240");
    EXPECT_RUN(c, "SELECT sum(n) FROM h WHERE b >= '2023-08-01Z'", "1836");
    session_fixture_close(&f);
}

TEST(bind_buckets, a_subquery_selects_only_its_series)
{
    struct session_fixture f;
    struct session_client *c = open_plans(&f, VIEW_OF("h", "'1 day', ts"));
    PREPARE(c, "CREATE TABLE gone AS SELECT 'b' AS who");
    EXPECT_RUN(c, "DELETE FROM h WHERE k IN (SELECT who FROM gone)" OLD, "DELETE 31");
    EXPECT_RUN(c, JULY, "248");
    EXPECT_RUN(c, "DELETE FROM h WHERE EXISTS (SELECT FROM gone WHERE who = k)" OLD, "DELETE 0");
    EXPECT_RUN(c, JULY, "248");
    session_fixture_close(&f);
}

TEST(bind_buckets, a_subquery_cannot_read_a_tag_that_the_view_lacks)
{
    struct session_fixture f;
    struct session_client *c = open_plans(&f, VIEW("h") DAY "sum(v) n FROM r GROUP BY 1");
    PREPARE(c, "CREATE TABLE gone AS SELECT 'b' AS who");
    EXPECT_RUN(c, "DELETE FROM h WHERE k IN (SELECT k FROM h)" OLD, "ERROR 42703");
    EXPECT_RUN(c, JULY, "372");
    EXPECT_RUN(c, "DELETE FROM h WHERE k IN (SELECT who FROM gone)" OLD, "DELETE 31");
    EXPECT_RUN(c, JULY, "248");
    session_fixture_close(&f);
}

TEST(bind_buckets, a_condition_that_fails_for_a_hidden_series_deletes_the_shown_ones_and_warns)
{
    struct session_fixture f;
    struct session_client *c = open_plans(
        &f, VIEW("h") DAY "plan::int p, sum(v) n FROM r WHERE plan <> 'free' GROUP BY 1, 2");
    EXPECT_RUN(c, "DELETE FROM h WHERE p / 0 = 1" OLD, "ERROR 22012");
    EXPECT_RUN(c, "DELETE FROM h WHERE p = 1" OLD, "WARNING 01000\nDELETE 31");
    PREPARE(c, SHOW_ALL);
    EXPECT_RUN(c, JULY, "248");
    session_fixture_close(&f);
}

TEST(bind_buckets, delete_reaches_the_rest_of_an_expired_month)
{
    struct session_fixture f;
    struct session_client *c =
        open_plans(&f, VIEW_OF("h", "'1 month', ts") "; " VIEW(
                           "years") "time_bucket('1 year', b) b, k, sum(n) n FROM h GROUP BY 1, 2");
    PREPARE(c, "ALTER MATERIALIZED VIEW h SET RETENTIONS 170d");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, "SELECT count(*) FROM h WHERE true" OLD, "0");
    PREPARE(c, "DELETE FROM r WHERE k = 'b'");
    PREPARE(c, "DELETE FROM h WHERE k = 'b'");
    PREPARE(c, "DELETE FROM years WHERE k = 'b'");
    EXPECT_RUN(c, "SELECT k, n FROM years ORDER BY 1", "a|736\nc|736");
    session_fixture_close(&f);
}

TEST(bind_buckets, only_a_reader_of_the_table_reaches_what_the_view_hides)
{
    struct access_fixture f;
    access_fixture_open(&f);
    PREPARE(&f.root,
            VIEW("h") DAY "sum(v) n FROM t WHERE g = 'x' GROUP BY 1; GRANT ALL ON h TO ann");
    PREPARE(&f.root, "INSERT INTO t (ts, k) VALUES (now(), 'a'), (now(), 'b')");
    lead(&f.node);
    PREPARE(&f.root, "SELECT drop_chunks('t', timestamptz '2023-08-01Z')");
    PREPARE(&f.root, "GRANT SELECT ON t TO ann");
    PREPARE(&f.ann, "PREPARE p AS DELETE FROM h WHERE k = $1");
    EXPECT_RUN(&f.ann, "EXECUTE p('a')", "DELETE 0");
    PREPARE(&f.root, "REVOKE SELECT ON t FROM ann");
    EXPECT_RUN(&f.ann, "EXECUTE p('b')", "ERROR 42703");
    EXPECT_RUN(&f.ann, "DELETE FROM h", "WARNING 01000\nDELETE 0");
    PREPARE(&f.root, "UPDATE t SET g = 'x'");
    EXPECT_RUN(&f.root, JULY, "20");
    access_fixture_close(&f);
}
