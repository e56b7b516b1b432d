/* SPDX-License-Identifier: Apache-2.0 */
/* What the two sources of the host share. host.c opens the parts, and host_loop.c connects them
 * while the node runs. Only the loop's thread uses this. */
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
#include "rpc/peer_net.h"
#include "s3/s3_store.h"

struct host {
    const struct host_options *options;
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_timer_t timer;
    uv_signal_t term, interrupt, hang_up;
    struct host_tls *tls; /* NULL: no TLS */
    bool asked_to_stop;   /* by a signal */
    struct storage *storage;
    uint64_t start_count;                   /* of the directory */
    const struct storage_progress *opening; /* while the directory is opened */
    struct host_notify *notify;
    struct host_lanes *lanes;
    struct host_cold *cold; /* NULL: no object store */
    struct member *member;
    struct peer_net *net;
    struct service *service;
    struct s3_stores archive_stores;
    struct s3_stores sql_stores;
    size_t jobs_out;      /* of the member and of the services */
    struct job give_back; /* of memory, now and then */
    bool give_back_out;
    uint64_t give_back_ms;
    struct host_memory memory;
    bool stopped;         /* the member has said so */
    bool drained;         /* the gRPC server has ended its calls */
    uint64_t stopping_ms; /* since when only jobs are waited for; 0: they are not */
    int exit_code;
    char dialed[2 * LIMIT_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1];
    size_t dialed_count;
};

/* The context of these callbacks is the host. */
extern const struct member_host host_loop_member_ops;
extern const struct peer_events host_loop_net_events;
void host_loop_take_finished(void *context); /* of the lanes */

void host_loop_open_signals(struct host *h);
/* From now on, the loop ticks the member. It stops when the member has stopped. */
void host_loop_open_turns(struct host *h);
void host_loop_begin_stop(struct host *h);
/* Closes the last handles. False: a name is still being looked up. That can take minutes, and
 * nobody can stop it. */
bool host_loop_empty(struct host *h);

#endif
