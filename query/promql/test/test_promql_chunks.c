/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/metrics/test_thanos.py decodes chunks of random samples and of histograms. */
#include "promql/values/promql_chunks.h"

#include "testkit/test.h"

static void encode(struct buf *out, struct promql_series *s, size_t size_goal)
{
    struct sql_context c;
    const struct sql_settings settings = {0};
    sql_context_init(&c, &settings, NULL);
    promql_put_chunks(&c, out, s, PROMQL_CHUNK_OF_PROMETHEUS, size_goal);
    sql_context_deinit(&c);
}

TEST(promql_chunks, floats_have_the_bits_of_the_format)
{
    /* After the distance 2: a new window of 1 bit at 12, the same distance, the same window. */
    static const char wanted[] = "\22\27\10\1\20\5\30\1\42\17"
                                 "\0\3\2\100\0\0\0\0\0\0\0\2\330\15\100";
    struct promql_series s = {
        .count = 3, .times = (int64_t[]){1, 3, 5}, .values = (double[]){2, 3, 2}};
    struct buf out = {0};
    encode(&out, &s, SIZE_MAX);
    EXPECT(bytes_equal(buf_bytes(&out), bytes_of(wanted, sizeof wanted - 1)));
    buf_deinit(&out);
}

TEST(promql_chunks, the_chunk_that_reaches_the_size_is_the_last)
{
    enum { COUNT = 250 };
    int64_t times[COUNT];
    double values[COUNT] = {0};
    for (int i = 0; i < COUNT; i++) {
        times[i] = i;
    }
    struct promql_series s = {.count = COUNT, .times = times, .values = values};
    struct buf out = {0};
    encode(&out, &s, 1);
    EXPECT_UINT(s.count, 130);
    EXPECT_INT(s.times[0], 120);
    buf_deinit(&out);
}
