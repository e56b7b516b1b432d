/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

#define LONG_ROWS                                                                                  \
    "CREATE TABLE t (ts timestamptz, k int, s text, PRIMARY KEY (k, ts)); INSERT INTO t SELECT "   \
    "to_timestamp(i), i % 3, repeat('x', 20000) FROM generate_series(1, 150) i"

TEST(restore_batches, long_rows_take_several_batches_with_progress)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, LONG_ROWS);
    PREPARE(c, "TRUNCATE t; RESET client_min_messages");
    size_t proposal_count = f.session.node.proposal_count;
    f.session.node.tick_ms = 2000;
    (void)session_run(c, RESTORE_T);
    EXPECT_STR(c->message, "\"t\": 150 of about 150 rows");
    EXPECT(f.session.node.proposal_count > proposal_count + 1);
    EXPECT_RUN(c, "SELECT sum(length(s)) FROM t", "3000000");
    session_fixture_close(&f.session);
}

TEST(restore_batches, a_node_without_memory_refuses)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, LONG_ROWS);
    f.session.node.pool.limit = LIMIT_MIB;
    EXPECT_RUN(c, RESTORE_T, "ERROR 53200");
    session_fixture_close(&f.session);
}

#define SUM_OF_DAYS "SELECT sum(n) FROM (SELECT sum(v) n FROM t GROUP BY time_bucket('1d', ts)) d"

struct leap {
    struct session_node *node;
    size_t proposal_count; /* at which a day passes */
    void (*follow)(void *node);
};

static void expire_too(void *node)
{
    lead_and_expire(node);
}

static void leap_once(void *leap)
{
    const struct leap *l = leap;
    if (l->node->proposal_count < l->proposal_count) {
        l->node->before_proposal = leap_once;
        return;
    }
    l->node->now_ns += INT64_C(86400) * 1000000000;
    l->follow(l->node);
}

static void lead_in_pause(void *self, uint64_t ms)
{
    (void)ms;
    lead(node_of(self));
}

/* Returns false if the RESTORE has too few proposals for the leap. */
static bool restore_with_leap(const char *fill, size_t step, void (*follow)(void *node))
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(
        &f, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int); ALTER TABLE t "
            "KEEP ROWS FOR 10d, 1h FOR 20d, 1d FOREVER");
    struct session_node *n = &f.session.node;
    c->session->backend.pause = lead_in_pause;
    PREPARE(c, fill);
    n->now_ns += INT64_C(25) * 86400 * 1000000000;
    lead_and_expire(n);
    restore_fixture_back_up(&f);
    PREPARE(c, "DROP TABLE t; SET client_min_messages = error");
    struct leap leap = {n, n->proposal_count + step, follow};
    n->context = &leap;
    n->before_proposal = leap_once;
    PREPARE(c, RESTORE_T);
    bool has_leapt = n->before_proposal == NULL;
    n->before_proposal = NULL;
    lead_and_expire(n);
    EXPECT_RUN(c, SUM_OF_DAYS, "40");
    session_fixture_close(&f.session);
    return has_leapt;
}

#define FILL_EVERY(interval)                                                                       \
    "INSERT INTO t SELECT now() + i * interval '" interval "', 1 FROM generate_series(1, 40) i"

TEST(restore_batches, history_is_complete_whenever_a_retention_cutoff_moves_meanwhile)
{
    enum { STEPS_MIN = 4, STEPS_MAX = 30 };
    /* Of the second fill, only buckets are left. */
    const char *fills[] = {FILL_EVERY("12h"), FILL_EVERY("6h")};
    for (size_t i = 0; i < 4; i++) {
        size_t step = 0;
        while (restore_with_leap(fills[i / 2], step, i % 2 == 0 ? lead : expire_too)) {
            step++;
            REQUIRE(step < STEPS_MAX);
        }
        EXPECT(step >= STEPS_MIN);
    }
}
