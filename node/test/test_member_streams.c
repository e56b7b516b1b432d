/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_streams.h"

#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "testkit/test.h"
#include "tsdb/changes/slots.h"

static void open_logical(struct solo *s, unsigned wal_level)
{
    solo_open(s, (struct solo_options){.wal_level = wal_level});
    solo_run(s, 1500);
    EXPECT_OK(solo_set(s, "wal_level", "logical"));
}

static enum err_code change_slot(struct solo *s, enum slot_action action)
{
    struct buf body = {0};
    slot_change_put(&body, &(struct slot_change){.action = action, .name = bytes_str("s")});
    enum err_code code = solo_propose(s, COMMAND_SLOT, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

TEST(member_streams, slots_and_level_0_exclude_each_other_on_a_single_node)
{
    struct solo s;
    open_logical(&s, 0);
    EXPECT_ERR(change_slot(&s, SLOT_CREATE), ERR_STATE);
    const char *const levels[] = {"1", "2", "3"};
    for (size_t i = 0; i < 3; i++) {
        EXPECT_OK(solo_set(&s, "ts.wal.wal_level", levels[i]));
        EXPECT_OK(change_slot(&s, SLOT_CREATE));
        EXPECT_ERR(solo_set(&s, "ts.wal.wal_level", "0"), ERR_STATE);
        EXPECT_CONTAINS(s.text, "replication slots");
        EXPECT_OK(change_slot(&s, SLOT_DROP));
    }
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "0"));
    solo_close(&s);
}

TEST(member_streams, max_wal_senders_limits_the_streams)
{
    struct solo s;
    struct member_stream streams[2] = {{.slot = "a"}, {.slot = "b"}};
    open_logical(&s, 2);
    EXPECT_OK(solo_set(&s, "max_wal_senders", "1"));
    EXPECT_OK(member_streams_add(s.member, &streams[0], &s, NULL));
    EXPECT_ERR(member_streams_add(s.member, &streams[1], &s, NULL), ERR_FULL);
    EXPECT_UINT(member_streams_count(s.member, "a"), 1);
    EXPECT_UINT(member_streams_count(s.member, "b"), 0);
    member_streams_remove(&streams[0]);
    EXPECT_OK(solo_set(&s, "max_wal_senders", "0"));
    EXPECT_ERR(member_streams_add(s.member, &streams[1], &s, NULL), ERR_FULL);
    solo_close(&s);
}

TEST(member_streams, what_was_applied_before_a_sync_survives_a_power_failure)
{
    for (int sync = 0; sync < 2; sync++) {
        struct solo s;
        struct solo_ask ask = {0};
        open_logical(&s, 2);
        solo_fill(&s, 20);
        if (sync != 0) {
            member_sync(s.member, solo_request(&ask));
            EXPECT(!ask.answered);
            solo_run(&s, 0);
            EXPECT(ask.answered && ask.reply.code == ERR_OK);
        }
        solo_crash(&s, true);
        solo_start(&s);
        solo_run(&s, 3000);
        EXPECT((solo_count(&s) == 20) == (sync != 0));
        solo_close(&s);
    }
}

TEST(member_streams, a_range_delete_does_not_share_the_entry_of_an_earlier_write)
{
    struct solo s;
    struct solo_ask write = {0};
    struct solo_ask delete = {0};
    open_logical(&s, 2);
    EXPECT_OK(solo_make_table(&s));
    solo_ask_write(&s, 1, &write);
    solo_ask_command(
        &s, &(struct command){.kind = COMMAND_DELETE, .body = bytes_str("\22\1t\32\2kv")}, &delete);
    solo_run(&s, 10);
    EXPECT_OK(delete.reply.code);
    EXPECT(write.reply.index < delete.reply.index);
    EXPECT_INT(solo_count(&s), 0);
    solo_close(&s);
}
