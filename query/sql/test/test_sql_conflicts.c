/* SPDX-License-Identifier: Apache-2.0 */
/* Write conflicts between sessions, and the retry of a single statement. */
#include "sql/test/changes_fixture.h"

#define ADD(n, host) "UPDATE a SET v = v + " #n " WHERE host = '" host "'"

static struct session_client *open_accounts(struct changes *f)
{
    struct session_client *c = changes_open(f);
    RUN(c, "INSERT INTO a VALUES (1, 100, 'x'), (1, 100, 'y')");
    return c;
}

TEST(sql_conflicts, the_first_commit_wins_however_many_checkpoints_lie_between)
{
    for (int checkpoints = 0; checkpoints < 4; checkpoints++) {
        for (int same = 0; same < 2; same++) {
            struct changes f;
            struct session_client *c = open_accounts(&f);
            test_context("%d checkpoints", checkpoints);
            RUN(c, "BEGIN; " ADD(1, "x") "; INSERT INTO b VALUES (1, 1, 'x')");
            RUN(&f.other, same ? ADD(10, "x") : ADD(10, "y"));
            RUN(&f.other, "INSERT INTO a VALUES (2, 0, 'x')");
            for (int i = 0; i < checkpoints; i++) {
                RUN(&f.other, "CHECKPOINT");
            }
            EXPECT_RUN(c, "COMMIT", same ? "ERROR 40001" : "COMMIT");
            EXPECT_RUN(c, "SELECT sum(v), (SELECT count(*) FROM b) FROM a",
                       same ? "210|0" : "211|1");
            changes_close(&f);
        }
    }
}

TEST(sql_conflicts, an_insert_conflicts_only_in_a_transaction_that_has_read)
{
    struct changes f;
    struct session_client *c = open_accounts(&f);
    RUN(c, "BEGIN; SELECT v FROM a; INSERT INTO a VALUES (1, 101, 'x')");
    RUN(&f.other, "INSERT INTO a VALUES (1, 110, 'x')");
    EXPECT_RUN(c, "COMMIT", "ERROR 40001");
    RUN(c, "BEGIN; INSERT INTO a VALUES (1, 101, 'x')");
    RUN(&f.other, "INSERT INTO a VALUES (1, 110, 'x')");
    EXPECT_RUN(c, "COMMIT", "COMMIT");
    changes_close(&f);
}

struct rival {
    struct changes *f;
    const char *statement;
};

static void interfere(void *context)
{
    struct rival *r = context;
    RUN(&r->f->other, r->statement);
}

static void before_next_commit(struct rival *r)
{
    r->f->node.before_proposal = interfere;
    r->f->node.context = r;
}

TEST(sql_conflicts, a_single_statement_runs_again_and_reports_its_last_run)
{
    struct changes f;
    struct session_client *c = open_accounts(&f);
    struct rival rival = {&f, ADD(10, "x")};
    before_next_commit(&rival);
    EXPECT_RUN(c, "UPDATE a SET v = v + 1 WHERE v = 100", "UPDATE 1");
    EXPECT_RUN(c, "SELECT v FROM a ORDER BY host", "110\n101");

    rival.statement = "INSERT INTO a VALUES (1, 5, 'z')";
    before_next_commit(&rival);
    RUN(c, "INSERT INTO a VALUES (1, 1, 'z') ON CONFLICT (ts, host) DO UPDATE SET v = a.v + 1");
    EXPECT_RUN(c, "SELECT v FROM a WHERE host = 'z'", "6");

    rival.statement = ADD(10, "x");
    before_next_commit(&rival);
    EXPECT_RUN(c, ADD(1, "y") "; " ADD(1, "x"), "UPDATE 1\nERROR 40001");
    EXPECT_OK(set_setting(&f.node.store, "xact_retry_timeout", "0ms"));
    before_next_commit(&rival);
    EXPECT_RUN(c, ADD(1, "x"), "ERROR 40001");
    changes_close(&f);
}

static const char *run_extended(struct session_client *c, const char *value, bool flushes)
{
    struct sql_argument argument = {.data = bytes_str(value)};
    struct sql_bind_request bind = {"", "", &argument, 1, NULL, 0};
    bool suspended = false;
    EXPECT(sql_session_parse(c->session, "", bytes_str("UPDATE a SET v = v + 1 WHERE v < $1"), NULL,
                             0) &&
           sql_session_bind(c->session, &bind) &&
           sql_session_execute(c->session, "", 0, &suspended));
    if (flushes) {
        sql_session_flush(c->session);
    }
    (void)sql_session_sync(c->session);
    return session_output(c);
}

TEST(sql_conflicts, the_extended_protocol_retries_unless_a_sent_tag_would_be_wrong)
{
    struct changes f;
    struct session_client *c = open_accounts(&f);
    struct rival rival = {&f, ADD(10, "x")};
    before_next_commit(&rival);
    EXPECT_STR(run_extended(c, "105", false), "UPDATE 1");
    before_next_commit(&rival);
    EXPECT_STR(run_extended(c, "999", true), "UPDATE 2");
    before_next_commit(&rival);
    EXPECT_STR(run_extended(c, "125", true), "UPDATE 2\nERROR 40001");
    EXPECT_RUN(c, "SELECT v FROM a ORDER BY host", "131\n102");
    changes_close(&f);
}
