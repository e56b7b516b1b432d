/* SPDX-License-Identifier: Apache-2.0 */
/* Stopping the member: a clean shutdown, a fail-stop, or a restart without the
 * checkpoint or the node identity. Each ends in host.stopped() once no job is
 * in flight. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_STOP_H
#define TIDEMARK_NODE_MEMBER_MEMBER_STOP_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "node/member/member.h"

struct member_stop {
    int exit_code;
    char reason[ERR_TEXT_SIZE];
    bool requested;       /* a clean shutdown has begun */
    uint64_t deadline_ms; /* when the shutdown stops waiting for open work */
    /* Log index of the last checkpoint proposed for the shutdown; 0: none yet. */
    uint64_t checkpoint_index;
    atomic_bool closed; /* the member's modules are closed; long jobs poll this */
};

/* Fail-stop: the node leaves the cluster at once and exits with 1. */
void member_fail(struct member *m, const char *format, ...) ERR_FORMAT(2, 3);
/* Stops the member, which the host then opens again from the disk. */
void member_restart(struct member *m, const char *why);
/* The node may no longer vote under its id (safety-rules.md B3). Its data is set
 * aside and it restarts as a new node. */
void member_give_up_identity(struct member *m, const char *why);
/* Like member_give_up_identity(), but the checkpoints are set aside too (rule A12). */
void member_give_up_history(struct member *m, const char *why);
/* The checkpoint is unusable. The node restarts without it and rebuilds its
 * state from the log or from a peer's snapshot. */
void member_checkpoint_lost(struct member *m, const char *why);
void member_stop_tick(struct member *m);
/* The last step of a tick: STOPPING becomes STOPPED when no job is in flight. */
void member_end_if_idle(struct member *m);
/* A clean shutdown has begun. The member still works until it is drained. */
bool member_is_draining(const struct member *m);

#endif
