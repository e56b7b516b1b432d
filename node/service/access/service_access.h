/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a service that decides who is served. Only the files of node/service/ and their
 * tests may include this header.
 *
 *   service_access.c  the guard of both servers, and what the status says about logins
 *   service_audit.c   the audit log of gRPC calls and HTTP requests
 *   service_guard.c   the verdict on one request
 *   service_users.c   the Admin methods for users, grants and tokens
 *
 * Everything runs on the loop thread. */
#ifndef TIDEMARK_NODE_SERVICE_ACCESS_SERVICE_ACCESS_H
#define TIDEMARK_NODE_SERVICE_ACCESS_SERVICE_ACCESS_H

#include "node/access/access_gate.h"
#include "node/access/certificate_expiry.h"
#include "node/access/login_checker.h"
#include "node/member/member.h"
#include "rpc/request_guard.h"

struct first_admin;
struct service;
struct service_options;
struct user_report;

#define SERVICE_FIRST_USER_TEXT "the first user was created during this request; retry"

struct service_access {
    struct request_guard guard;
    struct access_gate gate;
    struct login_throttle *throttle;
    struct login_checker *checker; /* NULL until the service starts */
    struct first_admin *admin;     /* NULL: no admin password file was given */
    struct user_report *report;
    struct access *reviewed; /* the state that the open calls were last checked against */
    const char *http_hosts;  /* as in struct service_options */
    bool metrics_open;
    bool insecure;            /* --insecure */
    bool exposed;             /* a port listens beyond loopback */
    bool peers_authenticated; /* the peer port demands certificates */
    /* The earliest monotonic time to log the warning client-refused again. */
    uint64_t refusal_next_us;
};

/* Call service_access_open() before the servers are opened, and service_access_close() after they
 * are closed. */
void service_access_open(struct service *s, const struct service_options *options);
void service_access_close(struct service *s);
void service_access_start(struct service *s);
void service_access_tick(struct service *s);

/* The member's status, but not healthy while the access gate is closed. */
struct member_status service_member_status(struct service *s);
/* Whether the cluster has users, or this node has reason to expect them. */
bool service_expects_users(const struct service *s);
/* Returns what --insecure leaves open, for the operator, or "". */
const char *service_access_warning(const struct service *s);
/* A node with an expired certificate is unhealthy. It stays ready, because its peers' links and
 * clients that do not verify it still work. */
struct certificate_expiry service_certificate_expiry(const struct service *s);

/* The callbacks of struct request_guard. Their context is the service. */
struct request_guard service_guard_of(struct service *s);

/* Logs an admitted call, if it may destroy data or change a definition. */
void service_audit_call(const struct service *s, const struct grpc_call *call,
                        struct bytes message);
void service_audit_refusal(void *service, const struct guard_refusal *r);

#endif
