/* SPDX-License-Identifier: Apache-2.0 */
/* The doubt of one node. sim/test/test_lost_tail.c plays it in whole clusters. */
#include "node/test/solo.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "wal/wal_position_file.h"

enum { ROWS = 5 };

static void open_sole_voter(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = WAL_LEVEL_BYRL});
    solo_run(s, 1500);
    solo_fill(s, ROWS);
}

TEST(member_doubt, only_a_power_failure_puts_a_node_in_doubt)
{
    struct solo s;
    open_sole_voter(&s);
    solo_crash(&s, false);
    solo_start(&s);
    EXPECT(!storage_tail(s.storage).in_doubt);
    solo_run(&s, 500);
    solo_crash(&s, true);
    solo_start(&s);
    EXPECT(storage_tail(s.storage).in_doubt);
    solo_close(&s);
}

TEST(member_doubt, a_sole_voter_waits_for_nobody_and_stores_the_end_of_its_doubt)
{
    struct solo s;
    open_sole_voter(&s);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 500);
    EXPECT(!member_status(s.member).in_doubt);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_crash(&s, false);
    solo_start(&s);
    EXPECT(!storage_tail(s.storage).in_doubt);
    solo_close(&s);
}

TEST(member_doubt, the_position_record_is_durable_within_100_ms)
{
    struct solo s;
    char path[IO_PATH_MAX];
    uint8_t bytes[WAL_POSITION_RECORD_SIZE];
    struct wal_position_record record;
    open_sole_voter(&s);
    solo_run(&s, 500);
    REQUIRE_OK(solo_write(&s, ROWS + 1));
    uint64_t index = member_applied_index(s.member);
    solo_run(&s, 100);
    REQUIRE_OK(io_join(path, storage_dir(s.storage), "position.raft", NULL));
    size_t size = fake_disk_peek_platter(s.disk, path, 0, bytes, sizeof bytes);
    REQUIRE(wal_position_record_decode(bytes_of(bytes, size), &record));
    EXPECT(record.end.index >= index);
    solo_close(&s);
}
