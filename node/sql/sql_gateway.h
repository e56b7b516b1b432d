/* SPDX-License-Identifier: Apache-2.0 */
/* Carries requests from the threads of SQL connections to the member, which runs on the loop.
 *
 *   IDLE ── call ──► QUEUED ──► ASKED ──┬────────────────────► IDLE
 *                      │                └──► WORKING ────────► IDLE
 *                      └───────────────────────▲
 *
 * ASKED: the member has the request, and the caller may abandon it. WORKING: a job, a survey or the
 * status service has it, and the caller waits. Each connection has a channel for one request at a time.
 *
 * A release of locks has no answer. It waits in a queue of its own, which the loop empties before
 * it starts requests.
 *
 * The gateway also publishes the catalog, the settings and the users, because a snapshot may
 * replace the tsdb at any time. Functions run on the loop unless they say otherwise. */
#ifndef TIDEMARK_NODE_SQL_SQL_GATEWAY_H
#define TIDEMARK_NODE_SQL_SQL_GATEWAY_H

#include <pthread.h>

#include "node/member/member.h"
#include "node/sql/sql_node_backend.h"
#include "rpc/net_wake.h"

struct access_gate;
struct sql_gateway;
struct sql_release;

enum sql_channel_state { CHANNEL_IDLE, CHANNEL_QUEUED, CHANNEL_ASKED, CHANNEL_WORKING };

struct sql_channel {
    struct member_request member_request; /* must be the first field */
    struct sql_gateway *gateway;
    struct job job;
    struct net_event answered;

    struct sql_request *request; /* borrowed from the caller until it is answered */
    _Atomic enum sql_channel_state state;
    atomic_bool abandoned;
    atomic_uint request_count; /* requests made so far; may wrap around */
    struct sql_channel *next;  /* link in the gateway's queue, in CHANNEL_QUEUED */

    atomic_size_t view_count; /* read views that are pinned now */
    uint64_t view_index;      /* a lower bound on the log index of the pinned views */
};

/* Calls done() later, on the loop, with an encoded tidemark.v1.ClusterStatusResponse. */
typedef void sql_status_source(void *owner, bool voters_only,
                               void (*done)(void *context, struct bytes status), void *context);

struct sql_gateway {
    struct member *member; /* NULL: not started yet */
    /* Wakes the loop, which must then call sql_gateway_serve(); NULL: the owner polls. */
    struct net_wake *wake;
    struct access_gate *gate; /* set by the owner; NULL: always open */
    sql_status_source *cluster_status;
    void (*lease_lost)(void *lease_owner); /* set by the owner; must not call the member */
    void *lease_owner;
    void *owner;
    uint64_t published_index;
    atomic_size_t views_closed; /* closed views that are not reported to the member yet */
    atomic_bool standalone;
    atomic_bool cut_off;    /* the last result of member_is_cut_off() */
    _Atomic uint64_t lease; /* the node's lock lease; 0: none */

    pthread_mutex_t mutex; /* guards the following fields */
    bool closed;
    struct sql_channel *first, *last;
    struct sql_release *first_release, *last_release;
    struct catalog *catalog;
    struct settings *settings;
    _Atomic(struct access *) access; /* may be compared without the mutex */
};

void sql_gateway_init(struct sql_gateway *g, struct net_wake *wake,
                      sql_status_source *cluster_status, void *owner);
/* Borrows the member until the deinit. */
void sql_gateway_start(struct sql_gateway *g, struct member *m);
/* No thread may use a channel any more. */
void sql_gateway_deinit(struct sql_gateway *g);
/* Starts the queued requests, and publishes what the member has applied. */
void sql_gateway_serve(struct sql_gateway *g);
/* Publishes whether the node is cut off. Call it several times a second. */
void sql_gateway_watch(struct sql_gateway *g);
/* Refuses the queued requests and all later ones with ERR_CANCELLED. */
void sql_gateway_close(struct sql_gateway *g);
/* Whether a catalog has been published. Once true, it stays true. Any thread may call it. */
bool sql_gateway_is_ready(struct sql_gateway *g);
bool sql_gateway_has_users(const struct sql_gateway *g); /* according to the last published state */

void sql_channel_init(struct sql_channel *c, struct sql_gateway *g);
void sql_channel_deinit(struct sql_channel *c);
/* Answers the request if its caller has abandoned it. Call it several times a second. */
void sql_channel_sweep(struct sql_channel *c);
/* On the connection's thread. Queues the request, which has its answer when the channel is IDLE
 * again. Returns false, with the error in the request's reply, if the gateway is closed. */
bool sql_channel_submit(struct sql_channel *c, struct sql_request *r);

/* For a backend whose node is a struct sql_channel. They run on the connection's thread. */
extern const struct sql_node_ops sql_channel_ops;

#endif
