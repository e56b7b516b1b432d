/* SPDX-License-Identifier: Apache-2.0 */
/* The ways to run a join: on disk, in stored order, with its keys in the scans, and laterally. */
#include "sql/test/join_fixture.h"

static const char *const kinds[] = {"", "LEFT", "RIGHT", "FULL"};

/* Expects that each kind of join gives the same rows from disk as from memory. */
static void expect_spills(const char *left, const char *right, const char *condition)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(kinds); i++) {
        char query[512];
        (void)snprintf(query, sizeof query,
                       "SELECT * FROM (%s) l (a, k) %s JOIN (%s) r (b, k) ON %s", left, kinds[i],
                       right, condition);
        EXPECT(expect_same_rows(&f, query, query) > 0);
    }
    sql_fixture_close(&f);
}

TEST(joins, inputs_that_do_not_fit_are_joined_in_parts)
{
    expect_spills("SELECT n, nullif(n / 2, 7)::text FROM generate_series(1, 900) n",
                  "SELECT n, nullif(n % 300 * 2, 8)::text FROM generate_series(1, 700) n",
                  "l.k = r.k AND a <> b");
    expect_spills("SELECT n, n FROM generate_series(1, 3) n",
                  "SELECT n, n FROM generate_series(2, 100) n", "l.k = r.k");
}

TEST(joins, one_frequent_key_is_joined_in_pieces)
{
    /* The pairs of a left row lie in the first piece, in the last one, or in none. */
    expect_spills("SELECT n, 1 FROM generate_series(1, 40) n",
                  "SELECT n, 1 FROM generate_series(5, 50) n", "l.k = r.k AND a * 2 = b + 0 * a");
    struct sql_fixture f;
    sql_fixture_open(&f);
    /* Long values make the batches from disk, and so the pieces, short. */
#define WIDE(count)                                                                                \
    "(SELECT n, n / 1000, repeat(chr(65 + n % 9), 20000) FROM generate_series(1, " #count ") n)"
    for (size_t i = 0; i < SQL_COUNT(kinds); i++) {
        char query[512];
        (void)snprintf(
            query, sizeof query,
            "SELECT a, b, left(x, 1), left(y, 1) FROM %s l (a, k, x) %s JOIN %s r (b, k, y) "
            "ON %s a * 3 + b %% 2 = b + a %% 2 + 8",
            WIDE(40), kinds[i], WIDE(30), i % 2 == 0 ? "l.k = r.k AND" : "");
        EXPECT(expect_same_rows(&f, query, query) > 0);
    }
    sql_fixture_close(&f);
}

TEST(joins, a_join_that_exceeds_the_memory_limit_runs)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = 6 * 1024 * 1024;
    const char *query = "SELECT count(*), sum(a) FROM generate_series(1, 100000) a "
                        "JOIN generate_series(2, 200000, 2) b ON a * 100 = b * 100";
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "50000|2500050000");
    f.settings.spill = NULL;
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "ERROR 53200");
    sql_fixture_close(&f);
}

TEST(joins, a_part_that_is_too_large_is_divided_again)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    const char *query = "SELECT count(*), sum(a) FROM generate_series(1, 70000) a "
                        "FULL JOIN generate_series(2, 140000, 2) b ON a = b";
    uint64_t written[2];
    for (size_t i = 0; i < 2; i++) {
        f.settings.work_memory = i == 0 ? 1024 * 1024 : 1;
        f.spill.written = 0;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "105000|2450035000");
        written[i] = f.spill.written;
    }
    EXPECT(written[0] > 0 && written[1] > written[0] * 3 / 2);
    sql_fixture_close(&f);
}

