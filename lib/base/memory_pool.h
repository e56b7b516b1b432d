/* SPDX-License-Identifier: Apache-2.0 */
/* The memory budget of the process, and the pool that its limits and caches borrow from.
 *
 * The pool is four fifths of the budget. Everything that base/mem.h has allocated counts against
 * it, so a borrower returns memory by freeing it. A borrower is a kind of work that can be refused,
 * such as all SQL statements. It asks before it grows. Work that cannot be refused, such as
 * applying the log, does not ask, and has the last fifth to itself.
 *
 * Caches shrink before a borrower is refused. Each borrower may always hold a small share, so that
 * none can starve another.
 *
 * There is one pool per process. Without a budget it refuses nothing. Any thread. */
#ifndef TIDEMARK_BASE_MEMORY_POOL_H
#define TIDEMARK_BASE_MEMORY_POOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { MEMORY_POOL_BASE_MIB = 4096 }; /* the budget for which the named limits are sized */

void memory_pool_set_budget(uint64_t size); /* 0: none */
uint64_t memory_pool_budget(void);
/* Raises a limit in proportion to a budget above the base. */
size_t memory_pool_grown(size_t limit);
/* Sets the bytes that are taken or promised although base/mem.h does not count them, and shrinks
 * the caches if the pool is overdrawn. Call it several times a second. */
void memory_pool_review(size_t uncounted_size);

/* Whether a borrower that holds 'held' bytes may keep them and allocate 'more'. The caller must
 * hold no lock of a cache. */
bool memory_pool_lends(size_t held, size_t more);
/* Whether a server may keep a message of 'size' bytes, which 'held' includes. A small message
 * always passes, so that probes and admins get through. So does a message that is alone. */
bool memory_pool_keeps_message(size_t held, size_t size);
/* Estimates the bytes that a borrower can still get. */
size_t memory_pool_left(size_t held);

struct memory_cache {
    /* Frees about 'size' bytes, which may be 0. Returns how many more it could free. */
    size_t (*shrink)(struct memory_cache *cache, size_t size);
    struct memory_cache *next;
};

/* Borrows the cache until it is removed. The oldest cache shrinks first. */
void memory_pool_add_cache(struct memory_cache *cache);
void memory_pool_remove_cache(struct memory_cache *cache);

#endif
