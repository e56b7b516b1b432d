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
    /* Begins an upload. Fields: place, key. The part must have no upload yet. It must be cold, or
     * local and eligible: tiering is on, and the part is not being compacted, is not in the VGroup
     * of ordinary tables and has no live change records. */
    TIER_STEP_BEGIN = 1,
    TIER_STEP_ABANDON, /* Abandons an upload and retires its key. Field: key. */
    /* Makes a local part cold. Field: part. The part must still be eligible, and an earlier
     * checkpoint must have begun its upload with that key. */
    TIER_STEP_COOL,
    /* Gives a new key to a part that is cold and not thawed. Field: part. The part must have an
     * upload with that key, or its old key must belong to a parent cluster. */
    TIER_STEP_REKEY,
    TIER_STEP_THAW,    /* Marks a cold part as thawed. Field: place. */
    TIER_STEP_RELEASE, /* Releases the keys retired up to a log index (rule O10). Field: index. */
    TIER_STEP_DELETED, /* Forgets a released key. Field: key. */
    /* Records a claim. Fields: claim, is_periodic u8. Only periodic claims count for rule O11. */
    TIER_STEP_CLAIM,
    /* Accepts an unknown claim, so that it counts as known. Field: claim. */
    TIER_STEP_DISMISS_CLAIM,
    /* A new cluster begins here (rule O13). It forgets the uploads, the retired keys and the claims,
     * and borrows the keys of the cold and thawed parts. */
    TIER_STEP_FORK,
    /* Turns a part borrowed from a parent cluster into a local part. Its file must be in the
     * directory. Field: place. */
    TIER_STEP_LOCAL,
    /* Drops a borrowed part that is not being compacted. Its rows are lost. Field: place. */
    TIER_STEP_DROP,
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
    /* The field "part", which describes the uploaded bytes. A node whose own file differs adopts
     * this description. */
    struct part_info info; /* info.hash equals the hash in the key */
    struct cold_location location;
    struct extents extents; /* borrowed by tier_step_put() */
};

/* A COOL or REKEY step for the part that was uploaded. It borrows the part's extents. */
struct tier_step tier_step_of_upload(enum tier_step_kind kind, const struct part *p,
                                     const struct cold_location *location);
void tier_step_put(struct buf *steps, const struct tier_step *step);
/* Decodes the next step. On success the caller owns out->extents. Returns false at the end, or with
 * in->bad set if the step is malformed. */
bool tier_step_next(struct cursor *in, struct tier_step *out);

void tier_place_encode(const struct tier_place *p, struct buf *out);
struct tier_place tier_place_decode(struct cursor *in); /* sets in->bad if it is malformed */
/* Encode and decode the field "part", which list files use too. Decoding fills place, key, info,
 * location and extents. The caller owns the extents, even if in->bad is set. */
void tier_step_put_part(struct buf *out, const struct tier_step *step);
void tier_step_read_part(struct cursor *in, struct tier_step *out);

#endif
