/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_commit_time.h"

#include "node/test/solo.h"
#include "testkit/test.h"

enum { NOW_US = 5000000 };

static uint64_t time_of_last_entry(struct solo *s)
{
    struct wal *w =
        storage_wal(s->storage, member_wal_level(s->member) == 3 ? STORAGE_RAFT : STORAGE_LOCAL);
    struct buf storage = {0};
    struct wal_entry entry;
    size_t count = 0;
    EXPECT_OK(wal_read(w, wal_index_last(w), 1, 1, &storage, &entry, &count, NULL));
    uint64_t time_us = count == 1 ? commit_time_of_entry(entry.payload) : UINT64_MAX;
    buf_deinit(&storage);
    return time_us;
}

static void restart_with_an_earlier_clock(unsigned level, bool checkpoint)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = level});
    fake_disk_set_wall(s.disk, NOW_US);
    solo_fill(&s, 1);
    EXPECT_UINT(time_of_last_entry(&s), NOW_US);
    if (checkpoint) {
        EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    }
    solo_run(&s, 1000);
    solo_crash(&s, false);
    fake_disk_set_wall(s.disk, NOW_US / 2);
    solo_start(&s);
    solo_run(&s, 2000);
    EXPECT_OK(solo_write(&s, 2));
    EXPECT_UINT(time_of_last_entry(&s), NOW_US);
    fake_disk_set_wall(s.disk, NOW_US + 1);
    EXPECT_OK(solo_write(&s, 3));
    EXPECT_UINT(time_of_last_entry(&s), NOW_US + 1);
    EXPECT_UINT(tsdb_commit_time_us(member_tsdb(s.member)), NOW_US + 1);
    solo_close(&s);
}

TEST(member_commit_time, never_falls_across_a_restart_with_an_earlier_clock)
{
    for (unsigned level = 1; level <= 3; level++) {
        restart_with_an_earlier_clock(level, false);
        restart_with_an_earlier_clock(level, true);
    }
}

TEST(member_commit_time, a_leader_that_has_not_applied_the_upgrade_follows_the_times_in_its_log)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    solo_fill(&s, 1);
    enum { EMPTY_COMMAND_SIZE = 5 };
    uint8_t payload[EMPTY_COMMAND_SIZE + COMMIT_TIME_SIZE] = {COMMAND_WRITE};
    commit_time_write(payload + EMPTY_COMMAND_SIZE, NOW_US);
    struct entry *timed = entry_new(ENTRY_COMMAND, 9, 1, bytes_of(payload, sizeof payload));
    member_commit_time_seen(s.member, &timed, 1);
    struct entry *next = member_entry_new(s.member, bytes_of(payload, EMPTY_COMMAND_SIZE));
    EXPECT_UINT(next->size, sizeof payload);
    entry_unref(timed);
    entry_unref(next);
    solo_close(&s);
}
