/* SPDX-License-Identifier: Apache-2.0 */
/* A query language other than SQL, which responds to HTTP requests from within a session.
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
    /* The request. Those of the URL come before those of a form, and a name may repeat. */
    const struct sql_language_parameter *parameters;
    size_t parameter_count;
    const char *path;
    const char *accept; /* the header; "": there is none */
    struct bytes request_body;
    const void *argument;                /* of the route's handler */
    struct sql_session *session;         /* NULL in refuse(), and if the route wants none */
    const struct sql_backend *backend;   /* NULL in refuse() */
    int (*status_of)(const char *state); /* the HTTP status that fits a SQLSTATE */
    /* May be NULL. Whether the default database can serve the request if its own does not exist. */
    bool (*reads_no_table)(const struct sql_language_call *call);
    const char *missing_database; /* the name, if that is the case; else NULL */

    /* The response. The texts are static. */
    int status;                   /* starts as 200; one of rpc/http_status.h */
    const char *content_type;     /* starts as "application/json" */
    const char *content_encoding; /* may stay NULL */
    struct buf body;
    struct err failure; /* with a code, the node's usual error response replaces all of the above */
};

struct sql_language {
    const char *name; /* the session's application_name */
    void (*respond)(struct sql_language_call *call);
    /* Writes the body for a request that got no session. The status is set. Any thread. */
    void (*refuse)(struct sql_language_call *call, const char *state, const char *message);
};

/* The first value of that name; NULL: there is none. */
const char *sql_language_parameter(const struct sql_language_call *call, const char *name);

struct sql_language_work {
    struct bytes text; /* for pg_stat_activity, pg_stat_statements and the log */
    bool needs_view;   /* x->view is a current snapshot, and x->context has its catalog */
    /* Runs under a guard of x->context (sql_guard.h), and fails through that context. It checks its
     * own rights (sql_rights.h), except for the queries that it binds. It may set x->row_count. */
    void (*run)(struct sql_execution *x, void *argument);
    void *argument;
};

/* Runs one statement that changes nothing. The call's body counts toward its memory. False:
 * 'error' is set, and the body has the size that it had before. */
MUST_CHECK bool sql_language_run(struct sql_language_call *call,
                                 const struct sql_language_work *work, struct sql_error *error);

#endif
