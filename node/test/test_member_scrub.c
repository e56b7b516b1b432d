/* SPDX-License-Identifier: Apache-2.0 */
/* The scrubber of one node; how what it finds comes back from other nodes is played
 * in sim/test/test_part_damage.c and by every seed of the simulator. */
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/store/part.h"
#include "tsdb/tsdb_install.h"
#include "wal/wal_inspect.h"

enum { ROWS = 40, ROUND_MS = 11000, MINUTE_MS = 60000, KIB = 1024 };

static void fill(struct solo *s)
{
    EXPECT_OK(solo_set(s, "ts.scrub.rate", "8MiB")); /* so that the rounds are continuous */
    EXPECT_OK(solo_make_table(s));
    for (int64_t i = 1; i <= ROWS; i++) {
        EXPECT_OK(solo_write(s, i));
    }
}

static struct member_damage damage_of(const struct solo *s)
{
    return member_status(s->member).damage;
}

struct place {
    uint64_t index;
    uint64_t lsn;
};

static bool find_slot(void *context, const struct wal_view *view)
{
    struct place *p = context;
    p->lsn = view->index == p->index && view->size > 0 ? view->lsn : p->lsn;
    return true;
}

/* A bit of an entry that stands in the log's only segment. */
static void flip_entry(struct solo *s, const char *dir, uint64_t index)
{
    struct place p = {.index = index};
    struct wal_visitor visitor = {.slot = find_slot, .context = &p};
    struct wal_report report;
    struct io_name *names = NULL;
    size_t count = 0;
    char path[IO_PATH_MAX] = "";
    struct err e;
    REQUIRE_OK(wal_inspect(fake_disk_io(s->disk), dir, &visitor, &report, &e));
    REQUIRE(p.lsn != 0);
    REQUIRE_OK(io_list(fake_disk_io(s->disk), dir, &names, &count, &e));
    for (size_t i = 0; i < count && path[0] == '\0'; i++) {
        if (strlen(names[i].name) == 24) {
            REQUIRE_OK(io_join(path, dir, names[i].name, &e));
        }
    }
    mem_free(names);
    fake_disk_flip_bit(s->disk, path, p.lsn % fake_disk_file_size(s->disk, path) + 110, 3);
}

static size_t holes(struct solo *s, enum storage_log log)
{
    size_t count = 0;
    (void)wal_holes(storage_wal(s->storage, log), &count);
    return count;
}

/* Nothing is asked of the node meanwhile. */
TEST(member_scrub, a_rate_without_a_period_reads_logs_and_parts_again_and_again)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        solo_open(&s, (struct solo_options){.wal_level = level});
        solo_run(&s, 1500);
        fill(&s);
        EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
        solo_run(&s, ROUND_MS);
        struct member_damage before = damage_of(&s);
        solo_run(&s, 3 * ROUND_MS);
        struct member_damage after = damage_of(&s);
        EXPECT(after.scrubbed > before.scrubbed);
        EXPECT(after.rounds_parts >= before.rounds_parts + 2);
        EXPECT(after.rounds_parts <= before.rounds_parts + 4); /* a pause between them */
        EXPECT(after.rounds_logs >= before.rounds_logs + 2);
        EXPECT_UINT(after.parts_found, 0);
        EXPECT_OK(solo_set(&s, "ts.scrub.rate", "0"));
        solo_run(&s, ROUND_MS);
        uint64_t read = damage_of(&s).scrubbed;
        solo_run(&s, 3 * ROUND_MS);
        EXPECT_UINT(damage_of(&s).scrubbed, read);
        solo_close(&s);
    }
}

static void open_with_part(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    solo_fill(s, ROWS);
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
}

TEST(member_scrub, by_default_a_new_part_is_read_once_and_an_idle_hour_reads_nothing)
{
    struct solo s;
    open_with_part(&s);
    uint64_t before = damage_of(&s).scrubbed;
    solo_run(&s, ROUND_MS);
    uint64_t after = damage_of(&s).scrubbed;
    EXPECT(after > before);
    solo_run(&s, 60 * MINUTE_MS);
    EXPECT_UINT(damage_of(&s).scrubbed, after);
    solo_close(&s);
}

