/* SPDX-License-Identifier: Apache-2.0 */
/* Writes over cold rows, on a standalone node. The times 1 to 60 of t.kv are cold. */
#include "node/member/commit/member_recall.h"

#include <inttypes.h>

#include "node/test/solo_tiered.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "testkit/fake_disk_damage.h"
#include "wal/wal_inspect.h"

enum { COLD_ROWS = 2 * TIERED_BATCH };

static void open_merging(struct tiered *t)
{
    tiered_open(t);
    EXPECT_OK(solo_set(&t->solo, "ts.dedup.rule", "merge"));
    solo_run(&t->solo, 1000);
}

static void put_write(struct buf *body, int64_t time, size_t count)
{
    wire_put_str(body, 2, "t");
    wire_put_str(body, 3, "kv");
    wire_put_item(body, 4, bytes_str("key"));
    size_t series = wire_begin(body, 5);
    wire_put_item(body, 1, bytes_str("k"));
    wire_end(body, series);
    for (int i = 0; i < 2; i++) {
        size_t column = wire_begin(body, 7);
        wire_put_str(body, 1, i == 0 ? "ts" : "v");
        size_t values = wire_begin(body, 2);
        for (size_t row = 0; row < count; row++) {
            buf_put_u64(body, (uint64_t)time + row);
        }
        wire_end(body, values);
        wire_end(body, column);
    }
}

TEST(member_recall, writes_that_share_an_entry_each_get_their_own_result)
{
    struct tiered t;
    struct solo_ask asks[4];
    open_merging(&t);
    const int64_t times[] = {100, 5, 40, 5};
    for (size_t i = 0; i < 4; i++) {
        solo_ask_write(&t.solo, times[i], &asks[i]);
    }
    solo_run(&t.solo, 100);
    for (size_t i = 0; i < 4; i++) {
        REQUIRE(asks[i].answered);
        EXPECT_OK(asks[i].reply.code);
        EXPECT_UINT(asks[i].reply.result.rows, 1);
        EXPECT(i == 0 || asks[i].reply.index >= asks[i - 1].reply.index);
    }
    EXPECT_UINT(member_recall_count(t.solo.member), 3);
    EXPECT_INT(solo_count(&t.solo), COLD_ROWS + 1);
    tiered_close(&t);
}

TEST(member_recall, a_write_in_parts_and_a_compressed_one_are_proposed_again)
{
    for (int is_packed = 0; is_packed < 2; is_packed++) {
        struct tiered t;
        open_merging(&t);
        solo_crash(&t.solo, false);
        t.solo.options.part_size = is_packed ? 0 : 1000;
        tiered_start(&t, true);
        EXPECT_OK(solo_set(&t.solo, "wal_compression", is_packed ? "lz4" : "off"));
        EXPECT_OK(solo_write_rows(&t.solo, 11, 190));
        EXPECT_UINT(t.solo.reply.result.rows, 190);
        EXPECT_UINT(member_recall_count(t.solo.member), 1);
        solo_crash(&t.solo, false);
        tiered_start(&t, true);
        EXPECT_INT(solo_count(&t.solo), 200);
        tiered_close(&t);
    }
}

TEST(member_recall, a_transaction_with_a_snapshot_commits_with_its_recall)
{
    struct tiered t;
    struct buf write = {0};
    struct buf steps = {0};
    open_merging(&t);
    put_write(&write, COLD_ROWS, 2);
    transaction_put_step(&steps, &(struct step){STEP_WRITE, buf_bytes(&write)});
    transaction_put_stamp(&steps, &(struct stamp){.snapshot = member_applied_index(t.solo.member)});
    EXPECT_OK(solo_propose(&t.solo, COMMAND_TRANSACTION, buf_bytes(&steps)));
    EXPECT_UINT(t.solo.reply.result.rows, 2);
    EXPECT_UINT(member_recall_count(t.solo.member), 1);
    EXPECT_INT(solo_count(&t.solo), COLD_ROWS + 1);
    buf_deinit(&write);
    buf_deinit(&steps);
    tiered_close(&t);
}

