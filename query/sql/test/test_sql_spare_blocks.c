/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_spare_blocks.h"

#include "base/mem.h"
#include "sql/core/sql_context.h"
#include "testkit/test.h"

static bool has_block(struct sql_spare_blocks *s, size_t size)
{
    void *block = sql_spare_blocks_take(s, size);
    bool has = block != NULL;
    mem_free(block);
    return has;
}

enum { AGE_MS = 2000 };

TEST(sql_spare_blocks, the_oldest_blocks_go_first)
{
    struct sql_spare_blocks *s = sql_spare_blocks_open();
    for (size_t size = 100; size <= 300; size += 100) {
        sql_spare_blocks_put(s, mem_alloc(size), size);
    }
    sql_spare_blocks_trim(s, 500);
    EXPECT(!has_block(s, 100));
    EXPECT(has_block(s, 200));
    EXPECT(!has_block(s, 200));
    sql_spare_blocks_close(s);
}

TEST(sql_spare_blocks, each_block_expires_at_its_own_age)
{
    struct sql_spare_blocks *s = sql_spare_blocks_open();
    sql_spare_blocks_put(s, mem_alloc(100), 100);
    EXPECT(sql_spare_blocks_expire(s, 7, AGE_MS));
    sql_spare_blocks_put(s, mem_alloc(200), 200);
    EXPECT(sql_spare_blocks_expire(s, 8, AGE_MS));
    EXPECT(sql_spare_blocks_expire(s, 7 + AGE_MS, AGE_MS));
    EXPECT(!has_block(s, 100));
    EXPECT(sql_spare_blocks_expire(s, 8 + AGE_MS, AGE_MS + 1));
    EXPECT(!sql_spare_blocks_expire(s, 8 + AGE_MS, AGE_MS));
    sql_spare_blocks_close(s);
}

TEST(sql_spare_blocks, statements_reuse_blocks_until_they_need_half_of_their_memory)
{
    const size_t size = MEM_LARGE_SIZE;
    struct sql_memory_pool node = {.limit = 64 * size, .spares = sql_spare_blocks_open()};
    struct sql_memory_pool user = {.limit = 64 * size, .parent = &node};
    const struct sql_settings settings = {.pool = &user};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    char *first = sql_resize(&c, NULL, size - 100);
    first[size / 2] = 'a';
    sql_free(&c, first);
    EXPECT_UINT(node.used, 0);

    char *second = sql_resize(&c, memset(sql_resize(&c, NULL, 1), 'b', 1), size - 200);
    EXPECT(second[0] == 'b');
    EXPECT(second[size / 2] == 'a');
    sql_free(&c, second);
    EXPECT(sql_spare_blocks_expire(node.spares, 1, AGE_MS));
    EXPECT(sql_pool_resize(&user, 0, 32 * size) == NULL);
    EXPECT(!has_block(node.spares, size));
    sql_context_deinit(&c);
    sql_spare_blocks_close(node.spares);
}

TEST(sql_spare_blocks, an_arena_leaves_a_piece_of_just_over_a_large_page_for_reuse)
{
    const size_t size = MEM_LARGE_SIZE;
    struct sql_memory_pool node = {.limit = 64 * size, .spares = sql_spare_blocks_open()};
    const struct sql_settings settings = {.pool = &node};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    (void)sql_take(&a, size + 1);
    sql_arena_deinit(&a);
    EXPECT(has_block(node.spares, 2 * size));
    sql_context_deinit(&c);
    sql_spare_blocks_close(node.spares);
}
