/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether to trust the voters' clocks, by comparing them with the monotonic clock and with
 * the log (safety-rules-clocks.md). It does no I/O.
 *
 * The guard keeps two wall-clock times and advances both by the monotonic clock. A reading that is
 * too far ahead is held, which means not trusted. The trusted time follows every other reading. The
 * expected time follows only as fast as a clock can drift. So small jumps add up, and a clock that
 * was set back may return. */
#ifndef TIDEMARK_NODE_CLUSTER_CLOCK_GUARD_H
#define TIDEMARK_NODE_CLUSTER_CLOCK_GUARD_H

#include <stdbool.h>
#include <stdint.h>

enum {
    /* Just under an hour, so that a jump of exactly one hour is not trusted. */
    CLOCK_JUMP_MS_MAX = 59 * 60 * 1000,
    CLOCK_DOWNTIME_MS_MAX = 7 * 24 * 60 * 60 * 1000,
};

/* A zeroed guard knows no time yet. Wall-clock times count from 1970. */
struct clock_guard {
    uint64_t monotonic_ms; /* the monotonic clock at the last reading */
    uint64_t trusted_ms;
    uint64_t expected_ms;
    /* How far an untrusted last reading was ahead of the expected time; 0: it was trusted. */
    uint64_t held_ms;
    bool is_confirmed; /* a reading has agreed with the log, so no downtime is left to allow for */
};

struct clock_reading {
    uint64_t monotonic_ms;
    uint64_t voters_ms; /* the time by the voters' clocks; 0: too few voters have reported theirs */
    uint64_t commit_ms; /* commit time of the last log entry; 0: the entry has none */
    uint64_t logged_held_ms; /* size of the untrusted clock jump that the log records; 0: none */
};

void clock_guard_step(struct clock_guard *g, const struct clock_reading *r);
/* Accepts 'time_ms' as the correct time at the moment of the last reading. */
void clock_guard_accept(struct clock_guard *g, uint64_t time_ms);

#endif
