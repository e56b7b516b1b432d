/* SPDX-License-Identifier: Apache-2.0 */
/* The credentials of a gRPC or HTTP request, in the forms that InfluxDB's clients send:
 *
 *   ?u=USER&p=PASSWORD                      takes precedence over the header
 *   Authorization: Basic base64(USER:PASSWORD)
 *   Authorization: Token USER:PASSWORD      or Bearer
 *   Authorization: Token TOKEN              or Bearer
 *
 * A token may also take the place of the password, with any user name. */
#ifndef TIDEMARK_NODE_ACCESS_LOGIN_SECRET_H
#define TIDEMARK_NODE_ACCESS_LOGIN_SECRET_H

#include "rpc/request_guard.h"

enum { LOGIN_SECRET_SIZE_MAX = 1280 }; /* bytes of the user name and the secret together */

struct login_secret {
    struct bytes user;   /* empty with a bare token */
    struct bytes secret; /* a password or a token */
    struct buf decoded;  /* owned; 'user' and 'secret' point into this buffer or into the request */
};

/* ERR_NOT_FOUND: the request has no credentials. ERR_INVALID: they are malformed. No message quotes
 * them. The caller must call login_secret_deinit() in every case. */
MUST_CHECK enum err_code login_secret_read(const struct guard_request *r, struct login_secret *out,
                                           struct err *e);
void login_secret_deinit(struct login_secret *s);

#endif
