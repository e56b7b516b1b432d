/* SPDX-License-Identifier: Apache-2.0 */
/* Commits entries through the local WAL, without Raft, and replays that WAL at
 * startup. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_STANDALONE_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_STANDALONE_H

#include <stdbool.h>
#include <stdint.h>

#include "node/member/member.h"
#include "raft/entry.h"

struct member_standalone {
    uint64_t index; /* index of the last entry submitted to the local WAL */
    uint64_t term;
    uint64_t metadata_index; /* index of the last metadata entry submitted */
    uint64_t replay_after;   /* the checkpoint on which the replay builds */
    uint64_t replay_next; /* where reading resumes when the apply queue is shorter; 0: not paused */
    bool replay_read;     /* the whole WAL is read and is being applied */
    bool ready;           /* the whole WAL is applied */
};

void member_standalone_start(struct member *m);
/* The apply lane finished a batch, which may be the last one of the replay. */
void member_standalone_applied(struct member *m);
/* Appends the entry, which must have the next index, and applies it. With 'sync' its rows are
 * synced first, unless fsync is off. Metadata is always synced. */
void member_standalone_submit(struct member *m, struct entry *entry, bool sync);
/* Switches from Raft to standalone commit for a WAL level change. Commits continue after 'index',
 * with nothing to replay. */
void member_standalone_enter(struct member *m, uint64_t index, uint64_t term);
/* Ends standalone commit, because a WAL level change switches to Raft. */
void member_standalone_leave(struct member *m);

#endif
