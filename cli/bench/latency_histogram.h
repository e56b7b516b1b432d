/* SPDX-License-Identifier: Apache-2.0 */
/* A histogram of latencies, which gives percentiles of millions of samples in little memory.
 * Each power of two has 64 buckets, so a percentile is accurate to 1/64 (1.6 %). */
#ifndef TIDEMARK_CLI_BENCH_LATENCY_HISTOGRAM_H
#define TIDEMARK_CLI_BENCH_LATENCY_HISTOGRAM_H

#include <stdint.h>

enum { LATENCY_STEPS = 64, LATENCY_POWERS = 32 }; /* up to 2^37 us: a day and a half */

struct latency_histogram {
    uint64_t counts[LATENCY_POWERS * LATENCY_STEPS];
    uint64_t count;
    uint64_t sum_us;
    uint64_t max_us;
};

void latency_add(struct latency_histogram *h, uint64_t us);
/* Returns the latency in microseconds that 'per_mille' of 1,000 samples did not exceed, or 0
 * without samples. */
uint64_t latency_percentile(const struct latency_histogram *h, unsigned per_mille);
uint64_t latency_mean(const struct latency_histogram *h);

#endif
