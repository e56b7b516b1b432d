/* SPDX-License-Identifier: Apache-2.0 */
/* The two commands that say whether the cluster trusts its clock (safety-rules-clocks.md).
 *
 *   HOLD_CLOCK:    ahead_ms varint                             0 ends the hold
 *   ACCEPT_CLOCK:  (view id varint | index varint | frozen i64 | stored end i64) ...
 *
 * Each is alone in its entry. The commit time of an ACCEPT_CLOCK is the accepted time. */
#ifndef TIDEMARK_PROTO_CLOCK_CHANGE_H
#define TIDEMARK_PROTO_CLOCK_CHANGE_H

#include "base/bytes.h"

/* Clocks agree if they differ by at most this much. Applying ACCEPT_CLOCK depends on the value. */
enum { CLOCK_SKEW_MS_MAX = 60 * 1000 };

struct clock_change {
    bool accepts;
    /* How far the untrusted voters' clocks are ahead of the commit time; 0: they are trusted. */
    uint64_t ahead_ms;
};

/* Decodes an entry's HOLD_CLOCK or ACCEPT_CLOCK command. Returns false if it has neither. */
bool clock_change_of_entry(struct bytes entry, struct clock_change *out);
/* False: the body of a HOLD_CLOCK is malformed. */
bool clock_change_read_hold(struct bytes body, uint64_t *ahead_ms);

/* A time range of a materialized view, from stored_end to 'frozen', that is frozen but holds no
 * bucket. */
struct empty_range {
    uint64_t view_id;
    uint64_t index; /* log index of the state in which the range was found */
    int64_t frozen;
    int64_t stored_end; /* end time of the last frozen bucket; INT64_MIN: there is none */
};

void clock_change_put_range(struct buf *body, const struct empty_range *r);
/* False: the body has ended, or in->bad is set. */
bool clock_change_next_range(struct cursor *in, struct empty_range *out);

#endif
