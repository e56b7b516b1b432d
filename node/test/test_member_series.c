/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/checkpoint/member_series.h"

#include "node/member/member_internal.h"
#include "node/test/solo_tiered.h"
#include "proto/cluster_version.h"
#include "proto/wire.h"
#include "testkit/test.h"
#include "tsdb/tsdb_series.h"

static void open_with_series(struct solo *s, size_t count)
{
    solo_open(s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_write_series(s, 1, count));
}

static void delete_all(struct solo *s)
{
    struct buf body = {0};
    wire_put_str(&body, 2, "t");
    wire_put_str(&body, 3, "kv");
    wire_put_uint(&body, 6, 1);
    wire_put_fixed64(&body, 7, 1000);
    EXPECT_OK(solo_propose(s, COMMAND_DELETE, buf_bytes(&body)));
    buf_deinit(&body);
}

TEST(member_series, an_idle_node_removes_empty_series_and_is_silent_then)
{
    struct solo s;
    open_with_series(&s, 20);
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "10s"));
    delete_all(&s);
    solo_run(&s, 25000);
    EXPECT_UINT(tsdb_series_removed(member_tsdb(s.member)), 20);
    uint64_t index = member_status(s.member).applied_index;
    solo_run(&s, 60000);
    EXPECT_UINT(member_status(s.member).applied_index, index);
    solo_close(&s);
}

TEST(member_series, near_the_limit_the_removal_does_not_wait_for_the_interval)
{
    struct solo s;
    open_with_series(&s, 20);
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    EXPECT_OK(solo_set(&s, "ts.series.max_count", "20"));
    EXPECT_ERR(solo_write_key(&s, bytes_str("new"), 1), ERR_FULL);
    delete_all(&s);
    solo_run(&s, 3000);
    EXPECT_OK(solo_write_key(&s, bytes_str("new"), 1));
    solo_close(&s);
}

TEST(member_series, senders_repeat_for_a_minute_and_again_after_series_have_left)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.series.max_count", "20"));
    EXPECT(!member_series_may_find_room(s.member)); /* so few series never retire */
    EXPECT_OK(solo_set(&s, "ts.series.retire_min_count", "20"));
    for (int round = 0; round < 2; round++) {
        EXPECT_OK(solo_write_series(&s, 1, 20));
        solo_run(&s, 2 * MEMBER_SERIES_PATIENCE_MS);
        for (int half = 0; half < 2; half++) {
            EXPECT(member_series_may_find_room(s.member));
            member_series_refused(s.member);
            solo_run(&s, MEMBER_SERIES_PATIENCE_MS / 2);
        }
        member_series_refused(s.member);
        EXPECT(!member_series_may_find_room(s.member));
        delete_all(&s);
        solo_run(&s, 5000);
    }
    solo_close(&s);
}

/* Leaves 64 empty series that are older than the newest cold part. */
static void empty_series_before_cold_part(struct tiered *t)
{
    t->solo.member->series.step_running = true; /* no sweep until that part is cold */
    EXPECT_OK(solo_write_series(&t->solo, 100, 64));
    delete_all(&t->solo);
    t->row_count = 2000;
    tiered_cool_batch(t);
    EXPECT_UINT(tsdb_series_removed(member_tsdb(t->solo.member)), 0);
    t->solo.member->series.step_running = false;
}

TEST(member_series, o8_series_stay_until_the_sweep_can_fetch_the_summaries)
{
    struct tiered t;
    tiered_open(&t);
    empty_series_before_cold_part(&t);
    fake_store_fail(&t.store, 0, UINT32_MAX, FAKE_STORE_DROPPED);
    solo_run(&t.solo, 130000);
    EXPECT(tsdb_series_removed(member_tsdb(t.solo.member)) < 64);
    fake_store_fail(&t.store, 0, 0, FAKE_STORE_DROPPED);
    solo_run(&t.solo, 130000);
    EXPECT_UINT(tsdb_series_removed(member_tsdb(t.solo.member)), 64);
    EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
    tiered_close(&t);
}

