/* SPDX-License-Identifier: Apache-2.0 */
/* The member's copy of the settings. */
#include "node/test/solo.h"
#include "testkit/test.h"

/* Metadata is synced before the statement returns, at every level. */
TEST(member_settings, settings_survive_a_power_failure_at_every_level)
{
    for (unsigned level = 0; level <= 3; level++) {
        struct solo s;
        solo_open(&s, (struct solo_options){.wal_level = level});
        solo_run(&s, 1500);
        EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "7m"));
        solo_crash(&s, true);
        solo_start(&s);
        solo_run(&s, 3000);
        EXPECT_STR(tsdb_setting(member_tsdb(s.member), "ts.wal.checkpoint_interval"), "7m");
        EXPECT_UINT(member_status(s.member).wal_level, level);
        solo_close(&s);
    }
}

/* Whether a write is acknowledged only after the local WAL has synced it. */
static bool is_synced(struct solo *s, enum member_commit commit)
{
    static int64_t time;
    struct solo_ask ask;
    solo_run(s, 1000);
    solo_ask_write(s, ++time, &ask);
    ask.request.commit = commit; /* the batch is still open */
    while (!ask.answered) {
        REQUIRE(solo_turn(s));
    }
    EXPECT_OK(ask.reply.code);
    return wal_index_durable(storage_wal(s->storage, STORAGE_LOCAL)) >= ask.reply.index;
}

static void open_at(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = level});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
}

TEST(member_settings, a_request_can_ask_for_a_sync_or_do_without)
{
    for (unsigned level = 1; level <= 2; level++) {
        struct solo s;
        open_at(&s, level);
        EXPECT(is_synced(&s, MEMBER_COMMIT_BY_LEVEL) == (level == 1));
        EXPECT(!is_synced(&s, MEMBER_COMMIT_UNSYNCED));
        EXPECT(is_synced(&s, MEMBER_COMMIT_SYNCED));
        solo_crash(&s, true);
        solo_start(&s);
        solo_run(&s, 3000);
        EXPECT_INT(solo_count(&s), 3);
        solo_close(&s);
    }
}

TEST(member_settings, one_write_that_needs_a_sync_is_enough_for_its_batch)
{
    struct solo s;
    struct solo_ask first;
    struct solo_ask second;
    open_at(&s, 1);
    solo_ask_write(&s, 1, &first);
    solo_ask_write(&s, 2, &second);
    second.request.commit = MEMBER_COMMIT_UNSYNCED;
    while (!first.answered || !second.answered) {
        REQUIRE(solo_turn(&s));
    }
    EXPECT_UINT(first.reply.index, second.reply.index);
    EXPECT(wal_index_durable(storage_wal(s.storage, STORAGE_LOCAL)) >= first.reply.index);
    solo_close(&s);
}

TEST(member_settings, fsync_off_skips_the_sync_and_keeps_the_node_out_of_raft)
{
    struct solo s;
    open_at(&s, 1);
    EXPECT_OK(solo_set(&s, "fsync", "off"));
    EXPECT(!is_synced(&s, MEMBER_COMMIT_SYNCED));
    EXPECT_CONTAINS(member_status(s.member).message, "fsync is off");
    EXPECT_ERR(solo_set(&s, "ts.wal.wal_level", "3"), ERR_STATE);
    EXPECT_OK(solo_set(&s, "fsync", "on"));
    EXPECT(is_synced(&s, MEMBER_COMMIT_BY_LEVEL));
    EXPECT_STR(member_status(s.member).message, "");
    solo_close(&s);

    open_at(&s, 3);
    EXPECT_ERR(solo_set(&s, "fsync", "off"), ERR_STATE);
    solo_close(&s);
}

TEST(member_settings, synced_commits_and_level_0_exclude_each_other)
{
    struct solo s;
    open_at(&s, 2);
    EXPECT_OK(solo_set(&s, "synchronous_commit", "on"));
    EXPECT_ERR(solo_set(&s, "ts.wal.wal_level", "0"), ERR_STATE);
    solo_close(&s);

    open_at(&s, 0);
    EXPECT_ERR(solo_set(&s, "synchronous_commit", "local"), ERR_STATE);
    EXPECT_OK(solo_set(&s, "synchronous_commit", "off"));
    solo_close(&s);
}
