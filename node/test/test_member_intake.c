/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_intake.h"

#include <stdio.h>

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { SERIES = 300 };

/* With t.kv, and a pool that stands still. */
static void begin(struct solo *s, unsigned wal_level)
{
    solo_open(s, (struct solo_options){.wal_level = wal_level, .segment_size = 4 * LIMIT_MIB});
    EXPECT_OK(solo_make_table(s));
    s->hold[LANE_POOL] = true;
}

/* A row for each of many series. */
static struct buf large_write(const char *table, int64_t time)
{
    struct buf body = {0};
    wire_put_str(&body, 2, "t");
    wire_put_str(&body, 3, table);
    wire_put_item(&body, 4, bytes_str("key"));
    for (size_t i = 0; i < SERIES; i++) {
        char key[32];
        (void)snprintf(key, sizeof key, "series-%010zu", i);
        size_t series = wire_begin(&body, 5);
        wire_put_item(&body, 1, bytes_str(key));
        wire_end(&body, series);
    }
    size_t series_of_row = wire_begin(&body, 6);
    for (size_t i = 0; i < SERIES; i++) {
        buf_put_varint(&body, i);
    }
    wire_end(&body, series_of_row);
    for (size_t c = 0; c < 2; c++) {
        size_t column = wire_begin(&body, 7);
        wire_put_str(&body, 1, c == 0 ? "ts" : "v");
        size_t values = wire_begin(&body, 2);
        for (size_t i = 0; i < SERIES; i++) {
            buf_put_u64(&body, (uint64_t)time);
        }
        wire_end(&body, values);
        wire_end(&body, column);
    }
    return body;
}

static void ask_large(struct solo *s, const char *table, int64_t time, struct solo_ask *ask)
{
    struct buf body = large_write(table, time);
    solo_ask_command(s, &(struct command){.kind = COMMAND_WRITE, .body = buf_bytes(&body)}, ask);
    memset(body.data, 0xee, body.size); /* the member only borrows it for the call */
    buf_deinit(&body);
}

static void run_now(struct solo *s)
{
    for (int turn = 0; turn < 1000 && solo_turn(s); turn++) {
    }
}

static void end(struct solo *s, long rows)
{
    s->hold[LANE_POOL] = false;
    solo_run(s, 100);
    EXPECT_INT(solo_count(s), rows);
    EXPECT_UINT(s->member->proposer.intake.job_count, 0);
    EXPECT_UINT(s->member->proposer.intake.job_size, 0);
    solo_close(s);
}

TEST(member_intake, later_commands_wait_behind_a_large_write)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        struct solo_ask asks[3];
        begin(&s, level);
        ask_large(&s, "kv", 1, &asks[0]);
        solo_ask_set(&s, "ts.dedup.rule", "merge", &asks[1]);
        solo_ask_write(&s, 2, &asks[2]);
        run_now(&s);
        EXPECT(!asks[0].answered && !asks[1].answered && !asks[2].answered);
        s.hold[LANE_POOL] = false;
        run_now(&s);
        for (size_t i = 0; i < 3; i++) {
            REQUIRE(asks[i].answered);
            EXPECT_OK(asks[i].reply.code);
            EXPECT(i == 0 || asks[i].reply.index > asks[i - 1].reply.index);
        }
        end(&s, SERIES + 1);
    }
}

static void expect_ok(struct member_request *r, const struct member_reply *reply)
{
    (void)r;
    EXPECT_OK(reply->code);
}

TEST(member_intake, a_job_takes_the_buffer_of_a_write)
{
    struct solo s;
    struct member_request request = {.done = expect_ok};
    begin(&s, 2);
    struct buf body = large_write("kv", 1);
    const struct command command = {.kind = COMMAND_WRITE, .body = buf_bytes(&body)};
    member_propose_taking(s.member, &command, &body, &request);
    EXPECT(body.data == NULL);
    EXPECT_UINT(s.member->proposer.intake.job_size, command.body.size);
    end(&s, SERIES);
}

TEST(member_intake, a_small_write_needs_no_pool)
{
    struct solo s;
    struct solo_ask ask;
    begin(&s, 2);
    solo_ask_write(&s, 1, &ask);
    run_now(&s);
    EXPECT(ask.answered);
    end(&s, 1);
}

TEST(member_intake, a_job_that_ends_early_does_not_overtake)
{
    struct solo s;
    struct solo_ask asks[2];
    begin(&s, 2);
    ask_large(&s, "kv", 1, &asks[0]);
    ask_large(&s, "kv", 2, &asks[1]);
    struct job *first = job_queue_pop(&s.lanes[LANE_POOL]);
    REQUIRE(first != NULL);
    first->work(first);
    s.hold[LANE_POOL] = false;
    solo_run(&s, 10 * (uint64_t)MEMBER_INTAKE_WAIT_MS);
    EXPECT(!asks[0].answered && !asks[1].answered);
    first->done(first);
    end(&s, 2L * SERIES);
    EXPECT(asks[0].answered && asks[1].answered);
}

TEST(member_intake, writes_go_on_while_the_pool_is_busy)
{
    struct solo s;
    struct solo_ask ask;
    begin(&s, 2);
    ask_large(&s, "kv", 1, &ask);
    EXPECT(member_deadline_ms(s.member) <= s.now_ms + MEMBER_INTAKE_WAIT_MS);
    solo_run(&s, 10 * (uint64_t)MEMBER_INTAKE_WAIT_MS);
    REQUIRE(ask.answered);
    EXPECT_OK(ask.reply.code);
    end(&s, SERIES);
}

TEST(member_intake, an_invalid_write_is_refused_with_its_reason)
{
    struct solo s;
    struct solo_ask ask;
    begin(&s, 2);
    ask_large(&s, "missing", 1, &ask);
    end(&s, 0);
    REQUIRE(ask.answered);
    EXPECT_ERR(ask.reply.code, ERR_NOT_FOUND);
    EXPECT(strstr(ask.text, "missing") != NULL);
}

TEST(member_intake, a_cancelled_write_has_no_effect)
{
    struct solo s;
    struct solo_ask asks[2];
    begin(&s, 2);
    ask_large(&s, "kv", 1, &asks[0]);
    ask_large(&s, "kv", 2, &asks[1]);
    member_cancel(s.member, &asks[0].request);
    end(&s, SERIES);
    EXPECT(!asks[0].answered && asks[1].answered);
}

TEST(member_intake, a_full_queue_refuses_nothing)
{
    enum { COUNT = MEMBER_INTAKE_JOBS_MAX + 2 };
    static struct solo_ask asks[COUNT];
    struct solo s;
    begin(&s, 2);
    for (int i = 0; i < COUNT; i++) {
        ask_large(&s, "kv", i, &asks[i]);
    }
    EXPECT_UINT(s.member->proposer.intake.job_count, MEMBER_INTAKE_JOBS_MAX);
    end(&s, (long)COUNT * SERIES);
}

TEST(member_intake, a_node_can_stop_while_a_write_waits)
{
    struct solo s;
    struct solo_ask ask;
    begin(&s, 2);
    ask_large(&s, "kv", 1, &ask);
    member_fail(s.member, "injected");
    REQUIRE(ask.answered);
    EXPECT_ERR(ask.reply.code, ERR_UNAVAILABLE);
    s.hold[LANE_POOL] = false;
    solo_run(&s, 100);
    EXPECT(s.stopped);
    solo_close(&s);
}
