/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

#define LEFT_ROWS                                                                                  \
    "(VALUES (1, 'a', 5), (2, 'a', 10), (3, 'a', 25), (4, 'a', NULL), (5, NULL, 10), (6, 'c', "    \
    "10)) l (n, k, t)"
#define RIGHT_ROWS                                                                                 \
    "(VALUES ('a', 10, 'x'), ('a', 20, 'y'), ('a', NULL, 'z'), (NULL, 10, 'u'), ('b', 1, 'w')) r " \
    "(k, t, v)"
#define ASOF(kind, condition, rest)                                                                \
    "SELECT string_agg(n || coalesce(v, '-'), ' ' ORDER BY n) FROM " LEFT_ROWS " ASOF " kind       \
    " JOIN " RIGHT_ROWS " " condition " " rest

TEST(asof_joins, each_inequality_finds_its_nearest_row)
{
    EXPECT_SQL(ASOF("", "USING (k, t)", ""), "2x 3y");
    EXPECT_SQL(ASOF("LEFT", "USING (k, t)", ""), "1- 2x 3y 4- 5- 6-");
    EXPECT_SQL(ASOF("INNER", "ON l.k = r.k AND l.t > r.t", ""), "3y");
    EXPECT_SQL(ASOF("", "ON l.k = r.k AND l.t <= r.t", ""), "1x 2x");
    EXPECT_SQL(ASOF("LEFT OUTER", "ON r.t > l.t AND r.k = l.k", ""), "1x 2y 3- 4- 5- 6-");
    EXPECT_SQL(ASOF("", "ON l.t < r.t - 9.5", ""), "1y 2y 5y 6y");
    EXPECT_SQL(ASOF("", "ON l.k IS NOT DISTINCT FROM r.k AND l.t >= r.t", ""), "2x 3y 5u");
    EXPECT_SQL(ASOF("", "ON l.k > r.v OR false", ""), "ERROR 0A000");
}

TEST(asof_joins, using_shows_the_left_values_and_one_of_equal_rows_matches)
{
    EXPECT_SQL("SELECT * FROM " LEFT_ROWS " ASOF JOIN " RIGHT_ROWS " USING (k, t) WHERE n = 3",
               "a|25|3|y");
    EXPECT_SQL(
        "SELECT * FROM (VALUES (2), (2)) l (t) ASOF JOIN (VALUES (1), (1), (1)) r (t) USING (t)",
        "2\n2");
    EXPECT_SQL("SELECT * FROM (VALUES (2)) l (t) ASOF LEFT JOIN (SELECT 1, 1 WHERE false) r (t, v) "
               "USING (t)",
               "2|NULL");
}

TEST(asof_joins, on_filters_before_the_match_and_where_after_it)
{
    EXPECT_SQL(ASOF("", "ON l.k = r.k AND l.t >= r.t AND v <> 'y'", ""), "2x 3x");
    EXPECT_SQL(ASOF("", "ON l.k = r.k AND l.t >= r.t", "WHERE v <> 'y'"), "2x");
    EXPECT_SQL(ASOF("", "ON l.k = r.k AND l.t >= r.t", "WHERE r.t < 20 AND r.k = 'a'"), "2x");
    EXPECT_SQL(ASOF("", "ON l.k = r.k AND l.t >= r.t", "WHERE l.t > 22"), "3y");
    EXPECT_SQL(ASOF("", "ON l.k = r.k AND l.t <= r.t", "WHERE l.t < 7"), "1x");
    EXPECT_SQL(ASOF("LEFT", "ON l.k = r.k AND l.t >= r.t AND n <> 2", "WHERE n < 4"), "1- 2- 3y");
    EXPECT_SQL("SELECT l.i, r.i FROM m l ASOF JOIN m r ON l.host = r.host AND l.time > r.time JOIN "
               "(VALUES (timestamptz '1970-01-01 00:00:01Z')) v (t) ON r.time = v.t ORDER BY 1",
               "2|1\n30|10");
}

