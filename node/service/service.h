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
    size_t message_size_max;  /* size limit of one request, in bytes */
    const char *http_address; /* NULL: no HTTP */
    bool http_may_be_taken;   /* if the HTTP port is in use, log a warning and run without HTTP */
    const char *http_hosts;   /* borrowed; the names for node/access/known_hosts.h */
    const char *sql_address;  /* NULL: no SQL */
    const char *external_dir; /* the directory for EXPORT and IMPORT; borrowed; may be NULL */
    bool sql_may_be_taken;    /* if the SQL port is in use, log a warning and run without it */
    /* Memory limit of all SQL statements together, in bytes; 0: the default. */
    size_t sql_memory_size;
    bool sql_always_parallel; /* for tests: small queries use several threads too */
    /* Limit on the spill files of all SQL statements, in bytes; 0: no spilling. */
    uint64_t spill_size_max;
    /* The node's name; it and client_address are reported until service_start(). */
    const char *name;
    const char *client_address;
    const char *data_dir; /* borrowed */
    bool exposed;         /* a port of the node listens beyond loopback */
    bool insecure;        /* --insecure */
    bool metrics_without_login;
    bool without_console; /* disables the web console and queries over HTTP */
    /* The password verifier for node/access/first_admin.h; NULL: none. */
    const struct scram_verifier *admin_verifier;
    bool reset_admin;
    void (*put_host_metrics)(void *host, struct buf *out); /* may be NULL */
    void *host;
    const struct receivers *receivers; /* borrowed; may be NULL */
    uint64_t alert_speed;              /* --test-alert-speed; 0: 1 */
    size_t core_count;                 /* CPU cores that the process may use; 0: unknown */
    size_t connections_max;            /* of each client listener; 0: LIMIT_CONNECTIONS */

    const char *thanos_address;  /* NULL: no port for Thanos */
    const char *thanos_database; /* borrowed */
    const char *thanos_labels;   /* as --thanos-labels has them */

    /* S3 access for EXPORT and IMPORT; borrowed; may be NULL. */
    const struct object_stores *buckets;
    const struct sql_backups *backups; /* borrowed; NULL: RESTORE reads no backups */
};

/* Creates the services and binds their ports. ERR_EXISTS: an address is in use. */
MUST_CHECK enum err_code service_open(const struct service_options *options, struct service **out,
                                      struct err *e);
/* service_opening() makes the status report the progress of opening the data directory, until there
 * is a member. Pass NULL when opening has ended. */
struct storage_progress;
void service_opening(struct service *s, const struct storage_progress *progress);
void service_set_start_count(struct service *s, uint64_t count); /* see node/disk/start_count.h */
/* Begins to serve all requests, now that the member exists. */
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
void service_tick(struct service *s); /* updates the health status; call it periodically */

/* Refuses new calls, and gives the open ones 'grace_ms' to finish. */
void service_drain(struct service *s, unsigned grace_ms, void (*done)(void *context),
                   void *context);
/* Whether a client waits for an answer. */
bool service_has_calls(const struct service *s);
/* Whether any SQL connection still has a thread. These threads end by themselves when the member
 * stops. */
bool service_has_threads(const struct service *s);
void service_close_server(struct service *s); /* NULL is fine */
/* Frees the service. Call it after service_close_server(), when no job is in flight. */
void service_close(struct service *s);

#endif
