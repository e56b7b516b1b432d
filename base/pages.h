/* SPDX-License-Identifier: Apache-2.0 */
/* Returns memory pages to the system while their addresses stay valid. Any thread. */
#ifndef TIDEMARK_BASE_PAGES_H
#define TIDEMARK_BASE_PAGES_H

#include <stddef.h>

/* For memory from base/mem.h whose contents are obsolete, but which other threads may still read.
 * Afterwards each aligned word of the range reads as before, or as zero. */
void pages_discard(void *start, size_t size);

#endif
