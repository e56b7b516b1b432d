/* SPDX-License-Identifier: Apache-2.0 */
/* A lock server on node 9, the clients of the nodes 1 and 2, and a log that applies at once. */
#ifndef TIDEMARK_LOCKS_TEST_LOCK_NET_H
#define TIDEMARK_LOCKS_TEST_LOCK_NET_H

#include "base/check.h"
#include "locks/lock_client.h"
#include "locks/lock_server.h"

enum { NET_LEADER = 9, NET_TIMEOUT_MS = 2000, NET_CLAIM_MS = 1000, NET_STEP_MS = 10 };
enum { NET_FIRST = 1 << 1, NET_SECOND = 1 << 2, NET_BOTH = NET_FIRST | NET_SECOND };

struct net_node {
    struct lock_net *net;
    struct lock_client *client;
    uint64_t lease;
    uint64_t lost_ms;
    struct buf up, down; /* messages on their way, each a blob */
    bool is_cut;         /* they are lost */
    bool is_paused;      /* it does nothing, and they wait */
    size_t up_count, down_count;
    uint64_t announced;
};

struct lock_net {
    struct lock_server *server;
    struct net_node nodes[3]; /* the first is not used */
    uint64_t now_ms;
    uint64_t index; /* of the log */
    bool log_stalls;
};

struct net_call {
    struct lock_call call; /* first */
    struct lock lock;
    const char *result; /* "open", an outcome, or the name of an error */
    bool granted;
    uint64_t done_ms;
};

static inline void net_queue(struct buf *queue, const struct lock_message *message)
{
    struct buf encoded = {0};
    lock_message_put(&encoded, message);
    buf_put_blob(queue, buf_bytes(&encoded));
    buf_deinit(&encoded);
}

static inline void net_send_up(void *context, uint64_t node, const struct lock_message *message)
{
    struct net_node *n = context;
    n->up_count++;
    if (node == NET_LEADER) {
        net_queue(&n->up, message);
    }
}

static inline void net_send_down(void *context, uint64_t node, const struct lock_message *message)
{
    struct net_node *n = &((struct lock_net *)context)->nodes[node];
    n->down_count++;
    net_queue(&n->down, message);
}

static inline void net_lease_changed(void *context, uint64_t lease, const char *why)
{
    struct net_node *n = context;
    (void)why;
    n->lease = lease;
    n->lost_ms = lease == 0 ? n->net->now_ms : n->lost_ms;
}

static inline uint64_t net_timeout_ms(void *context, uint64_t node)
{
    (void)context;
    (void)node;
    return NET_TIMEOUT_MS;
}

static inline void net_announce(void *context, uint64_t node, uint64_t index)
{
    ((struct lock_net *)context)->nodes[node].announced = index;
}

/* Forgets all, as a leader does in a new term. */
static inline void net_restart_server(struct lock_net *net)
{
    const struct lock_server_host host = {net, net_send_down, net_timeout_ms, net_announce};
    lock_server_close(net->server);
    net->server = lock_server_open(&host, 1);
}

static inline void net_open(struct lock_net *net)
{
    *net = (struct lock_net){.now_ms = 1000, .index = 100};
    net_restart_server(net);
    for (size_t i = 1; i <= 2; i++) {
        struct net_node *n = &net->nodes[i];
        n->net = net;
        n->client =
            lock_client_open(&(struct lock_client_host){n, net_send_up, net_lease_changed}, 50);
        lock_client_set_leader(n->client, NET_LEADER, 1, net->now_ms);
    }
}

/* Begins a term whose server inherits both leases. Only the nodes in the bit mask learn of it. */
static inline void net_succeed(struct lock_net *net, uint64_t term, unsigned informed)
{
    net_restart_server(net);
    for (size_t i = 1; i <= 2; i++) {
        const struct lock_inheritance lease = {i, net->nodes[i].lease, term,
                                               net->now_ms + NET_CLAIM_MS};
        bool has_room = lock_server_inherit(net->server, &lease);
        CHECK(has_room);
        if ((informed >> i & 1) != 0) {
            lock_client_set_leader(net->nodes[i].client, NET_LEADER, term, net->now_ms);
        }
    }
}

