/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks which node is the leader, and transfers leadership. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_LEADERSHIP_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_LEADERSHIP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "node/member/member.h"
#include "node/member/member_request.h"

struct member_leadership {
    struct request_list transfers; /* the pending transfer request; at most one */
    uint64_t role_ms;              /* when the Raft role last changed */
    /* The last log index at that role change; a leader is up to date once it is applied. */
    uint64_t role_index;
};

bool member_is_leader(const struct member *m);
/* The leader's client address; "": unknown. */
const char *member_leader_address(struct member *m, char dst[LIMIT_ADDRESS_SIZE_MAX + 1]);
/* Why no leader is known, as text for a client. */
const char *member_why_no_leader(const struct member *m);
/* Returns the error message for a request that only the leader serves: 'text' if a leader is known,
 * or else the reason why none is. */
const char *member_why_not_here(const struct member *m, const char *text);

/* Whether the voter responds, has disk space and nearly all of our log, and is not shunned. */
bool member_leadership_is_fit(const struct member *m, uint64_t id);
/* Whether this node leads, and a transfer is under way. */
bool member_leadership_is_moving(const struct member *m);
/* The connected voter that can lead best. A fit one is preferred, then one that reaches more voters,
 * then the one with most of the log. 0: all are absent or stalled, or we do not lead. */
uint64_t member_leadership_successor(const struct member *m);
/* Starts a transfer to the voter 'id', or with 0 to the one with most of the log. Open requests are
 * carried over (member_handover.h). 'e' may be NULL. */
enum err_code member_leadership_transfer_to(struct member *m, uint64_t id, struct err *e);
/* Starts a transfer to the successor, if there is one. May be called
 * repeatedly. */
void member_leadership_transfer(struct member *m);
/* Replies to a transfer request once its outcome is known. Called after every
 * step of the replica and when the replica closes. */
void member_leadership_settle(struct member *m);
/* Records the time and the log index of a change of the Raft role. */
void member_leadership_role(struct member *m);
/* Entries from before the last change of role are not all applied, so the state
 * may be outdated. */
bool member_leadership_is_behind(const struct member *m);

#endif
