/* SPDX-License-Identifier: Apache-2.0 */
/* One member at a time; whole clusters of them are played in sim/. */
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/member/member_weaken.h"
#include "node/test/solo.h"
#include "node/test/weaken_skip.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

enum { ROWS = 20, WRITES_MAX = 5000, ROOM_WAIT_MS = 1100 };

/* It was removed, or its disk put back from an image: an answer of its own would be one for
 * a cluster that knows nothing of it. */
TEST(member, a_directory_that_gave_up_its_id_does_not_serve_alone)
{
    struct solo s;
    struct err e;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    solo_fill(&s, ROWS);
    uint64_t cluster_id = member_status(s.member).cluster_id;
    uint64_t old_id = member_status(s.member).directory_id;
    EXPECT_OK(storage_give_up_identity(s.storage, &e));
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, 3000);
    struct member_status status = member_status(s.member);
    EXPECT(status.directory_id != old_id);
    EXPECT_UINT(status.cluster_id, cluster_id);
    EXPECT(!status.healthy);
    EXPECT_CONTAINS(status.message, "waiting to join cluster");
    EXPECT_CONTAINS(status.message, "start this node with --peers");
    EXPECT_ERR(solo_write(&s, 1000), ERR_UNAVAILABLE);
    solo_close(&s);
}

/* Else a node that nobody speaks to would look as if it had yet to find a leader. */
TEST(member, a_node_that_others_refuse_says_so_until_they_do_not)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .peer_count = 3});
    struct peer_refusal refusal = {.reason = "n1 belongs to cluster a, n2 to cluster b"};
    EXPECT(strstr(member_status(s.member).message, "refused") == NULL);
    member_refused(s.member, 7, &refusal);
    EXPECT_CONTAINS(member_status(s.member).message,
                    "refused by another node: n1 belongs to cluster a, n2 to cluster b");
    EXPECT(!member_status(s.member).healthy);
    solo_run(&s, 6000);
    EXPECT(strstr(member_status(s.member).message, "refused") == NULL);
    solo_close(&s);

    solo_open(&s, (struct solo_options){.wal_level = 3}); /* one that serves is not concerned */
    solo_run(&s, 1500);
    member_refused(s.member, 7, &refusal);
    EXPECT(member_status(s.member).healthy);
    EXPECT_STR(member_status(s.member).message, "");
    solo_close(&s);
}

/* Flips a bit in a row of the local WAL, near its end. */
static void damage_near_end(struct solo *s, size_t back)
{
    enum { SIZE_MAX_READ = 1 << 20 };
    struct io *io = fake_disk_io(s->disk);
    struct io_name *names = NULL;
    struct buf content = {0};
    struct err e;
    size_t count = 0;
    char path[IO_PATH_MAX] = "";
    EXPECT_OK(io_list(io, "/data/wal", &names, &count, &e));
    for (size_t i = 0; i < count && content.size == 0; i++) {
        if (strstr(names[i].name, "00000001") != NULL) { /* the first segment */
            EXPECT_OK(io_join(path, "/data/wal", names[i].name, &e));
            EXPECT_OK(io_read_file(io, path, SIZE_MAX_READ, &content, &e));
        }
    }
    mem_free(names);
    size_t end = content.size;
    while (end > 0 && content.data[end - 1] == 0) {
        end--;
    }
    CHECK(end > back);
    fake_disk_flip_bit(s->disk, path, end - back, 3);
    buf_deinit(&content);
}

static void damage_a_row(struct solo *s)
{
    damage_near_end(s, 1500);
}

/* Rows that a start finds in a damaged log after the operator has asked to skip
 * what is damaged; 'mirrored': the control file says so. */
