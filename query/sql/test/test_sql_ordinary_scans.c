/* SPDX-License-Identifier: Apache-2.0 */
/* Queries of ordinary tables. Their rows are those of numbered_row(). */
#include "sql/test/sql_fixture.h"
#include "tsdb/test/keyed_fixture.h"

static void open_with_rows(struct sql_fixture *f, int64_t count)
{
    sql_fixture_open(f);
    EXPECT_OK(raise_cluster_version(&f->store, 3));
    create_keyed(&f->store, "k", ID_OF_O);
    insert_numbered(&f->store, "k", 0, count / 2);
    EXPECT_OK(checkpoint(&f->store, NULL));
    insert_numbered(&f->store, "k", count / 2, count);
}

static bool plan_has(struct sql_fixture *f, const char *text, const char *line)
{
    f->settings.push_down_off = false;
    return strstr(sql_fixture_run(f, bytes_str(text)), line) != NULL;
}

TEST(sql_ordinary_scans, only_their_names_find_the_hidden_fields)
{
    struct sql_fixture f;
    open_with_rows(&f, 4);
    EXPECT_SQL_IN(&f, "SELECT * FROM k WHERE id = 3", "3|s3|1.5|1970-01-01 00:00:00.000003+00");
    EXPECT_SQL_IN(&f, "SELECT ctid, ctid_block, pg_typeof(k.ctid) FROM k WHERE id = 3",
                  "1027|1|bigint");
    EXPECT_SQL_IN(&f, "SELECT a.ctid, n FROM k a (n) WHERE ctid > 1026", "1027|3");
    EXPECT_SQL_IN(&f, "SELECT a FROM k a WHERE id = 0", "(0,s0,0,\"1970-01-01 00:00:00+00\")");
    EXPECT_SQL_IN(&f, "SELECT count(*) FROM k a NATURAL JOIN k b", "4");
    EXPECT_SQL_IN(&f, "SELECT b FROM k a LEFT JOIN k b ON false LIMIT 1", "NULL");
    EXPECT_SQL_IN(&f, "SELECT ctid FROM (SELECT * FROM k) s", "ERROR 42703");
    EXPECT_SQL_IN(&f, "SELECT ctid FROM m", "ERROR 42703");
    sql_fixture_close(&f);
}

TEST(sql_ordinary_scans, row_ids_are_numbers_and_no_times)
{
    struct sql_fixture f;
    open_with_rows(&f, 3000);
    EXPECT_SQL_IN(&f, "SELECT min(ctid), max(ctid), sum(ctid), count(ctid) FROM k",
                  "1024|4023|7570500|3000");
    EXPECT_SQL_IN(&f, "SELECT max(ctid) FROM k", "4023");
    EXPECT_SQL_IN(&f, "SELECT ctid FROM k ORDER BY ctid DESC LIMIT 2", "4023\n4022");
    EXPECT_SQL_IN(&f, "SELECT count(*) FROM k WHERE ctid BETWEEN 2000 AND 2999", "1000");
    EXPECT_SQL_IN(&f, "SELECT ctid / 2048, count(*) FROM k GROUP BY 1 ORDER BY 1",
                  "0|1024\n1|1976");
    EXPECT_SQL_IN(&f, "SELECT last(id) FROM k", "ERROR 0A000");
    EXPECT_SQL_IN(&f, "SELECT last(id, at) % 100 FROM k", "99");
    sql_fixture_close(&f);
}

TEST(sql_ordinary_scans, filters_and_aggregates_are_pushed_down)
{
    struct sql_fixture f;
    open_with_rows(&f, 3000);
    EXPECT_SQL_IN(&f, "SELECT count(*), sum(id), max(at) FROM k WHERE x < 50",
                  "100|4950|1970-01-01 00:00:00.000099+00");
    EXPECT(plan_has(&f, "EXPLAIN SELECT sum(id) FROM k WHERE x < 50", "Column filter"));
    EXPECT(plan_has(&f, "EXPLAIN SELECT sum(id) FROM k WHERE x < 50", "Partial aggregates"));
    sql_fixture_close(&f);
}

/* Expects a part of the plan as it was run. */
#define EXPECT_PLAN(f, text, part)                                                                 \
    do {                                                                                           \
        (f)->settings.push_down_off = false;                                                       \
        EXPECT_CONTAINS(                                                                           \
            sql_fixture_run((f), bytes_str("EXPLAIN (ANALYZE, COSTS off, TIMING off) " text)),     \
            (part));                                                                               \
    } while (0)

