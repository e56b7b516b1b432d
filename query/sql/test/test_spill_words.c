/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/spill/spill_words.h"

#include "sql/test/spill_fixture.h"

TEST(spill_words, words_come_back_from_the_least_width_that_holds_them)
{
    enum { COUNT = 100 };
    static const struct {
        uint64_t span, width;
    } cases[] = {{0, 2},          {0xffff, 2},      {0x10000, 4},
                 {0xffffffff, 4}, {0x100000000, 8}, {INT64_MAX, 8}};
    struct bench b;
    bench_open(&b);
    for (size_t k = 0; k < SQL_COUNT(cases); k++) {
        uint64_t size = 0;
        uint64_t words[COUNT];
        uint64_t read[COUNT];
        for (size_t i = 0; i < COUNT; i++) {
            words[i] = (i > 0 ? cases[k].span / i : 0) - 7;
        }
        struct spill_stream s = {.context = &b.c, .written = &size};
        spill_words_put(&s, words, COUNT);
        spill_stream_finish(&s);
        spill_words_get(&s, read, COUNT);
        EXPECT(memcmp(read, words, sizeof read) == 0);
        EXPECT_UINT(size / COUNT, cases[k].width);
        spill_stream_deinit(&s);
    }
    bench_close(&b);
}
