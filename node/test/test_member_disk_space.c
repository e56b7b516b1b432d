/* SPDX-License-Identifier: Apache-2.0 */
/* safety-rules.md H1 for a node alone; in clusters: sim/, cluster-tests/scenarios/disk.c. */
#include <string.h>

#include "base/mem.h"
#include "node/member/member_weaken.h"
#include "node/test/solo.h"
#include "node/test/weaken_skip.h"
#include "proto/wire.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/tsdb_install.h"

enum {
    ROWS_MAX = 200000,
    ROOM = 3 * LIMIT_MIB, /* that the disk has when the rows begin */
    ASK_MS = 1100,        /* until the node has looked at its disk again */
    CHECKPOINT_MS = 12000,
    MINUTES_MS = 130000, /* checkpoints by time, too */
};

/* Writes until one is refused; rows that were taken. */
static long fill(struct solo *s, long row)
{
    while (row < ROWS_MAX && !s->stopped && solo_write_rows(s, row, SOLO_ROWS_MAX) == ERR_OK) {
        row += SOLO_ROWS_MAX;
    }
    EXPECT(row < ROWS_MAX);
    return row;
}

static void open_with_room(struct solo *s, unsigned level, unsigned weaken)
{
    solo_open(s, (struct solo_options){.wal_level = level, .weaken = weaken});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    solo_run(s, ASK_MS);
    fake_disk_set_capacity(s->disk, fake_disk_used(s->disk) + ROOM);
    solo_run(s, ASK_MS);
}

static void refuse_and_recover(unsigned level)
{
    struct solo s;
    test_context("level %u: ", level);
    open_with_room(&s, level, 0);
    long rows = fill(&s, 0);
    EXPECT(rows > 0);
    EXPECT_INT(s.reply.code, ERR_NO_SPACE);
    EXPECT_CONTAINS(s.text, "disk full: /data needs ");
    EXPECT_CONTAINS(s.text, " bytes free, has ");
    EXPECT(member_status(s.member).healthy);
    solo_run(&s, CHECKPOINT_MS); /* the rows became parts, segments were freed */
    EXPECT_OK(solo_write(&s, rows++));
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_run(&s, ASK_MS);
    EXPECT_ERR(solo_write(&s, rows), ERR_NO_SPACE);
    struct buf database = {0};
    wire_put_str(&database, 1, "none");
    EXPECT_ERR(solo_propose(&s, COMMAND_DROP_DATABASE, buf_bytes(&database)),
               ERR_NOT_FOUND); /* tried */
    buf_deinit(&database);
    solo_run(&s, MINUTES_MS);
    EXPECT_ERR(solo_write(&s, rows), ERR_NO_SPACE);
    EXPECT(!s.stopped);
    EXPECT_INT(solo_count(&s), rows);
    EXPECT_CONTAINS(member_status(s.member).message, "disk full: writes are refused; /data");
    fake_disk_set_capacity(s.disk, 0);
    solo_run(&s, ASK_MS);
    EXPECT_OK(solo_write(&s, rows++));
    EXPECT_STR(member_status(s.member).message, "");
    solo_crash(&s, level == 1 || level == 3);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), rows);
    solo_close(&s);
}

TEST(member_disk_space, a_full_disk_refuses_writes_and_stops_nothing_at_any_level)
{
    for (unsigned level = 1; level <= 3; level++) {
        refuse_and_recover(level);
    }
}

static size_t count_parts(struct solo *s)
{
    struct io_name *names = NULL;
    size_t count = 0;
    size_t parts = 0;
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(s->disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        parts += strncmp(names[i].name, "part-", 5) == 0 ? 1 : 0;
    }
    mem_free(names);
    return parts;
}

static void drop_table(struct solo *s)
{
    struct buf table = {0};
    wire_put_str(&table, 1, "t");
    wire_put_str(&table, 2, "kv");
    EXPECT_OK(solo_propose(s, COMMAND_DROP_TABLE, buf_bytes(&table)));
    buf_deinit(&table);
}

/* Nothing else changes there, so that no other checkpoint would come and remove them. */
TEST(member_disk_space, the_files_of_a_dropped_table_go_from_a_full_disk)
{
    struct solo s;
    open_with_room(&s, 3, 0);
    EXPECT_OK(solo_write(&s, 1));
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE / 2);
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_ERR(solo_write(&s, 2), ERR_NO_SPACE);
    EXPECT_UINT(count_parts(&s), 1);
    drop_table(&s);
    solo_run(&s, ASK_MS);
    EXPECT_UINT(count_parts(&s), 0);
    solo_close(&s);
}

