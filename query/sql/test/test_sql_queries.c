/* SPDX-License-Identifier: Apache-2.0 */
/* Windows, set operations, WITH and sorting. The random comparison with PostgreSQL covers more. */
#include "sql/test/sql_fixture.h"

/* The numbers from 1 to 5,000, which fill several batches. */
#define NUMBERS "WITH RECURSIVE v(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM v WHERE n < 5000) "
#define KEYS "FROM (VALUES (1), (2), (2), (4), (NULL)) v(k) "

TEST(sql_queries, rows_are_ranked)
{
    EXPECT_SQL(
        "SELECT row_number() OVER w, rank() OVER w, dense_rank() OVER w, percent_rank() OVER "
        "w, cume_dist() OVER w, ntile(3) OVER w " KEYS "WINDOW w AS (ORDER BY k) ORDER BY 1",
        "1|1|1|0|0.2|1\n2|2|2|0.25|0.6|1\n3|2|2|0.25|0.6|2\n4|4|3|0.75|0.8|2\n5|5|4|1|1|3");
    EXPECT_SQL("SELECT ntile(0) OVER ()", "ERROR 22014");
}

TEST(sql_queries, lag_and_lead_stay_in_their_partition)
{
    EXPECT_SQL("SELECT lag(i) OVER w, lead(s, 1, 'end') OVER w FROM m WINDOW w AS (PARTITION BY "
               "host ORDER BY time) ORDER BY host, time",
               "NULL|two\n1|NULL\n2|end\nNULL|one\n10|end");
    EXPECT_SQL(NUMBERS "SELECT count(d), sum(d) FROM (SELECT n - lag(n) OVER (PARTITION BY (n % "
                       "3)::text ORDER BY n) d FROM v) t",
               "4997|14991");
    EXPECT_SQL(NUMBERS "SELECT sum(c) FROM (SELECT count(*) OVER (PARTITION BY n / 7) c FROM v) t",
               "34982");
}

TEST(sql_queries, frames_count_rows_groups_or_values)
{
    EXPECT_SQL("SELECT sum(k) OVER (w ROWS 1 PRECEDING) r, sum(k) OVER (w GROUPS 1 PRECEDING), "
               "sum(k) OVER (w RANGE 1 PRECEDING), sum(k) OVER w " KEYS
               "WINDOW w AS (ORDER BY k) ORDER BY k, r",
               "1|1|1|1\n3|5|5|5\n4|5|5|5\n6|8|4|9\n4|4|NULL|9");
    EXPECT_SQL("SELECT count(*) OVER (ORDER BY time DESC RANGE BETWEEN CURRENT ROW AND '1s' "
               "FOLLOWING) FROM m ORDER BY time",
               "2\n2\n3\n2\n2");
    EXPECT_SQL("SELECT count(*) OVER (ORDER BY i RANGE BETWEEN 1 FOLLOWING AND 9223372036854775807 "
               "FOLLOWING) FROM m ORDER BY i",
               "3\n2\n1\n0\n1");
    EXPECT_SQL("SELECT sum(i) OVER (ROWS -1 PRECEDING) FROM m", "ERROR 22013");
    EXPECT_SQL("SELECT sum(i) OVER (ROWS NULL PRECEDING) FROM m", "ERROR 22004");
}

TEST(sql_queries, frames_exclude_the_row_or_its_peers)
{
    EXPECT_SQL("SELECT sum(k) OVER (w GROUPS UNBOUNDED PRECEDING EXCLUDE CURRENT ROW), sum(k) OVER "
               "(w GROUPS UNBOUNDED PRECEDING EXCLUDE GROUP), last_value(k) OVER (w GROUPS "
               "UNBOUNDED PRECEDING EXCLUDE TIES), nth_value(k, 2) OVER w " KEYS
               "WINDOW w AS (ORDER BY k) ORDER BY k",
               "NULL|NULL|1|NULL\n3|1|2|2\n3|1|2|2\n5|5|4|2\n9|9|NULL|2");
}

TEST(sql_queries, intersect_and_except_count_repetitions_with_all)
{
    EXPECT_SQL("SELECT k " KEYS "INTERSECT VALUES (2), (2), (NULL) ORDER BY 1", "2\nNULL");
    EXPECT_SQL("SELECT k " KEYS "INTERSECT ALL VALUES (2), (2), (2) ORDER BY 1", "2\n2");
    EXPECT_SQL("SELECT k " KEYS "EXCEPT VALUES (1), (NULL) ORDER BY 1", "2\n4");
    EXPECT_SQL("SELECT k " KEYS "EXCEPT ALL VALUES (2), (4) ORDER BY 1", "1\n2\nNULL");
}

