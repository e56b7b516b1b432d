/* SPDX-License-Identifier: Apache-2.0 */
/* Leadership checks for linearizable reads (Raft's ReadIndex).
 *
 * A leader may have been deposed without knowing it. Before a read, it notes its commit index
 * and sends a round of pings to the voters. If a majority, including itself, is still in its
 * term, no later leader had committed anything when the round began. One round serves all reads
 * that arrived before it started. Later reads wait for the next round.
 *
 *   waiting ── begin ──► served by the round ── majority ──► ready
 *      └──────────────── leadership lost ──────────────────► failed */
#ifndef TIDEMARK_RAFT_RAFT_READS_H
#define TIDEMARK_RAFT_RAFT_READS_H

#include "raft/configuration.h"

struct raft_round {
    bool running;
    uint64_t number;               /* identifies the round in pings and pongs */
    uint64_t index;                /* commit index at the start of the round */
    uint64_t asked_ms;             /* when the pings were last sent */
    uint64_t ids[LIMIT_NODES_MAX]; /* who has answered, ourselves included */
    size_t id_count;
};

void raft_round_begin(struct raft_round *r, uint64_t number, uint64_t index, uint64_t now_ms);
/* Records a server's response. Ignores duplicates and responses to other rounds. */
void raft_round_answer(struct raft_round *r, uint64_t number, uint64_t id);
bool raft_round_has(const struct raft_round *r, uint64_t id);

struct raft_reads {
    struct raft_round round;
    uint64_t *waiting; /* tokens of the reads for the next round */
    size_t waiting_count;
    size_t waiting_capacity;
    uint64_t *served; /* tokens of the reads in the running round */
    size_t served_count;
    size_t served_capacity;
};

void raft_reads_deinit(struct raft_reads *r);
/* Queues a read. Returns ERR_FULL if LIMIT_READS_WAITING reads are pending. */
MUST_CHECK enum err_code raft_reads_add(struct raft_reads *r, uint64_t token, struct err *e);
/* Starts a round for all waiting reads. There must be at least one, and no round may be running. */
void raft_reads_begin(struct raft_reads *r, uint64_t number, uint64_t index, uint64_t now_ms);

#endif
