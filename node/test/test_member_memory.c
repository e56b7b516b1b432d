/* SPDX-License-Identifier: Apache-2.0 */
#include "base/memory_pool.h"
#include "node/member/member.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

enum { ROWS_MAX = 200000, WAIT_MS = 10000 };

/* Writes until memory is full and the next one waits; no checkpoint is written. The
 * number of rows that are there. */
static int64_t fill_memory(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_set(s, "ts.mem_segment_size.max_limit", "1MiB"));
    EXPECT_OK(solo_set(s, "ts.wal.checkpoint_interval", "1h"));
    EXPECT_STR(member_status(s->member).message, "");
    s->hold[LANE_POOL] = true; /* the checkpoint that is asked for at half is not written */
    int64_t rows = 0;
    while (rows < ROWS_MAX && solo_write_rows(s, rows, SOLO_ROWS_MAX) == ERR_OK) {
        rows += SOLO_ROWS_MAX;
    }
    EXPECT(!s->answered);
    return rows;
}

/* An operator who sees that writes stand still must find out why, and what helps. */
TEST(member_memory, the_status_says_what_writes_wait_for_until_the_checkpoint_is_there)
{
    struct solo s;
    int64_t rows = fill_memory(&s);
    s.now_ms += 3000;
    solo_run(&s, 100);
    EXPECT_CONTAINS(member_status(s.member).message, "writes wait while");
    EXPECT_CONTAINS(
        member_status(s.member).message,
        "ts.mem_segment_size.max_limit is 1048576: a checkpoint has been running for 3 s");
    EXPECT(member_status(s.member).healthy); /* it serves reads */
    s.hold[LANE_POOL] = false;
    solo_run(&s, 1000);
    EXPECT_STR(member_status(s.member).message, "");
    EXPECT_OK(solo_write(&s, rows));
    EXPECT_INT(solo_count(&s), rows + 1);
    solo_close(&s);
}

/* One write of several, and the place in which it was answered. */
struct turn {
    struct solo_ask ask; /* first: it leads back to us */
    unsigned *answers;
    unsigned place;
    enum err_code code;
};

static void on_turn(struct member_request *r, const struct member_reply *reply)
{
    struct turn *t = (struct turn *)r;
    t->place = ++*t->answers;
    t->code = reply->code;
}

/* Else one that came early can lose to those that come later, for ever. */
TEST(member_memory, writes_that_wait_are_made_in_the_order_in_which_they_came)
{
    enum { COUNT = 5, CANCELLED = 2 };
    struct solo s;
    struct turn turns[COUNT];
    unsigned answers = 0;
    int64_t rows = fill_memory(&s);
    for (unsigned i = 0; i < COUNT; i++) {
        turns[i] = (struct turn){.answers = &answers};
        solo_ask_write(&s, rows + i, &turns[i].ask);
        turns[i].ask.request.done = on_turn;
        solo_run(&s, 1000);
    }
    EXPECT_UINT(answers, 0);
    member_cancel(s.member, &turns[CANCELLED].ask.request);
    s.hold[LANE_POOL] = false;
    solo_run(&s, 0);
    EXPECT_UINT(answers, COUNT - 1);
    for (unsigned i = 0; i < COUNT; i++) {
        EXPECT_OK(turns[i].code);
        EXPECT_UINT(turns[i].place, i < CANCELLED ? i + 1 : i > CANCELLED ? i : 0);
    }
    EXPECT_INT(solo_count(&s), rows + COUNT - 1);
    solo_close(&s);
}

TEST(member_memory, a_write_does_not_wait_for_ever_and_is_told_what_helps)
{
    struct solo s;
    struct solo_ask first;
    struct solo_ask second;
    int64_t rows = fill_memory(&s);
    solo_ask_write(&s, rows, &first);
    solo_run(&s, WAIT_MS / 2);
    solo_ask_write(&s, rows, &second);
    solo_run(&s, WAIT_MS / 2 - 100);
    EXPECT(!first.answered);
    solo_run(&s, 200);
    EXPECT(first.answered);
    EXPECT_ERR(first.reply.code, ERR_FULL);
    EXPECT_CONTAINS(first.text, "bytes of rows wait in memory for a checkpoint, at most 1048576");
    EXPECT_CONTAINS(first.text, "raise ts.mem_segment_size.max_limit");
    EXPECT(!second.answered);
    EXPECT_OK(solo_set(&s, "ts.mem_segment_size.max_limit", "2MiB")); /* as the text says */
    solo_run(&s, 100);
    EXPECT(second.answered);
    EXPECT_OK(second.reply.code);
    solo_close(&s);
}

/* As a node with 32 MiB reports it: writes stall at 10.7 MiB, and one write may take 19.2 MiB. */
enum { SMALL_BUDGET = 16 * LIMIT_MIB };

static void open_for_large_writes(struct solo *s, uint64_t series_budget)
{
    solo_open(s, (struct solo_options){.wal_level = 2, .segment_size = (uint64_t)8 * LIMIT_MIB});
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_set(s, "ts.wal.checkpoint_interval", "1h"));
    s->member->options.series_budget = series_budget;
    solo_run(s, 100);
}

TEST(member_memory, a_write_that_can_never_fit_is_refused_and_not_logged)
{
    struct solo s;
    open_for_large_writes(&s, SMALL_BUDGET);
    uint64_t index = member_status(s.member).applied_index;
    EXPECT_ERR(solo_write_series(&s, 1, 70000), ERR_RANGE);
    EXPECT_CONTAINS(s.text, "has room for 19 MiB");
    EXPECT_UINT(member_status(s.member).applied_index, index);
    EXPECT_OK(solo_write(&s, 1));
    solo_close(&s);
}

