/* SPDX-License-Identifier: Apache-2.0 */
/* What a statement reports when a rival has changed its keys. */
#include "sql/test/rivals_fixture.h"

#define OLD_SNAPSHOT "BEGIN; SELECT count(*) FROM m"
#define REPEATABLE "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM p"
#define COUNT_UP " ON CONFLICT (id) DO UPDATE SET n = p.n + 1"
#define EVENTS                                                                                     \
    "CREATE TABLE h (ts timestamptz NOT NULL, x float8, n int DEFAULT 0, UNIQUE (ts, x))"          \
    " WITH (tsdb.hypertable)"
#define EVENT "INSERT INTO h VALUES ('2026-01-01', 1)"
#define EVENT_UP " ON CONFLICT (ts, x) DO UPDATE SET n = h.n + 1"
#define READINGS(action)                                                                           \
    "CREATE TABLE s (ts timestamptz, k int, p int REFERENCES p " action ", PRIMARY KEY (ts, k))"
#define LOG(action)                                                                                \
    "CREATE TABLE s (ts timestamptz NOT NULL, k int, p int REFERENCES p " action ")"               \
    " WITH (tsdb.hypertable)"
#define READING "INSERT INTO s VALUES ('2026-01-01', 1, 2)"

struct race {
    const char *reference;
    const char *rival; /* commits between the beginning and the statement */
    const char *statement;
    const char *results[3]; /* with a new snapshot, with an old one, and in REPEATABLE READ */
};

/* A statement that succeeds must also commit. */
static void run_races(const char *setup, const struct race *races, size_t count)
{
    static const char *const beginnings[] = {"BEGIN; SELECT count(*) FROM p", OLD_SNAPSHOT,
                                             REPEATABLE};
    for (size_t i = 0; i < count * SQL_COUNT(beginnings); i++) {
        const struct race *race = &races[i / SQL_COUNT(beginnings)];
        size_t level = i % SQL_COUNT(beginnings);
        const char *result = race->results[level];
        struct rivals r;
        test_context("%s | %s | %s | %s", race->reference, beginnings[level], race->rival,
                     race->statement);
        rivals_open(&r, race->reference);
        EXPECT_DONE(&r.a, setup);
        EXPECT_DONE(&r.a, beginnings[level]);
        EXPECT_DONE(&r.b, race->rival);
        EXPECT_RUN(&r.a, race->statement, result);
        EXPECT_RUN(&r.a, "COMMIT", strstr(result, "ERROR") != NULL ? "ROLLBACK" : "COMMIT");
        rivals_close(&r);
    }
}

#define RETRY "ERROR 40001"
#define DUPLICATE "ERROR 23505"
#define ORPHAN "ERROR 23503"

TEST(key_conflicts, a_unique_key_counts_the_rows_that_the_snapshot_lacks)
{
    static const char adds[] = "INSERT INTO p VALUES (4)";
    static const char removes[] = "DELETE FROM p WHERE id = 2";
    static const char changes[] = "UPDATE p SET n = 5 WHERE id = 2";
    static const char keeps[] = "INSERT INTO p VALUES (2) ON CONFLICT DO NOTHING";
    static const char filters[] = "INSERT INTO p VALUES (2)" COUNT_UP " WHERE p.n > 0";
    static const struct race races[] = {
        {"", adds, adds, {DUPLICATE, DUPLICATE, DUPLICATE}},
        {"", adds, "UPDATE p SET id = 4 WHERE id = 3", {DUPLICATE, DUPLICATE, DUPLICATE}},
        {"", adds, "INSERT INTO p VALUES (4)" COUNT_UP " RETURNING n", {"1", RETRY, RETRY}},
        {"", adds, "INSERT INTO p VALUES (4) ON CONFLICT DO NOTHING", {"INSERT 0 0", RETRY, RETRY}},
        {"",
         adds,
         "INSERT INTO p VALUES (2), (5)" COUNT_UP " RETURNING n",
         {"1\n0", "1\n0", "1\n0"}},
        {"", adds, filters, {"INSERT 0 0", "INSERT 0 0", "INSERT 0 0"}},
        {"", removes, "INSERT INTO p VALUES (2)", {"INSERT 0 1", "INSERT 0 1", "INSERT 0 1"}},
        {"", removes, keeps, {"INSERT 0 1", RETRY, RETRY}},
        {"", removes, "INSERT INTO p VALUES (2)" COUNT_UP " RETURNING n", {"0", RETRY, RETRY}},
        {"", changes, keeps, {"INSERT 0 0", "INSERT 0 0", RETRY}},
        {"", changes, filters, {"INSERT 0 1", RETRY, RETRY}},
        {"",
         "INSERT INTO u VALUES (2, 2)",
         "INSERT INTO u VALUES (2, 1) ON CONFLICT (b) DO NOTHING",
         {"INSERT 0 0", "INSERT 0 0", "INSERT 0 0"}},
        {"",
         "INSERT INTO u VALUES (2, 2)",
         "INSERT INTO u VALUES (1, 2) ON CONFLICT (b) DO NOTHING",
         {"INSERT 0 0", RETRY, RETRY}},
    };
    run_races("CREATE TABLE u (a int UNIQUE, b int UNIQUE); INSERT INTO u VALUES (1, 1)", races,
              SQL_COUNT(races));
}

