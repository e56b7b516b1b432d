/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/constraints/key_checks.h"

#include "sql/test/rivals_fixture.h"

/* So many new keys take no locks, so only their reservations guard them. */
#define MANY_KEYS "INSERT INTO p (id) SELECT generate_series(1000, 7000)"

TEST(key_checks, violations_have_the_states_of_postgresql)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (1)", "ERROR 23505");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (4), (4)", "ERROR 23505");
    EXPECT_RUN(&r.a, "UPDATE p SET id = 3 WHERE id = 2", "ERROR 23505");
    EXPECT_RUN(&r.a, "INSERT INTO c VALUES (11, 9)", "ERROR 23503");
    EXPECT_RUN(&r.a, "DELETE FROM p WHERE id = 1", "ERROR 23503");
    EXPECT_RUN(&r.a, "UPDATE p SET id = 9 WHERE id = 1", "ERROR 23503");
    EXPECT_RUN(&r.a, "INSERT INTO c VALUES (11, NULL); DELETE FROM p WHERE id = 2",
               "INSERT 0 1\nDELETE 1");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (2); SELECT count(*) FROM p", "INSERT 0 1\n3");
    rivals_close(&r);
}

TEST(key_checks, each_action_changes_the_children)
{
    static const char *const cases[][3] = {
        {"ON DELETE CASCADE", "DELETE FROM p WHERE id = 1", "DELETE 1"},
        {"ON DELETE SET NULL", "DELETE FROM p WHERE id = 1", "DELETE 1\nNULL"},
        {"ON DELETE SET DEFAULT", "DELETE FROM p WHERE id = 1", "DELETE 1\n3"},
        {"ON DELETE SET DEFAULT", "DELETE FROM p", "ERROR 23503"},
        {"ON UPDATE CASCADE", "UPDATE p SET id = id + 5", "UPDATE 3\n6"},
        {"ON UPDATE CASCADE", "UPDATE p SET id = id + 1", "ERROR 23505"},
        {"ON UPDATE RESTRICT", "UPDATE p SET id = 3 - id WHERE id < 3", "ERROR 23503"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct rivals r;
        char text[128];
        rivals_open(&r, cases[i][0]);
        (void)snprintf(text, sizeof text, "%s; SELECT p FROM c", cases[i][1]);
        EXPECT_RUN(&r.a, text, cases[i][2]);
        rivals_close(&r);
    }
}

TEST(key_checks, a_long_chain_of_cascades_needs_no_deep_stack)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE TABLE l (id int PRIMARY KEY, up int REFERENCES l ON DELETE CASCADE);"
                      "INSERT INTO l SELECT i, nullif(i - 1, 0) FROM generate_series(1, 300) i");
    EXPECT_RUN(&r.a, "DELETE FROM l WHERE id = 2; SELECT id FROM l", "DELETE 1\n1");
    rivals_close(&r);
}

TEST(key_checks, a_deferred_key_is_checked_by_the_commit_or_by_set_constraints)
{
    struct rivals r;
    rivals_open(&r, "DEFERRABLE INITIALLY DEFERRED");
    EXPECT_DONE(&r.a, "BEGIN; INSERT INTO c VALUES (11, 8); INSERT INTO p VALUES (8); COMMIT");
    EXPECT_RUN(&r.a, "BEGIN; INSERT INTO c VALUES (12, 9); COMMIT",
               "BEGIN\nINSERT 0 1\nERROR 23503");
    EXPECT_RUN(&r.a, "BEGIN; DELETE FROM p WHERE id = 8; SET CONSTRAINTS c_p_fkey IMMEDIATE",
               "BEGIN\nDELETE 1\nERROR 23503");
    EXPECT_RUN(&r.a, "ROLLBACK; BEGIN; SET CONSTRAINTS p_pkey DEFERRED",
               "ROLLBACK\nBEGIN\nERROR 42809");
    EXPECT_RUN(&r.a, "ROLLBACK; BEGIN; SET CONSTRAINTS x DEFERRED", "ROLLBACK\nBEGIN\nERROR 42704");
    rivals_close(&r);
}

