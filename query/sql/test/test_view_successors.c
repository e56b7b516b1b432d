/* SPDX-License-Identifier: Apache-2.0 */
/* Rule R13: changes of a table's columns leave its materialized views as they are. */
#include "base/mem.h"
#include "sql/test/views_fixture.h"

#define STACK                                                                                      \
    DAYS "; CREATE MATERIALIZED VIEW months AS SELECT time_bucket('1 month', b) b, k, sum(n) n "   \
         "FROM days GROUP BY 1, 2"
#define TOTALS                                                                                     \
    "SELECT count(*), sum(n) FROM days UNION ALL SELECT count(*), sum(n) FROM months UNION ALL "   \
    "SELECT count(*), count(*) FROM r"
#define FROZEN_TOTALS "184|736\n6|736\n112|112"
#define BOUNDARIES "SELECT frozen_until::date FROM pg_stat_materialized_views ORDER BY relname"

/* The rows before December 4 have expired. */
static struct session_client *open_expired(struct session_fixture *f, const char *table)
{
    struct session_client *c = views_fixture_open(f, table, STACK);
    PREPARE(c, "ALTER TABLE r SET RETENTIONS 29d");
    lead_and_expire(&f->node);
    EXPECT_RUN(c, TOTALS, FROZEN_TOTALS);
    return c;
}

static void expect_relations(struct session_fixture *f, size_t count)
{
    EXPECT_UINT(catalog_table_count(f->node.store.db->versions.current->catalog), count);
}

TEST(view_successors, r13_frozen_buckets_survive_each_change_of_the_table)
{
    static const char *const tables[] = {REPLACING_TABLE, HYPERTABLE};
    static const char *const changes[] = {
        "ALTER TABLE r ADD checked bool NOT NULL DEFAULT false, ADD u int DEFAULT 7",
        "ALTER TABLE r ALTER u TYPE text USING 'u' || u",
        "ALTER TABLE r RENAME v TO w; ALTER TABLE r RENAME ts TO at; ALTER TABLE r RENAME k TO h",
        "BEGIN; ALTER TABLE r ADD a int DEFAULT 1; ALTER TABLE r ADD b int DEFAULT 2; COMMIT",
        "BEGIN; ALTER TABLE r ADD c int DEFAULT 1; ROLLBACK",
        "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE r; ALTER TABLE r ADD c int DEFAULT 1; END",
        "ALTER TABLE r DROP checked; ALTER MATERIALIZED VIEW days RENAME b TO day",
    };
    for (size_t t = 0; t < SQL_COUNT(tables); t++) {
        struct session_fixture f;
        struct session_client *c = open_expired(&f, tables[t]);
        size_t count = catalog_table_count(f.node.store.db->versions.current->catalog);
        for (size_t i = 0; i < SQL_COUNT(changes); i++) {
            test_context("%s; %s", tables[t], changes[i]);
            PREPARE(c, changes[i]);
            EXPECT_RUN(c, TOTALS, FROZEN_TOTALS);
            EXPECT_RUN(c, BOUNDARIES, "2023-12-04\nNULL");
            lead_and_expire(&f.node);
            EXPECT_RUN(c, TOTALS, FROZEN_TOTALS);
            expect_relations(&f, count);
        }
        PREPARE(c, "INSERT INTO r (at, w, h) VALUES ('2023-12-20 01:00Z', 5, 'a')");
        EXPECT_RUN(c, TOTALS, "184|741\n6|741\n113|113");
        EXPECT_RUN(c, "SELECT DISTINCT u, a, c FROM r WHERE w = 1", "u7|1|1");
        session_fixture_close(&f);
    }
}

TEST(view_successors, r13_series_that_lose_their_tag_share_their_frozen_buckets)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(
        &f, HYPERTABLE,
        "ALTER TABLE r ADD g int NOT NULL DEFAULT 1; ALTER TABLE r SET (tsdb.segmentby = 'k, g'); "
        "INSERT INTO r SELECT ts - interval '2 days', 2, k, 2 FROM r; " STACK);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-12-01Z')");
    char *before =
        mem_format("%s", session_run(c, "TABLE days UNION ALL TABLE months ORDER BY 1, 3"));
    static const char *const changes[] = {
        "ALTER TABLE r ALTER g TYPE text USING 'g' || v", "ALTER TABLE r DROP g",
        "ALTER TABLE r ADD z int NOT NULL DEFAULT 3; ALTER TABLE r SET (tsdb.segmentby = 'z, k')"};
    for (size_t i = 0; i < SQL_COUNT(changes); i++) {
        PREPARE(c, changes[i]);
        EXPECT_RUN(c, "TABLE days UNION ALL TABLE months ORDER BY 1, 3", before);
        lead(&f.node);
        EXPECT_RUN(c, "SELECT sum(n) FROM days UNION ALL SELECT sum(n) FROM months", "2208\n2208");
    }
    EXPECT_RUN(c, "ALTER TABLE r SET (tsdb.segmentby = 'z')", "NOTICE 00000\nALTER TABLE");
    EXPECT_RUN(c, "ALTER TABLE r SET (tsdb.segmentby = 'k, v')", "NOTICE 00000\nALTER TABLE");
    EXPECT_RUN(c,
               "SELECT attname FROM timescaledb_information.compression_settings "
               "WHERE segmentby_column_index > 0 ORDER BY 1",
               "k\nz");
    mem_free(before);
    session_fixture_close(&f);
}