TEST(key_conflicts, so_does_the_key_of_a_hypertable)
{
    static const struct race races[] = {
        {"", EVENT, EVENT, {DUPLICATE, DUPLICATE, DUPLICATE}},
        {"", EVENT, EVENT EVENT_UP " RETURNING n", {"1", RETRY, RETRY}},
        {"", EVENT, EVENT " ON CONFLICT DO NOTHING", {"INSERT 0 0", RETRY, RETRY}},
    };
    run_races(EVENTS, races, SQL_COUNT(races));
}

TEST(key_conflicts, a_foreign_key_counts_the_rows_that_the_snapshot_lacks)
{
    static const char child[] = "INSERT INTO c VALUES (11, 2)";
    static const char removes[] = "DELETE FROM p WHERE id = 2";
    static const char moves[] = "UPDATE p SET id = 7 WHERE id = 2";
    static const char deferred[] = "DEFERRABLE INITIALLY DEFERRED";
    static const struct race races[] = {
        {"",
         "INSERT INTO p VALUES (4)",
         "INSERT INTO c VALUES (11, 4)",
         {"INSERT 0 1", "INSERT 0 1", ORPHAN}},
        {"", removes, child, {ORPHAN, ORPHAN, RETRY}},
        {"", child, removes, {ORPHAN, ORPHAN, ORPHAN}},
        {"", "DELETE FROM c", "DELETE FROM p WHERE id = 1", {"DELETE 1", "DELETE 1", "DELETE 1"}},
        {"ON DELETE RESTRICT", child, removes, {ORPHAN, ORPHAN, ORPHAN}},
        {"ON DELETE CASCADE", child, removes, {"DELETE 1", RETRY, RETRY}},
        {"ON DELETE SET NULL", child, removes, {"DELETE 1", RETRY, RETRY}},
        {"ON DELETE SET DEFAULT", child, removes, {"DELETE 1", RETRY, RETRY}},
        {"ON DELETE SET DEFAULT", child, "DELETE FROM p WHERE id <> 2", {ORPHAN, ORPHAN, ORPHAN}},
        {"ON UPDATE CASCADE", child, moves, {"UPDATE 1", RETRY, RETRY}},
        {"ON DELETE CASCADE", READING, removes, {"DELETE 1", RETRY, RETRY}},
        {deferred,
         "INSERT INTO p VALUES (4)",
         "INSERT INTO c VALUES (11, 4); SET CONSTRAINTS ALL IMMEDIATE",
         {"INSERT 0 1\nSET CONSTRAINTS", "INSERT 0 1\nSET CONSTRAINTS", "INSERT 0 1\n" ORPHAN}},
    };
    run_races(READINGS("ON DELETE CASCADE"), races, SQL_COUNT(races));
}

TEST(key_conflicts, the_checks_do_not_move_the_snapshot_and_follow_savepoints)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, OLD_SNAPSHOT);
    EXPECT_DONE(&r.b, "INSERT INTO p VALUES (4)");
    EXPECT_DONE(&r.a, "INSERT INTO c VALUES (11, 4); SAVEPOINT s; INSERT INTO p VALUES (5)");
    EXPECT_DONE(&r.b, "INSERT INTO p VALUES (6)");
    rivals_checkpoint(&r);
    EXPECT_RUN(&r.a, "ROLLBACK TO s; INSERT INTO c VALUES (12, 6); SELECT max(id) FROM p",
               "ROLLBACK\nINSERT 0 1\n3");
    EXPECT_RUN(&r.a, "INSERT INTO c VALUES (13, 5)", ORPHAN);
    EXPECT_RUN(&r.a, "ROLLBACK TO s; COMMIT; SELECT max(p) FROM c", "ROLLBACK\nCOMMIT\n4");
    rivals_close(&r);
}

