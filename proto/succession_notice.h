/* SPDX-License-Identifier: Apache-2.0 */
/* The notice that a recovery has replaced some clusters with a new one, their successor
 * (docs/internals/safety-rules-succession.md). It is encoded as tidemark.peer.v1.SuccessionNotice. */
#ifndef TIDEMARK_PROTO_SUCCESSION_NOTICE_H
#define TIDEMARK_PROTO_SUCCESSION_NOTICE_H

#include "base/bytes.h"
#include "base/limits.h"

enum { SUCCESSION_IDS_MAX = 8 };
_Static_assert((int)LIMIT_VOTERS_MAX <= (int)SUCCESSION_IDS_MAX, "every voter can be a survivor");

struct succession_ids {
    size_t count;
    uint64_t items[SUCCESSION_IDS_MAX];
};

struct succession_notice {
    uint64_t cluster_id;             /* the successor; 0: there is no notice */
    struct succession_ids replaced;  /* clusters, the newest first */
    struct succession_ids survivors; /* the old ids of the nodes that join at once */
    char seed_address[LIMIT_ADDRESS_SIZE_MAX + 1];
};

bool succession_ids_have(const struct succession_ids *ids, uint64_t id);
/* Does nothing if the id is 0 or present, or if the list is full. */
void succession_ids_add(struct succession_ids *ids, uint64_t id);

/* Appends the notice as a field of a message, unless it is empty. */
void succession_notice_put(struct buf *out, uint32_t field, const struct succession_notice *n);
/* Accepts untrusted bytes. False: they are malformed. */
bool succession_notice_read(struct bytes message, struct succession_notice *out);

/* Test switches, as in node/member/member_weaken.h. */
enum succession_weaken {
    SUCCESSION_WEAKEN_NEW_ID = 1U << 0,        /* S1 */
    SUCCESSION_WEAKEN_BEST_SEED = 1U << 1,     /* S2 */
    SUCCESSION_WEAKEN_ALL_NAMED = 1U << 2,     /* S3 */
    SUCCESSION_WEAKEN_STEPS = 1U << 3,         /* S4 */
    SUCCESSION_WEAKEN_TRIALS = 1U << 4,        /* S5 */
    SUCCESSION_WEAKEN_SALVAGE_FIRST = 1U << 5, /* S6 */
    SUCCESSION_WEAKEN_OLD_HELLOS = 1U << 6,    /* S7 */
    SUCCESSION_WEAKEN_SYNCED = 1U << 7,        /* S8 */
    SUCCESSION_WEAKEN_SEQUENCES = 1U << 8,     /* S9 */
    SUCCESSION_WEAKEN_FENCE = 1U << 9,         /* S10 */
    SUCCESSION_WEAKEN_ANSWERS = 1U << 10,      /* S11 */
    SUCCESSION_WEAKEN_HOLD = 1U << 11,         /* S12 */
    SUCCESSION_WEAKEN_HOLD_STORED = 1U << 12,  /* S13 */
    SUCCESSION_WEAKEN_CANCEL = 1U << 13,       /* S14 */
    SUCCESSION_WEAKEN_NO_FOUNDING = 1U << 14,  /* S15 */
    SUCCESSION_WEAKEN_STRANGERS = 1U << 15,    /* S16 */
};

#ifdef TIDEMARK_VERIFY
enum { SUCCESSION_CAN_WEAKEN = 1 };
#else
enum { SUCCESSION_CAN_WEAKEN = 0 };
#endif

static inline bool succession_is_weakened(unsigned weaken, enum succession_weaken rule)
{
    return SUCCESSION_CAN_WEAKEN != 0 && (weaken & (unsigned)rule) != 0;
}

#endif
