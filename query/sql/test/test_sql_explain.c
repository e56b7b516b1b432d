/* SPDX-License-Identifier: Apache-2.0 */
/* Checks through EXPLAIN what the planner leaves to the scans. */
#include "sql/test/sql_fixture.h"

static void expect_plan(const char *text, const char *want)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_STR(sql_fixture_run(&f, bytes_str(text)), want);
    sql_fixture_close(&f);
}

TEST(sql_explain, conditions_are_divided_between_the_scan_and_a_filter)
{
    expect_plan("EXPLAIN SELECT i FROM m WHERE time >= $1 AND host IN ('a', 'b') AND rack <> 2"
                " AND x > 1 AND NOT b AND i + 1 > x",
                "Filter\n"
                "  Condition: ((i + 1)::double precision > x)\n"
                "  ->  Scan on m\n"
                "        Time range: (time >= $1)\n"
                "        Tag index: (host = ANY ARRAY['a', 'b'])\n"
                "        Series filter: (host = ANY ARRAY['a', 'b']) AND (rack <> 2)\n"
                "        Column filter: (x > 1) AND (NOT b)");
}

TEST(sql_explain, the_newest_buckets_need_no_sort)
{
    expect_plan("EXPLAIN SELECT time_bucket('1 min', time), max(x) FROM m GROUP BY 1"
                " ORDER BY 1 DESC LIMIT 5",
                "Limit\n"
                "  Limit: 5\n"
                "  ->  Aggregate\n"
                "        Keys: time_bucket('00:01:00', time)\n"
                "        Input ordered by: time_bucket('00:01:00', time)\n"
                "        Functions: max(x)\n"
                "        ->  Scan on m\n"
                "              Partial aggregates: max(x)\n"
                "              By time: time_bucket('00:01:00', time)\n"
                "              Order: time DESC\n"
                "              Rows expected: 5");
}

TEST(sql_explain, a_window_by_tag_and_time_needs_no_sort)
{
    expect_plan("EXPLAIN SELECT lag(x) OVER (PARTITION BY host ORDER BY time) FROM m",
                "Window\n"
                "  Functions: lag(x)\n"
                "  ->  Scan on m\n"
                "        Order: host, time");
}

static void expect_part(struct sql_fixture *f, const char *text, const char *part, bool present)
{
    const char *plan = sql_fixture_run(f, bytes_str(text));
    test_context("%s gives %s", text, plan);
    EXPECT(strstr(plan, "Scan on m") != NULL);
    EXPECT((strstr(plan, part) != NULL) == present);
}

TEST(sql_explain, each_form_is_pushed_down_unless_that_is_off)
{
    static const char *const cases[][2] = {
        {"EXPLAIN SELECT DISTINCT ON (host) * FROM m ORDER BY host, time DESC", "the newest"},
        {"EXPLAIN SELECT host, last(s, time) FROM m GROUP BY 1", "the newest"},
        {"EXPLAIN SELECT * FROM m ORDER BY time DESC LIMIT 1", "the newest"},
        {"EXPLAIN SELECT DISTINCT host FROM m", "the newest"},
        {"EXPLAIN SELECT * FROM (SELECT x, row_number() OVER (PARTITION BY host ORDER BY time DESC)"
         " FROM m) q WHERE row_number = 1",
         "the newest"},
        {"EXPLAIN SELECT date_trunc('month', time), sum(i) FROM m GROUP BY 1", "By time"},
        {"EXPLAIN SELECT floor(extract(epoch FROM time) / 60) * 60, avg(x) FROM m GROUP BY 1",
         "By time"},
        {"EXPLAIN SELECT upper(host), count(*) FROM m GROUP BY ROLLUP (1)", "By tags: host"},
        {"EXPLAIN SELECT host, sum(x * i) FROM m GROUP BY 1", "Input ordered by: host"},
        {"EXPLAIN SELECT (SELECT count(*) FROM m WHERE time < t) FROM (SELECT now()) q (t)",
         "Time range: (time < $outer1)"},
        {"EXPLAIN ANALYZE SELECT i FROM m WHERE host = 'a'", "(rows=3 series=1 loops=1)"},
    };
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < 2 * SQL_COUNT(cases); i++) {
        f.settings.push_down_off = i % 2 == 1;
        expect_part(&f, cases[i / 2][0], cases[i / 2][1], !f.settings.push_down_off);
    }
    sql_fixture_close(&f);
}

TEST(sql_explain, analyze_shows_estimated_rows_actual_rows_and_time)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    expect_part(&f, "EXPLAIN ANALYZE SELECT i FROM m WHERE s LIKE 'o%'",
                "Filter  (rows=2 loops=1) (estimated rows=2) (time=", true);
    expect_part(&f, "EXPLAIN (ANALYZE, TIMING off) SELECT i FROM m", "(time=", false);
    expect_part(&f, "EXPLAIN (ANALYZE, COSTS off) SELECT i FROM m", "estimated", false);
    sql_fixture_close(&f);
}

TEST(sql_explain, json_has_the_keys_of_postgresql)
{
    expect_plan("EXPLAIN (FORMAT JSON) SELECT i FROM m WHERE s <> '\"' LIMIT 2",
                "[\n"
                "  {\n"
                "    \"Plan\": {\n"
                "      \"Node Type\": \"Limit\",\n"
                "      \"Plan Rows\": 2,\n"
                "      \"Limit\": \"2\",\n"
                "      \"Plans\": [\n"
                "        {\n"
                "          \"Node Type\": \"Scan\",\n"
                "          \"Parent Relationship\": \"Outer\",\n"
                "          \"Relation Name\": \"m\",\n"
                "          \"Plan Rows\": 4,\n"
                "          \"Column filter\": \"(s <> '\\\"')\",\n"
                "          \"Rows expected\": \"2\"\n"
                "        }\n"
                "      ]\n"
                "    }\n"
                "  }\n"
                "]");
    struct sql_fixture f;
    sql_fixture_open(&f);
    const char *plan = sql_fixture_run(&f, bytes_str("EXPLAIN (ANALYZE, FORMAT JSON) TABLE m"));
    EXPECT_CONTAINS(plan, "\"Actual Rows\": 5,");
    EXPECT_CONTAINS(plan, "\"Actual Total Time\": ");
    EXPECT_CONTAINS(plan, "\"Execution Time\": ");
    EXPECT_STR((const char *)f.columns.data, "QUERY PLAN json");
    sql_fixture_close(&f);
}

TEST(sql_explain, a_sort_key_without_a_name_is_shown_as_its_expression)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    expect_part(&f, "EXPLAIN SELECT i FROM m ORDER BY i % 7, i", "Order: (i % 7), i", true);
    sql_fixture_close(&f);
}
