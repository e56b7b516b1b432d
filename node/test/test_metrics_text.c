/* SPDX-License-Identifier: Apache-2.0 */
#include "node/service/metrics_text.h"

#include "testkit/exposition.h"
#include "testkit/test.h"

static const struct metrics_label none = {0};

TEST(metrics_text, writes_what_prometheus_reads)
{
    struct buf out = {0};
    char why[EXPOSITION_WHY_SIZE];
    static const uint64_t buckets[] = {1, 0, 2, 4};
    struct metrics_times times = {buckets, 4, 1234567};
    metrics_text_family(&out, "a", METRICS_GAUGE, "Some help.");
    metrics_text_uint(&out, "a", (struct metrics_label){"x", "a \"b\" \\ \n"},
                      18446744073709551615U);
    metrics_text_family(&out, "b_seconds_total", METRICS_COUNTER, "Some help.");
    metrics_text_us(&out, "b_seconds_total", none, 7000042);
    metrics_text_family(&out, "c_seconds", METRICS_HISTOGRAM, "Some help.");
    metrics_text_times(&out, "c_seconds", none, &times);
    metrics_text_times(&out, "c_seconds", (struct metrics_label){"x", "y"}, &times);
    buf_put_u8(&out, 0);
    EXPECT(exposition_is_good((const char *)out.data, why));
    EXPECT_STR(why, "");
    EXPECT_STR((const char *)out.data, "# HELP a Some help.\n"
                                       "# TYPE a gauge\n"
                                       "a{x=\"a \\\"b\\\" \\\\ \\n\"} 18446744073709551615\n"
                                       "# HELP b_seconds_total Some help.\n"
                                       "# TYPE b_seconds_total counter\n"
                                       "b_seconds_total 7.000042\n"
                                       "# HELP c_seconds Some help.\n"
                                       "# TYPE c_seconds histogram\n"
                                       "c_seconds_bucket{le=\"0.000001\"} 1\n"
                                       "c_seconds_bucket{le=\"0.000002\"} 1\n"
                                       "c_seconds_bucket{le=\"0.000004\"} 3\n"
                                       "c_seconds_bucket{le=\"+Inf\"} 7\n"
                                       "c_seconds_sum 1.234567\n"
                                       "c_seconds_count 7\n"
                                       "c_seconds_bucket{x=\"y\",le=\"0.000001\"} 1\n"
                                       "c_seconds_bucket{x=\"y\",le=\"0.000002\"} 1\n"
                                       "c_seconds_bucket{x=\"y\",le=\"0.000004\"} 3\n"
                                       "c_seconds_bucket{x=\"y\",le=\"+Inf\"} 7\n"
                                       "c_seconds_sum{x=\"y\"} 1.234567\n"
                                       "c_seconds_count{x=\"y\"} 7\n");
    buf_deinit(&out);
}
