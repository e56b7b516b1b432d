/* SPDX-License-Identifier: Apache-2.0 */
#include "base/heap_trim.h"

#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/mem.h"
#include "testkit/test.h"

enum { THREADS = 4, BLOCKS = 100, BLOCK_SIZE = 60000 };

struct worker {
    pthread_t thread;
    pthread_barrier_t *all_run;
    uintptr_t freed[BLOCKS];
};

static void *use_memory(void *argument)
{
    struct worker *w = argument;
    char *blocks[BLOCKS];
    for (size_t i = 0; i < BLOCKS; i++) {
        blocks[i] = memset(mem_alloc(BLOCK_SIZE), 1, BLOCK_SIZE);
        w->freed[i] = (uintptr_t)blocks[i] + BLOCK_SIZE / 2;
    }
    (void)pthread_barrier_wait(w->all_run); /* so that each has its own arena */
    for (size_t i = 0; i < BLOCKS; i++) {
        mem_free(blocks[i]);
    }
    return NULL;
}

static unsigned count_resident(const struct worker *w)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    unsigned count = 0;
    for (size_t i = 0; i < BLOCKS; i++) {
        unsigned char state = 0;
        bool is_mapped = mincore((void *)(w->freed[i] / page * page), page, &state) == 0;
        count += is_mapped && (state & 1) != 0 ? 1 : 0;
    }
    return count;
}

/* The second round shows that freed memory is kept again between two trims. */
TEST(heap_trim, returns_the_memory_that_ended_threads_have_freed)
{
    mem_keep_freed();
    pthread_barrier_t all_run;
    EXPECT_INT(pthread_barrier_init(&all_run, NULL, THREADS), 0);
    for (unsigned round = 0; round < 2; round++) {
        struct worker workers[THREADS];
        for (size_t i = 0; i < THREADS; i++) {
            workers[i].all_run = &all_run;
            REQUIRE(pthread_create(&workers[i].thread, NULL, use_memory, &workers[i]) == 0);
        }
        for (size_t i = 0; i < THREADS; i++) {
            EXPECT_INT(pthread_join(workers[i].thread, NULL), 0);
            EXPECT(count_resident(&workers[i]) == BLOCKS || TEST_SANITIZED);
        }
        mem_give_back();
        for (size_t i = 0; i < THREADS; i++) {
            /* A sanitizer has a heap of its own. */
            EXPECT(count_resident(&workers[i]) < BLOCKS / 10 || TEST_SANITIZED);
        }
    }
    EXPECT_INT(pthread_barrier_destroy(&all_run), 0);
}
