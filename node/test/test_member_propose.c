/* SPDX-License-Identifier: Apache-2.0 */
/* Proposing commands: what is refused early, and writes that need several
 * entries. */
#include "node/test/solo.h"
#include "testkit/test.h"

enum { ROWS = 20, ROOM_WAIT_MS = 1100 };

/* Another node may forward any bytes; a piece that can't be joined would end who applies it. */
TEST(member_propose, pieces_of_changes_are_not_taken_from_outside)
{
    static const enum command_kind kinds[] = {COMMAND_PART, COMMAND_PACKED};
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    solo_run(&s, 1500);
    for (size_t i = 0; i < 2; i++) {
        struct command command = {
            .kind = kinds[i], .session = 1, .sequence = 1, .body = bytes_str("?")};
        struct solo_ask ask;
        solo_ask_command(&s, &command, &ask);
        solo_run(&s, 100);
        EXPECT(ask.answered);
        EXPECT_ERR(ask.reply.code, ERR_INVALID);
    }
    EXPECT(!s.stopped);
    solo_close(&s);
}

/* Its state is still that of the last checkpoint: what that lacks may have been acknowledged. */
TEST(member_propose, a_new_leader_refuses_nothing_by_a_state_that_is_behind)
{
    struct solo s;
    struct solo_ask ask = {.answered = false};
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, 1000);
    EXPECT_OK(solo_make_table(&s));
    solo_crash(&s, true);
    s.options.hold_apply_when_open = true;
    solo_start(&s);
    solo_run(&s, 1500);
    EXPECT(member_status(s.member).replica.leader_ready);
    solo_ask_write(&s, 1, &ask);
    solo_run(&s, 100);
    EXPECT(!ask.answered);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 100);
    EXPECT(ask.answered);
    EXPECT_OK(ask.reply.code);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
}

/* A follower may have applied the new table already, and have parsed the write with it. */
TEST(member_propose, a_leader_refuses_nothing_by_a_state_that_lacks_a_committed_entry)
{
    struct solo s;
    struct solo_ask ask = {.answered = false};
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_database(&s, "t"));
    uint64_t last_index = member_status(s.member).replica.last_index;
    EXPECT_ERR(solo_write(&s, 1), ERR_NOT_FOUND);
    EXPECT_UINT(member_status(s.member).replica.last_index, last_index);

    s.hold[LANE_APPLY] = true;
    EXPECT_ERR(solo_add_table(&s, "t"), ERR_DEADLINE);
    EXPECT(member_status(s.member).applied_index < member_status(s.member).replica.commit_index);
    solo_ask_write(&s, 1, &ask);
    solo_run(&s, 100);
    EXPECT(!ask.answered);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 100);
    EXPECT(ask.answered);
    EXPECT_OK(ask.reply.code);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
}

/* A write of ROWS rows in parts, cut at the 'calls'-th call to the disk. False: it
 * was through by then. */
static bool cut_large_write(unsigned level, uint64_t calls, bool power)
{
    enum { PART_SIZE = 100 }; /* of about 400 bytes */
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = level, .part_size = PART_SIZE});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_write(&s, 1000));
    uint64_t before = member_status(s.member).applied_index;
    fake_disk_stop_after(s.disk, calls);
    bool acked = solo_write_rows(&s, 1, ROWS) == ERR_OK;
    EXPECT(!acked || member_status(s.member).applied_index == before + 4);
    if (s.stopped) {
        solo_end(&s);
        fake_disk_clear_faults(s.disk);
        if (power) {
            fake_disk_power_fail_lose_all(s.disk);
        }
    } else {
        solo_crash(&s, power);
    }
    solo_start(&s);
    solo_run(&s, 3000);
    long count = solo_count(&s);
    EXPECT(count == 1 + ROWS || (count == 1 && !acked));
    EXPECT_OK(solo_write_rows(&s, 1, ROWS)); /* what is left of the first one is void */
    EXPECT_INT(solo_count(&s), 1 + ROWS);
    solo_close(&s);
    return !acked;
}

/* safety-rules.md W2 */
TEST(member_propose, a_large_write_is_there_wholly_or_not_at_all_wherever_a_crash_cuts_it)
{
    enum { CALLS_MAX = 100 };
    for (int power = 0; power < 2; power++) {
        uint64_t calls = 0;
        while (calls < CALLS_MAX && cut_large_write(1, calls, power != 0)) {
            calls++;
        }
        EXPECT(calls >= 4); /* at least one for each part */
        EXPECT(calls < CALLS_MAX);
    }
}

/* The first part finds no room, later ones may: it is refused all the same. */
TEST(member_propose, a_large_write_without_room_for_all_its_parts_is_refused)
{
    enum { PART_SIZE = 100, WRITES = 2000 };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2, .part_size = PART_SIZE});
    solo_fill(&s, ROWS);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    enum err_code code = ERR_OK;
    long rows = ROWS;
    for (int64_t time = 1000; code == ERR_OK && time < 1000 + WRITES * ROWS; time += ROWS) {
        code = solo_write_rows(&s, time, ROWS);
        rows += code == ERR_OK ? ROWS : 0;
    }
    EXPECT(code == ERR_NO_SPACE);
    EXPECT(!s.stopped);
    EXPECT_INT(solo_count(&s), rows);
    fake_disk_set_capacity(s.disk, 0);
    solo_run(&s, ROOM_WAIT_MS);
    EXPECT_OK(solo_write_rows(&s, 1, ROWS)); /* these are there already */
    EXPECT_OK(solo_write_rows(&s, 500000, ROWS));
    EXPECT_INT(solo_count(&s), rows + ROWS);
    solo_close(&s);
}
