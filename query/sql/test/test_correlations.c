/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

static const char *const unnested[][2] = {
    {"SELECT i FROM m a WHERE EXISTS (SELECT FROM m WHERE x = a.i LIMIT 1)", "Semi Join"},
    {"SELECT i FROM m a WHERE EXISTS (SELECT FROM m WHERE s = a.s AND i > a.i + 9)", "Semi Join"},
    {"SELECT i FROM m a WHERE i < 9 AND EXISTS (SELECT FROM m WHERE s = a.s AND x > 79)", "Semi"},
    {"SELECT i FROM m a WHERE NOT EXISTS (SELECT FROM m WHERE b = a.b AND i > a.i)", "Anti Join"},
    {"SELECT i FROM m a WHERE (i, s) IN (SELECT i + 13, s FROM m)", "Semi Join"},
    {"SELECT i FROM m a WHERE x IN (SELECT i FROM m)", "Semi Join"},
    {"SELECT i FROM m a WHERE x NOT IN (SELECT x FROM m WHERE i = a.i + 1)", "Anti Join"},
    {"SELECT i FROM m a WHERE x >= ALL (SELECT x FROM m WHERE s = a.s)", "Anti Join"},
    {"SELECT i, EXISTS (SELECT FROM m WHERE x = a.i AND s <> a.s) FROM m a", "Mark Join"},
    {"SELECT i, (SELECT count(*) + a.i FROM m WHERE x = a.i) FROM m a", "Left Join"},
    {"SELECT i FROM m a WHERE x > (SELECT avg(x) FROM m WHERE s = a.s)", "Hash Join"},
    {"SELECT i, (SELECT s FROM m WHERE i = a.x AND host = 'h1') FROM m a", "Left Join"},
    {"SELECT i, (SELECT i FROM m WHERE x = a.x ORDER BY i DESC LIMIT 1) FROM m a", "Distinct"},
};

TEST(correlations, a_subquery_becomes_a_join_with_the_same_rows_also_on_disk)
{
    struct sql_fixture f;
    struct buf want = {0};
    struct buf got = {0};
    open_with_series(&f, 150);
    for (size_t i = 0; i < SQL_COUNT(unnested); i++) {
        const char *query = unnested[i][0];
        test_context("%s", query);
        f.settings.rewrites_off = true;
        digest_rows(&f, query, &want);
        f.settings.rewrites_off = false;
        digest_rows(&f, query, &got);
        EXPECT_STR((const char *)got.data, (const char *)want.data);
        EXPECT(expect_same_rows(&f, query, query) > 0);
        EXPECT_CONTAINS(plan_of(&f, query), unnested[i][1]);
        EXPECT(strstr(plan_of(&f, query), "Subquery") == NULL);
    }
    buf_deinit(&want);
    buf_deinit(&got);
    sql_fixture_close(&f);
}

TEST(correlations, a_tested_row_finds_its_partner_in_any_piece_of_a_large_key)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.work_memory = 1;
    EXPECT_STR(sql_fixture_run(
                   &f, bytes_str("SELECT count(*) FILTER (WHERE e), count(*) FROM (SELECT EXISTS"
                                 " (SELECT FROM generate_series(1, 1100) b WHERE b * 0 = a * 0"
                                 " AND b > a) e FROM generate_series(1, 1200) a) q")),
               "1099|1200");
    sql_fixture_close(&f);
}

TEST(correlations, few_outer_rows_use_the_tags_of_a_large_table)
{
    struct sql_fixture f;
    open_with_series(&f, 1000);
    EXPECT_CONTAINS(
        plan_of(&f, "SELECT (SELECT max(x) FROM m WHERE host = h) FROM (VALUES ('h1')) v (h)"),
        "Tag index: (host = $outer1)");
    sql_fixture_close(&f);
}

#define TABLES                                                                                     \
    "WITH a (k, d) AS (VALUES (1, 1), (2, 0)), b (k, d) AS (VALUES (1, 5), (3, 0), (3, 0)) "       \
    "SELECT "

TEST(correlations, rows_that_nobody_asks_for_raise_no_error)
{
    EXPECT_SQL(TABLES "(SELECT d FROM b WHERE k = a.k) FROM a", "5\nNULL");
    EXPECT_SQL(TABLES "(SELECT sum(10 / d) FROM b WHERE k = a.k) FROM a", "2\nNULL");
    EXPECT_SQL(TABLES "(SELECT 10 / sum(d) FROM b WHERE k = a.k) FROM a", "2\nNULL");
    EXPECT_SQL(TABLES "k FROM a WHERE EXISTS (SELECT FROM b WHERE k = a.k AND 10 / d > 0)", "1");
    EXPECT_SQL(TABLES "CASE WHEN d = 0 THEN 0 ELSE (SELECT d FROM b WHERE k = a.k + 1) END FROM a",
               "NULL\n0");
}

TEST(correlations, a_subquery_still_guards_the_conditions_after_it)
{
    EXPECT_SQL(TABLES "k FROM a WHERE EXISTS (SELECT FROM b WHERE k = a.k) AND 1 / d > 0", "1");
    EXPECT_SQL(TABLES "k FROM a WHERE (SELECT max(d) FROM b WHERE k = a.k) > 0 AND 1 / d > 0", "1");
    EXPECT_SQL(TABLES "k FROM (SELECT * FROM a WHERE EXISTS (SELECT FROM b WHERE k = a.k)) v"
                      " WHERE 1 / d > 0",
               "1");
}

TEST(correlations, a_second_row_of_a_value_is_an_error)
{
    EXPECT_SQL(TABLES "(SELECT d FROM b WHERE k = a.k + 1) FROM a", "ERROR 21000");
}

TEST(correlations, a_volatile_subquery_and_sorted_outer_rows_stay)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_CONTAINS(plan_of(&f, "SELECT (SELECT sum(random()) FROM m WHERE i = a.i) FROM m a"),
                    "Subquery");
    EXPECT_CONTAINS(plan_of(&f, "SELECT (SELECT sum(x) FROM m WHERE i = a.i)"
                                " FROM (SELECT i FROM m ORDER BY x) a"),
                    "Subquery");
    sql_fixture_close(&f);
}

static const char *interrupt_later(void *calls)
{
    return ++*(int *)calls > 500 ? "canceling statement due to user request" : NULL;
}

/* No pair matches, so the join has no output for a hundred million pairs. */
TEST(correlations, a_semi_join_without_output_notices_a_cancel)
{
    struct sql_fixture f;
    int calls = 0;
    sql_fixture_open(&f);
    f.settings.session = &calls;
    f.settings.interrupted = interrupt_later;
    EXPECT_STR(
        sql_fixture_run(&f, bytes_str("SELECT a FROM generate_series(1, 10000) a WHERE EXISTS"
                                      " (SELECT FROM generate_series(1, 10000) b"
                                      " WHERE b * 0 = a * 0 AND a + b < 0)")),
        "ERROR 57014");
    EXPECT(calls < 510);
    sql_fixture_close(&f);
}