TEST(member_scrub, a_restart_neither_repeats_nor_postpones_the_round_of_a_period)
{
    struct solo s;
    open_with_part(&s);
    EXPECT_OK(solo_set(&s, "ts.scrub.rate", "8MiB"));
    EXPECT_OK(solo_set(&s, "ts.scrub.period", "10m"));
    solo_run(&s, 26 * MINUTE_MS);
    EXPECT_UINT(damage_of(&s).rounds_parts, 3);
    EXPECT_UINT(damage_of(&s).rounds_logs, 3);
    solo_crash(&s, false);
    /* The fake wall clock stands still, and the last round began six minutes ago. */
    fake_disk_set_wall(s.disk, io_wall_us(fake_disk_io(s.disk)) + 6LL * MINUTE_MS * 1000);
    solo_start(&s);
    solo_run(&s, 3 * MINUTE_MS);
    EXPECT_UINT(damage_of(&s).rounds_parts, 0);
    solo_run(&s, 2 * MINUTE_MS);
    EXPECT_UINT(damage_of(&s).rounds_parts, 1);
    solo_close(&s);
}

/* At a rate below the size of all there is, never more than that. */
TEST(member_scrub, reads_no_faster_than_it_may)
{
    enum { RATE = 64 * KIB, SECONDS = 120, STEP = 256 * KIB };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    EXPECT_OK(solo_set(&s, "ts.scrub.rate", "64KiB"));
    EXPECT_OK(solo_make_table(&s));
    for (int64_t i = 0; i < 400; i++) {
        EXPECT_OK(solo_write_rows(&s, i * SOLO_ROWS_MAX, SOLO_ROWS_MAX));
    }
    solo_run(&s, ROUND_MS);
    uint64_t before = damage_of(&s).scrubbed;
    solo_run(&s, SECONDS * 1000);
    uint64_t read = damage_of(&s).scrubbed - before;
    EXPECT(read > 0);
    EXPECT(read <= (uint64_t)SECONDS * RATE + STEP);
    solo_close(&s);
}

TEST(member_scrub, finds_a_damaged_new_part_that_nobody_reads)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    solo_run(&s, 1500);
    solo_fill(&s, ROWS);
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, 1000);
    struct io_name *names = NULL;
    size_t count = 0;
    char path[IO_PATH_MAX] = "";
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(s.disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        if (strncmp(names[i].name, "part-", 5) == 0) {
            REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
        }
    }
    mem_free(names);
    fake_disk_flip_bit(s.disk, path, PART_HEADER_SIZE + 5, 1);
    solo_run(&s, 2 * ROUND_MS);
    EXPECT_UINT(damage_of(&s).parts_found, 1);
    EXPECT_UINT(damage_of(&s).parts_waiting, 1);
    EXPECT_CONTAINS(member_status(s.member).message, "is corrupt");
    solo_close(&s);
}

/* What it says is in memory: a new one takes its place before a start needs it. */
TEST(member_scrub, a_damaged_manifest_is_replaced_by_a_checkpoint)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    solo_run(&s, 1500);
    fill(&s);
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, 2 * ROUND_MS);
    uint64_t index = member_status(s.member).checkpoint_index;
    EXPECT(index > ROWS); /* and no other one while all is whole */
    EXPECT_UINT(member_status(s.member).applied_index, index);
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct err e;
    tsdb_manifest_name(index, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, &e));
    fake_disk_flip_bit(s.disk, path, 100, 1);
    solo_run(&s, 2 * ROUND_MS);
    EXPECT_UINT(member_status(s.member).checkpoint_index, index + 1);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}

