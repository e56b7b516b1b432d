/* SPDX-License-Identifier: Apache-2.0 */
/* Starts of a standalone node whose local WAL has lost records (safety-rules.md A14). */
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/tsdb_install.h"

enum { CHECKED_ROWS = 20, CHECKED_SEGMENT_SIZE = 64 * 1024, INTO_PAYLOAD = 70, START_MS = 3000 };

static const char first_segment[] = "/data/wal/000000010000000000000001";

enum fault { FLIP_MIDDLE, FLIP_LAST, ZERO_TAIL, REMOVE, EMPTY, ZERO_ALL, FAULT_COUNT };

struct filled {
    struct solo solo;
    uint64_t offsets[CHECKED_ROWS]; /* of each row's record in the segment */
};

static void open_filled(struct filled *f, struct solo_options options)
{
    struct solo *s = &f->solo;
    solo_open(s, options);
    EXPECT_OK(solo_set(s, "ts.wal.checkpoint_interval", "1h"));
    EXPECT_OK(solo_make_table(s));
    for (size_t i = 0; i < CHECKED_ROWS; i++) {
        EXPECT_OK(solo_write(s, (int64_t)i + 1));
        f->offsets[i] = wal_lsn_at(storage_wal(s->storage, STORAGE_LOCAL), s->reply.index) %
                        CHECKED_SEGMENT_SIZE;
    }
}

static void kill_and_damage(struct filled *f, enum fault fault)
{
    struct fake_disk *d = f->solo.disk;
    uint64_t middle = f->offsets[CHECKED_ROWS / 2];
    solo_crash(&f->solo, false);
    if (fault == FLIP_MIDDLE || fault == FLIP_LAST) {
        uint64_t record = fault == FLIP_LAST ? f->offsets[CHECKED_ROWS - 1] : middle;
        fake_disk_flip_bit(d, first_segment, record + INTO_PAYLOAD, 1);
    } else if (fault == ZERO_TAIL || fault == ZERO_ALL) {
        uint64_t from = fault == ZERO_TAIL ? middle : 0;
        fake_disk_zero(d, first_segment, from, CHECKED_SEGMENT_SIZE - from);
    } else if (fault == REMOVE) {
        fake_disk_remove(d, first_segment);
    } else {
        fake_disk_truncate(d, first_segment, 0);
    }
}

static uint64_t count_changes(const struct fake_disk *d)
{
    static const enum fake_disk_call calls[] = {FAKE_DISK_WRITE, FAKE_DISK_RENAME, FAKE_DISK_UNLINK,
                                                FAKE_DISK_MKDIR};
    uint64_t count = 0;
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        count += fake_disk_calls_of(d, calls[i]);
    }
    return count;
}

/* Whether the start is refused. If not, the node must lack rows, or the fault was none. */
static bool is_refused(unsigned level, enum fault fault, unsigned weaken)
{
    struct filled f;
    struct err e;
    open_filled(&f, (struct solo_options){.wal_level = level, .weaken_storage = weaken});
    solo_run(&f.solo, level == WAL_LEVEL_FLUSH ? 1000 : 0); /* for the background sync */
    kill_and_damage(&f, fault);
    uint64_t changes = count_changes(f.solo.disk);
    bool starts = solo_try_start(&f.solo, &e);
    if (starts) {
        solo_run(&f.solo, START_MS);
        EXPECT(solo_count(&f.solo) < CHECKED_ROWS);
    } else {
        EXPECT_CONTAINS(e.text, "--recovery-mode point_in_time_recovery");
        EXPECT_UINT(count_changes(f.solo.disk), changes);
    }
    solo_close(&f.solo);
    return !starts;
}

TEST(storage_check, a14_a_start_drops_no_synced_record)
{
    for (unsigned level = WAL_LEVEL_SYNC; level <= WAL_LEVEL_FLUSH; level++) {
        for (unsigned fault = 0; fault < FAULT_COUNT; fault++) {
            test_context("level %u, fault %u", level, fault);
            EXPECT(is_refused(level, (enum fault)fault, 0));
            EXPECT(SUCCESSION_CAN_WEAKEN == 0 ||
                   !is_refused(level, (enum fault)fault, STORAGE_WEAKEN_SYNCED));
        }
    }
}

