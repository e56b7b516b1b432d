/* SPDX-License-Identifier: Apache-2.0 */
/* One request of POST /api/v1/sql or of another query language, as a task (sql_task.h). Its session
 * ends with the request, so an open transaction is rolled back. */
#ifndef TIDEMARK_NODE_SQL_SQL_HTTP_QUERY_H
#define TIDEMARK_NODE_SQL_SQL_HTTP_QUERY_H

#include "node/sql/sql_task.h"
#include "rpc/http_status.h"

struct net_handoff;

struct sql_http_query_options {
    struct bytes body; /* borrowed until done() */
    struct actor actor;
    struct sql_endpoint client;
    /* If not NULL, all result rows are streamed here. The request must then be a single statement
     * without side effects. */
    struct net_handoff *stream;
    /* Called once, on the loop. The query and 'response' are freed when it returns. */
    void (*done)(void *owner, enum http_status status, struct bytes response);
    void *owner;
};

/* The task frees itself after done(). */
struct sql_task *sql_http_query_open(const struct sql_http_query_options *options);

struct sql_language;
struct sql_language_call;

/* The pointers are borrowed until done(). */
struct sql_http_language_options {
    const struct sql_language *language;
    struct sql_language_call *call;
    struct net_handoff *stream; /* for sql_language_stream(); may be NULL */
    bool without_session;       /* the call gets the backend but no SQL session */
    const char *database;       /* "": the default database */
    struct actor actor;
    struct sql_endpoint client;
    void (*done)(void *owner); /* called once, on the loop, when the call has its response */
    void *owner;
};

/* The task frees itself after done(). */
struct sql_task *sql_http_query_open_language(const struct sql_http_language_options *options);

#endif
