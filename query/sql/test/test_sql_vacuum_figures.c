/* SPDX-License-Identifier: Apache-2.0 */
/* VACUUM, ANALYZE, transaction ids, and the views that show them. */
#include "sql/test/changes_fixture.h"

#define UNDO "SELECT state, rows, bytes > 0 FROM pg_stat_undo ORDER BY commit_lsn, state"

static struct session_client *open_watched(struct changes *f)
{
    session_node_open(&f->node);
    f->node.activities = sql_activities_open(0, NULL, NULL);
    session_connect(&f->client, &f->node);
    session_connect(&f->other, &f->node);
    RUN(&f->client, "CREATE TABLE a " DEFINITION);
    RUN(&f->client, "INSERT INTO a SELECT i, i, 'x' FROM generate_series(1, 100) i");
    RUN(&f->client, "CHECKPOINT");
    return &f->client;
}

static void close_watched(struct changes *f)
{
    struct sql_activities *all = f->node.activities;
    changes_close(f);
    sql_activities_close(all);
}

TEST(sql_vacuum_figures, undo_is_active_then_needed_by_a_snapshot_then_cleanable_then_gone)
{
    struct changes f;
    struct session_client *c = open_watched(&f);
    RUN(&f.other, "BEGIN; UPDATE a SET v = 0 WHERE v > 90");
    EXPECT_RUN(c, UNDO, "active|10|t");
    RUN(c, "DELETE FROM a WHERE v <= 50");
    EXPECT_RUN(c, UNDO, "committed|50|t\nactive|10|t");
    RUN(&f.other, "COMMIT");
    EXPECT_RUN(c, UNDO, "cleanable|50|t\ncleanable|10|t");
    const char *counts =
        "SELECT n_live_tup, n_dead_tup, vacuum_count FROM pg_stat_user_tables WHERE relname = 'a'";
    EXPECT_RUN(c, counts, "50|60|0");
    EXPECT_RUN(c, "VACUUM a", "VACUUM");
    EXPECT_RUN(c, "SELECT count(*) FROM sys_stat_undo", "0");
    EXPECT_RUN(c, counts, "50|0|1");
    close_watched(&f);
}

TEST(sql_vacuum_figures, vacuum_names_the_snapshot_that_holds_files_and_leaves_it_its_rows)
{
    struct changes f;
    struct session_client *c = open_watched(&f);
    EXPECT_RUN(&f.other, "BEGIN; SELECT count(*) FROM a", "BEGIN\n100");
    RUN(c, "DELETE FROM a WHERE v % 2 = 0");
    EXPECT_RUN(c, "VACUUM", "NOTICE 00000\nVACUUM");
    EXPECT_CONTAINS(c->message, "oldest xmin");
    EXPECT_RUN(c, UNDO, "pinned|NULL|t");
    EXPECT_RUN(&f.other, "SELECT sum(v) FROM a; COMMIT", "5050\nCOMMIT");
    EXPECT_RUN(c, "VACUUM (VERBOSE, FULL false) d.a", "INFO 00000\nINFO 00000\nINFO 00000\nVACUUM");
    EXPECT_CONTAINS(c->message, "no snapshot");
    close_watched(&f);
}

TEST(sql_vacuum_figures, analyze_counts_the_live_rows_and_the_database_shows_both_visits)
{
    struct changes f;
    struct session_client *c = open_watched(&f);
    const char *ages = "SELECT age(datfrozenxid) > 0, age(datalastvacuum) IS NULL, "
                       "age(datalastanalyze) IS NULL FROM sys_database WHERE datname = 'd'";
    EXPECT_RUN(c, ages, "t|t|t");
    RUN(c, "DELETE FROM a WHERE v > 70");
    EXPECT_RUN(c, "ANALYZE a (v)", "ANALYZE");
    EXPECT_RUN(c, "SELECT reltuples FROM pg_class WHERE relname = 'a'", "70");
    EXPECT_RUN(c, ages, "t|t|f");
    EXPECT_RUN(c, "VACUUM FULL FREEZE ANALYZE", "VACUUM");
    EXPECT_RUN(c, ages, "t|f|f");
    EXPECT_RUN(c, "VACUUM missing", "ERROR 42P01");
    EXPECT_RUN(c, "VACUUM (fast)", "ERROR 42601");
    EXPECT_RUN(c, "BEGIN; VACUUM", "BEGIN\nERROR 25001");
    close_watched(&f);
}

TEST(sql_vacuum_figures, a_transaction_keeps_its_id_and_others_see_it_open)
{
    struct changes f;
    struct session_client *c = open_watched(&f);
    char want[100];
    int id = (int)f.node.store.index + 1;
    (void)snprintf(want, sizeof want, "BEGIN\nNULL\n%d\nUPDATE 1\n%d|1", id, id);
    EXPECT_RUN(c,
               "BEGIN; SELECT txid_current_if_assigned(); SELECT txid_current(); "
               "UPDATE a SET v = 0 WHERE v = 1; SELECT txid_current(), age(txid_current())",
               want);
    (void)snprintf(want, sizeof want, "%d|%d:%d:%d", id + 1, id, id + 2, id);
    EXPECT_RUN(&f.other, "SELECT txid_current(), txid_current_snapshot()", want);
    RUN(c, "COMMIT");
    (void)snprintf(want, sizeof want, "%d", id);
    EXPECT_RUN(c, "SELECT transaction_id FROM pg_stat_undo", want);
    EXPECT_RUN(c, "SELECT txid_snapshot_xmin('4:9:4'), txid_snapshot_xmax('4:9:4')", "4|9");
    close_watched(&f);
}
