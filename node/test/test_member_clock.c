/* SPDX-License-Identifier: Apache-2.0 */
/* A standalone node whose clock jumps. */
#include "node/member/commit/member_clock.h"

#include "node/test/solo_archive.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

#define DAY INT64_C(86400000)
#define YEAR (365 * DAY)
#define NOW (56 * YEAR)

enum { EXPIRY_MS = 6000 }; /* within which the node looks for expired rows */

static void set_clock(struct solo *s, int64_t ms)
{
    fake_disk_set_wall(s->disk, ms * 1000);
}

static void restart_at(struct solo *s, int64_t ms)
{
    solo_crash(s, true);
    set_clock(s, ms);
    solo_start(s);
    solo_run(s, EXPIRY_MS);
}

static bool is_held(struct solo *s)
{
    solo_run(s, EXPIRY_MS);
    return member_status(s->member).clock.held_ms != 0;
}

static enum err_code accept_clock(struct solo *s)
{
    return solo_propose(s, COMMAND_ACCEPT_CLOCK, bytes_str(""));
}

static int64_t commit_day(struct solo *s)
{
    return (int64_t)(tsdb_commit_time_us(member_tsdb(s->member)) / 1000) / DAY * DAY;
}

/* One row of now is in a part, and has a retention of a day. */
static void open_at(struct solo *s, unsigned level)
{
    test_context("level %u", level);
    solo_open(s, (struct solo_options){.wal_level = level});
    set_clock(s, NOW);
    EXPECT_OK(solo_make_table(s));
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_DATABASE, "t");
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_TABLE, "kv");
    size_t retention = wire_begin(&body, PB_ALTER_TABLE_REQUEST_RETENTION);
    wire_put_uint(&body, PB_RETENTION_MS, DAY);
    wire_end(&body, retention);
    EXPECT_OK(solo_propose(s, COMMAND_ALTER_TABLE, buf_bytes(&body)));
    buf_deinit(&body);
    EXPECT_OK(solo_write(s, NOW));
    solo_checkpoint(s);
}

TEST(member_clock, five_years_ahead_lose_nothing_while_running_or_at_a_start)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        open_at(&s, level);
        set_clock(&s, NOW + (5 * YEAR));
        EXPECT_OK(solo_write(&s, NOW + 1));
        EXPECT_UINT(s.reply.result.losses.of[WRITE_LOSS_EXPIRED_ROWS].count, 0);
        EXPECT(is_held(&s));
        restart_at(&s, NOW + (5 * YEAR));
        struct member_status status = member_status(s.member);
        EXPECT_CONTAINS(status.message, "the clock is 1825d ahead");
        EXPECT_INT(commit_day(&s), NOW);
        set_clock(&s, NOW);
        EXPECT(!is_held(&s));
        EXPECT_INT(solo_count(&s), 2);
        solo_close(&s);
    }
}

TEST(member_clock, z3_a_hold_of_less_than_a_week_outlasts_restarts_at_every_level)
{
    for (unsigned level = 0; level <= 3; level++) {
        struct solo s;
        open_at(&s, level);
        set_clock(&s, NOW + (2 * DAY));
        EXPECT(is_held(&s));
        restart_at(&s, NOW + (2 * DAY));
        solo_checkpoint(&s);
        restart_at(&s, NOW + (2 * DAY));
        EXPECT(is_held(&s));
        EXPECT_INT(solo_count(&s), 1);
        solo_close(&s);
    }
}

TEST(member_clock, after_a_long_downtime_rows_expire_once_the_clock_is_accepted)
{
    struct solo s;
    open_at(&s, 2);
    restart_at(&s, NOW + (8 * DAY));
    EXPECT_INT(solo_count(&s), 1);
    EXPECT_OK(accept_clock(&s));
    restart_at(&s, NOW + (8 * DAY));
    EXPECT(!is_held(&s));
    EXPECT_INT(solo_count(&s), 0);
    solo_close(&s);
}

