/* SPDX-License-Identifier: Apache-2.0 */
/* Of a statement that runs again, only the last attempt changes advisory locks and settings. */
#include "sql/test/rivals_fixture.h"

/* Which of the keys 1 to 3 b cannot get. */
#define TAKEN_KEYS "SELECT k FROM generate_series(1, 3) k WHERE NOT pg_try_advisory_xact_lock(k)"
#define NOT_OWNED "WARNING 01000\nf"
#define APPEND_X "set_config('app.trace', current_setting('app.trace') || 'x', false)"

/* The next statement of a that changes the row 1 of p has to run again. */
static void change_first_row_meanwhile(struct rivals *r)
{
    EXPECT_DONE(&r->b, "BEGIN; UPDATE p SET n = n + 1 WHERE id = 1");
    while_a_waits(r, "COMMIT");
}

TEST(rerun_effects, a_session_lock_counts_once)
{
    static const char *const beginnings[] = {"SELECT", "BEGIN"};
    for (size_t i = 0; i < SQL_COUNT(beginnings); i++) {
        struct rivals r;
        rivals_open(&r, "");
        test_context("%s", beginnings[i]);
        EXPECT_DONE(&r.a, "SELECT pg_advisory_lock(2)");
        EXPECT_DONE(&r.a, beginnings[i]);
        change_first_row_meanwhile(&r);
        EXPECT_RUN(&r.a,
                   "UPDATE p SET n = n + 1 WHERE id = 1 "
                   "RETURNING n, pg_try_advisory_lock(1), pg_try_advisory_lock(2)",
                   "2|t|t");
        EXPECT_RUN(&r.b, TAKEN_KEYS, "1\n2");
        EXPECT_RUN(&r.a, "SELECT pg_advisory_unlock(1), pg_advisory_unlock(2)", "t|t");
        EXPECT_RUN(&r.b, TAKEN_KEYS, "2");
        EXPECT_RUN(&r.a, "SELECT pg_advisory_unlock(2)", "t");
        EXPECT_RUN(&r.b, TAKEN_KEYS, "");
        rivals_close(&r);
    }
}

TEST(rerun_effects, a_skipped_row_leaves_no_advisory_lock)
{
    static const char *const statements[] = {
        "SELECT id, pg_try_advisory_lock(id) FROM p ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED",
        "SELECT id, pg_try_advisory_xact_lock(id) FROM p ORDER BY id LIMIT 1 FOR UPDATE SKIP "
        "LOCKED",
    };
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        struct rivals r;
        rivals_open(&r, "");
        test_context("%s", statements[i]);
        EXPECT_DONE(&r.b, "BEGIN; SELECT FROM p WHERE id = 1 FOR UPDATE");
        EXPECT_DONE(&r.a, "BEGIN; SELECT pg_advisory_xact_lock(3); SAVEPOINT s");
        EXPECT_RUN(&r.a, statements[i], "2|t");
        EXPECT_RUN(&r.b, "ROLLBACK; " TAKEN_KEYS, "ROLLBACK\n2\n3");
        EXPECT_RUN(&r.b, "SELECT id FROM p ORDER BY id FOR UPDATE SKIP LOCKED", "1\n3");
        EXPECT_DONE(&r.a, "ROLLBACK TO s");
        EXPECT_RUN(&r.b, TAKEN_KEYS, i == 0 ? "2\n3" : "3");
        rivals_close(&r);
    }
}

TEST(rerun_effects, an_unlock_counts_once)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "SELECT pg_advisory_lock(1), pg_advisory_lock(2), pg_advisory_lock(2)");
    change_first_row_meanwhile(&r);
    EXPECT_RUN(&r.a,
               "UPDATE p SET n = n + 1 WHERE id = 1 "
               "RETURNING n, pg_advisory_unlock(1), pg_advisory_unlock(2)",
               "2|t|t");
    EXPECT_RUN(&r.b, TAKEN_KEYS, "2");
    rivals_close(&r);
}

static void commit_and_try_the_keys(void *rivals)
{
    struct rivals *r = rivals;
    EXPECT_RUN(&r->b, TAKEN_KEYS "; COMMIT", "1\nCOMMIT");
}

TEST(rerun_effects, nobody_gets_a_lock_that_only_an_abandoned_attempt_has_unlocked)
{
    static const char *const statements[] = {
        "UPDATE p SET n = 5 WHERE id = 1 AND n = 0 RETURNING pg_advisory_unlock(1)",
        "UPDATE p SET n = 5 WHERE id = 1 AND n = 0 RETURNING pg_advisory_unlock_all()",
    };
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        struct rivals r;
        rivals_open(&r, "");
        test_context("%s", statements[i]);
        EXPECT_DONE(&r.a, "SELECT pg_advisory_lock(1)");
        change_first_row_meanwhile(&r);
        r.node.while_waiting = commit_and_try_the_keys;
        EXPECT_RUN(&r.a, statements[i], "");
        EXPECT_RUN(&r.b, TAKEN_KEYS, "1");
        EXPECT_RUN(&r.a, "SELECT pg_advisory_unlock(1)", "t");
        EXPECT_RUN(&r.b, TAKEN_KEYS, "");
        rivals_close(&r);
    }
}

TEST(rerun_effects, a_failed_statement_keeps_its_changes_of_session_locks)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "SELECT pg_advisory_lock(1); BEGIN");
    EXPECT_RUN(&r.a,
               "UPDATE p SET n = -1 WHERE id = 1 AND pg_advisory_unlock(1) AND "
               "pg_try_advisory_lock(2)",
               "ERROR 23514");
    EXPECT_RUN(&r.b, TAKEN_KEYS, "2");
    rivals_close(&r);
}

TEST(rerun_effects, a_setting_is_changed_once)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "BEGIN; SET app.trace = '0'; SET app.seen = 'no'");
    change_first_row_meanwhile(&r);
    EXPECT_RUN(&r.a,
               "UPDATE p SET n = n + 1 WHERE id = 1 RETURNING " APPEND_X
               ", CASE WHEN n = 1 THEN set_config('app.seen', 'yes', true) END",
               "0x|NULL");
    EXPECT_RUN(&r.a, "SHOW app.seen; COMMIT; SHOW app.trace", "no\nCOMMIT\n0x");
    rivals_close(&r);
}

/* The rows of a replacing table have no locks, so only the commit finds the conflict. */
TEST(rerun_effects, a_statement_that_its_commit_runs_again_counts_once)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE TABLE a (time timestamptz NOT NULL, v int) TAGS (k text NOT NULL) "
                      "PRIMARY TAGS (k)");
    EXPECT_DONE(&r.a, "INSERT INTO a VALUES ('2024-01-01', 0, 'x')");
    EXPECT_DONE(&r.a, "SET app.trace = '0'; SELECT pg_advisory_lock(3)");
    before_a_proposes(&r, "UPDATE a SET v = 1");
    EXPECT_RUN(&r.a,
               "UPDATE a SET v = v + 1 WHERE pg_try_advisory_lock(v + 1) AND "
               "pg_advisory_unlock(3) AND " APPEND_X " <> ''",
               "UPDATE 1");
    EXPECT_RUN(&r.a, "SELECT v, current_setting('app.trace') FROM a", "2|0x");
    EXPECT_RUN(&r.b, TAKEN_KEYS, "2");
    EXPECT_RUN(&r.a, "SELECT pg_advisory_unlock(1)", NOT_OWNED);
    rivals_close(&r);
}
