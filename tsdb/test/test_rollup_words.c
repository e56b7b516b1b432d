/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_words.h"

#include "tsdb/test/rollup_fixture.h"

TEST(rollup_words, a_run_gives_its_words_back_and_refuses_what_no_bucket_has)
{
    struct rollup_measure least = {MEASURE_MIN, false, VALUE_BOOL, 1, 0};
    const struct rollup_definition d = {.width = 10, .measures = &least, .measure_count = 1};
    struct buf run = {0};
    int64_t before = INT64_MIN;
    rollup_run_put(&run, &before, -10, (const uint64_t[]){3, 2, 1}, 3);
    rollup_run_put(&run, &before, 20, NULL, 0);
    EXPECT(rollup_run_is_valid(&d, buf_bytes(&run)));
    struct rollup_run r;
    rollup_run_begin(&r, &d, buf_bytes(&run));
    EXPECT(rollup_run_next(&r) && r.start == -10 && r.words[0] == 3 && r.words[2] == 1);
    EXPECT(rollup_run_next(&r) && r.start == 20 && r.words[0] == 0);
    EXPECT(!rollup_run_next(&r) && !r.in.bad);
    EXPECT(!rollup_run_is_valid(&d, bytes_of(run.data, run.size - 1)));
    static const uint64_t wrong[][4] = {{20, 1, 1, 1}, {35, 1, 1, 1}, {30, 1, 2, 1}, {30, 1, 1, 2}};
    for (size_t i = 0, size = run.size; i < sizeof wrong / sizeof wrong[0]; i++, run.size = size) {
        before = 20;
        rollup_run_put(&run, &before, (int64_t)wrong[i][0], &wrong[i][1], 3);
        EXPECT(!rollup_run_is_valid(&d, buf_bytes(&run)));
    }
    buf_deinit(&run);
}
