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
    TIER_UPLOADS_MAX = 1024, /* further ones do not begin */
    TIER_CLAIMS_MAX = 1024,  /* a further one pushes out the oldest that is not dismissed */
    TIER_DISMISSED_MAX = TIER_CLAIMS_MAX / 2,
};

enum tier_stage { TIER_LOCAL, TIER_UPLOADING, TIER_COLD, TIER_THAWED };

/* Names a part on every node, whatever its bytes are. A rewrite of a single part keeps its index
 * range, but not 'index_deletes'. */
struct tier_place {
    unsigned vgroup;
    uint64_t index_from;
    uint64_t index_until;
    uint64_t index_deletes;
};

/* Of a local part, or of a cold one that is to get a new key. A part has at most one. */
struct tier_upload {
    struct tier_place place;
    struct cold_key key;
    uint64_t index; /* of the checkpoint that began it */
};

struct tier_part {
    /* One reference. It is the one in the version's part set, and part_is_cold() holds even if it
     * is thawed. part_info() and part_location() describe the uploaded bytes. */
    struct part *part;
    uint64_t index;      /* of the checkpoint that gave it its key */
    struct hash128 hash; /* of its entry in a list file; tier_state_add() sets it */
    bool is_thawed;      /* every node keeps its file, until compaction has rewritten it */
};

struct tier_retired {
    struct cold_key key;
    uint64_t size; /* of its part; 0: of an abandoned upload */
    uint64_t index_retired;
    uint64_t index_released; /* 0: not yet */
    uint64_t claim_total;    /* of the state, at its release */
};

struct tier_claim {
    uint64_t random;
    uint64_t index;    /* of the checkpoint that added it */
    bool is_dismissed; /* another cluster wrote it, and an administrator has accepted that */
};

struct tier_state {
    unsigned references;
    uint64_t index_forked; /* keys given before it belong to a parent cluster; 0: none */
    uint64_t claim_total;  /* the periodic claims that were ever made */
    struct tier_part *parts[HASH_VGROUP_COUNT]; /* cold and thawed; the oldest first */
    size_t part_counts[HASH_VGROUP_COUNT];
    struct tier_upload *uploads; /* in the order of their beginning */
    size_t upload_count;
    struct tier_retired *retired; /* in the order of their retirement */
    size_t retired_count;
    struct tier_claim *claims; /* the newest last */
    size_t claim_count;
    /* Derived from the above. */
    struct extents cold_times[HASH_VGROUP_COUNT];   /* of each table, over all of 'parts' */
    struct extents upload_times[HASH_VGROUP_COUNT]; /* the same for the uploads */
    struct hash128 parts_hash;
    uint64_t parts_size; /* bytes of all of 'parts' */
    size_t thawed_count;
    uint64_t thawed_size;
};

/* --- reading. The state is never NULL. --- */

const struct tier_state *tier_state_of(const struct version *v);

struct tier_place tier_place_of(const struct part_info *p);
bool tier_place_equal(const struct tier_place *a, const struct tier_place *b);
/* The part at that place, in any stage; NULL: there is none. */
struct part *tier_place_find(const struct part_set *parts, const struct tier_place *place);

size_t tier_state_part_count(const struct tier_state *s); /* cold and thawed */
enum tier_stage tier_state_stage(const struct tier_state *s, const struct part_info *p);
/* In the parts of a VGroup, the position of the first that does not end before 'index'. */
size_t tier_state_position(const struct tier_state *s, unsigned vgroup, uint64_t index);
/* These return NULL if there is none. A search by key takes linear time. */
const struct tier_part *tier_state_find(const struct tier_state *s, const struct tier_place *place);
const struct tier_part *tier_state_find_key(const struct tier_state *s, const struct cold_key *key);
const struct tier_upload *tier_state_find_upload(const struct tier_state *s,
                                                 const struct tier_place *place);
const struct tier_claim *tier_state_find_claim(const struct tier_state *s, uint64_t random);
const struct tier_claim *tier_state_newest_claim(const struct tier_state *s); /* of our own */

/* Rule O13: its key is a parent cluster's. Such a key is forgotten in place of being retired. */
bool tier_state_is_borrowed(const struct tier_state *s, const struct tier_part *p);
/* Rule O11: it is released, and at least 'claim_count' periodic claims have followed. */
bool tier_state_has_waited(const struct tier_state *s, const struct tier_retired *r,
                           uint64_t claim_count);

/* Rule O6: whether the times, both included, reach into the span from the first to the last time
 * that the uploading, cold and thawed parts of a VGroup have of a table. Applying must then refuse
 * a plain write under 'merge' or 'discard'. The guard begins with the upload, so even the
 * checkpoint that cools a part has no rows that need it. The time does not grow with the parts. */
bool tier_state_guards(const struct tier_state *s, unsigned vgroup, uint64_t table_id, int64_t from,
                       int64_t until);

/* Whether a cold or thawed part still has rows that a delete hides. It is fast if the parts follow
 * each other in time, and if the answer is yes or the delete lies outside 'cold_times'. */
bool tier_state_has_hidden(const struct tier_state *s, uint64_t table_id, const struct hidden *h);

/* --- life; NULL is the initial state --- */

struct tier_state *tier_state_ref(struct tier_state *s);
void tier_state_unref(struct tier_state *s);

/* --- changing a state that no version has yet --- */

struct tier_state *tier_state_copy(const struct tier_state *s); /* the caller's */
bool tier_state_is_initial(const struct tier_state *s);
/* Takes the reference to the part, which is cold and not thawed. */
void tier_state_add(struct tier_state *s, const struct tier_part *p);
void tier_state_thaw(struct tier_state *s, const struct tier_place *place); /* of a cold part */
/* Takes an entry out of the sums and the hash. The caller removes it from 'parts', and then calls
 * tier_state_measure_parts(). */
void tier_state_subtract(struct tier_state *s, const struct tier_part *p);
/* These compute 'cold_times' and 'upload_times' anew. */
void tier_state_measure_parts(struct tier_state *s, unsigned vgroup);
void tier_state_measure_uploads(struct tier_state *s, const struct part_set *parts);

#endif
