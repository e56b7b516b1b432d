/* SPDX-License-Identifier: Apache-2.0 */
/* Runs committed entries through the apply lane, in order and one batch at a
 * time. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_APPLY_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_APPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/commit/member_parse.h"
#include "node/member/member.h"
#include "raft/entry.h"

enum { MEMBER_APPLY_ENTRIES_MAX = 256 }; /* entries in one batch */

/* Holds one reference to each entry from 'head' to 'count'. */
struct entry_queue {
    struct entry **items;
    size_t head;
    size_t count;
    size_t capacity;
};

struct apply_batch;

struct member_apply {
    /* Entries that are committed but not yet submitted to the apply lane. */
    struct entry_queue queue;
    struct apply_batch *batch; /* on the apply lane, or waiting for its parse job; NULL: none */
    struct member_parser parser;
    struct apply_batch *free_batches;
    uint64_t term;      /* term of the last applied entry */
    bool copy_skipped;  /* the last copy to the local WAL found the disk full */
    uint64_t cut_index; /* a batch ends with this entry; 0: none */
    bool is_held;       /* the next batch waits until the reads at cut_index are served */
    /* When to try an entry again that needs an unreadable ended file (rule Y2); 0: none waits. */
    uint64_t retry_ms;
};

/* Queues a committed entry for applying, and takes over the caller's reference. */
void member_apply_push(struct member *m, struct entry *entry);
/* Submits the next batch, if the lane is free. */
void member_apply_pump(struct member *m);
/* Tries the entry again that waits for a repair. */
void member_apply_tick(struct member *m);
/* A parse job has ended: submits the batch that waits for it, if any. */
void member_apply_parsed(struct member *m, const struct parse_job *job);
/* Ends a batch at 'index', so that a read that waits for it sees exactly that state. Replaces the
 * previous such request. */
void member_apply_cut_at(struct member *m, uint64_t index);
/* Drops the queued entries. */
void member_apply_clear(struct member *m);
bool member_is_checkpoint(const struct entry *entry);
/* Whether a batch has left the queue and is not applied yet. */
bool member_apply_is_busy(const struct member *m);
/* The number of entries that wait for the lane. */
size_t member_apply_queued(const struct member *m);
bool member_apply_next_is_checkpoint(const struct member *m);
/* Makes a newly opened tsdb the member's state, and takes ownership of it. */
void member_apply_set_state(struct member *m, struct tsdb *db);
void member_apply_close(struct member *m);

#endif
