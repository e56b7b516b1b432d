/* SPDX-License-Identifier: Apache-2.0 */
/* Runs committed entries through the apply lane, in order and one batch at a
 * time. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_APPLY_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_APPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "node/member/lane.h"
#include "node/member/member.h"
#include "raft/entry.h"

enum { MEMBER_APPLY_ENTRIES_MAX = 64 }; /* in one batch */

/* Holds one reference to each entry from 'head' to 'count'. */
struct entry_queue {
    struct entry **items;
    size_t head;
    size_t count;
    size_t capacity;
};

/* Entries being applied, and their results. */
struct apply_batch {
    struct job job; /* on LANE_APPLY, then for the local copy on LANE_LOG */
    struct member *member;
    struct apply_batch *next_free;
    size_t count;
    struct entry *entries[MEMBER_APPLY_ENTRIES_MAX];
    struct tsdb_results results[MEMBER_APPLY_ENTRIES_MAX];
    enum err_code code;
    struct err err;
    bool wait_copy; /* replies wait until the local copy is synced */
    bool copy_metadata_only;
};

struct member_apply {
    struct entry_queue queue;  /* committed, not yet on the lane */
    struct apply_batch *batch; /* on the apply lane; NULL: none */
    struct apply_batch *free_batches;
    uint64_t term;     /* of the last applied entry */
    bool copy_skipped; /* the last copy to the local WAL found the disk full */
};

/* Takes the reference. */
void member_apply_push(struct member *m, struct entry *entry);
/* Submits the next batch, if the lane is free. */
void member_apply_pump(struct member *m);
/* Drops the queued entries. */
void member_apply_clear(struct member *m);
bool member_is_checkpoint(const struct entry *entry);

#endif
