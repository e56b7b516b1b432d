/* SPDX-License-Identifier: Apache-2.0 */
/* Decides how much of the node's memory is idle, and may be lent to caches (base/idle_memory.h).
 *
 * Allocations revoke loans by themselves. This module follows what they cannot see: freed memory
 * that the heap keeps, stacks, libraries, and the other processes of the machine. One thread. */
#ifndef TIDEMARK_NODE_HOST_HOST_MEMORY_H
#define TIDEMARK_NODE_HOST_HOST_MEMORY_H

#include "node/service/process_stats.h"

struct host_memory {
    struct io *io;
    /* Bytes of memory that the node has; 0: unknown, and nothing is lent to caches. */
    uint64_t size;
    uint64_t uncounted_size; /* resident bytes that no allocation explains */
    uint64_t looked_ms;
};

void host_memory_init(struct host_memory *m, struct io *io);
/* Also reviews the memory pool, which must keep 'reserved_size' bytes free. Returns true if freed
 * memory should return to the system soon. */
bool host_memory_tick(struct host_memory *m, uint64_t now_ms, uint64_t reserved_size);

/* Returns the limit in bytes for allocations plus the memory lent to caches. 'counted_size' is
 * their current sum. */
uint64_t host_memory_ceiling(uint64_t node_size, uint64_t counted_size, struct process_memory now);

#endif