TEST(sql_ordinary_scans, an_index_finds_few_rows_and_a_scan_many)
{
    struct sql_fixture f;
    open_with_rows(&f, 3000);
    EXPECT_PLAN(&f, "SELECT * FROM k WHERE name = 's7' AND id = 107",
                "Scan on k  (rows=1 candidates=1 loops=1)\n  Index: k_pkey for (id = 107)");
    EXPECT_PLAN(&f, "SELECT * FROM k WHERE name = 's7'", "(rows=30 candidates=30 ");
    EXPECT_PLAN(&f, "SELECT * FROM k WHERE id IN (1, 2999, 3000, 1)", "(rows=2 candidates=2 ");
    EXPECT_PLAN(&f, "SELECT sum(id) FROM k WHERE id BETWEEN 1490 AND 1509", " candidates=20 ");
    EXPECT_PLAN(&f, "SELECT * FROM k WHERE at < '1970-01-01 00:00:00.000002Z'", " candidates=60 ");
    EXPECT_PLAN(&f, "SELECT * FROM k WHERE id >= 1000", "(rows=2000 candidates=0 ");
    EXPECT_PLAN(&f, "SELECT (SELECT x FROM k WHERE id = i) FROM m",
                "(rows=4 candidates=4 loops=5)");
    f.parameters = (const char *const[]){"5"};
    EXPECT_PLAN(&f, "SELECT * FROM k WHERE id = $1", "(rows=1 candidates=1 ");
    f.settings.push_down_off = true;
    EXPECT(strstr(sql_fixture_run(&f, bytes_str("EXPLAIN SELECT * FROM k WHERE id = 1")),
                  "Index") == NULL);
    sql_fixture_close(&f);
}

TEST(sql_ordinary_scans, an_order_by_a_key_stops_at_its_limit)
{
    struct sql_fixture f;
    open_with_rows(&f, 3000);
    EXPECT_SQL_IN(&f, "SELECT id FROM k ORDER BY id DESC LIMIT 2 OFFSET 3", "2996\n2995");
    EXPECT_PLAN(&f, "SELECT id FROM k ORDER BY id DESC LIMIT 2 OFFSET 3",
                "(rows=5 candidates=5 loops=1)\n              Index order: k_pkey backward");
    EXPECT_PLAN(&f, "SELECT * FROM k WHERE id > 100 ORDER BY id LIMIT 10", " candidates=10 ");
    EXPECT_PLAN(&f, "SELECT * FROM k ORDER BY at, id LIMIT 10", "(rows=30 candidates=30 ");
    /* It gives up the index for a condition that few rows pass. */
    EXPECT_SQL_IN(&f, "SELECT id FROM k WHERE x > 1400 ORDER BY id LIMIT 1", "2801");
    EXPECT_PLAN(&f, "SELECT id FROM k WHERE x > 1400 ORDER BY id LIMIT 1", " candidates=60 ");
    sql_fixture_close(&f);
}

TEST(sql_ordinary_scans, a_small_input_of_a_join_selects_the_rows_of_the_other)
{
    struct sql_fixture f;
    open_with_rows(&f, 3000);
    EXPECT_PLAN(&f, "SELECT * FROM m JOIN k ON id = rack WHERE name = 's2'",
                "Scan on m  (rows=2 loops=1)\n        Tags from the join: (rack = right key ");
    EXPECT_PLAN(&f, "SELECT * FROM k LEFT JOIN m ON id = rack WHERE id = 1",
                "Scan on m  (rows=3 loops=1)");
    EXPECT_PLAN(&f, "SELECT * FROM k a JOIN k b ON b.id = a.id + 1 WHERE a.name = 's2'",
                "(rows=30 candidates=30 loops=1)\n        Index: k_pkey for (id = left key ");
    sql_fixture_close(&f);
}

TEST(sql_ordinary_scans, a_time_series_is_aggregated_before_a_join)
{
    struct sql_fixture f;
    open_with_rows(&f, 4);
    EXPECT_SQL_IN(&f,
                  "SELECT name, count(*), count(time), avg(m.x) FROM k LEFT JOIN m ON id = rack"
                  " WHERE id > 1 GROUP BY 1 ORDER BY 1",
                  "s2|2|2|-1\ns3|1|0|NULL");
    EXPECT_PLAN(&f, "SELECT name, avg(m.x), count(*) FROM m JOIN k ON id = rack GROUP BY 1",
                "Partial aggregates: sum(x), count(*)");
    EXPECT_PLAN(&f, "SELECT name, sum(i) FROM k LEFT JOIN m ON id = rack GROUP BY 1",
                "Scan on m  (rows=2 loops=1)");
    EXPECT_PLAN(&f, "SELECT name, max(time) FROM k JOIN m ON id = rack GROUP BY 1",
                "the newest of each series");
    sql_fixture_close(&f);
}

TEST(sql_ordinary_scans, a_group_by_the_primary_key_has_the_other_columns)
{
    struct sql_fixture f;
    open_with_rows(&f, 4);
    EXPECT_SQL_IN(&f,
                  "SELECT name, count(*), upper(name) FROM k JOIN m ON id = rack GROUP BY id"
                  " HAVING k.x > 0 ORDER BY at",
                  "s1|3|S1\ns2|2|S2");
    EXPECT_SQL_IN(&f, "SELECT id FROM k GROUP BY name", "ERROR 42803");
    EXPECT_SQL_IN(&f, "SELECT name FROM k GROUP BY ROLLUP (id)", "ERROR 42803");
    EXPECT_SQL_IN(&f, "SELECT b.name FROM k a, k b GROUP BY a.id", "ERROR 42803");
    sql_fixture_close(&f);
}
