/* SPDX-License-Identifier: Apache-2.0 */
/* The interface through which a member (member.h) reaches its process or the simulator. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_HOST_H
#define TIDEMARK_NODE_MEMBER_MEMBER_HOST_H

#include "node/cluster/identity.h"
#include "node/member/lane.h"

/* The callbacks through which a member reaches threads, the network and the process. None of them
 * blocks. */
struct member_host {
    void *context;
    /* Takes the job, runs its work() on its lane, and then its done() on the loop. */
    void (*submit)(void *context, struct job *job);
    /* Sends an encoded PeerMessage. Returns false if it was dropped, because the peer is not
     * connected or its send queue is full. */
    bool (*send)(void *context, uint64_t peer_id, struct bytes message);
    /* Sets the peer addresses to keep links to, in addition to the peers that connect to us. */
    void (*dial)(void *context, const char *const *addresses, size_t count);
    /* The member answers each link offered by member_hello() with one of accept(), refuse() and
     * ask(). */
    void (*accept)(void *context, uint64_t offer);
    void (*refuse)(void *context, uint64_t offer, const struct peer_refusal *refusal);
    void (*ask)(void *context, uint64_t offer, uint64_t start_counter);
    /* Our Hello changed: use member_make_hello() again. */
    void (*hello_changed)(void *context);
    /* Closes the link to a peer. The host reconnects by itself. */
    void (*disconnect)(void *context, uint64_t peer_id, const char *reason);
    /* A peer asks for our status: member_answer_status() is called, now or later. */
    void (*status)(void *context, uint64_t peer_id, uint64_t token);
    /* A peer has forwarded the cancel request of a SQL client. Returns whether a connection of this
     * node has that key. May be NULL. */
    bool (*cancel_statement)(void *context, uint32_t process_id, uint32_t secret);
    /* Appends the response to a peer's request of member_ask_sessions(). May be NULL. */
    void (*sessions)(void *context, struct bytes request, struct buf *response);
    /* A setting was applied. */
    void (*settings_changed)(void *context);
    /* Whether any client call is still unanswered, which delays a clean stop. NULL counts as
     * false. */
    bool (*has_calls)(void *context);
    /* The member is done: end the process with this code. Called once. */
    void (*stopped)(void *context, int exit_code, const char *reason);
};

#endif