TEST(sql_queries, a_query_of_with_is_shared_by_its_readers)
{
    EXPECT_SQL(NUMBERS "SELECT count(*) FROM v a JOIN v b ON a.n = b.n + 1", "4999");
    EXPECT_SQL("SELECT (WITH w AS (SELECT i FROM m WHERE host = o.host) SELECT sum(a.i * b.i) FROM "
               "w a, w b) FROM m o WHERE b ORDER BY 1",
               "9\n1600\n1600");
}

TEST(sql_queries, a_recursion_ends_without_new_rows_or_at_a_limit)
{
    EXPECT_SQL("WITH RECURSIVE w(n) AS (SELECT 0 UNION SELECT (n + 1) % 3 FROM w) TABLE w",
               "0\n1\n2");
    EXPECT_SQL("WITH RECURSIVE w(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM w) TABLE w LIMIT 2",
               "1\n2");
}

TEST(sql_queries, grouping_tells_totals_from_nulls)
{
    EXPECT_SQL("SELECT up, grouping(up), count(*) FROM m GROUP BY ROLLUP (up) ORDER BY 2, 1",
               "t|0|3\nNULL|0|2\nNULL|1|5");
}

TEST(sql_queries, many_rows_are_sorted_by_keys_of_every_kind)
{
    static const char *const keys[] = {
        "n * 7919 % 1013 - 500", "(n * 7919 % 1013 - 500) / 7::float8", "(n * 7919 % 1013) * 0.5",
        "nullif(n % 5, 2)",      "(n * 7919 % 101 + 1e15)::text",       "(n * 7919 % 1013)::text"};
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(keys); i++) {
        char text[512];
        (void)snprintf(text, sizeof text,
                       NUMBERS
                       "SELECT count(*), count(*) FILTER (WHERE (a, m) < (k, n)) FROM (SELECT "
                       "k, n, lag(k) OVER w a, lag(n) OVER w m FROM (SELECT n, %s k FROM v) "
                       "t WINDOW w AS (ORDER BY k DESC, n DESC)) u",
                       keys[i]);
        EXPECT_SQL_IN(&f, text, "5000|0");
    }
    sql_fixture_close(&f);
}

TEST(sql_queries, a_sort_with_a_limit_holds_few_rows)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.spill = NULL;
    f.settings.memory_limit = (size_t)8 * 1024 * 1024;
    EXPECT_SQL_IN(
        &f,
        NUMBERS
        "SELECT a.n + b.n * 5000 FROM v a, v b WHERE b.n <= 120 ORDER BY 1 DESC LIMIT 2 OFFSET 1",
        "604999\n604998");
    EXPECT_SQL_IN(&f,
                  NUMBERS "SELECT a.n + b.n * 5000 FROM v a, v b WHERE b.n <= 120 ORDER BY 1 DESC",
                  "ERROR 53200");
    sql_fixture_close(&f);
}

TEST(sql_queries, set_returning_functions_run_in_lockstep_or_nested)
{
    EXPECT_SQL("SELECT * FROM unnest(ARRAY[7, 8], ARRAY['a']) WITH ORDINALITY", "7|a|1\n8|NULL|2");
    EXPECT_SQL("SELECT generate_series(1, generate_series(1, 2))", "1\n1\n2");
    EXPECT_SQL("SELECT generate_series(1, rack), count(*) FROM m GROUP BY 1 ORDER BY 1",
               "1|5\n2|2");
}

TEST(sql_queries, rows_are_compared_field_by_field)
{
    EXPECT_SQL("SELECT (1, NULL) < (1, 2), (1, NULL) < (2, 0), (1, NULL) IS NULL, (1, NULL) IS NOT "
               "NULL, (1, 'one') = (SELECT i, s FROM m WHERE i = 1)",
               "NULL|t|f|f|t");
    EXPECT_SQL("SELECT count(*), count(m.*) FROM generate_series(1, 3) g LEFT JOIN m ON i = g",
               "3|2");
}

TEST(sql_queries, an_aggregate_of_outer_columns_belongs_to_the_outer_query)
{
    EXPECT_SQL(
        "SELECT (SELECT count(*) FROM m WHERE i < max(o.i)) FROM m o GROUP BY host ORDER BY 1",
        "1\n3");
}

#define SECONDS "time_bucket_gapfill('1s', time"
#define BOUNDS "time >= '1970-01-01Z' AND time <= '1970-01-01 00:00:05Z'"