TEST(storage_check, a_tail_that_was_never_synced_does_not_stop_a_start)
{
    for (unsigned fault = FLIP_MIDDLE; fault <= ZERO_TAIL; fault++) {
        struct filled f;
        test_context("fault %u", fault);
        open_filled(&f, (struct solo_options){.wal_level = WAL_LEVEL_FLUSH});
        kill_and_damage(&f, (enum fault)fault);
        solo_start(&f.solo);
        solo_run(&f.solo, START_MS);
        EXPECT_INT(solo_count(&f.solo), fault == FLIP_LAST ? CHECKED_ROWS - 1 : CHECKED_ROWS / 2);
        /* Zeros are what a power failure leaves. Other bytes are corruption. */
        EXPECT(member_status(f.solo.member).has_loss == (fault != ZERO_TAIL));
        solo_close(&f.solo);
    }
}

TEST(storage_check, a_torn_last_write_is_no_loss)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct filled f;
        struct solo_ask ask;
        struct random random = random_seeded(seed);
        open_filled(&f, (struct solo_options){.wal_level = WAL_LEVEL_SYNC});
        fake_disk_fail_next(f.solo.disk, FAKE_DISK_SYNC, ERR_IO);
        solo_ask_write(&f.solo, CHECKED_ROWS + 1, &ask);
        solo_run(&f.solo, 0);
        EXPECT(!ask.answered || ask.reply.code != ERR_OK);
        solo_crash(&f.solo, false);
        fake_disk_power_fail(f.solo.disk, &random);
        solo_start(&f.solo);
        solo_run(&f.solo, START_MS);
        EXPECT(solo_count(&f.solo) >= CHECKED_ROWS);
        EXPECT(!member_status(f.solo.member).has_loss);
        solo_close(&f.solo);
    }
}

/* Stops the start that accepts a loss after 'calls' disk calls. Returns whether the loss is reported
 * once the node runs. */
static bool reports_loss(uint64_t calls, unsigned weaken, bool *was_cut)
{
    struct filled f;
    struct solo *s = &f.solo;
    struct err e;
    open_filled(&f, (struct solo_options){.wal_level = WAL_LEVEL_SYNC,
                                          .has_recovery_mode = true,
                                          .recovery_mode = WAL_POINT_IN_TIME_RECOVERY,
                                          .weaken_storage = weaken});
    kill_and_damage(&f, FLIP_MIDDLE);
    fake_disk_stop_after(s->disk, calls);
    *was_cut = !solo_try_start(s, &e);
    if (!*was_cut) {
        solo_crash(s, true);
    }
    fake_disk_power_fail_lose_all(s->disk);
    fake_disk_clear_faults(s->disk);
    solo_start(s);
    solo_run(s, START_MS);
    EXPECT_INT(solo_count(s), CHECKED_ROWS / 2);
    bool reports = member_status(s->member).has_loss;
    solo_close(s);
    return reports;
}

TEST(storage_check, a14_an_accepted_loss_is_reported_whenever_the_power_fails)
{
    bool was_cut = true;
    uint64_t calls = 0;
    for (; was_cut; calls++) {
        test_context("%u calls", (unsigned)calls);
        EXPECT(reports_loss(calls, 0, &was_cut));
    }
    EXPECT(calls > 20);
    EXPECT(SUCCESSION_CAN_WEAKEN == 0 ||
           !reports_loss(calls, STORAGE_WEAKEN_LOSS_REPORT, &was_cut));
}

static bool starts_after(uint32_t version, const char *mode, bool resets)
{
    static const char name[] = "ts.wal.recovery_mode";
    struct filled f;
    struct err e;
    open_filled(&f,
                (struct solo_options){.wal_level = WAL_LEVEL_SYNC, .cluster_version_new = version});
    EXPECT_OK(solo_set(&f.solo, name, mode));
    if (resets) {
        EXPECT_OK(solo_set(&f.solo, name, NULL));
    }
    kill_and_damage(&f, FLIP_MIDDLE);
    bool starts = solo_try_start(&f.solo, &e);
    EXPECT(!starts || member_status(f.solo.member).has_loss);
    solo_close(&f.solo);
    return starts;
}

TEST(storage_check, a_stored_mode_accepts_a_loss_until_it_is_reset)
{
    for (uint32_t version = CLUSTER_VERSION_6; version <= CLUSTER_VERSION_7; version++) {
        test_context("version %u", (unsigned)version);
        EXPECT(starts_after(version, "skip_any_corrupted_records", false));
        EXPECT(!starts_after(version, "skip_any_corrupted_records", true));
        /* Version 6 cannot tell this choice from a reset. */
        EXPECT(starts_after(version, "point_in_time_recovery", false) ==
               (version == CLUSTER_VERSION_7));
        EXPECT(!starts_after(version, "point_in_time_recovery", true));
    }
}

