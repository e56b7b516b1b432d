/* SPDX-License-Identifier: Apache-2.0 */
/* The name-value pairs of a request: headers, query parameters or form fields. They are stored as
 * alternating NUL-terminated names and values in borrowed memory. */
#ifndef TIDEMARK_RPC_HTTP_PAIRS_H
#define TIDEMARK_RPC_HTTP_PAIRS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

struct http_request;

/* A zeroed struct is an empty list. */
struct http_pairs {
    const char *first;
    size_t count;
};

/* The parameters of a request's query (http_server.h). */
const struct http_pairs *http_request_parameters(const struct http_request *r);

/* The first value of that name; NULL: there is none. */
const char *http_pairs_find(const struct http_pairs *pairs, const char *name);
/* Returns the number of pairs with that name, and sets *value to the first value. */
size_t http_pairs_count(const struct http_pairs *pairs, const char *name, const char **value);

/* Returns the buffer size that http_pairs_decode() needs. */
static inline size_t http_pairs_room(size_t text_size)
{
    return 2 * text_size + 2;
}

/* Decodes a query string or form, such as "db=plant&q=a%20b+c", into 'dst'. A name without '=' has
 * the value "". *written gets the bytes used. Returns false for an invalid escape or %00. */
bool http_pairs_decode(struct bytes text, char *dst, struct http_pairs *out, size_t *written);
/* Percent-decodes a path segment, in which '+' stays literal. The caller frees the result. Returns
 * NULL for an invalid escape or %00. */
char *http_pairs_unescape(struct bytes text);

#endif
