/* SPDX-License-Identifier: Apache-2.0 */
#include "parquet/parquet_dictionary.h"

#include "testkit/test.h"

TEST(parquet_dictionary, a_value_keeps_its_number_while_the_table_grows)
{
    struct parquet_dictionary d = {0};
    EXPECT_UINT(parquet_dictionary_add(&d, bytes_of(NULL, 0)), 0);
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 1; i < 5000; i++) {
            char text[16];
            (void)snprintf(text, sizeof text, "%u", i);
            EXPECT_UINT(parquet_dictionary_add(&d, bytes_str(text)), i);
            EXPECT_UINT(parquet_dictionary_add(&d, bytes_str(text)), i);
            EXPECT(bytes_equal(parquet_dictionary_get(&d, i), bytes_str(text)));
        }
    }
    EXPECT_UINT(parquet_dictionary_add(&d, bytes_str("")), 0);
    EXPECT_UINT(d.count, 5000);
    parquet_dictionary_deinit(&d);
    EXPECT_UINT(parquet_dictionary_memory(&d), 0);
}

TEST(parquet_dictionary, words_are_numbered_unless_too_many_differ)
{
    static const uint64_t items[] = {7, 0, 7, UINT64_MAX, 0};
    const struct parquet_words words = {items, 5};
    uint64_t numbers[5];
    uint64_t distinct[3];
    EXPECT_UINT(parquet_dictionary_number(words, 0, numbers, distinct), 0);
    EXPECT_UINT(parquet_dictionary_number(words, 2, numbers, distinct), 0);
    EXPECT_UINT(parquet_dictionary_number(words, 3, numbers, distinct), 3);
    EXPECT_MEM(numbers, ((const uint64_t[]){0, 1, 0, 2, 1}), sizeof numbers);
    EXPECT_MEM(distinct, ((const uint64_t[]){7, 0, UINT64_MAX}), sizeof distinct);
}
