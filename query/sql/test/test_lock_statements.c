/* SPDX-License-Identifier: Apache-2.0 */
/* The advisory functions, LOCK TABLE and pg_locks. */
#include "sql/session/session_state.h"
#include "sql/session/sql_figures.h"
#include "sql/test/access_fixture.h"
#include "tsdb/test/keyed_fixture.h"

struct pair {
    struct session_node node;
    struct session_client a, b;
    const char *text; /* that b runs while a waits, and what it gets */
    const char *want;
};

/* pg_stat_activity asks for these. */
static enum err_code no_figures(void *self, unsigned kind, void *figures, struct err *e)
{
    (void)self;
    (void)e;
    REQUIRE_UINT(kind, SQL_FIGURES_NODE);
    *(struct sql_progress_figures *)figures = (struct sql_progress_figures){0};
    return ERR_OK;
}

static void pair_open(struct pair *p)
{
    session_node_open(&p->node);
    p->node.activities = sql_activities_open(0, NULL, NULL);
    p->node.context = p;
    session_connect(&p->a, &p->node);
    session_connect(&p->b, &p->node);
    p->b.session->backend.figures = no_figures;
}

static void pair_close(struct pair *p)
{
    EXPECT(p->node.while_waiting == NULL);
    session_disconnect(&p->a);
    session_disconnect(&p->b);
    sql_activities_close(p->node.activities);
    session_node_close(&p->node);
}

static void run_b(void *context)
{
    struct pair *p = context;
    EXPECT_RUN(&p->b, p->text, p->want);
}

static void when_a_waits(struct pair *p, const char *text, const char *want)
{
    p->node.while_waiting = run_b;
    p->text = text;
    p->want = want;
}

TEST(lock_statements, a_session_lock_counts_its_grants_and_ignores_rollbacks)
{
    struct pair p;
    pair_open(&p);
    EXPECT_RUN(&p.a, "BEGIN; SELECT pg_advisory_lock(1), pg_try_advisory_lock(1); ROLLBACK",
               "BEGIN\n|t\nROLLBACK");
    EXPECT(p.a.link.is_bound);
    EXPECT_RUN(&p.a, "SELECT pg_advisory_unlock(1), pg_advisory_unlock_shared(1)",
               "WARNING 01000\nt|f");
    EXPECT_STR(p.a.message, "you don't own a lock of type ShareLock");
    EXPECT_RUN(&p.b, "SELECT pg_try_advisory_lock_shared(1)", "f");
    EXPECT(!p.b.link.is_bound && p.b.link.lease == 0);
    EXPECT_RUN(&p.a, "SELECT pg_advisory_unlock(1), pg_advisory_unlock(1)", "WARNING 01000\nt|f");
    EXPECT(!p.a.link.is_bound);
    EXPECT_RUN(&p.b, "SELECT pg_try_advisory_lock_shared(1), pg_advisory_lock(NULL)", "t|NULL");
    EXPECT_RUN(&p.a, "SELECT pg_try_advisory_xact_lock_shared(1), pg_try_advisory_xact_lock(1)",
               "t|f");
    EXPECT_RUN(&p.b, "DISCARD ALL", "DISCARD ALL");
    EXPECT_RUN(&p.a, "SELECT pg_try_advisory_xact_lock(1)", "t");
    pair_close(&p);
}

TEST(lock_statements, a_key_that_both_the_session_and_its_transaction_hold_needs_both_to_end)
{
    struct pair p;
    pair_open(&p);
    EXPECT_RUN(&p.a, "BEGIN; SELECT pg_advisory_xact_lock(1), pg_advisory_unlock(1)",
               "BEGIN\nWARNING 01000\n|f");
    EXPECT_RUN(&p.a, "SELECT pg_advisory_lock(1), pg_advisory_unlock_all()", "|");
    EXPECT_RUN(&p.b, "SELECT pg_try_advisory_xact_lock(1)", "f");
    EXPECT_RUN(&p.a, "SELECT pg_advisory_lock_shared(1); COMMIT", "\nCOMMIT");
    EXPECT_RUN(&p.b, "SELECT pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock_shared(1)",
               "f|t");
    pair_close(&p);
}

