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
    /* The frozen buckets in the time range are recomputed from the source table. */
    ROLLUP_RECOMPUTE,
    ROLLUP_DELETE, /* the frozen buckets that start in the time range are removed */
    ROLLUP_LOAD,   /* exported buckets are loaded as frozen buckets */
    ROLLUP_FREEZE, /* the buckets up to 'last' become frozen; they must be stored and clean */
    /* Like ROLLUP_FREEZE, but freezes the buckets as far as they are stored, even if they are
     * dirty. As a transaction step it names the view's source table, and needs the right to delete
     * from that table. Needs cluster version 4. */
    ROLLUP_KEEP,
    /* Drops the stored data of the dirty buckets of the listed series. The buckets stay dirty, so
     * no query result changes. Needs cluster version 5. */
    ROLLUP_DISCARD,
    /* Lowers the frozen boundary from after 'last' to 'first' (rule R19). Needs cluster version 5. */
    ROLLUP_UNFREEZE,
    /* Only applies its records of gaps. As a transaction step it names the view's source table, and
     * needs the right to update it or to delete from it. Needs cluster version 6. */
    ROLLUP_COVER,
    /* The refresher stores the late rows up to 'last' in their frozen buckets (rule R20). It names a table, concerns all levels of its history, and needs cluster version 6. */
    ROLLUP_ABSORB,
    ROLLUP_ABSORB_COPIES, /* the same for rows that the buckets may well count already */
};

static inline bool rollup_action_absorbs(enum rollup_action action)
{
    return action == ROLLUP_ABSORB || action == ROLLUP_ABSORB_COPIES;
}

/* The first byte of a record that has a gap (tsdb/rollup/rollup_coverage.h) in place of buckets. */
enum { ROLLUP_GAP_FORMAT = 0x47 };

static inline bool rollup_record_is_gap(struct bytes record)
{
    return record.size > 0 && record.data[0] == ROLLUP_GAP_FORMAT;
}

struct rollup_change {
    struct bytes database;
    struct bytes view;
    uint64_t view_id; /* 0: whichever view has the name */
    enum rollup_action action;
    int64_t first; /* the time range; both 'first' and 'last' are inclusive */
    int64_t last;
    uint64_t time_ms; /* for ROLLUP_LOAD: when the import began */
    uint64_t index;   /* for ROLLUP_UNFREEZE: the state in which the buckets equaled their rows */
};

/* These three append to a body, in any order. A delete without keys concerns all series. */
void rollup_change_put(struct buf *body, const struct rollup_change *change);
void rollup_change_put_key(struct buf *body, struct bytes key);
void rollup_change_put_record(struct buf *body, struct bytes record);

/* Returns ERR_INVALID if the body is malformed. */
MUST_CHECK enum err_code rollup_change_read(struct bytes body, struct rollup_change *out,
                                            struct err *e);
/* The next key, record of buckets or record of a gap in a body that rollup_change_read() has
 * accepted; false at its end. */
bool rollup_change_next_key(struct cursor *body, struct bytes *key);
bool rollup_change_next_record(struct cursor *body, struct bytes *record);
bool rollup_change_next_gap(struct cursor *body, struct bytes *record);

#endif
