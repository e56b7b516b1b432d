/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/core/stable_array.h"

#include "testkit/test.h"

TEST(stable_array, items_keep_their_address_and_value)
{
    enum { COUNT = 1000 };
    struct stable_array a = {0};
    uint32_t *addresses[COUNT];
    for (uint32_t i = 0; i < COUNT; i++) {
        addresses[i] = stable_array_append(&a, sizeof(uint32_t));
        *addresses[i] = i;
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        EXPECT(stable_array_at(&a, i, sizeof(uint32_t)) == addresses[i]);
        EXPECT_UINT(*addresses[i], i);
    }
    stable_array_deinit(&a);
    EXPECT_UINT(a.count, 0);
}