#define REWRITE "ALTER TABLE c ADD d int DEFAULT 7"

TEST(key_checks, a_rewrite_leaves_an_unchanged_key_to_its_deferred_check)
{
    static const char *const cases[][2] = {
        {"BEGIN; DELETE FROM p; " REWRITE, "INSERT INTO p VALUES (1); COMMIT"},
        {"BEGIN; INSERT INTO c VALUES (11, 8); " REWRITE, "INSERT INTO p VALUES (8); COMMIT"},
        {"BEGIN; DELETE FROM p; " REWRITE ", ALTER p TYPE int8", "DELETE FROM c; COMMIT"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct rivals r;
        rivals_open(&r, "DEFERRABLE INITIALLY DEFERRED");
        EXPECT_DONE(&r.a, cases[i][0]);
        EXPECT_RUN(&r.a, "COMMIT", "ERROR 23503");
        EXPECT_DONE(&r.a, cases[i][0]);
        EXPECT_DONE(&r.a, cases[i][1]);
        rivals_close(&r);
    }
}

TEST(key_checks, a_rewrite_validates_new_and_converted_keys_despite_deferred_checks)
{
    static const char *const cases[] = {
        "ALTER TABLE c ALTER p TYPE int USING p + 50",
        REWRITE " REFERENCES p",
        REWRITE ", DROP CONSTRAINT c_p_fkey, ADD CONSTRAINT c_p_fkey FOREIGN KEY (id) REFERENCES p",
        "ALTER TABLE l ALTER id TYPE int USING id + 50",
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct rivals r;
        rivals_open(&r, "DEFERRABLE INITIALLY DEFERRED");
        EXPECT_DONE(&r.a, "CREATE TABLE l (id int PRIMARY KEY, up int REFERENCES l);"
                          "INSERT INTO l VALUES (1, 1)");
        EXPECT_DONE(&r.a, "BEGIN; INSERT INTO c VALUES (11, 1)");
        EXPECT_RUN(&r.a, cases[i], "ERROR 23503");
        rivals_close(&r);
    }
}

TEST(key_checks, the_second_insert_of_a_key_waits_for_the_first)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.b, "BEGIN; INSERT INTO p VALUES (4)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (4)", "ERROR 23505");
    EXPECT_DONE(&r.b, "BEGIN; INSERT INTO p VALUES (5, 1)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a,
               "INSERT INTO p VALUES (5) ON CONFLICT (id) DO UPDATE SET n = p.n + 1 RETURNING n",
               "2");
    rivals_close(&r);
}

TEST(key_checks, an_upsert_runs_again_only_for_a_key_of_its_conflict_clause)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a,
                "CREATE TABLE u (a int UNIQUE, b serial UNIQUE); INSERT INTO u VALUES (1, 3)");
    EXPECT_RUN(&r.a, "INSERT INTO u VALUES (1) ON CONFLICT (b) DO NOTHING", "ERROR 23505");
    EXPECT_RUN(&r.a, "SELECT last_value FROM u_b_seq", "1");
    EXPECT_DONE(&r.b, "BEGIN; INSERT INTO u VALUES (7, 7)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "INSERT INTO u VALUES (7, 7) ON CONFLICT (b) DO NOTHING", "INSERT 0 0");
    rivals_close(&r);
}

TEST(key_checks, reservations_keep_a_key_unique_without_its_lock_also_across_a_checkpoint)
{
    for (int checkpoints = 0; checkpoints < 3; checkpoints++) {
        struct rivals r;
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, "BEGIN; " MANY_KEYS);
        EXPECT_RUN(&r.b, "INSERT INTO p VALUES (7000)", "INSERT 0 1");
        for (int i = 0; i < checkpoints; i++) {
            rivals_checkpoint(&r);
        }
        EXPECT_RUN(&r.a, "SELECT count(*) FROM c; COMMIT", "1\nERROR 23505");
        rivals_close(&r);
    }
}

