/* SPDX-License-Identifier: Apache-2.0 */
/* Walks all parts on a worker thread, and gives the event loop a short list of what tiering has to
 * do.
 *
 * A survey describes one version of the state and may be outdated, so its users look each part up
 * again. A new one follows every checkpoint and cleanup, and otherwise every look_ms. */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_SURVEY_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_SURVEY_H

#include "node/member/tier/tier_report.h"
#include "tsdb/tsdb_tier.h"

enum { TIER_SURVEY_MAX = 64, TIER_PARENTS_MAX = 8 };

/* The first few parts of one category, and the count and size of all of them. */
struct tier_sample {
    struct tier_object items[TIER_SURVEY_MAX];
    size_t count;
    struct tier_amount all;
};

struct tier_survey {
    uint64_t checkpoint_index; /* the newest complete local checkpoint when the survey began */
    uint64_t time_ms;          /* wall-clock time of the survey, since 1970 */
    bool is_thorough;

    struct tsdb_tier_due due;
    struct tier_place due_places[TIER_SURVEY_MAX];
    size_t due_count;
    /* Parts that are due or being uploaded begin at or after this index. UINT64_MAX: there is none.
     * 0: an old part waits for a compaction. */
    uint64_t index_pending;

    struct tier_sample thaws, borrowed, unverified;
    bool vacuum_waits; /* a vacuum waits for a cold part to be thawed */
    /* Ids of the other clusters whose objects this one still uses. */
    uint64_t parents[TIER_PARENTS_MAX];
    size_t parent_count;
    bool has_own_key;
    struct cold_key own_key; /* the key of any cold part that this cluster has uploaded itself */

    uint64_t index_cooled; /* the last checkpoint that gave a part its key */
    /* The last checkpoint that retired a key that is not released yet; 0: none. */
    uint64_t index_retired;
    uint64_t files_index; /* as in struct tier_report */
    struct tier_amount cold, uploading, thawed, retired, released;
};

struct tier_surveyor {
    struct tier_survey last;
    bool is_running;
    bool is_stale;
    uint64_t next_ms;
    uint64_t index_cleaned; /* tsdb_tier_index_needed() after the last cleanup */
    uint64_t clean_index;   /* the index last passed to member_checkpoint_clean() */
    uint64_t clean_ms;      /* the earliest time to repeat that cleanup request */
};

/* Starts a survey if one is due. Asks for a cleanup while files or kept manifests delay tiering. */
void tier_survey_tick(struct member *m);

#endif
