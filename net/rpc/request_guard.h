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
    GUARD_WAITING_MAX = 2048,    /* gRPC calls of one server */
    GUARD_PROBE_SIZE_MAX = 4096, /* of the message of a gRPC probe */
    GUARD_PROBES_MAX = 16,       /* open gRPC calls of a connection that has not logged in */
};

enum guard_verdict {
    GUARD_ADMIT,
    GUARD_WAIT, /* of admit() only */
    GUARD_UNAUTHENTICATED,
    GUARD_FORBIDDEN,
    GUARD_INVALID,
    GUARD_THROTTLED,
    GUARD_UNAVAILABLE,
};

/* What the guard has found out about a request. It starts as zeros and stays with the request. */
struct guard_pass {
    struct actor actor;
    const void *rule; /* the guard's own */
    bool probe;       /* admitted without a login although logins are demanded */
    bool unchecked;   /* it has credentials, which were ignored because there were no users */
    bool stale;       /* it asks for a stale read */
    bool batch;       /* its client drops data after any 4xx, so a temporary refusal must be 503 */
    bool reported;    /* its handler reports a refusal itself, so refused() is not called */
    char database[GUARD_NAME_SIZE], table[GUARD_NAME_SIZE]; /* that it names */
};

struct guard_request {
    const char *method; /* of the HTTP route; NULL: gRPC */
    const char *path;
    const void *rule; /* of the HTTP route */
    const char *peer;
    const char *authorization;   /* the header; NULL: none */
    const char *user, *password; /* the HTTP parameters u and p; NULL: none */
    const char *host;            /* the HTTP header; NULL: none */
    bool from_browser;           /* see http_request_is_from_browser() */
    uint64_t *login; /* of the connection: 0 until the guard stores a number of its choice */
    struct guard_pass *pass;
};

struct grpc_call;
struct http_request;

/* A request for a known route or method, which has failed in a way that no repeat can mend. */
struct guard_refusal {
    const char *path;                /* of the route or method */
    const void *rule;                /* of the HTTP route */
    const struct http_request *http; /* one of the two is set */
    const struct grpc_call *grpc;
    bool is_denied; /* for its login or its rights */
};

/* With a refusal, the callbacks put the message for the client into why->text. */
struct request_guard {
    enum guard_verdict (*admit)(void *context, const struct guard_request *r, struct err *why);
    /* Before each message that a handler gets. */
    enum guard_verdict (*permit)(void *context, struct guard_pass *pass, struct bytes message,
                                 struct err *why);
    /* For each request that a handler has, when the owner asks the server for a review. */
    enum guard_verdict (*review)(void *context, const struct guard_pass *pass, struct err *why);
    bool (*demands_login)(void *context);
    void *context;
    /* Whoever has refused it: the server, the guard or the handler. May be NULL. */
    void (*refused)(void *context, const struct guard_refusal *r);
};

/* 'verdict' must be a refusal. */
enum grpc_status guard_grpc_status(enum guard_verdict verdict);
enum http_status guard_http_status(enum guard_verdict verdict);

/* Calls refused(), once for a request. 'guard' may be NULL. */
void guard_report(const struct request_guard *guard, struct guard_pass *pass,
                  const struct guard_refusal *r);

/* Whether a connection with this login number still owes a login. 'guard' may be NULL. */
bool guard_is_stranger(const struct request_guard *guard, uint64_t login);

#endif
