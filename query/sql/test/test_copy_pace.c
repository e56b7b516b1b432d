/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/session_state.h"
#include "sql/test/views_fixture.h"
#include "tsdb/test/fixture_ended.h"

#define TOTALS "SELECT sum(v) FROM r UNION ALL SELECT sum(n) FROM days"

/* Like the leader, it takes a checkpoint only if its search has made a list. */
static void retire_in_pause(void *self, uint64_t ms)
{
    struct fixture *f = &node_of(self)->store;
    struct buf body = make_retirement(f);
    (void)ms;
    REQUIRE(body.size > 0);
    retire_with(f, body);
}

/* 200 ended series have a row and a frozen bucket, and 200 more have only the bucket. */
static struct session_client *open_history(struct session_fixture *f, const char *table)
{
    struct session_client *c = views_fixture_open(f, table, DAYS);
    PREPARE(c, "INSERT INTO r SELECT '2023-08-01Z', 1, 'p' || i FROM generate_series(1, 400) i; "
               "INSERT INTO r SELECT '2023-12-10Z', 1, 'p' || i FROM generate_series(1, 200) i; "
               "ALTER TABLE r SET RETENTIONS 29d");
    lead_and_expire(&f->node);
    allow_retiring(&f->node.store);
    retire_all(&f->node.store);
    PREPARE(c, "INSERT INTO r VALUES ('2024-01-01Z', 1, 'a')");
    EXPECT_OK(set_setting(&f->node.store, "ts.series.retire_min_count", "10000"));
    EXPECT_RUN(c, TOTALS, "313\n1337");
    c->session->backend.pause = retire_in_pause;
    return c;
}

TEST(copy_pace, a_rewrite_copies_more_ended_series_than_the_limits_allow)
{
    static const char *const tables[] = {REPLACING_TABLE, HYPERTABLE,
                                         HYPERTABLE "; CREATE UNIQUE INDEX ON r (k, ts)"};
    static const char *const limits[] = {"ts.series.max_count", "ts.series.max_per_table"};
    for (size_t i = 0; i < 2 * SQL_COUNT(tables); i++) {
        struct session_fixture f;
        test_context("%s; %s", tables[i / 2], limits[i % 2]);
        struct session_client *c = open_history(&f, tables[i / 2]);
        EXPECT_OK(set_setting(&f.node.store, limits[i % 2], "64"));
        tsdb_series_set_budget(f.node.store.db, 24000);
        PREPARE(c, "ALTER TABLE r ADD u int NOT NULL DEFAULT 7");
        tsdb_series_set_budget(f.node.store.db, 0);
        EXPECT_RUN(c, "SELECT sum(u), count(DISTINCT k) FROM r", "2191|201");
        EXPECT_RUN(c, TOTALS, "313\n1337");
        lead(&f.node);
        EXPECT_RUN(c, TOTALS, "313\n1337");
        EXPECT_RUN(c, "SELECT sum(n) FROM days WHERE k = 'p7'", "2");
        session_fixture_close(&f);
    }
}

TEST(copy_pace, a_rewrite_finds_a_duplicate_key_among_ended_series)
{
    struct session_fixture f;
    struct session_client *c = open_history(&f, HYPERTABLE);
    PREPARE(c, "ALTER TABLE r ADD u text; UPDATE r SET u = k; CREATE UNIQUE INDEX ON r (u, ts)");
    allow_retiring(&f.node.store);
    retire_all(&f.node.store);
    EXPECT_OK(set_setting(&f.node.store, "ts.series.max_count", "64"));
    EXPECT_CONTAINS(
        session_run(c, "ALTER TABLE r ALTER u TYPE text USING replace(u, 'p200', 'p1')"),
        "ERROR 23505");
    EXPECT_RUN(c, TOTALS, "313\n1337");
    session_fixture_close(&f);
}
