/* SPDX-License-Identifier: Apache-2.0 */
/* How often and in which order functions with effects run. The answers are those of PostgreSQL 15. */
#include "sql/test/tables_fixture.h"

struct answer {
    const char *statements;
    const char *output;
    int last_value; /* of the sequence s afterwards, which starts at 1 each time; 0: unused */
};

static struct session_client *open_with_tables(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c, "CREATE SEQUENCE s");
    PREPARE(c, "CREATE SEQUENCE other");
    PREPARE(c, "CREATE TABLE t (id int PRIMARY KEY, k int)");
    PREPARE(c, "INSERT INTO t VALUES (1, 30), (2, 10), (3, 20), (4, 10)");
    PREPARE(c, "CREATE TABLE h (ts timestamptz NOT NULL, host text, v int) WITH (tsdb.hypertable)");
    PREPARE(c,
            "INSERT INTO h VALUES ('2024-01-01', 'a', 1), ('2024-01-02', 'a', 2), ('2024-01-03', "
            "'a', 3)");
    PREPARE(c, "CREATE VIEW drawing AS SELECT id, nextval('s') AS n FROM t");
    PREPARE(c, "CREATE TABLE pair (a int DEFAULT nextval('s'), given int, b int DEFAULT "
               "currval('s'), c int DEFAULT nextval('s'))");
    PREPARE(c, "CREATE TABLE one (id int DEFAULT nextval('s'), v int UNIQUE, w int)");
    return c;
}

static void expect_answers(const struct answer *answers, size_t count)
{
    struct session_fixture f;
    struct session_client *c = open_with_tables(&f);
    for (size_t i = 0; i < 2 * count; i++) {
        const struct answer *a = &answers[i % count];
        char next[16];
        (void)snprintf(next, sizeof next, "%d", a->last_value + 1);
        test_context("%s", a->statements);
        PREPARE(c, i < count ? "SET push_down = on" : "SET push_down = off");
        PREPARE(c, "SELECT setval('s', 1, false)");
        EXPECT_RUN(c, a->statements, a->output);
        EXPECT_RUN(c, "SELECT nextval('s')", next);
    }
    session_fixture_close(&f);
}

