/* SPDX-License-Identifier: Apache-2.0 */
/* Advice to the system about the pages of memory from base/mem.h. Any thread. */
#ifndef TIDEMARK_BASE_PAGES_H
#define TIDEMARK_BASE_PAGES_H

#include <stddef.h>
#include <stdint.h>

/* Requests huge pages for a randomly accessed table, to save page faults and TLB entries. */
void pages_prefer_large(void *start, size_t size);
/* Requests huge pages for a whole allocation that mem_resize() may grow. Advice on only a part
 * of its mapping would split the mapping, and growing would then copy the contents. */
void pages_prefer_large_for_block(void *block, size_t size);
/* Withdraws any request for huge pages when base/mem.c frees or moves a block. The request belongs
 * to the addresses, which the C library reuses for small blocks. Each of those would then make a
 * whole huge page resident. The range need not be mapped any longer. */
void pages_prefer_small(uintptr_t address, size_t size);
/* Releases pages whose contents are obsolete, but which other threads may still read.
 * Afterwards each aligned word of the range reads as before, or as zero. */
void pages_discard(void *start, size_t size);

#endif
