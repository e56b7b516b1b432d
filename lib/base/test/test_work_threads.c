/* SPDX-License-Identifier: Apache-2.0 */
#include "base/work_threads.h"

#include "testkit/test.h"

struct counted {
    struct work work;
    unsigned run_count;
};

static void count_run(struct work *w)
{
    ((struct counted *)w)->run_count++;
}

static uint64_t tick(void)
{
    static _Thread_local uint64_t now_ns;
    return now_ns++;
}

TEST(work_threads, each_work_runs_once_with_any_number_of_threads)
{
    enum { COUNT = 500 };
    for (size_t threads = 0; threads < 4; threads++) {
        struct counted all[COUNT];
        work_threads_start(threads, tick);
        for (size_t i = 0; i < COUNT; i++) {
            all[i] = (struct counted){.work.run = count_run};
            work_threads_submit(&all[i].work);
        }
        for (size_t i = COUNT; i-- > 0;) {
            work_threads_await(&all[i].work);
            EXPECT_UINT(all[i].run_count, 1);
        }
        work_threads_stop();
    }
}

TEST(work_threads, a_thread_counts_its_time)
{
    struct counted one = {.work.run = count_run};
    uint64_t before = work_threads_busy_ns();
    work_threads_start(1, tick);
    work_threads_submit(&one.work);
    work_threads_stop();
    work_threads_await(&one.work);
    EXPECT_UINT(work_threads_busy_ns(), before + 1);
}
