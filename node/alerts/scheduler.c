/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the due times of periodic jobs, and picks the next one to run. */
#include "node/alerts/scheduler.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"

enum { PUNCTUAL_MS = 1000 }; /* a run with less delay stands for its due time */

static int compare(const void *first, const void *second)
{
    const struct scheduled_job *a = first;
    const struct scheduled_job *b = second;
    return (a->key > b->key) - (a->key < b->key);
}

struct scheduled_job *scheduler_find(const struct scheduler *s, uint64_t key)
{
    const struct scheduled_job wanted = {.key = key};
    return s->count == 0 ? NULL : bsearch(&wanted, s->jobs, s->count, sizeof wanted, compare);
}

static void set_lanes(struct scheduler *s, struct scheduled_job *jobs, size_t count)
{
    struct scheduler_lane *lanes = NULL;
    size_t lane_count = 0;
    size_t capacity = 0;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || jobs[i].lane_key != jobs[i - 1].lane_key) {
            size_t old = 0;
            while (old < s->lane_count && s->lanes[old].key != jobs[i].lane_key) {
                old++;
            }
            lanes = mem_grow(lanes, &capacity, lane_count + 1, sizeof *lanes);
            lanes[lane_count++] = old < s->lane_count
                                      ? s->lanes[old]
                                      : (struct scheduler_lane){.key = jobs[i].lane_key};
        }
        jobs[i].lane = lane_count - 1;
    }
    mem_free(s->lanes);
    s->lanes = lanes;
    s->lane_count = lane_count;
}

void scheduler_set(struct scheduler *s, struct scheduled_job *jobs, size_t count)
{
    set_lanes(s, jobs, count);
    for (size_t i = 0; i < count; i++) {
        const struct scheduled_job *old = scheduler_find(s, jobs[i].key);
        CHECK(jobs[i].every_ms > 0);
        jobs[i].owed_ms = old != NULL && jobs[i].records ? old->owed_ms : 0;
        if (old != NULL && old->every_ms == jobs[i].every_ms) {
            jobs[i].due_ms = old->due_ms;
            jobs[i].recorded_ms = old->recorded_ms;
            jobs[i].made_up_ms = old->made_up_ms;
            jobs[i].missed_count = old->missed_count;
        }
    }
    if (count > 1) {
        qsort(jobs, count, sizeof *jobs, compare);
    }
    mem_free(s->jobs);
    s->jobs = jobs;
    s->count = count;
}

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Returns the first of the job's times that is later than 'time_ms'. */
static int64_t time_after(const struct scheduled_job *job, int64_t time_ms)
{
    int64_t shift_ms = job->catches_up ? 0 : (int64_t)(job->key % (uint64_t)job->every_ms);
    return time_ms + job->every_ms - ((time_ms + shift_ms) % job->every_ms);
}

static void count_missed(struct scheduler *s, struct scheduled_job *job, int64_t count)
{
    CHECK(count >= 0);
    job->missed_count += (uint64_t)count;
    s->missed_count += (uint64_t)count;
}

/* --- slots --- */

static size_t find_running(const struct scheduler *s, uint64_t key)
{
    size_t i = 0;
    while (i < s->running_count && s->running[i].key != key) {
        i++;
    }
    return i;
}

static size_t count_running(const struct scheduler *s, uint64_t lane_key, bool only_periodic)
{
    size_t count = 0;
    for (size_t i = 0; i < s->running_count; i++) {
        const struct scheduler_slot *slot = &s->running[i];
        count += slot->lane_key == lane_key && !(only_periodic && slot->catches_up) ? 1 : 0;
    }
    return count;
}

static bool has_slot(const struct scheduler *s, const struct scheduled_job *job)
{
    size_t own_max = s->running_count < SCHEDULER_RUNNING_MAX / 2 ? SCHEDULER_LANE_RUNNING_MAX : 1;
    return count_running(s, job->lane_key, false) < own_max &&
           find_running(s, job->key) == s->running_count;
}

static const struct scheduled_job *occupy(struct scheduler *s, const struct scheduled_job *job,
                                          int64_t time_ms)
{
    CHECK(s->running_count < SCHEDULER_RUNNING_MAX);
    CHECK(find_running(s, job->key) == s->running_count);
    s->running[s->running_count++] =
        (struct scheduler_slot){job->key, job->lane_key, time_ms, job->records, job->catches_up};
    return job;
}

