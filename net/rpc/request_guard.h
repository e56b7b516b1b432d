/* SPDX-License-Identifier: Apache-2.0 */
/* The hook with which the owner of a gRPC or HTTP server decides who is served.
 *
 *   headers ──► admit() ──► the body is read ──► permit() ──► handler
 *                ▲   │
 *     recheck ───┴───┘ GUARD_WAIT
 *
 * Any other verdict than GUARD_ADMIT and GUARD_WAIT is sent to the client as a refusal. A client
 * without a login therefore cannot make the server hold a large body. While a request waits, the
 * server stops reading from its connection.
 *
 * While demands_login() is true, a connection that has not logged in is closed after the server's
 * login_ms, and is the first to be evicted. Everything runs on the loop's thread. */
#ifndef TIDEMARK_RPC_REQUEST_GUARD_H
#define TIDEMARK_RPC_REQUEST_GUARD_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "proto/actor.h"
#include "rpc/grpc_status.h"
#include "rpc/http_status.h"

enum {
    GUARD_LOGIN_MS = 10000,
    GUARD_NAME_SIZE = LIMIT_SCHEMA_NAME_SIZE_MAX + 1,
    GUARD_WAITING_MAX = 2048,    /* gRPC calls per server that may wait for a login check */
    GUARD_PROBE_SIZE_MAX = 4096, /* message size limit of a gRPC call admitted without a login */
    GUARD_PROBES_MAX = 16,       /* open gRPC calls of a connection that has not logged in */
};

enum guard_verdict {
    GUARD_ADMIT,
    GUARD_WAIT, /* the login check is still running; only admit() returns this */
    GUARD_UNAUTHENTICATED,
    GUARD_FORBIDDEN,
    GUARD_INVALID,
    GUARD_THROTTLED,
    GUARD_UNAVAILABLE,
};

/* What the guard has found out about a request. It starts as zeros and stays with the request. */
struct guard_pass {
    struct actor actor;
    const void *rule; /* the access rule; opaque to the server */
    bool probe;       /* admitted without a login although logins are demanded */
    bool unchecked;   /* the credentials were ignored because no users existed */
    bool stale;       /* the request is a stale read */
    bool batch;    /* the client drops data after any 4xx, so a temporary rejection must be 503 */
    bool reported; /* the handler reports a rejection itself, so refused() is not called */
    /* The database and table that the request names. */
    char database[GUARD_NAME_SIZE], table[GUARD_NAME_SIZE];
};

struct guard_request {
    const char *method; /* the HTTP route's method; NULL for gRPC */
    const char *path;
    const void *rule; /* the HTTP route's access rule */
    const char *peer;
    const char *authorization;   /* the Authorization header, or NULL */
    const char *certified_name;  /* the common name of a verified certificate, or NULL */
    const char *user, *password; /* the HTTP parameters u and p; NULL: none */
    const char *host;            /* the Host header, or NULL */
    bool from_browser;           /* see http_request_is_from_browser() */
    uint64_t *login; /* the connection's login state: 0 until the guard stores a value */
    struct guard_pass *pass;
};

struct grpc_call;
struct http_request;

/* Describes a permanently failed request for a known route or method. */
struct guard_refusal {
    const char *path;                /* path of the HTTP route or gRPC method */
    const void *rule;                /* the HTTP route's access rule */
    const struct http_request *http; /* exactly one of 'http' and 'grpc' is set */
    const struct grpc_call *grpc;
    bool is_denied; /* authentication or authorization failed */
};

/* With a refusal, the callbacks put the message for the client into why->text. */
struct request_guard {
    enum guard_verdict (*admit)(void *context, const struct guard_request *r, struct err *why);
    /* Authorizes each message before the handler gets it. */
    enum guard_verdict (*permit)(void *context, struct guard_pass *pass, struct bytes message,
                                 struct err *why);
    /* Authorizes each running request again when the owner asks the server for a review. */
    enum guard_verdict (*review)(void *context, const struct guard_pass *pass, struct err *why);
    bool (*demands_login)(void *context);
    void *context;
    /* Called when the server, the guard or the handler has rejected a request. May be NULL. */
    void (*refused)(void *context, const struct guard_refusal *r);
    /* Called for every 403 or PERMISSION_DENIED, even if the handler reports it. May be NULL. */
    void (*forbidden)(void *context, const struct guard_refusal *r);
};

/* These map a rejecting verdict to a status. It must not be GUARD_ADMIT or GUARD_WAIT. */
enum grpc_status guard_grpc_status(enum guard_verdict verdict);
enum http_status guard_http_status(enum guard_verdict verdict);

/* Calls refused(), once for a request. 'guard' may be NULL. */
void guard_report(const struct request_guard *guard, struct guard_pass *pass,
                  const struct guard_refusal *r);
/* Calls forbidden(). 'guard' may be NULL. */
void guard_report_forbidden(const struct request_guard *guard, const struct guard_refusal *r);

/* Whether a connection with this login number must still log in. 'guard' may be NULL. */
bool guard_is_stranger(const struct request_guard *guard, uint64_t login);

#endif
