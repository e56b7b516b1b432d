/* SPDX-License-Identifier: Apache-2.0 */
/* Loading the Raft log at startup. */
#include "node/test/solo.h"
#include "testkit/test.h"

enum { MANY_ROWS = 20000 };

/* wal_keep_segments may keep more of it than there is memory. */
TEST(member_raft_load, entries_that_the_checkpoint_covers_are_not_loaded)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "wal_keep_segments", "1000"));
    for (int64_t i = 0; i < MANY_ROWS; i += SOLO_ROWS_MAX) {
        REQUIRE_OK(solo_write_rows(&s, i, SOLO_ROWS_MAX));
    }
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, 1000);
    uint64_t last = member_status(s.member).replica.last_index;
    EXPECT_UINT(member_status(s.member).checkpoint_index, last);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 1500);
    struct replica_status status = member_status(s.member).replica;
    EXPECT_UINT(status.first_index, 1);
    EXPECT(status.last_index > last);
    EXPECT_UINT(status.cache_entries, status.last_index - last);
    EXPECT_INT(solo_count(&s), MANY_ROWS);
    EXPECT_OK(solo_write(&s, MANY_ROWS));
    solo_close(&s);
}
