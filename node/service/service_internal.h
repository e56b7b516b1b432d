/* SPDX-License-Identifier: Apache-2.0 */
/* The state and functions that the request handlers share. Only node/service/, node/ingest/,
 * node/http/ and their tests may include this header.
 *
 *   service.c              startup, health and shutdown
 *   service_transport.c    calls over gRPC and HTTP
 *   service_data.c         OpenSession, Write, Delete, SetTags
 *   service_scan.c         Scan, StateHash
 *   service_admin.c        settings, catalog, members, checkpoints
 *   views/                 AlterTable for the retention of a materialized view
 *   service_backup.c       sending a checkpoint to a backup
 *   changes/               replication slots and the change stream
 *   service_upgrade.c      the cluster version
 *   service_acknowledge.c  acknowledging a contradicted history
 *   service_recover.c      the recovery from a lost majority
 *   service_status.c       NodeStatus, ClusterStatus
 *   service_node_status.c  the status message of a node
 *   service_stats.c        statistics of the logs and the process
 *   service_metrics.c      GET /metrics
 *   service_sql.c          starting the SQL server (node/sql/)
 *   service_thanos.c       the port for Thanos Query
 *   access/                logins, rights and users */
#ifndef TIDEMARK_NODE_SERVICE_SERVICE_INTERNAL_H
#define TIDEMARK_NODE_SERVICE_SERVICE_INTERNAL_H

#include <protobuf-c/protobuf-c.h>
#include <sys/queue.h>

#include "base/check.h"
#include "base/mem.h"
#include "ingest/metrics/series_notes.h"
#include "node/disk/storage.h"
#include "node/service/access/service_access.h"
#include "node/service/process_stats.h"
#include "node/service/scan_runner.h"
#include "node/service/service.h"
#include "node/service/service_call.h"
#include "node/sql/sql_task.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire.h"
#include "rpc/grpc_health.h"
#include "rpc/grpc_reflection.h"
#include "rpc/grpc_server.h"
#include "rpc/http_server.h"
#include "tsdb/account/write_tally.h"
#include "tsdb/core/arena.h"
#include "tsdb/tsdb.h"

struct sql_server;
struct watcher;
struct write_account;

enum { SERVICE_ADDRESS_SIZE = LIMIT_ADDRESS_SIZE_MAX + 9 };

/* A snapshot of one log's statistics. */
struct log_figures {
    bool has;
    uint64_t index_first, index_last, index_durable;
    uint64_t lsn_end, lsn_durable;
    size_t holes;
    struct wal_stats stats;
    /* The log's position and segment counts relative to the last checkpoint. */
    struct wal_position position;
    uint64_t segment_size;
};

/* A request for the statistics of the logs, the process and the disk. The caller embeds it as the
 * first field of its own struct. */
struct figures {
    struct service *service;
    struct log_figures logs[2]; /* indexed by enum storage_log */
    struct process_stats process;
    uint64_t disk_free; /* free bytes; also 0 if unknown */
    void (*done)(struct figures *f);
    uint64_t asked_us;
    uint64_t job_number; /* of the first job that began after the request */
    STAILQ_ENTRY(figures) entry;
};

/* Runs one job at a time on the log lane, for all requests. */
struct figures_reader {
    struct job job;
    bool is_reading;
    uint64_t job_count;
    struct figures reading; /* belongs to the job */
    struct figures last;
    STAILQ_HEAD(, figures) requests; /* oldest first */
};

enum { SERVICE_DESCRIPTIONS_MAX = 16384 };

/* State shared by all metrics ingest requests (node/ingest/metric_request.h). */
struct metric_intake {
    atomic_size_t held_size; /* bytes held by decoded requests */
    /* A cache of the hashes of stored metric metadata rows, indexed by the hash modulo the array
     * size. */
    _Atomic uint64_t descriptions[SERVICE_DESCRIPTIONS_MAX];
    struct series_notes notes;
    uint64_t stored_count, dropped_count, duplicate_count, exemplar_count;
};

/* The limit on the decompressed body of a write request that is split into several commands. */
enum { SERVICE_BATCH_SIZE_MAX = 8 * LIMIT_MESSAGE_SIZE_MAX };

/* A timer for service_pause(). The caller owns its memory. */
struct service_pause {
    struct service_pause *next;
    struct call *call;
    uint64_t until_us; /* on the monotonic clock */
    void (*done)(struct call *c);
};

struct service_thanos {
    struct grpc_server *server; /* NULL: off or closed */
    struct uv_loop_s *loop;
    struct thanos_route *routes;
    const char *database;
    struct buf labels; /* the external labels; constant, so any thread may read them */
};

