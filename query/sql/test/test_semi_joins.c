/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

#define PAIRS " FROM m a JOIN m b ON a.i / 3 = b.i / 3 AND floor(a.x / 75) <> floor(b.x / 75) "
#define WITH "WITH w AS (SELECT a.i, b.x" PAIRS ") "

TEST(semi_joins, a_join_that_is_read_as_a_set_stops_at_the_first_partner)
{
    static const char *const queries[] = {
        "SELECT DISTINCT a.i" PAIRS,
        "SELECT DISTINCT b.i" PAIRS,
        "SELECT b.s, count(DISTINCT b.i), max(b.x)" PAIRS "WHERE a.host = 'h1' GROUP BY 1",
        "SELECT a.s, count(DISTINCT a.i), max(a.x)" PAIRS "WHERE a.host = 'h1' GROUP BY 1",
        WITH
        "SELECT count(*) FROM m WHERE i IN (SELECT i FROM w) OR i + 1 NOT IN (SELECT i FROM w)",
        WITH "SELECT count(DISTINCT i) FROM w JOIN w v USING (i)",
    };
    struct sql_fixture f;
    open_with_series(&f, 500);
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        expect_rewrite(&f, queries[i], "Semi");
    }
    sql_fixture_close(&f);
}

TEST(semi_joins, a_reader_that_counts_or_needs_both_sides_gets_all_pairs)
{
    static const char *const queries[] = {
        "SELECT count(DISTINCT a.i), count(*)" PAIRS,
        "SELECT DISTINCT a.i, b.s" PAIRS,
        "SELECT max(i) FROM (SELECT a.i" PAIRS "ORDER BY 1 LIMIT 50) q",
        "SELECT DISTINCT count(*) OVER ()" PAIRS,
        "SELECT cardinality(ARRAY(SELECT a.i" PAIRS "))",
        WITH "SELECT max(i), (SELECT count(*) FROM w) FROM w",
        WITH ", v AS (SELECT sum(i) i FROM w) SELECT DISTINCT w.i + v.i FROM w, v, v u",
    };
    struct sql_fixture f;
    open_with_series(&f, 500);
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        expect_rewrite(&f, queries[i], "Join");
        EXPECT(strstr(plan_of(&f, queries[i]), "Semi") == NULL);
    }
    sql_fixture_close(&f);
}
