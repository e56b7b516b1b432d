/* SPDX-License-Identifier: Apache-2.0 */
/* The rules that state which rights a request needs, and the table of rules for the gRPC methods.
 * The rule of an HTTP route is in node/http/http_routes.c. A request without a rule is refused to
 * everyone, also in a cluster without users, and fails a test. docs/reference/rights.md describes
 * the rules. Any thread. */
#ifndef TIDEMARK_NODE_ACCESS_REQUEST_RIGHTS_H
#define TIDEMARK_NODE_ACCESS_REQUEST_RIGHTS_H

#include "rpc/request_guard.h"

struct access;

enum request_need {
    NEED_ADMIN,
    NEED_BACKUP,  /* an admin, or a user with the "backup" right */
    NEED_RIGHTS,  /* one of 'rights' on the table or database that the request names */
    NEED_VISIBLE, /* any right in the database that the request names, if it names one */
    NEED_HANDLER, /* a login; the handler checks or filters each object that it touches */
    NEED_LOGIN,
    NEED_NOTHING, /* no login is needed, as for a health probe */
};

struct request_rule {
    const char *method; /* the HTTP method of a route; NULL for gRPC */
    const char *path;
    enum request_need need;
    unsigned rights; /* for NEED_RIGHTS: a mask of enum access_right */
    /* For NEED_ADMIN and NEED_BACKUP: completes the error message "may not ...". */
    const char *action;

    /* Protobuf field numbers in the request; 0: no such field. 'within' is the nested message, if
     * any, that holds the database and table names. */
    uint32_t within, database, table, stale_field;

    /* The request changes state. Revoking a right does not abort it once it runs, because the
     * leader makes the final check. */
    bool changes;
    bool stale; /* the request always reads local state without asking the leader */
    /* The request is also served while the access gate is closed (access_gate.h). */
    bool diagnostic;
    /* A node that cannot check logins still responds, but only with its identity. */
    bool identifies;
    bool by_certificate; /* the login is the client's certificate, not a password or token */
    bool batch;          /* see struct guard_pass */
    bool metrics;        /* --metrics-without-login allows the request without a login */
    /* Without users, Host must be known (known_hosts.h) for every client, not only for browsers. */
    bool always_checks_host;
};

/* Returns the rule for the gRPC method 'path', or NULL if there is none. */
const struct request_rule *request_rule_find(const char *path);
const struct request_rule *request_rules(size_t *count);

/* Copies the request fields that the rule names into 'pass'. Returns ERR_INVALID for a malformed
 * message. */
MUST_CHECK enum err_code request_rule_read(const struct request_rule *rule, struct bytes message,
                                           struct guard_pass *pass, struct err *e);
/* Returns ERR_PERMISSION unless the actor in 'pass' has the rights that the rule requires. */
MUST_CHECK enum err_code request_rule_check(const struct request_rule *rule, const struct access *a,
                                            const struct guard_pass *pass, struct err *e);

#endif