TEST(asof_joins, other_forms_are_refused)
{
    EXPECT_SQL(ASOF("", "ON l.k = r.k", ""), "ERROR 0A000");
    EXPECT_SQL(ASOF("", "ON l.k >= r.k AND l.t >= r.t", ""), "ERROR 0A000");
    EXPECT_SQL(ASOF("", "ON l.k <> r.k AND l.t >= r.t", ""), "ERROR 0A000");
    EXPECT_SQL(ASOF("", "ON l.t + random() >= r.t", ""), "ERROR 0A000");
    EXPECT_SQL(ASOF("RIGHT", "USING (t)", ""), "ERROR 0A000");
    EXPECT_SQL(ASOF("FULL", "USING (t)", ""), "ERROR 0A000");
    EXPECT_SQL(ASOF("", "", ""), "ERROR 42601");
    EXPECT_SQL("SELECT * FROM m ASOF JOIN generate_series(1, i) g ON i >= g", "ERROR 0A000");
}

TEST(asof_joins, asof_is_an_alias_after_as_and_where_it_is_a_qualifier)
{
#define VALUES "(SELECT 0 i UNION ALL SELECT 2) v "
    EXPECT_SQL("SELECT count(*) FROM m ASOF JOIN " VALUES "USING (i)", "4");
    EXPECT_SQL("SELECT count(*) FROM m AS asof JOIN " VALUES "USING (i)", "1");
    EXPECT_SQL("SELECT count(*) FROM m \"asof\" JOIN " VALUES "USING (i)", "1");
    EXPECT_SQL("SELECT count(asof.x) FROM m asof JOIN " VALUES "USING (i)", "1");
    EXPECT_SQL("SELECT count(*) FROM m asof JOIN " VALUES "ON \"asof\" . i = v.i", "1");
    EXPECT_SQL("SELECT count(*) FROM m asof ASOF JOIN " VALUES "ON asof.i >= v.i", "4");
    EXPECT_SQL("SELECT count('asof.x') FROM m ASOF JOIN " VALUES "USING (i) -- asof.x", "4");
    EXPECT_SQL("SELECT count(*) FROM m ASOF JOIN " VALUES "USING (i); SELECT asof.i FROM m asof",
               "4");
    EXPECT_SQL("SELECT count(*) FROM m asof CROSS JOIN " VALUES, "10");
}

TEST(asof_joins, only_a_qualifier_that_can_refer_to_the_left_table_makes_an_alias)
{
#define TABLES "WITH l (ts, v) AS (VALUES (2, 1)), r (ts, v) AS (VALUES (1, 10)) "
#define JOINED "l asof JOIN r USING (ts)"
#define COUNT TABLES "SELECT count(*) FROM "
    EXPECT_SQL(TABLES ", asof AS (SELECT r.v FROM " JOINED ") SELECT asof.v FROM asof", "10");
    EXPECT_SQL(TABLES "SELECT (SELECT count(*) FROM " JOINED "), (SELECT max(asof.v) FROM r asof)",
               "1|10");
    EXPECT_SQL(TABLES "SELECT asof.v FROM (SELECT r.v FROM " JOINED ") AS asof", "10");
    EXPECT_SQL(TABLES "SELECT l.v, asof.v FROM l asof JOIN r AS asof USING (ts)", "1|10");
    EXPECT_SQL(TABLES "SELECT asof.v FROM " JOINED ", r AS asof", "10");
    EXPECT_SQL(TABLES "SELECT asof.v FROM (" JOINED ") j, r AS asof", "10");
    EXPECT_SQL(COUNT JOINED " WHERE EXISTS (SELECT asof.v FROM r asof)", "1");
    EXPECT_SQL(COUNT JOINED " UNION ALL SELECT asof.v FROM r asof", "1\n10");
    EXPECT_SQL(TABLES "SELECT (SELECT count(*) FROM " JOINED ", (SELECT asof.v) q) FROM r asof",
               "1");

    EXPECT_SQL(COUNT JOINED " WHERE EXISTS (SELECT asof.v FROM r)", "0");
    EXPECT_SQL(COUNT JOINED ", LATERAL (SELECT asof.v) q", "0");
    EXPECT_SQL(COUNT JOINED ", generate_series(1, asof.v)", "0");
    EXPECT_SQL(COUNT JOINED " JOIN r s ON asof.v < s.v", "0");
    EXPECT_SQL(COUNT "(l asof JOIN r ON asof.ts = r.ts) j", "0");
    EXPECT_SQL(COUNT "r s CROSS JOIN l asof JOIN r ON asof.ts = r.ts", "0");
    EXPECT_SQL(COUNT "(SELECT asof.* FROM " JOINED ") q", "0");
    EXPECT_SQL(COUNT "(SELECT rank() OVER (ORDER BY asof.v) FROM " JOINED ") q", "0");
    EXPECT_SQL(TABLES "(SELECT r.v FROM l asof RIGHT JOIN r USING (ts)) ORDER BY asof.v", "10");
    EXPECT_SQL(TABLES "SELECT (SELECT count(asof.v) FROM " JOINED ") FROM r asof", "0");
}

