/* SPDX-License-Identifier: Apache-2.0 */
/* A log that has lost its synced tail, with the position record (rule A10). */
#include "wal/test/wal_fixture.h"

enum { SIZE = 100, KEPT = 10, LAST = 30, TERM = 2 };

/* Entries 1 to LAST, synced one by one. The first KEPT are known to be committed. */
static void write_log(struct fixture *f, enum wal_role role, enum wal_sync_method method)
{
    fixture_init(f, role);
    f->with_position = true;
    f->options.sync_method = method;
    REQUIRE_OK(fixture_open(f));
    for (uint64_t i = 1; i <= LAST; i++) {
        struct wal_entry entry = fixture_entry(f, i, TERM, SIZE);
        REQUIRE_OK(wal_append(f->wal, &entry, 1, i < KEPT ? i : KEPT, &f->err));
        if (method == WAL_FDATASYNC) {
            REQUIRE_OK(wal_sync(f->wal, &f->err));
        }
    }
}

static void zero_tail(struct fixture *f)
{
    uint64_t from = fixture_offset(KEPT, SIZE);
    fake_disk_zero(f->disk, fixture_segment(1), from, FIXTURE_SEGMENT_SIZE - from);
}

static void expect_identified_holes(struct fixture *f)
{
    size_t count = 0;
    const struct wal_hole *holes = wal_holes(f->wal, &count);
    EXPECT(!wal_end_unknown(f->wal));
    EXPECT_UINT(wal_index_last(f->wal), LAST);
    REQUIRE_UINT(count, LAST - KEPT);
    EXPECT(holes[0].unknown);
    EXPECT_UINT(holes[count - 1].term, TERM);
    EXPECT(fixture_reads(f, KEPT, TERM, SIZE));
}

TEST(wal_tail, after_a_kill_a_zeroed_tail_becomes_holes_that_end_in_a_known_entry)
{
    static const enum wal_sync_method methods[] = {WAL_FDATASYNC, WAL_OPEN_DATASYNC};
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        struct fixture f;
        write_log(&f, WAL_RAFT, methods[i]);
        zero_tail(&f);
        REQUIRE_OK(fixture_kill_and_open(&f));
        expect_identified_holes(&f);
        EXPECT(!wal_position_file_in_doubt(f.options.position));
        EXPECT_UINT(wal_position_file_end(f.options.position).commit, KEPT);
        fixture_deinit(&f);
    }
}

TEST(wal_tail, the_holes_stay_known_without_the_record_and_can_be_filled)
{
    struct fixture f;
    write_log(&f, WAL_RAFT, WAL_FDATASYNC);
    zero_tail(&f);
    REQUIRE_OK(fixture_kill_and_open(&f));
    fake_disk_power_fail_lose_all(f.disk);
    fake_disk_remove(f.disk, "position.raft");
    REQUIRE_OK(fixture_kill_and_open(&f));
    expect_identified_holes(&f);
    for (uint64_t i = KEPT + 1; i <= LAST; i++) {
        struct wal_entry entry = fixture_entry(&f, i, TERM, SIZE);
        REQUIRE_OK(wal_repair(f.wal, &entry, 1, &f.err));
    }
    fixture_fill(&f, LAST + 1, LAST + 1, TERM, SIZE);
    REQUIRE_OK(fixture_kill_and_open(&f));
    for (uint64_t i = 1; i <= LAST + 1; i++) {
        EXPECT(fixture_reads(&f, i, TERM, SIZE));
    }
    fixture_deinit(&f);
}

TEST(wal_tail, after_a_power_failure_a_zeroed_tail_is_an_unknown_end)
{
    struct fixture f;
    write_log(&f, WAL_RAFT, WAL_FDATASYNC);
    fake_disk_power_fail_keep_all(f.disk);
    zero_tail(&f);
    for (int start = 0; start < 2; start++) { /* the second record is exact, but names no entry */
        REQUIRE_OK(fixture_kill_and_open(&f));
        EXPECT(wal_end_unknown(f.wal));
        EXPECT(wal_position_file_in_doubt(f.options.position));
    }
    fixture_deinit(&f);
}