static long rows_behind_damage(bool mirrored)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    solo_run(&s, 1500);
    EXPECT_OK(solo_set(&s, "ts.wal.recovery_mode", "skip_any_corrupted_records"));
    solo_fill(&s, ROWS);
    if (!mirrored) {
        struct control c = *storage_control(s.storage);
        struct err e;
        EXPECT(c.recovery_mode == WAL_SKIP_ANY_CORRUPTED_RECORDS);
        c.recovery_mode = WAL_POINT_IN_TIME_RECOVERY;
        EXPECT_OK(storage_put_control(s.storage, &c, &e));
    }
    solo_crash(&s, false);
    damage_a_row(&s);
    long count = 0;
    if (solo_try_start(&s, NULL)) {
        solo_run(&s, 3000);
        count = solo_count(&s);
    }
    solo_close(&s);
    return count;
}

/* safety-rules.md A9: a crash after the checkpoint was named, before the log was cut there. */
TEST(member, damage_below_a_checkpoint_costs_nothing_whenever_a_crash_comes)
{
    enum { BACK = 1500 };
    struct solo s;
    struct solo_ask cut;
    struct solo_ask writes[ROWS];
    const struct command checkpoint = {.kind = COMMAND_CHECKPOINT};
    solo_open(&s, (struct solo_options){.wal_level = 1, .checkpoint_step = 1});
    solo_fill(&s, ROWS);
    struct wal *w = storage_wal(s.storage, STORAGE_LOCAL);
    uint64_t end = wal_lsn_end(w);
    solo_ask_command(&s, &checkpoint, &cut);
    (void)solo_turn(&s);
    for (int64_t i = 0; i < ROWS; i++) {
        solo_ask_write(&s, ROWS + 1 + i, &writes[i]);
    }
    while (storage_control(s.storage)->checkpoint_index == 0) {
        (void)solo_turn(&s);
        s.now_ms++;
    }
    EXPECT(writes[ROWS - 1].answered);
    EXPECT_UINT(wal_extent(w).index_cut, 0);
    size_t behind = (size_t)(wal_lsn_end(w) - end);
    solo_crash(&s, false);
    damage_near_end(&s, behind + BACK);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), 2L * ROWS);
    solo_close(&s);
}

/* safety-rules.md D3: the setting itself stands in the log that it says how to read. */
TEST(member, the_recovery_mode_is_known_before_the_log_is_read)
{
    EXPECT_INT(rows_behind_damage(true), ROWS - 1);
    EXPECT(rows_behind_damage(false) < ROWS - 1);
}

/* The checkpoint that a start has made by itself; 0: none. */
static uint64_t checkpoint_after_start(bool damage)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1,
                                        .has_recovery_mode = true,
                                        .recovery_mode = WAL_POINT_IN_TIME_RECOVERY});
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    solo_fill(&s, ROWS);
    solo_crash(&s, false);
    if (damage) {
        damage_a_row(&s);
    }
    solo_start(&s);
    solo_run(&s, 500);
    uint64_t index = member_status(s.member).checkpoint_index;
    long count = solo_count(&s);
    EXPECT(damage ? count > 0 && count < ROWS : count == ROWS);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 500);
    EXPECT_INT(solo_count(&s), count);
    solo_close(&s);
    return index;
}

/* safety-rules.md W2: its last parts are lost, so it never took effect, and that is said. */
TEST(member, a_large_change_without_its_end_is_undone)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1,
                                        .part_size = 200,
                                        .has_recovery_mode = true,
                                        .recovery_mode = WAL_POINT_IN_TIME_RECOVERY});
    solo_fill(&s, ROWS);
    EXPECT_OK(solo_write_rows(&s, 1000, SOLO_ROWS_MAX));
    EXPECT_INT(solo_count(&s), ROWS + SOLO_ROWS_MAX);
    solo_crash(&s, false);
    damage_near_end(&s, 300);
    solo_start(&s);
    solo_run(&s, 500);
    EXPECT_UINT(member_status(s.member).recovery.undone, 1);
    EXPECT_INT(solo_count(&s), ROWS);
    EXPECT_OK(solo_write(&s, 2000));
    EXPECT_INT(solo_count(&s), ROWS + 1);
    solo_close(&s);
}

