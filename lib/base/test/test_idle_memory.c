/* SPDX-License-Identifier: Apache-2.0 */
#include "base/idle_memory.h"

#include <pthread.h>
#include <string.h>

#include "base/mem.h"
#include "testkit/test.h"

/* A loan takes a segment of its own. */
enum { SEGMENTS = 8, LIMIT = SEGMENTS * MEM_LARGE_SIZE, LOAN_SIZE = 100, LOANS = 12 };

struct table {
    uint8_t name;
    struct idle_loan loans[LOANS];
    bool was_wrong;
};

static void configure(void)
{
    idle_memory_configure(LIMIT);
    idle_memory_set_ceiling(mem_in_use() + LIMIT + MEM_LARGE_SIZE / 2);
}

/* Returns a bit for each loan that was still there. */
static unsigned scan(struct table *t, size_t count)
{
    struct idle_pass pass = {0};
    unsigned found = 0;
    for (size_t i = 0; i < count; i++) {
        struct idle_loan *loan = &t->loans[i];
        uint8_t kind = (uint8_t)((size_t)t->name * LOANS + i);
        if (loan->data != NULL && idle_memory_pin(&pass, *loan)) {
            found |= 1U << i;
        } else if (idle_memory_borrow(&pass, kind, LOAN_SIZE, loan)) {
            memset(loan->data, kind, LOAN_SIZE);
        } else {
            continue;
        }
        t->was_wrong |= ((uint8_t *)loan->data)[LOAN_SIZE - 1] != kind;
        idle_memory_unpin(*loan);
    }
    return found;
}

static void drop(const struct table *t)
{
    EXPECT(!t->was_wrong);
    for (size_t i = 0; i < LOANS; i++) {
        if (t->loans[i].data != NULL) {
            idle_memory_return(t->loans[i]);
        }
    }
}

TEST(idle_memory, passes_over_too_much_keep_their_start)
{
    struct table t = {0};
    configure();
    EXPECT_UINT(scan(&t, LOANS), 0);
    EXPECT_UINT(scan(&t, LOANS), 0xff);
    EXPECT_UINT(scan(&t, LOANS), 0xff);
    EXPECT_UINT(idle_memory_size(), LIMIT);
    drop(&t);
    EXPECT_UINT(idle_memory_size(), 0);
}

TEST(idle_memory, a_new_pass_replaces_the_end_of_the_oldest_one)
{
    struct table t[] = {{.name = 0}, {.name = 1}, {.name = 2}};
    configure();
    (void)scan(&t[0], 6);
    (void)scan(&t[1], 2);
    (void)scan(&t[2], 2);
    EXPECT_UINT(scan(&t[2], 2), 3);
    EXPECT_UINT(scan(&t[1], 2), 3);
    EXPECT_UINT(scan(&t[0], 6), 0xf);
    for (size_t i = 0; i < 3; i++) {
        drop(&t[i]);
    }
}

TEST(idle_memory, allocations_of_any_size_revoke_loans)
{
    enum { SMALL_SIZE = 1024, SMALL_COUNT = MEM_LARGE_SIZE / SMALL_SIZE };
    struct table t = {0};
    void *blocks[SMALL_COUNT + 3];
    configure();
    (void)scan(&t, SEGMENTS);
    blocks[0] = mem_alloc(MEM_LARGE_SIZE);
    EXPECT_UINT(idle_memory_size(), LIMIT - MEM_LARGE_SIZE);
    blocks[1] = mem_zalloc(MEM_LARGE_SIZE);
    EXPECT_UINT(idle_memory_size(), LIMIT - 2 * MEM_LARGE_SIZE);
    blocks[2] = mem_resize(mem_alloc(1), MEM_LARGE_SIZE);
    EXPECT_UINT(idle_memory_size(), LIMIT - 3 * MEM_LARGE_SIZE);
    for (size_t i = 0; i < SMALL_COUNT; i++) {
        blocks[3 + i] = mem_alloc(SMALL_SIZE);
    }
    EXPECT_UINT(scan(&t, SEGMENTS), 0xf);
    for (size_t i = 0; i < SMALL_COUNT + 3; i++) {
        mem_free(blocks[i]);
    }
    EXPECT_UINT(scan(&t, SEGMENTS), 0xf);
    EXPECT_UINT(scan(&t, SEGMENTS), 0xff);
    mem_free(mem_large(MEM_LARGE_SIZE));
    EXPECT_UINT(idle_memory_size(), LIMIT - MEM_LARGE_SIZE);
    drop(&t);
}

TEST(idle_memory, a_pinned_loan_stays)
{
    struct table t = {0};
    struct idle_pass pass = {0};
    configure();
    (void)scan(&t, SEGMENTS);
    REQUIRE(idle_memory_pin(&pass, t.loans[7]));
    EXPECT(!idle_memory_has_many_pins());
    REQUIRE(idle_memory_pin(&pass, t.loans[6]));
    EXPECT(idle_memory_has_many_pins());
    idle_memory_unpin(t.loans[6]);
    idle_memory_set_ceiling(0);
    EXPECT_UINT(scan(&t, SEGMENTS), 0x80);
    idle_memory_unpin(t.loans[7]);
    drop(&t);
}

static void *scan_and_allocate(void *table)
{
    for (size_t i = 0; i < 50; i++) {
        (void)scan(table, 5);
        mem_free(mem_alloc(MEM_LARGE_SIZE));
    }
    return NULL;
}

TEST(idle_memory, threads_revoke_the_loans_of_each_other)
{
    struct table t[] = {{.name = 0}, {.name = 1}, {.name = 2}};
    pthread_t threads[3];
    configure();
    for (size_t i = 0; i < 3; i++) {
        REQUIRE(pthread_create(&threads[i], NULL, scan_and_allocate, &t[i]) == 0);
    }
    for (size_t i = 0; i < 3; i++) {
        REQUIRE(pthread_join(threads[i], NULL) == 0);
        drop(&t[i]);
    }
    EXPECT_UINT(idle_memory_size(), 0);
}
