/* SPDX-License-Identifier: Apache-2.0 */
/* Logs failed logins and slows them per client address, for all interfaces together.
 *
 *   wait until login_throttle_wait_ms() is 0 ──► check the password ──► login_throttle_failed()
 *                                                                       if it was wrong
 *
 * The wait comes before the check, so a client learns nothing by not waiting for the response. An
 * address has LOGIN_FAILURES_FREE failures without a wait. Each further one blocks it for a time
 * that doubles up to LOGIN_PENALTY_MS_MAX. The times of concurrent failures add up. One failure is
 * forgotten every LOGIN_FORGET_MS. A success changes nothing, because a client that has one
 * password could otherwise guess another at full speed.
 *
 * An IPv6 address counts as its /64 network. The table has a fixed size. When it is full, an
 * address with few failures is forgotten first. Any thread. */
#ifndef TIDEMARK_NODE_ACCESS_LOGIN_THROTTLE_H
#define TIDEMARK_NODE_ACCESS_LOGIN_THROTTLE_H

#include "base/log.h"
#include "io/io.h"

enum {
    LOGIN_FAILURES_FREE = 5,
    LOGIN_PENALTY_MS_MIN = 125,
    LOGIN_PENALTY_MS_MAX = 1000,
    LOGIN_FORGET_MS = 10000,
    LOGIN_WAIT_MS_MAX = 5000, /* a login that has waited this long is refused without a check */
};

#define LOGIN_THROTTLED_TEXT                                                                       \
    "too many logins from this address are waiting or have failed; retry later"

struct login_address {
    uint8_t bytes[16];
};

struct login_throttle;

struct login_throttle *login_throttle_open(struct io *io, const struct log *log);
void login_throttle_close(struct login_throttle *t); /* NULL is fine */

/* 'peer' is "10.0.0.1:51000" or "[::1]:51000" in all functions. The port does not count. */
struct login_address login_address_of(const char *peer);

/* Returns how long to wait before asking again, or 0 if a password from this address may be checked
 * now. */
uint64_t login_throttle_wait_ms(struct login_throttle *t, const char *peer);
/* Records and logs a failed login. 'interface' is "sql", "grpc" or "http". 'user' must be NULL
 * unless that user exists, because an unknown name may be a password that was typed into the wrong
 * field. */
void login_throttle_failed(struct login_throttle *t, const char *peer, const char *interface,
                           const char *user);
/* Failed logins since the node started. */
uint64_t login_throttle_failure_count(struct login_throttle *t);

#endif
