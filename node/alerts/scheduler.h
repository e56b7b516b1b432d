/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when periodic jobs run. It does no I/O, and belongs to one thread.
 *
 * A job runs once when it is added, and then at the multiples of its interval, shifted by its key.
 * So jobs are spread over time, and every node chooses the same times. A job never runs beside
 * itself. Runs that it misses are skipped and counted. */
#ifndef TIDEMARK_NODE_ALERTS_SCHEDULER_H
#define TIDEMARK_NODE_ALERTS_SCHEDULER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SCHEDULER_RUNNING_MAX = 2 };

struct scheduled_job {
    uint64_t key; /* a hash that identifies the job */
    int64_t every_ms;
    /* The job makes up for missed runs itself, which may take long. So only one such job runs at a
     * time. Its times are not shifted. */
    bool catches_up;
    size_t first, count; /* for the owner */
    int64_t due_ms;      /* 0: at once */
    uint64_t missed_count;
};

/* Starts as {0}. */
struct scheduler {
    struct scheduled_job *jobs; /* sorted by key */
    size_t count;
    uint64_t running[SCHEDULER_RUNNING_MAX]; /* keys */
    size_t running_count;
    bool is_catching_up; /* such a job runs, and has the following key */
    uint64_t catching_key;
    uint64_t missed_count;
};

/* Replaces the jobs, and takes the array. A job whose key and interval stay keeps its times. With
 * no jobs, the scheduler holds no memory. */
void scheduler_set(struct scheduler *s, struct scheduled_job *jobs, size_t count);
struct scheduled_job *scheduler_find(const struct scheduler *s, uint64_t key); /* or NULL */
/* Starts the job that has waited longest, and sets the time that its run stands for. Returns NULL
 * if no job may start. */
const struct scheduled_job *scheduler_start(struct scheduler *s, int64_t now_ms, int64_t *time_ms);
void scheduler_finish(struct scheduler *s, uint64_t key);
/* Follows a jump of the clock, so that no job waits longer or counts missed runs. */
void scheduler_shift(struct scheduler *s, int64_t jump_ms);

#endif
