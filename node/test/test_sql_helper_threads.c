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
    sql_helper_threads_deinit(&t);
}

static void meet(void *barrier, size_t index)
{
    (void)index;
    (void)pthread_barrier_wait(barrier);
}

/* Three jobs can pass the barrier only if they run at the same time. */
TEST(sql_helper_threads, jobs_run_in_parallel_and_later_rounds_use_the_same_threads)
{
    struct sql_helper_threads t;
    pthread_barrier_t barrier;
    sql_helper_threads_init(&t, 2);
    REQUIRE(pthread_barrier_init(&barrier, NULL, 3) == 0);
    for (size_t round = 1; round <= 5; round++) {
        t.helpers.run(t.helpers.threads, 3, meet, &barrier);
        EXPECT_UINT(t.spare, 2);
        EXPECT_UINT(t.asked_count, 2 * round);
        EXPECT_UINT(t.thread_count, 2);
    }
    sql_helper_threads_deinit(&t);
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
    sql_helper_threads_deinit(&d.threads);
    pthread_barrier_destroy(&d.barrier);
}

static void note_priority(void *argument, size_t index)
{
    struct demotion *d = argument;
    (void)pthread_barrier_wait(&d->barrier);
    d->niceness[index] = getpriority(PRIO_PROCESS, (id_t)gettid());
}

TEST(sql_helper_threads, a_demoted_thread_does_not_help_a_new_statement)
{
    struct demotion d = {0};
    sql_helper_threads_init(&d.threads, 1);
    REQUIRE(pthread_barrier_init(&d.barrier, NULL, 2) == 0);
    for (size_t i = 0; i < 5; i++) {
        pthread_t statement;
        REQUIRE(pthread_create(&statement, NULL, run_statement, &d) == 0);
        REQUIRE(pthread_join(statement, NULL) == 0);
        d.threads.helpers.run(&d.threads, 2, note_priority, &d);
        EXPECT_INT(d.niceness[1], d.niceness[0]);
        EXPECT(d.threads.thread_count <= 2);
    }
    sql_helper_threads_deinit(&d.threads);
    pthread_barrier_destroy(&d.barrier);
}

struct latecomer {
    struct sql_helper_threads threads;
    pthread_barrier_t all;  /* both jobs of the first round, and the second statement */
    pthread_barrier_t pair; /* both jobs of the second round */
};

static void hold_the_helper(void *argument, size_t index)
{
    (void)index;
    struct latecomer *l = argument;
    (void)pthread_barrier_wait(&l->all);
    (void)pthread_barrier_wait(&l->all);
}

static void *run_first_statement(void *argument)
{
    struct latecomer *l = argument;
    l->threads.helpers.run(&l->threads, 2, hold_the_helper, l);
    return NULL;
}

static void free_the_helper(void *argument, size_t index)
{
    struct latecomer *l = argument;
    if (index == 0) {
        (void)pthread_barrier_wait(&l->all);
    }
    (void)pthread_barrier_wait(&l->pair);
}

TEST(sql_helper_threads, a_helper_that_becomes_free_joins_a_running_round)
{
    struct latecomer l;
    pthread_t first;
    sql_helper_threads_init(&l.threads, 1);
    REQUIRE(pthread_barrier_init(&l.all, NULL, 3) == 0);
    REQUIRE(pthread_barrier_init(&l.pair, NULL, 2) == 0);
    REQUIRE(pthread_create(&first, NULL, run_first_statement, &l) == 0);
    (void)pthread_barrier_wait(&l.all);
    l.threads.helpers.run(&l.threads, 2, free_the_helper, &l);
    REQUIRE(pthread_join(first, NULL) == 0);
    EXPECT_UINT(l.threads.asked_count, 2);
    EXPECT_UINT(l.threads.thread_count, 1);
    sql_helper_threads_deinit(&l.threads);
    pthread_barrier_destroy(&l.all);
    pthread_barrier_destroy(&l.pair);
}

struct crowd {
    struct sql_helper_threads threads;
    atomic_uint wrong_count;
};

static void *run_many_rounds(void *argument)
{
    struct crowd *c = argument;
    for (size_t round = 0; round < 200; round++) {
        struct record r = {0};
        size_t count = round % JOB_COUNT;
        c->threads.helpers.run(&c->threads, count, note_call, &r);
        for (size_t i = 0; i < JOB_COUNT; i++) {
            c->wrong_count += r.calls[i] != (i < count ? 1U : 0U) ? 1 : 0;
        }
    }
    return NULL;
}

TEST(sql_helper_threads, each_job_of_concurrent_statements_runs_once)
{
    enum { STATEMENTS = 4 };
    struct crowd c = {0};
    pthread_t statements[STATEMENTS];
    sql_helper_threads_init(&c.threads, 3);
    for (size_t i = 0; i < STATEMENTS; i++) {
        REQUIRE(pthread_create(&statements[i], NULL, run_many_rounds, &c) == 0);
    }
    for (size_t i = 0; i < STATEMENTS; i++) {
        REQUIRE(pthread_join(statements[i], NULL) == 0);
    }
    EXPECT_UINT(c.wrong_count, 0);
    EXPECT_UINT(c.threads.spare, 3);
    sql_helper_threads_deinit(&c.threads);
}
