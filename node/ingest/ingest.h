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

/* Unpacked. It becomes several write requests. */
enum { INGEST_BODY_SIZE_MAX = SERVICE_BATCH_SIZE_MAX };
enum { INGEST_PREVIEW_SIZE_MAX = LIMIT_MESSAGE_SIZE_MAX };

struct http_stream;
struct ingest_request;
struct json_request;

/* It is valid during the call of answer(). */
struct ingest_report {
    const struct ingest_request *request;
    uint64_t record_count;
    uint64_t refused_count;
    const struct ingest_refusal *refusals; /* the first LINE_REFUSALS_MAX, by rising position */
    size_t refusal_count;
    struct write_losses losses;
    const struct write_tally *tally; /* what the request adds to the write account */
    bool fails_for_expired;          /* the cluster wants expired rows reported as an error */
    const struct database *database; /* NULL: it does not exist */
    const struct catalog *catalog;
};

struct ingest_protocol {
    /* May be NULL. It runs on the loop with each catalog, and may replace the request's database and
     * doubts. The database may point into that catalog. False: only a current catalog can decide. */
    bool (*route)(struct ingest_request *request, const struct catalog *catalog);
    /* May be NULL. It runs first, in the pool, and may replace the text and the source. The catalog
     * may be old. An error fails the request. */
    enum err_code (*prepare)(struct ingest_request *request, const struct catalog *catalog,
                             struct err *e);
    /* Called once after check_rights(), if prepare() has set 'is_gated'. The call is the protocol's
     * until it ends it or calls ingest_resume(). */
    void (*gate)(struct call *c);
    /* ERR_PERMISSION unless all records are allowed. It runs in the pool, before any change. With
     * it, the records of plain tables become writes without a session. NULL: all records go to
     * parse(), and the session checks their rights as they come. */
    enum err_code (*check_rights)(const struct access *a, struct actor actor,
                                  const struct ingest_request *request, struct err *e);
    /* Turns the text into records (ingest_records.h), on the thread of a SQL session. After
     * check_rights(), only the spans are left of it. */
    enum err_code (*parse)(struct ingest_records *r, const struct ingest_request *request,
                           const struct line_span *spans, size_t span_count, struct err *e);
    /* One of the two is called, and ends the call. */
    void (*answer)(struct call *c, const struct ingest_report *report);
    void (*fail)(struct call *c, const struct err *e);
    /* These two may be NULL. */
    void (*progress)(void *state, size_t size_read, uint64_t record_count); /* after each batch */
    void (*release)(void *state);
};

struct ingest_request {
    const struct ingest_protocol *protocol;
    struct grpc_call *grpc; /* one of the two is set, and owns the next two */
    struct http_request *http;
    struct bytes text;
    struct bytes database;
    /* The database and policy that line protocol names. It may be empty. */
    struct policy_link addressed;
    struct bytes table; /* if all records are for one, and no source names it; else empty */
    int64_t unit_ns;    /* of the times of the records; 0: they are no points (sql_records.h) */
    int64_t now_ns;     /* for records without a time */
    bool is_repeated;   /* an earlier attempt may have taken effect; see ingest_records.h */
    const struct line_source *source; /* for plain tables; NULL: the text is line protocol */
    void *state;                      /* the protocol's */
    size_t group_count;               /* these two as in ingest_refusals.h */
    unsigned group_shift;
    uint32_t doubts; /* of write_reason_bit(): every stored record is counted under these */
    bool is_gated;
    bool needs_session; /* parse() is called also without spans */
};

/* The service is ready. */
void ingest_start(struct service *s, const struct ingest_request *request);
struct ingest_request *ingest_request_of(struct call *c);
/* After gate(), which may have changed the source and the text. */
void ingest_resume(struct call *c);

/* --- for the entrances --- */

/* Counts records that only the protocol knows of in the write account (README.md). Call it on the
 * loop, before the call ends. The names may be empty. */
void ingest_count(struct call *c, struct bytes table, enum write_reason reason, uint64_t count,
                  struct bytes column);

/* The rights for the tables of the request's sources, as node/access/line_rights.h has them. */
MUST_CHECK enum err_code ingest_check_sources(const struct access *a, struct actor actor,
                                              const struct ingest_request *r, struct err *e);
/* Ends a gRPC call with a tidemark.v1.WriteLinesResponse. 'put_position' writes the fields of a
 * RefusedLine other than its reason. 'more' has further fields of the response. */
void ingest_reply(struct call *c, const struct ingest_report *report, struct bytes more,
                  void (*put_position)(struct buf *message, uint64_t position));
/* The same where a position is a line. */
void ingest_lines_reply(struct call *c, const struct ingest_report *report);
/* Adds the HTTP headers that count the losses. */
void ingest_put_losses(struct call *c, const struct ingest_report *report);
/* The lines of a response to an upload (docs/reference/http-files.md). Progress is left out while the
 * client has not read the last line. The answer adds the losses to the notes, and ends the call. */
void ingest_upload_progress(struct http_stream *stream, size_t size_read, uint64_t row_count);
void ingest_upload_answer(struct call *c, const struct ingest_report *report, struct buf *notes,
                          uint64_t (*line_of)(uint64_t position));
const char *ingest_parameter(struct http_request *r, const char *name); /* "": it is missing */
/* All of a request to /api/v1/json but its document. The request needs its deinit in any case. */
MUST_CHECK enum err_code ingest_json_read_parameters(struct http_request *http,
                                                     struct json_request *r, struct err *e);

/* The handlers of Data.WriteRows, Data.WriteJson and POST /api/v1/json. */
void ingest_rows_serve(struct grpc_call *grpc, struct bytes message, void *service);
void ingest_json_serve(struct grpc_call *grpc, struct bytes message, void *service);
void ingest_json_post(struct http_request *http, struct bytes body, void *service);
/* Those of write and otlp/v1/metrics under /prometheus/DATABASE/api/v1/, and of OTLP over gRPC. */
void ingest_otlp_post(struct http_request *http, struct bytes body, void *service);
void ingest_otlp_serve(struct grpc_call *grpc, struct bytes message, void *service);
void ingest_remote_write_post(struct http_request *http, struct bytes body, void *service);
/* Those of POST /api/v1/csv and POST /api/v1/preview. */
void ingest_csv_post(struct http_request *http, struct bytes body, void *service);
void ingest_preview_post(struct http_request *http, struct bytes body, void *service);

#endif
