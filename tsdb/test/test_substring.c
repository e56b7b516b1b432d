/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/substring.h"

#include "base/cpu.h"
#include "base/mem.h"
#include "base/random.h"
#include "testkit/test.h"

TEST(substring, the_first_occurrence_is_found_at_any_offset)
{
    struct random r = random_seeded(1);
    for (size_t round = 0; round < 3000; round++) {
        const struct bytes wanted = bytes_of("abbabaaab", 1 + round % 9);
        size_t size = 1 + (size_t)random_below(&r, 300);
        uint8_t *text = mem_alloc(size);
        size_t first = SIZE_MAX;
        for (size_t i = size; i-- > 0;) {
            text[i] = random_chance(&r, 1, 2) ? 'a' : 'b';
            if (i + wanted.size <= size && memcmp(text + i, wanted.data, wanted.size) == 0) {
                first = i;
            }
        }
        cpu_allow_vectors(round % 2 == 1);
        EXPECT_UINT(substring_find(bytes_of(text, size), wanted), first);
        mem_free(text);
    }
}
