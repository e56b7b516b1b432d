/* SPDX-License-Identifier: Apache-2.0 */
/* Names and values of a request: its headers, the parameters of its query, the
 * fields of a form. Texts by turns, each with a zero behind it, in memory that
 * belongs to somebody else. */
#ifndef TIDEMARK_RPC_HTTP_PAIRS_H
#define TIDEMARK_RPC_HTTP_PAIRS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

struct http_request;

/* Zero is none. */
struct http_pairs {
    const char *first;
    size_t count;
};

/* The parameters of a request's query (http_server.h). */
const struct http_pairs *http_request_parameters(const struct http_request *r);

/* The first value of that name; NULL: there is none. */
const char *http_pairs_find(const struct http_pairs *pairs, const char *name);
/* Also how many have that name; *value is the first one's. */
size_t http_pairs_count(const struct http_pairs *pairs, const char *name, const char **value);

/* Room for what http_pairs_decode() writes. */
static inline size_t http_pairs_room(size_t text_size)
{
    return 2 * text_size + 2;
}

/* "db=plant&q=a%20b+c", as a query or a form has it: escapes are undone, a name
 * without '=' has the value "". Writes to 'dst' and returns the bytes written. False:
 * a broken escape, or one for a zero. */
bool http_pairs_decode(struct bytes text, char *dst, struct http_pairs *out, size_t *written);
/* The same for a segment of a path, where a plus is a plus. The caller frees it. NULL in place of
 * false. */
char *http_pairs_unescape(struct bytes text);

#endif
