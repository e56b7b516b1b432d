/* SPDX-License-Identifier: Apache-2.0 */
#include "base/pages.h"

#include <stdint.h>
#include <sys/mman.h>

enum { PAGE_SIZE_MAX = 64 * 1024 }; /* of the supported processors */

void pages_discard(void *start, size_t size)
{
    size_t before = (PAGE_SIZE_MAX - (uintptr_t)start % PAGE_SIZE_MAX) % PAGE_SIZE_MAX;
    if (size >= before + PAGE_SIZE_MAX) {
        size_t whole = (size - before) / PAGE_SIZE_MAX * PAGE_SIZE_MAX;
        (void)madvise((char *)start + before, whole, MADV_DONTNEED); /* else they just stay */
    }
}
