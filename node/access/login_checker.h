/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the credentials of gRPC and HTTP requests without stalling the event loop.
 *
 * A valid token, or a password that has recently been accepted from the same address, costs one or
 * two SHA-256 hashes. Anything else becomes an attempt, which all requests with the same
 * credentials and address share:
 *
 *   READING ──► QUEUED ──► HASHING ──► ACCEPTED or REJECTED
 *                  └─────────────────► THROTTLED
 *
 *   READING   a read barrier, so that a user or token that was just made on another node is known;
 *             a node without a leader goes on without it
 *   QUEUED    waits for login_throttle.h and for its turn
 *   HASHING   on the pool, one attempt at a time
 *
 * When an attempt has ended, ready() is called. The owner must then ask again for every request
 * that waits, before it returns.
 *
 * The cache would answer guesses at full speed. It therefore serves only the address that filled
 * it. While that address has LOGIN_ATTEMPTS_OF_ADDRESS attempts, it serves only connections that
 * have used the same password before. Loop thread only. */
#ifndef TIDEMARK_NODE_ACCESS_LOGIN_CHECKER_H
#define TIDEMARK_NODE_ACCESS_LOGIN_CHECKER_H

#include "node/access/login_throttle.h"
#include "rpc/request_guard.h"

enum { LOGIN_ATTEMPTS_MAX = 512, LOGIN_ATTEMPTS_OF_ADDRESS = 32 };

struct access;
struct login_checker;
struct member;

struct login_checker_options {
    struct io *io;
    struct member *member;
    struct login_throttle *throttle;
    void (*ready)(void *context); /* called from a job's done() or from the tick */
    void *context;
};

struct login_checker *login_checker_open(const struct login_checker_options *options);
void login_checker_close(struct login_checker *c); /* no job may be in flight; accepts NULL */

/* Checks the credentials of a request. 'a' is the member's current access state, and must have
 * users. GUARD_ADMIT sets r->pass->actor and *r->login. A refusal is the same for a wrong password
 * and an unknown user. With r->pass->batch, every refusal that a retry may overcome is
 * GUARD_UNAVAILABLE. So is every refusal of a well-formed login on a node that is cut off. */
enum guard_verdict login_checker_ask(struct login_checker *c, const struct access *a,
                                     const struct guard_request *r, struct err *why);
/* The same for the user whom the client's certificate names. It never returns GUARD_WAIT. */
enum guard_verdict login_checker_certify(struct login_checker *c, const struct access *a,
                                         const struct guard_request *r, struct err *why);
/* Advances the waiting login attempts. Call it a few times a second. */
void login_checker_tick(struct login_checker *c);

#endif
