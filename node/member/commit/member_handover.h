/* SPDX-License-Identifier: Apache-2.0 */
/* Carries open requests over a transfer of the leadership (safety-rules-transfers.md).
 *
 * A handover is a limited time in which requests wait for the next leader instead of failing. The
 * leader begins one with its transfer. A follower begins one when it loses a leader that it has just
 * heard. No command is sent twice, and no step waits for the former leader's disk.
 *
 *   former leader   holds new commands, also the forwarded ones, and passes them to its successor
 *   follower        awaits the former leader's responses, and holds new commands behind them
 *   new leader      holds commands until it can check their rights
 *   any node        repeats the reads that were refused
 *
 * A former leader that stops first sends a farewell to each peer. Links keep their order. So the
 * response shows that the peer has all earlier responses, and that no command of it is on its way. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_HANDOVER_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_HANDOVER_H

#include "node/member/member_peer.h"
#include "node/member/member_request.h"
#include "node/member/member_weaken.h"

/* Test switches, as in member_weaken.h. A scene sets them in a running member. */
enum handover_weaken {
    HANDOVER_WEAKEN_RELAYS = 1U << 0,   /* X1: a former leader passes commands on at any time */
    HANDOVER_WEAKEN_OUTCOMES = 1U << 1, /* X2: the result of any entry at that index counts */
    HANDOVER_WEAKEN_LEASES = 1U << 2,   /* L1: a new leader ignores the leases of absent nodes */
    HANDOVER_WEAKEN_REFUSAL = 1U << 3,  /* X4: a transfer begins however slow the disks are */
};

struct held_commands {
    struct request_list list;
    uint64_t since_ms; /* when the first of them began to wait */
};

struct member_handover {
    uint64_t until_ms;        /* the end of the latest handover; 0: none */
    uint64_t relays_until_ms; /* the end of the latest handover that this node began as leader */
    uint64_t leader;          /* as of the last change of role; 0: unknown */
    uint64_t heard_ms;        /* when that leader was last heard */
    uint64_t changed_ms;      /* when 'leader' changed */
    bool leader_leaves;       /* that leader has sent its farewell */
    uint64_t silent_leader;   /* the previous leader, if it was lost without a handover */
    uint64_t refused_term;    /* the latest term in which a refused read began a handover */

    /* Two queues, because this node's commands may wait for some that a peer passes back to it. */
    struct held_commands own, of_peers;
    bool releasing; /* commands are being proposed again */
    struct request_list reads;
    uint64_t reads_ms; /* when to repeat them */

    bool farewell_due; /* this node has led or answered a peer since its last farewell */
    uint64_t farewell_token;
    uint64_t farewell_peers[MEMBER_PEERS_MAX]; /* those that have not responded; 0: free */
    unsigned weaken;                           /* enum handover_weaken */
};

static inline bool handover_is_weakened(const struct member_handover *h, enum handover_weaken rule)
{
    return MEMBER_CAN_WEAKEN != 0 && (h->weaken & (unsigned)rule) != 0;
}

uint64_t member_handover_length_ms(const struct member *m);
/* This node leads, and is about to give the leadership away. */
void member_handover_begin(struct member *m);
/* Follows each change of role. 'leader' is 0 if none is known. */
void member_handover_role(struct member *m, uint64_t leader);
void member_handover_heard(struct member *m, uint64_t peer_id);
/* Whether this node takes forwarded commands even if it stops or no longer leads. */
bool member_handover_relays(const struct member *m);
/* Whether the former leader 'peer_id' is expected to answer the requests that it got. */
bool member_handover_awaits(const struct member *m, uint64_t peer_id);

/* Holds a command during a handover. A command that is sent to a paused leader ends with an unknown
 * outcome, so it is also held for up to half a second while the leader is connected but overdue.
 * True: the command waits, or was refused because the queue is full. */
bool member_handover_hold(struct member *m, const struct command *command,
                          struct member_request *r);
/* Fails a read that got no read index, or repeats it soon during a handover. */
void member_handover_fail_read(struct member *m, struct member_request *r, const char *why);
/* A peer has refused a read. It has just lost the leadership, or has just won it. */
void member_handover_read_refused(struct member *m);

void member_handover_take_farewell(struct member *m, uint64_t peer_id);
/* False: the token is not that of a farewell. */
bool member_handover_take_response(struct member *m, uint64_t peer_id, uint64_t token);
/* Whether a stop now could fail a request of a peer. */
bool member_handover_delays_stop(const struct member *m);

void member_handover_tick(struct member *m);
uint64_t member_handover_deadline_ms(const struct member *m); /* UINT64_MAX: none */

#endif
