/* SPDX-License-Identifier: Apache-2.0 */
/* Truncates the prefix of both logs after a checkpoint. The Raft log keeps what
 * a majority of voters, a slow replica or wal_keep_segments still needs
 * (safety-rules.md E3). Both logs keep what the archive needs. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_TRUNCATE_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_TRUNCATE_H

#include <stdbool.h>
#include <stdint.h>

#include "node/member/member.h"

enum { MEMBER_TRAILING_ENTRIES = 1024 }; /* entries kept below a checkpoint for slow followers */

/* The lowest index that each reason may keep in the Raft log, as of the last checkpoint. All are 0
 * until this process has recorded one. */
struct member_holds {
    uint64_t slot_index;     /* for slow replicas */
    uint64_t trailing_index; /* as one of the MEMBER_TRAILING_ENTRIES */
    uint64_t full_index;     /* for both of these on a full disk: the active segment */
    uint64_t kept_index;     /* by wal_keep_segments */
};

struct member_truncation {
    bool pending; /* the Raft log is truncated once a majority has our checkpoint */
    struct member_holds holds;
    /* Truncate up to this index whatever else retains the log, to remove a corrupt entry. */
    uint64_t index_min;
    char retained_by[200]; /* why the Raft log is not truncated up to the checkpoint */
};

/* The highest checkpoint that a majority of voters has durable; 0: none. */
uint64_t member_checkpoint_majority(const struct member *m);
struct peer;
/* Whether a majority of voters, not counting this node, has exactly the same checkpoint as 'p'. */
bool member_checkpoint_is_of_majority(const struct member *m, const struct peer *p);
/* How far the Raft log may be truncated if none is kept for slow replicas; 0: not at all. */
uint64_t member_truncate_reach_if_halted(struct member *m);
/* Truncates the Raft log on disk up to such an index. The replica must be stopped. */
void member_truncate_stopped(struct member *m, uint64_t index, uint64_t term);
/* Truncates the local WAL at the checkpoint, and the Raft log on disk as far as the replica has in
 * memory. */
void member_truncate_logs(struct member *m);
void member_truncate_tick(struct member *m);
/* A checkpoint is complete. The Raft log is truncated once a majority has it. */
void member_truncate_checkpointed(struct member *m);
/* The next checkpoint begins. If no majority has the last one yet, truncates as
 * far as a majority has an older one. */
void member_truncate_pending(struct member *m);
/* Sets how far back slow replicas and wal_keep_segments hold the Raft log. */
void member_truncate_set_holds(struct member *m, struct member_holds holds);
/* A checkpoint would free log even though nothing changed: log that was kept
 * for a slow replica, or that the previous process did not get to truncate. */
bool member_truncate_is_possible(struct member *m);
/* Allows truncation past entry 'index', which is corrupt here, so that the log below it is useless
 * to followers. Returns false if that was allowed already. */
bool member_truncate_past(struct member *m, uint64_t index);

#endif