void scheduler_finish(struct scheduler *s, uint64_t key)
{
    size_t i = find_running(s, key);
    CHECK(i < s->running_count);
    s->running[i] = s->running[--s->running_count];
}

/* --- outages --- */

void scheduler_wait(struct scheduler *s, int64_t since_ms, int64_t resume_ms)
{
    CHECK(resume_ms > 0);
    for (size_t i = 0; i < s->lane_count; i++) {
        struct scheduler_lane *lane = &s->lanes[i];
        lane->since_ms = lane->resume_ms != 0 ? least(lane->since_ms, since_ms) : since_ms;
        lane->resume_ms = resume_ms;
        lane->deadline_ms = 0;
    }
    for (size_t i = 0; i < s->count; i++) {
        struct scheduled_job *job = &s->jobs[i];
        int64_t next_ms = job->owed_ms != 0 ? job->owed_ms : job->due_ms;
        int64_t first_ms = time_after(job, since_ms - 1);
        if (job->records) {
            job->owed_ms = next_ms != 0 ? least(next_ms, first_ms) : first_ms;
        }
    }
}

void scheduler_hurry(struct scheduler *s, int64_t deadline_ms)
{
    for (size_t i = 0; i < s->lane_count; i++) {
        s->lanes[i].deadline_ms = s->lanes[i].goal_ms = deadline_ms;
    }
}

bool scheduler_is_any_behind(const struct scheduler *s)
{
    for (size_t i = 0; i < s->lane_count; i++) {
        if (s->lanes[i].resume_ms != 0) {
            return true;
        }
    }
    return false;
}

bool scheduler_is_behind(const struct scheduler *s, const struct scheduled_job *job)
{
    return s->lanes[job->lane].resume_ms != 0;
}

/* Returns the job of a lane that owes the earliest time, or NULL if the lane is up to date. */
static struct scheduled_job *find_owing(struct scheduler *s, size_t lane, int64_t now_ms)
{
    struct scheduled_job *first = NULL;
    for (size_t i = 0; i < s->count; i++) {
        struct scheduled_job *job = &s->jobs[i];
        if (job->lane != lane || job->owed_ms == 0) {
            continue;
        }
        int64_t from_ms =
            least(now_ms - SCHEDULER_PAST_MS, now_ms - (SCHEDULER_PAST_RUNS * job->every_ms));
        int64_t skipped = job->owed_ms < from_ms ? (from_ms - job->owed_ms) / job->every_ms : 0;
        count_missed(s, job, skipped);
        job->owed_ms += skipped * job->every_ms;
        if (job->owed_ms <= now_ms - PUNCTUAL_MS &&
            (first == NULL || job->owed_ms < first->owed_ms)) {
            first = job;
        }
    }
    return first;
}

/* A job that still owes times counts them as missed at its next run. */
static void resume(struct scheduler *s, size_t lane, int64_t now_ms)
{
    for (size_t i = 0; i < s->count; i++) {
        struct scheduled_job *job = &s->jobs[i];
        if (job->lane == lane) {
            job->due_ms = job->owed_ms <= now_ms ? job->owed_ms : 0;
            job->recorded_ms = job->owed_ms;
            job->owed_ms = 0;
        }
    }
    s->lanes[lane] = (struct scheduler_lane){.key = s->lanes[lane].key};
}

/* New times fall due while a lane catches up. It takes another pass over those only if the last
 * pass has halved its lag, because its alerts wait meanwhile. */
static bool goes_on(struct scheduler_lane *lane, int64_t owed_ms, int64_t now_ms)
{
    if (lane->deadline_ms == 0) {
        lane->deadline_ms = now_ms + SCHEDULER_CATCH_UP_MS_MAX;
    } else if (owed_ms <= lane->goal_ms) {
        return now_ms < lane->deadline_ms;
    } else if (now_ms - owed_ms > lane->lag_ms / 2) {
        return false;
    }
    lane->goal_ms = now_ms;
    lane->lag_ms = now_ms - owed_ms;
    return now_ms < lane->deadline_ms;
}

/* Missed times run one after another, because a job may read what another has recorded. */
static const struct scheduled_job *catch_up(struct scheduler *s, int64_t now_ms, int64_t *time_ms)
{
    for (size_t i = 0; i < s->lane_count; i++) {
        struct scheduler_lane *lane = &s->lanes[i];
        if (lane->resume_ms == 0 || now_ms < lane->resume_ms ||
            count_running(s, lane->key, true) > 0) {
            continue;
        }
        struct scheduled_job *job = find_owing(s, i, now_ms);
        if (job != NULL && goes_on(lane, job->owed_ms, now_ms)) {
            *time_ms = job->owed_ms;
            job->owed_ms = time_after(job, job->owed_ms);
            return occupy(s, job, *time_ms);
        }
        resume(s, i, now_ms);
    }
    return NULL;
}

