/* SPDX-License-Identifier: Apache-2.0 */
#include "wal/wal_position_file.h"

#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

enum { DIRECTORY = 22, COUNTER = 5 };

static const struct wal_synced_end end = {.lsn = 70000, .index = 12, .term = 3, .commit = 11};

static struct wal_position_file *open_as(struct fake_disk *d, uint64_t counter, bool was_clean)
{
    const struct wal_position_options options = {
        .io = fake_disk_io(d),
        .dir = "/",
        .role = WAL_RAFT,
        .directory_id = DIRECTORY,
        .start_counter = counter,
        .was_clean = was_clean,
    };
    struct wal_position_file *f = NULL;
    struct err e;
    REQUIRE_OK(wal_position_file_open(&options, &f, &e));
    return f;
}

/* A disk on which a process with COUNTER has put 'end' and was killed. */
static struct fake_disk *disk_with_record(bool synced)
{
    struct fake_disk *d = fake_disk_create(1);
    struct wal_position_file *f = open_as(d, COUNTER, false);
    wal_position_file_forget(f);
    EXPECT_OK(wal_position_file_put(f, &end, NULL));
    EXPECT(wal_position_file_is_dirty(f));
    if (synced) {
        EXPECT_OK(wal_position_file_sync_background(f, NULL));
        EXPECT(!wal_position_file_is_dirty(f));
    }
    wal_position_file_close(f);
    return d;
}

static void expect_found(struct fake_disk *d, struct wal_position_file *f, uint64_t lsn, bool exact,
                         bool in_doubt)
{
    EXPECT_UINT(wal_position_file_end(f).lsn, lsn);
    EXPECT_UINT(wal_position_file_is_exact(f), exact);
    EXPECT_UINT(wal_position_file_in_doubt(f), in_doubt);
    wal_position_file_close(f);
    fake_disk_destroy(d);
}

