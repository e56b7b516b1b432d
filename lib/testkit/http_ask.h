/* SPDX-License-Identifier: Apache-2.0 */
/* A minimal HTTP/1.1 client for tests, independent of the production HTTP code. It sends one
 * request to 127.0.0.1 and reads until the connection closes. Each socket operation blocks for
 * at most 20 seconds. */
#ifndef TIDEMARK_TESTKIT_HTTP_ASK_H
#define TIDEMARK_TESTKIT_HTTP_ASK_H

#include <stdint.h>

#include "base/bytes.h"

/* 'what' is a method and a target, such as "GET /readyz?verbose". Returns the status code, or 0
 * without a response. 'answer' receives the headers and the body, followed by a NUL. */
int http_ask(uint16_t port, const char *what, struct buf *answer);
/* Like http_ask(), with a request body. */
int http_send(uint16_t port, const char *what, struct bytes body, struct buf *answer);
/* Like http_send(), but 'headers' replaces "Host: localhost". Each header must end with CR LF. */
int http_send_headers(uint16_t port, const char *what, const char *headers, struct bytes body,
                      struct buf *answer);
/* Returns the start of the body in a response. */
const char *http_ask_body(const struct buf *answer);

#endif
