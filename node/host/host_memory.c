/* SPDX-License-Identifier: Apache-2.0 */
/* Polls the memory usage of the process, and adjusts how much idle memory the caches may borrow. */
#include "node/host/host_memory.h"

#include "base/idle_memory.h"
#include "base/mem.h"

enum {
    LENT_PERCENT = 60,
    RESERVE_PERCENT = 20, /* left for the kernel, the page cache, and growth between two polls */
    LOOK_MS = 100,
};

void host_memory_init(struct host_memory *m, struct io *io)
{
    *m = (struct host_memory){.io = io, .size = process_memory_size(io)};
    idle_memory_configure(m->size / 100 * LENT_PERCENT);
    idle_memory_set_ceiling(m->size - m->size / 100 * RESERVE_PERCENT);
}

void host_memory_tick(struct host_memory *m, uint64_t now_ms)
{
    /* Polling starts when a cache first borrows memory. */
    bool is_needed = idle_memory_size() > 0 || m->next_ms > 0;
    if (!is_needed || now_ms < m->next_ms) {
        return;
    }
    m->next_ms = now_ms + LOOK_MS;
    struct process_memory now = process_memory_read(m->io);
    idle_memory_set_ceiling(host_memory_ceiling(m->size, mem_in_use() + idle_memory_size(), now));
}

static uint64_t excess_over(uint64_t size, uint64_t limit)
{
    return size > limit ? size - limit : 0;
}

uint64_t host_memory_ceiling(uint64_t node_size, uint64_t counted_size, struct process_memory now)
{
    uint64_t possible = now.own_size + now.available_size;
    uint64_t uncounted = excess_over(now.own_size, counted_size);
    return excess_over(possible < node_size ? possible : node_size,
                       uncounted + node_size / 100 * RESERVE_PERCENT);
}
