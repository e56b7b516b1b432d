/* SPDX-License-Identifier: Apache-2.0 */
/* Reports startup and shutdown to a service manager, as systemd's Type=notify
 * expects: datagrams of KEY=VALUE lines on the socket that NOTIFY_SOCKET names.
 *
 *   open ──► STARTING ── ready ──► READY ── stopping ──► STOPPING
 *               └─────────────── stopping ──────────────────┘
 *
 * While STARTING, a message each second extends the manager's timeout, so a
 * long log is never a failed start. Sending never blocks. A message that cannot
 * be sent is logged once and retried each second.
 *
 * Belongs to the loop thread. Every function accepts NULL: no manager listens. */
#ifndef TIDEMARK_NODE_HOST_HOST_NOTIFY_H
#define TIDEMARK_NODE_HOST_HOST_NOTIFY_H

#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/log.h"

struct host_notify;

struct host_notify_options {
    uv_loop_t *loop;
    const struct log *log;
    const char *address; /* a path, or "@name" for an abstract socket; NULL or "": none */
    /* Appends one line about the progress of startup, without a newline. */
    void (*describe)(void *context, struct buf *text);
    void *context;
};

/* NULL if there is no address, or if it is unusable, which is logged. */
struct host_notify *host_notify_open(const struct host_notify_options *options);
/* Reports readiness: the ports are open and the logs are read. Only the first call has an
 * effect. */
void host_notify_ready(struct host_notify *n);
/* Reports that the node is stopping, and may take 'drain_ms' to finish its requests. */
void host_notify_stopping(struct host_notify *n, uint64_t drain_ms);
/* The memory is freed in the next turn of the loop. */
void host_notify_close(struct host_notify *n);

#endif