TEST(wal_tail, a_crash_at_any_call_of_the_open_never_hides_the_loss)
{
    enum { CALLS_MAX = 2000 };
    bool opened = false;
    for (uint64_t calls = 0; calls < CALLS_MAX && !opened; calls++) {
        struct fixture f;
        test_context("crash after %llu calls", (unsigned long long)calls);
        write_log(&f, WAL_RAFT, WAL_FDATASYNC);
        EXPECT_OK(wal_position_file_sync(f.options.position, &f.err));
        zero_tail(&f);
        fake_disk_stop_after(f.disk, calls);
        opened = fixture_kill_and_open(&f) == ERR_OK;
        fake_disk_clear_faults(f.disk);
        fake_disk_power_fail_lose_all(f.disk);
        REQUIRE_OK(fixture_kill_and_open(&f));
        if (!wal_end_unknown(f.wal)) {
            expect_identified_holes(&f);
        }
        fixture_deinit(&f);
    }
    EXPECT(opened);
}

TEST(wal_tail, the_record_states_nothing_that_was_not_synced)
{
    struct fixture f;
    write_log(&f, WAL_RAFT, WAL_FDATASYNC);
    REQUIRE_OK(fixture_append(&f, LAST + 1, TERM, SIZE));
    EXPECT_OK(wal_position_file_sync(f.options.position, &f.err));
    fake_disk_power_fail_lose_all(f.disk);
    REQUIRE_OK(fixture_kill_and_open(&f));
    size_t count = 0;
    (void)wal_holes(f.wal, &count);
    EXPECT_UINT(count, 0);
    EXPECT(!wal_end_unknown(f.wal));
    EXPECT_UINT(wal_index_last(f.wal), LAST);
    fixture_deinit(&f);
}

TEST(wal_tail, a_failed_write_of_the_record_breaks_the_log)
{
    struct fixture f;
    write_log(&f, WAL_RAFT, WAL_FDATASYNC);
    REQUIRE_OK(fixture_append(&f, LAST + 1, TERM, SIZE));
    fake_disk_fail(f.disk,
                   (struct fake_disk_fault){
                       .call = FAKE_DISK_WRITE, .path = "position", .nth = 1, .code = ERR_IO});
    EXPECT_ERR(wal_sync(f.wal, &f.err), ERR_IO);
    EXPECT_ERR(fixture_append(&f, LAST + 2, TERM, SIZE), ERR_IO);
    fixture_deinit(&f);
}

TEST(wal_tail, a_restored_extent_and_segment_show_as_an_unknown_end)
{
    struct fixture f;
    write_log(&f, WAL_RAFT, WAL_FDATASYNC);
    struct wal_extent old = f.extent;
    struct fake_disk_image *image = fake_disk_snapshot(f.disk);
    fixture_fill(&f, LAST + 1, LAST + 3, TERM, FIXTURE_PAYLOAD_MAX / 4 * 3);
    REQUIRE_UINT(f.extent.segment_last, 2);
    fake_disk_remove(f.disk, fixture_segment(2));
    fake_disk_stale(f.disk, image, fixture_segment(1), 0, FIXTURE_SEGMENT_SIZE);
    f.extent = old;
    REQUIRE_OK(fixture_kill_and_open(&f));
    EXPECT(wal_end_unknown(f.wal));
    fake_disk_image_free(image);
    fixture_deinit(&f);
}

TEST(wal_tail, in_a_local_wal_the_recovery_mode_decides)
{
    struct fixture f;
    write_log(&f, WAL_LOCAL, WAL_FDATASYNC);
    zero_tail(&f);
    f.options.recovery_mode = WAL_ABSOLUTE_CONSISTENCY;
    EXPECT_ERR(fixture_kill_and_open(&f), ERR_CORRUPT);
    f.options.recovery_mode = WAL_POINT_IN_TIME_RECOVERY;
    REQUIRE_OK(fixture_kill_and_open(&f));
    EXPECT(f.report.loss_found);
    EXPECT_UINT(f.report.index_kept, KEPT);
    fixture_deinit(&f);
}
