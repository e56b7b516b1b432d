/* SPDX-License-Identifier: Apache-2.0 */
/* The live leases (cluster version 3). Every lock belongs to the lease of a node, and every command
 * of a lock holder names that lease. Applying refuses a command whose lease has ended, so a holder
 * that was cut off cannot commit after its locks went to another (safety-rules.md L).
 *
 *   (none) ── TAKE ──► LIVE ── END, END_ALL, or the next TAKE of its node ──► (forgotten)
 *
 * An id is the index of the entry that took the lease, so it is never used again. No clock is
 * involved: only a LEASE command (proto/lease_change.h) ends a lease.
 *
 *   encoded:  (id varint | node u64) ...     by rising id
 *
 * The leases of a version are immutable, and any thread may read them. NULL stands for none. The
 * other functions run on the apply lane, unless they say otherwise. */
#ifndef TIDEMARK_TSDB_LEASES_H
#define TIDEMARK_TSDB_LEASES_H

#include "base/bytes.h"
#include "base/limits.h"

/* More than one per member, because removed nodes keep their leases for a few seconds. */
enum { LEASES_MAX = 4 * LIMIT_NODES_MAX };

struct lease {
    uint64_t id;
    uint64_t node; /* the holder; 0: unknown, because the LEASE_TAKE entry was lost */
};

struct leases;
struct tsdb;

struct leases *leases_ref(struct leases *l);
void leases_unref(struct leases *l);
bool leases_is_live(const struct leases *l, uint64_t id);

/* Applies a LEASE command. Ending a lease that is not live has no effect. ERR_INVALID: the body is
 * malformed. ERR_FULL: there are too many leases. */
MUST_CHECK enum err_code leases_apply(struct tsdb *db, struct bytes body, uint64_t index,
                                      struct err *e);
/* Whether the command at 'index' may name this lease. In a log with gaps (tsdb_expect_gaps()), a
 * lease whose TAKE may be lost becomes live. */
bool leases_admit(struct tsdb *db, uint64_t id, uint64_t index);

/* These encode and decode the leases' section of the manifest (sections.h). */
void leases_encode(const struct tsdb *db, struct buf *out);
void leases_decode(struct tsdb *db, struct cursor *in);

/* Any thread may call these functions. tsdb_lease_list() returns the count too. */
size_t tsdb_lease_list(struct tsdb *db, struct lease out[LEASES_MAX]);
size_t tsdb_lease_count(struct tsdb *db);
bool tsdb_lease_is_live(struct tsdb *db, uint64_t id);

#endif