/* --- files of different moments (safety-rules.md A15) --- */

static bool starts_without_position(unsigned level, unsigned weaken)
{
    struct solo s;
    struct err e;
    solo_open(&s, (struct solo_options){.wal_level = level, .weaken_storage = weaken});
    solo_run(&s, START_MS);
    solo_fill(&s, CHECKED_ROWS);
    solo_crash(&s, false);
    solo_start(&s);
    solo_crash(&s, false);
    fake_disk_remove(s.disk,
                     level == WAL_LEVEL_BYRL ? "/data/position.raft" : "/data/position.wal");
    bool starts = solo_try_start(&s, &e);
    solo_close(&s);
    return starts;
}

TEST(storage_check, a15_a_log_needs_its_position_record)
{
    for (unsigned level = WAL_LEVEL_OFF; level <= WAL_LEVEL_BYRL; level++) {
        test_context("level %u", level);
        EXPECT(!starts_without_position(level, 0));
        EXPECT(SUCCESSION_CAN_WEAKEN == 0 ||
               starts_without_position(level, STORAGE_WEAKEN_MOMENTS));
    }
}

TEST(storage_check, a15_a_corrupt_tail_needs_its_position_record)
{
    for (int is_emptied = 0; is_emptied <= 1; is_emptied++) {
        struct filled f;
        struct err e;
        open_filled(&f, (struct solo_options){.wal_level = WAL_LEVEL_SYNC});
        kill_and_damage(&f, FLIP_LAST);
        if (is_emptied) {
            fake_disk_truncate(f.solo.disk, "/data/position.wal", 0);
        } else {
            fake_disk_remove(f.solo.disk, "/data/position.wal");
        }
        REQUIRE(!solo_try_start(&f.solo, &e));
        EXPECT_CONTAINS(e.text, "position.wal is missing");
        solo_close(&f.solo);
    }
}

TEST(storage_check, a15_a_log_reaches_every_manifest)
{
    for (uint64_t beyond = 0; beyond <= 1; beyond++) {
        struct filled f;
        struct err e;
        char name[TSDB_NAME_SIZE];
        open_filled(&f, (struct solo_options){.wal_level = WAL_LEVEL_SYNC});
        tsdb_manifest_name(wal_index_last(storage_wal(f.solo.storage, STORAGE_LOCAL)) + beyond,
                           name);
        solo_crash(&f.solo, false);
        REQUIRE_OK(
            io_replace_file(fake_disk_io(f.solo.disk), "/data/tsdb", name, bytes_str("x"), &e));
        uint64_t changes = count_changes(f.solo.disk);
        REQUIRE(solo_try_start(&f.solo, &e) == (beyond == 0));
        if (beyond > 0) {
            EXPECT_CONTAINS(e.text, "older than tsdb/");
            EXPECT_UINT(count_changes(f.solo.disk), changes);
        }
        solo_close(&f.solo);
    }
}

/* Cuts the power after so many calls of a start. Returns whether the start was complete. */
static bool interrupt_start(struct solo *s, uint64_t calls, struct random *random)
{
    struct err e;
    fake_disk_stop_after(s->disk, calls);
    bool starts = solo_try_start(s, &e);
    if (starts) {
        solo_crash(s, false);
    }
    fake_disk_power_fail(s->disk, random);
    fake_disk_clear_faults(s->disk);
    return starts;
}

/* Each interrupted start may raise the counter of the hard state and no other. */
TEST(storage_check, a15_no_run_of_interrupted_starts_is_refused)
{
    static const unsigned levels[] = {WAL_LEVEL_SYNC, WAL_LEVEL_BYRL};
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        struct solo s;
        struct random random = random_seeded(i + 1);
        solo_open(&s, (struct solo_options){.wal_level = levels[i]});
        solo_run(&s, START_MS);
        solo_fill(&s, CHECKED_ROWS);
        bool starts = false;
        for (uint64_t calls = 0; !starts; calls++) {
            test_context("level %u, %u calls", levels[i], (unsigned)calls);
            solo_crash(&s, false);
            for (unsigned repeat = 0; repeat < 2 && !starts; repeat++) {
                starts = interrupt_start(&s, calls, &random);
            }
            solo_start(&s);
        }
        solo_run(&s, START_MS);
        EXPECT_INT(solo_count(&s), CHECKED_ROWS);
        EXPECT(!member_status(s.member).has_loss);
        solo_close(&s);
    }
}
