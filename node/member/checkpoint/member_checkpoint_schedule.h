/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when the leader or a standalone node proposes a checkpoint, and holds
 * the clients' requests for one. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_CHECKPOINT_SCHEDULE_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_CHECKPOINT_SCHEDULE_H

#include <stdint.h>

#include "base/bytes.h"
#include "node/member/member.h"
#include "node/member/member_request.h"
#include "raft/entry.h"

struct lost_parts;

struct member_schedule {
    uint64_t next_ms; /* when the checkpoint interval ends; 0: not set yet */
    /* Earliest time for another proposal, unless the last one is applied first. */
    uint64_t retry_ms;
    uint64_t disk_full_ms; /* before this time, a full disk triggers no further checkpoint */
    /* Log index of the last proposed checkpoint; no other is proposed while it is pending. */
    uint64_t index_proposed;
    uint64_t index_needed;  /* see member_checkpoint_need() */
    uint64_t index_changed; /* the last applied entry whose changes call for a checkpoint */
    uint64_t log_size;      /* bytes of entries applied since the last checkpoint */
    bool lacked_users;      /* at the last tick */
    struct request_list requests;
};

void member_checkpoint_propose(struct member *m);
/* Proposes a checkpoint that takes on no other work. It may follow one that is not written yet. */
void member_checkpoint_propose_plain(struct member *m);
/* Proposes a checkpoint that neither continues nor plans a compaction of the listed parts. */
void member_checkpoint_propose_skipping(struct member *m, const struct lost_parts *skipped);
/* Appends the body of a CHECKPOINT command that is proposed now. */
void member_checkpoint_body(const struct member *m, struct buf *out);
/* A checkpoint is due until one covers 'index', for example because the disk has lost entries that
 * only memory still has. */
void member_checkpoint_need(struct member *m, uint64_t index);
/* Fails the clients' checkpoint requests, because the node no longer leads. */
void member_checkpoints_lost(struct member *m);
void member_schedule_tick(struct member *m);
/* Checkpoint 'index' is complete: replies to the requests that it covers. */
void member_schedule_reply(struct member *m, uint64_t index);
/* Counts an applied entry toward the next checkpoint. 'is_change': the entry has changes that call
 * for one. */
void member_schedule_applied(struct member *m, const struct entry *entry, bool is_change);
/* Starts a new checkpoint interval. */
void member_schedule_restart(struct member *m);
/* Resets the schedule when a checkpoint begins. */
void member_schedule_frozen(struct member *m);
/* Ends the current checkpoint interval at once. */
void member_schedule_now(struct member *m);
/* Moves the next checkpoint as if the new interval had applied since the last
 * one. */
void member_schedule_interval_changed(struct member *m, uint64_t old_ms);
/* Another checkpoint is due or requested, so the current one should not pause. */
bool member_schedule_is_urgent(const struct member *m);

#endif
