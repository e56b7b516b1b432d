/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated state of tiering: uploads, cold parts, retired keys and claims.
 *
 *   part:  LOCAL ⇄ UPLOADING ──► COLD ──► THAWED ── rewritten ──► LOCAL
 *   key:   uploading ──► in use ──► retired ──► released ──► deleted (forgotten)
 *
 * It changes only when a CHECKPOINT entry is applied (tier_steps.h). A key is retired when its
 * upload is abandoned, or when its part dies, is rewritten or gets another key.
 *
 * The cold and thawed parts are stored in list files (cold_list.h). The rest is a section of the
 * manifest:
 *
 *   section:  index_forked varint | claim_total varint
 *             | uploads varint | (place | key | index varint) ...
 *             | thawed varint | place ...
 *             | retired varint | (key | size, index_retired, index_released, claim_total varint) ...
 *             | claims varint | (random u64 | index varint | is_dismissed u8) ...
 *   place:    vgroup u8 | index_from varint | index_until varint | index_deletes varint
 *
 * A state in a version is immutable. The apply lane counts its references, and any thread may read
 * it. In a version, NULL stands for the initial state. */
#ifndef TIDEMARK_TSDB_TIER_TIER_STATE_H
#define TIDEMARK_TSDB_TIER_TIER_STATE_H

#include "tsdb/cold/cold_layout.h"
#include "tsdb/state/version.h"

enum {
    TIER_UPLOADS_MAX = 1024, /* at this limit, no further upload begins */
    /* At this limit, a new claim evicts the oldest claim that is not dismissed. */
    TIER_CLAIMS_MAX = 1024,
    TIER_DISMISSED_MAX = TIER_CLAIMS_MAX / 2,
};

enum tier_stage { TIER_LOCAL, TIER_UPLOADING, TIER_COLD, TIER_THAWED };

/* Identifies a part on every node, even if the nodes' files differ. A rewrite of a single part
 * keeps its index range, but changes 'index_deletes'. */
struct tier_place {
    unsigned vgroup;
    uint64_t index_from;
    uint64_t index_until;
    uint64_t index_deletes;
};

/* An upload in progress, of a local part or of a cold part that is to get a new key. A part has at
 * most one upload. */
struct tier_upload {
    struct tier_place place;
    struct cold_key key;
    uint64_t index; /* log index of the checkpoint that began the upload */
};

struct tier_part {
    /* Holds one reference to the same struct as the version's part set. part_is_cold() is true even
     * if the part is thawed. part_info() and part_location() describe the uploaded bytes. */
    struct part *part;
    uint64_t index;      /* log index of the checkpoint that gave the part its key */
    struct hash128 hash; /* hash of the part's list file entry; set by tier_state_add() */
    bool is_thawed;      /* every node keeps a local file until compaction has rewritten the part */
};

struct tier_retired {
    struct cold_key key;
    uint64_t size; /* bytes of the key's part; 0 for an abandoned upload */
    uint64_t index_retired;
    uint64_t index_released; /* 0: not yet released */
    uint64_t claim_total;    /* tier_state.claim_total when the key was released */
};

struct tier_claim {
    uint64_t random;
    uint64_t index;    /* log index of the checkpoint that added the claim */
    bool is_dismissed; /* another cluster wrote the claim, and an administrator has accepted it */
};

struct tier_state {
    unsigned references;
    /* Keys assigned before this log index belong to a parent cluster; 0: no parent. */
    uint64_t index_forked;
    uint64_t claim_total;                       /* number of periodic claims ever made */
    struct tier_part *parts[HASH_VGROUP_COUNT]; /* cold and thawed; the oldest first */
    size_t part_counts[HASH_VGROUP_COUNT];
    struct tier_upload *uploads; /* in the order in which they began */
    size_t upload_count;
    struct tier_retired *retired; /* in the order of their retirement */
    size_t retired_count;
    struct tier_claim *claims; /* the newest last */
    size_t claim_count;
    /* Derived from the above. */
    /* Time range of each table, over all of 'parts'. */
    struct extents cold_times[HASH_VGROUP_COUNT];
    struct extents upload_times[HASH_VGROUP_COUNT]; /* time range of each table, over all uploads */
    struct hash128 parts_hash;
    uint64_t parts_size; /* bytes of all of 'parts' */
    size_t thawed_count;
    uint64_t thawed_size;
};

/* --- reading. The state is never NULL. --- */

const struct tier_state *tier_state_of(const struct version *v);

struct tier_place tier_place_of(const struct part_info *p);
bool tier_place_equal(const struct tier_place *a, const struct tier_place *b);
/* Returns the part that 'place' identifies, in any tiering stage, or NULL. */
struct part *tier_place_find(const struct part_set *parts, const struct tier_place *place);

size_t tier_state_part_count(const struct tier_state *s); /* cold and thawed */
enum tier_stage tier_state_stage(const struct tier_state *s, const struct part_info *p);
/* Returns the position in s->parts[vgroup] of the first part whose log range ends at or after
 * 'index'. */
size_t tier_state_position(const struct tier_state *s, unsigned vgroup, uint64_t index);
/* These lookups return NULL if nothing matches. A search by key takes linear time. */
const struct tier_part *tier_state_find(const struct tier_state *s, const struct tier_place *place);
const struct tier_part *tier_state_find_key(const struct tier_state *s, const struct cold_key *key);
const struct tier_upload *tier_state_find_upload(const struct tier_state *s,
                                                 const struct tier_place *place);
const struct tier_claim *tier_state_find_claim(const struct tier_state *s, uint64_t random);

/* Whether the part's key belongs to a parent cluster (rule O13). Such a key is forgotten instead of
 * being retired. */
bool tier_state_is_borrowed(const struct tier_state *s, const struct tier_part *p);

/* Rule O6: whether [from, until] overlaps the table's overall time range in the uploading, cold and
 * thawed parts of a VGroup. If so, a plain write under the dedup rule 'merge' or 'discard' must be
 * refused when it is applied. The guard begins with the upload, so even the checkpoint that makes a
 * part cold has no rows that need the part. The cost does not depend on the number of parts. */
bool tier_state_guards(const struct tier_state *s, unsigned vgroup, uint64_t table_id, int64_t from,
                       int64_t until);

/* Whether a cold or thawed part still has rows that a delete hides. It is fast if the parts follow
 * each other in time, and if the answer is yes or the delete lies outside 'cold_times'. */
bool tier_state_has_hidden(const struct tier_state *s, uint64_t table_id, const struct hidden *h);

/* --- reference counting; NULL is the initial state --- */

struct tier_state *tier_state_ref(struct tier_state *s);
void tier_state_unref(struct tier_state *s);

/* --- changing a state that is not yet part of a version --- */

struct tier_state *tier_state_copy(const struct tier_state *s); /* the caller owns the copy */
bool tier_state_is_initial(const struct tier_state *s);
/* Adds a part that is cold and not thawed. Takes over the reference in p->part. */
void tier_state_add(struct tier_state *s, const struct tier_part *p);
/* 'place' must identify a cold part. */
void tier_state_thaw(struct tier_state *s, const struct tier_place *place);
/* Takes an entry out of the sums and the hash. The caller removes it from 'parts', and then calls
 * tier_state_measure_parts(). */
void tier_state_subtract(struct tier_state *s, const struct tier_part *p);
/* These recompute 'cold_times' and 'upload_times'. */
void tier_state_measure_parts(struct tier_state *s, unsigned vgroup);
void tier_state_measure_uploads(struct tier_state *s, const struct part_set *parts);

#endif
