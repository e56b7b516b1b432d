/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archiver.h"

#include "node/test/solo_archive.h"

static const struct restore_target to_end = {RESTORE_TO_END, 0, NULL};

TEST(archiver, a_failing_archive_holds_the_log_across_checkpoints_and_power_failures)
{
    for (unsigned level = 1; level <= 3; level++) {
        struct solo s;
        struct err e;
        test_context("level %u", level);
        solo_open_archiving(&s, level);
        solo_break_archive(&s);
        for (int64_t time = 2; time <= 4; time++) {
            EXPECT_OK(solo_write(&s, time));
            solo_point(&s, "p");
            solo_checkpoint(&s);
            solo_crash(&s, true);
            solo_break_archive(&s);
            solo_start(&s);
            solo_run(&s, 2000);
        }
        EXPECT_CONTAINS(member_status(s.member).message, "the archive is failing");
        EXPECT(archiver_status(s.member).stats.failed_count >= 3);
        solo_mend_archive(&s);
        EXPECT_STR(member_status(s.member).message, "");
        uint64_t stored = archiver_status(s.member).stored_index;
        solo_checkpoint(&s);
        EXPECT(wal_index_first(storage_wal(s.storage, level == 3 ? STORAGE_RAFT : STORAGE_LOCAL)) >
               stored);
        EXPECT_INT(solo_restored_rows(&s, to_end, &e), 4);
        solo_close(&s);
    }
}

TEST(archiver, a_checkpoint_at_level_2_does_not_outrun_the_log)
{
    struct solo s;
    struct err e;
    solo_open_archiving(&s, 2);
    EXPECT_OK(solo_set(&s, "wal_writer_delay", "10s"));
    EXPECT_OK(solo_write(&s, 2));
    uint64_t before = member_status(s.member).checkpoint_index;
    struct solo_ask ask;
    solo_ask_command(&s, &(struct command){.kind = COMMAND_CHECKPOINT}, &ask);
    while (storage_control(s.storage)->checkpoint_index == before) {
        REQUIRE(solo_turn(&s));
    }
    solo_crash(&s, true);
    solo_start(&s);
    solo_point(&s, "p");
    solo_run(&s, 1000);
    EXPECT_INT(solo_restored_rows(&s, to_end, &e), 2);
    solo_close(&s);
}

TEST(archiver, no_switch_between_levels_leaves_a_gap)
{
    static const char *const levels[] = {"1", "3", "2", "3", "1", "2", "3"};
    struct solo s;
    struct err e;
    solo_open_archiving(&s, 2);
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        EXPECT_OK(solo_write(&s, 2 + (int64_t)i));
        EXPECT_OK(solo_set(&s, "ts.wal.wal_level", levels[i]));
        solo_run(&s, 1000);
    }
    EXPECT_UINT(archiver_status(s.member).gaps.count, 0);
    EXPECT_INT(solo_restored_rows(&s, to_end, &e), 8);
    solo_close(&s);
}

TEST(archiver, a_raft_log_that_the_archive_needs_is_not_replaced)
{
    struct solo s;
    struct err e;
    solo_open_archiving(&s, 2);
    solo_break_archive(&s);
    EXPECT_OK(solo_write(&s, 2));
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "3"));
    EXPECT_OK(solo_write(&s, 3));
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "1"));
    EXPECT_OK(solo_write(&s, 4));
    EXPECT_ERR(solo_set(&s, "ts.wal.wal_level", "3"), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(s.text, "the archive still needs");
    solo_mend_archive(&s);
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "3"));
    solo_run(&s, 1000);
    EXPECT_INT(solo_restored_rows(&s, to_end, &e), 4);
    solo_close(&s);
}

TEST(archiver, the_archive_and_level_0_exclude_each_other)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        solo_open_archiving(&s, level);
        EXPECT_ERR(solo_set(&s, "ts.wal.wal_level", "0"), ERR_STATE);
        EXPECT_OK(solo_set(&s, "archive_mode", "off"));
        EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "0"));
        EXPECT_ERR(solo_set(&s, "archive_mode", "on"), ERR_STATE);
        EXPECT_CONTAINS(s.text, "ts.wal.wal_level 0");
        solo_close(&s);
    }
}

TEST(archiver, the_timeout_completes_a_file_with_changes_and_no_other)
{
    struct solo s;
    solo_open_archiving(&s, 2);
    EXPECT_OK(solo_set(&s, "archive_timeout", "20s"));
    solo_run(&s, 10000);
    EXPECT_UINT(archiver_status(s.member).stats.stored_count, 0);
    solo_run(&s, 120000);
    EXPECT_UINT(archiver_status(s.member).stats.stored_count, 1);
    EXPECT_OK(solo_write(&s, 2));
    solo_run(&s, 22000);
    EXPECT_UINT(archiver_status(s.member).stats.stored_count, 2);
    solo_close(&s);
}

TEST(archiver, a_command_needs_the_permission_of_the_node)
{
    struct solo s;
    solo_open_archiving(&s, 2);
    EXPECT_OK(solo_set(&s, "archive_command", "true"));
    solo_point(&s, "p");
    solo_run(&s, 60000);
    struct archive_status status = archiver_status(s.member);
    EXPECT_CONTAINS(status.failure, "--allow-archive-command");
    EXPECT(status.stats.failed_count >= 5 && status.stats.failed_count <= 7);
    EXPECT_OK(solo_set(&s, "archive_command", ""));
    solo_run(&s, 100);
    EXPECT_UINT(archiver_status(s.member).stats.stored_count, 1);
    solo_close(&s);
}

TEST(archiver, corruption_in_the_held_log_costs_a_file_but_no_write)
{
    struct solo s;
    struct err e;
    solo_open_archiving(&s, 1);
    EXPECT_OK(solo_write(&s, 2));
    uint64_t lsn = wal_lsn_at(storage_wal(s.storage, STORAGE_LOCAL), s.reply.index);
    solo_checkpoint(&s);
    EXPECT_OK(solo_write(&s, 3));
    solo_crash(&s, false);
    fake_disk_flip_bit(s.disk, "/data/wal/000000010000000000000001", lsn % 65536 + 100, 0);
    solo_start(&s);
    solo_run(&s, 1000);
    EXPECT_INT(solo_count(&s), 3);
    solo_point(&s, "p");
    solo_run(&s, 1000);
    EXPECT_UINT(archiver_status(s.member).gaps.count, 1);
    EXPECT_INT(solo_restored_rows(&s, to_end, &e), -1);
    EXPECT_CONTAINS(e.text, ".gap exists");
    solo_close(&s);
}
