/* SPDX-License-Identifier: Apache-2.0 */
/* The peer connections of a simulated process: dialling, the handshake and messages. */
#include <string.h>

#include "base/check.h"
#include "node/member/membership/member_copy.h"
#include "sim/disaster.h"
#include "sim/world.h"

#define ARRIVAL_US (20 * WORLD_MS) /* how often a node sees a part of a long message */
#define HELLO_US (2 * WORLD_SECOND)

enum link_message { LINK_HELLO = 1, LINK_ACCEPT, LINK_ASK, LINK_REFUSE, LINK_MESSAGE };

static void send_frame(struct node *n, size_t to, enum link_message kind, struct bytes body)
{
    struct buf frame = {0};
    buf_put_u8(&frame, (uint8_t)kind);
    buf_put_bytes(&frame, body);
    (void)fake_net_send(n->world->net, n->number, to, buf_bytes(&frame), n->world->now_us);
    buf_deinit(&frame);
}

static void send_hello(struct node *n, size_t to, uint64_t ask_nonce_of)
{
    struct peer_hello hello;
    member_make_hello(n->member, ask_nonce_of, &hello);
    hello.protocol = PEER_PROTOCOL;
    struct buf body = {0};
    peer_hello_encode(&hello, &body);
    send_frame(n, to, LINK_HELLO, buf_bytes(&body));
    buf_deinit(&body);
}

static void announce(struct node *n, struct link *l)
{
    if (l->up && l->accepted && l->accepted_by && !l->announced) {
        l->announced = true;
        member_peer_up(n->member, &l->hello);
    }
}

static void lose_link(struct node *n, size_t peer, bool dead)
{
    struct link *l = &n->links[peer];
    bool announced = l->announced;
    uint64_t id = l->hello.directory_id;
    *l = (struct link){.retry_us = n->world->now_us +
                                   random_between(&n->world->random, 20, 500) * WORLD_MS};
    if (announced) {
        member_peer_down(n->member, id);
        if (dead) {
            member_peer_dead(n->member, id);
        }
    }
}

static void close_link(struct node *n, size_t peer)
{
    fake_net_close(n->world->net, n->number, peer, n->world->now_us);
    lose_link(n, peer, false);
}

static void take_refusal(struct node *n, size_t peer, struct bytes body)
{
    struct peer_welcome welcome;
    struct err e;
    struct link *l = &n->links[peer];
    if (peer_welcome_decode(body, &welcome, &e) != ERR_OK) {
        world_fail(n->world, "%s: a refusal can't be decoded: %s", n->name, e.text);
    }
    member_refused(n->member, l->hello.directory_id, &welcome.refusal);
    close_link(n, peer);
    n->links[peer].retry_us = n->world->now_us + 2 * WORLD_SECOND;
}

static void take_frame(struct node *n, size_t peer, struct bytes frame)
{
    struct link *l = &n->links[peer];
    CHECK(frame.size > 0);
    struct bytes body = bytes_of(frame.data + 1, frame.size - 1);
    struct err e;
    if (!l->up) {
        return;
    }
    switch ((enum link_message)frame.data[0]) {
    case LINK_HELLO:
        if (peer_hello_decode(body, &l->hello, &e) != ERR_OK) {
            world_fail(n->world, "%s: a hello can't be decoded: %s", n->name, e.text);
        }
        l->offer = n->incarnation * WORLD_OFFERS_MAX + peer + 1;
        if (disaster_note_hello(n, &l->hello)) {
            member_hello(n->member, l->offer, &l->hello);
        }
        break;
    case LINK_ACCEPT:
        l->accepted_by = true;
        announce(n, l);
        break;
    case LINK_ASK:
        send_hello(n, peer, bytes_get_u64(body.data));
        break;
    case LINK_REFUSE:
        take_refusal(n, peer, body);
        break;
    case LINK_MESSAGE:
        if (l->announced) {
            member_peer_message(n->member, l->hello.directory_id, body);
        }
        break;
    }
}

/* --- host callbacks for the member --- */

static size_t peer_of_id(const struct node *n, uint64_t id)
{
    for (size_t i = 0; i < n->world->node_count; i++) {
        if (n->links[i].announced && n->links[i].hello.directory_id == id) {
            return i;
        }
    }
    return SIZE_MAX;
}

static struct link *link_of_offer(struct node *n, uint64_t offer, size_t *peer)
{
    *peer = (size_t)((offer - 1) % WORLD_OFFERS_MAX);
    struct link *l = &n->links[*peer];
    return l->up && l->offer == offer ? l : NULL;
}

static bool host_send(void *context, uint64_t peer_id, struct bytes message)
{
    struct node *n = context;
    size_t peer = peer_of_id(n, peer_id);
    if (peer != SIZE_MAX) {
        send_frame(n, peer, LINK_MESSAGE, message);
    }
    return peer != SIZE_MAX;
}

