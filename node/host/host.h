/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a member in production. One libuv thread runs the member and all
 * sockets. Each lane has a thread, and the pool has two to eight.
 *
 *   host_run ──► serving ── SIGTERM, SIGINT ──► draining ──► returns
 *                 ▲ └────── the member stops by itself ──────► returns
 *                 └──────── ... to restart as a new node
 *
 * In each turn of the loop, sockets and completed jobs pass events to the
 * member. Before the loop waits again, member_flush() proposes the batched
 * commands as one entry. */
#ifndef TIDEMARK_NODE_HOST_HOST_H
#define TIDEMARK_NODE_HOST_HOST_H

#include "base/err.h"
#include "base/log.h"
#include "io/io.h"
#include "node/config/config.h"
#include "s3/s3_config.h"

struct host_ports {
    uint16_t client, peer;
    uint16_t http, sql; /* 0: off */
};

struct host_options {
    const struct config *config;
    /* The host sets the node name in this log, since the stored name may differ from that in
     * 'config'. */
    struct log *log;
    struct io *io;
    uint64_t rows_size_max;       /* as in struct member_options */
    uint64_t series_budget;       /* as in struct member_options */
    struct s3_sources s3_sources; /* read only if an option names a bucket */
    const char *notify_socket;    /* the service manager's socket (host_notify.h); NULL: none */
    /* Called each time the sockets are bound, with their ports; may be NULL. */
    void (*listening)(void *context, const struct host_ports *ports);
    void *context;
};

/* Runs the node until it stops, and sets *exit_code for the process. An error means that the node
 * could not start. If a disk or a DNS lookup hangs, this function exits the process itself. */
MUST_CHECK enum err_code host_run(const struct host_options *options, int *exit_code,
                                  struct err *e);

#endif
