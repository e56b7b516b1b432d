/* SPDX-License-Identifier: Apache-2.0 */
/* The state that sql_server.c and sql_server_sweep.c share. */
#ifndef TIDEMARK_NODE_SQL_SQL_CONNECTIONS_H
#define TIDEMARK_NODE_SQL_SQL_CONNECTIONS_H

#include "node/sql/sql_gateway.h"
#include "node/sql/sql_helper_threads.h"
#include "node/sql/sql_protocol.h"
#include "node/sql/sql_server.h"
#include "node/sql/sql_task.h"
#include "node/sql/sql_threads.h"
#include "node/sql/sql_yield.h"
#include "rpc/net_listener.h"
#include "sql/core/sql_spare_blocks.h"
#include "sql/core/sql_spill_space.h"

struct connection {
    LIST_ENTRY(connection) entry;
    struct sql_server *server;
    int fd; /* the socket; -1 for a task */
    uint32_t process_id, secret;
    /* Set for a client connection; exactly one of 'protocol' and 'task' is set. */
    struct sql_protocol *protocol;
    struct sql_task *task; /* set for work without a socket; borrowed */
    struct sql_channel channel;
    struct sql_node_backend backend;
    bool admitted;           /* counts toward the connection limit */
    struct sql_usage *usage; /* the user's resource counters; NULL: not charged to any user */
    atomic_uint_least64_t spill_held; /* bytes in the connection's spill files */

    struct sql_thread *thread;
    atomic_int thread_id; /* the kernel's thread id; 0: not known yet */
    bool demoted;
    bool continues;          /* the thread has returned, and another is to take over */
    struct connection *next; /* link in the server's list 'returned' */
};

struct sql_server {
    struct sql_server_options options;
    struct net_loop loop;
    struct net_listener listener;
    struct net_wake wake;
    struct net_timer sweep_timer;
    uint16_t port;
    struct sql_gateway gateway;
    struct sql_memory_pool memory;
    struct sql_spill_space spill;
    struct sql_activities *activities;
    struct sql_usages *usages;
    struct sql_row_ids *row_ids;
    struct sql_threads threads;
    struct sql_helper_threads helpers;
    struct sql_writes writes;
    struct sql_id_pool ids;
    struct sql_protocol_counters counters;

    pthread_mutex_t mutex; /* guards 'returned', and changes of 'connections' */
    LIST_HEAD(, connection) connections;
    struct connection *returned;
    size_t connection_count;
    atomic_size_t admitted_count;
    uint64_t accepted_count;
    uint64_t process_count;
    atomic_uint_least64_t refused_count;

    uint64_t drain_ms; /* when draining began; 0: not draining */
    /* Since when a snapshot install has waited for views to close; 0: none is waiting. */
    uint64_t install_wait_ms;
    uint64_t eviction_index; /* the applied index at the last eviction of an old view */
};

extern const struct sql_ending sql_shutting_down;

uint64_t sql_server_now_ms(const struct sql_server *s);
void sql_connection_end(struct connection *c, const struct sql_ending *why, bool interrupt);

/* --- sql_server_sweep.c. Both run on the loop, and 'owner' is the server. --- */

void sql_server_sweep(void *owner);
/* Ends the connections whose locks belong to a lease that the node has lost. */
void sql_server_end_lock_holders(void *owner);

#endif
