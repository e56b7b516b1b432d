/* SPDX-License-Identifier: Apache-2.0 */
/* Threads that take over short computations, such as encoding a block.
 *
 * A submitter that waits for its work runs queued work itself. So work also ends if the threads
 * are busy, or if there are none. There is one set of threads per process. Any thread. */
#ifndef TIDEMARK_BASE_WORK_THREADS_H
#define TIDEMARK_BASE_WORK_THREADS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { WORK_THREADS_MAX = 16 };

struct work {
    void (*run)(struct work *w); /* must not block */
    struct work *next;
    bool is_done;
};

/* Starts up to 'count' threads, as far as the system allows. 'now_ns' times their work. */
void work_threads_start(size_t count, uint64_t (*now_ns)(void));
void work_threads_stop(void);
size_t work_threads_count(void);
uint64_t work_threads_busy_ns(void);

/* Borrows 'w' until work_threads_await() has returned for it. */
void work_threads_submit(struct work *w);
void work_threads_await(struct work *w);

#endif
