/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether to trust the voters' clocks, by comparing them with the monotonic clock and with
 * the log (safety-rules-clocks.md). It does no I/O.
 *
 * The guard runs two times on by the monotonic clock. The trusted time follows each reading that is
 * not held. The expected time follows only as fast as a clock can drift. So small jumps add up, and
 * a clock that was set back may return. */
#ifndef TIDEMARK_NODE_CLUSTER_CLOCK_GUARD_H
#define TIDEMARK_NODE_CLUSTER_CLOCK_GUARD_H

#include <stdbool.h>
#include <stdint.h>

enum {
    CLOCK_JUMP_MS_MAX = 59 * 60 * 1000, /* so that an error of exactly one hour is held */
    CLOCK_DOWNTIME_MS_MAX = 7 * 24 * 60 * 60 * 1000,
};

/* Zeros are a guard that knows no time. Times count from 1970. */
struct clock_guard {
    uint64_t monotonic_ms; /* of the last reading */
    uint64_t trusted_ms;
    uint64_t expected_ms;
    uint64_t held_ms;  /* how far the last reading was ahead of the expected time; 0: no hold */
    bool is_confirmed; /* a reading has agreed with the log, so no downtime is left to allow for */
};

struct clock_reading {
    uint64_t monotonic_ms;
    uint64_t voters_ms;      /* 0: too few voters have reported their clocks */
    uint64_t commit_ms;      /* of the last entry; 0: it has none */
    uint64_t logged_held_ms; /* the hold that the log states; 0: none */
};

void clock_guard_step(struct clock_guard *g, const struct clock_reading *r);
/* Trusts this time from the last reading on. */
void clock_guard_accept(struct clock_guard *g, uint64_t time_ms);

#endif
