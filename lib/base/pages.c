/* SPDX-License-Identifier: Apache-2.0 */
/* Aligns memory ranges to pages and calls madvise(). */
#include "base/pages.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/mem.h"

enum { PAGE_SIZE_MAX = 64 * 1024 }; /* the largest page size of the supported processors */

/* Applies to the whole pages within the range. The memory works without the advice, too. */
static void advise(void *start, size_t size, int advice)
{
    size_t before = (PAGE_SIZE_MAX - (uintptr_t)start % PAGE_SIZE_MAX) % PAGE_SIZE_MAX;
    if (size >= before + PAGE_SIZE_MAX) {
        size_t whole = (size - before) / PAGE_SIZE_MAX * PAGE_SIZE_MAX;
        (void)madvise((char *)start + before, whole, advice);
    }
}

void pages_prefer_large(void *start, size_t size)
{
    if (size >= (size_t)2 * MEM_LARGE_SIZE) {
        advise(start, size, MADV_HUGEPAGE);
    }
}

/* Applies to every page that the range touches. */
static void advise_around(uintptr_t address, size_t size, int advice)
{
    size_t before = address % (size_t)sysconf(_SC_PAGESIZE);
    (void)madvise((void *)(address - before), before + size, advice);
}

void pages_prefer_large_for_block(void *block, size_t size)
{
    if (size >= (size_t)2 * MEM_LARGE_SIZE) {
        advise_around((uintptr_t)block, malloc_usable_size(block), MADV_HUGEPAGE);
    }
}

void pages_prefer_small(uintptr_t address, size_t size)
{
    if (size >= MEM_LARGE_SIZE) {
        advise_around(address, size, MADV_NOHUGEPAGE);
    }
}

void pages_discard(void *start, size_t size)
{
    advise(start, size, MADV_DONTNEED);
}
