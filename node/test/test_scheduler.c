/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"
#include "node/alerts/scheduler.h"
#include "testkit/test.h"

static void set_jobs(struct scheduler *s, size_t count)
{
    static const struct scheduled_job jobs[] = {{.key = 100, .every_ms = 100},
                                                {.key = 110, .every_ms = 100},
                                                {.key = 120, .every_ms = 100}};
    scheduler_set(s, mem_dup(jobs, sizeof jobs), count);
}

/* Returns the time of the run, or 0 if none starts. */
static int64_t start(struct scheduler *s, int64_t now_ms)
{
    int64_t time_ms = 0;
    return scheduler_start(s, now_ms, &time_ms) != NULL ? time_ms : 0;
}

TEST(scheduler, a_job_keeps_its_times_and_skips_the_runs_that_it_misses)
{
    struct scheduler s = {0};
    set_jobs(&s, 1);
    EXPECT_INT(start(&s, 5030), 5030);
    scheduler_finish(&s, 100);
    set_jobs(&s, 1);
    EXPECT_INT(start(&s, 5099), 0);
    EXPECT_INT(start(&s, 5107), 5100);
    EXPECT_INT(start(&s, 5450), 0);
    scheduler_finish(&s, 100);
    EXPECT_INT(start(&s, 5450), 5450);
    EXPECT_UINT(s.missed_count, 2);
    scheduler_set(&s, NULL, 0);
}

TEST(scheduler, two_jobs_run_at_once_and_the_third_comes_next)
{
    struct scheduler s = {0};
    set_jobs(&s, 3);
    for (size_t i = 0; i < 3; i++) {
        EXPECT_INT(start(&s, 5000), i < 2 ? 5000 : 0);
    }
    scheduler_finish(&s, 100);
    EXPECT_INT(start(&s, 6000), 6000);
    EXPECT_UINT(s.running[1], 120);
    scheduler_set(&s, NULL, 0);
}

TEST(scheduler, jobs_that_catch_up_take_turns_and_miss_nothing)
{
    struct scheduler s = {0};
    set_jobs(&s, 3);
    s.jobs[0].catches_up = s.jobs[1].catches_up = true;
    EXPECT_INT(start(&s, 5030), 5030);
    EXPECT_INT(start(&s, 5030), 5030);
    scheduler_finish(&s, 120);
    EXPECT_INT(start(&s, 5030), 0);
    scheduler_finish(&s, 100);
    EXPECT_INT(start(&s, 5040), 5040);
    EXPECT_INT(s.jobs[1].due_ms, 5100);
    scheduler_finish(&s, 110);
    s.jobs[2].due_ms = INT64_MAX;
    EXPECT_INT(start(&s, 9000), 9000);
    EXPECT_UINT(s.missed_count, 0);
    scheduler_set(&s, NULL, 0);
}
