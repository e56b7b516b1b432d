/* SPDX-License-Identifier: Apache-2.0 */
/* The state STARTING: loads the Raft log, waits until the reachable voters have
 * accepted this node's identity (safety-rules.md B2), and starts the replica. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RAFT_LOAD_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RAFT_LOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/cluster/identity.h"
#include "node/disk/log_map.h"
#include "node/member/member.h"
#include "raft/entry.h"

/* How long a starting node waits for the voters to accept its identity. */
enum { MEMBER_GATE_MS = 1000 };

struct member_loader {
    struct log_map map;     /* summary of the Raft log; valid in STARTING and REPAIRING */
    struct entry **entries; /* the intact entries after the checkpoint */
    size_t count;
    uint64_t index_first;
    bool ready; /* loading is complete */
    struct identity_gate gate;
    bool gate_ready;       /* 'gate' is initialized */
    uint64_t gate_open_ms; /* a voter that is silent until then counts as unreachable */
};

/* Enters STARTING and begins to load the log. */
void member_raft_load(struct member *m);
/* Starts the replica if the log is loaded and all reachable voters have accepted this node's
 * identity. */
void member_raft_try_start(struct member *m);
/* Drops what was loaded. */
void member_loader_close(struct member *m);

/* Carries out ACTION_READ_LOG. */
void member_raft_read_log(struct member *m, const struct action *a);
/* Releases each entry and frees the array. */
void member_free_entries(struct entry **entries, size_t count);
/* Replaces the summary of the Raft log. Takes ownership of the contents of *map, and empties it. */
void member_loader_set_map(struct member *m, struct log_map *map);
/* Stops waiting for this peer before starting Raft. It has accepted this node's start, or cannot
 * vouch for it. */
void member_loader_peer_answered(struct member *m, uint64_t peer_id);
void member_loader_peer_down(struct member *m, uint64_t peer_id);

#endif
