/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/core/id_array.h"

#include "testkit/test.h"

enum { COUNT = 20000 };

struct item {
    uint64_t id;
    uint64_t position;
};

static void expect_found(uint64_t step)
{
    struct id_array a = {.item_size = sizeof(struct item)};
    for (uint64_t i = 0; i < COUNT; i++) {
        id_array_prefetch(&a, i * step);
        EXPECT(id_array_find(&a, i * step) == NULL);
        const struct item *item = id_array_add(&a, &(struct item){i * step, i});
        EXPECT(id_array_find(&a, i * step) == item);
    }
    for (uint64_t i = 0; i < COUNT; i++) {
        const struct item *item = id_array_at(&a, i);
        EXPECT_UINT(item->position, i);
        EXPECT(id_array_find(&a, i * step) == item);
    }
    id_array_deinit(&a);
}

TEST(id_array, items_are_found_by_id_and_by_position)
{
    expect_found(1);
    expect_found(4);
    expect_found(UINT64_C(1) << 40);
    expect_found(UINT64_MAX);
}

TEST(id_array, a_reserved_table_does_not_grow)
{
    struct id_array a = {.item_size = sizeof(struct item)};
    id_array_reserve(&a, COUNT);
    size_t size = a.size;
    for (uint64_t i = 0; i < COUNT; i++) {
        (void)id_array_add(&a, &(struct item){i, i});
    }
    EXPECT_UINT(a.size, size + COUNT * sizeof(struct item));
    id_array_deinit(&a);
}
