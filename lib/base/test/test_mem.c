/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"

#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/bytes.h"
#include "testkit/test.h"

TEST(mem, what_is_taken_is_counted_until_it_is_freed)
{
    size_t before = mem_in_use();
    char *p = mem_alloc(1000);
    EXPECT(mem_in_use() >= before + 1000);
    p = mem_resize(p, 5000);
    EXPECT(mem_in_use() >= before + 5000);
    mem_free(p);
    EXPECT_UINT(mem_in_use(), before);
    mem_free(NULL);
    EXPECT_UINT(mem_in_use(), before);
}

TEST(mem, zeroed_memory_is_zero)
{
    uint8_t *p = mem_zalloc(300);
    EXPECT(bytes_is_zero(bytes_of(p, 300)));
    mem_free(p);
    p = mem_array(100, 3);
    EXPECT(bytes_is_zero(bytes_of(p, 300)));
    mem_free(p);
}

TEST(mem, nothing_is_a_size_too)
{
    void *p = mem_alloc(0);
    EXPECT(p != NULL);
    p = mem_resize(p, 0);
    EXPECT(p != NULL);
    mem_free(p);
    p = mem_dup(NULL, 0);
    EXPECT(p != NULL);
    mem_free(p);
}

TEST(mem, copies_are_separate)
{
    char source[] = "abc";
    char *copy = mem_strdup(source);
    char *bytes = mem_dup(source, 2);
    source[0] = 'X';
    EXPECT_STR(copy, "abc");
    EXPECT_MEM(bytes, "ab", 2);
    mem_free(copy);
    mem_free(bytes);
}

TEST(mem, format_makes_a_text_of_any_length)
{
    char large[3000];
    memset(large, 'x', sizeof large - 1);
    large[sizeof large - 1] = '\0';
    char *text = mem_format("%s-%d", large, 5);
    EXPECT_UINT(strlen(text), sizeof large - 1 + 2);
    EXPECT_STR(text + sizeof large - 1, "-5");
    mem_free(text);
}

TEST(mem, grow_doubles_and_keeps_the_content)
{
    uint32_t *items = NULL;
    size_t capacity = 0;
    unsigned moves = 0;
    for (uint32_t i = 0; i < 1000; i++) {
        size_t before = capacity;
        items = mem_grow(items, &capacity, i + 1, sizeof *items);
        moves += capacity != before;
        items[i] = i;
    }
    EXPECT_UINT(capacity, 1024);
    EXPECT_UINT(moves, 8);
    for (uint32_t i = 0; i < 1000; i++) {
        EXPECT_UINT(items[i], i);
    }
    mem_free(items);
}

TEST(mem, large_memory_begins_at_a_large_page_and_is_counted)
{
    size_t before = mem_in_use();
    uint8_t *p = mem_large(2 * MEM_LARGE_SIZE);
    EXPECT_UINT((uintptr_t)p % MEM_LARGE_SIZE, 0);
    p[0] = 1;
    p[2 * MEM_LARGE_SIZE - 1] = 1;
    EXPECT(mem_in_use() >= before + 2 * MEM_LARGE_SIZE);
    mem_free(p);
    EXPECT_UINT(mem_in_use(), before);
}

TEST(mem, an_ample_ulimit_keeps_the_alignment)
{
    struct rlimit before;
    REQUIRE(getrlimit(RLIMIT_DATA, &before) == 0);
    REQUIRE(setrlimit(RLIMIT_DATA, &(struct rlimit){before.rlim_cur / 2, before.rlim_max}) == 0);
    void *p = mem_large(MEM_LARGE_SIZE);
    EXPECT_UINT((uintptr_t)p % MEM_LARGE_SIZE, 0);
    mem_free(p);
    EXPECT(setrlimit(RLIMIT_DATA, &before) == 0);
}

static void ask_for_half_a_large_page(void *unused)
{
    (void)unused;
    mem_free(mem_large(MEM_LARGE_SIZE / 2));
}

TEST(mem, large_memory_comes_in_whole_pages)
{
    EXPECT_DIES(ask_for_half_a_large_page, NULL, "check failed: size % MEM_LARGE_SIZE");
}

/* Sanitizers stop the process themselves when too much is asked for. */
static void ask_for_everything(void *unused)
{
    (void)unused;
    mem_free(mem_alloc(SIZE_MAX / 2));
}

static void overflow_an_array(void *unused)
{
    (void)unused;
    mem_free(mem_array(SIZE_MAX / 4, 8));
}

TEST(mem, asking_for_too_much_stops_the_process)
{
    if (!TEST_SANITIZED) {
        EXPECT_DIES(ask_for_everything, NULL, "out of memory: 9223372036854775807 bytes asked for");
    }
    EXPECT_DIES(overflow_an_array, NULL, "check failed: count_items");
}

static void take_more_than_the_limit(void *unused)
{
    (void)unused;
    mem_set_limit(mem_in_use() + 10000);
    mem_free(mem_alloc(5000));
    void *p = mem_resize(mem_alloc(5000), 9000);
    mem_free(mem_alloc(5001));
    mem_free(p);
}

TEST(mem, a_limit_counts_what_is_held_at_once)
{
    EXPECT_DIES(take_more_than_the_limit, NULL, "out of memory: 5001 bytes asked for");
}

/* Whether the page at an address has memory. */
static bool is_resident(uintptr_t at)
{
    uintptr_t size = (uintptr_t)sysconf(_SC_PAGESIZE);
    unsigned char there = 0;
    EXPECT_INT(mincore((void *)(at / size * size), size, &there), 0);
    return (there & 1) != 0;
}

/* One block in use above them keeps all others, or a node that has read a long log takes
 * as much memory as that for ever. */
TEST(mem, what_was_freed_can_be_given_back)
{
    enum { BLOCKS = 3000, SIZE = 60000 };
    mem_keep_freed();
    char *blocks[BLOCKS];
    unsigned kept = 0;
    for (size_t i = 0; i < BLOCKS; i++) {
        blocks[i] = mem_alloc(SIZE);
        memset(blocks[i], 1, SIZE);
    }
    uintptr_t freed[BLOCKS - 1];
    for (size_t i = 0; i + 1 < BLOCKS; i++) {
        freed[i] = (uintptr_t)blocks[i] + SIZE / 2;
        mem_free(blocks[i]);
    }
    EXPECT(is_resident(freed[BLOCKS / 2]) || TEST_SANITIZED); /* which has a heap of its own */
    mem_give_back();
    for (size_t i = 0; i + 1 < BLOCKS; i++) {
        kept += is_resident(freed[i]) ? 1 : 0;
    }
    EXPECT(kept < BLOCKS / 10 || TEST_SANITIZED);
    mem_free(blocks[BLOCKS - 1]);
}

static void *allocate(void *unused)
{
    (void)unused;
    return mem_alloc(1000);
}

/* More threads than have a counter of their own. */
TEST(mem, what_one_thread_takes_another_may_free)
{
    enum { THREADS = 100 };
    void *blocks[THREADS];
    size_t before = mem_in_use();
    for (size_t i = 0; i < THREADS; i++) {
        pthread_t thread;
        REQUIRE(pthread_create(&thread, NULL, allocate, NULL) == 0);
        REQUIRE(pthread_join(thread, &blocks[i]) == 0);
    }
    EXPECT(mem_in_use() >= before + (size_t)THREADS * 1000);
    for (size_t i = 0; i < THREADS; i++) {
        mem_free(blocks[i]);
    }
    EXPECT_UINT(mem_in_use(), before);
}
