/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/session_state.h"
#include "sql/test/restore_fixture.h"

#define TOTALS "SELECT k, count(*), sum(v) FROM r WHERE ts > '-infinity' GROUP BY k ORDER BY k"
#define KEEP_SHORT "ALTER TABLE r KEEP ROWS FOR 30d, 1d FOR 90d, 7d FOREVER"

static void lead_in_pause(void *self, uint64_t ms)
{
    session_node_pause(self, ms);
    lead(node_of(self));
}

static void expire_rows(struct session_fixture *f)
{
    PREPARE(&f->client, KEEP_SHORT);
    PREPARE(&f->client, "ALTER TABLE r SET (retention_start = '2000-01-01')");
    lead_and_expire(&f->node);
    lead_and_expire(&f->node);
}

/* Both levels have frozen buckets, and the table takes rows of their times. */
static struct session_client *open_for_backfill(struct session_fixture *f, const char *table)
{
    struct session_client *c = views_fixture_open(f, table, KEEP_SHORT);
    c->session->backend.pause = lead_in_pause;
    PREPARE(c, "SET client_min_messages = warning");
    expire_rows(f);
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 1y, 1d FOR 1y, 7d FOREVER");
    return c;
}

TEST(late_history, a_backfill_counts_at_once_and_outlives_its_rows)
{
    static const char *const changes[] = {
        "SELECT 1", "SELECT drop_chunks('r', timestamptz '2023-12-10Z')",
        "DELETE FROM r WHERE ts < '2023-11-10 7:00Z'", "ALTER TABLE r ALTER v TYPE numeric"};
    for (size_t i = 0; i < 2 * SQL_COUNT(changes); i++) {
        struct session_fixture f;
        struct session_client *c = open_for_backfill(&f, i % 2 == 0 ? REPLACING_TABLE : HYPERTABLE);
        EXPECT_RUN(c,
                   "INSERT INTO r SELECT timestamptz '2023-07-01Z' + i * interval '6h', 2, 'b' "
                   "FROM generate_series(1, 700) i; " TOTALS,
                   "INSERT 0 700\na|736|736\nb|700|1400");
        EXPECT_RUN(c, TOTALS, "a|736|736\nb|700|1400");
        PREPARE(c, changes[i / 2]);
        EXPECT_RUN(c, TOTALS, "a|736|736\nb|700|1400");
        expire_rows(&f);
        EXPECT_RUN(c, TOTALS, "a|736|736\nb|700|1400");
        EXPECT_RUN(c, "SET read_history = off; SELECT min(ts) > '2023-12-01' FROM r", "SET\nt");
        session_fixture_close(&f);
    }
}

TEST(late_history, a_row_that_may_be_a_repeat_counts_with_a_warning)
{
    struct session_fixture f;
    struct session_client *c = open_for_backfill(&f, REPLACING_TABLE);
    PREPARE(c, "INSERT INTO r VALUES ('2023-11-01 1:00Z', 1000, 'a')");
    EXPECT_CONTAINS(c->message, "may count twice");
    for (int round = 0; round < 2; round++) {
        EXPECT_CONTAINS(session_run(c, TOTALS), "a|737|1736");
        EXPECT_CONTAINS(c->message, "the result may be incomplete");
        PREPARE(c, "ALTER TABLE r ALTER v TYPE float8");
        expire_rows(&f);
    }
    session_fixture_close(&f);
}

TEST(late_history, an_upsert_reaches_a_late_row_and_leaves_a_gap_for_a_counted_one)
{
    struct session_fixture f;
    struct session_client *c =
        open_for_backfill(&f, HYPERTABLE "; CREATE UNIQUE INDEX ON r (k, ts)");
    PREPARE(c, "DELETE FROM r WHERE ts < '2023-12-10 7:00Z'");
    for (int round = 0; round < 2; round++) {
        PREPARE(c, "INSERT INTO r VALUES ('2023-12-10 12:00Z', 1, 'b') ON CONFLICT (k, ts) DO "
                   "UPDATE SET v = 5");
    }
    EXPECT_RUN(c, TOTALS, "a|736|736\nb|1|5");
    PREPARE(c, "INSERT INTO r VALUES ('2023-12-10 12:00Z', 1, 'a') ON CONFLICT (k, ts) DO UPDATE "
               "SET v = 5");
    PREPARE(c, TOTALS);
    EXPECT_CONTAINS(c->message, "has old values of \"v\"");
    session_fixture_close(&f);
}