TEST(joins, series_are_joined_on_their_time_in_stored_order)
{
    static const char *const queries[] = {
        "SELECT l.i, r.s FROM m l JOIN m r USING (time, host, rack)",
        "SELECT l.i, r.s FROM m l LEFT JOIN m r ON (l.time, l.rack) = (r.time, r.rack) AND l.host "
        "= r.host AND r.x > 0 "
        "AND l.i + r.x > 90",
        "SELECT l.i, r.s FROM (SELECT * FROM m WHERE i % 5 > 0) l RIGHT JOIN m r USING (host, "
        "rack, "
        "time)",
        "SELECT l.host, l.i, r.i FROM m l JOIN m r ON r.host = 'h' || (l.rack - 7) AND r.rack = 7 "
        "+ l.rack / 9 AND l.time = "
        "r.time",
        "SELECT l.host, l.i, r.i FROM m r JOIN m l ON r.host = nullif('h' || (l.rack - 7), 'h1') "
        "AND (l.time, l.rack) = (r.time, r.rack)",
        "SELECT l.i, r.s FROM (SELECT * FROM m WHERE i % 5 > 0 AND host < 'h2') l FULL JOIN "
        "(SELECT * FROM m WHERE i % 7 > 0 AND host > 'a') r USING (host, rack, time)",
        "SELECT l.i, r.s FROM (SELECT * FROM m WHERE i = 690) l FULL JOIN m r USING (host, rack, "
        "time)",
        "SELECT a.i, b.x, c.s FROM m a JOIN m b USING (host, rack, time) JOIN m c USING (host, "
        "rack, time) "
        "WHERE b.x < 9",
    };
    struct sql_fixture f;
    open_with_series(&f, 700);
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        EXPECT(expect_same_rows(&f, queries[i], queries[i]) == 0);
        const char *plan = plan_of(&f, queries[i]);
        EXPECT_CONTAINS(plan, "Merge ");
        EXPECT(strstr(plan, "Sort") == NULL && strstr(plan, "Hash") == NULL);
    }
    EXPECT_CONTAINS(plan_of(&f, "SELECT * FROM m l JOIN m r USING (rack, time)"), "Hash Join");
    EXPECT_SQL_IN(&f,
                  "SELECT l.i, r.i FROM (SELECT * FROM m WHERE x = 2.5) l FULL JOIN m r "
                  "USING (host, rack, time) ORDER BY l.host, l.rack, l.time LIMIT 1",
                  "2|2");
    sql_fixture_close(&f);
}

TEST(joins, the_keys_of_a_small_input_select_series_and_ranges)
{
    static const char *const cases[][2] = {
        {"SELECT i FROM (VALUES ('h1')) v (host) JOIN m USING (host)", "Scan on m  (rows=100 "},
        {"SELECT i FROM m JOIN (SELECT host FROM m GROUP BY 1 HAVING max(i) = 30) g USING (host)",
         "Scan on m  (rows=2 loops=1)\n        Tags from the join"},
        {"SELECT i FROM m JOIN (VALUES (to_timestamp(2)), (NULL), (to_timestamp(3))) v (time) "
         "USING (time)",
         "Scan on m  (rows=2 loops=1)\n        Ranges from the join"},
        {"SELECT i FROM m JOIN (VALUES (1.5::float8), (1.75), ('NaN'), (NULL)) v (x) USING (x)",
         "Scan on m  (rows=1 loops=1)\n        Ranges from the join"},
        {"SELECT v.i, m.i FROM (VALUES (-5), (0)) v (i) ASOF JOIN m USING (i)",
         "(rows=3 loops=1)\n              Ranges"},
        {"SELECT r.i FROM m l JOIN m r USING (host, rack, time) JOIN (VALUES ('a')) v (h) ON h = "
         "r.host",
         "Merge Join  (rows=3 "},
    };
    struct sql_fixture f;
    open_with_series(&f, 100);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        (void)expect_same_rows(&f, cases[i][0], cases[i][0]);
        EXPECT_CONTAINS(plan_of(&f, cases[i][0]), cases[i][1]);
    }
    sql_fixture_close(&f);
}

