/* SPDX-License-Identifier: Apache-2.0 */
/* Returns the free memory of all of glibc's arenas to the system, for base/mem.c.
 *
 * glibc spreads threads over up to eight arenas for each core. An arena keeps up to
 * HEAP_KEPT_SIZE_MAX free bytes at its end, and malloc_trim() shortens only the main arena. As
 * connections come and go, each arena would come to hold the peak of its largest statement.
 *
 * Any thread. */
#ifndef TIDEMARK_BASE_HEAP_TRIM_H
#define TIDEMARK_BASE_HEAP_TRIM_H

enum { HEAP_KEPT_SIZE_MAX = 32 * 1024 * 1024 };

/* Registers the calling thread's arena for trimming. The registration outlives the thread. */
void heap_trim_add_thread(void);
/* Trims the main arena and all registered ones. Leaves M_TRIM_THRESHOLD at HEAP_KEPT_SIZE_MAX. */
void heap_trim(void);

#endif