TEST(effects, a_call_runs_although_nothing_reads_its_result)
{
    static const struct answer answers[] = {
        {"SELECT 1 FROM setval('s', 70)", "1", 70},
        {"SELECT count(*) FROM nextval('s')", "1", 1},
        {"SELECT id FROM (SELECT id, nextval('s') FROM t) q", "1\n2\n3\n4", 4},
        {"SELECT count(*) FROM drawing", "4", 4},
        {"SELECT count(*) FROM (SELECT nextval('s') FROM h) q", "3", 3},
        {"SELECT max(v) FROM (SELECT v, nextval('s') FROM h) q", "3", 3},
        {"SELECT DISTINCT host FROM (SELECT host, nextval('s') FROM h) q", "a", 3},
        {"WITH q AS (SELECT id, nextval('s') FROM t) SELECT count(*) FROM q", "4", 4},
        {"SELECT count(*) FROM (SELECT nextval('s') UNION ALL SELECT nextval('s') FROM t) q", "5",
         5},
        {"SELECT count(*) FROM (SELECT (SELECT nextval('s')) FROM t) q", "4", 1},
        {"SELECT count(*) FROM (SELECT (SELECT nextval('s') + k) FROM t) q", "4", 4},
        {"SELECT count(*) FROM t, LATERAL (SELECT nextval('s') + k) q", "4", 4},
        {"SELECT count(*) FROM t, nextval('s')", "4", 1},
        {"SELECT count(*) FROM (VALUES (nextval('s')), (nextval('s'))) q", "2", 2},
        {"SELECT 1 FROM (SELECT sum(nextval('s')) FROM h) q", "1", 3},
        {"SELECT EXISTS (SELECT 1 FROM drawing)", "t", 1},
        {"SELECT EXISTS (SELECT nextval('s') FROM t OFFSET 1)", "t", 2},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, a_call_that_postgresql_drops_does_not_run)
{
    static const struct answer answers[] = {
        {"WITH q AS (SELECT nextval('s')) SELECT 1", "1", 0},
        {"SELECT EXISTS (SELECT nextval('s') FROM t)", "t", 0},
        {"SELECT EXISTS (SELECT nextval('s') FROM t ORDER BY 1 LIMIT 2)", "t", 0},
        {"SELECT nextval('s') + NULL, nextval('s') = NULL", "NULL|NULL", 0},
        {"SELECT nextval('s') > 0 AND 1 = 0, nextval('s') > 0 OR true", "f|t", 0},
        {"SELECT id FROM t WHERE nextval('s') > 0 AND false", "", 0},
        {"SELECT nextval('s') FROM t LIMIT 0", "", 0},
        {"SELECT CASE WHEN k = 10 THEN nextval('s') END, coalesce(nullif(k, 20), "
         "nextval('s')) FROM t",
         "NULL|30\n1|10\nNULL|2\n3|10", 3},
        {"SELECT k > 15 AND nextval('s') > 1, k > 15 OR nextval('s') > 1 FROM t",
         "f|t\nf|t\nt|t\nf|t", 4},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, conditions_choose_the_same_rows_for_a_call)
{
    static const struct answer answers[] = {
        {"SELECT * FROM drawing WHERE id = 3", "3|1", 1},
        {"SELECT * FROM drawing WHERE n = 3", "3|3", 4},
        {"WITH q AS (SELECT id, nextval('s') FROM t) SELECT * FROM q WHERE id = 3", "3|3", 4},
        {"SELECT * FROM (SELECT generate_series(1, 3) g, k FROM (SELECT k, nextval('s') FROM "
         "t) p) q WHERE g = 2 AND k = 20",
         "2|20", 1},
        {"SELECT * FROM (SELECT rank() OVER (ORDER BY id) + 0 r, nextval('s') FROM t) q WHERE "
         "r = 2",
         "2|2", 4},
        {"SELECT id FROM t WHERE nextval('s') > 0 AND k + 0 IS NOT NULL AND k = 10", "2\n4", 2},
        {"SELECT count(*) FROM h WHERE (SELECT nextval('s') + length(host)) > 0", "3", 3},
        {"SELECT count(*) FROM h WHERE nextval('s') > 1", "2", 3},
        {"SELECT count(*) FROM (VALUES (2), (3)) v (id) JOIN drawing USING (id)", "2", 4},
        {"SELECT count(*) FROM (SELECT k FROM t UNION ALL SELECT v FROM h) q WHERE "
         "nextval('s') > 2",
         "5", 7},
        {"SELECT k, count(*) FROM t GROUP BY k HAVING nextval('s') > 0 ORDER BY k",
         "10|2\n20|1\n30|1", 3},
        {"SELECT count(*) FROM t WHERE id >= (SELECT nextval('s'))", "4", 1},
        {"SELECT count(*) FROM t WHERE id IN (SELECT nextval('s') FROM h)", "3", 3},
        {"SELECT a.id, b.v FROM t a LEFT JOIN h b ON nextval('s') % 5 = 0 AND currval('s') > "
         "a.id + b.v ORDER BY 1, 2",
         "1|NULL\n2|2\n3|NULL\n4|1", 12},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, a_limit_ends_the_calls)
{
    static const struct answer answers[] = {
        {"SELECT nextval('s') FROM t LIMIT 2", "1\n2", 2},
        {"SELECT nextval('s') FROM t LIMIT 1 OFFSET 2", "3", 3},
        {"SELECT nextval('s'), nextval('s') FROM generate_series(1, 5000) LIMIT 2 OFFSET 1500",
         "3001|3002\n3003|3004", 3004},
        {"SELECT id FROM t WHERE nextval('s') % 2 = 0 LIMIT 1", "2", 2},
        {"SELECT * FROM (SELECT nextval('s') n, nextval('s') FROM generate_series(1, 99)) q "
         "WHERE n % 3 = 0 LIMIT 2",
         "3|4\n9|10", 10},
        {"WITH q AS MATERIALIZED (SELECT id FROM t ORDER BY k, id) SELECT id FROM q WHERE "
         "nextval('s') > 1 LIMIT 1",
         "4", 2},
        {"WITH q AS (SELECT nextval('s') n FROM t) (SELECT n FROM q LIMIT 1) UNION ALL "
         "(SELECT n FROM q LIMIT 2)",
         "1\n1\n2", 2},
        {"SELECT * FROM (VALUES (nextval('s')), (nextval('s')), (nextval('s'))) q LIMIT 2", "1\n2",
         2},
        {"SELECT n FROM t, LATERAL (SELECT nextval('s') n FROM generate_series(1, k)) q LIMIT "
         "2",
         "1\n2", 2},
        {"SELECT count(*) FROM (SELECT 1 FROM t a, t b WHERE nextval('s') > a.id + b.id - 99 "
         "LIMIT 3) q",
         "3", 3},
        {"SELECT generate_series(1, 2), n FROM drawing LIMIT 3", "1|1\n2|1\n1|2", 2},
        {"SELECT EXISTS (SELECT FROM t WHERE nextval('s') = 2)", "t", 2},
        {"SELECT id FROM t WHERE nextval('s') > 1 AND k > 0 ORDER BY id DESC LIMIT 1", "3", 2},
        {"SELECT id FROM t WHERE nextval('s') > 1 ORDER BY k DESC LIMIT 1", "3", 4},
        {"SELECT id FROM t LIMIT nextval('s') + 1 OFFSET nextval('s')", "2\n3\n4", 2},
        {"BEGIN; DECLARE c CURSOR FOR SELECT nextval('s') FROM t; FETCH 2 c; COMMIT",
         "BEGIN\nDECLARE CURSOR\n1\n2\nCOMMIT", 2},
        {"BEGIN; DECLARE c CURSOR FOR SELECT nextval('s'), currval('s') FROM t; FETCH 2 c; "
         "SELECT nextval('s'); FETCH 1 c; COMMIT",
         "BEGIN\nDECLARE CURSOR\n1|1\n2|2\n3\n4|4\nCOMMIT", 4},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, the_select_list_follows_the_sort)
{
    static const struct answer answers[] = {
        {"SELECT id, nextval('s') FROM t ORDER BY k, id DESC", "4|1\n2|2\n3|3\n1|4", 4},
        {"SELECT id, nextval('s') FROM t ORDER BY k DESC LIMIT 1 OFFSET 1", "3|2", 2},
        {"SELECT v, nextval('s') FROM h ORDER BY ts DESC LIMIT 1", "3|1", 1},
        {"SELECT id, nextval('s') FROM t ORDER BY 2 DESC LIMIT 1", "4|4", 4},
        {"SELECT k, nextval('s') FROM t ORDER BY k FETCH FIRST 1 ROW WITH TIES", "10|1\n10|2", 3},
        {"SELECT v, n FROM (SELECT ts, v, nextval('s') n FROM h) q ORDER BY ts DESC LIMIT 1", "3|3",
         3},
        {"SELECT * FROM drawing ORDER BY id DESC LIMIT 1", "4|4", 4},
        {"SELECT k, sum(id), nextval('s'), 'text' FROM t GROUP BY k ORDER BY sum(id) DESC",
         "10|6|1|text\n20|3|2|text\n30|1|3|text", 3},
        {"SELECT rank() OVER (ORDER BY id), nextval('s') FROM t ORDER BY id DESC",
         "4|1\n3|2\n2|3\n1|4", 4},
        {"SELECT DISTINCT ON (k) id, nextval('s') FROM t ORDER BY k, id DESC", "4|1\n3|2\n1|3", 3},
        {"SELECT DISTINCT k, nextval('s') / 9 FROM t ORDER BY k", "10|0\n20|0\n30|0", 4},
        {"SELECT id, generate_series(nextval('s'), 2) FROM t ORDER BY k DESC, id", "1|1\n1|2\n3|2",
         4},
        {"SELECT id, nextval('s') FROM t ORDER BY k DESC LIMIT 2 FOR UPDATE", "1|1\n3|2", 2},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, calls_run_row_by_row_and_from_left_to_right)
{
    static const struct answer answers[] = {
        {"SELECT nextval('s'), currval('s'), nextval('s'), lastval() FROM t",
         "1|1|2|2\n3|3|4|4\n5|5|6|6\n7|7|8|8", 8},
        {"SELECT nextval('s'), nextval('other') * 0, lastval() = currval('other') FROM t",
         "1|0|t\n2|0|t\n3|0|t\n4|0|t", 4},
        {"SELECT nextval('s') - nextval('s') * 2 FROM t", "-3\n-5\n-7\n-9", 8},
        {"SELECT (nextval('s'), 1) < (3, 2), (k, nextval('s')) >= (10, 3), (nullif(id, 2), "
         "nextval('s')) > (3, 0) FROM t",
         "t|t|f\nt|t|NULL\nf|t|t\nf|t|t", 7},
        {"SELECT (nextval('s'), 'a') <= (2, 'a') FROM t", "t\nt\nf\nf", 4},
        {"SELECT nextval('s') < id * 0 + nextval('s') FROM t", "t\nt\nt\nt", 8},
        {"SELECT setval('s', k), nextval('s'), nextval('s') FROM t",
         "30|31|32\n10|11|12\n20|21|22\n10|11|12", 12},
        {"SELECT nextval('s'), CASE WHEN id = 2 THEN setval('s', 50) END FROM t",
         "1|NULL\n2|50\n51|NULL\n52|NULL", 52},
        {"SELECT nextval('s') FROM t WHERE nextval('s') % 3 <> 0", "2\n5", 6},
        {"SELECT n, currval('s'), (SELECT currval('s') + id) FROM drawing",
         "1|1|2\n2|2|4\n3|3|6\n4|4|8", 4},
        {"VALUES (nextval('s'), nextval('s')), (currval('s'), nextval('s'))", "1|2\n2|3", 3},
        {"SELECT sum(nextval('s')), sum(nextval('s') * id) FROM t", "16|60", 8},
        {"SELECT set_config('app.k', k::text, true), current_setting('app.k') FROM t",
         "30|30\n10|10\n20|20\n10|10", 0},
        {"WITH RECURSIVE r (n) AS (SELECT nextval('s') UNION ALL SELECT nextval('s') FROM r) "
         "SELECT n FROM r LIMIT 3",
         "1\n2\n3", 3},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, defaults_and_changes_keep_the_order_of_the_calls)
{
    static const struct answer answers[] = {
        {"INSERT INTO pair (given) VALUES (7), (8); SELECT * FROM pair ORDER BY a; DELETE "
         "FROM pair",
         "INSERT 0 2\n1|7|1|2\n3|8|3|4\nDELETE 2", 4},
        {"INSERT INTO pair (given) SELECT k FROM t WHERE id < 3; SELECT * FROM pair ORDER BY "
         "a; DELETE FROM pair",
         "INSERT 0 2\n1|30|1|2\n3|10|3|4\nDELETE 2", 4},
        {"INSERT INTO pair (given) VALUES (currval('s')); SELECT * FROM pair ORDER BY a; "
         "DELETE FROM pair",
         "INSERT 0 1\n1|1|1|2\nDELETE 1", 2},
        {"INSERT INTO pair (c, given) VALUES (nextval('s'), nextval('s')); SELECT * FROM pair "
         "ORDER BY a; DELETE FROM pair",
         "INSERT 0 1\n1|2|2|3\nDELETE 1", 3},
        {"INSERT INTO pair (given) VALUES (nextval('s')), (nextval('s')); SELECT * FROM pair "
         "ORDER BY a; DELETE FROM pair",
         "INSERT 0 2\n2|1|2|3\n5|4|5|6\nDELETE 2", 6},
        {"INSERT INTO pair (c, given) VALUES (DEFAULT, 1), (DEFAULT, 2); SELECT * FROM pair "
         "ORDER BY a; DELETE FROM pair",
         "INSERT 0 2\n2|1|2|1\n4|2|4|3\nDELETE 2", 4},
        {"INSERT INTO one (v, w) SELECT nextval('s'), '5' FROM t WHERE id < 3; SELECT * FROM "
         "one ORDER BY v; DELETE FROM one",
         "INSERT 0 2\n2|1|5\n4|3|5\nDELETE 2", 4},
        {"INSERT INTO one (v) VALUES (1), (2) RETURNING id, currval('s'), nextval('s'); "
         "SELECT * FROM one ORDER BY v; DELETE FROM one",
         "1|1|2\n3|3|4\n1|1|NULL\n3|2|NULL\nDELETE 2", 4},
        {"INSERT INTO one (v) SELECT id FROM t RETURNING lastval(); SELECT * FROM one ORDER "
         "BY v; DELETE FROM one",
         "1\n2\n3\n4\n1|1|NULL\n2|2|NULL\n3|3|NULL\n4|4|NULL\nDELETE 4", 4},
        {"INSERT INTO one VALUES (0, 1), (0, 2); INSERT INTO one (v) VALUES (1), (3), (2) ON "
         "CONFLICT (v) DO UPDATE SET w = nextval('s'); SELECT * FROM one ORDER BY v; DELETE "
         "FROM one",
         "INSERT 0 2\nINSERT 0 3\n0|1|2\n0|2|5\n3|3|NULL\nDELETE 3", 5},
        {"INSERT INTO one VALUES (0, 1), (0, 2); UPDATE one SET w = nextval('s'), id = "
         "nextval('s'); SELECT * FROM one ORDER BY v; DELETE FROM one",
         "INSERT 0 2\nUPDATE 2\n1|1|2\n3|2|4\nDELETE 2", 4},
        {"INSERT INTO one VALUES (0, 1), (0, 2); UPDATE one SET w = nextval('s') RETURNING w, "
         "currval('s'); SELECT * FROM one ORDER BY v; DELETE FROM one",
         "INSERT 0 2\n1|1\n2|2\n0|1|1\n0|2|2\nDELETE 2", 2},
        {"INSERT INTO one VALUES (0, 1), (0, 2); DELETE FROM one WHERE nextval('s') > 0 "
         "RETURNING nextval('s')",
         "INSERT 0 2\n2\n4", 4},
        {"BEGIN; UPDATE h SET v = nextval('s') RETURNING v, currval('s'); ROLLBACK",
         "BEGIN\n1|1\n2|2\n3|3\nROLLBACK", 3},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, distinct_on_keeps_all_rows_of_a_set_returning_function)
{
    static const struct answer answers[] = {
        {"SELECT DISTINCT ON (k) k, generate_series(1, id - 1) FROM t ORDER BY k, id DESC",
         "10|1\n10|2\n10|3\n20|1\n20|2", 0},
        {"SELECT DISTINCT ON (k) k, generate_series(3, generate_series(id, 4)) + k FROM t "
         "ORDER BY k DESC, id LIMIT 3",
         "30|33\n30|33\n30|34", 0},
        {"SELECT DISTINCT ON (g) generate_series(1, 2) g, id FROM t ORDER BY g, id DESC",
         "1|4\n2|4", 0},
        {"SELECT count(*) FROM (SELECT DISTINCT ON (k) k, generate_series(1, 5) FROM t) q", "3", 0},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, the_left_side_of_in_runs_again_for_each_item_with_columns)
{
    static const struct answer answers[] = {
        {"SELECT nextval('s') IN (id, k) FROM t", "t\nt\nt\nt", 4},
        {"SELECT nextval('s') IN (k, id, 7, 2) FROM t", "f\nf\nt\nf", 10},
        {"SELECT nextval('s') IN (k, 3) FROM t", "f\nf\nf\nf", 8},
        {"SELECT nextval('s') NOT IN (k, id + 1) FROM t", "f\nt\nt\nt", 8},
        {"SELECT nextval('s') IN (2, 3, NULL) FROM t", "NULL\nt\nt\nNULL", 4},
        {"SELECT id IN (nextval('s'), nextval('s') + k, 2) FROM t", "t\nt\nt\nt", 4},
        {"SELECT id IN (nextval('s'), nextval('s')) FROM t", "t\nf\nf\nf", 8},
        {"SELECT (SELECT nextval('s') IN (id, k)) FROM t", "t\nt\nt\nt", 4},
        {"SELECT nextval('s') IN (min(id), max(id)) FROM t", "t", 1},
        {"SELECT nextval('s') IN (k, '2', '9') FROM t", "f\nf\nf\nf", 8},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, a_subquery_that_is_compared_with_a_row_runs_once)
{
    static const struct answer answers[] = {
        {"SELECT (1, 30) = (SELECT nextval('s'), k) FROM t", "t\nf\nf\nf", 4},
        {"SELECT (id, k, 0) <> (SELECT nextval('s'), k, 0) FROM t", "f\nf\nf\nf", 4},
        {"SELECT (id, 15) < (SELECT nextval('s'), k) FROM t", "t\nf\nt\nf", 4},
        {"SELECT (id, 15) >= (SELECT nextval('s'), nullif(k, 20) WHERE id < 4) FROM t",
         "f\nt\nNULL\nNULL", 3},
        {"SELECT (id, 10) = (SELECT nextval('s'), nullif(k, 20) WHERE id < 4) FROM t",
         "f\nt\nNULL\nNULL", 3},
        {"SELECT (nextval('s'), nextval('s')) < (SELECT nextval('s'), k) FROM t", "f\nf\nf\nf", 8},
        {"SELECT (id, '10') = (SELECT nextval('s') * 1.0, k) FROM t", "f\nt\nf\nt", 4},
        {"SELECT (1, 2) = (SELECT nextval('s'), nextval('s')) FROM t", "t\nt\nt\nt", 2},
        {"SELECT (k + 1, 2) = (SELECT 11, nextval('s') * 0 + count(t.id)) FROM t WHERE k = 10 "
         "GROUP BY k + 1",
         "t", 1},
        {"SELECT (SELECT (t.id, g) = (SELECT nextval('s'), g) FROM generate_series(1, 1) g) FROM t",
         "t\nt\nt\nt", 4},
        {"SELECT (currval('s'), k) = (SELECT nextval('s'), k) FROM t", "t\nt\nt\nt", 4},
        {"SELECT id FROM t WHERE (id, 10) = (SELECT nextval('s'), k)", "2\n4", 4},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, the_select_list_runs_once_more_after_the_results_of_a_set)
{
    static const struct answer answers[] = {
        {"SELECT nextval('s'), generate_series(1, 2) FROM t",
         "1|1\n2|2\n4|1\n5|2\n7|1\n8|2\n10|1\n11|2", 12},
        {"SELECT generate_series(1, 2) + nextval('s') FROM t", "2\n4\n4\n6\n6\n8\n8\n10", 8},
        {"SELECT nextval('s'), generate_series(1, id - 2) FROM t", "3|1\n5|1\n6|2", 7},
        {"SELECT nextval('s'), generate_series(1, 2) FROM t LIMIT 3", "1|1\n2|2\n4|1", 4},
        {"SELECT nextval('s'), generate_series(1, 2) + 1 FROM t",
         "1|2\n2|3\n3|2\n4|3\n5|2\n6|3\n7|2\n8|3", 8},
        {"SELECT nextval('s'), generate_series(1, 2), generate_series(1, 2) + 1 FROM t",
         "1|1|2\n2|2|3\n3|1|2\n4|2|3\n5|1|2\n6|2|3\n7|1|2\n8|2|3", 8},
        {"SELECT nextval('s'), unnest(ARRAY[7, 8]) FROM t",
         "1|7\n2|8\n4|7\n5|8\n7|7\n8|8\n10|7\n11|8", 12},
        {"SELECT nextval('s'), generate_series(1, 2)", "1|1\n2|2", 3},
        {"SELECT nextval('s'), generate_series(1, generate_series(1, 2))", "1|1\n3|1\n4|2", 5},
        {"SELECT nextval('s'), generate_series(1, 2) FROM t WHERE id < 3 ORDER BY 1 DESC",
         "2|1\n2|2\n1|1\n1|2", 2},
        {"SELECT nextval('s'), generate_series(1, 2), 'a' FROM t WHERE id < 3 ORDER BY k",
         "1|1|a\n2|2|a\n4|1|a\n5|2|a", 6},
        {"SELECT DISTINCT nextval('s') / 9, generate_series(1, 1) FROM t", "0|1", 8},
        {"SELECT count(*) FROM (SELECT nextval('s'), generate_series(1, 700) FROM t) q", "2800",
         2804},
        {"SELECT * FROM (SELECT nextval('s'), generate_series(1, 2) g FROM t) q WHERE g = 2",
         "2|2\n5|2\n8|2\n11|2", 12},
        {"SELECT nextval('s'), generate_series(1, 1), '5' UNION ALL SELECT 0, 0, 0", "1|1|5\n0|0|0",
         2},
        {"SELECT nextval('s'), generate_series(1, 2) FROM t LIMIT 2", "1|1\n2|2", 2},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, a_window_function_evaluates_its_arguments_at_each_use)
{
    static const struct answer answers[] = {
        {"SELECT lag(nextval('s')) OVER (ORDER BY id) FROM t", "NULL\n1\n2\n3", 3},
        {"SELECT lead(nextval('s')) OVER (ORDER BY id) FROM t", "1\n2\n3\nNULL", 3},
        {"SELECT lag(nextval('s'), 2, -nextval('s')) OVER (ORDER BY id) FROM t", "-1\n-2\n3\n4", 4},
        {"SELECT lag(nextval('s') * 100 + id) OVER (PARTITION BY k ORDER BY id) FROM t",
         "NULL\n102\nNULL\nNULL", 1},
        {"SELECT lag(id, 1, nextval('s')::int) OVER (ORDER BY id) FROM t", "1\n1\n2\n3", 1},
        {"SELECT lag(id, nextval('s')::int % 2) OVER (ORDER BY id) FROM t", "NULL\n2\n2\n4", 4},
        {"SELECT first_value(nextval('s') * 100 + id) OVER (ORDER BY id) FROM t",
         "101\n201\n301\n401", 4},
        {"SELECT last_value(nextval('s')) OVER (ORDER BY k) FROM t", "1\n2\n3\n4", 4},
        {"SELECT nth_value(nextval('s') * 100 + id, 2) OVER (ORDER BY id) FROM t",
         "NULL\n102\n202\n302", 3},
        {"SELECT ntile(nextval('s')::int + 1) OVER (ORDER BY id) FROM t", "1\n1\n2\n2", 1},
        {"SELECT sum(nextval('s')) OVER (ORDER BY id) FROM t", "1\n3\n6\n10", 4},
        {"SELECT sum(nextval('s')) OVER (ORDER BY id ROWS 1 PRECEDING) FROM t", "1\n3\n7\n11", 6},
        {"SELECT sum(nextval('s')) FILTER (WHERE k = 10) OVER (ORDER BY id) FROM t",
         "NULL\n1\n1\n3", 2},
        {"SELECT lag(nextval('s')) OVER w, lead(nextval('s')) OVER w, nextval('s') FROM t WINDOW w "
         "AS (ORDER BY id)",
         "NULL|1|2\n3|4|5\n6|7|8\n9|NULL|10", 10},
        {"SELECT lag(nextval('s')) OVER w, lag(nextval('s')) OVER w FROM t WINDOW w AS (ORDER BY "
         "id)",
         "NULL|NULL\n1|2\n3|4\n5|6", 6},
        {"SELECT lead(nextval('s')) OVER (ORDER BY id) FROM t LIMIT 2", "1\n2", 2},
        {"SELECT sum(nextval('s')) OVER (ORDER BY id) FROM t LIMIT 2", "1\n3", 2},
        {"SELECT lead(nextval('s') || repeat('x', id)) OVER (ORDER BY id) FROM t",
         "1xx\n2xxx\n3xxxx\nNULL", 3},
        {"SELECT sum(id) FILTER (WHERE nextval('s') % 2 = 0) OVER (ORDER BY id ROWS 1 PRECEDING) "
         "FROM t",
         "NULL\n2\n3\n4", 6},
        {"SELECT nextval('s'), max(currval('s') || '') OVER (ORDER BY id) FROM t WHERE "
         "nextval('s') > 0 AND id = 1",
         "2|1", 2},
        {"SELECT count(*), sum(n) FROM (SELECT lead(nextval('s') + g, 2) OVER (PARTITION BY g / "
         "700 ORDER BY g) n FROM generate_series(1, 1500) g) q",
         "1500|2238310", 1494},
    };
    expect_answers(answers, SQL_COUNT(answers));
}

TEST(effects, a_lock_is_taken_for_the_returned_rows_only)
{
    static const char *const cases[][2] = {
        {"SELECT 1 FROM pg_advisory_lock(9); SELECT pg_advisory_unlock(9)", "1\nt"},
        {"SELECT id FROM t WHERE pg_try_advisory_lock(id) AND k = 10 LIMIT 1", "2"},
        {"SELECT pg_advisory_unlock(id) FROM t ORDER BY id",
         "WARNING 01000\nf\nt\nWARNING 01000\nf\nWARNING 01000\nf"},
    };
    struct session_fixture f;
    struct session_client *c = open_with_tables(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

/* Each draw is an entry of the log. */
TEST(effects, many_rows_need_few_draws)
{
    static const char *const statements[] = {
        "SELECT nextval('s') FROM generate_series(1, 3000)",
        "SELECT nextval('s') FROM generate_series(1, 9000) LIMIT 3000",
        "SELECT count(*) FROM t, (SELECT nextval('s') FROM generate_series(1, 3000)) q",
        "SELECT * FROM t, (SELECT nextval('s') FROM generate_series(1, 3000)) q",
        "SELECT nextval('s'), currval('s'), nextval('other') FROM generate_series(1, 3000)",
        "INSERT INTO fresh (v, n) SELECT generate_series(1, 3000), 0",
        "INSERT INTO fresh (v) SELECT generate_series(1, 3000)",
        "INSERT INTO fresh (v) SELECT nextval('other') FROM generate_series(1, 3000)",
        "UPDATE fresh SET v = nextval('s'), n = nextval('other')",
    };
    struct session_fixture f;
    struct session_client *c = open_with_tables(&f);
    /* The rows of a new table need no draws for their ids. */
    PREPARE(c, "BEGIN; CREATE TABLE fresh (id int DEFAULT nextval('s'), v int, "
               "n int DEFAULT nextval('other'))");
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        size_t before = f.node.proposal_count;
        test_context("%s", statements[i]);
        PREPARE(c, statements[i]);
        EXPECT(f.node.proposal_count - before < 100);
    }
    session_fixture_close(&f);
}

TEST(effects, an_aggregate_computes_its_inputs_once_for_each_row)
{
    static const struct answer answers[] = {
        {"SELECT sum(nextval('s')) FROM generate_series(1, 2) n GROUP BY ROLLUP (n) ORDER BY n",
         "1\n2\n3", 2},
        {"SELECT sum(nextval('s')) FILTER (WHERE v > 1) FROM h GROUP BY CUBE (host)", "3\n3", 2},
        {"SELECT min(nextval('s')), sum(nextval('s')) FILTER (WHERE nextval('s') > 2) FROM h GROUP "
         "BY CUBE (host)",
         "1|13\n1|13", 8},
        {"SELECT array_agg(nextval('s') ORDER BY nextval('s') DESC) FROM h", "{3,2,1}", 3},
    };
    expect_answers(answers, SQL_COUNT(answers));
}