/* The scan outlasts the checkpoint that is made to remove them. */
TEST(member_disk_space, files_that_a_scan_kept_go_from_a_full_disk_when_it_ends)
{
    struct solo s;
    open_with_room(&s, 3, 0);
    EXPECT_OK(solo_write(&s, 1));
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(s.member));
    member_view_opened(s.member);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE / 2);
    drop_table(&s);
    solo_run(&s, 3 * CHECKPOINT_MS);
    EXPECT_UINT(count_parts(&s), 1);
    tsdb_view_unpin(view);
    member_view_closed(s.member);
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_UINT(count_parts(&s), 0);
    solo_close(&s);
}

/* The room that the checkpoint waits for is that of files which the one before it left to a scan. */
static void wait_for_a_scan(bool crashes)
{
    struct solo s;
    test_context("%s: ", crashes ? "a crash ends it" : "it ends");
    open_with_room(&s, 3, 0);
    EXPECT_OK(solo_write_series(&s, 1, SOLO_ROWS_MAX)); /* in several parts */
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(s.member));
    member_view_opened(s.member);
    drop_table(&s);
    struct buf database = {0};
    wire_put_str(&database, 1, "t");
    EXPECT_OK(solo_propose(&s, COMMAND_DROP_DATABASE, buf_bytes(&database)));
    buf_deinit(&database);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    EXPECT_OK(solo_write(&s, 1));
    uint64_t index = member_status(s.member).checkpoint_index;
    s.hold[LANE_POOL] = true; /* the next one is frozen, and not written yet */
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_run(&s, CHECKPOINT_MS);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk)); /* the log gave its spare file back */
    s.hold[LANE_POOL] = false;
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_UINT(member_status(s.member).checkpoint_index, index);
    tsdb_view_unpin(view);
    member_view_closed(s.member);
    if (crashes) {
        solo_crash(&s, false);
        solo_start(&s);
    }
    solo_run(&s, CHECKPOINT_MS);
    EXPECT(member_status(s.member).checkpoint_index > index);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
}

TEST(member_disk_space, a_checkpoint_that_waits_for_room_gets_that_of_files_a_scan_kept)
{
    wait_for_a_scan(false);
    wait_for_a_scan(true);
}

/* Which files it needs is not known then. */
TEST(member_disk_space, a_checkpoint_found_damaged_on_a_full_disk_is_replaced)
{
    struct solo s;
    open_with_room(&s, 3, 0);
    EXPECT_OK(solo_write(&s, 1));
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    uint64_t index = member_status(s.member).checkpoint_index;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    tsdb_manifest_name(index, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, NULL));
    fake_disk_flip_bit(s.disk, path, 40, 1);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE / 2);
    solo_run(&s, 2 * CHECKPOINT_MS);
    EXPECT(!s.stopped);
    EXPECT(member_status(s.member).checkpoint_index > index);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
}

TEST(member_disk_space, the_files_of_a_dropped_table_go_from_a_node_that_is_idle)
{
    struct solo s;
    open_with_room(&s, 3, 0);
    EXPECT_OK(solo_set(&s, "ts.checkpoint.keep", "0ms"));
    EXPECT_OK(solo_set(&s, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "10s"));
    EXPECT_OK(solo_write(&s, 1));
    solo_run(&s, CHECKPOINT_MS);
    drop_table(&s);
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_UINT(count_parts(&s), 1); /* another node may be taking the checkpoint before */
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_UINT(count_parts(&s), 0);
    uint64_t index = member_status(s.member).checkpoint_index;
    solo_run(&s, MINUTES_MS);
    EXPECT_UINT(member_status(s.member).checkpoint_index, index);
    solo_close(&s);
}

/* One row of a series that takes much of the manifest and, packed, little of the log. */
static enum err_code write_long_key(struct solo *s, unsigned number)
{
    char key[LIMIT_STRING_SIZE_MAX - 1];
    memset(key, 'x', sizeof key);
    for (size_t i = 0; i < sizeof number; i++) {
        key[i] = (char)('a' + (number >> 4 * i & 15));
    }
    return solo_write_key(s, bytes_of(key, sizeof key), 1);
}

/* A checkpoint that is frozen and finds no room for its manifest would be the last one: nothing
 * that is dropped, or expires, after it could give its files back. */
