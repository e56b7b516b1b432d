/* SPDX-License-Identifier: Apache-2.0 */
/* Advice to the system about the pages of memory from base/mem.h. Any thread. */
#ifndef TIDEMARK_BASE_PAGES_H
#define TIDEMARK_BASE_PAGES_H

#include <stddef.h>

/* For a table that is filled at random places: large pages need fewer faults and TLB entries. */
void pages_prefer_large(void *start, size_t size);
/* For memory whose contents are obsolete, but which other threads may still read.
 * Afterwards each aligned word of the range reads as before, or as zero. */
void pages_discard(void *start, size_t size);

#endif
