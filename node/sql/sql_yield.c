/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when the thread of a long statement yields the CPU in favour of writes. */
#include "node/sql/sql_yield.h"

#include <sched.h>

#include "io/io.h"

void sql_writes_note(struct sql_writes *w, uint64_t applied_index, uint64_t now_ms)
{
    if (w->index != applied_index) {
        w->index = applied_index;
        w->index_ms = now_ms;
    }
    bool are_expected = now_ms - w->index_ms < SQL_YIELD_WRITES_MS;
    /* Store only on a change, because all statement threads read this flag. */
    if (w->are_expected != are_expected) {
        w->are_expected = are_expected;
    }
}

bool sql_yield_if_due(struct sql_yield *y, const struct sql_writes *w, uint64_t task,
                      struct io *clock)
{
    if (!atomic_load_explicit(&w->are_expected, memory_order_relaxed)) {
        return false;
    }
    uint64_t now_us = io_monotonic_us(clock);
    if (y->task != task) {
        *y = (struct sql_yield){task, now_us + SQL_YIELD_AFTER_US};
    }
    if (now_us < y->due_us) {
        return false;
    }
    (void)sched_yield();
    uint64_t resumed_us = io_monotonic_us(clock);
    uint64_t waited_us = resumed_us - now_us;
    if (waited_us < SQL_YIELD_AFTER_US) {
        y->due_us = resumed_us + SQL_YIELD_PERIOD_US;
    } else {
        y->due_us = resumed_us +
                    (waited_us < SQL_YIELD_PERIOD_MAX_US ? waited_us : SQL_YIELD_PERIOD_MAX_US);
    }
    return true;
}