TEST(view_successors, r13_a_conversion_cannot_make_a_tag_of_a_view_a_column)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, REPLACING_TABLE,
                           "ALTER TABLE r ADD TAG site text; CREATE MATERIALIZED VIEW sites AS "
                           "SELECT time_bucket('1 day', ts), site, sum(v) FROM r GROUP BY 1, 2");
    EXPECT_CONTAINS(
        session_run(c, "SELECT create_hypertable('r', 'ts', 'k', 2, migrate_data => true)"),
        "ERROR 2BP01");
    EXPECT_CONTAINS(c->message, "cannot change how \"site\" is stored");
    session_fixture_close(&f);
}

TEST(view_successors, r13_deleted_and_expired_buckets_stay_away)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, MONTHS);
    PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 80d");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, "SELECT b::date, n FROM months ORDER BY 1", "2023-11-01|120\n2023-12-01|124");
    PREPARE(c, "ALTER TABLE r ADD u int DEFAULT 1");
    EXPECT_RUN(c, "SELECT b::date, n FROM months ORDER BY 1", "2023-11-01|120\n2023-12-01|124");
    session_fixture_close(&f);

    c = open_expired(&f, HYPERTABLE);
    PREPARE(c, "SELECT remove_retention_policy('r'); DELETE FROM days WHERE b < '2023-12-04Z'");
    PREPARE(c, "INSERT INTO r VALUES ('2023-08-01Z', 1, 'a')");
    PREPARE(c, "ALTER TABLE r ADD u int DEFAULT 1");
    EXPECT_RUN(c, TOTALS, "28|112\n1|112\n113|113");
    session_fixture_close(&f);
}

TEST(view_successors, a_series_without_rows_gets_the_default_of_a_new_tag)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, DAYS);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2024-01-01Z')");
    PREPARE(c, "ALTER TABLE r ADD TAG site text NOT NULL DEFAULT 'north'");
    PREPARE(c, "INSERT INTO r (ts, v, k) VALUES ('2024-01-01 12:00Z', 1, 'a')");
    EXPECT_RUN(c, "SELECT site, (SELECT sum(n) FROM days) FROM r", "north|737");
    session_fixture_close(&f);
}

TEST(view_successors, a_failed_rewrite_leaves_no_hidden_relation)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, HYPERTABLE);
    size_t count = catalog_table_count(f.node.store.db->versions.current->catalog);
    EXPECT_RUN(c, "ALTER TABLE r ADD u int DEFAULT 1 CHECK (u > 1)", "NOTICE 00000\nERROR 23514");
    expect_relations(&f, count);
    PREPARE(c, "BEGIN; DELETE FROM days WHERE b < '2023-08-01Z'");
    EXPECT_RUN(c, "ALTER TABLE r ADD u int DEFAULT 1", "ERROR 25001");
    PREPARE(c, "ROLLBACK");
    EXPECT_RUN(c, TOTALS, FROZEN_TOTALS);
    session_fixture_close(&f);
}

TEST(view_successors, r13_the_buckets_of_a_closed_view_do_not_change)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, HYPERTABLE);
    PREPARE(c, "BEGIN; ALTER TABLE r ADD u int DEFAULT 1");
    EXPECT_RUN(c, TOTALS, FROZEN_TOTALS);
    EXPECT_UINT(ask_view(&f.node.store, "days", ROLLUP_DELETE, 0, INT64_MAX), ERR_FULL);
    PREPARE(c, "COMMIT");
    EXPECT_RUN(c, TOTALS, FROZEN_TOTALS);
    EXPECT_OK(ask_view(&f.node.store, "days", ROLLUP_DELETE, 0, INT64_MAX));
    session_fixture_close(&f);
}

TEST(view_successors, r13_only_frozen_buckets_must_be_as_in_the_snapshot)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    PREPARE(c, "INSERT INTO r VALUES ('2023-12-20 01:00Z', 5, 'a')");
    PREPARE(c, "BEGIN; SELECT count(*) FROM r");
    lead(&f.node);
    PREPARE(c, "ALTER TABLE r ADD u int DEFAULT 1; COMMIT");
    EXPECT_RUN(c, TOTALS, "184|741\n6|741\n113|113");

    PREPARE(c, "BEGIN; SELECT count(*) FROM r");
    EXPECT_OK(ask_view(&f.node.store, "days", ROLLUP_DELETE, 0, INT64_MAX));
    EXPECT_RUN(c, "ALTER TABLE r ADD w int DEFAULT 1", "ERROR 40001");
    session_fixture_close(&f);
}