TEST(member_disk_space, a_disk_full_of_series_has_room_for_the_manifests_that_list_them)
{
    enum { SERIES_MAX = 1000 };
    static const char *const intervals[] = {"10s", "11s", "10s", "11s"};
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .segment_size = LIMIT_MIB});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_set(&s, "ts.checkpoint.keep", "0ms"));
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + 8 * (uint64_t)LIMIT_MIB);
    solo_run(&s, ASK_MS);
    unsigned series = 0;
    while (series < SERIES_MAX && write_long_key(&s, series) == ERR_OK) {
        series++;
    }
    EXPECT_INT(s.reply.code, ERR_NO_SPACE);
    for (size_t i = 0; i < sizeof intervals / sizeof intervals[0]; i++) {
        EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", intervals[i]));
        uint64_t changed = s.reply.index;
        solo_run(&s, MINUTES_MS);
        EXPECT(member_status(s.member).checkpoint_index > changed);
    }
    EXPECT(count_parts(&s) > 0);
    drop_table(&s);
    solo_run(&s, 2 * MINUTES_MS);
    EXPECT_UINT(count_parts(&s), 0);
    solo_close(&s);
}

/* Its log is kept, so checkpoints make no room: a setting does. */
TEST(member_disk_space, a_disk_full_of_kept_log_is_relieved_by_keeping_less)
{
    enum { WRITES_MAX = 100000 };
    struct solo s;
    open_with_room(&s, 3, 0);
    EXPECT_OK(solo_set(&s, "wal_keep_segments", "1000"));
    unsigned writes = 0;
    while (writes < WRITES_MAX && solo_write_rows(&s, 0, SOLO_ROWS_MAX) == ERR_OK) {
        writes++; /* the same rows: parts stay small */
    }
    EXPECT(writes < WRITES_MAX);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE / 2);
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_ERR(solo_write(&s, 1), ERR_NO_SPACE);
    EXPECT_ERR(solo_set(&s, "ts.wal.wal_level", "2"), ERR_NO_SPACE); /* at once */
    EXPECT_CONTAINS(s.text, "ts.wal.wal_level stays 3: disk full");
    EXPECT_OK(solo_set(&s, "wal_keep_segments", "0"));
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_OK(solo_write(&s, 1));
    solo_close(&s);
}

/* A full disk, and what a start finds on it. */
TEST(member_disk_space, a_node_starts_on_a_full_disk_and_serves_reads)
{
    struct solo s;
    open_with_room(&s, 3, 0);
    long rows = fill(&s, 0);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_crash(&s, true);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT(!s.stopped);
    EXPECT_INT(solo_count(&s), rows);
    EXPECT_ERR(solo_write(&s, rows), ERR_NO_SPACE);
    fake_disk_set_capacity(s.disk, 0);
    solo_run(&s, ASK_MS);
    EXPECT_OK(solo_write(&s, rows));
    solo_close(&s);
}

/* Its log is full of what the same few rows were. */
TEST(member_disk_space, a_node_killed_on_a_full_disk_makes_room_when_it_is_back)
{
    enum { SEGMENT = 4 * LIMIT_MIB, WRITES_MAX = 100000 };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2, .segment_size = SEGMENT});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    solo_run(&s, ASK_MS);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + SEGMENT - LIMIT_MIB);
    solo_run(&s, ASK_MS);
    long writes = 0;
    while (writes < WRITES_MAX && solo_write_rows(&s, 0, SOLO_ROWS_MAX) == ERR_OK) {
        writes++;
    }
    EXPECT(writes < WRITES_MAX);
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, MINUTES_MS);
    EXPECT_INT(solo_count(&s), SOLO_ROWS_MAX);
    EXPECT_OK(solo_write_rows(&s, 0, SOLO_ROWS_MAX));
    solo_close(&s);
}

/* No inodes are left, or a quota is used up: statvfs() does not tell. */
TEST(member_disk_space, a_disk_that_gives_no_more_files_refuses_writes_too)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .segment_size = LIMIT_MIB});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    fake_disk_fail(s.disk, (struct fake_disk_fault){.call = FAKE_DISK_OPEN,
                                                    .path = "/raft/spare-",
                                                    .nth = 1,
                                                    .for_ever = true,
                                                    .code = ERR_NO_SPACE});
    EXPECT(fill(&s, 0) > 0);
    EXPECT(!s.stopped);
    EXPECT_INT(s.reply.code, ERR_NO_SPACE);
    fake_disk_clear_faults(s.disk);
    solo_run(&s, ASK_MS);
    EXPECT_OK(solo_write(&s, 1));
    solo_close(&s);
}