/* The first write is too small to start a checkpoint by itself. */
TEST(member_memory, a_write_that_fits_only_alone_gets_a_checkpoint_first)
{
    struct solo s;
    open_for_large_writes(&s, SMALL_BUDGET);
    EXPECT_OK(solo_write_series(&s, 1, 12000));
    solo_run(&s, 100);
    uint64_t before = member_status(s.member).applied_index;
    EXPECT(member_control(s.member)->checkpoint_index < before);
    EXPECT_OK(solo_write_series(&s, 2, 57000));
    EXPECT(s.reply.result.index > before + 1); /* behind the entry of the checkpoint */
    solo_close(&s);
}

/* The limit drops after the write was admitted, as if a leader with more memory had done that. */
TEST(member_memory, above_its_share_a_node_finishes_the_checkpoint_before_it_applies_rows)
{
    struct solo s;
    struct solo_ask ask;
    open_for_large_writes(&s, 0);
    EXPECT_OK(solo_write_series(&s, 1, 50000));
    s.hold[LANE_POOL] = true;
    member_checkpoint_propose(s.member);
    solo_run(&s, 100);
    EXPECT(member_checkpoint_is_running(s.member));
    solo_ask_write(&s, 2, &ask);
    s.member->options.series_budget = SMALL_BUDGET;
    solo_run(&s, 1000);
    EXPECT(!ask.answered);
    EXPECT_UINT(member_apply_queued(s.member), 1);
    s.hold[LANE_POOL] = false;
    solo_run(&s, 1000);
    EXPECT(ask.answered);
    EXPECT_OK(ask.reply.code);
    solo_close(&s);
}

/* A turn has its tick before it applies. */
TEST(member_memory, a_checkpoint_is_proposed_without_a_tick_when_half_is_used)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.mem_segment_size.max_limit", "1MiB"));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    uint64_t before = s.member->schedule.index_proposed;
    for (int64_t time = 0; tsdb_memory_size(s.member->db) <= LIMIT_MIB / 2; time++) {
        struct solo_ask ask;
        solo_ask_write(&s, time, &ask);
        while (!ask.answered) {
            REQUIRE(solo_turn(&s));
        }
    }
    EXPECT(s.member->schedule.index_proposed > before);
    solo_close(&s);
}

/* Adds a view that keeps some rows which a checkpoint has stored. */
static struct tsdb_view *keep_rows(struct solo *s)
{
    for (int64_t time = 0; tsdb_memory_size(s->member->db) < 4 * LIMIT_MIB; time += SOLO_ROWS_MAX) {
        if (solo_write_rows(s, time, SOLO_ROWS_MAX) != ERR_OK) {
            break;
        }
    }
    struct tsdb_view *view = tsdb_view_pin(s->member->db);
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
    EXPECT_OK(solo_write(s, 0));
    return view;
}

TEST(member_memory, rows_that_views_keep_count_while_the_pool_is_overdrawn)
{
    enum { VIEWS_MAX = 32, NODE_SIZE = 4 * SMALL_BUDGET };
    struct solo s;
    struct tsdb_view *views[VIEWS_MAX];
    size_t count = 0;
    open_for_large_writes(&s, NODE_SIZE / 2);
    const struct member *m = s.member;
    while (tsdb_retained_size(m->db) <= NODE_SIZE / 5 * 2) {
        memory_pool_set_budget(1);
        EXPECT(!member_views_are_large(m));
        memory_pool_set_budget(0);
        REQUIRE(count < VIEWS_MAX);
        views[count++] = keep_rows(&s);
    }
    EXPECT_UINT(member_memory_reserve(m) + tsdb_memory_size(m->db), member_memory_limit(m) / 8);
    EXPECT(!member_views_are_large(m));
    memory_pool_set_budget(1);
    EXPECT(member_views_are_large(m));
    EXPECT_OK(solo_write(&s, 0));
    memory_pool_set_budget(0);
    while (count > 0) {
        tsdb_view_unpin(views[--count]);
    }
    EXPECT_OK(solo_write(&s, 0));
    EXPECT_UINT(member_memory_reserve(m) + tsdb_memory_size(m->db), member_memory_limit(m) / 2);
    solo_close(&s);
}

TEST(member_memory, an_overdrawn_pool_stalls_writes_above_half_of_the_limit)
{
    struct solo s;
    open_for_large_writes(&s, 2 * SMALL_BUDGET);
    s.hold[LANE_POOL] = true;
    memory_pool_set_budget(1);
    EXPECT(!member_memory_holds(s.member));
    EXPECT_UINT(member_memory_reserve(s.member) + tsdb_memory_size(s.member->db),
                member_memory_limit(s.member) / 2);
    memory_pool_set_budget(0);
    for (int64_t time = 0; member_memory_reserve(s.member) > 0; time += SOLO_ROWS_MAX) {
        REQUIRE_OK(solo_write_rows(&s, time, SOLO_ROWS_MAX));
    }
    EXPECT(!member_memory_holds(s.member));
    memory_pool_set_budget(1);
    EXPECT(member_memory_holds(s.member));
    s.hold[LANE_POOL] = false;
    solo_run(&s, 1000);
    EXPECT(!member_memory_holds(s.member));
    memory_pool_set_budget(0);
    solo_close(&s);
}
