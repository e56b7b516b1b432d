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

void scheduler_set(struct scheduler *s, struct scheduled_job *jobs, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct scheduled_job *old = scheduler_find(s, jobs[i].key);
        CHECK(jobs[i].every_ms > 0);
        if (old != NULL && old->every_ms == jobs[i].every_ms) {
            jobs[i].due_ms = old->due_ms;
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

static size_t find_running(const struct scheduler *s, uint64_t key)
{
    size_t i = 0;
    while (i < s->running_count && s->running[i] != key) {
        i++;
    }
    return i;
}

const struct scheduled_job *scheduler_start(struct scheduler *s, int64_t now_ms, int64_t *time_ms)
{
    struct scheduled_job *next = NULL;
    for (size_t i = 0; i < s->count && s->running_count < SCHEDULER_RUNNING_MAX; i++) {
        struct scheduled_job *job = &s->jobs[i];
        if (job->due_ms <= now_ms && (next == NULL || job->due_ms < next->due_ms) &&
            !(job->catches_up && s->is_catching_up) &&
            find_running(s, job->key) == s->running_count) {
            next = job;
        }
    }
    if (next == NULL) {
        return NULL;
    }
    int64_t late_ms = now_ms - next->due_ms;
    uint64_t missed = next->due_ms != 0 ? (uint64_t)(late_ms / next->every_ms) : 0;
    int64_t shift_ms = (int64_t)(next->key % (uint64_t)next->every_ms);
    if (next->catches_up) {
        missed = 0;
        shift_ms = 0;
        s->is_catching_up = true;
        s->catching_key = next->key;
    }
    *time_ms = late_ms < PUNCTUAL_MS && missed == 0 ? next->due_ms : now_ms;
    next->due_ms = now_ms + next->every_ms - (now_ms + shift_ms) % next->every_ms;
    next->missed_count += missed;
    s->missed_count += missed;
    s->running[s->running_count++] = next->key;
    return next;
}

void scheduler_finish(struct scheduler *s, uint64_t key)
{
    size_t i = find_running(s, key);
    CHECK(i < s->running_count);
    s->is_catching_up &= key != s->catching_key;
    s->running[i] = s->running[--s->running_count];
}

void scheduler_shift(struct scheduler *s, int64_t jump_ms)
{
    for (size_t i = 0; i < s->count; i++) {
        s->jobs[i].due_ms += s->jobs[i].due_ms != 0 ? jump_ms : 0;
    }
}
