/* SPDX-License-Identifier: Apache-2.0 */
/* Truncating the logs after a checkpoint. */
#include <string.h>

#include "node/test/solo.h"
#include "testkit/test.h"

/* The log of rows before it is closed in whole files: the checkpoint of a node
 * that nobody writes to any more leaves one file, however full the last one was. */
TEST(member_truncate, segments_before_a_checkpoint_are_removed)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    const struct wal *w = storage_wal(s.storage, STORAGE_LOCAL);
    uint64_t half = storage_segment_size(s.storage) / 2;
    int64_t row = 0;
    while (wal_stats(w).segments < 3 || wal_lsn_end(w) % (2 * half) < half) {
        REQUIRE_OK(solo_write_rows(&s, row, SOLO_ROWS_MAX));
        row += SOLO_ROWS_MAX;
    }
    struct solo_ask ask;
    member_checkpoint(s.member, solo_request(&ask));
    solo_run(&s, 0);
    EXPECT(ask.answered);
    EXPECT_UINT(wal_stats(w).segments, 1);
    EXPECT_UINT(wal_position(w, member_status(s.member).checkpoint_index).lsn, wal_lsn_end(w));
    EXPECT_INT(solo_count(&s), row);
    solo_close(&s);
}

enum { SEGMENT_SIZE = 64 * LIMIT_KIB, WRITE_COUNT = 1000 };

/* A standby that has nothing wants the whole log, and all entries are among the last 1,024. */
static const struct wal *fill_raft_log(struct solo *s, const char *setting, const char *value)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    solo_add_standby(s);
    EXPECT_OK(solo_set(s, setting, value));
    uint8_t key[4000] = {0};
    memset(key, 'k', sizeof key);
    for (int i = 0; i < WRITE_COUNT; i++) {
        REQUIRE_OK(solo_write_key(s, bytes_of(key, sizeof key), 1));
        solo_run(s, 1);
    }
    return storage_wal(s->storage, STORAGE_RAFT);
}

static void make_checkpoint(struct solo *s)
{
    struct solo_ask ask;
    member_checkpoint(s->member, solo_request(&ask));
    solo_run(s, 1000);
    EXPECT(ask.answered);
}

TEST(member_truncate, the_last_entries_stay_only_within_max_slot_wal_keep_size)
{
    enum { SEGMENTS = LIMIT_MIB / SEGMENT_SIZE };
    struct solo s;
    const struct wal *w = fill_raft_log(&s, "max_slot_wal_keep_size", "1MiB");
    EXPECT(wal_stats(w).segments > 3 * SEGMENTS);
    make_checkpoint(&s);
    EXPECT(wal_stats(w).segments >= SEGMENTS);
    EXPECT(wal_stats(w).segments <= SEGMENTS + 2);
    solo_close(&s);
}

TEST(member_truncate, a_full_disk_keeps_no_log_for_slow_replicas)
{
    struct solo s;
    const struct wal *w = fill_raft_log(&s, "max_slot_wal_keep_size", "1GiB");
    make_checkpoint(&s);
    EXPECT(wal_stats(w).segments > 50);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE / 2);
    solo_run(&s, 15000);
    EXPECT(wal_stats(w).segments <= 2);
    EXPECT_OK(solo_write(&s, 2));
    solo_close(&s);
}
