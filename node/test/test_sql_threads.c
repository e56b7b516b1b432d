/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_threads.h"

#include <semaphore.h>

#include "testkit/test.h"

struct job {
    sem_t *done;
    size_t number; /* among the jobs of its thread */
};

static void count_job(void *argument)
{
    static _Thread_local size_t count;
    struct job *j = argument;
    j->number = ++count;
    (void)sem_post(j->done);
}

TEST(sql_threads, only_a_few_threads_get_further_work)
{
    enum { COUNT = SQL_THREADS_IDLE_MAX + 2 };
    struct sql_threads all = {.work = count_job};
    struct sql_thread *threads[COUNT];
    sem_t done;
    struct job job = {&done, 0};
    REQUIRE(sem_init(&done, 0, 0) == 0);
    for (size_t round = 1; round <= 3; round++) {
        for (size_t i = 0; i < COUNT; i++) {
            threads[i] = sql_threads_run(&all, &job);
            REQUIRE(threads[i] != NULL);
            REQUIRE(sem_wait(&done) == 0);
            EXPECT_UINT(job.number, i < SQL_THREADS_IDLE_MAX ? round : 1);
        }
        for (size_t i = 0; i < COUNT; i++) {
            sql_threads_keep(&all, threads[i]);
        }
    }
    sql_thread_join(sql_threads_run(&all, &job)); /* the work may not have begun */
    EXPECT_UINT(job.number, 4);
    sql_threads_deinit(&all);
    (void)sem_destroy(&done);
}
