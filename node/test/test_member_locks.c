/* SPDX-License-Identifier: Apache-2.0 */
/* A node that is alone. sim/test/test_locking.c has the clusters. */
#include "node/member/locks/member_locks.h"

#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"
#include "tsdb/state/leases.h"

struct ask {
    struct lock_call call; /* first */
    bool answered;
    enum err_code code;
};

static const struct lock the_lock = {1, 0, LOCK_SPACE_ADVISORY, LOCK_EXCLUSIVE};

static void done(struct lock_call *call, enum err_code code, const char *why)
{
    (void)why;
    ((struct ask *)call)->answered = true;
    ((struct ask *)call)->code = code;
}

/* The lease of the grant; 0: there is none. */
static uint64_t try_lock(struct solo *s, uint32_t session)
{
    struct ask a = {
        .call = {.done = done, .session = session, .request = {&the_lock, 1, LOCK_NOWAIT, NULL}}};
    member_lock(s->member, &a.call);
    solo_run(s, 0);
    REQUIRE(a.answered);
    return a.code == ERR_OK && a.call.response.outcome == LOCK_GRANTED ? a.call.lease : 0;
}

static void open_at_level(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = level});
    solo_run(s, 1000);
}

static enum err_code create_database(struct solo *s, const char *name, uint64_t lease)
{
    struct buf body = {0};
    struct solo_ask ask;
    wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_DATABASE, name);
    solo_ask_command(s,
                     &(struct command){
                         .kind = COMMAND_CREATE_DATABASE, .body = buf_bytes(&body), .lease = lease},
                     &ask);
    solo_run(s, 0);
    buf_deinit(&body);
    REQUIRE(ask.answered);
    return ask.reply.code;
}

TEST(member_locks, at_every_level_a_restart_replays_the_same_refusals_and_ends_the_lease)
{
    for (unsigned level = 0; level <= 3; level++) {
        test_context("level %u", level);
        struct solo s;
        open_at_level(&s, level);
        uint64_t first = try_lock(&s, 1);
        EXPECT_UINT(try_lock(&s, 2), 0);
        EXPECT_OK(create_database(&s, "kept", first));
        member_give_up_lease(s.member, first);
        uint64_t second = try_lock(&s, 2);
        EXPECT(first != 0 && second > first);
        EXPECT_ERR(create_database(&s, "refused", first), ERR_FENCED);

        solo_crash(&s, true);
        solo_start(&s);
        solo_run(&s, 1000);
        EXPECT_UINT(tsdb_lease_count(member_tsdb(s.member)), 0);
        EXPECT_ERR(create_database(&s, "kept", 0), ERR_EXISTS);
        EXPECT_ERR(create_database(&s, "refused", second), ERR_FENCED);
        EXPECT_OK(create_database(&s, "refused", 0));
        EXPECT(try_lock(&s, 3) > second);
        solo_close(&s);
    }
}

TEST(member_locks, locks_outlast_every_change_of_the_level_and_a_long_pause)
{
    static const char *const levels[] = {"3", "0", "1", "3", "2"};
    struct solo s;
    open_at_level(&s, 2);
    uint64_t lease = try_lock(&s, 1);
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        test_context("level %s", levels[i]);
        EXPECT_OK(solo_set(&s, "ts.wal.wal_level", levels[i]));
        s.now_ms += 20000;
        solo_run(&s, 100);
        EXPECT_UINT(try_lock(&s, 2), 0);
        EXPECT_UINT(member_lock_stats(s.member).client.lease, lease);
        EXPECT(tsdb_lease_is_live(member_tsdb(s.member), lease));
    }
    solo_close(&s);
}

TEST(member_locks, a_node_without_leases_logs_nothing_for_them)
{
    struct solo s;
    open_at_level(&s, 1);
    uint64_t index = member_applied_index(s.member);
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, 5000);
    EXPECT_UINT(member_applied_index(s.member), index);
    EXPECT_UINT(try_lock(&s, 1), index + 1);
    solo_run(&s, 5000);
    EXPECT_UINT(member_applied_index(s.member), index + 1);
    solo_close(&s);
}