TEST(member_clock, rows_of_a_held_clock_are_not_refused_as_future_ones)
{
    struct solo s;
    open_at(&s, 2);
    EXPECT_OK(solo_set(&s, "ts.future_rows.refuse", "on"));
    set_clock(&s, NOW + YEAR);
    EXPECT_OK(solo_write(&s, NOW + YEAR));
    EXPECT_ERR(solo_write(&s, NOW + (2 * YEAR)), ERR_INVALID);
    EXPECT(is_held(&s));
    EXPECT_INT(solo_count(&s), 2);
    solo_close(&s);
}

TEST(member_clock, z4_an_idle_month_is_no_downtime)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    set_clock(&s, NOW);
    solo_fill(&s, 1);
    for (int64_t day = 1; day <= 30; day++) {
        s.now_ms += DAY;
        set_clock(&s, NOW + (day * DAY));
        EXPECT(!is_held(&s));
    }
    restart_at(&s, NOW + (31 * DAY));
    EXPECT(!is_held(&s));
    solo_close(&s);
}

static void accept_wrong_clock(struct solo *s)
{
    set_clock(s, NOW + YEAR);
    EXPECT_OK(accept_clock(s));
    EXPECT(!is_held(s));
    set_clock(s, NOW + 1000);
    EXPECT(!is_held(s));
    EXPECT(member_status(s->member).clock.future_ms > YEAR - DAY);
}

TEST(member_clock, a_future_commit_time_falls_for_good)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        struct solo_ask asks[2];
        open_at(&s, level);
        accept_wrong_clock(&s);
        solo_ask_command(&s, &(struct command){.kind = COMMAND_ACCEPT_CLOCK}, &asks[0]);
        solo_ask_write(&s, NOW + 1, &asks[1]);
        member_flush(s.member, s.now_ms); /* before the first is applied */
        solo_run(&s, EXPIRY_MS);
        restart_at(&s, NOW + 1000);
        EXPECT_OK(solo_write(&s, NOW + 2));
        EXPECT_INT(commit_day(&s), NOW);
        EXPECT_UINT(member_status(s.member).clock.future_ms, 0);
        EXPECT_INT(solo_count(&s), 2);
        solo_close(&s);
    }
}

/* --- point-in-time restore --- */

static void open_archiving(struct solo *s)
{
    solo_open_archiving(s, 2);
    set_clock(s, NOW);
    EXPECT_OK(solo_write(s, 2));
    solo_checkpoint(s);
}

/* The times before the wrong clock, and LSNs, stay valid targets. */
static void expect_ambiguous(struct solo *s, int64_t time_ms, const char *why)
{
    struct err e;
    EXPECT_OK(solo_write(s, 3));
    const struct restore_target last = {RESTORE_TO_LSN, s->reply.index, NULL};
    solo_point(s, "end");
    solo_run(s, EXPIRY_MS);
    struct restore_target time = {RESTORE_TO_TIME, (uint64_t)time_ms * 1000, NULL};
    REQUIRE(solo_restored_rows(s, time, &e) == -1);
    EXPECT_CONTAINS(e.text, why);
    EXPECT_CONTAINS(e.text, "--target-lsn");
    EXPECT_INT(solo_restored_rows(s, last, &e), 3);
    time.number = (NOW - 1) * 1000;
    EXPECT_INT(solo_restored_rows(s, time, &e), 1);
    solo_close(s);
}

TEST(member_clock, a_restore_across_a_wrong_clock_asks_for_an_lsn)
{
    struct solo s;
    open_archiving(&s);
    accept_wrong_clock(&s);
    expect_ambiguous(&s, NOW + 2000, "in the future");

    open_archiving(&s);
    accept_wrong_clock(&s);
    solo_point(&s, "between");
    EXPECT_OK(accept_clock(&s));
    expect_ambiguous(&s, NOW + 2000, "has lowered");

    open_archiving(&s);
    restart_at(&s, NOW + YEAR);
    EXPECT_OK(accept_clock(&s));
    expect_ambiguous(&s, NOW + YEAR - 1, "not trusted");
}
