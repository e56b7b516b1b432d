/* SPDX-License-Identifier: Apache-2.0 */
/* One request of POST /api/v1/sql, which runs in a SQL session of its own.
 *
 *   open ──► attach ──► run ──► finish ──► done()
 *     └──────► end ───────────────▲
 *
 * sql_server_run() makes the calls from attach to finish. The session has the rights, limits and
 * audit log of any other. It ends with the request, so an open transaction is rolled back. */
#ifndef TIDEMARK_NODE_SQL_SQL_HTTP_QUERY_H
#define TIDEMARK_NODE_SQL_SQL_HTTP_QUERY_H

#include "node/sql/sql_protocol.h"
#include "rpc/http_status.h"

struct sql_http_query;

struct sql_http_query_options {
    struct bytes body; /* borrowed until done() */
    struct actor actor;
    struct sql_endpoint client;
    /* Called once, on the loop. The query and 'response' are freed when it returns. */
    void (*done)(void *owner, enum http_status status, struct bytes response);
    void *owner;
};

/* --- the loop --- */

struct sql_http_query *sql_http_query_open(const struct sql_http_query_options *options);
/* Copies 'backend'. Returns who has logged in. */
struct actor sql_http_query_attach(struct sql_http_query *q, const struct sql_backend *backend,
                                   struct sql_protocol_counters *counters);
uint64_t sql_http_query_running_ms(const struct sql_http_query *q, uint64_t now_ms);
/* The query must have run, or have been ended. Calls done() and frees the query. */
void sql_http_query_finish(struct sql_http_query *q);

/* --- the query's thread --- */

void sql_http_query_run(struct sql_http_query *q);
/* For the backend: why the statement must stop, or NULL. */
const char *sql_http_query_interruption(struct sql_http_query *q);

/* --- any thread, until the finish --- */

void sql_http_query_cancel(struct sql_http_query *q);
/* Stops the query with this error. The first reason counts. */
void sql_http_query_end(struct sql_http_query *q, const struct sql_ending *why);

#endif