/* safety-rules.md A9 */
TEST(member, a_loss_in_the_local_wal_is_answered_by_a_checkpoint)
{
    EXPECT(checkpoint_after_start(true) > 0);
    EXPECT_UINT(checkpoint_after_start(false), 0);
}

/* A checkpoint can't be written. */
static void fail_a_checkpoint(struct solo *s, unsigned weaken)
{
    solo_open(s, (struct solo_options){.wal_level = 1, .weaken = weaken});
    solo_fill(s, ROWS);
    fake_disk_fail(
        s->disk,
        (struct fake_disk_fault){
            .call = FAKE_DISK_WRITE, .path = "/tsdb/", .nth = 1, .for_ever = true, .code = ERR_IO});
    (void)solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0});
    solo_run(s, 100);
}

/* safety-rules.md D4. Without it the node stands still for ever, and says nothing. */
TEST(member, a_checkpoint_that_can_not_be_written_ends_the_node_with_the_reason)
{
    struct solo s;
    fail_a_checkpoint(&s, 0);
    EXPECT(s.stopped);
    EXPECT_INT(s.exit_code, 1);
    EXPECT_CONTAINS(s.reason, "checkpoint");
    solo_end(&s);
    solo_close(&s);
    if (weaken_skip()) {
        return;
    }
    fail_a_checkpoint(&s, WEAKEN_FAIL_STOP);
    EXPECT(!s.stopped);
    fake_disk_clear_faults(s.disk);
    EXPECT_ERR(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}), ERR_DEADLINE);
    EXPECT_ERR(solo_write(&s, 500), ERR_DEADLINE);
    solo_close(&s);
}

TEST(member, a_failed_sync_ends_the_node_and_acknowledges_nothing)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    solo_fill(&s, ROWS);
    fake_disk_fail_next(s.disk, FAKE_DISK_SYNC, ERR_IO);
    EXPECT(solo_write(&s, 500) != ERR_OK);
    EXPECT(s.stopped);
    EXPECT_INT(s.exit_code, 1);
    solo_end(&s);
    solo_close(&s);
}

TEST(member, a_full_disk_refuses_writes_and_serves_again_when_there_is_room)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    solo_fill(&s, ROWS);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    enum err_code code = ERR_OK;
    int64_t time = ROWS;
    while (code == ERR_OK && time < WRITES_MAX) {
        code = solo_write(&s, ++time);
    }
    EXPECT(code == ERR_NO_SPACE);
    EXPECT_CONTAINS(s.text, "disk full: /data needs ");
    EXPECT_CONTAINS(s.text, "; a checkpoint waits for disk space; ");
    EXPECT(!s.stopped);
    EXPECT_INT(solo_count(&s), time - 1);
    EXPECT_CONTAINS(member_status(s.member).message, "disk full: writes are refused; /data needs ");
    EXPECT_CONTAINS(member_status(s.member).message, "; a checkpoint waits for disk space; ");
    EXPECT(member_status(s.member).healthy); /* it serves reads */
    fake_disk_set_capacity(s.disk, 0);
    solo_run(&s, ROOM_WAIT_MS);
    EXPECT_STR(member_status(s.member).message, "");
    EXPECT_OK(solo_write(&s, time));
    EXPECT_INT(solo_count(&s), time);
    solo_close(&s);
}

/* One of three may not decide anything for the others. */
TEST(member, a_founder_without_its_peers_waits_and_says_for_whom)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .peer_count = 3});
    solo_run(&s, 3000);
    EXPECT(member_state(s.member) == MEMBER_FORMING);
    EXPECT_CONTAINS(member_status(s.member).message, "1 of 3");
    EXPECT_ERR(solo_write(&s, 1), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(s.text, "b:1");
    EXPECT_UINT(member_status(s.member).cluster_id, 0);
    solo_close(&s);
}
