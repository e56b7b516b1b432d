/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the threads of long statements yield the CPU while the node applies writes.
 *
 * A write passes through several threads. When one of them wakes up and all cores are busy, the
 * kernel may leave it waiting until its next tick, which is milliseconds away, whatever the
 * priorities are. A thread that yields makes the kernel choose again at once.
 *
 * A yield may also give the core to another long computation. The thread then runs for as long as
 * it has waited before it yields again, so it cannot starve. */
#ifndef TIDEMARK_NODE_SQL_SQL_YIELD_H
#define TIDEMARK_NODE_SQL_SQL_YIELD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    SQL_YIELD_AFTER_US = 1000, /* a statement that ends sooner never yields */
    SQL_YIELD_PERIOD_US = 50,
    SQL_YIELD_PERIOD_MAX_US = 50 * 1000,
    SQL_YIELD_WRITES_MS = 250, /* for this long after a write, another is expected */
};

struct io;

/* Tracks whether the node has applied writes recently. Initialize it with zeros. */
struct sql_writes {
    atomic_bool are_expected;
    uint64_t index; /* the applied index, which last changed at index_ms */
    uint64_t index_ms;
};

/* Records the applied index. Call it on the loop several times a second, and whenever an entry may
 * have been applied. */
void sql_writes_note(struct sql_writes *w, uint64_t applied_index, uint64_t now_ms);

/* One thread's schedule for yielding the CPU. Initialize it with zeros. */
struct sql_yield {
    uint64_t task;
    uint64_t due_us;
};

/* Yields the CPU if that is due, and returns whether it has. Call it often during long work. 'task'
 * must change whenever the statement has waited for the node. */
bool sql_yield_if_due(struct sql_yield *y, const struct sql_writes *w, uint64_t task,
                      struct io *clock);

#endif