TEST(late_history, rows_stay_late_through_a_rewrite)
{
    struct session_fixture f;
    struct session_client *c = open_for_backfill(&f, REPLACING_TABLE);
    PREPARE(c, "INSERT INTO r VALUES ('2023-08-01 1:00Z', 1, 'b'), ('2023-08-01 3:00Z', 2, 'b')");
    PREPARE(c, "ALTER TABLE r ALTER v TYPE numeric");
    PREPARE(c, "INSERT INTO r VALUES ('2023-08-01 2:00Z', 4, 'b'), ('2023-08-01 3:00Z', 8, 'b')");
    EXPECT_RUN(c, TOTALS, "a|736|736\nb|3|13");
    expire_rows(&f);
    EXPECT_RUN(c, TOTALS, "a|736|736\nb|3|13");
    session_fixture_close(&f);
}

TEST(late_history, a_rewrite_makes_no_counted_row_late)
{
    struct session_fixture f;
    struct session_client *c = open_for_backfill(&f, REPLACING_TABLE);
    PREPARE(c, "DELETE FROM r WHERE ts < '2023-12-10 7:00Z'");
    PREPARE(c, "INSERT INTO r VALUES ('2023-11-01 1:00Z', 1, 'b'), ('2023-12-10 9:00Z', 2, 'b')");
    PREPARE(c, "ALTER TABLE r ALTER v TYPE numeric");
    PREPARE(c, "INSERT INTO r VALUES ('2023-11-01 1:00Z', 4, 'b')");
    EXPECT_RUN(c, TOTALS, "a|736|736\nb|2|6");
    session_fixture_close(&f);
}

#define ADD_DEFAULT "ALTER TABLE r ADD w int DEFAULT 7"
#define SUM_OF_W "SELECT sum(w) FROM r WHERE ts > '-infinity' AND ts < '2023-12-11Z'"
#define LATE_ROW "INSERT INTO r VALUES ('2023-11-01 1:00Z', 1, 'b')"
#define PURGE "DELETE FROM r WHERE ts < '2023-12-10 7:00Z'"

TEST(late_history, a_default_leaves_a_gap_where_frozen_buckets_count_stored_rows)
{
    static const char *const changes[] = {
        PURGE,                                             /* leaves two rows of a frozen bucket */
        (LATE_ROW "; ALTER TABLE r ALTER v TYPE numeric"), /* joins the row with its bucket */
        ("BEGIN; " LATE_ROW)};
    for (size_t i = 0; i < 2 * SQL_COUNT(changes); i++) {
        struct session_fixture f;
        struct session_client *c = open_for_backfill(&f, i % 2 == 0 ? REPLACING_TABLE : HYPERTABLE);
        PREPARE(c, changes[i / 2]);
        EXPECT_RUN(c, ADD_DEFAULT ", ADD x int", "WARNING 01000\nALTER TABLE");
        EXPECT_CONTAINS(c->message, "the history of \"w\" lacks the default");
        PREPARE(c, "COMMIT");
        for (int round = 0; round < 2; round++) {
            EXPECT_CONTAINS(session_run(c, SUM_OF_W), "WARNING 01000");
            EXPECT_CONTAINS(c->message, "the history of \"r\" lacks \"w\" from 2023-1");
            EXPECT_RUN(c, "SELECT sum(w) FROM r WHERE ts >= '2023-12-11Z'", "588");
            EXPECT_RUN(c, "SELECT count(x), max(v) FROM r WHERE ts > '-infinity'", "0|1");
            expire_rows(&f);
        }
        session_fixture_close(&f);
    }
}

TEST(late_history, a_default_leaves_no_gap_for_expired_rows_or_rows_that_stay_late)
{
    struct session_fixture f;
    struct session_client *c = open_for_backfill(&f, REPLACING_TABLE);
    PREPARE(c, LATE_ROW);
    EXPECT_RUN(c, ADD_DEFAULT, "ALTER TABLE");
    EXPECT_RUN(c, SUM_OF_W, "231");
    expire_rows(&f);
    EXPECT_RUN(c, SUM_OF_W, "231");
    session_fixture_close(&f);
}

