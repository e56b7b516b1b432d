/* SPDX-License-Identifier: Apache-2.0 */
/* The time that the cluster trusts (safety-rules-clocks.md).
 *
 * Every node feeds the median of the voters' clocks to its own guard, and reports wrong clocks. A
 * forward jump that the guard does not trust is called a hold. The leader records each hold in the
 * log, so that it outlasts a restart. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_CLOCK_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_CLOCK_H

#include "node/cluster/clock_guard.h"
#include "node/member/member.h"

struct member_clock {
    struct clock_guard guard;
    uint64_t index;     /* log index of the last clock command that the guard has followed */
    uint64_t voters_ms; /* the voters' median time at the last reading; 0: not known */
    /* The earliest time for another checkpoint that only renews the commit time. */
    uint64_t retry_ms;
    struct member_clock_faults faults; /* as of the last tick */
};

void member_clock_tick(struct member *m);
/* Proposes a HOLD_CLOCK command if an untrusted clock jump has begun, changed or ended. Leader
 * only. */
void member_clock_log_hold(struct member *m);
/* Appends the faults to a status message. */
void member_clock_message(const struct member *m, char *dst, size_t size);

/* This node's wall clock, in milliseconds since 1970. */
uint64_t member_wall_ms(const struct member *m);
/* The median of the voters' clocks. 0: too few voters have reported theirs. */
uint64_t member_time_of_voters_ms(const struct member *m);
/* The time for expiry, watermarks and tiering. 0: too few voters have reported their clocks. */
uint64_t member_trusted_time_ms(struct member *m);
/* The time for a new entry, which may be earlier than the last commit time. It is not 0. */
uint64_t member_clock_read_us(struct member *m);

/* Leader only. Trusts the voters' clocks as they are, for an ACCEPT_CLOCK that is proposed next.
 * ERR_UNAVAILABLE: their time is not known. */
MUST_CHECK enum err_code member_clock_accept(struct member *m, struct err *e);

#endif
