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
    uint64_t ahead_ms; /* how far the voters' clocks are ahead of the commit time; 0: no hold */
};

/* False: the entry has neither command. */
bool clock_change_of_entry(struct bytes entry, struct clock_change *out);
/* False: the body of a HOLD_CLOCK is malformed. */
bool clock_change_read_hold(struct bytes body, uint64_t *ahead_ms);

/* A range in which a materialized view was frozen and had no bucket. */
struct empty_range {
    uint64_t view_id;
    uint64_t index; /* of the state that was read */
    int64_t frozen;
    int64_t stored_end; /* of the last frozen bucket; INT64_MIN: there is none */
};

void clock_change_put_range(struct buf *body, const struct empty_range *r);
/* False: the body has ended, or in->bad is set. */
bool clock_change_next_range(struct cursor *in, struct empty_range *out);

#endif
