/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_parse.h"

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

enum { ROWS = 4 * MEMBER_APPLY_ENTRIES_MAX };

/* A node in recovery, with parse jobs that are submitted and have not begun. */
static void begin_redo(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_set(s, "ts.wal.checkpoint_interval", "1h"));
    for (int64_t i = 1; i <= ROWS; i++) {
        EXPECT_OK(solo_write(s, i));
    }
    solo_crash(s, false);
    s->options.hold_apply_when_open = true;
    s->hold[LANE_POOL] = true;
    solo_start(s);
    solo_run(s, 100);
    REQUIRE(s->member->apply.parser.jobs_out >= 2);
}

TEST(member_parse, redo_uses_what_the_pool_has_parsed)
{
    struct solo s;
    begin_redo(&s);
    s.hold[LANE_POOL] = false;
    solo_run(&s, 100);
    EXPECT_UINT(s.member->apply.parser.jobs_out, 0);
    EXPECT(s.member->apply.parser.first != NULL);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 100);
    EXPECT_INT(solo_count(&s), ROWS);
    EXPECT_UINT(s.member->apply.parser.entry_count, 0);
    solo_close(&s);
}

TEST(member_parse, redo_does_not_wait_for_a_busy_pool)
{
    struct solo s;
    begin_redo(&s);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 100);
    EXPECT(member_status(s.member).recovery.phase == RECOVERY_DONE);
    EXPECT_INT(solo_count(&s), ROWS);
    s.hold[LANE_POOL] = false;
    solo_run(&s, 100);
    EXPECT_UINT(s.member->apply.parser.jobs_out, 0);
    solo_close(&s);
}

/* Returns the job of the next batch, which has done its work and has not come back. */
static struct job *let_a_batch_wait(struct solo *s)
{
    struct job *job = job_queue_pop(&s->lanes[LANE_POOL]);
    REQUIRE((void *)job == (void *)s->member->apply.parser.first);
    job->work(job);
    s->hold[LANE_APPLY] = false;
    solo_run(s, 100);
    EXPECT(member_apply_is_busy(s->member));
    EXPECT(solo_count(s) < MEMBER_APPLY_ENTRIES_MAX);
    s->hold[LANE_POOL] = false;
    return job;
}

TEST(member_parse, a_batch_waits_for_a_job_that_has_begun)
{
    struct solo s;
    begin_redo(&s);
    struct job *job = let_a_batch_wait(&s);
    job->done(job);
    solo_run(&s, 100);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}

TEST(member_parse, a_node_can_stop_while_a_batch_waits)
{
    struct solo s;
    begin_redo(&s);
    struct job *job = let_a_batch_wait(&s);
    member_fail(s.member, "injected");
    job->done(job);
    solo_run(&s, 100);
    EXPECT(s.stopped);
    EXPECT_STR(s.reason, "injected");
    solo_close(&s);
}
