/* SPDX-License-Identifier: Apache-2.0 */
/* One request of an ingest protocol, from its body to its report. README.md has the path of a row.
 *
 * A record that can never be stored is refused, and the others are stored. The request fails only
 * if a repeat can help, or if it is not allowed. Some of its rows may be stored then. Loop only. */
#ifndef TIDEMARK_NODE_INGEST_INGEST_H
#define TIDEMARK_NODE_INGEST_INGEST_H

#include "ingest/lines/line_batch.h"
#include "node/ingest/ingest_records.h"
#include "node/service/service_internal.h"
#include "tsdb/catalog/policy_links.h"

/* The size limit of a body after decompression. A large body is split into several writes. */
enum { INGEST_BODY_SIZE_MAX = SERVICE_BATCH_SIZE_MAX };
enum { INGEST_PREVIEW_SIZE_MAX = LIMIT_MESSAGE_SIZE_MAX };

struct net_handoff;
struct influxql_written;
struct ingest_request;
struct json_request;

/* The outcome of an ingest request. It is valid only during the answer() callback. */
struct ingest_report {
    const struct ingest_request *request;
    uint64_t record_count;
    uint64_t refused_count;
    const struct ingest_refusal *refusals; /* the first LINE_REFUSALS_MAX, by rising position */
    size_t refusal_count;
    struct write_losses losses;
    const struct write_tally *tally; /* the request's counts for the view tidemark_write_account */
    bool fails_for_expired;          /* the cluster wants expired rows reported as an error */
    const struct database *database; /* NULL: the database does not exist */
    const struct catalog *catalog;
};

struct ingest_protocol {
    /* Chooses the request's database. Runs on the loop for each catalog that is tried, and may
     * replace request->database and request->doubts. The database name may point into the catalog.
     * Returns false if only an up-to-date catalog can decide. May be NULL. */
    bool (*route)(struct ingest_request *request, const struct catalog *catalog);
    /* Runs first, in the worker pool, and may replace request->text and request->source. The
     * catalog may be stale. An error fails the request. May be NULL. */
    enum err_code (*prepare)(struct ingest_request *request, const struct catalog *catalog,
                             struct err *e);
    /* Called once after check_rights(), if prepare() has set 'is_gated'. The protocol then owns the
     * call until it ends the call or calls ingest_resume(). */
    void (*gate)(struct call *c);
    /* Returns ERR_PERMISSION unless all records are allowed. Runs in the worker pool, before any
     * change. If this callback is set, the records of plain tables are written without a SQL
     * session. If it is NULL, all records go to parse(), and the session checks the rights for
     * each. */
    enum err_code (*check_rights)(const struct access *a, struct actor actor,
                                  const struct ingest_request *request, struct err *e);
    /* Turns the text into records (ingest_records.h), on the thread of a SQL session. If the
     * protocol has check_rights(), only the given spans of the text remain to be parsed. */
    enum err_code (*parse)(struct ingest_records *r, const struct ingest_request *request,
                           const struct line_span *spans, size_t span_count, struct err *e);
    /* Exactly one of answer() and fail() is called. It must end the call. */
    void (*answer)(struct call *c, const struct ingest_report *report);
    void (*fail)(struct call *c, const struct err *e);
    /* progress() and release() may be NULL. */
    /* Called after each batch. */
    void (*progress)(void *state, size_t size_read, uint64_t record_count);
    void (*release)(void *state);
};

/* A part of the node that writes in the name of a user. It sets the first three fields. */
struct ingest_caller {
    struct actor actor;
    void (*done)(void *owner); /* called once, possibly before ingest_start() returns */
    void *owner;
    struct call *call; /* for call_abandon(), until done() */
    struct err error;
};

struct ingest_request {
    const struct ingest_protocol *protocol;
    /* One of these three is set, and owns the memory of 'text' and 'database'. */
    struct grpc_call *grpc;
    struct http_request *http;
    struct ingest_caller *caller;
    struct bytes text;
    struct bytes database;
    /* The database and retention policy that a line protocol request names. May be empty. */
    struct policy_link addressed;
    /* The target table, if all records share one and 'source' does not name it; else empty. */
    struct bytes table;
    /* Unit of the records' timestamps; 0: the records are not time-series points
     * (sql_records.h). */
    int64_t unit_ns;
    int64_t now_ns;   /* the timestamp for records that have none */
    bool is_repeated; /* an earlier attempt may have taken effect; see ingest_records.h */
    /* Supplies the points for plain tables; NULL: the text is line protocol. */
    const struct line_source *source;
    void *state;        /* private state of the protocol */
    size_t group_count; /* with group_shift, the arguments of ingest_refusals_share() */
    unsigned group_shift;
    /* Mask of write_reason_bit(): every stored record is counted as doubtful for these reasons. */
    uint32_t doubts;
    bool guesses_unit;     /* as in struct line_options */
    bool has_stored_names; /* likewise */
    bool refuses_partial;  /* a refused line fails the request before any line is stored */
    bool is_gated;
    bool needs_session; /* call parse() even if no span of the text is left for it */
};