TEST(key_checks, a_time_series_child_takes_no_lock_and_still_gets_no_orphan)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE TABLE s (ts timestamptz, p int REFERENCES p, PRIMARY KEY (ts, p))");
    EXPECT_DONE(&r.a, "BEGIN; INSERT INTO s VALUES (now(), 2)");
    EXPECT_RUN(&r.b, "DELETE FROM p WHERE id = 2", "DELETE 1");
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 23503");
    EXPECT_DONE(&r.a, "BEGIN; DELETE FROM p WHERE id = 3");
    EXPECT_RUN(&r.b, "INSERT INTO s VALUES (now(), 3)", "INSERT 0 1");
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 23503");
    rivals_close(&r);
}

TEST(key_checks, a_cascade_passes_on_the_sign_of_zero)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE TABLE f (x real, y float8, PRIMARY KEY (x, y));"
                      "CREATE TABLE g (x real, y float8, FOREIGN KEY (x, y) REFERENCES f ON UPDATE "
                      "CASCADE); INSERT INTO f VALUES (1, 1); INSERT INTO g VALUES (1, 1)");
    EXPECT_RUN(&r.a, "UPDATE f SET x = '-0', y = '-0'; TABLE g", "UPDATE 1\n-0|-0");
    rivals_close(&r);
}

#define DISABLE "ALTER TABLE p DISABLE TRIGGER ALL; ALTER TABLE c DISABLE TRIGGER ALL"
#define CHILD_FIRST "BEGIN; INSERT INTO c VALUES (11, 8)"

TEST(key_checks, disabled_triggers_move_the_checks_of_one_session_to_the_commit)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, DISABLE);
    EXPECT_RUN(&r.b, "INSERT INTO c VALUES (11, 8); SELECT 1 / 0", "ERROR 23503");
    EXPECT_RUN(&r.a, "INSERT INTO c VALUES (11, 8)", "ERROR 23503");
    EXPECT_DONE(&r.a, CHILD_FIRST "; SET CONSTRAINTS ALL IMMEDIATE");
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 23503");
    EXPECT_DONE(&r.a, CHILD_FIRST "; ALTER TABLE c ENABLE TRIGGER ALL");
    EXPECT_DONE(&r.a, "INSERT INTO p VALUES (8); COMMIT");
    EXPECT_RUN(&r.a, "BEGIN; INSERT INTO c VALUES (12, 9)", "BEGIN\nERROR 23503");
    EXPECT_RUN(&r.b, "SELECT p FROM c ORDER BY id", "1\n8");
    rivals_close(&r);
}

TEST(key_checks, disabled_triggers_run_no_action)
{
    static const char *const references[] = {"ON DELETE CASCADE ON UPDATE CASCADE",
                                             "ON DELETE SET NULL", "ON DELETE RESTRICT"};
    for (size_t i = 0; i < SQL_COUNT(references); i++) {
        struct rivals r;
        rivals_open(&r, references[i]);
        EXPECT_DONE(&r.a, DISABLE);
        EXPECT_DONE(&r.a, "BEGIN; UPDATE p SET id = id + 1; DELETE FROM p");
        EXPECT_DONE(&r.a, "INSERT INTO p VALUES (1); COMMIT");
        EXPECT_RUN(&r.a, "DELETE FROM p", "ERROR 23503");
        EXPECT_RUN(&r.b, "SELECT * FROM c", "10|1");
        rivals_close(&r);
    }
}

TEST(key_checks, a_rollback_or_discard_all_enables_the_triggers)
{
    static const char *const cases[][2] = {
        {"BEGIN; " DISABLE, "ROLLBACK"},
        {"BEGIN; SAVEPOINT s; " DISABLE, "ROLLBACK TO s; COMMIT"},
        {DISABLE, "DISCARD ALL"},
        {DISABLE, "ALTER TABLE c ENABLE TRIGGER ALL, DISABLE TRIGGER USER"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct rivals r;
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, cases[i][0]);
        EXPECT_DONE(&r.a, cases[i][1]);
        EXPECT_RUN(&r.a, CHILD_FIRST, "BEGIN\nERROR 23503");
        rivals_close(&r);
    }
}
