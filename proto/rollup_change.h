/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a ROLLUP command, a log.v1.RollupChange: what a user asks of a materialized view. It
 * may also be the command of a definition step (table_steps.h), and then takes effect at the commit.
 *
 * Times are in the precision of the view's source table. Reading borrows from the body. */
#ifndef TIDEMARK_PROTO_ROLLUP_CHANGE_H
#define TIDEMARK_PROTO_ROLLUP_CHANGE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum rollup_action {
    ROLLUP_AWAIT = 1, /* the dirty buckets are refreshed without pauses */
    ROLLUP_RECOMPUTE, /* the frozen buckets within the times are computed from the source again */
    ROLLUP_DELETE,    /* the frozen buckets that start within the times are removed */
    ROLLUP_LOAD,      /* exported buckets become frozen ones */
    ROLLUP_FREEZE,    /* the buckets up to 'last' become frozen; they must be stored and clean */
    /* Cluster version 4. The same as far as they are stored, even if they are dirty. As a
     * step it names the view's table as its authority, and needs the right to delete from that. */
    ROLLUP_KEEP,
    /* Cluster version 5. The series of the keys lose what is stored of their dirty buckets. Those
     * stay dirty, so no read changes. */
    ROLLUP_DISCARD,
};

struct rollup_change {
    struct bytes database;
    struct bytes view;
    uint64_t view_id; /* 0: whichever view has the name */
    enum rollup_action action;
    int64_t first; /* both included */
    int64_t last;
    uint64_t time_ms; /* of a load: when its import began */
};

/* These three append to a body, in any order. A delete without keys concerns all series. */
void rollup_change_put(struct buf *body, const struct rollup_change *change);
void rollup_change_put_key(struct buf *body, struct bytes key);
void rollup_change_put_record(struct buf *body, struct bytes record);

/* ERR_INVALID. */
MUST_CHECK enum err_code rollup_change_read(struct bytes body, struct rollup_change *out,
                                            struct err *e);
/* The next key or record of a body that rollup_change_read() has accepted; false at its end. */
bool rollup_change_next_key(struct cursor *body, struct bytes *key);
bool rollup_change_next_record(struct cursor *body, struct bytes *record);

#endif
