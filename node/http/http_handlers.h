/* SPDX-License-Identifier: Apache-2.0 */
/* The handlers of this folder, for the table in http_routes.c. Each runs on the loop once the guard
 * has admitted the request, and 'context' is the struct service. */
#ifndef TIDEMARK_NODE_HTTP_HTTP_HANDLERS_H
#define TIDEMARK_NODE_HTTP_HTTP_HANDLERS_H

#include "node/service/service_internal.h"

void http_probe_livez(struct http_request *r, struct bytes body, void *context);
void http_probe_readyz(struct http_request *r, struct bytes body, void *context);
void http_probe_health(struct http_request *r, struct bytes body, void *context);
void http_probe_ping(struct http_request *r, struct bytes body, void *context);
void http_probe_ready(struct http_request *r, struct bytes body, void *context);

void http_influx_query(struct http_request *r, struct bytes body, void *context);
void http_influx_list_buckets(struct http_request *r, struct bytes body, void *context);
void http_influx_create_bucket(struct http_request *r, struct bytes body, void *context);
void http_influx_list_orgs(struct http_request *r, struct bytes body, void *context);
void http_influx_refuse_v3(struct http_request *r, struct bytes body, void *context);
void http_influx_refuse_flux(struct http_request *r, struct bytes body, void *context);

void http_prometheus_read(struct http_request *r, struct bytes body, void *context);
void http_prometheus_delete(struct http_request *r, struct bytes body, void *context);

void http_remote_read(struct http_request *r, struct bytes body, void *context);

void http_sql(struct http_request *r, struct bytes body, void *context);
void http_sql_stream(struct http_request *r, struct bytes body, void *context);
void http_console_file(struct http_request *r, struct bytes body, void *context);
void http_console_entrance(struct http_request *r, struct bytes body, void *context);
/* Adds the browser security headers, such as Content-Security-Policy. */
void http_console_protect(struct http_request *r);
void http_console_announce(struct service *s, const char *listen);

/* --- http_language.c gives a request to a query language (sql/session/sql_language.h). It shares
 * the queue, the threads and the limits of POST /api/v1/sql. --- */

struct sql_language;
struct sql_language_call;

struct http_language_options {
    const struct sql_language *language;
    const char *database; /* the session's database; copied. NULL: the default database */
    struct bytes body;    /* the HTTP request body */
    bool body_is_form;    /* the body is a form, whose fields count as parameters too */
    const void *argument; /* passed to the language; borrowed until the call ends */
    /* The content type of a response that the language streams. NULL: it streams none. */
    const char *stream_type;
    /* Run the call with a backend but no SQL session. Like a write, it is then exempt from the
     * query limits, and is served even if queries over HTTP are off. */
    bool without_session;
    bool (*reads_no_table)(const struct sql_language_call *call); /* see struct sql_language_call */
    /* If NULL, the call's response is sent automatically. Otherwise this is called once instead,
     * perhaps before http_language_run() returns. The owner must then answer the HTTP request,
     * which may be cancelled and has no cancellation callback. */
    void (*done)(void *owner, struct sql_language_call *call);
    void *owner;
};

/* The service must be ready (service_http_is_ready()). */
void http_language_run(struct service *s, struct http_request *r,
                       const struct http_language_options *options);
/* Sends the response of a call. */
void http_language_answer(struct http_request *r, struct sql_language_call *call);

/* Returns why the request may not be queued, if there is a reason: queries are off, the queue is
 * full, or the client has disconnected. */
struct http_refusal http_language_admit(struct service *s, struct http_request *r);

/* --- http_unsent.c --- */

/* Makes the request's response count toward its user until it is sent. Returns false if the query
 * must be refused, because unsent responses hold too much memory. */
bool http_unsent_admit(struct service *s, struct http_request *r);

#endif
