/* SPDX-License-Identifier: Apache-2.0 */
/* Truncating the logs after a checkpoint. */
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
