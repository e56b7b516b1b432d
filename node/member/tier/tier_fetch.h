/* SPDX-License-Identifier: Apache-2.0 */
/* Downloads parts from the store, one at a time, and notes what it finds for the member's report.
 *
 *   it verifies     uploads that the leader names (rule O4), cold parts whose files are still here
 *                   (O5), and keys that a read, a scrub or a listing suspects (O15)
 *   it keeps files  of parts that are to be thawed (O7), of thawed parts whose files are missing,
 *                   and, as the leader, of borrowed parts that it copies (O13)
 *
 * Only a download establishes damage. The member then holds on to its own file of that part, from
 * which the leader repairs it. A damaged key is tried again from time to time, because an operator
 * may have restored its objects. */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_FETCH_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_FETCH_H

#include "node/member/tier/tier_jobs.h"

struct cold_download;

struct tier_item {
    struct tier_object object;
    unsigned facts;  /* what is known about the objects: a mask of enum tier_fact */
    unsigned wanted; /* mask of enum tier_fact that should be established, as of the last tick */
    bool is_suspect;
    bool is_in_use;       /* the part is thawed, and the state has its intact file */
    bool is_held;         /* the part's file is protected from cleanup by tsdb_tier_hold_file() */
    bool is_told;         /* tsdb_tier_set_verified() was called */
    bool file_is_checked; /* the local file was checked since is_held was set */
    /* Part repair was told of the file, so that it opens it for the thawed part. */
    bool is_announced;
    /* The leader's log index when it stopped asking for the file; 0: it still asks. The cause may
     * be an entry up to this index that is not applied here yet. */
    uint64_t index_unordered;
    unsigned damage_count;
    uint64_t damaged_ms;
};

enum tier_fetch_kind { TIER_FETCH_VERIFY, TIER_FETCH_FILE, TIER_FETCH_CHECK, TIER_FETCH_CANCEL };

struct tier_fetcher {
    struct tier_item *items;
    size_t count;
    size_t capacity;
    bool lacks_space;
    bool is_task_void; /* the state was replaced since the current task began */
    struct {
        enum tier_fetch_kind kind;
        struct tier_object object;
        struct part_info info;          /* only for TIER_FETCH_CHECK */
        struct cold_download *download; /* NULL: none is open */
        uint64_t size;                  /* bytes read by the last step */
        bool is_done;
    } task;
};

extern const struct tier_job_ops tier_fetch_job;

/* Updates the wanted downloads from the leader's orders and the state. Fills in the 'notes' and
 * 'trouble' of our report. */
void tier_fetch_tick(struct member *m);
/* Schedules a verification of a cold part's objects. */
void tier_fetch_suspect(struct member *m, const struct tier_object *object);
void tier_fetch_forget(struct member *m);
void tier_fetch_deinit(struct tier_fetcher *f);

#endif
