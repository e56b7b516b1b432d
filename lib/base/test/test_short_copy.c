/* SPDX-License-Identifier: Apache-2.0 */
#include "base/short_copy.h"

#include "testkit/test.h"

TEST(short_copy, copies_every_size_and_nothing_else)
{
    static const char text[] = "0123456789abcdefghijklmnopqrstuvwxyzABCD";
    for (size_t size = 0; size < sizeof text; size++) {
        uint8_t copy[sizeof text + 1] = {0};
        uint8_t wanted[sizeof text + 1] = {0};
        memcpy(wanted + 1, text, size);
        EXPECT(short_copy(copy + 1, bytes_of(text, size)) == copy + 1 + size);
        EXPECT(memcmp(copy, wanted, sizeof copy) == 0);
    }
}