static void host_dial(void *context, const char *const *addresses, size_t count)
{
    struct node *n = context;
    memset(n->dial, 0, sizeof n->dial);
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < n->world->node_count; k++) {
            n->dial[k] |= strcmp(addresses[i], n->world->nodes[k].address) == 0;
        }
    }
}

static void host_accept(void *context, uint64_t offer)
{
    struct node *n = context;
    size_t peer = 0;
    struct link *l = link_of_offer(n, offer, &peer);
    if (l != NULL) {
        l->accepted = true;
        send_frame(n, peer, LINK_ACCEPT, (struct bytes){0});
        announce(n, l);
    }
}

static void host_refuse(void *context, uint64_t offer, const struct peer_refusal *refusal)
{
    struct node *n = context;
    size_t peer = 0;
    if (link_of_offer(n, offer, &peer) != NULL) {
        struct peer_welcome welcome = {.refusal = *refusal};
        struct buf body = {0};
        peer_welcome_encode(&welcome, &body);
        send_frame(n, peer, LINK_REFUSE, buf_bytes(&body));
        buf_deinit(&body);
    }
}

static void host_ask(void *context, uint64_t offer, uint64_t start_counter)
{
    struct node *n = context;
    size_t peer = 0;
    if (link_of_offer(n, offer, &peer) != NULL) {
        uint8_t body[8];
        bytes_put_u64(body, start_counter);
        send_frame(n, peer, LINK_ASK, bytes_of(body, sizeof body));
    }
}

static void host_hello_changed(void *context)
{
    (void)context; /* each link builds a fresh Hello, so nothing is cached */
}

static void host_disconnect(void *context, uint64_t peer_id, const char *reason)
{
    struct node *n = context;
    size_t peer = peer_of_id(n, peer_id);
    if (peer != SIZE_MAX) {
        world_say(n->world, "%s closes its link to %s: %s", n->name, n->world->nodes[peer].name,
                  reason);
        fake_net_close(n->world->net, n->number, peer, n->world->now_us);
        n->links[peer].up = false; /* the next links_run() notifies the member */
    }
}

void links_serve(struct member_host *host)
{
    host->send = host_send;
    host->dial = host_dial;
    host->accept = host_accept;
    host->refuse = host_refuse;
    host->ask = host_ask;
    host->hello_changed = host_hello_changed;
    host->disconnect = host_disconnect;
}

/* --- event loop steps --- */

/* Of two nodes that list each other, the lower one dials. Only an operator gives lists in which one
 * lacks the other. */
static bool dials(const struct node *n, size_t peer)
{
    const struct world *w = n->world;
    return n->dial[peer] &&
           (peer > n->number || (w->is_operated && !w->nodes[peer].dial[n->number]));
}

bool links_run(struct node *n)
{
    bool any = false;
    struct world *w = n->world;
    for (size_t i = 0; i < w->node_count; i++) {
        struct link *l = &n->links[i];
        if (l->announced && l->up && fake_net_is_receiving(w->net, n->number, i, w->now_us)) {
            member_time(n->member, w->now_us / WORLD_MS);
            member_peer_arriving(n->member, l->hello.directory_id);
        } else if (l->announced && !l->up) { /* closed by host_disconnect() */
            lose_link(n, i, false);
            any = true;
        } else if (l->up && !l->announced && l->retry_us <= w->now_us) {
            close_link(n, i); /* the handshake has timed out */
            any = true;
        } else if (!l->up && dials(n, i) && l->retry_us <= w->now_us) {
            l->retry_us = w->now_us + random_between(&w->random, 20, 500) * WORLD_MS;
            fake_net_connect(w->net, n->number, i, w->now_us);
            any = true;
        }
    }
    return any;
}

uint64_t links_next_us(const struct node *n)
{
    uint64_t at = UINT64_MAX;
    for (size_t i = 0; i < n->world->node_count; i++) {
        const struct link *l = &n->links[i];
        uint64_t bytes_us = n->world->now_us + ARRIVAL_US;
        if (l->announced && bytes_us < at &&
            fake_net_is_receiving(n->world->net, n->number, i, bytes_us)) {
            at = bytes_us;
        }
        if ((l->up ? !l->announced : dials(n, i)) && l->retry_us < at) {
            at = l->retry_us;
        }
    }
    return at;
}

void links_take_event(struct node *n, const struct fake_net_event *event)
{
    struct link *l = &n->links[event->peer];
    switch (event->kind) {
    case FAKE_NET_UP:
        *l = (struct link){.up = true, .retry_us = n->world->now_us + HELLO_US};
        if (member_copy_is_hidden(n->member) && !n->dial[event->peer]) {
            close_link(n, event->peer); /* a real node sends its hello only if it accepts */
        } else {
            send_hello(n, event->peer, 0);
        }
        break;
    case FAKE_NET_MESSAGE:
        take_frame(n, event->peer, event->data);
        break;
    case FAKE_NET_DOWN:
        lose_link(n, event->peer, !n->world->nodes[event->peer].up);
        break;
    case FAKE_NET_REFUSED:
    case FAKE_NET_UNREACHABLE:
        lose_link(n, event->peer, false);
        break;
    }
}
