/* SPDX-License-Identifier: Apache-2.0 */
/* Completes the writes that applying has refused because they need rows of cold parts (safety rule
 * O6). Every write of every protocol passes through here, on the node that proposed it.
 *
 *   IDLE ── a write waits ──► READING ── old rows are missing ──► PROPOSING
 *     ▲                        │   ▲                                 │
 *     └─ the write is proposed ┘   └─────── they are applied ────────┘
 *        again, or has failed
 *
 * READING makes recall steps (tsdb/transaction/recall.h) on LANE_COLD. They are a transaction of
 * their own, which changes nothing visible and so needs no request id. The write then follows as it
 * was, with its own id. Only a transaction with a snapshot gets the steps in front of its own,
 * because it would conflict with an earlier recall.
 *
 * The writes are served one at a time, in the order of their refusals. Other writes pass them. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RECALL_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RECALL_H

#include "node/member/member_request.h"

enum recall_state { RECALL_IDLE, RECALL_READING, RECALL_PROPOSING };

struct entry;
struct refused_write;

struct member_recall {
    struct member_request proposal; /* must be the first field */
    enum recall_state state;
    struct request_list waiting;
    /* The refused writes, including those whose requests have left 'waiting'. */
    struct refused_write *first;
    struct refused_write *last;
    size_t size;    /* bytes of log entries that the refused writes keep in memory */
    uint64_t count; /* writes that were proposed again */
};

/* The location of a command in the log: the fragments of a large command, or a position within one
 * entry. */
struct logged_command {
    struct entry *const *entries;
    size_t entry_count;
    size_t position; /* the command's position among those of its entry */
    size_t command_count;
};

/* Takes over a write that was refused because it needs rows of cold parts. If it returns false, the
 * caller replies with that refusal. */
bool member_recall_take(struct member *m, const struct logged_command *command,
                        struct member_request *r);
/* Cancels the read of cold rows if its request is gone, or if it delays a stop or a snapshot
 * install. */
void member_recall_tick(struct member *m);
/* Writes proposed again since the node started. */
uint64_t member_recall_count(const struct member *m);
void member_recall_close(struct member *m);

#endif
