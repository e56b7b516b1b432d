/* SPDX-License-Identifier: Apache-2.0 */
/* Scans through the column cache, against the same scans without it. */
#include "sql/test/session_fixture.h"
#include "tsdb/state/db.h"

#define COLUMNS                                                                                    \
    "(day date NOT NULL, id int, k int, price numeric(9, 2), x float8, flag char(3), note text)"

static const char *const queries[] = {
    "SELECT md5(string_agg(id::text, ',')), sum(day - '2020-01-01'), max(note || flag) FROM t",
    "SELECT count(*), sum(id::int8 * k) FROM t WHERE k BETWEEN -9 AND 40 AND price <> 1 AND x < "
    "900",
    "SELECT count(*) FROM t WHERE flag <> 'f1' AND note > 'n5' AND k IS NOT NULL",
    "SELECT count(*), sum(id + 1) FROM t WHERE day BETWEEN '2020-01-03' AND '2020-02-05' AND k IS "
    "NULL",
    "SELECT count(*), sum(id) FROM t WHERE flag IN ('f0', 'f3 ', NULL) AND note IN ('n7', 'n90', "
    "'')",
    "SELECT flag, count(k), sum(price), avg(price * k), min(id) FROM t GROUP BY 1 ORDER BY 1",
    "SELECT count(*), sum(price) FROM t JOIN generate_series(-50, 900, 10) n ON n = k",
    "SELECT count(*), sum(v) FROM (SELECT k, id v FROM t UNION ALL SELECT id, k FROM t) u JOIN "
    "generate_series(1, 90, 7) n ON n = k",
    "SELECT sum(price), min(x) FROM t WHERE k > 100",
    "SELECT id FROM t WHERE k = 3 ORDER BY day DESC, id LIMIT 9",
    "SELECT count(*), sum(id), max(x) FROM t WHERE note = 'n7'",
    "SELECT id FROM t WHERE note = 'n7' ORDER BY day DESC, id LIMIT 30",
};

static void run_backward(void *threads, size_t count, void (*job)(void *argument, size_t index),
                         void *argument)
{
    (void)threads;
    for (size_t i = count; i-- > 0;) {
        job(argument, i);
    }
}

static void change(struct session_client *c, const char *text)
{
    test_context("%s", text);
    EXPECT(strstr(session_run(c, text), "ERROR") == NULL);
}

static void insert(struct session_client *c, int first, int last)
{
    char text[400];
    (void)snprintf(
        text, sizeof text,
        "INSERT INTO t SELECT date '2020-01-01' + i %% 41, i, nullif(i %% 301 - 50, 7), i %% 999 / "
        "4.0, i %% 1000, 'f' || nullif(i %% 5, 2), 'n' || i %% 701 FROM generate_series(%d, %d) i",
        first, last);
    change(c, text);
}

static void compare(struct session_node *n, struct session_client *c)
{
    struct part_cache *cache = n->store.db->column_cache;
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        test_context("%s", queries[i]);
        n->store.db->column_cache = NULL;
        char *want = mem_strdup(session_run(c, queries[i]));
        EXPECT_STR(c->message, "");
        n->store.db->column_cache = cache;
        EXPECT_RUN(c, queries[i], want);
        mem_free(want);
    }
    EXPECT(part_cache_size(cache) > 0);
}

static void play(const char *definition)
{
    struct sql_helpers helpers = {run_backward, NULL, 1, 4096};
    struct session_node n;
    struct session_client c;
    session_node_open(&n);
    n.helpers = &helpers;
    session_connect(&c, &n);
    change(&c, definition);
    change(&c, "CREATE TABLE neighbour AS SELECT i::text FROM generate_series(1, 600) i");
    insert(&c, 1, 30000);
    EXPECT_OK(checkpoint(&n.store, NULL));
    insert(&c, 30001, 39000);
    EXPECT_OK(checkpoint(&n.store, NULL));
    compare(&n, &c);
    insert(&c, 39001, 39300);
    change(&c, "DELETE FROM t WHERE id IN (30, 20000, 35000)");
    change(&c, "UPDATE t SET k = 3 WHERE id IN (2048, 9999)");
    compare(&n, &c);
    EXPECT_OK(checkpoint(&n.store, NULL));
    helpers.core_count = 2;
    compare(&n, &c);
    session_disconnect(&c);
    session_node_close(&n);
}

TEST(cached_scans, an_ordinary_table_has_the_same_rows)
{
    play("CREATE TABLE t " COLUMNS);
}

TEST(cached_scans, a_hypertable_whose_parts_overlap_has_the_same_rows)
{
    play("CREATE TABLE t " COLUMNS "; SELECT create_hypertable('t', 'day')");
}

TEST(cached_scans, sessions_share_the_sample_of_a_large_table)
{
    static const char query[] = "EXPLAIN (FORMAT JSON) SELECT * FROM t WHERE s LIKE '1%'";
    struct session_node n;
    struct session_client first;
    struct session_client second;
    session_node_open(&n);
    session_connect(&first, &n);
    session_connect(&second, &n);
    change(&first, "CREATE TABLE t AS SELECT i::text s FROM generate_series(1, 66000) i");
    EXPECT_OK(checkpoint(&n.store, NULL));
    uint64_t calls = fake_disk_calls(n.store.disk);
    const char *plan = session_run(&first, query);
    EXPECT(fake_disk_calls(n.store.disk) > calls);
    calls = fake_disk_calls(n.store.disk);
    EXPECT_RUN(&second, query, plan);
    EXPECT_UINT(fake_disk_calls(n.store.disk), calls);
    session_disconnect(&first);
    session_disconnect(&second);
    session_node_close(&n);
}
