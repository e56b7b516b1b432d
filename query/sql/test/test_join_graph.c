/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

static void expect_step(struct sql_fixture *f, const char *query, const char *step, bool is_there)
{
    const char *plan = plan_of(f, query);
    test_context("%s gives %s", query, plan);
    EXPECT_STR(f->error.message, "");
    EXPECT((strstr(plan, step) != NULL) == is_there);
}

TEST(join_graph, connected_tables_need_no_cross_product)
{
    static const char *const queries[] = {
        "SELECT count(*) FROM m a, m b, m c WHERE a.i = c.i AND b.i = c.i",
        "SELECT count(*) FROM m a, m b, m c WHERE a.i + 1 = c.i AND b.x::int = c.i",
        ("SELECT count(*) FROM m a CROSS JOIN m b LEFT JOIN m d ON d.i = a.i, m c"
         " WHERE a.i = c.i AND b.x = c.x"),
        "SELECT count(*) FROM m a, m b WHERE (a.i = b.i AND a.x > 2) OR (b.i = a.i AND b.x < 0)",
    };
    struct sql_fixture f;
    open_with_series(&f, 20);
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        struct buf written = {0};
        struct buf planned = {0};
        f.settings.rewrites_off = true;
        expect_step(&f, queries[i], "Nested Loop", true);
        digest_rows(&f, queries[i], &written);
        f.settings.rewrites_off = false;
        expect_step(&f, queries[i], "Nested Loop", false);
        digest_rows(&f, queries[i], &planned);
        EXPECT_STR((const char *)planned.data, (const char *)written.data);
        buf_deinit(&written);
        buf_deinit(&planned);
    }
    sql_fixture_close(&f);
}

TEST(join_graph, a_chain_of_many_tables_in_any_order_is_joined_on_its_keys)
{
    static const int counts[] = {10, 30, 64, 70};
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(counts); i++) {
        struct buf text = {0};
        int step = counts[i] <= 64 ? 7 : 1;
        buf_printf(&text, "EXPLAIN SELECT count(*) FROM m t0");
        for (int t = 1; t < counts[i]; t++) {
            buf_printf(&text, ", m t%d", t * step % counts[i]);
        }
        for (int t = 1; t < counts[i]; t++) {
            const char *column = t % 2 == 0 ? "i" : "x";
            buf_printf(&text, " %s t%d.%s = t%d.%s", t == 1 ? "WHERE" : "AND", t - 1, column, t,
                       column);
        }
        const char *plan = sql_fixture_run(&f, buf_bytes(&text));
        EXPECT_CONTAINS(plan, "Hash Join");
        EXPECT(strstr(plan, "Nested Loop") == NULL);
        buf_put_u8(&text, 0);
        EXPECT_STR(sql_fixture_run(&f, bytes_str((const char *)text.data + strlen("EXPLAIN"))),
                   "3");
        buf_deinit(&text);
    }
    sql_fixture_close(&f);
}

TEST(join_graph, the_keys_of_the_smaller_input_filter_a_scan_below_a_grouping)
{
    struct sql_fixture f;
    open_with_series(&f, 1000);
    const char *query = "SELECT * FROM (SELECT s, sum(x * x) FROM m GROUP BY 1) g"
                        " JOIN (VALUES ('s1'), (NULL)) v (s) USING (s)";
    expect_step(&f, query, "Filter  (rows=231 loops=1)\n              Keys from joins: s", true);
    (void)expect_same_rows(&f, query, query);
    sql_fixture_close(&f);
}

TEST(join_graph, an_or_gives_each_table_its_own_condition)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    expect_step(&f,
                "SELECT 1 FROM m a JOIN m b USING (s)"
                " WHERE (a.host = 'a' AND b.i = 1) OR (a.host = 'c' AND b.i = 2)",
                "Series filter: ((host = 'a') OR (host = 'c'))", true);
    sql_fixture_close(&f);
}

TEST(join_graph, an_outer_join_whose_padding_is_filtered_out_is_an_inner_one)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    expect_step(&f, "SELECT 1 FROM m a LEFT JOIN m b USING (s) WHERE b.i > 1", "Left Join", false);
    expect_step(&f, "SELECT 1 FROM m a LEFT JOIN m b USING (s) WHERE b.i > 1 OR a.i > 1",
                "Left Join", true);
    sql_fixture_close(&f);
}

/* Each small table invites the planner to start with it. */
TEST(join_graph, a_join_still_guards_a_condition_that_may_fail)
{
#define TABLES                                                                                     \
    "WITH a (k, t) AS (VALUES (1, '7'), (2, 'x')), c (n) AS (VALUES (7)),"                         \
    " b (k) AS (SELECT 1 FROM generate_series(1, 50)) SELECT count(*) FROM "
    EXPECT_SQL(TABLES "a JOIN b USING (k) JOIN c ON a.t::int = c.n", "50");
    EXPECT_SQL(TABLES "a JOIN b USING (k) JOIN c ON c.n / (a.k - 2) < 0", "50");
    EXPECT_SQL(TABLES "a JOIN b USING (k) LEFT JOIN c ON a.t::int = c.n", "50");
    EXPECT_SQL(TABLES "b LEFT JOIN a USING (k) WHERE a.t::int = 7", "50");
    EXPECT_SQL(TABLES "a, c WHERE (k = 1 AND t::int = n) OR (k = 3 AND t::int = n)", "1");
    EXPECT_SQL(TABLES "a JOIN c ON a.t::int = c.n", "ERROR 22P02");
#undef TABLES
}

TEST(join_graph, a_join_still_guards_against_an_overflow)
{
#define TABLES                                                                                     \
    "WITH a (k, i, x) AS (VALUES (1, 6, 1::float8), (2, 2147483647, 1e308)), c (n) AS (VALUES "    \
    "(7)),"                                                                                        \
    " b (k) AS (SELECT 1 FROM generate_series(1, 50)) SELECT count(*) FROM "
    EXPECT_SQL(TABLES "a JOIN b USING (k) JOIN c ON a.i + 1 = c.n", "50");
    EXPECT_SQL(TABLES "a JOIN b USING (k) JOIN c ON a.i * c.n > 0", "50");
    EXPECT_SQL(TABLES "a JOIN b USING (k) JOIN c ON a.x * 7 = c.n", "50");
    EXPECT_SQL(TABLES "a JOIN b USING (k) LEFT JOIN c ON -2 - a.i = c.n", "50");
    EXPECT_SQL(TABLES "b LEFT JOIN a USING (k) WHERE a.i + 1 = 7", "50");
    EXPECT_SQL(TABLES "a, c WHERE (k = 1 AND i + 1 = n) OR (k = 3 AND i + 1 = n)", "1");
    EXPECT_SQL(TABLES "b WHERE EXISTS (SELECT FROM a WHERE k = b.k AND i + 1 = 7)", "50");
    EXPECT_SQL(TABLES "b WHERE (SELECT sum(i * 2) FROM a WHERE k = b.k) = 12", "50");
    EXPECT_SQL(TABLES "a JOIN c ON a.i + 1 = c.n", "ERROR 22003");
#undef TABLES
}

TEST(join_graph, a_volatile_function_keeps_the_written_order)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    expect_step(&f,
                "SELECT 1 FROM m a JOIN m b ON a.x + b.x < random(), m c"
                " WHERE a.i = c.i AND b.i = c.i",
                "Nested Loop", true);
    sql_fixture_close(&f);
}