struct service {
    const struct log *log;
    struct io *io;
    struct tls_context *tls; /* NULL: no TLS */
    struct member *member;   /* NULL until service_start() */
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    /* The progress of opening the data directory; NULL once that has ended. */
    const struct storage_progress *opening;
    struct grpc_server *server;
    struct grpc_health *health;
    struct grpc_reflection *reflection;
    struct service_route *methods;
    struct http_server *http; /* NULL: off */
    struct http_route *routes;
    struct service_thanos thanos;
    struct sql_server *sql;         /* NULL: closed */
    const char *http_query_refusal; /* why queries over HTTP are disabled; NULL: they are allowed */
    char sql_address[SERVICE_ADDRESS_SIZE]; /* as clients reach it; "": there is no port */
    char console_url[SERVICE_ADDRESS_SIZE + sizeof "https:///console/"]; /* "": there is none */
    struct sql_task_queue sql_calls; /* the requests of POST /api/v1/sql */
    /* A separate queue, so that slow queries do not delay writes. */
    struct sql_task_queue ingest_tasks;
    LIST_HEAD(, unsent_response) unsent; /* see http_unsent.c */
    struct watcher *watchers;
    struct alerting *alerting; /* NULL: closed */
    struct service_access access;
    struct write_account *account;
    struct scan_runner scans;
    size_t line_requests; /* open writes in the line protocol */
    /* The earliest monotonic time to log the warning policy-ignored again. */
    uint64_t policy_warning_next_us;
    struct metric_intake intake;
    struct service_pause *pauses;
    struct figures_reader figures;
    size_t core_count;
    bool hashing;                                          /* a state hash is being computed */
    void (*put_host_metrics)(void *host, struct buf *out); /* may be NULL */
    void *host;
    uint64_t memory_size; /* bytes of memory that this process may use; 0: unknown */
    uint64_t started_us, started_wall_us;
    uint64_t start_count;
    uint64_t start; /* a random id of this process run; never 0 */
    bool draining;
    unsigned draining_count; /* gRPC servers that have not drained yet */
    void (*drained)(void *context);
    void *drained_context;
};

/* The values of tidemark.v1.Role. */
enum service_role {
    ROLE_FOLLOWER = 1,
    ROLE_CANDIDATE = 2,
    ROLE_LEADER = 3,
    ROLE_STANDALONE = 4,
    ROLE_FORMING = 5,
    ROLE_REPAIRING = 6,
    ROLE_SPARE = 7,
    ROLE_UNREACHABLE = 8,
    ROLE_FENCED = 9,
};

/* --- calls over gRPC and HTTP (service_call.h) --- */

/* call_init() for one of the two transports. The call is cancelled when the client leaves. */
void call_begin(struct call *c, struct service *s, struct grpc_call *grpc,
                void (*release)(struct call *c));
void call_begin_http(struct call *c, struct service *s, struct http_request *http,
                     void (*release)(struct call *c));
/* A gRPC call without further state, prepared for one request to the member. It frees itself. */
struct call *call_begin_plain(struct service *s, struct grpc_call *grpc,
                              void (*done)(struct member_request *, const struct member_reply *));
/* Each of these sends the response if the call is open, and then does call_end(). Over HTTP,
 * a protobuf message is sent as JSON. */
void call_reply(struct call *c, struct bytes message);
void call_reply_message(struct call *c, const ProtobufCMessage *message);
void call_answer(struct call *c, enum http_status status, const char *type, struct bytes body);
void call_end_stream(struct call *c);
/* call_fail() for a write. If the write is refused only because its credentials were ignored while
 * there were no users, the client is told to retry. */
void call_fail_write(struct call *c, enum err_code code, const char *text, const char *leader);

/* --- shared by the handlers --- */

/* Whether the member can serve a call. If not, this function has already sent the client an
 * error. */
bool service_is_ready(struct service *s, struct grpc_call *grpc);
/* Calls p->done() on the first tick at or after p->until_us, or when the service drains, unless the
 * call has ended by then. The service must not be draining. */
void service_pause(struct service *s, struct service_pause *p);
/* Adds to the node's account of lost and doubtful records (tsdb/account/write_account.h). */
void service_account(const struct service *s, struct bytes database,
                     const struct write_tally *tally);
/* Scales a limit on the resources of clients down to this machine's memory. */
size_t service_limit(const struct service *s, size_t limit);
/* Copies the leader's name to 'dst', or "" if no leader is known. */
void service_leader_name(const struct member *m, char dst[LIMIT_ADDRESS_SIZE_MAX + 1]);

/* Appends the current 'durability' of a write response as field number 'field'. A standalone node
 * also appends 'start' as the next field. */
void service_put_durability(const struct service *s, uint32_t field, struct buf *out);

