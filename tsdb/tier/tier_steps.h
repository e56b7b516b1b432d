/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of tiering, as the field 'tier' of a log.v1.Checkpoint carries them (cluster version 3).
 *
 *   steps:  step ...
 *   step:   kind u8 | its fields, in the order of the list below
 *   part:   place | location (cold_layout.h) | size varint | rows varint | extents (extent.h)
 *
 * tier_state.h has the encoding of a place. Numbers are varints, but a claim is a u64.
 *
 * The steps are applied in their order. An invalid one is skipped, and a malformed one ends the
 * list. The proposer reads the state to learn what took effect. */
#ifndef TIDEMARK_TSDB_TIER_TIER_STEPS_H
#define TIDEMARK_TSDB_TIER_TIER_STEPS_H

#include "tsdb/tier/tier_state.h"

enum tier_step_kind {
    /* place, key. The part has no upload. It is cold, or it is local and may cool: tiering is on,
     * and the part is in no merge, is not of the ordinary VGroup and has no live change records. */
    TIER_STEP_BEGIN = 1,
    TIER_STEP_ABANDON, /* key: retires an upload */
    /* part. It is local and may cool, and an earlier checkpoint began its upload with that key. */
    TIER_STEP_COOL,
    /* part. It is cold and not thawed. It has an upload with that key, or its key is borrowed. */
    TIER_STEP_REKEY,
    TIER_STEP_THAW,          /* place: of a cold part */
    TIER_STEP_RELEASE,       /* index: releases the keys that were retired up to it (rule O10) */
    TIER_STEP_DELETED,       /* key: forgets a released key */
    TIER_STEP_CLAIM,         /* claim, is_periodic u8. Only a periodic one counts for rule O11. */
    TIER_STEP_DISMISS_CLAIM, /* claim: makes an unknown claim known */
    /* A new cluster begins here (rule O13). It forgets the uploads, the retired keys and the claims,
     * and borrows the keys of the cold and thawed parts. */
    TIER_STEP_FORK,
    TIER_STEP_LOCAL, /* place: of a borrowed part, whose file is in the directory */
    TIER_STEP_DROP,  /* place: of a borrowed part in no merge. Its rows are lost. */
    TIER_STEP_END
};

/* A step uses the fields that its kind lists. */
struct tier_step {
    enum tier_step_kind kind;
    struct tier_place place;
    struct cold_key key;
    uint64_t index;
    uint64_t claim;
    bool is_periodic;
    /* "part": a node whose own bytes differ adopts these. */
    struct part_info info; /* its hash is that of the key */
    struct cold_location location;
    struct extents extents; /* borrowed by tier_step_put() */
};

/* A COOL or REKEY step for the part that was uploaded. It borrows the part's extents. */
struct tier_step tier_step_of_upload(enum tier_step_kind kind, const struct part *p,
                                     const struct cold_location *location);
void tier_step_put(struct buf *steps, const struct tier_step *step);
/* False at the end, or with in->bad set. After true, the caller owns out->extents. */
bool tier_step_next(struct cursor *in, struct tier_step *out);

void tier_place_encode(const struct tier_place *p, struct buf *out);
struct tier_place tier_place_decode(struct cursor *in); /* sets in->bad if it is malformed */
/* The encoding "part", which list files use too. Decoding fills place, key, info, location and
 * extents. The caller owns the extents, also if it has set in->bad. */
void tier_step_put_part(struct buf *out, const struct tier_step *step);
void tier_step_read_part(struct cursor *in, struct tier_step *out);

#endif
