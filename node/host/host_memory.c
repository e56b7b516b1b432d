/* SPDX-License-Identifier: Apache-2.0 */
/* Polls the memory usage of the process, for the memory pool and the loans of idle memory. */
#include "node/host/host_memory.h"

#include "base/idle_memory.h"
#include "base/mem.h"
#include "base/memory_pool.h"

enum {
    LENT_PERCENT = 60,
    RESERVE_PERCENT = 20, /* left for the kernel, the page cache, and growth between two polls */
    LOOK_MS = 100,
    QUIET_LOOK_MS = 1000, /* while the node uses little of its memory */
    WASTED_PART = 32,     /* uncounted memory above this part is worth trimming the heap */
};

void host_memory_init(struct host_memory *m, struct io *io)
{
    uint64_t budget = memory_pool_budget();
    *m = (struct host_memory){.io = io, .size = budget > 0 ? budget : process_memory_size(io)};
    idle_memory_configure(m->size / 100 * LENT_PERCENT);
    idle_memory_set_ceiling(m->size - m->size / 100 * RESERVE_PERCENT);
}

static uint64_t excess_over(uint64_t size, uint64_t limit)
{
    return size > limit ? size - limit : 0;
}

bool host_memory_tick(struct host_memory *m, uint64_t now_ms, uint64_t reserved_size)
{
    uint64_t counted = mem_in_use() + idle_memory_size();
    bool is_quiet = idle_memory_size() == 0 && counted + m->uncounted_size < m->size / 4;
    if (now_ms < m->looked_ms + (is_quiet ? QUIET_LOOK_MS : LOOK_MS)) {
        return false;
    }
    m->looked_ms = now_ms;
    struct process_memory now = process_memory_read(m->io);
    m->uncounted_size = excess_over(now.own_size, counted);
    idle_memory_set_ceiling(host_memory_ceiling(m->size, counted, now));
    memory_pool_review(m->uncounted_size + reserved_size);
    return m->uncounted_size > m->size / WASTED_PART && memory_pool_left(0) < m->size / 4;
}

uint64_t host_memory_ceiling(uint64_t node_size, uint64_t counted_size, struct process_memory now)
{
    uint64_t possible = now.own_size + now.available_size;
    uint64_t uncounted = excess_over(now.own_size, counted_size);
    return excess_over(possible < node_size ? possible : node_size,
                       uncounted + node_size / 100 * RESERVE_PERCENT);
}
