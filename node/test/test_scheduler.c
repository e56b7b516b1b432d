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
    EXPECT_UINT(s.running[1].key, 120);
    scheduler_set(&s, NULL, 0);
}

TEST(scheduler, a_job_that_catches_up_by_itself_misses_nothing)
{
    struct scheduler s = {0};
    set_jobs(&s, 2);
    s.jobs[0].due_ms = INT64_MAX;
    s.jobs[1].catches_up = true;
    EXPECT_INT(start(&s, 5030), 5030);
    EXPECT_INT(s.jobs[1].due_ms, 5100);
    scheduler_finish(&s, 110);
    EXPECT_INT(start(&s, 9000), 9000);
    EXPECT_UINT(s.missed_count, 0);
    scheduler_set(&s, NULL, 0);
}

TEST(scheduler, slow_databases_leave_a_slot_to_each_other_one)
{
    enum { COUNT = 3 * 12 };
    struct scheduler s = {0};
    struct scheduled_job *jobs = mem_array(COUNT, sizeof *jobs);
    for (size_t i = 0; i < COUNT; i++) {
        jobs[i] = (struct scheduled_job){.key = i, .lane_key = i / 3, .every_ms = 100};
    }
    scheduler_set(&s, jobs, COUNT);
    unsigned lanes = 0;
    for (size_t i = 0; i < COUNT && start(&s, 5000) != 0; i++) {
        lanes |= 1U << s.running[i].lane_key;
    }
    EXPECT_UINT(lanes, 0xfff);
    EXPECT_UINT(s.running_count, SCHEDULER_RUNNING_MAX);
    scheduler_set(&s, NULL, 0);
}

/* Two jobs record every ten seconds, at the seconds 0 and 7. The third has only alerts. */
static void set_recording_jobs(struct scheduler *s)
{
    static const struct scheduled_job jobs[] = {{.key = 10000, .every_ms = 10000, .records = true},
                                                {.key = 13000, .every_ms = 10000, .records = true},
                                                {.key = 20000, .every_ms = 10000}};
    scheduler_set(s, mem_dup(jobs, sizeof jobs), 3);
}

TEST(scheduler, after_an_outage_the_missed_times_run_in_order_before_any_alert)
{
    static const int64_t times_ms[] = {100000, 107000, 110000, 117000, 120000};
    struct scheduler s = {0};
    set_recording_jobs(&s);
    scheduler_wait(&s, 100000, 125000);
    EXPECT_INT(start(&s, 124999), 0);
    set_recording_jobs(&s);
    for (size_t i = 0; i < sizeof times_ms / sizeof times_ms[0]; i++) {
        EXPECT_INT(start(&s, 125000), times_ms[i]);
        EXPECT(scheduler_is_behind(&s, &s.jobs[2]));
        EXPECT_INT(scheduler_progress_ms(&s, 125000), times_ms[i]);
        EXPECT_INT(start(&s, 125000), 0);
        scheduler_finish(&s, s.running[0].key);
    }
    EXPECT_INT(start(&s, 125000), 125000);
    EXPECT(!scheduler_is_behind(&s, &s.jobs[2]));
    EXPECT_UINT(s.missed_count, 0);
    scheduler_set(&s, NULL, 0);
}

static struct scheduler_period claim(struct scheduler *s, int64_t now_ms)
{
    struct scheduler_period period = scheduler_claim_period(s, 100, start(s, now_ms));
    scheduler_finish(s, 100);
    return period;
}

TEST(scheduler, a_period_is_recorded_once_and_at_its_regular_time)
{
    struct scheduler s = {0};
    set_jobs(&s, 1);
    s.jobs[0].records = true;
    s.jobs[0].every_ms = 10000;
    EXPECT_INT(claim(&s, 15000).time_ms, 15000);
    EXPECT_INT(claim(&s, 33000).time_ms, 29900);
    s.jobs[0].due_ms = 0;
    struct scheduler_period period = claim(&s, 34000);
    EXPECT(period.is_recorded && !period.is_made_up);
    scheduler_wait(&s, 35000, 45000);
    EXPECT(!claim(&s, 45000).is_recorded);
    period = claim(&s, 45000);
    EXPECT(period.is_recorded && period.is_made_up);
    EXPECT_INT(period.time_ms, 39900);
    EXPECT(!claim(&s, 49900).is_recorded);
    scheduler_set(&s, NULL, 0);
}

TEST(scheduler, times_that_are_too_old_or_take_too_long_are_counted)
{
    const int64_t end_ms = 100000 + (2 * SCHEDULER_PAST_MS);
    struct scheduler s = {0};
    set_recording_jobs(&s);
    s.jobs[1].records = false;
    scheduler_wait(&s, 100000, end_ms);
    EXPECT_INT(start(&s, end_ms), end_ms - SCHEDULER_PAST_MS);
    EXPECT_UINT(s.missed_count, 360);
    scheduler_finish(&s, 10000);
    for (size_t i = 0; i < 3; i++) {
        EXPECT_INT(start(&s, end_ms + SCHEDULER_CATCH_UP_MS_MAX),
                   end_ms + SCHEDULER_CATCH_UP_MS_MAX);
        scheduler_finish(&s, s.running[0].key);
    }
    EXPECT_UINT(s.missed_count, 720 + 6 - 1);
    scheduler_set(&s, NULL, 0);
}

TEST(scheduler, a_hurried_lane_catches_up_only_until_its_deadline)
{
    struct scheduler s = {0};
    set_recording_jobs(&s);
    scheduler_wait(&s, 100000, 200000);
    scheduler_hurry(&s, 200500);
    EXPECT_INT(start(&s, 200499), 100000);
    EXPECT(scheduler_is_any_behind(&s));
    scheduler_finish(&s, 10000);
    EXPECT_INT(start(&s, 200500), 200500);
    EXPECT(!scheduler_is_any_behind(&s));
    scheduler_set(&s, NULL, 0);
}

TEST(scheduler, a_lane_that_cannot_gain_on_the_present_goes_on_after_one_pass)
{
    struct scheduler s = {0};
    int64_t now_ms = 111000;
    set_recording_jobs(&s);
    scheduler_wait(&s, 100000, now_ms);
    for (size_t i = 0; i < 3; i++, now_ms += 5000) {
        EXPECT(start(&s, now_ms) <= 110000);
        scheduler_finish(&s, s.running[0].key);
    }
    EXPECT_INT(start(&s, now_ms), now_ms);
    EXPECT(!scheduler_is_behind(&s, &s.jobs[2]));
    scheduler_set(&s, NULL, 0);
}