/* The entry is still in memory: it is written again, the node goes on. */
TEST(member_scrub, a_slot_of_the_raft_log_is_filled_from_memory)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    fill(&s);
    uint64_t index = member_status(s.member).applied_index;
    uint64_t starts = member_status(s.member).start_counter;
    flip_entry(&s, "/data/raft", index - 3);
    flip_entry(&s, "/data/raft", index - 10);
    solo_run(&s, 2 * ROUND_MS);
    EXPECT_UINT(holes(&s, STORAGE_RAFT), 0);
    struct wal_stats stats = wal_stats(storage_wal(s.storage, STORAGE_RAFT));
    EXPECT_UINT(stats.holes_found, 2);
    EXPECT_UINT(stats.holes_filled, 2);
    EXPECT_UINT(member_status(s.member).start_counter, starts);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), ROWS);
    EXPECT_UINT(member_status(s.member).repaired.filled, 0);
    solo_close(&s);
}

/* Nobody else has the entry: what it did is in memory, and a checkpoint makes it needless. */
TEST(member_scrub, a_slot_of_the_raft_log_that_only_the_disk_had_ends_in_a_checkpoint)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .cache_size = 1});
    solo_run(&s, 1500);
    fill(&s);
    uint64_t index = member_status(s.member).applied_index;
    flip_entry(&s, "/data/raft", index - 10);
    solo_run(&s, 2 * ROUND_MS);
    EXPECT(member_status(s.member).checkpoint_index > index);
    EXPECT_UINT(holes(&s, STORAGE_RAFT), 0);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}

/* Whether the standby has the entry is not known: who votes alone does not wait for it. */
TEST(member_scrub, a_slot_that_only_a_standby_may_have_ends_in_a_checkpoint_too)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .cache_size = 1});
    solo_run(&s, 1500);
    solo_add_standby(&s);
    fill(&s);
    uint64_t index = member_status(s.member).applied_index;
    flip_entry(&s, "/data/raft", index - 10);
    solo_run(&s, 2 * ROUND_MS);
    EXPECT(member_status(s.member).checkpoint_index > index);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}

/* A crash before its end would miss the entry; and the one that is under way takes an hour. */
TEST(member_scrub, a_checkpoint_in_place_of_a_lost_entry_does_not_take_its_time)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3,
                                        .segment_size = 4 * (uint64_t)LIMIT_MIB,
                                        .cache_size = 1,
                                        .checkpoint_step = 1});
    solo_run(&s, 1500);
    EXPECT_OK(solo_set(&s, "ts.scrub.rate", "8MiB"));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    EXPECT_OK(solo_set(&s, "checkpoint_completion_target", "1"));
    EXPECT_OK(solo_make_table(&s));
    solo_write_blocks(&s, 0); /* in several steps */
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    EXPECT_OK(solo_write_series(&s, 1, SOLO_ROWS_MAX));
    uint64_t index = member_status(s.member).applied_index;
    solo_run(&s, ROUND_MS);
    EXPECT_UINT(member_status(s.member).checkpoint_index, 0);
    flip_entry(&s, "/data/raft", index);
    solo_run(&s, 2 * ROUND_MS);
    EXPECT(member_status(s.member).checkpoint_index > index);
    solo_close(&s);
}

/* What it says is in memory too: a checkpoint makes the damaged slot needless. */
TEST(member_scrub, a_slot_of_the_local_wal_is_made_needless_by_a_checkpoint)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    solo_run(&s, 1500);
    fill(&s);
    uint64_t index = member_status(s.member).applied_index;
    flip_entry(&s, "/data/wal", index - 3);
    solo_run(&s, 2 * ROUND_MS);
    EXPECT(member_status(s.member).checkpoint_index >= index);
    EXPECT_UINT(holes(&s, STORAGE_LOCAL), 0);
    EXPECT_UINT(wal_stats(storage_wal(s.storage, STORAGE_LOCAL)).holes_found, 1);
    EXPECT_OK(solo_write(&s, 1000));
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), ROWS + 1);
    solo_close(&s);
}