TEST(member_recall, an_outage_fails_only_the_writes_over_cold_rows)
{
    struct tiered t;
    open_merging(&t);
    fake_store_fail(&t.store, 0, UINT32_MAX, FAKE_STORE_DROPPED);
    EXPECT(solo_write_rows(&t.solo, COLD_ROWS, 2) == ERR_UNAVAILABLE);
    EXPECT(t.solo.reply.result.cold);
    EXPECT_OK(solo_write(&t.solo, 100));
    fake_store_fail(&t.store, 0, 0, FAKE_STORE_DROPPED);
    solo_run(&t.solo, 5000);
    EXPECT_INT(solo_count(&t.solo), COLD_ROWS + 1);
    EXPECT_OK(solo_write_rows(&t.solo, COLD_ROWS, 2));
    EXPECT_INT(solo_count(&t.solo), COLD_ROWS + 2);
    tiered_close(&t);
}

TEST(member_recall, a_slow_read_holds_up_no_other_write_and_its_request_may_leave)
{
    struct tiered t;
    struct solo_ask asks[3];
    open_merging(&t);
    t.solo.hold[LANE_COLD] = true;
    for (size_t i = 0; i < 3; i++) {
        solo_ask_write(&t.solo, 1 + (int64_t)i, &asks[i]);
    }
    EXPECT_OK(solo_write(&t.solo, 100));
    member_cancel(t.solo.member, &asks[0].request);
    member_cancel(t.solo.member, &asks[1].request);
    solo_run(&t.solo, 100);
    EXPECT(!asks[2].answered);
    t.solo.hold[LANE_COLD] = false;
    solo_run(&t.solo, 100);
    EXPECT(!asks[0].answered && !asks[1].answered);
    REQUIRE(asks[2].answered);
    EXPECT_OK(asks[2].reply.code);
    EXPECT_UINT(member_recall_count(t.solo.member), 1);
    tiered_close(&t);
}

TEST(member_recall, a_crash_ends_a_waiting_write)
{
    struct tiered t;
    struct solo_ask ask;
    open_merging(&t);
    t.solo.hold[LANE_COLD] = true;
    solo_ask_write(&t.solo, 1, &ask);
    solo_run(&t.solo, 100);
    solo_crash(&t.solo, false);
    EXPECT(ask.answered && ask.reply.code != ERR_OK);
    tiered_close(&t);
}

static bool note_recall(void *lsn, const struct wal_view *view)
{
    if (strcmp(view->kind, "command") == 0 && view->payload.size > 0 &&
        view->payload.data[0] == COMMAND_TRANSACTION) {
        *(uint64_t *)lsn = view->lsn;
    }
    return true;
}

static void damage_last_recall(struct tiered *t)
{
    uint64_t lsn = 0;
    uint64_t segment_size = storage_control(t->solo.storage)->segment_size;
    struct wal_report report;
    char path[IO_PATH_MAX];
    solo_crash(&t->solo, false);
    REQUIRE_OK(wal_inspect(t->io, "/data/wal",
                           &(struct wal_visitor){.slot = note_recall, .context = &lsn}, &report,
                           NULL));
    REQUIRE(lsn != 0);
    (void)snprintf(path, sizeof path, "/data/wal/00000001%016" PRIX64, lsn / segment_size);
    fake_disk_flip_bit(t->solo.disk, path, lsn % segment_size + 70, 1);
}

/* The first start meets an outage, and must not go on without the write. */
TEST(member_recall, a_write_outlives_the_record_of_its_recall)
{
    struct tiered t;
    open_merging(&t);
    EXPECT_OK(solo_set(&t.solo, "ts.wal.recovery_mode", "skip_any_corrupted_records"));
    EXPECT_OK(solo_write_rows(&t.solo, COLD_ROWS, 3));
    damage_last_recall(&t);
    cold_store_close(t.cold); /* with its cache */
    t.cold = cold_store_open(
        &(struct cold_store_options){.io = t.io, .stores = &t.store.stores, .url = TIERED_URL});
    fake_store_fail(&t.store, 0, UINT32_MAX, FAKE_STORE_DROPPED);
    tiered_start(&t, true);
    REQUIRE(t.solo.stopped);
    EXPECT_CONTAINS(t.solo.reason, "start the node again when the store answers");
    solo_end(&t.solo);
    fake_store_fail(&t.store, 0, 0, FAKE_STORE_DROPPED);
    tiered_start(&t, true);
    EXPECT_INT(solo_count(&t.solo), COLD_ROWS + 2);
    tiered_close(&t);
}
