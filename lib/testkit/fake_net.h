/* SPDX-License-Identifier: Apache-2.0 */
/* A deterministic simulated network of nodes 0, 1, 2, ... in virtual time.
 *
 * Two nodes have at most one link. Each side has its own view of the link, and learns of changes
 * through events:
 *
 *   connect ──► UP at the peer, then UP here
 *           ──► REFUSED      the peer's host is up, but its process is dead
 *           ──► UNREACHABLE  the attempt timed out
 *   UP ──► MESSAGE ... ──► DOWN   the peer closed the link or died,
 *                                 or the link was blocked for break_us
 *
 * Every link has an epoch, and a message is delivered only on the link of its epoch. If that
 * link is gone, the sender's side goes down, as after a TCP reset.
 *
 * With 'fifo', messages arrive in order. Otherwise they may be reordered or duplicated. In both
 * modes single messages may be lost, as when a full queue drops them. A blocked direction holds
 * its messages until it is unblocked or the link breaks. Messages never overtake UP or DOWN.
 *
 *   while (fake_net_deliver(net, now_us, &event)) { ... }
 *   now_us = fake_net_next_us(net);
 *
 * A fake net belongs to one thread. */
#ifndef TIDEMARK_TESTKIT_FAKE_NET_H
#define TIDEMARK_TESTKIT_FAKE_NET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

enum { FAKE_NET_NODES_MAX = 32 };

struct fake_net;

struct fake_net_options {
    bool fifo;
    uint64_t delay_min_us; /* one-way delay of each message */
    uint64_t delay_max_us;
    uint64_t slow_max_us; /* maximum extra delay of a slow message */
    uint32_t slow_per_million;
    uint32_t loss_per_million;
    uint32_t duplicate_per_million; /* must be 0 with 'fifo' */
    uint64_t bytes_per_second;      /* of each direction of a link; 0: unlimited */
    uint64_t connect_timeout_us;
    uint64_t break_us; /* a link goes down after holding messages for this long */
};

enum fake_net_event_kind {
    FAKE_NET_UP,
    FAKE_NET_MESSAGE,
    FAKE_NET_DOWN,
    FAKE_NET_REFUSED,
    FAKE_NET_UNREACHABLE
};

struct fake_net_event {
    enum fake_net_event_kind kind;
    size_t node; /* who gets the event */
    size_t peer; /* at the other end */
    uint64_t epoch;
    struct bytes data; /* MESSAGE only; valid until the next fake_net_deliver() */
};

struct fake_net_counts {
    uint64_t sent;       /* accepted by fake_net_send() */
    uint64_t delivered;  /* duplicates included */
    uint64_t lost;       /* randomly dropped */
    uint64_t duplicated; /* randomly duplicated */
    uint64_t stale;      /* dropped because their link was gone */
    uint64_t ups;
    uint64_t downs;
};

/* All nodes alive, no link up, nothing blocked. */
struct fake_net *fake_net_create(size_t node_count, uint64_t seed,
                                 const struct fake_net_options *options);
void fake_net_destroy(struct fake_net *net);
/* The new options apply to messages sent from now on. */
void fake_net_set_options(struct fake_net *net, const struct fake_net_options *options);

/* --- links --- */

/* Starts a connection attempt, unless 'from' already has a link or an attempt to 'to'. */
void fake_net_connect(struct fake_net *net, size_t from, size_t to, uint64_t now_us);
/* Ends from's side at once, without an event there. What was sent still arrives. */
void fake_net_close(struct fake_net *net, size_t from, size_t to, uint64_t now_us);
bool fake_net_is_up(const struct fake_net *net, size_t node, size_t peer); /* node's view */
/* Sends a copy of 'data'. Returns false and sends nothing if 'from' knows that the link is down. */
bool fake_net_send(struct fake_net *net, size_t from, size_t to, struct bytes data,
                   uint64_t now_us);
/* Whether a limited link is carrying bytes from 'peer' to 'node'. */
bool fake_net_is_receiving(const struct fake_net *net, size_t node, size_t peer, uint64_t now_us);

/* --- time --- */

/* The next event that is due at 'now_us' (which never goes back), in order. */
bool fake_net_deliver(struct fake_net *net, uint64_t now_us, struct fake_net_event *event);
/* Returns when fake_net_deliver() next has work, or UINT64_MAX if nothing is pending. */
uint64_t fake_net_next_us(const struct fake_net *net);

/* --- faults --- */

void fake_net_block(struct fake_net *net, size_t from, size_t to, bool blocked,
                    uint64_t now_us); /* one way */
/* What one direction suffers in addition. A zeroed struct is a healthy direction. */
struct fake_net_trouble {
    uint64_t delay_us;
    /* As with TCP, a lost packet arrives this much later. With 'fifo' it holds up those behind it. */
    uint64_t resend_us;
    uint32_t resends_per_million;
};
void fake_net_degrade(struct fake_net *net, size_t from, size_t to,
                      struct fake_net_trouble trouble);
/* Nodes of different groups can't reach each other, those of one group can. */
void fake_net_partition(struct fake_net *net, const unsigned *group_of_node, uint64_t now_us);
void fake_net_heal(struct fake_net *net, uint64_t now_us); /* opens and heals every direction */

/* Kills a node's process. Its peers receive the messages that it has already sent and then DOWN,
 * and new connections are refused. With 'host_too', the peers are not notified and attempts time
 * out. */
void fake_net_kill(struct fake_net *net, size_t node, bool host_too, uint64_t now_us);
void fake_net_start(struct fake_net *net, size_t node, uint64_t now_us);
/* Pauses or resumes a process. Its links stay up, and its events wait until it resumes. */
void fake_net_pause(struct fake_net *net, size_t node, bool paused);
/* Breaks a link as a reset does: DOWN at both sides, messages in flight are lost. */
void fake_net_reset(struct fake_net *net, size_t a, size_t b, uint64_t now_us);

struct fake_net_counts fake_net_counts(const struct fake_net *net);
size_t fake_net_in_flight(const struct fake_net *net); /* messages sent and not yet delivered */

#endif