/* The rivals take no locks, so they can commit after the statement. */
/* NOLINTBEGIN(bugprone-suspicious-missing-comma): the macros join their strings */
static const char *const late_rivals[][5] = {
    {EVENTS, EVENT EVENT_UP, EVENT, "SELECT n FROM h", "1"},
    {EVENTS, EVENT " ON CONFLICT DO NOTHING", EVENT, "SELECT count(*) FROM h", "1"},
    {READINGS("ON DELETE CASCADE"), "DELETE FROM p WHERE id = 2", READING, "SELECT count(*) FROM s",
     "0"},
    {READINGS("ON DELETE SET NULL"), "DELETE FROM p WHERE id = 2", READING, "SELECT p FROM s",
     "NULL"},
    {LOG("ON UPDATE CASCADE"), "UPDATE p SET id = 7 WHERE id = 2", READING, "SELECT p FROM s", "7"},
};
/* NOLINTEND(bugprone-suspicious-missing-comma): see above */

TEST(key_conflicts, the_commit_of_an_upsert_or_a_cascade_fails_with_40001)
{
    for (size_t i = 0; i < SQL_COUNT(late_rivals); i++) {
        struct rivals r;
        test_context("%s", late_rivals[i][1]);
        rivals_open(&r, "DEFERRABLE INITIALLY DEFERRED");
        EXPECT_DONE(&r.a, late_rivals[i][0]);
        EXPECT_DONE(&r.a, "BEGIN; INSERT INTO c VALUES (11, 3)");
        EXPECT_DONE(&r.a, late_rivals[i][1]);
        EXPECT_DONE(&r.b, late_rivals[i][2]);
        EXPECT_RUN(&r.a, "SELECT count(*) FROM c; COMMIT", "2\n" RETRY);
        rivals_close(&r);
    }
}

TEST(key_conflicts, outside_a_block_it_runs_again)
{
    for (size_t i = 0; i < SQL_COUNT(late_rivals); i++) {
        struct rivals r;
        test_context("%s", late_rivals[i][1]);
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, late_rivals[i][0]);
        before_a_proposes(&r, late_rivals[i][2]);
        EXPECT_DONE(&r.a, late_rivals[i][1]);
        EXPECT(r.meanwhile == NULL);
        EXPECT_RUN(&r.a, late_rivals[i][3], late_rivals[i][4]);
        rivals_close(&r);
    }
}

TEST(key_conflicts, an_upsert_that_reads_a_replacing_table_runs_again_after_a_wait)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.b, "BEGIN; INSERT INTO p VALUES (4)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "INSERT INTO p SELECT 4, count(*) FROM m" COUNT_UP " RETURNING n", "1");
    rivals_close(&r);
}

TEST(key_conflicts, a_cascade_runs_again_for_a_child_that_comes_while_it_waits)
{
    struct rivals r;
    rivals_open(&r, "ON DELETE CASCADE");
    EXPECT_DONE(&r.a, LOG("ON DELETE CASCADE") "; CREATE TABLE z (p int REFERENCES p ON DELETE "
                                               "CASCADE, n int); INSERT INTO z VALUES (2, 0)");
    EXPECT_DONE(&r.b, "BEGIN; UPDATE z SET n = 1");
    while_a_waits(&r, READING "; COMMIT");
    EXPECT_RUN(&r.a, "BEGIN; DELETE FROM p WHERE id = 2; COMMIT; SELECT count(*) FROM s",
               "BEGIN\nDELETE 1\nCOMMIT\n0");
    rivals_close(&r);
}

TEST(key_conflicts, a_deferred_orphan_after_a_cascade_is_no_conflict)
{
    struct rivals r;
    rivals_open(&r, "ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED");
    EXPECT_DONE(&r.a, "BEGIN; DELETE FROM p WHERE id = 1; INSERT INTO c VALUES (11, 1)");
    EXPECT_RUN(&r.a, "COMMIT", ORPHAN);
    rivals_close(&r);
}
