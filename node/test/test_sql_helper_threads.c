/* SPDX-License-Identifier: Apache-2.0 */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): gettid() */
#include "node/sql/sql_helper_threads.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "testkit/test.h"

enum { JOB_COUNT = 20 };

struct record {
    pthread_t threads[JOB_COUNT];
    unsigned calls[JOB_COUNT];
};

static void note_call(void *argument, size_t index)
{
    struct record *r = argument;
    r->threads[index] = pthread_self();
    r->calls[index]++;
}

TEST(sql_helper_threads, without_helpers_the_caller_does_each_job_once)
{
    struct sql_helper_threads t;
    struct record r = {0};
    sql_helper_threads_init(&t, 0);
    t.helpers.run(t.helpers.threads, JOB_COUNT, note_call, &r);
    for (size_t i = 0; i < JOB_COUNT; i++) {
        EXPECT_UINT(r.calls[i], 1);
        EXPECT(pthread_equal(r.threads[i], pthread_self()) != 0);
    }
}

static void meet(void *barrier, size_t index)
{
    (void)index;
    (void)pthread_barrier_wait(barrier);
}

/* Three jobs can pass the barrier only if they run at the same time. */
TEST(sql_helper_threads, jobs_run_in_parallel_and_return_their_helpers)
{
    struct sql_helper_threads t;
    pthread_barrier_t barrier;
    sql_helper_threads_init(&t, 2);
    REQUIRE(pthread_barrier_init(&barrier, NULL, 3) == 0);
    t.helpers.run(t.helpers.threads, 3, meet, &barrier);
    EXPECT_INT(t.spare, 2);
    EXPECT_UINT(t.started_count, 2);
    pthread_barrier_destroy(&barrier);
}

struct demotion {
    struct sql_helper_threads threads;
    pthread_barrier_t barrier;
    int niceness[2]; /* by job, after the demotion */
};

static void demote_in_the_middle(void *argument, size_t index)
{
    struct demotion *d = argument;
    id_t id = (id_t)gettid();
    (void)pthread_barrier_wait(&d->barrier);
    if (index == 0) {
        (void)setpriority(PRIO_PROCESS, id, 19);
        sql_helper_threads_follow(&d->threads, id);
    }
    (void)pthread_barrier_wait(&d->barrier);
    d->niceness[index] = getpriority(PRIO_PROCESS, id);
}

static void *run_statement(void *argument)
{
    struct demotion *d = argument;
    d->threads.helpers.run(&d->threads, 2, demote_in_the_middle, d);
    return NULL;
}

TEST(sql_helper_threads, a_running_helper_follows_its_statement_to_a_lower_priority)
{
    struct demotion d = {0};
    pthread_t statement;
    sql_helper_threads_init(&d.threads, 1);
    REQUIRE(pthread_barrier_init(&d.barrier, NULL, 2) == 0);
    REQUIRE(pthread_create(&statement, NULL, run_statement, &d) == 0);
    REQUIRE(pthread_join(statement, NULL) == 0);
    EXPECT_INT(d.niceness[0], 19);
    EXPECT_INT(d.niceness[1], 19);
    pthread_barrier_destroy(&d.barrier);
}