TEST(late_history, restore_of_a_dropped_column_does_not_close_the_gap_of_a_default)
{
    struct restore_fixture f;
    struct session_client *c = open_for_backfill(&f.session, REPLACING_TABLE);
    f.backups.open = open_backup;
    c->session->backend.backups = &f.backups;
    PREPARE(c, "ALTER TABLE r ADD w int");
    PREPARE(c, "INSERT INTO r (ts, k, w) VALUES ('2023-11-01 1:00Z', 'b', 100); "
               "ALTER TABLE r ALTER v TYPE numeric");
    restore_fixture_back_up(&f);
    PREPARE(c, "ALTER TABLE r DROP w");
    PREPARE(c, ADD_DEFAULT);
    PREPARE(c, "RESTORE TABLE r FROM BACKUP '/b'");
    EXPECT_RUN(c, "SET read_history = off; SELECT w FROM r WHERE k = 'b'; RESET read_history",
               "SET\n7\nRESET");
    EXPECT_CONTAINS(session_run(c, SUM_OF_W " AND k = 'b'"), "WARNING 01000");
    EXPECT_CONTAINS(c->message, "the history of \"r\" lacks \"w\"");
    session_fixture_close(&f.session);
}

#define RESTORE_R "RESTORE TABLE r FROM BACKUP '/b'"
#define DELETE_B "DELETE FROM r WHERE k = 'b'"

static void back_up(struct restore_fixture *f)
{
    f->backups.open = open_backup;
    f->session.client.session->backend.backups = &f->backups;
    restore_fixture_back_up(f);
}

TEST(late_history, restored_rows_leave_a_gap_where_frozen_buckets_lack_their_default)
{
    static const char *const losses[] = {DELETE_B, "DELETE FROM r WHERE ts < '2023-11-20Z'"};
    for (size_t i = 0; i < 2 * SQL_COUNT(losses); i++) {
        struct restore_fixture f;
        struct session_client *c =
            open_for_backfill(&f.session, i % 2 == 0 ? REPLACING_TABLE : HYPERTABLE);
        PREPARE(c, LATE_ROW);
        back_up(&f);
        PREPARE(c, losses[i / 2]);
        EXPECT_RUN(c, ADD_DEFAULT ", ADD x int", "ALTER TABLE");
        EXPECT_CONTAINS(session_run(c, RESTORE_R " DRY RUN"), "WARNING 01000");
        EXPECT_CONTAINS(c->message, "the history of \"r\" lacks the default of \"w\"");
        EXPECT_CONTAINS(session_run(c, RESTORE_R), "WARNING 01000");
        EXPECT_CONTAINS(c->message, "the history of \"r\" lacks the default of \"w\"");
        EXPECT(strstr(session_run(c, RESTORE_R), "WARNING") == NULL);
        for (int round = 0; round < 2; round++) {
            EXPECT_CONTAINS(session_run(c, SUM_OF_W " AND k = 'b'"), "WARNING 01000");
            EXPECT_CONTAINS(c->message, "the history of \"r\" lacks \"w\" from 2023-1");
            EXPECT_RUN(c, "SELECT sum(w) FROM r WHERE ts >= '2023-12-11Z'", "588");
            EXPECT_RUN(c, "SELECT count(x), max(v) FROM r WHERE ts > '-infinity'", "0|1");
            expire_rows(&f.session);
        }
        session_fixture_close(&f.session);
    }
}

TEST(late_history, restore_leaves_no_gap_where_history_has_the_default_or_no_row_returns)
{
    static const struct {
        const char *row;
        const char *before; /* the column is added */
        const char *after;
        const char *sum;
    } cases[] = {
        {"INSERT INTO r VALUES ('2023-12-10 23:00Z', 1, 'b')", DELETE_B, "SELECT 1", "231"},
        {"INSERT INTO r VALUES ('2023-11-01 23:00Z', 1, 'a')", "SELECT 1", "SELECT 1", "231"},
        {LATE_ROW, "SELECT 1", "DELETE FROM r WHERE ts < '2023-11-20Z'", "231"},
        {LATE_ROW, DELETE_B, "ALTER TABLE r ALTER w DROP DEFAULT", "224"}};
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct restore_fixture f;
        struct session_client *c = open_for_backfill(&f.session, REPLACING_TABLE);
        PREPARE(c, cases[i].row);
        back_up(&f);
        PREPARE(c, cases[i].before);
        PREPARE(c, ADD_DEFAULT);
        PREPARE(c, cases[i].after);
        EXPECT(strstr(session_run(c, RESTORE_R), "WARNING") == NULL);
        EXPECT_RUN(c, SUM_OF_W, cases[i].sum);
        session_fixture_close(&f.session);
    }
}