TEST(asof_joins, many_batches_match_as_lateral_does)
{
    static const char *const forms[][2] = {{">=", "DESC"}, {">", "DESC"}, {"<=", ""}, {"<", ""}};
    struct sql_fixture f;
    open_with_series(&f, 700);
    for (size_t i = 0; i < SQL_COUNT(forms); i++) {
        /* The left rows are dense around the ends of the right batches and series. */
        const char *left = "(SELECT time + interval '1 ms' * (i % 2) AS t, host FROM m "
                           "WHERE i % 324 < 8 OR i BETWEEN 630 AND 650 OR i > 696) l";
        char query[512];
        char reference[512];
        (void)snprintf(query, sizeof query,
                       "SELECT l.*, i, s FROM %s ASOF LEFT JOIN m ON m.host = l.host AND t %s time",
                       left, forms[i][0]);
        (void)snprintf(
            reference, sizeof reference,
            "SELECT * FROM %s LEFT JOIN LATERAL (SELECT i, s FROM m WHERE m.host = l.host "
            "AND t %s time ORDER BY time %s LIMIT 1) r ON true",
            left, forms[i][0], forms[i][1]);
        (void)expect_same_rows(&f, query, reference);
    }
    (void)expect_same_rows(&f,
                           "SELECT l.host, l.i, r.s FROM m l ASOF LEFT JOIN m r ON l.host = r.host "
                           "AND l.time > r.time",
                           "SELECT host, i, lag(s) OVER (PARTITION BY host ORDER BY time) FROM m");
    (void)expect_same_rows(
        &f,
        "SELECT l, r FROM generate_series(1, 5000) l ASOF JOIN generate_series(0, 5000, 2) r ON "
        "l::text || '' >= '' AND l::numeric >= r",
        "SELECT l, l / 2 * 2 FROM generate_series(1, 5000) l");
    sql_fixture_close(&f);
}

TEST(asof_joins, tables_are_read_in_stored_order_and_only_where_needed)
{
    struct sql_fixture f;
    open_with_series(&f, 100);
    const char *plan = plan_of(&f, "SELECT * FROM m l ASOF LEFT JOIN m r USING (host, time) "
                                   "WHERE l.rack = 8 AND l.i < 10 ORDER BY host, time");
    EXPECT_CONTAINS(plan, "ASOF Left Join  (rows=10 loops=1)\n  Left keys: host\n  Right keys: "
                          "host\n  Nearest: time >= time");
    EXPECT_CONTAINS(plan, "Scan on m  (rows=10 series=1 loops=1)\n        Tags from the join: "
                          "(host = left key host)\n"
                          "        Ranges from the join: (time <= left key time)");
    EXPECT(strstr(plan, "Sort") == NULL);
    sql_fixture_close(&f);
}