static inline void net_close(struct lock_net *net)
{
    lock_server_close(net->server);
    for (size_t i = 1; i <= 2; i++) {
        lock_client_lose(net->nodes[i].client, 0, "closed");
        lock_client_close(net->nodes[i].client);
        buf_deinit(&net->nodes[i].up);
        buf_deinit(&net->nodes[i].down);
    }
}

static inline void net_deliver(struct lock_net *net, uint64_t node, bool up)
{
    struct net_node *n = &net->nodes[node];
    struct buf *queue = up ? &n->up : &n->down;
    struct lock_message message;
    for (struct cursor c = cursor_of(buf_bytes(queue)); c.size > 0 && !n->is_cut;) {
        bool is_valid = lock_message_read(cursor_blob(&c), &message);
        CHECK(is_valid);
        if (up) {
            lock_server_receive(net->server, node, &message, net->now_ms);
        } else {
            lock_client_receive(n->client, NET_LEADER, &message, net->now_ms);
        }
    }
    buf_reset(queue);
}

/* One round trip, in no time. */
static inline void net_turn(struct lock_net *net)
{
    struct lock_lease_order order;
    for (size_t i = 1; i <= 2; i++) {
        if (!net->nodes[i].is_paused) {
            lock_client_flush(net->nodes[i].client, net->now_ms);
            net_deliver(net, i, true);
        }
    }
    while (!net->log_stalls && lock_server_next_order(net->server, &order)) {
        lock_server_applied(net->server, order, ++net->index);
    }
    lock_server_flush(net->server, net->now_ms);
    for (size_t i = 1; i <= 2; i++) {
        if (!net->nodes[i].is_paused) {
            net_deliver(net, i, false);
        }
    }
}

static inline void net_run(struct lock_net *net, uint64_t ms)
{
    for (uint64_t end_ms = net->now_ms + ms; net->now_ms < end_ms; net->now_ms += NET_STEP_MS) {
        net_turn(net);
    }
}

static inline void net_done(struct lock_call *call, enum err_code code, const char *why)
{
    static const char *const outcomes[] = {"granted", "busy", "deadlock", "full"};
    struct net_call *c = (struct net_call *)call;
    (void)why;
    c->result = code == ERR_OK ? outcomes[call->response.outcome] : err_name(code);
    c->done_ms = ((struct net_node *)call->context)->net->now_ms;
}

/* An exclusive lock. Session 12 is on node 1, and session 21 on node 2. */
static inline void net_ask(struct lock_net *net, struct net_call *c, uint32_t session, uint64_t key,
                           enum lock_policy policy)
{
    struct net_node *n = &net->nodes[session / 10];
    *c = (struct net_call){.call = {.done = net_done, .context = n, .session = session},
                           .lock = {key, 0, LOCK_SPACE_ADVISORY, LOCK_EXCLUSIVE},
                           .result = "open"};
    c->call.request = (struct lock_request){&c->lock, 1, policy, &c->granted};
    lock_client_acquire(n->client, &c->call, net->now_ms);
}

static inline void net_release(const struct net_call *c, uint64_t index)
{
    const struct net_node *n = c->call.context;
    lock_client_release(n->client,
                        &(struct lock_release){c->call.lease, c->call.session, index, &c->lock, 1});
}

/* Both nodes have a lease. Session 11 holds the key 1, and session 21 the key 2. */
static inline void net_open_with_locks(struct lock_net *net, struct net_call *a, struct net_call *b)
{
    net_open(net);
    net_ask(net, a, 11, 1, LOCK_WAIT);
    net_ask(net, b, 21, 2, LOCK_WAIT);
    net_turn(net);
    net_turn(net);
    CHECK(strcmp(a->result, "granted") == 0 && strcmp(b->result, "granted") == 0);
}

#endif