/* Starts processing an ingest request. The service must be ready. */
void ingest_start(struct service *s, const struct ingest_request *request);
struct ingest_request *ingest_request_of(struct call *c);
/* Continues a request after gate(), which may have changed its source and text. */
void ingest_resume(struct call *c);

extern const struct ingest_protocol ingest_lines_protocol;
/* The hook write() of influxql/influxql_hooks.h. It runs on the thread of a SQL session. */
MUST_CHECK enum err_code ingest_lines_for_session(const struct sql_backend *b, const char *database,
                                                  struct bytes lines, struct influxql_written *sum,
                                                  struct err *e);

/* --- helpers for the protocol handlers --- */

/* Adds records to the statistics of lost and doubtful writes (README.md), for cases that only the
 * protocol can detect. Call it on the loop, before the call ends. 'table' and 'column' may be
 * empty. */
void ingest_count(struct call *c, struct bytes table, enum write_reason reason, uint64_t count,
                  struct bytes column);

/* Checks the rights for the tables of the request's sources, by the rules of
 * node/access/line_rights.h. */
MUST_CHECK enum err_code ingest_check_sources(const struct access *a, struct actor actor,
                                              const struct ingest_request *r, struct err *e);
/* Ends a gRPC call with a tidemark.v1.WriteLinesResponse. 'put_position' writes the fields of a
 * RefusedLine other than its reason. 'more' has further fields of the response. */
void ingest_reply(struct call *c, const struct ingest_report *report, struct bytes more,
                  void (*put_position)(struct buf *message, uint64_t position));
/* Like ingest_reply(), for protocols whose record positions are line numbers. */
void ingest_lines_reply(struct call *c, const struct ingest_report *report);
/* Adds the HTTP headers that count the losses. */
void ingest_put_losses(struct call *c, const struct ingest_report *report);
/* These two write the lines of the response to an upload (docs/reference/http-files.md). A progress
 * line is skipped while the client has not read the previous one. ingest_upload_answer() adds the
 * losses to 'notes' and ends the call. */
void ingest_upload_progress(struct net_handoff *stream, size_t size_read, uint64_t row_count);
void ingest_upload_answer(struct call *c, const struct ingest_report *report, struct buf *notes,
                          uint64_t (*line_of)(uint64_t position));
/* Returns "" for a missing parameter. */
const char *ingest_parameter(struct http_request *r, const char *name);
/* Reads everything of a request to /api/v1/json except its document. The caller must deinit 'r'
 * even after an error. */
MUST_CHECK enum err_code ingest_json_read_parameters(struct http_request *http,
                                                     struct json_request *r, struct err *e);

/* The handler of POST /api/v3/write_lp. */
void ingest_lines_post_v3(struct http_request *http, struct bytes body, void *service);
/* The handlers of Data.WriteRows, Data.WriteJson and POST /api/v1/json. */
void ingest_rows_serve(struct grpc_call *grpc, struct bytes message, void *service);
void ingest_json_serve(struct grpc_call *grpc, struct bytes message, void *service);
void ingest_json_post(struct http_request *http, struct bytes body, void *service);
/* The handlers of write and otlp/v1/metrics under /prometheus/DATABASE/api/v1/, and of OTLP over
 * gRPC. */
void ingest_otlp_post(struct http_request *http, struct bytes body, void *service);
void ingest_otlp_serve(struct grpc_call *grpc, struct bytes message, void *service);
void ingest_remote_write_post(struct http_request *http, struct bytes body, void *service);
/* The handlers of POST /api/v1/csv and POST /api/v1/preview. */
void ingest_csv_post(struct http_request *http, struct bytes body, void *service);
void ingest_preview_post(struct http_request *http, struct bytes body, void *service);

#endif
