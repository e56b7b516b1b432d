/* SPDX-License-Identifier: Apache-2.0 */
/* Memory allocation with accounting.
 *
 * No function returns NULL. If memory runs out, the process prints the requested size and
 * aborts, and the other replicas carry on. Callers must bound sizes that come from external
 * input. */
#ifndef TIDEMARK_BASE_MEM_H
#define TIDEMARK_BASE_MEM_H

#include <stddef.h>

#include "base/err.h"

enum { MEM_LARGE_SIZE = 2 * 1024 * 1024 };

/* The caller owns the returned memory and frees it with mem_free(). */
MUST_CHECK void *mem_alloc(size_t size);                    /* not cleared */
MUST_CHECK void *mem_zalloc(size_t size);                   /* cleared */
MUST_CHECK void *mem_array(size_t count, size_t item_size); /* cleared */
/* Allocates an uncleared block that will be filled soon and freed as a whole. 'size' must be a
 * multiple of MEM_LARGE_SIZE. The block is aligned to MEM_LARGE_SIZE, or to 4096 under a tight
 * memory ulimit. The kernel may back it with huge pages, which are much faster to fault in.
 * mem_free() returns them to the kernel at once. */
MUST_CHECK void *mem_large(size_t size);
MUST_CHECK void *mem_resize(void *p, size_t size);
MUST_CHECK char *mem_strdup(const char *s);
MUST_CHECK void *mem_dup(const void *p, size_t size);
MUST_CHECK char *mem_format(const char *format, ...) ERR_FORMAT(1, 2);

void mem_free(void *p); /* NULL is fine */

/* Grows an array to hold at least 'count_min' items, by doubling. */
MUST_CHECK void *mem_grow(void *p, size_t *capacity, size_t count_min, size_t item_size);

/* Makes the allocator keep some tens of megabytes of freed memory for reuse. This helps a
 * program that constantly allocates and frees megabyte buffers. Call it once at startup. */
void mem_keep_freed(void);
/* Returns the freed memory of all threads to the system, including what mem_keep_freed() keeps.
 * Call it now and then, after mem_keep_freed(). Any thread. It may take some milliseconds, in
 * which other threads that allocate may wait. */
void mem_give_back(void);

/* Bytes now held through this module, for limits and status; approximate. */
size_t mem_in_use(void);
/* For tests: simulates running out of memory once more than 'size' bytes are in use. The
 * default, SIZE_MAX, sets no limit. */
void mem_set_limit(size_t size);

#endif
