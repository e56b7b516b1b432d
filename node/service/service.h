/* SPDX-License-Identifier: Apache-2.0 */
/* The client-facing services of a node. Over gRPC it serves tidemark.v1.Data,
 * tidemark.v1.Admin, health and reflection. Over HTTP it serves the line protocol, metrics,
 * probes and the status as JSON. It also starts the SQL server (node/sql/sql_server.h).
 *
 * The handlers turn requests into member requests and jobs, and encode the results. Their only
 * state is the open calls.
 *
 *   service_open ──► (only status calls are served) ── service_start ──► serving
 *       ── service_drain ──► no new calls ── service_close_server ──► idle ── service_close
 *
 * HTTP stays open while the node drains, so that probes can see that it does. Everything runs
 * on the loop thread. */
#ifndef TIDEMARK_NODE_SERVICE_SERVICE_H
#define TIDEMARK_NODE_SERVICE_SERVICE_H

#include "base/err.h"
#include "base/log.h"
#include "io/io.h"
#include "node/member/member.h"

struct object_stores;
struct scram_verifier;
struct service;
struct tls_context;
struct uv_loop_s;

struct service_options {
    struct uv_loop_s *loop;
    const struct log *log;
    struct io *io;
    const char *address;      /* "host:port" to listen on */
    struct tls_context *tls;  /* borrowed; NULL: no TLS */
    size_t message_size_max;  /* of one request */
    const char *http_address; /* NULL: no HTTP */
    bool http_may_be_taken;   /* then there is none, and a warning */
    const char *http_hosts;   /* borrowed; the names for node/access/known_hosts.h */
    const char *sql_address;  /* NULL: no SQL */
    const char *external_dir; /* of EXPORT and IMPORT; borrowed; may be NULL */
    bool sql_may_be_taken;    /* then there is no SQL port, and a warning */
    size_t sql_memory_size;   /* of all statements; 0: the default */
    bool sql_always_parallel; /* for tests: small queries use several threads too */
    uint64_t spill_size_max;  /* of their files; 0: they do not spill */
    const char *name;         /* of the node, as these two until service_start() */
    const char *client_address;
    const char *data_dir; /* borrowed */
    bool exposed;         /* a port of the node listens beyond loopback */
    bool metrics_without_login;
    bool without_console;                        /* and without queries over HTTP */
    bool hides_metrics_names;                    /* --metrics-names off */
    const struct scram_verifier *admin_verifier; /* as in node/access/first_admin.h; NULL: none */
    bool reset_admin;
    size_t core_count; /* that the process may use; 0: unknown */

    const struct object_stores *buckets; /* of EXPORT and IMPORT; borrowed; may be NULL */
};

/* Binds. ERR_EXISTS: the address is in use. */
MUST_CHECK enum err_code service_open(const struct service_options *options, struct service **out,
                                      struct err *e);
/* The directory is being opened: until there is a member, the status tells how far that
 * is. NULL: no longer. */
struct storage_progress;
void service_opening(struct service *s, const struct storage_progress *progress);
void service_set_start_count(struct service *s, uint64_t count); /* node/disk/start_count.h */
/* The member is there. */
void service_start(struct service *s, struct member *m);
uint16_t service_port(const struct service *s);
uint16_t service_http_port(const struct service *s); /* 0: off */
uint16_t service_sql_port(const struct service *s);  /* 0: off */

void service_status_asked(struct service *s, uint64_t peer_id, uint64_t token);
bool service_cancel_statement(struct service *s, uint32_t process_id, uint32_t secret);
void service_sessions_asked(struct service *s, struct bytes request, struct buf *response);
void service_peer_up(struct service *s, uint64_t peer_id);
/* Ends the calls whose rights were revoked. The host calls it after it has taken finished jobs and
 * before their done(), so that nothing that was read after a revocation is sent. */
void service_review_rights(struct service *s);
void service_settings_changed(struct service *s);
void service_tick(struct service *s); /* health; now and then */

/* No new calls; open ones may end until grace_ms has passed. */
void service_drain(struct service *s, unsigned grace_ms, void (*done)(void *context),
                   void *context);
/* Whether a client waits for an answer. */
bool service_has_calls(const struct service *s);
/* Whether a SQL connection still has its thread. They end by themselves when the member stops. */
bool service_has_threads(const struct service *s);
void service_close_server(struct service *s); /* NULL is fine */
/* After service_close_server(), when no job is out. */
void service_close(struct service *s);

#endif
