/* SPDX-License-Identifier: Apache-2.0 */
/* A session whose test does the leader's work for materialized views. Now is 2024-01-02 03:04:05.
 *
 * The table r has a row with v = 1 for every 6 hours of the second half of 2023, in the series a. */
#ifndef TIDEMARK_SQL_TEST_VIEWS_FIXTURE_H
#define TIDEMARK_SQL_TEST_VIEWS_FIXTURE_H

#include "sql/states/view_engine.h"
#include "sql/test/tables_fixture.h"
#include "tsdb/test/rollup_fixture.h"

#define REPLACING_TABLE                                                                            \
    "CREATE TABLE r (ts timestamptz NOT NULL, v int8) TAGS (k text NOT NULL) PRIMARY TAGS (k)"
#define HYPERTABLE                                                                                 \
    "CREATE TABLE r (ts timestamptz NOT NULL, v int8, k text) "                                    \
    "WITH (tsdb.hypertable, tsdb.segmentby = 'k')"
#define HALF_YEAR                                                                                  \
    "INSERT INTO r SELECT t, 1, 'a' FROM "                                                         \
    "generate_series(timestamptz '2023-07-01Z', '2023-12-31 18:00Z', '6 hours') t"
#define VIEW_OF(name, bucket)                                                                      \
    "CREATE MATERIALIZED VIEW " name " AS SELECT time_bucket(" bucket ") b, k, sum(v) n "          \
    "FROM r GROUP BY 1, 2"
#define MONTHS VIEW_OF("months", "'1 month', ts")
#define DAYS VIEW_OF("days", "'1 day', ts")

/* One pass. It leaves the series that cannot be computed dirty. */
UNUSED_OK static void refresh_all(struct fixture *f)
{
    struct rollup_pass pass = {0};
    for (size_t count = 0; count == 0 || pass.view_id != 0; count++) {
        struct buf body = {0};
        struct tsdb_view *v = tsdb_view_pin(f->db);
        struct rollup_engine *engine = sql_view_engine_open(NULL);
        enum err_code code = rollup_refresh_make(v, engine, &pass, &body, &f->err);
        sql_view_engine_close(engine);
        tsdb_view_unpin(v);
        EXPECT(code == ERR_OK || code == ERR_INVALID);
        EXPECT(body.size == 0 || apply_slice(f, &body) == ERR_OK);
        REQUIRE(count < 1000);
    }
}

/* Stores all buckets that have ended. 'node' is a struct session_node. */
UNUSED_OK static void lead(void *node)
{
    struct session_node *n = node;
    atomic_store(&n->store.db->commit_time_us, (uint64_t)n->now_ns / 1000);
    advance(&n->store, ((uint64_t)n->now_ns / 1000000) - ROLLUP_GRACE_MS);
    refresh_all(&n->store);
}

UNUSED_OK static void lead_and_expire(struct session_node *n)
{
    lead(n);
    expire(&n->store, (uint64_t)n->now_ns / 1000000);
}

UNUSED_OK static struct session_client *views_fixture_open_at(struct session_fixture *f,
                                                              uint32_t cluster_version,
                                                              const char *table, const char *views)
{
    session_node_open_at(&f->node, cluster_version);
    session_connect(&f->client, &f->node);
    PREPARE(&f->client, table);
    PREPARE(&f->client, HALF_YEAR);
    PREPARE(&f->client, views);
    lead(&f->node);
    return &f->client;
}

UNUSED_OK static struct session_client *views_fixture_open(struct session_fixture *f,
                                                           const char *table, const char *views)
{
    return views_fixture_open_at(f, CLUSTER_VERSION_MAX, table, views);
}

#endif