TEST(member_series, a_corrupt_summary_keeps_no_younger_series)
{
    struct tiered t;
    tiered_open(&t);
    size_t corrupt_count = 0;
    for (size_t i = 0; i < t.store.objects.count; i++) {
        struct fake_object *o = &t.store.objects.items[i];
        if (strstr(o->url, "/summary") != NULL) {
            o->content.data[0] ^= 1;
            corrupt_count++;
        }
    }
    EXPECT_UINT(corrupt_count, 2);
    empty_series_before_cold_part(&t);
    solo_run(&t.solo, 130000);
    EXPECT_UINT(tsdb_series_removed(member_tsdb(t.solo.member)), 64);
    tiered_close(&t);
}

static void open_retiring(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_set(s, "ts.wal.checkpoint_interval", "1h"));
    EXPECT_OK(solo_set(s, "ts.series.retire_min_count", "1"));
}

static void make_checkpoint(struct solo *s)
{
    struct solo_ask ask = {0};
    member_checkpoint(s->member, solo_request(&ask));
    solo_run(s, 0);
    REQUIRE(ask.answered);
}

TEST(member_series, a_table_whose_writes_are_all_refused_has_room_a_day_later)
{
    const int64_t hour_us = INT64_C(3600000000);
    const int64_t begin_us = 500000 * hour_us;
    struct solo s;
    open_retiring(&s);
    fake_disk_set_wall(s.disk, begin_us);
    EXPECT_OK(solo_set(&s, "ts.series.max_count", "20"));
    EXPECT_OK(solo_write_series(&s, 1, 20));
    make_checkpoint(&s);
    solo_run(&s, 5000);
    fake_disk_set_wall(s.disk, begin_us + 23 * hour_us);
    solo_run(&s, 5000);
    EXPECT_ERR(solo_write_key(&s, bytes_str("new"), 2), ERR_FULL);
    fake_disk_set_wall(s.disk, begin_us + 25 * hour_us);
    solo_run(&s, 5000);
    EXPECT_OK(solo_write_key(&s, bytes_str("new"), 2));
    EXPECT_INT(solo_count(&s), 21);
    solo_close(&s);
}

TEST(member_series, near_the_limit_retirement_does_not_wait_for_a_slow_compaction)
{
    struct solo s;
    open_retiring(&s);
    s.member->compaction.retry_ms = UINT64_MAX; /* no step runs in the background */
    long rows = 0;
    for (int64_t i = 0; tsdb_compaction_index(member_tsdb(s.member)) == 0; i++, rows += 32) {
        REQUIRE(i <= LIMIT_PARTS_PER_VGROUP);
        EXPECT_OK(solo_write_series(&s, i, 32));
        make_checkpoint(&s);
    }
    EXPECT_OK(solo_set(&s, "ts.series.max_count", "32"));
    EXPECT_ERR(solo_write_key(&s, bytes_str("new"), 1), ERR_FULL);
    EXPECT(!member_compaction_is_complete(s.member));
    EXPECT_OK(solo_set(&s, "ts.series.retire_min_count", "0"));
    solo_run(&s, 3000);
    EXPECT_OK(solo_write_key(&s, bytes_str("new"), 1));
    EXPECT_INT(solo_count(&s), rows + 1);
    solo_close(&s);
}

TEST(member_series, the_memory_budget_refuses_new_series)
{
    struct solo s;
    open_with_series(&s, 20);
    s.member->options.series_budget = tsdb_series_memory(member_tsdb(s.member));
    solo_run(&s, 1000);
    EXPECT_ERR(solo_write_key(&s, bytes_str("new"), 1), ERR_FULL);
    EXPECT(strstr(s.text, "add memory") != NULL);
    EXPECT_OK(solo_write_key(&s, bytes_str("k1"), 2));
    solo_close(&s);
}

TEST(member_series, a_list_that_does_not_fit_in_the_entry_waits)
{
    enum { BODY_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX };
    struct solo s;
    struct buf body = {0};
    open_with_series(&s, 20);
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    delete_all(&s);
    solo_run(&s, 3000);
    buf_printf(&body, "%*s", BODY_SIZE_MAX - 2, "");
    member_series_put_empty(s.member, &body);
    EXPECT_UINT(body.size, BODY_SIZE_MAX - 2);
    buf_reset(&body);
    member_series_put_empty(s.member, &body);
    EXPECT(body.size > 2);
    buf_deinit(&body);
    solo_close(&s);
}
