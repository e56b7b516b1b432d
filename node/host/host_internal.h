/* SPDX-License-Identifier: Apache-2.0 */
/* The state that host.c and host_loop.c share. host.c opens the node's subsystems, and host_loop.c
 * connects them while the node runs. Only the loop thread uses it. */
#ifndef TIDEMARK_NODE_HOST_HOST_INTERNAL_H
#define TIDEMARK_NODE_HOST_HOST_INTERNAL_H

#include <uv.h>

#include "node/disk/storage.h"
#include "node/host/host.h"
#include "node/host/host_cold.h"
#include "node/host/host_lanes.h"
#include "node/host/host_memory.h"
#include "node/host/host_notify.h"
#include "node/host/host_tls.h"
#include "node/member/member.h"
#include "node/service/service.h"
#include "node/sql/sql_backup_reader.h"
#include "rpc/peer_net.h"
#include "s3/s3_store.h"

struct host {
    const struct host_options *options;
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_timer_t timer;
    uv_signal_t term, interrupt, hang_up;
    struct host_tls *tls; /* NULL: no TLS */
    bool asked_to_stop;   /* SIGTERM or SIGINT was received */
    struct storage *storage;
    uint64_t start_count; /* how often a node was started on this data directory */
    const struct storage_progress *opening; /* set while the data directory is being opened */
    struct host_notify *notify;
    struct host_lanes *lanes;
    struct host_cold *cold; /* NULL: no object store */
    struct member *member;
    struct peer_net *net;
    struct service *service;
    struct s3_stores archive_stores;
    struct s3_stores sql_stores;
    struct sql_backup_reader backup_reader;
    size_t jobs_out;      /* jobs in flight, of both the member and the services */
    struct job give_back; /* the periodic job that returns freed memory to the OS */
    bool give_back_out;
    uint64_t give_back_ms;       /* when it last began */
    uint64_t give_back_pause_ms; /* set by the job */
    struct host_memory memory;
    bool announced;       /* the event "ready" was logged */
    bool stopped;         /* the member has reported that it has stopped */
    bool drained;         /* the gRPC server has ended its calls */
    bool is_last_turn;    /* the next loop iteration closes the servers */
    uint64_t stopping_ms; /* since when the shutdown has been waiting only for jobs; 0: it is not */
    int exit_code;
    char dialed[2 * LIMIT_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1];
    size_t dialed_count;
};

/* The context of these callbacks is the host. */
extern const struct member_host host_loop_member_ops;
extern const struct peer_events host_loop_net_events;
/* Calls done() for the jobs that the lanes have finished. */
void host_loop_take_finished(void *context);

/* Appends the metrics of the lanes and of the memory budget. */
void host_metrics_put(void *host, struct buf *out);
/* The processor time that the calling thread has used. */
uint64_t host_thread_processor_us(void);

/* Logs the event "ready" when the readiness checks first pass. */
void host_announce_if_ready(struct host *h);

/* Applies the rule of host_peers.h to the links. Call it whenever the first user may have come. */
void host_loop_limit_peers(struct host *h);

void host_loop_open_signals(struct host *h);
/* From now on, the loop ticks the member. It stops when the member has stopped. */
void host_loop_open_turns(struct host *h);
void host_loop_begin_stop(struct host *h);
/* Closes the last libuv handles. Returns false if a DNS lookup is still running, which can take
 * minutes and cannot be cancelled. */
bool host_loop_empty(struct host *h);

#endif