TEST(sql_queries, gaps_are_filled_within_the_bounds_of_where_or_of_the_call)
{
    EXPECT_SQL(
        "SELECT count(*), locf(sum(x)), interpolate(sum(x)) FROM m WHERE host = 'a' AND " BOUNDS
        " GROUP BY " SECONDS ")",
        "NULL|NULL|NULL\n1|1.5|1.5\n1|2.5|2.5\nNULL|2.5|3.25\n1|4|4\nNULL|4|NULL");
    EXPECT_SQL("SELECT " SECONDS
               ", '1970-01-01Z', '1970-01-01 00:00:02Z') t, locf(max(i), -1) FROM m "
               "WHERE i > 99 GROUP BY t",
               "1970-01-01 00:00:00+00|-1\n1970-01-01 00:00:01+00|-1");
    EXPECT_SQL(
        "SELECT locf(max(i)), locf(max(i), treat_null_as_missing => true) FROM m WHERE host = "
        "'a' GROUP BY " SECONDS ")",
        "1|1\n2|2\n2|2\nNULL|2");
    EXPECT_SQL("SELECT time_bucket_gapfill('1 month', t, 'Asia/Tokyo'), count(*) FROM unnest('{"
               "2024-01-15, 2024-03-15}'::timestamptz[]) t GROUP BY 1",
               "2023-12-31 15:00:00+00|1\n2024-01-31 15:00:00+00|NULL\n2024-02-29 15:00:00+00|1");
    EXPECT_SQL("SELECT locf(max(i)) FROM m GROUP BY host", "ERROR 0A000");
    EXPECT_SQL("SELECT " SECONDS ") FROM m", "ERROR 42803");
}

/* 'r' has one row, at 12 and on 2021-06-12. */
#define ONE_ROW "(SELECT 12 n, 12::int2 s, date '2021-06-12' d, timestamp '2021-06-12' t) r"
#define BUCKETS(call, rest)                                                                        \
    "SELECT min(b), max(b), count(*) FROM (SELECT time_bucket_gapfill(" call ") b FROM " rest      \
    " GROUP BY 1) g"

TEST(sql_queries, a_bound_of_gap_filling_may_have_another_type)
{
    EXPECT_SQL(BUCKETS("2, n", ONE_ROW " WHERE n > 7::int8 AND 16::int8 >= n"), "8|16|5");
    EXPECT_SQL(BUCKETS("2, s", ONE_ROW " WHERE s BETWEEN 10::int2 AND 15::int8"), "10|14|3");
    EXPECT_SQL(BUCKETS("2, n", ONE_ROW " WHERE n >= 8 AND n <= 9223372036854775807"), "8|12|3");
    EXPECT_SQL(BUCKETS("'1 day', t", ONE_ROW " WHERE t > timestamptz '2021-06-09 23:59:59.999999Z' "
                                             "AND t < date '2021-06-15'"),
               "2021-06-10 00:00:00|2021-06-14 00:00:00|5");
    EXPECT_SQL(BUCKETS("'1 day', d", ONE_ROW " WHERE d > timestamptz '2021-06-09 10:00Z' AND d <= "
                                             "'2021-06-15'"),
               "2021-06-10|2021-06-15|6");
    EXPECT_SQL(BUCKETS("'1 month', d, '1969-11-05', '2022-01-01'", ONE_ROW),
               "1969-11-01|2021-12-01|626");
    EXPECT_SQL(BUCKETS("2 * interval '6 hours', d", ONE_ROW " WHERE d >= '2021-06-10'"),
               "2021-06-10|2021-06-12|3");
    EXPECT_SQL(BUCKETS("'12 hours', d", ONE_ROW " WHERE d >= '2021-06-11'"),
               "2021-06-11 00:00:00|2021-06-12 00:00:00|3");
    EXPECT_SQL(BUCKETS("'1 day', t", ONE_ROW " WHERE t::date >= '2021-06-01'"),
               "2021-06-12 00:00:00|2021-06-12 00:00:00|1");
}

TEST(sql_queries, a_bound_of_gap_filling_may_stand_in_an_inner_join_or_a_subquery)
{
    EXPECT_SQL(BUCKETS("1, n", ONE_ROW " JOIN (SELECT 1) x ON n > 9 JOIN (SELECT 2) y ON n < 99 "
                                       "WHERE n < 14"),
               "10|13|4");
    EXPECT_SQL(BUCKETS("1, n", ONE_ROW " LEFT JOIN (SELECT 1) x ON n > 9"), "12|12|1");
    EXPECT_SQL(BUCKETS("1, k", "(SELECT n k FROM " ONE_ROW " WHERE n > (SELECT 9)) x"), "10|12|3");
    EXPECT_SQL("WITH w AS (SELECT * FROM " ONE_ROW " WHERE n < 15) " BUCKETS("1, n", "w"),
               "12|14|3");
    EXPECT_SQL(BUCKETS("1, n", "(SELECT 3 o) x, LATERAL (SELECT * FROM " ONE_ROW " WHERE n > o) y"),
               "12|12|1");
    EXPECT_SQL(BUCKETS("1, n", ONE_ROW " WHERE n >= (10 + random() / 4)::int"), "10|12|3");
}

