/* SPDX-License-Identifier: Apache-2.0 */
/* FOR UPDATE and LOCK TABLE on a hypertable. */
#include "sql/test/kinds_fixture.h"
#include "sql/test/rivals_fixture.h"

static void open_hypertable(struct rivals *r)
{
    rivals_open(r, "");
    kinds_create(&r->a, HYPERTABLE);
}

TEST(hypertable_locks, a_query_and_a_change_lock_the_same_rows)
{
    struct rivals r;
    open_hypertable(&r);
    EXPECT_DONE(
        &r.b, "BEGIN; UPDATE t SET v = 5 WHERE v = 1; SELECT FROM t x WHERE v = 2 FOR SHARE OF x");
    EXPECT_RUN(&r.a, "SELECT v FROM t FOR UPDATE NOWAIT", "ERROR 55P03");
    EXPECT_RUN(&r.a, "SELECT v FROM t ORDER BY v LIMIT 1 FOR SHARE SKIP LOCKED", "2");
    EXPECT_RUN(&r.a, "SELECT v FROM t ORDER BY ts LIMIT 1 FOR UPDATE SKIP LOCKED", "3");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "BEGIN; SELECT v FROM t WHERE k = 'a' ORDER BY ts FOR UPDATE; COMMIT",
               "BEGIN\n5\n3\nCOMMIT");
    EXPECT_DONE(&r.b, "BEGIN; SELECT FROM p JOIN t ON v = id FOR UPDATE OF t");
    while_a_waits(&r, "UPDATE t SET v = 6 WHERE v = 2; COMMIT");
    EXPECT_RUN(&r.a, "UPDATE t SET v = v + 1 WHERE k = 'b' RETURNING v", "7");
    EXPECT_RUN(&r.a, "SELECT FROM p LEFT JOIN t ON v = id FOR UPDATE OF t", "ERROR 0A000");
    rivals_close(&r);
}

TEST(hypertable_locks, a_changed_row_cannot_be_locked_under_an_old_snapshot)
{
    struct rivals r;
    open_hypertable(&r);
    EXPECT_DONE(&r.a, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t");
    EXPECT_DONE(&r.b, "UPDATE t SET v = 5 WHERE v = 1");
    EXPECT_RUN(&r.a, "SELECT v FROM t WHERE v = 2 FOR UPDATE", "2");
    EXPECT_RUN(&r.a, "SELECT v FROM t WHERE v = 1 FOR UPDATE", "ERROR 40001");
    rivals_close(&r);
}

#define APPEND(v) "INSERT INTO t VALUES ('2020-01-03Z', 'c', " #v ")"

TEST(hypertable_locks, a_table_lock_stops_the_inserts_of_others_until_its_end)
{
    static const char *const cases[][3] = {
        {"BEGIN; LOCK t", APPEND(4) "; COMMIT", "5"},
        {"BEGIN; LOCK t IN SHARE MODE; LOCK t", APPEND(4) "; ROLLBACK", "4"},
        {"BEGIN; LOCK t IN SHARE MODE", "COMMIT", "4"},
        {"BEGIN; SAVEPOINT s; LOCK t IN EXCLUSIVE MODE", "ROLLBACK TO s", "4"},
        {"BEGIN; LOCK t", "TRUNCATE t; " APPEND(4) "; COMMIT", "2"},
        {"BEGIN; LOCK t", "UPDATE t SET v = 0; ALTER TABLE t ALTER v SET NOT NULL; COMMIT", "4"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct rivals r;
        open_hypertable(&r);
        test_context("%s; %s", cases[i][0], cases[i][1]);
        EXPECT_DONE(&r.b, cases[i][0]);
        EXPECT_RUN(&r.a, "SELECT count(*) FROM t", "3");
        EXPECT_RUN(&r.a, "LOCK t IN SHARE MODE NOWAIT; SELECT 1", "ERROR 55P03");
        while_a_waits(&r, cases[i][1]);
        EXPECT_RUN(&r.a, APPEND(5), "INSERT 0 1");
        EXPECT(r.meanwhile == NULL);
        EXPECT_RUN(&r.a, "SELECT count(*) FROM t", cases[i][2]);
        rivals_close(&r);
    }
}

TEST(hypertable_locks, an_earlier_insert_commits_only_after_the_table_lock)
{
    struct rivals r;
    open_hypertable(&r);
    EXPECT_DONE(&r.a, "BEGIN; " APPEND(4));
    EXPECT_DONE(&r.b, "BEGIN; LOCK t IN EXCLUSIVE MODE");
    while_a_waits(&r, "DELETE FROM t; COMMIT");
    EXPECT_RUN(&r.a, "COMMIT" T_ROWS, "COMMIT\n3c4");
    rivals_close(&r);
}
