/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of the peer links, shared by their three sources only:
 *
 *   peer_net.c     what the owner uses; who is known; which link a peer has
 *   peer_link.c    one connection: hand-shake, frames, silence
 *   peer_target.c  one address that is dialed, and the question whether a peer is dead */
#ifndef TIDEMARK_RPC_PEER_NET_PARTS_H
#define TIDEMARK_RPC_PEER_NET_PARTS_H

#include <sys/queue.h>

#include "base/log_news.h"
#include "base/random.h"
#include "rpc/net_conn.h"
#include "rpc/net_listener.h"
#include "rpc/peer_frame.h"
#include "rpc/peer_net.h"

enum {
    PEER_HANDSHAKE_SIZE_MAX = 8 * 1024, /* limit for a frame during the handshake */
    PEERS_MAX = 4 * LIMIT_NODES_MAX,    /* capacity of the peer table */
    PEER_ASKS_MAX = 4,                  /* limit of nonce requests on one connection */
    /* A refused connection this soon after a link ends means that the peer is dead. */
    PEER_DEAD_MS = 2000,
};

struct peer_target;

/*   dialer:    DIALING ─► AWAIT_WELCOME ◄─► DECIDING ─► UP
 *   acceptor:  AWAIT_HELLO ◄─► DECIDING ─► AWAIT_WELCOME ─► UP
 *   any state ─► ENDED */
enum link_state {
    LINK_DIALING,
    LINK_AWAIT_HELLO,
    LINK_AWAIT_WELCOME,
    LINK_DECIDING, /* waiting for the owner to accept or reject the Hello */
    LINK_UP,
    LINK_ENDED
};

struct peer_link {
    struct net_conn conn; /* must be the first member */
    struct peer_net *net;
    enum link_state state;
    bool dialed;                /* this node opened the connection */
    struct peer_target *target; /* the address that was dialed, or NULL */
    bool has_hello;
    struct peer_hello hello; /* the peer's identity */
    uint64_t offer;          /* identifies the pending decision in LINK_DECIDING */
    unsigned asks;           /* nonce requests so far, by either side */
    struct peer_inbox inbox;
    uint64_t due_ms;   /* deadline of the current handshake step */
    uint64_t heard_ms; /* when input last arrived, in LINK_UP */
    uint64_t said_ms;
    uint64_t sweep; /* number of the last sweep that visited this link */
    bool leaving;   /* in net->leaving, else in net->links unless ENDED */
    LIST_ENTRY(peer_link) entry;
};
LIST_HEAD(peer_link_list, peer_link);

/* A node that has, or has had, a link. */
struct peer {
    uint64_t id;                        /* 0: free slot */
    struct peer_link *link;             /* the established link, or NULL */
    char name[LIMIT_NAME_SIZE_MAX + 1]; /* from the last link that went down */
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    uint64_t dead_until_ms; /* until then, a refused connection means that the peer is dead */
    struct peer_stats stats;
};

struct peer_target {
    struct peer_net *net;
    char text[LIMIT_ADDRESS_SIZE_MAX + 1];
    struct net_address address;
    uint64_t id; /* the node last found at this address; 0: none yet */
    /* That node is linked at another address, so a refusal here does not mean it is dead. */
    bool moved;
    bool slow;              /* retry slowly: the address rejected this node, or is its own */
    bool plain;             /* the next attempt is without TLS */
    struct peer_link *link; /* the current connection to this address, or NULL */
    unsigned failures;      /* consecutive failed attempts */
    struct net_timer timer; /* schedules the next attempt */
    LIST_ENTRY(peer_target) entry;
};
LIST_HEAD(peer_target_list, peer_target);

/* A connection attempt that tests whether a lost peer's port is still open. */
struct probe {
    struct net_conn conn; /* must be the first member */
    struct peer_net *net;
    uint64_t id;
    struct net_address address;
    bool is_repeated;
    LIST_ENTRY(probe) entry;
};
LIST_HEAD(probe_list, probe);

struct peer_net {
    struct peer_net_options
        options; /* with defaults filled in; 'events' is still borrowed from the caller */
    struct peer_hello hello; /* this node's identity */
    struct log_news news;    /* limits repeated log messages about rejections */
    enum peer_plain plain;
    struct random random;
    struct net_loop loop;
    struct net_listener listener;
    struct net_timer sweep_timer;
    uint64_t sweep_every_ms;
    uint64_t sweep_last_ms;
    uint64_t sweeps;
    uint64_t offers; /* the last offer number issued */
    bool closed;
    struct peer_link_list links;
    struct peer_link_list leaving; /* ended links that are still sending their last output */
    struct probe_list probes;
    size_t link_count; /* total of 'links' and 'leaving' */
    struct peer_target_list targets;
    size_t target_count;
    struct peer peers[PEERS_MAX];
};

/* --- peer_net.c --- */

struct peer *peer_find(struct peer_net *n, uint64_t id);
/* Returns NULL if the peer table is full and all its peers have links. */
struct peer *peer_find_or_add(struct peer_net *n, uint64_t id);
/* Whether 'link' wins against the existing connections to the same peer. */
bool peer_may_stand(struct peer_net *n, const struct peer_link *link);
/* Whether the link loses against another connection to the same run of its peer. */
bool peer_is_duplicate(struct peer_net *n, const struct peer_link *link);
/* Registers a link after its handshake. Of two links to one peer, it ends the loser, which may be
 * this link. */
void peer_link_is_up(struct peer_net *n, struct peer_link *link);
/* Handles the loss of an established link, which is already unlisted: calls down(), redials, and
 * probes whether the peer is dead. */
void peer_link_is_down(struct peer_net *n, struct peer_link *link, const char *reason);
/* Records that the address of peer 'id' refused a TCP connection. */
void peer_refused_dial(struct peer_net *n, uint64_t id);

/* --- peer_link.c --- */

void peer_link_take(struct peer_net *n);
struct peer_link *peer_link_dial(struct peer_target *t);
/* Ends the link at once, with the callbacks that its state requires. Does nothing if it has already
 * ended. */
void peer_link_end(struct peer_link *link, const char *reason);
/* Closes a link in net->leaving without waiting for its last output. */
void peer_link_drop(struct peer_link *link);
/* These apply the owner's decision to a link in LINK_DECIDING. */
void peer_link_accept(struct peer_link *link);
void peer_link_refuse(struct peer_link *link, const struct peer_refusal *refusal);
void peer_link_ask(struct peer_link *link, uint64_t start_counter);
void peer_link_sweep(struct peer_link *link, uint64_t now_ms);

/* --- peer_target.c --- */

struct peer_target *peer_target_open(struct peer_net *n, const char *text,
                                     const struct net_address *address);
/* Stops dialing the address. Ends its link unless that is already up. */
void peer_target_close(struct peer_target *t);
/* Schedules a redial after the target's link has ended. 'refused' means that the TCP connection was
 * refused. */
void peer_target_link_ended(struct peer_target *t, bool refused);
/* Schedules an early redial, because the peer has lost its link. */
void peer_target_wake(struct peer_target *t);
/* Connects to a lost peer's address to test whether its port is still open. */
void peer_probe(struct peer_net *n, const struct net_address *address, uint64_t id);
void peer_probe_end(struct probe *p);

#endif