/* The checkpoint was named, and the process ended before it cut the log. Nothing changes after it. */
static void crash_before_the_cut(bool standby)
{
    enum { SEGMENT = LIMIT_MIB, WRITES_MAX = 100000 };
    struct solo s;
    test_context("%s", standby ? "a standby lacks all of the log" : "alone");
    solo_open(&s, (struct solo_options){.wal_level = 3, .segment_size = SEGMENT});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    if (standby) {
        solo_add_standby(&s);
        EXPECT_OK(solo_set(&s, "max_slot_wal_keep_size", "1MiB"));
    }
    solo_run(&s, ASK_MS);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + 8 * (uint64_t)SEGMENT);
    solo_run(&s, ASK_MS);
    s.hold[LANE_POOL] = true; /* what is frozen is not written yet */
    long writes = 0;
    while (writes < WRITES_MAX && solo_write_rows(&s, 0, SOLO_ROWS_MAX) == ERR_OK) {
        writes++;
    }
    EXPECT(writes < WRITES_MAX);
    s.hold[LANE_APPLY] = true;
    s.hold[LANE_POOL] = false;
    solo_run(&s, ASK_MS); /* written and named */
    EXPECT(storage_control(s.storage)->checkpoint_index > 0);
    solo_crash(&s, false);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE / 2);
    solo_start(&s);
    solo_run(&s, MINUTES_MS);
    EXPECT_OK(solo_write_rows(&s, 0, SOLO_ROWS_MAX));
    solo_close(&s);
}

TEST(member_disk_space, a_log_that_was_not_cut_before_a_crash_goes_from_a_full_disk)
{
    crash_before_the_cut(false);
    crash_before_the_cut(true);
}

/* Without the rule the log is written to until the disk refuses it. */
TEST(member_disk_space, without_the_rule_a_full_disk_stops_the_node)
{
    struct solo s;
    if (weaken_skip()) {
        return;
    }
    open_with_room(&s, 3, WEAKEN_ROOM);
    (void)fill(&s, 0);
    EXPECT(s.stopped);
    EXPECT_CONTAINS(s.reason, "No space left");
    solo_end(&s);
    solo_close(&s);
}

/* The log itself finds no room where the rule did not refuse the write before. */
TEST(member_disk_space, a_node_alone_with_room_again_does_not_say_that_its_disk_is_full)
{
    struct solo s;
    if (weaken_skip()) {
        return;
    }
    open_with_room(&s, 2, WEAKEN_ROOM);
    long rows = fill(&s, 0);
    EXPECT_INT(s.reply.code, ERR_NO_SPACE);
    fake_disk_set_capacity(s.disk, 0);
    EXPECT_OK(solo_write(&s, rows));
    EXPECT_STR(member_status(s.member).message, "");
    solo_close(&s);
}

/* No checkpoint can be written, and what the file system says is free does not tell. */
static void use_up_quota(struct solo *s)
{
    fake_disk_fail(s->disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                     .path = "/tsdb/",
                                                     .nth = 1,
                                                     .for_ever = true,
                                                     .code = ERR_NO_SPACE});
}

/* Whoever else fills the disk: the checkpoint that would make room must not be what ends us. */
static bool survives_a_checkpoint_without_room(unsigned weaken)
{
    enum { TRIES_MAX = 8, FREE = 64 * LIMIT_MIB };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1, .weaken = weaken});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_write(&s, 1));
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + FREE);
    use_up_quota(&s);
    (void)solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0});
    solo_run(&s, MINUTES_MS + CHECKPOINT_MS); /* the last try is a while ago */
    bool survives = !s.stopped;
    if (survives) {
        EXPECT_CONTAINS(member_status(s.member).message,
                        "disk full: a checkpoint waits for disk space");
        EXPECT(fake_disk_faults_seen(s.disk) <= TRIES_MAX); /* each writes all over again */
    }
    fake_disk_clear_faults(s.disk);
    fake_disk_set_capacity(s.disk, 0);
    if (survives) {
        EXPECT_OK(solo_write(&s, 2));
        solo_run(&s, 2 * ASK_MS);
        EXPECT(member_status(s.member).checkpoint_index > 0);
        EXPECT_INT(solo_count(&s), 2);
    } else {
        solo_end(&s);
    }
    solo_close(&s);
    return survives;
}