/* A gRPC method. Its rights are in node/access/request_rights.c. A row of zeros ends a list. */
struct service_method {
    const char *path;
    enum grpc_kind kind;
    /* Set either 'serve' or 'serve_variant'. Methods that differ only in a constant share one
     * serve_variant function. */
    void (*serve)(struct grpc_call *grpc, struct bytes message, void *service);
    void (*serve_variant)(struct grpc_call *grpc, struct bytes message, struct service *s,
                          unsigned variant);
    unsigned variant;
    /* If not NULL, the method accepts batches as large as HTTP does, and this text is the advice in
     * the error for larger ones. */
    const char *batch_advice;
    /* The handler checks readiness itself; otherwise it runs only if service_is_ready(). */
    bool checks_readiness;
};

extern const struct service_method service_data_methods[];
extern const struct service_method service_lines_methods[];
extern const struct service_method service_scan_methods[];
extern const struct service_method service_admin_methods[];
extern const struct service_method service_backup_methods[];
extern const struct service_method service_slots_methods[];
extern const struct service_method service_stream_methods[];
extern const struct service_method service_upgrade_methods[];
extern const struct service_method service_acknowledge_methods[];
extern const struct service_method service_recover_methods[];
extern const struct service_method service_users_methods[];
extern const struct service_method service_status_methods[];

void service_end_streams(struct service *s);
void service_slots_metrics(const struct service *s, struct actor reader, struct buf *out);
void service_series_metrics(const struct service *s, struct buf *out);
void service_intake_metrics(const struct service *s, struct buf *out);
void service_protection_metrics(const struct service *s, struct buf *out);
void service_rollup_metrics(const struct service *s, struct actor reader, struct buf *out);
/* Handles an AlterTableRequest that sets a materialized view's retention. Returns false for any
 * other request, which the caller must then handle. */
bool service_take_view_retention(struct service *s, struct grpc_call *grpc, struct bytes message);
/* Ends the WatchSettings streams, which would never end by themselves. */
void service_end_watches(struct service *s);

/* Collects the statistics into 'f'. 'done' is then called on the loop, and must free 'f'. If the log
 * lane does not answer in time, 'f' gets the last statistics. */
void service_read_figures(struct service *s, struct figures *f, void (*done)(struct figures *f));
void service_figures_tick(struct service *s, struct member_sickness sickness);
/* Appends all metrics that 'reader' may see, as GET /metrics returns them. */
void service_put_metrics(const struct figures *f, struct actor reader, struct buf *out);
enum service_role service_role_of(const struct member *m, const struct member_status *s);

/* Status messages, allocated in the arena. */
Tidemark__V1__NodeStatusResponse *service_node_status(const struct figures *f, struct arena *a);
/* Reduces a status to the node's identity and what it is waiting for. */
Tidemark__V1__NodeStatusResponse *
service_identity_status(const Tidemark__V1__NodeStatusResponse *of, struct arena *a);
Tidemark__V1__NodeStatusResponse *service_opening_status(const struct service *s, struct arena *a);
Tidemark__V1__NodeStatusResponse *service_unreachable_status(const struct member *m, uint64_t id,
                                                             struct arena *a);
/* Sets the name and kind of node 'id' from this node's configuration. Admin commands take
 * that name, and a spare has no log from which it could learn its kind. */
void service_name_status(const struct member *m, uint64_t id,
                         Tidemark__V1__NodeStatusResponse *status, struct arena *a);

/* Calls done() with the encoded tidemark.v1.ClusterStatusResponse, on a later turn of the loop. */
void service_cluster_status(struct service *s, bool voters_only,
                            void (*done)(void *context, struct bytes status), void *context);
enum err_code service_sql_open(struct service *s, const struct service_options *options,
                               struct err *e);
/* These return the client address that a task's SQL session shows. */
struct sql_endpoint service_sql_client(const char *peer);
struct sql_endpoint service_http_client(const struct http_request *r);

enum err_code service_thanos_open(struct service *s, const struct service_options *options,
                                  struct err *e);
enum err_code service_http_open(struct service *s, const struct service_options *options,
                                struct err *e);
/* An HTTP handler that needs the member must call this first. False: an error response was already
 * sent. */
bool service_http_is_ready(struct service *s, struct http_request *r);
/* Handlers for the table of routes in node/http/. */
void service_http_write(struct http_request *r, struct bytes body, void *context);
void service_http_metrics(struct http_request *r, struct bytes body, void *context);
void service_http_status(struct http_request *r, struct bytes body, void *context);
void service_http_nodes(struct http_request *r, struct bytes body, void *context);
void service_http_settings(struct http_request *r, struct bytes body, void *context);
/* Writes the "host:port" at which clients reach a port that listens on 'listen'. */
void service_name_address(const struct service *s, const char *listen, uint16_t port,
                          char dst[SERVICE_ADDRESS_SIZE]);

enum { SERVICE_METHODS_MAX = 64 };

#endif
