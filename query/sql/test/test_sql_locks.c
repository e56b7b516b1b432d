/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/locks/sql_locks.h"

#include "sql/session/session_state.h"
#include "sql/test/session_fixture.h"

#define INSERT "INSERT INTO m (time, host, rack) VALUES (1, 'c', 3)"

struct pair {
    struct session_node node;
    struct session_client a, b;
    uint64_t index; /* of the last grant */
    bool granted[8];
    char state[6];
};

static void pair_open(struct pair *p)
{
    session_node_open(&p->node);
    p->node.context = p;
    session_connect(&p->a, &p->node);
    session_connect(&p->b, &p->node);
    EXPECT_RUN(&p->a, "BEGIN", "BEGIN");
    EXPECT_RUN(&p->b, "BEGIN", "BEGIN");
}

static void pair_close(struct pair *p)
{
    session_disconnect(&p->a);
    session_disconnect(&p->b);
    session_node_close(&p->node);
}

/* A small letter is a shared lock of that row, and a capital an exclusive one. */
static struct lock lock_of(char letter)
{
    return (struct lock){(uint64_t)letter | 0x20, 1, LOCK_SPACE_ROW,
                         letter >= 'a' ? LOCK_SHARE : LOCK_EXCLUSIVE};
}

/* Returns the SQLSTATE; "": none. */
static const char *request(struct pair *p, struct session_client *c, struct lock_request request)
{
    struct sql_context context;
    sql_context_init(&context, &c->session->settings, NULL);
    bool ok = sql_locks_acquire(c->session->locks, &context, &request, "t", &p->index);
    EXPECT(ok == !sql_failed(&context));
    memcpy(p->state, context.error.state, sizeof p->state);
    (void)snprintf(c->message, sizeof c->message, "%s", context.error.message);
    sql_context_deinit(&context);
    return p->state;
}

static const char *ask(struct pair *p, struct session_client *c, const char *letters,
                       enum lock_policy policy)
{
    struct lock locks[8];
    for (size_t i = 0; letters[i] != 0; i++) {
        locks[i] = lock_of(letters[i]);
    }
    return request(p, c, (struct lock_request){locks, strlen(letters), policy, p->granted});
}

TEST(sql_locks, a_lock_that_is_held_or_covered_costs_no_request)
{
    struct pair p;
    pair_open(&p);
    EXPECT_STR(ask(&p, &p.a, "AbA", LOCK_WAIT), "");
    EXPECT_STR(ask(&p, &p.a, "aAb", LOCK_WAIT), "");
    EXPECT_UINT(p.node.lock_request_count, 1);
    EXPECT(sql_locks_holds(p.a.session->locks, lock_of('a')));
    EXPECT(!sql_locks_holds(p.a.session->locks, lock_of('B')));
    EXPECT_UINT(sql_locks_count(p.a.session->locks, LOCK_SPACE_ROW), 2);
    EXPECT_STR(ask(&p, &p.b, "C", LOCK_WAIT), "");
    EXPECT_STR(ask(&p, &p.b, "CabD", LOCK_SKIP), "");
    EXPECT(p.granted[0] && !p.granted[1] && p.granted[2] && p.granted[3]);
    EXPECT_STR(ask(&p, &p.b, "EB", LOCK_NOWAIT), "55P03");
    EXPECT_STR(p.b.message, "could not obtain lock on row in relation \"t\"");
    EXPECT_STR(ask(&p, &p.a, "E", LOCK_NOWAIT), "");
    pair_close(&p);
}

static void commit_a(void *context)
{
    EXPECT_RUN(&((struct pair *)context)->a, INSERT "; COMMIT", "INSERT 0 1\nCOMMIT");
}

TEST(sql_locks, a_waiter_learns_the_index_of_the_commit_before_it)
{
    struct pair p;
    pair_open(&p);
    EXPECT_STR(ask(&p, &p.a, "A", LOCK_WAIT), "");
    p.node.while_waiting = commit_a;
    EXPECT_STR(ask(&p, &p.b, "A", LOCK_WAIT), "");
    EXPECT_UINT(p.index, p.a.link.index_written);
    EXPECT_UINT(p.a.link.lease, 0);
    pair_close(&p);
}

