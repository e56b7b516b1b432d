/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when periodic jobs run. It does no I/O, and belongs to one thread.
 *
 * A job runs once when it is added, and then at the multiples of its interval, shifted by its key.
 * So jobs are spread over time, and every node chooses the same times. A job never runs beside
 * itself. Runs that it misses are skipped and counted.
 *
 * The jobs of one database form a lane, which has slots of its own. After an outage, a lane waits.
 * It then repeats the missed times of the jobs that record, in the order of those times:
 *
 *   RUNNING ── scheduler_wait() ──► WAITING ── resume_ms ──► CATCHING UP ──► RUNNING */
#ifndef TIDEMARK_NODE_ALERTS_SCHEDULER_H
#define TIDEMARK_NODE_ALERTS_SCHEDULER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    SCHEDULER_RUNNING_MAX = 16,
    SCHEDULER_LANE_RUNNING_MAX = 2, /* a second job starts only while half of all slots are free */
    SCHEDULER_CATCH_UP_MS_MAX = 60 * 1000, /* the other jobs of the lane wait meanwhile */
    /* Catching up reaches back by the longer of these. */
    SCHEDULER_PAST_MS = 3600 * 1000,
    SCHEDULER_PAST_RUNS = 60,
};

struct scheduled_job {
    uint64_t key;      /* a hash that identifies the job */
    uint64_t lane_key; /* a hash of its database */
    int64_t every_ms;
    bool records;
    /* The job makes up for missed runs itself, which may take long. Its times are not shifted. */
    bool catches_up;
    size_t first, count; /* for the owner */
    int64_t due_ms;      /* 0: at once */
    int64_t owed_ms;     /* the first time that it has missed in an outage; 0: none */
    int64_t recorded_ms; /* it has recorded all its times before this one; 0: unknown */
    int64_t made_up_ms;  /* the missed time that its last run stood for, or 0 */
    size_t lane;
    uint64_t missed_count;
};

struct scheduler_lane {
    uint64_t key;
    int64_t resume_ms;   /* 0: it is running */
    int64_t since_ms;    /* when the outage began */
    int64_t deadline_ms; /* of catching up; 0: that has not begun */
    int64_t goal_ms;     /* the present at the start of this pass over the missed times */
    int64_t lag_ms;      /* how far behind it was then */
};

struct scheduler_slot {
    uint64_t key, lane_key;
    int64_t time_ms;
    bool records, catches_up;
};

/* Starts as {0}. */
struct scheduler {
    struct scheduled_job *jobs; /* sorted by key */
    size_t count;
    struct scheduler_lane *lanes;
    size_t lane_count;
    struct scheduler_slot running[SCHEDULER_RUNNING_MAX];
    size_t running_count;
    uint64_t missed_count;
};

/* Replaces the jobs, and takes the array, in which the jobs of a lane are adjacent. A job whose key
 * and interval stay keeps its times. With no jobs, the scheduler holds no memory. */
void scheduler_set(struct scheduler *s, struct scheduled_job *jobs, size_t count);
struct scheduled_job *scheduler_find(const struct scheduler *s, uint64_t key); /* or NULL */
/* Starts the job that has waited longest, and sets the time that its run stands for. Returns NULL
 * if no job may start. */
const struct scheduled_job *scheduler_start(struct scheduler *s, int64_t now_ms, int64_t *time_ms);

/* How a run relates to the times at which its job records, once in each interval. */
struct scheduler_period {
    int64_t time_ms;  /* the time of the interval's samples */
    bool is_first;    /* the job is new, so this is none of its regular times */
    bool is_recorded; /* by an earlier run */
    bool is_made_up;  /* by the previous run, which stood for a missed time */
};

/* Call it once for each run that starts, with the time of that run. */
struct scheduler_period scheduler_claim_period(struct scheduler *s, uint64_t key, int64_t time_ms);
void scheduler_finish(struct scheduler *s, uint64_t key);

/* Makes all lanes wait until 'resume_ms'. A job that records has missed the times from
 * 'since_ms' on, even if it has run at them. */
void scheduler_wait(struct scheduler *s, int64_t since_ms, int64_t resume_ms);
/* After scheduler_wait(): makes all lanes stop catching up at 'deadline_ms'. */
void scheduler_hurry(struct scheduler *s, int64_t deadline_ms);
bool scheduler_is_any_behind(const struct scheduler *s);
/* Whether the job's lane waits or catches up. A run that starts then stands for a missed time. */
bool scheduler_is_behind(const struct scheduler *s, const struct scheduled_job *job);
/* Returns the time before which no lane waits for anything, and no job has anything to record. */
int64_t scheduler_progress_ms(const struct scheduler *s, int64_t now_ms);
/* Follows a jump of the clock, so that no job waits longer or counts missed runs. */
void scheduler_shift(struct scheduler *s, int64_t jump_ms);

#endif