TEST(member_disk_space, a_checkpoint_waits_for_room)
{
    EXPECT(survives_a_checkpoint_without_room(0));
    if (weaken_skip()) {
        return;
    }
    EXPECT(!survives_a_checkpoint_without_room(WEAKEN_ROOM));
}

/* What it writes meanwhile would be taken for what nobody needs. */
TEST(member_disk_space, a_checkpoint_that_waits_for_room_is_not_tried_while_files_are_removed)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    EXPECT_OK(solo_write(&s, 1));
    uint64_t index = member_status(s.member).checkpoint_index;
    use_up_quota(&s);
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, ASK_MS);
    s.hold[LANE_APPLY] = true;
    solo_run(&s, CHECKPOINT_MS);
    fake_disk_clear_faults(s.disk);
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_UINT(member_status(s.member).checkpoint_index, index);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, ASK_MS);
    EXPECT(member_status(s.member).checkpoint_index > index);
    solo_close(&s);
}

/* Nothing shows that there is room again, and the pause between two tries is minutes long by now. */
static void open_behind_a_quota(struct solo *s)
{
    enum { FREE = 64 * LIMIT_MIB };
    solo_open(s, (struct solo_options){.wal_level = 0});
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_write(s, 1));
    fake_disk_set_capacity(s->disk, fake_disk_used(s->disk) + FREE);
    use_up_quota(s);
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, MINUTES_MS + CHECKPOINT_MS);
    fake_disk_clear_faults(s->disk);
    solo_run(s, CHECKPOINT_MS);
    EXPECT_UINT(member_status(s->member).checkpoint_index, 0);
}

/* Its rows are nowhere else. */
TEST(member_disk_space, a_stop_tries_a_checkpoint_that_waits_for_room_again)
{
    enum { DRAIN_MS = 30000 };
    struct solo s;
    open_behind_a_quota(&s);
    use_up_quota(&s);
    member_stop(s.member, s.now_ms + DRAIN_MS);
    solo_run(&s, DRAIN_MS - 2 * ASK_MS);
    fake_disk_clear_faults(s.disk); /* at the last moment */
    solo_run(&s, 2 * ASK_MS);
    REQUIRE(s.stopped);
    EXPECT_INT(s.exit_code, 0);
    solo_end(&s);
    solo_start(&s);
    solo_run(&s, ASK_MS);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
}

static void on_checkpoint(struct member_request *r, const struct member_reply *reply)
{
    (void)r;
    EXPECT_OK(reply->code);
}

TEST(member_disk_space, a_checkpoint_that_waits_for_room_is_tried_again_when_somebody_asks_for_one)
{
    struct solo s;
    struct member_request request = {.done = on_checkpoint};
    open_behind_a_quota(&s);
    member_checkpoint(s.member, &request);
    solo_run(&s, 0);
    EXPECT(member_status(s.member).checkpoint_index > 0);
    solo_close(&s);
}

/* A stop in the meantime neither waits for ever nor leaks. */
TEST(member_disk_space, a_node_stops_while_a_checkpoint_waits_for_room)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_write(&s, 1));
    use_up_quota(&s);
    member_stop(s.member, s.now_ms + 5000);
    solo_run(&s, 6000);
    EXPECT(s.stopped);
    solo_end(&s);
    fake_disk_clear_faults(s.disk);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
}

/* The rest of a disk must not go to a second file that the log does not need yet. */
TEST(member_disk_space, a_log_takes_no_more_than_it_needs_of_a_small_disk)
{
    enum { SEGMENT = LIMIT_MIB, STEPS = 12 };
    for (unsigned i = 0; i < STEPS; i++) {
        struct solo s;
        test_context("%u of %u: ", i, STEPS);
        solo_open(&s, (struct solo_options){.wal_level = 2, .segment_size = SEGMENT});
        EXPECT_OK(solo_make_table(&s));
        solo_run(&s, ASK_MS);
        fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE +
                                           (uint64_t)SEGMENT * i / 4);
        solo_run(&s, ASK_MS);
        bool had_room = solo_write(&s, 0) == ERR_OK;
        for (long row = 0; row < 1000 && had_room; row++) {
            (void)solo_write_rows(&s, 0, SOLO_ROWS_MAX); /* the same: parts stay small */
        }
        solo_run(&s, MINUTES_MS);
        EXPECT(!had_room || solo_write(&s, 1) == ERR_OK);
        solo_close(&s);
    }
}