TEST(wal_position_file, the_bytes_of_a_record_are_fixed)
{
    const struct wal_position_record record = {WAL_RAFT, 0x16, 5, 0xb007, {0x11170, 12, 3, 11},
                                               true};
    static const uint8_t want[64] = {'T',         'M',  'P',  'S',       1,           1,
                                     1,           0,    0x16, [16] = 5,  [24] = 0x07, 0xb0,
                                     [32] = 0x70, 0x11, 0x01, [40] = 12, [48] = 3,    [56] = 11};
    uint8_t bytes[WAL_POSITION_RECORD_SIZE];
    struct wal_position_record back;
    wal_position_record_encode(&record, bytes);
    EXPECT_MEM(bytes, want, sizeof want);
    REQUIRE(wal_position_record_decode(bytes_of(bytes, sizeof bytes), &back));
    EXPECT_MEM(&back.end, &record.end, sizeof back.end);
    EXPECT(back.in_doubt && back.boot_id == 0xb007 && back.start_counter == 5);
    EXPECT(!wal_position_record_decode(bytes_of(bytes, sizeof bytes - 1), &back));
    for (size_t bit = 0; bit < 8 * sizeof bytes; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
        EXPECT(!wal_position_record_decode(bytes_of(bytes, sizeof bytes), &back));
        bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
}

TEST(wal_position_file, a_record_is_exact_after_a_kill_without_a_sync)
{
    struct fake_disk *d = disk_with_record(false);
    expect_found(d, open_as(d, COUNTER + 1, false), end.lsn, true, false);
}

TEST(wal_position_file, a_record_is_a_lower_bound_after_a_power_failure)
{
    struct fake_disk *d = disk_with_record(true);
    fake_disk_power_fail_lose_all(d);
    expect_found(d, open_as(d, COUNTER + 1, false), end.lsn, false, true);
}

TEST(wal_position_file, a_record_is_exact_after_a_clean_stop_and_a_reboot)
{
    struct fake_disk *d = disk_with_record(true);
    fake_disk_power_fail_lose_all(d);
    expect_found(d, open_as(d, COUNTER + 1, true), end.lsn, true, false);
}

/* A binary that does not know the record has run in between. */
TEST(wal_position_file, a_record_of_an_older_start_is_a_lower_bound)
{
    struct fake_disk *d = disk_with_record(true);
    expect_found(d, open_as(d, COUNTER + 2, false), end.lsn, false, true);
    d = disk_with_record(true);
    expect_found(d, open_as(d, COUNTER + 2, true), end.lsn, false, false);
}

TEST(wal_position_file, a_record_stays_exact_when_the_counter_rises)
{
    struct fake_disk *d = disk_with_record(true);
    struct wal_position_file *f = open_as(d, COUNTER + 1, false);
    EXPECT_OK(wal_position_file_put(f, &end, NULL));
    EXPECT_OK(wal_position_file_put_counter(f, COUNTER + 2, NULL));
    wal_position_file_close(f);
    expect_found(d, open_as(d, COUNTER + 3, false), end.lsn, true, false);
}

TEST(wal_position_file, a_corrupt_or_unreadable_record_states_nothing)
{
    struct fake_disk *d = disk_with_record(true);
    fake_disk_flip_bit(d, "position.raft", 33, 1);
    expect_found(d, open_as(d, COUNTER + 1, false), 0, false, true);
    d = disk_with_record(true);
    fake_disk_read_error(d, "position.raft", 0, FAKE_DISK_SECTOR_SIZE);
    expect_found(d, open_as(d, COUNTER + 1, false), 0, false, true);
}

TEST(wal_position_file, a_record_of_another_directory_or_log_is_ignored)
{
    struct fake_disk *d = disk_with_record(true);
    struct io *io = fake_disk_io(d);
    EXPECT_UINT(wal_position_record_read(io, "/", WAL_RAFT, DIRECTORY).end.lsn, end.lsn);
    EXPECT_UINT(wal_position_record_read(io, "/", WAL_RAFT, DIRECTORY + 1).end.lsn, 0);
    EXPECT_UINT(wal_position_record_read(io, "/", WAL_LOCAL, DIRECTORY).end.lsn, 0);
    EXPECT_OK(io_rename(io, "position.raft", "position.wal", NULL));
    EXPECT_UINT(wal_position_record_read(io, "/", WAL_LOCAL, DIRECTORY).end.lsn, 0);
    fake_disk_destroy(d);
}

TEST(wal_position_file, doubt_survives_restarts_until_it_is_ended)
{
    struct fake_disk *d = disk_with_record(true);
    fake_disk_power_fail_lose_all(d);
    for (uint64_t counter = COUNTER + 1; counter <= COUNTER + 3; counter++) {
        struct wal_position_file *f = open_as(d, counter, counter == COUNTER + 3);
        EXPECT(wal_position_file_in_doubt(f));
        EXPECT_OK(wal_position_file_put(f, &end, NULL));
        if (counter == COUNTER + 3) {
            EXPECT_OK(wal_position_file_end_doubt(f, NULL));
        }
        wal_position_file_close(f);
    }
    expect_found(d, open_as(d, COUNTER + 4, false), end.lsn, true, false);
}

TEST(wal_position_file, a_failure_of_any_call_fails_the_open_and_leaks_nothing)
{
    enum { CALLS_MAX = 20 };
    enum err_code code = ERR_IO;
    for (uint64_t calls = 0; calls < CALLS_MAX && code != ERR_OK; calls++) {
        struct fake_disk *d = fake_disk_create(1);
        const struct wal_position_options options = {fake_disk_io(d), "/", WAL_LOCAL,
                                                     DIRECTORY,       1,   false};
        struct wal_position_file *f = NULL;
        fake_disk_stop_after(d, calls);
        code = wal_position_file_open(&options, &f, NULL);
        EXPECT((code == ERR_OK) == (f != NULL));
        wal_position_file_close(f);
        EXPECT_UINT(fake_disk_open_files(d), 0);
        fake_disk_destroy(d);
    }
    EXPECT_OK(code);
}
