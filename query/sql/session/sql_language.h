/* SPDX-License-Identifier: Apache-2.0 */
/* A query language other than SQL, which responds to HTTP or gRPC requests from within a session.
 *
 *   request ──► queue ──► session opens ──► respond() ──► response
 *                 └────────────┴──────────► refuse() ───────▲
 *
 * respond() does its work in one or more statements, through sql_language_run(). Each has the
 * limits, rights, cancellation and statistics of a SQL query. http_language_run() in node/http/ starts a
 * call. A call belongs to one thread at a time. */
#ifndef TIDEMARK_SQL_SESSION_SQL_LANGUAGE_H
#define TIDEMARK_SQL_SESSION_SQL_LANGUAGE_H

#include "sql/session/sql_statement_kind.h"

struct sql_backend;

struct sql_language_parameter {
    const char *name;
    const char *value;
};

struct sql_language_call {
    /* The request. URL parameters come before form parameters, and a name may repeat. */
    const struct sql_language_parameter *parameters;
    size_t parameter_count;
    const char *path;
    const char *accept; /* the Accept header, or "" */
    struct bytes request_body;
    const void *argument;              /* passed by the HTTP route's handler */
    struct sql_session *session;       /* NULL in refuse(), and for a route that needs no session */
    const struct sql_backend *backend; /* NULL in refuse() */
    int (*status_of)(const char *state); /* the status that fits a SQLSTATE */
    /* Returns whether the request can run in the default database if its own database does not
     * exist. May be NULL. */
    bool (*reads_no_table)(const struct sql_language_call *call);
    /* The requested database if it does not exist and the default is used; otherwise NULL. */
    const char *missing_database;
    /* Waits for the client, and sends a piece of the body ahead. Returns false if the call has
     * ended. NULL if the route does not stream. */
    bool (*send)(void *sender, struct bytes piece);
    void *sender;

    /* The response. The texts are static. */
    int status;                   /* of HTTP or gRPC; starts as success */
    const char *content_type;     /* starts as "application/json" */
    const char *content_encoding; /* may stay NULL */
    const char *warning;          /* for a header, if the body has no place for it; may stay NULL */
    struct buf body;
    bool has_sent; /* a piece of the body has gone ahead */
    /* If its code is set, the node's standard error response replaces the fields above. */
    struct err failure;
};

struct sql_language {
    const char *name; /* the session's application_name */
    void (*respond)(struct sql_language_call *call);
    /* Writes the error body for a request that got no session. The status is already set. May be
     * called on any thread. */
    void (*refuse)(struct sql_language_call *call, const char *state, const char *message);
};

/* Returns the first value of the request parameter 'name', or NULL. */
const char *sql_language_parameter(const struct sql_language_call *call, const char *name);

struct sql_language_work {
    struct bytes text; /* for pg_stat_activity, pg_stat_statements and the log */
    bool needs_view;   /* if set, x->view is a current snapshot, and x->context has its catalog */
    /* Runs under a guard of x->context (sql_guard.h), and fails through that context. It checks its
     * own rights (sql_rights.h), except for the queries that it binds. It may set x->row_count. */
    void (*run)(struct sql_execution *x, void *argument);
    void *argument;
};

/* Runs one statement that changes nothing. The call's body counts toward its memory. False:
 * 'error' is set, and the body has the size that it had before. */
MUST_CHECK bool sql_language_run(struct sql_language_call *call,
                                 const struct sql_language_work *work, struct sql_error *error);
/* For work that began with an empty body: sends and empties the body if it has grown large and the
 * route streams. Leaves the guard if the client has left, or the user has lost a right. */
void sql_language_stream(struct sql_language_call *call, struct sql_execution *x);

#endif
