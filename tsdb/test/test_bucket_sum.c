/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/bucket_sum.h"

#include "testkit/test.h"

static uint64_t bits_of(double real)
{
    uint64_t word = 0;
    memcpy(&word, &real, sizeof word);
    return word;
}

TEST(bucket_sum, a_counter_may_reset_between_the_two_buckets)
{
    struct rollup_measure measures[] = {{.function = MEASURE_FIRST, .type = VALUE_DOUBLE},
                                        {.function = MEASURE_LAST, .type = VALUE_DOUBLE},
                                        {.function = MEASURE_DROPS, .type = VALUE_DOUBLE},
                                        {.function = MEASURE_SUM, .type = VALUE_STRING}};
    const struct rollup_definition d = {
        .measures = measures, .measure_count = 4, .history.is_level = true};
    const uint64_t early[] = {2, 1, bits_of(5), 10, 1, bits_of(8), 20, 2, 0, 2, 1};
    const uint64_t late[] = {2, 1, bits_of(3), 30, 1, bits_of(1), 40, 2, bits_of(3), 1, 3};
    const uint64_t both[] = {4, 1, bits_of(5), 10, 1, bits_of(1), 40, 4, bits_of(11), 3, 4};
    const struct bucket_words parts[] = {{0, early, bytes_str("9")}, {0, late, bytes_str("1.5")}};
    struct bucket_sum s = {0};
    for (size_t i = 0; i < 2; i++) {
        bucket_sum_set(&s, &d, parts[i]);
        bucket_sum_add(&s, &d, parts[1 - i]);
        EXPECT(
            rollup_buckets_match(&d, s.total, (struct bucket_words){0, both, bytes_str("10.5")}));
    }
    bucket_sum_deinit(&s);
}