TEST(joins, a_lateral_input_runs_once_for_each_distinct_argument)
{
    struct sql_fixture f;
    open_with_series(&f, 400);
    const char *query =
        "SELECT i, n FROM m LEFT JOIN LATERAL generate_series(1, i % 4) n ON n <> x";
    EXPECT_CONTAINS(plan_of(&f, query), "loops=401)");
    (void)expect_same_rows(
        &f, query, "SELECT i, n FROM m LEFT JOIN generate_series(1, 3) n ON n <= i % 4 AND n <> x");
    EXPECT_CONTAINS(plan_of(&f, "SELECT * FROM m, LATERAL (SELECT rack + 1) l"),
                    "(rows=4 loops=4)");
    EXPECT_SQL_IN(&f, "SELECT count(DISTINCT r) FROM m, LATERAL (SELECT rack + random()) l (r)",
                  "1205");
    EXPECT_SQL_IN(
        &f, "SELECT t FROM (VALUES (1.0), (1.00), (1.0)) v (n), LATERAL (SELECT n::text) l (t)",
        "1.0\n1.00\n1.0");
    EXPECT_SQL_IN(
        &f, "SELECT t FROM (VALUES (0::float8), ('-0')) v (n), LATERAL (SELECT n::text) l (t)",
        "0\n-0");
    EXPECT_SQL_IN(
        &f, "SELECT t FROM (VALUES (ROW(1.0)), (ROW(1.00))) v (n), LATERAL (SELECT n::text) l (t)",
        "(1.0)\n(1.00)");
    sql_fixture_close(&f);
}

TEST(joins, a_lateral_result_need_not_fit_in_memory)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = 1024 * 1024;
    EXPECT_SQL_IN(
        &f, "SELECT count(n) FROM (VALUES (150000), (2), (150000)) v (c), generate_series(1, c) n",
        "300002");
    sql_fixture_close(&f);
}

TEST(joins, what_needs_no_lateral_argument_is_not_repeated)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    const char *query =
        "SELECT count(*) FROM generate_series(1, 300) a (i), generate_series(1, 200) "
        "b (j) JOIN LATERAL (VALUES (a.i)) l (k) ON b.j = l.k";
    EXPECT_SQL_IN(&f, query, "200");
    EXPECT_CONTAINS(plan_of(&f, query), "Function Scan  (rows=200 loops=1)");
    EXPECT_SQL_IN(&f,
                  "SELECT a, k, j FROM generate_series(1, 2) a, LATERAL (VALUES (a)) l (k) "
                  "LEFT JOIN (VALUES (2)) b (j) ON j = k ORDER BY 1",
                  "1|1|NULL\n2|2|2");
    EXPECT_SQL_IN(&f,
                  "SELECT a, k, j FROM generate_series(1, 2) a, (VALUES (2)) b (j) "
                  "LEFT JOIN LATERAL (VALUES (a)) l (k) ON j = k ORDER BY 1",
                  "1|NULL|2\n2|2|2");
    sql_fixture_close(&f);
}

TEST(joins, a_left_join_is_an_anti_join_if_a_null_test_drops_all_its_pairs)
{
#define JOINED "SELECT a.i, b.s FROM m a LEFT JOIN m b ON b.i > a.i WHERE "
    struct sql_fixture f;
    open_with_series(&f, 60);
    expect_rewrite(&f, JOINED "b.i IS NULL", "Anti Join");
    expect_rewrite(&f, JOINED "b.time IS NULL", "Anti Join");
    expect_rewrite(&f, JOINED "b.x IS NULL", "Left Join");
    sql_fixture_close(&f);
#undef JOINED
}

TEST(joins, a_large_input_with_few_keys_selects_the_series_of_the_other)
{
    struct sql_fixture f;
    open_with_series(&f, 8000);
    const char *plan = plan_of(&f, "SELECT count(*) FROM generate_series(1, 18000) a LEFT JOIN m"
                                   " ON host = 'h' || a / 20000 AND i BETWEEN a AND a + 1");
    test_context("%s", plan);
    EXPECT(strstr(plan, "Scan on m  (rows=8000 ") != NULL);
    sql_fixture_close(&f);
}