TEST(lock_statements, the_two_forms_and_each_database_have_their_own_keys)
{
    struct pair p;
    pair_open(&p);
    EXPECT_RUN(&p.a, "SELECT pg_advisory_lock(-1), pg_advisory_lock(1, -2)", "|");
    EXPECT_RUN(&p.b,
               "SELECT pg_try_advisory_xact_lock(-1, -1), pg_try_advisory_xact_lock(1, -2), "
               "pg_try_advisory_xact_lock(2, -2), pg_try_advisory_xact_lock(-1::int8)",
               "t|f|t|f");
    EXPECT_RUN(&p.b, "USE defaultdb; SELECT pg_try_advisory_xact_lock(-1)", "SET\nt");
    EXPECT_RUN(&p.b,
               "SELECT locktype, datname, classid, objid, objsubid, pid, mode, granted, node "
               "FROM pg_locks JOIN pg_database d ON d.oid = database ORDER BY objsubid",
               "advisory|d|4294967295|4294967295|1|1|ExclusiveLock|t|n1\n"
               "advisory|d|1|4294967294|2|1|ExclusiveLock|t|n1");
    pair_close(&p);
}

TEST(lock_statements, a_wait_is_shown_and_ends_with_a_timeout_or_a_deadlock)
{
    struct pair p;
    pair_open(&p);
    EXPECT_RUN(&p.a, "SELECT pg_advisory_lock(1); SET lock_timeout = '1s'", "\nSET");
    EXPECT_RUN(&p.b, "BEGIN; SELECT pg_advisory_xact_lock(2)", "BEGIN\n");
    when_a_waits(&p,
                 "SELECT objid, wait_event_type, wait_event FROM pg_locks "
                 "JOIN pg_stat_activity USING (pid) WHERE NOT granted",
                 "2|Lock|advisory");
    EXPECT_RUN(&p.a, "SELECT pg_advisory_lock(2)", "ERROR 55P03");
    EXPECT_STR(p.a.message, "canceling statement due to lock timeout");
    when_a_waits(&p, "SELECT pg_advisory_xact_lock(1)", "ERROR 40P01");
    EXPECT_RUN(&p.a, "SELECT pg_advisory_lock(2)", "");
    EXPECT_CONTAINS(p.b.message, "advisory lock 1");
    pair_close(&p);
}

static void end_lease(void *context)
{
    session_node_end_lease(&((struct pair *)context)->node);
}

TEST(lock_statements, a_session_whose_advisory_locks_are_lost_cannot_go_on)
{
    struct pair p;
    pair_open(&p);
    EXPECT_RUN(&p.b, "SELECT pg_advisory_lock(1)", "");
    p.node.while_waiting = end_lease;
    EXPECT_RUN(&p.a, "SELECT pg_advisory_lock(1)", "");
    EXPECT_RUN(&p.b, "SELECT pg_advisory_unlock(1)", "ERROR 40001");
    EXPECT_RUN(&p.b, "DISCARD ALL", "ERROR 40001");
    p.node.before_proposal = end_lease;
    EXPECT_RUN(&p.a, "CREATE DATABASE late", "ERROR 40001");
    pair_close(&p);
}

