/* SPDX-License-Identifier: Apache-2.0 */
/* Lends unused memory to caches, and can revoke it at any time.
 *
 * A loan is a piece of a segment. Segments are mapped and unmapped whole, so they do not
 * fragment the heap. A thread that allocates through base/mem.h first revokes enough segments to
 * stay below the ceiling. The owner of a revoked loan finds out when a pin fails.
 *
 * Loans are used in passes, such as a scan of a table. The segments of the oldest pass are
 * revoked first, starting with the segment that the pass reached last. A pass never evicts a
 * segment that was used since the pass began. One pass therefore adapts the cache to a new
 * workload, and a pass over more data than fits keeps the start of that data cached.
 *
 * There is one instance per process. It lends nothing until it is configured. Thread-safe. */
#ifndef TIDEMARK_BASE_IDLE_MEMORY_H
#define TIDEMARK_BASE_IDLE_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { IDLE_LOAN_SIZE_MAX = 1024 * 1024 };

struct idle_loan {
    void *data; /* NULL: there is no loan */
    uint32_t segment;
    uint32_t generation;
};

/* One pass over cached data. Zero-initialize it, and use it from one thread at a time. */
struct idle_pass {
    uint64_t number;
    uint64_t step;
};

/* Sets the maximum bytes to lend. The value can change only while no segment exists. */
void idle_memory_configure(size_t size_max);
/* Sets the most that the segments and mem_in_use() may take together. */
void idle_memory_set_ceiling(size_t size);
size_t idle_memory_size(void); /* bytes in all segments; not included in mem_in_use() */
size_t idle_memory_limit(void);
/* For base/mem.c: revokes segments until 'size' more bytes fit below the ceiling. */
void idle_memory_make_room(size_t size);

/* Creates a pinned loan. Only loans of the same 'kind' share a segment. Returns false if no
 * memory is available. */
bool idle_memory_borrow(struct idle_pass *pass, uint64_t kind, size_t size, struct idle_loan *out);
/* Keeps the loan's data readable until it is unpinned. Returns false if the loan was revoked. */
bool idle_memory_pin(struct idle_pass *pass, struct idle_loan loan);
void idle_memory_unpin(struct idle_loan loan);
/* Whether too many segments are pinned, as each pin holds a whole segment. If so, the caller
 * should copy its data and unpin at once. */
bool idle_memory_has_many_pins(void);
/* Releases an unpinned loan. The loan may already be revoked. */
void idle_memory_return(struct idle_loan loan);

#endif
