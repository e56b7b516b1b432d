/* SPDX-License-Identifier: Apache-2.0 */
/* Drives the Raft replica (raft/replica.h): feeds it events and carries out its
 * actions. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RAFT_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RAFT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "node/member/member.h"
#include "raft/configuration.h"
#include "raft/replica.h"

struct member_raft {
    /* Counts restarts of the replica; jobs of an older generation are ignored. */
    uint64_t generation;
    struct actions actions;
    bool running_actions;
    uint64_t progress_index; /* the durable index at the last tick */
    /* When the durable index last changed, or the log last held all committed entries. */
    uint64_t progress_ms;
};

/* Gives the replica one event and runs its actions. 'e' may be NULL. */
enum err_code member_raft_step(struct member *m, struct event *event, struct err *e);
/* Tells a peer at once that 'index' is committed, because a client of that peer waits for it. */
void member_raft_announce(struct member *m, uint64_t peer_id, uint64_t index);
void member_run_actions(struct member *m);
void member_raft_tick(struct member *m);
/* Whether this follower has stored nothing for seconds although its leader has committed more. */
bool member_raft_is_stalled(const struct member *m);
/* A link to a peer has come up. */
void member_raft_peer_linked(struct member *m, uint64_t peer_id);
/* Closes the running replica, so that member_raft_load() can start another. Returns false, and does
 * nothing, while a snapshot is replacing the state or the WAL level is changing. */
bool member_raft_stop(struct member *m);
void member_raft_close(struct member *m);
void member_configuration_changed(struct member *m, const struct configuration *c);
/* Starts a new replica from what was loaded. member_run_actions() must follow. */
MUST_CHECK enum err_code member_raft_start(struct member *m, const struct replica_options *options,
                                           const struct replica_state *state, struct err *e);

#endif