TEST(lock_statements, a_time_series_table_takes_only_modes_that_let_its_writers_go_on)
{
    struct pair p;
    pair_open(&p);
    EXPECT_RUN(&p.a, "LOCK TABLE m IN ACCESS SHARE MODE", "ERROR 25P01");
    EXPECT_RUN(&p.a, "LOCK m; SELECT 1", "ERROR 0A000");
    EXPECT_RUN(&p.a, "LOCK m IN SHARE MODE; SELECT 1", "ERROR 0A000");
    EXPECT_RUN(&p.a, "LOCK m, none IN ROW SHARE MODE; SELECT 1", "ERROR 42P01");
    EXPECT_RUN(&p.a, "LOCK m IN SHARE UPDATE MODE", "ERROR 42601");
    EXPECT_RUN(&p.a,
               "BEGIN READ ONLY; LOCK TABLE ONLY public.m, m * IN ACCESS SHARE MODE; "
               "LOCK m IN SHARE UPDATE EXCLUSIVE MODE",
               "BEGIN\nLOCK TABLE\nLOCK TABLE");
    EXPECT_RUN(&p.b, "SELECT locktype, relation::regclass, mode FROM pg_locks ORDER BY 3",
               "relation|m|AccessShareLock\nrelation|m|ShareUpdateExclusiveLock");
    EXPECT_RUN(&p.b, "LOCK m IN ROW EXCLUSIVE MODE; LOCK m IN SHARE UPDATE EXCLUSIVE MODE NOWAIT",
               "LOCK TABLE\nERROR 55P03");
    EXPECT_STR(p.b.message, "could not obtain lock on relation \"m\"");
    pair_close(&p);
}

TEST(lock_statements, an_ordinary_table_takes_every_mode_and_stops_its_writers)
{
    struct pair p;
    pair_open(&p);
    create_keyed(&p.node.store, "k", ID_OF_O);
    insert_numbered(&p.node.store, "k", 0, 3);
    EXPECT_RUN(&p.b, "BEGIN; LOCK k IN SHARE MODE", "BEGIN\nLOCK TABLE");
    EXPECT_RUN(&p.a, "LOCK k IN SHARE MODE NOWAIT; LOCK k NOWAIT", "LOCK TABLE\nERROR 55P03");
    EXPECT_RUN(&p.b, "LOCK k", "LOCK TABLE");
    EXPECT_RUN(&p.a, "SELECT count(*) FROM k", "3");
    when_a_waits(&p, "COMMIT", "COMMIT");
    EXPECT_RUN(&p.a, "DELETE FROM k WHERE id = 1", "DELETE 1");
    pair_close(&p);
}

TEST(lock_statements, a_table_is_looked_up_again_after_the_wait)
{
    struct pair p;
    pair_open(&p);
    EXPECT_RUN(&p.b, "BEGIN; LOCK m IN SHARE UPDATE EXCLUSIVE MODE", "BEGIN\nLOCK TABLE");
    when_a_waits(&p, "DROP TABLE m; COMMIT", "DROP TABLE\nCOMMIT");
    EXPECT_RUN(&p.a, "BEGIN; LOCK m IN SHARE UPDATE EXCLUSIVE MODE", "BEGIN\nERROR 42P01");
    pair_close(&p);
}

TEST(lock_statements, a_mode_needs_its_right_and_a_user_sees_only_own_locks)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.ann, "LOCK t IN ACCESS SHARE MODE; SELECT 1", DENIED);
    EXPECT_RUN(&f.root, "GRANT SELECT ON t TO ann; GRANT INSERT ON u TO ann", "GRANT\nGRANT");
    EXPECT_RUN(&f.ann, "LOCK t IN ROW SHARE MODE; SELECT 1", DENIED);
    EXPECT_RUN(&f.ann, "LOCK u IN SHARE UPDATE EXCLUSIVE MODE; SELECT 1", DENIED);
    EXPECT_RUN(&f.root, "SELECT pg_advisory_lock(1)", "");
    EXPECT_RUN(&f.ann, "BEGIN; LOCK t IN ACCESS SHARE MODE; LOCK u IN ROW EXCLUSIVE MODE",
               "BEGIN\nLOCK TABLE\nLOCK TABLE");
    EXPECT_RUN(&f.ann, "SELECT count(*) FROM pg_locks", "2");
    EXPECT_RUN(&f.root, "SELECT count(*) FROM pg_locks", "3");
    access_fixture_close(&f);
}