TEST(sql_locks, a_failed_block_keeps_only_the_locks_of_its_savepoints)
{
    struct pair p;
    pair_open(&p);
    EXPECT_STR(ask(&p, &p.a, "A", LOCK_WAIT), "");
    EXPECT_RUN(&p.a, "SAVEPOINT one", "SAVEPOINT");
    EXPECT_STR(ask(&p, &p.a, "AB", LOCK_WAIT), "");
    EXPECT_RUN(&p.a, "SAVEPOINT two", "SAVEPOINT");
    EXPECT_STR(ask(&p, &p.a, "C", LOCK_WAIT), "");
    EXPECT_RUN(&p.a, "SELECT 1 / 0", "ERROR 22012");
    EXPECT_STR(ask(&p, &p.b, "ABC", LOCK_SKIP), "");
    EXPECT(!p.granted[0] && !p.granted[1] && p.granted[2]);
    EXPECT_RUN(&p.a, "ROLLBACK TO one; RELEASE one", "ROLLBACK\nRELEASE");
    EXPECT_STR(ask(&p, &p.b, "AB", LOCK_SKIP), "");
    EXPECT(!p.granted[0] && p.granted[1]);
    EXPECT_RUN(&p.a, "SELECT 1 / 0", "ERROR 22012");
    EXPECT_STR(ask(&p, &p.b, "A", LOCK_NOWAIT), "");
    pair_close(&p);
}

static void end_lease(void *context)
{
    session_node_end_lease(&((struct pair *)context)->node);
}

TEST(sql_locks, a_lost_lease_fails_the_next_statement_and_the_commit)
{
    struct pair p;
    pair_open(&p);
    EXPECT_STR(ask(&p, &p.a, "A", LOCK_WAIT), "");
    EXPECT_STR(ask(&p, &p.b, "B", LOCK_WAIT), "");
    end_lease(&p);
    EXPECT_RUN(&p.a, "SELECT 1", "ERROR 40001");
    EXPECT_RUN(&p.b, "COMMIT", "ERROR 40001");
    EXPECT_RUN(&p.a, "ROLLBACK; BEGIN; " INSERT, "ROLLBACK\nBEGIN\nINSERT 0 1");
    EXPECT_STR(ask(&p, &p.a, "A", LOCK_WAIT), "");
    p.node.before_proposal = end_lease;
    EXPECT_RUN(&p.a, "COMMIT", "ERROR 40001");
    EXPECT_RUN(&p.a, "SELECT count(*) FROM m", "0");
    pair_close(&p);
}

TEST(sql_locks, a_lease_without_a_lock_lasts_until_the_transaction_ends)
{
    struct pair p;
    struct sql_context c;
    pair_open(&p);
    sql_context_init(&c, &p.a.session->settings, NULL);
    uint64_t lease = sql_locks_lease(p.a.session->locks, &c);
    EXPECT(lease != 0 && p.a.link.lease == lease);
    sql_locks_give_up_lease(p.a.session->locks);
    EXPECT_UINT(sql_locks_lease(p.a.session->locks, &c), 0);
    EXPECT_STR(c.error.state, "40001");
    EXPECT_RUN(&p.a, "ROLLBACK; SELECT 1", "ROLLBACK\n1");
    sql_context_deinit(&c);
    pair_close(&p);
}

TEST(sql_locks, a_request_and_a_session_are_limited)
{
    static struct lock locks[LOCK_LIMIT_REQUEST + 1];
    struct pair p;
    pair_open(&p);
    EXPECT_STR(request(&p, &p.a, (struct lock_request){locks, SQL_COUNT(locks), LOCK_WAIT, NULL}),
               "54000");
    for (uint32_t round = 0; round <= 10; round++) {
        size_t count = round < 10 ? LOCK_LIMIT_SESSION / 10 : 1;
        for (size_t i = 0; i < count; i++) {
            locks[i] = (struct lock){i, round, LOCK_SPACE_KEY, LOCK_SHARE};
        }
        EXPECT_STR(request(&p, &p.a, (struct lock_request){locks, count, LOCK_WAIT, NULL}),
                   round < 10 ? "" : "53200");
    }
    pair_close(&p);
}
