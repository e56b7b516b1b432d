/* SPDX-License-Identifier: Apache-2.0 */
/* One node with a fake disk and clock. cluster-tests/backup/kept.py has SQL and clusters. */
#include "node/member/kept/member_kept.h"

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/kept/kept_pin.h"

enum { SERIES = 2000 };

static void open_filled(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = level, .segment_size = LIMIT_MIB});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_make_table_in(s, "empty"));
    EXPECT_OK(solo_write_series(s, 1, SERIES));
}

static void drop(struct solo *s, const char *database)
{
    struct buf body = {0};
    wire_put_str(&body, PB_DROP_DATABASE_REQUEST_DATABASE, database);
    wire_put_uint(&body, PB_DROP_DATABASE_REQUEST_CASCADE, 1);
    EXPECT_OK(solo_propose(s, COMMAND_DROP_DATABASE, buf_bytes(&body)));
    buf_deinit(&body);
}

/* Afterwards only a kept checkpoint has what was dropped. */
static void checkpoint_twice(struct solo *s)
{
    for (int i = 0; i < 2; i++) {
        struct solo_ask ask;
        member_checkpoint(s->member, solo_request(&ask));
        solo_run(s, 100);
        REQUIRE(ask.answered);
    }
}

static size_t count_kept(struct solo *s)
{
    return member_kept_list(s->member)->count;
}

static const struct kept_checkpoint *newest(struct solo *s)
{
    REQUIRE(count_kept(s) > 0);
    return &member_kept_list(s->member)->items[count_kept(s) - 1];
}

static void restart(struct solo *s)
{
    solo_crash(s, true);
    solo_start(s);
    solo_run(s, 1500);
}

TEST(member_kept, a_drop_waits_for_no_file_and_its_checkpoint_survives_power_failures)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        open_filled(&s, level);
        s.hold[LANE_POOL] = true;
        drop(&s, "t");
        uint64_t index = newest(&s)->index;
        s.hold[LANE_POOL] = false;
        restart(&s);
        checkpoint_twice(&s);
        restart(&s);
        EXPECT_UINT(newest(&s)->index, index);
        EXPECT_UINT(kept_causes_row_count(&newest(&s)->causes), SERIES);
        EXPECT(newest(&s)->size > 0);
        fake_disk_flip_bit(s.disk, "/data/kept", 2, 1);
        restart(&s);
        EXPECT_UINT(count_kept(&s), 0);
        solo_close(&s);
    }
}

TEST(member_kept, a_checkpoint_goes_at_its_age_unless_it_is_pinned)
{
    struct solo s;
    open_filled(&s, 2);
    EXPECT_OK(solo_set(&s, "ts.checkpoint.keep", "5s"));
    drop(&s, "empty");
    drop(&s, "t");
    checkpoint_twice(&s);
    struct kept_pin *pin = member_kept_pin(s.member, newest(&s)->index);
    REQUIRE(pin != NULL);
    EXPECT_UINT(count_kept(&s), 2);
    solo_run(&s, 6000);
    EXPECT_UINT(count_kept(&s), 1);
    EXPECT(pin->state == KEPT_PIN_READY);
    EXPECT_OK(solo_set(&s, "ts.checkpoint.keep", "0ms"));
    solo_run(&s, 1000);
    EXPECT(kept_pin_is_lost(pin));
    EXPECT_UINT(member_kept_size(s.member), 0);
    kept_pin_unref(pin);
    solo_close(&s);
}

TEST(member_kept, a_thousand_scratch_drops_take_ten_checkpoints_and_leave_one_for_a_large_table)
{
    struct solo s;
    open_filled(&s, 2);
    uint64_t began_ms = s.now_ms;
    for (int i = 0; i < 1000; i++) {
        EXPECT_OK(solo_make_table_in(&s, "scratch"));
        drop(&s, "scratch");
    }
    EXPECT(member_checkpoint_totals(s.member).requested_count <=
           10 + ((s.now_ms - began_ms) / 60000));
    EXPECT_OK(solo_write(&s, 2));
    drop(&s, "t");
    uint64_t index = newest(&s)->index;
    EXPECT_UINT(newest(&s)->causes.items[0].index, index + 1);
    checkpoint_twice(&s);
    char cap[24];
    (void)snprintf(cap, sizeof cap, "%u", (unsigned)newest(&s)->size);
    EXPECT_OK(solo_set(&s, "ts.checkpoint.keep_size", cap));
    solo_run(&s, 1000);
    EXPECT_UINT(count_kept(&s), 1);
    EXPECT_UINT(newest(&s)->index, index);
    solo_close(&s);
}

/* Leaves one byte less than a small write needs. */
static void fill_disk(struct solo *s)
{
    fake_disk_set_capacity(s->disk, fake_disk_used(s->disk) + (UINT64_C(100) * LIMIT_MIB));
    solo_run(s, 3000);
    uint64_t needed = (member_disk_space_reserve(s->member) - (UINT64_C(4) * LIMIT_MIB)) / 2;
    fake_disk_set_capacity(s->disk, fake_disk_used(s->disk) + needed - 1);
}

TEST(member_kept, a_write_waits_for_their_space_instead_of_being_refused)
{
    struct solo s;
    struct solo_ask write;
    open_filled(&s, 2);
    drop(&s, "t");
    EXPECT_OK(solo_make_table(&s));
    checkpoint_twice(&s);
    fill_disk(&s);
    EXPECT_UINT(count_kept(&s), 1);
    s.hold[LANE_APPLY] = true;
    solo_run(&s, 2000);
    solo_ask_write(&s, 1, &write);
    EXPECT_UINT(s.member->kept_waiting.count, 1);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 1000);
    REQUIRE(write.answered);
    EXPECT_OK(write.reply.code);
    EXPECT_UINT(count_kept(&s), 0);
    solo_close(&s);
}

TEST(member_kept, a_drop_on_a_full_disk_frees_its_space)
{
    struct solo s;
    open_filled(&s, 2);
    checkpoint_twice(&s);
    fill_disk(&s);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk) + LIMIT_ROOM_MARGIN_SIZE);
    solo_run(&s, 2000);
    EXPECT_ERR(solo_write(&s, 2), ERR_NO_SPACE);
    drop(&s, "t");
    solo_run(&s, 2 * (uint64_t)MEMBER_DISK_FULL_CHECKPOINT_MS);
    EXPECT_UINT(count_kept(&s), 0);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_write(&s, 2));
    solo_close(&s);
}