int64_t scheduler_progress_ms(const struct scheduler *s, int64_t now_ms)
{
    int64_t progress_ms = now_ms;
    for (size_t i = 0; i < s->count; i++) {
        const struct scheduled_job *job = &s->jobs[i];
        const struct scheduler_lane *lane = &s->lanes[job->lane];
        int64_t next_ms = job->owed_ms != 0 ? job->owed_ms : job->due_ms;
        progress_ms = job->records && next_ms != 0 ? least(progress_ms, next_ms) : progress_ms;
        progress_ms = now_ms < lane->resume_ms ? least(progress_ms, lane->since_ms) : progress_ms;
    }
    for (size_t i = 0; i < s->running_count; i++) {
        const struct scheduler_slot *slot = &s->running[i];
        progress_ms = slot->records ? least(progress_ms, slot->time_ms) : progress_ms;
    }
    return progress_ms;
}

/* --- runs --- */

const struct scheduled_job *scheduler_start(struct scheduler *s, int64_t now_ms, int64_t *time_ms)
{
    if (s->running_count == SCHEDULER_RUNNING_MAX) {
        return NULL;
    }
    const struct scheduled_job *owing = catch_up(s, now_ms, time_ms);
    if (owing != NULL) {
        return owing;
    }
    struct scheduled_job *next = NULL;
    for (size_t i = 0; i < s->count; i++) {
        struct scheduled_job *job = &s->jobs[i];
        if (job->due_ms <= now_ms && (next == NULL || job->due_ms < next->due_ms) &&
            !scheduler_is_behind(s, job) && has_slot(s, job)) {
            next = job;
        }
    }
    if (next == NULL) {
        return NULL;
    }
    int64_t late_ms = now_ms - next->due_ms;
    int64_t missed = next->due_ms != 0 && !next->catches_up ? late_ms / next->every_ms : 0;
    *time_ms = late_ms < PUNCTUAL_MS && missed == 0 ? next->due_ms : now_ms;
    next->due_ms = time_after(next, now_ms);
    count_missed(s, next, missed);
    return occupy(s, next, *time_ms);
}

struct scheduler_period scheduler_claim_period(struct scheduler *s, uint64_t key, int64_t time_ms)
{
    struct scheduled_job *job = scheduler_find(s, key);
    struct scheduler_period period = {.time_ms = time_ms};
    if (scheduler_is_behind(s, job)) {
        job->made_up_ms = time_ms;
        return period;
    }
    period.is_first = job->recorded_ms == 0;
    if (job->records && time_ms < job->recorded_ms) {
        period.time_ms = job->recorded_ms - job->every_ms;
        period.is_recorded = true;
        period.is_made_up = job->made_up_ms == period.time_ms;
    } else if (job->records && job->recorded_ms != 0) {
        /* A delayed run keeps the regular time, because the next leader may record that again. */
        period.time_ms -= (time_ms - job->recorded_ms) % job->every_ms;
    }
    job->recorded_ms = job->records ? job->due_ms : 0;
    job->made_up_ms = 0;
    return period;
}

static void shift(int64_t *time_ms, int64_t jump_ms)
{
    *time_ms += *time_ms != 0 ? jump_ms : 0;
}

void scheduler_shift(struct scheduler *s, int64_t jump_ms)
{
    for (size_t i = 0; i < s->count; i++) {
        shift(&s->jobs[i].due_ms, jump_ms);
        shift(&s->jobs[i].owed_ms, jump_ms);
        shift(&s->jobs[i].recorded_ms, jump_ms);
        s->jobs[i].made_up_ms = 0;
    }
    for (size_t i = 0; i < s->lane_count; i++) {
        shift(&s->lanes[i].resume_ms, jump_ms);
        shift(&s->lanes[i].since_ms, jump_ms);
        shift(&s->lanes[i].deadline_ms, jump_ms);
        shift(&s->lanes[i].goal_ms, jump_ms);
    }
    for (size_t i = 0; i < s->running_count; i++) {
        shift(&s->running[i].time_ms, jump_ms);
    }
}
