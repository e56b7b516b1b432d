/* SPDX-License-Identifier: Apache-2.0 */
/* The commit time, and whether the cluster trusts its clock (proto/clock_change.h).
 *
 *   section:  index varint | ahead_ms varint
 *
 * Threads: the apply lane, except where a function says otherwise. */
#ifndef TIDEMARK_TSDB_CLOCK_STATE_H
#define TIDEMARK_TSDB_CLOCK_STATE_H

#include "tsdb/tsdb.h"

struct table;

struct clock_state {
    uint64_t time_us;  /* the commit time; 0: there is none */
    uint64_t index;    /* log index of the last HOLD_CLOCK or ACCEPT_CLOCK; 0: none */
    uint64_t ahead_ms; /* the size of the untrusted clock jump that entry 'index' has recorded */
};

/* Returns the clock state. Any thread may call it. The other fields of the result are at least as
 * new as its 'index'. */
struct clock_state clock_state_of(const struct tsdb *db);

/* Runs before the commands of each entry. The state follows the entry whatever its result, because
 * a leader gives the next entries their times before it knows that result. */
void clock_state_note_entry(struct tsdb *db, uint64_t index, struct bytes entry);

/* Applies ACCEPT_CLOCK: lowers the times of the state that are later than the commit time. A
 * retention cutoff stays if the tombstones are at their limit. ERR_INVALID. */
MUST_CHECK enum err_code clock_state_accept(struct tsdb *db, struct bytes body, uint64_t index,
                                            struct err *e);
/* Whether the retention cutoff of a table, or of a materialized view's storage, is in the future.
 * Any thread may call it. */
bool clock_state_is_cutoff_ahead(const struct table *t, uint64_t now_ms);

/* These encode and decode the clock's section of the manifest (sections.h). */
void clock_state_encode(const struct tsdb *db, struct buf *out);
void clock_state_decode(struct tsdb *db, struct cursor *in);

#endif
