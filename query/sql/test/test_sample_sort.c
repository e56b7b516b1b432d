/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/sort/sample_sort.h"

#include "sql/test/sort_fixture.h"

enum { LARGE_SEEDS = 6, LARGE_ROWS = 66000 };

static void run_backward(void *threads, size_t count, void (*job)(void *argument, size_t index),
                         void *argument)
{
    (void)threads;
    while (count > 0) {
        job(argument, --count);
    }
}

static void count_and_run(void *threads, size_t count, void (*job)(void *argument, size_t index),
                          void *argument)
{
    *(size_t *)threads += count - 1;
    run_backward(NULL, count, job, argument);
}

TEST(sample_sort, helpers_that_take_few_rows_sort_few_rows)
{
    for (uint64_t seed = 0; seed < 40; seed++) {
        size_t helper_count = 0;
        struct sql_helpers helpers = {count_and_run, &helper_count, 3, 1};
        size_t row_count = 28 + seed;
        struct trial t;
        trial_open(&t, seed, row_count);
        t.f.settings.helpers = &helpers;
        test_context("seed %" PRIu64, seed);
        EXPECT(sorts_right(&t, SIZE_MAX, SQL_LIMIT_BATCH_ROWS));
        EXPECT((helper_count > 0) == (row_count >= 32));
        trial_close(&t);
    }
}

TEST(sample_sort, many_rows_are_sorted_in_classes)
{
    static const struct sql_helpers helpers = {.run = run_backward, .core_count = 3};
    for (uint64_t seed = 0; seed < LARGE_SEEDS; seed++) {
        struct trial t;
        trial_open(&t, seed, LARGE_ROWS + (seed * 5000));
        t.f.settings.helpers = seed % 2 == 0 ? &helpers : NULL;
        test_context("seed %" PRIu64, seed);
        EXPECT(sorts_right(&t, SIZE_MAX, SQL_LIMIT_BATCH_ROWS));
        trial_close(&t);
    }
}
