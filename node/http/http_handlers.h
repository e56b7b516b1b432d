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
void http_influx_refuse_flux(struct http_request *r, struct bytes body, void *context);

void http_prometheus_read(struct http_request *r, struct bytes body, void *context);

void http_remote_read(struct http_request *r, struct bytes body, void *context);

void http_sql(struct http_request *r, struct bytes body, void *context);
void http_sql_stream(struct http_request *r, struct bytes body, void *context);
void http_console_file(struct http_request *r, struct bytes body, void *context);
void http_console_entrance(struct http_request *r, struct bytes body, void *context);
/* Adds the headers that confine a response in a browser. */
void http_console_protect(struct http_request *r);
void http_console_announce(struct service *s, const char *listen);

/* --- http_language.c gives a request to a query language (sql/session/sql_language.h). It shares
 * the queue, the threads and the limits of POST /api/v1/sql. --- */

struct sql_language;
struct sql_language_call;

struct http_language_options {
    const struct sql_language *language;
    const char *database; /* of the session; copied. NULL: the default one */
    struct bytes body;    /* of the request */
    bool body_is_form;    /* its fields are parameters too */
    const void *argument; /* for the language; borrowed until the end */
    /* The call gets only a backend. Like a write, it is then bound by no limit on queries, and is
     * served although queries are off. */
    bool without_session;
    bool (*reads_no_table)(const struct sql_language_call *call); /* as in the call */
    /* NULL: the call's response is sent. Otherwise this is called once in its place, perhaps before
     * http_language_run() returns. The owner then answers the request, which may be cancelled and is
     * watched by nobody. */
    void (*done)(void *owner, const struct sql_language_call *call);
    void *owner;
};

/* The service must be ready (service_http_is_ready()). */
void http_language_run(struct service *s, struct http_request *r,
                       const struct http_language_options *options);
/* Sends the response of a call. */
void http_language_answer(struct http_request *r, const struct sql_language_call *call);

/* Why the request may not join the queue: queries are off, the queue is full, or the client has left. */
struct http_refusal http_language_admit(const struct service *s, struct http_request *r);

#endif
