/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { ROWS_PER_STEP = 100000, STEPS = 3, PARTS = 5, SEGMENT_SIZE = 4 * LIMIT_MIB };

static void put_column(struct buf *body, const char *name, uint64_t first)
{
    size_t column = wire_begin(body, 7);
    wire_put_str(body, 1, name);
    size_t values = wire_begin(body, 2);
    for (uint64_t i = 0; i < ROWS_PER_STEP; i++) {
        buf_put_u64(body, first + i);
    }
    wire_end(body, values);
    wire_end(body, column);
}

/* Rows of t.kv at the times from 'time' on: more bytes than a request may have. */
static void make_transaction(struct buf *out, uint64_t time)
{
    for (int step = 0; step < STEPS; step++) {
        struct buf body = {0};
        wire_put_str(&body, 2, "t");
        wire_put_str(&body, 3, "kv");
        wire_put_item(&body, 4, bytes_str("key"));
        wire_put_item(&body, 5, bytes_str("\x0a\x01k"));
        put_column(&body, "ts", time);
        put_column(&body, "v", time);
        time += ROWS_PER_STEP;
        transaction_put_step(out, &(struct step){STEP_WRITE, buf_bytes(&body)});
        buf_deinit(&body);
    }
}

static void ask_large(struct solo *s, struct solo_ask *ask)
{
    struct buf body = {0};
    make_transaction(&body, 1000);
    solo_ask_command(s, &(struct command){.kind = COMMAND_TRANSACTION, .body = buf_bytes(&body)},
                     ask);
    buf_deinit(&body);
}

static void open_node(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = level, .segment_size = SEGMENT_SIZE});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
}

TEST(member_split, a_turn_copies_one_part_and_other_writes_pass_meanwhile)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        struct solo_ask large;
        struct solo_ask small;
        open_node(&s, level);
        ask_large(&s, &large);
        solo_ask_write(&s, 1, &small);
        for (size_t turn = 1; turn < PARTS; turn++) {
            (void)solo_turn(&s);
            EXPECT_UINT(s.member->proposer.splitter.count, turn);
            EXPECT_UINT(member_deadline_ms(s.member), s.now_ms + 1);
        }
        solo_run(&s, 500);
        REQUIRE(small.answered && large.answered);
        EXPECT_OK(large.reply.code);
        EXPECT_UINT(large.reply.result.rows, (uint64_t)STEPS * ROWS_PER_STEP);
        EXPECT_UINT(large.reply.index, small.reply.index + PARTS);
        solo_close(&s);
    }
}

TEST(member_split, the_parts_of_a_cancelled_request_are_not_used_for_the_next)
{
    struct solo s;
    struct solo_ask first;
    struct solo_ask second;
    open_node(&s, 2);
    ask_large(&s, &first);
    ask_large(&s, &second);
    (void)solo_turn(&s);
    (void)solo_turn(&s);
    member_cancel(s.member, &first.request);
    (void)solo_turn(&s);
    EXPECT_UINT(s.member->proposer.splitter.count, 1);
    solo_crash(&s, false);
    EXPECT(!first.answered);
    EXPECT(second.answered && second.reply.code == ERR_UNAVAILABLE);
    solo_start(&s);
    solo_run(&s, 1500);
    EXPECT_INT(solo_count(&s), 0);
    solo_close(&s);
}
