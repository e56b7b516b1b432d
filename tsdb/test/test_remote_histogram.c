/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/remote_histogram.h"

#include "testkit/test.h"

#define BYTES(text) bytes_of(text, sizeof(text) - 1)

static struct err err;

static enum err_code read_only(struct bytes message)
{
    struct metric_histogram h = {0};
    int64_t time_ms = 0;
    enum err_code code = remote_histogram_read(message, &h, &time_ms, &err);
    metric_histogram_deinit(&h);
    return code;
}

TEST(remote_histogram, spans_and_deltas_become_buckets)
{
    struct metric_histogram h = {0};
    int64_t time_ms = 0;
    /* Count 9, the spans (-1, 2) and (3, 1), the deltas 2 alone and then 3, -3, at time 7. */
    REQUIRE_OK(remote_histogram_read(BYTES("\10\11\132\4\10\1\20\2\132\4\10\6\20\1"
                                           "\140\4\142\2\6\5\170\7"),
                                     &h, &time_ms, &err));
    const struct metric_bucket wanted[] = {{-1, 2}, {0, 5}, {4, 2}};
    REQUIRE_UINT(h.positive.count, 3);
    for (size_t i = 0; i < 3; i++) {
        EXPECT_INT(h.positive.items[i].index, wanted[i].index);
        EXPECT(h.positive.items[i].count == wanted[i].count);
    }
    EXPECT(h.count == 9 && !h.is_float);
    EXPECT_INT(time_ms, 7);
    metric_histogram_deinit(&h);
}

TEST(remote_histogram, buckets_that_contradict_their_spans_are_invalid)
{
    EXPECT_INT(read_only(BYTES("\132\2\20\2\140\4")), ERR_INVALID);
    EXPECT_INT(read_only(BYTES("\140\4")), ERR_INVALID);
    EXPECT_INT(read_only(BYTES("\132\2\20\1\140\1")), ERR_INVALID);
    EXPECT_INT(read_only(BYTES("\132\6\20\377\377\377\377\17")), ERR_INVALID);
    EXPECT_INT(read_only(BYTES("\132\2\20\1\142\1\200")), ERR_CORRUPT);
}

TEST(remote_histogram, a_histogram_that_is_written_comes_back)
{
    for (int kind = 0; kind < 3; kind++) {
        struct metric_histogram h = {.schema = kind == 2 ? METRIC_SCHEMA_CUSTOM : -3,
                                     .is_float = kind == 1,
                                     .reset_hint = METRIC_RESET_GAUGE,
                                     .sum = -1.5};
        struct metric_histogram back = {0};
        struct buf message = {0};
        struct buf encoded[2] = {0};
        int64_t time_ms = 0;
        metric_buckets_add(&h.positive, 0, 7);
        metric_buckets_add(&h.positive, 1, kind == 1 ? 0.5 : 2);
        if (kind == 2) {
            metric_histogram_add_bound(&h, 0.25);
        } else {
            metric_buckets_add(&h.positive, 9, 1);
            metric_buckets_add(&h.negative, -4, 3);
        }
        remote_histogram_put(&message, &h, -5);
        REQUIRE_OK(remote_histogram_read(buf_bytes(&message), &back, &time_ms, &err));
        metric_histogram_encode(&h, &encoded[0]);
        metric_histogram_encode(&back, &encoded[1]);
        EXPECT(bytes_equal(buf_bytes(&encoded[0]), buf_bytes(&encoded[1])));
        EXPECT(back.sum == h.sum && time_ms == -5);
        buf_deinit(&encoded[0]);
        buf_deinit(&encoded[1]);
        buf_deinit(&message);
        metric_histogram_deinit(&back);
        metric_histogram_deinit(&h);
    }
}
