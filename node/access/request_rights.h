/* SPDX-License-Identifier: Apache-2.0 */
/* What a request needs, and the table of that for the gRPC methods. The rule of an HTTP route is in
 * node/http/http_routes.c. A request without a rule is refused to everyone, also in a cluster
 * without users, and fails a test. docs/reference/rights.md describes the rules. Any thread. */
#ifndef TIDEMARK_NODE_ACCESS_REQUEST_RIGHTS_H
#define TIDEMARK_NODE_ACCESS_REQUEST_RIGHTS_H

#include "rpc/request_guard.h"

struct access;

enum request_need {
    NEED_ADMIN,
    NEED_BACKUP,  /* an admin, or the right backup */
    NEED_RIGHTS,  /* one of 'rights' on the table or database that the request names */
    NEED_VISIBLE, /* any right in the database that the request names, if it names one */
    NEED_HANDLER, /* a login; the handler checks or filters each object that it touches */
    NEED_LOGIN,
    NEED_NOTHING, /* a health probe */
};

struct request_rule {
    const char *method; /* of an HTTP route; NULL: gRPC */
    const char *path;
    enum request_need need;
    unsigned rights;    /* NEED_RIGHTS: of enum access_right */
    const char *action; /* NEED_ADMIN, NEED_BACKUP: completes "may not ..." */

    /* Field numbers in the request; 0: there is none. The names may be within a message. */
    uint32_t within, database, table, stale_field;

    bool changes;    /* a revocation does not end it once it runs: the leader has the last word */
    bool stale;      /* it always reads without asking the leader */
    bool diagnostic; /* it is also served while the access gate is closed (access_gate.h) */
    bool identifies; /* a node that cannot check logins answers with no more than who it is */
    bool batch;      /* see struct guard_pass */
    bool metrics;    /* --metrics-without-login opens it */
    /* Without users, Host must be known (known_hosts.h) for every client, not only for browsers. */
    bool always_checks_host;
};

/* NULL: there is no row. */
const struct request_rule *request_rule_find(const char *path);
const struct request_rule *request_rules(size_t *count);

/* Copies the fields that the rule names into the pass. ERR_INVALID. */
MUST_CHECK enum err_code request_rule_read(const struct request_rule *rule, struct bytes message,
                                           struct guard_pass *pass, struct err *e);
/* ERR_PERMISSION. */
MUST_CHECK enum err_code request_rule_check(const struct request_rule *rule, const struct access *a,
                                            const struct guard_pass *pass, struct err *e);

#endif