#define FILLED(start, value, rows)                                                                 \
    "SELECT string_agg(coalesce(v::text, '-'), ' ' ORDER BY k, b) FROM (SELECT k, "                \
    "time_bucket_gapfill(10, n, " start ", 50) b, " value " v FROM (VALUES " rows                  \
    ") r (k, n, x) GROUP BY 1, 2) g"

TEST(sql_queries, prev_and_next_count_only_at_the_ends_of_the_range)
{
    EXPECT_SQL(FILLED("20", "locf(min(x), -k, true)", "(1, 0, NULL), (1, 40, 4), (2, 10, 7)"),
               "- -1 -1 4 7 7 7 7");
    EXPECT_SQL(FILLED("20", "locf(min(x), 8)", "(1, 0, NULL::int), (1, 30, NULL)"), "- 8 - -");
    EXPECT_SQL(FILLED("30", "locf(min(x), (SELECT 6 / (k - 1)))", "(1, 30, 5), (2, 40, 9)"),
               "5 5 6 9");
    EXPECT_SQL(FILLED("10", "interpolate(min(x), (SELECT (0, k)), (SELECT (60, 0)))",
                      "(0, 20, 8), (4, 40, 0)"),
               "4 8 6 4 3 2 1 0");
    EXPECT_SQL(FILLED("20", "interpolate(avg(x), prev => NULL, next => (70, 0))", "(1, 30, 2)"),
               "- 2 1.5");
    EXPECT_SQL(FILLED("20", "interpolate(min(x), (SELECT (0, 1 / (k - 1))), (1, 2, 3))",
                      "(1, 20, 2), (1, 40, 4)"),
               "2 3 4");
    EXPECT_SQL(FILLED("20", "interpolate(min(x), (1, 2, 3))", "(1, 30, 2)"), "ERROR 22023");
    EXPECT_SQL(FILLED("20", "interpolate(min(x), (now(), 2))", "(1, 30, 2)"), "ERROR 22023");
    EXPECT_SQL(FILLED("20", "interpolate(min(x), (30, 2))", "(1, 30, 2)"), "ERROR 22012");
}

TEST(sql_queries, the_form_of_kwdb_fills_between_the_rows_of_each_group)
{
    EXPECT_SQL(
        "SELECT interpolate(max(i), PREV), interpolate(max(i), NEXT), interpolate(max(i), "
        "'linear'), interpolate(max(i), 'null'), interpolate(max(i), '0') FROM m WHERE host = "
        "'b' AND " BOUNDS " GROUP BY host, time_bucket_gapfill(time, 1)",
        "10|10|10|10|10\n10|30|20|NULL|0\n30|30|30|30|30");
    EXPECT_SQL("SELECT last(*) FROM m WHERE host = 'a'", "1970-01-01 00:00:04+00|2|4|f|two|a|1|t");
}

TEST(sql_queries, a_join_holds_only_its_smaller_input)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = (size_t)8 * 1024 * 1024;
    EXPECT_SQL_IN(&f,
                  "SELECT count(*), count(a), count(b) FROM generate_series(-9, 3000) a FULL JOIN "
                  "generate_series(1, 500000) b ON a = b AND a <> 7",
                  "500011|3010|500000");
    EXPECT_SQL_IN(&f,
                  "SELECT count(*), count(b) FROM generate_series(-9, 3000) a LEFT JOIN "
                  "generate_series(1, 40000) b ON a = b",
                  "3010|3000");
    EXPECT_SQL_IN(&f,
                  "SELECT count(*), count(b) FROM generate_series(1, 60000) a LEFT JOIN "
                  "generate_series(1, 40000) b ON a = b",
                  "60000|40000");
    sql_fixture_close(&f);
}

TEST(sql_queries, a_varchar_compares_as_text_and_keeps_its_type)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(
        &f, "SELECT k, k::text FROM (SELECT s::varchar k FROM m) v WHERE k = 'ten' GROUP BY k",
        "ten|ten");
    EXPECT_STR((const char *)f.columns.data, "k character varying, k text");
    sql_fixture_close(&f);
}
