/* SPDX-License-Identifier: Apache-2.0 */
/* Tests base/pages.h against the kernel's list of mappings, which only io/ may read. */
#include <malloc.h>
#include <string.h>

#include "base/mem.h"
#include "base/pages.h"
#include "io/io_posix.h"
#include "testkit/test.h"

/* The number of this process's mappings for which huge pages are requested. */
static size_t count_huge_mappings(void)
{
    struct buf maps = {0};
    struct err e;
    EXPECT_OK(io_read_file(io_posix(), "/proc/self/smaps", SIZE_MAX / 2, &maps, &e));
    size_t count = 0;
    for (size_t i = 0; i + 4 <= maps.size; i++) {
        count += memcmp(maps.data + i, " hg ", 4) == 0 ? 1 : 0; /* a word of "VmFlags:" */
    }
    buf_deinit(&maps);
    return count;
}

TEST(huge_pages, a_request_ends_when_its_block_is_freed_or_moved)
{
    const size_t size = (size_t)2 * MEM_LARGE_SIZE;
    size_t before = count_huge_mappings();
    /* A block with a mapping of its own takes the request with it, so use the heap. */
    (void)mallopt(M_MMAP_THRESHOLD, 8 * MEM_LARGE_SIZE);
    void *block = mem_large(size);
    bool is_supported = count_huge_mappings() > before;
    mem_free(block);
    EXPECT_UINT(count_huge_mappings(), before);

    block = mem_alloc(size);
    pages_prefer_large_for_block(block, size);
    block = mem_resize(block, 32 * size); /* more than the heap has free, so the block moves */
    mem_free(block);
    EXPECT_UINT(count_huge_mappings(), before);
    mem_keep_freed();
    if (!is_supported) {
        test_skip("the system shows no requests for transparent huge pages");
    }
}
