/* SPDX-License-Identifier: Apache-2.0 */
/* The names of objects: s3://bucket/key. A *place* is a URL that users give. It names a bucket, a
 * prefix or one object.
 *
 * A key has no empty name, no "." and no "..", because a proxy or a server could resolve them and
 * so lead out of an allowed place. */
#ifndef TIDEMARK_IO_OBJECT_URL_H
#define TIDEMARK_IO_OBJECT_URL_H

#include "io/io.h"

#define OBJECT_URL_SCHEME "s3://"

enum { OBJECT_PLACE_SIZE_MAX = 700 }; /* leaves space for the names below a place */

/* Both fields point into the URL. */
struct object_url {
    struct bytes bucket;
    struct bytes key; /* may be empty, or end with a slash */
};

/* Whether the text is meant as a URL, and not as a path. The scheme may have capitals. */
bool object_url_is(const char *text);
/* Checks a text that may be a path or a URL. Returns ERR_INVALID for "s3:" without two slashes. */
MUST_CHECK enum err_code object_url_check_slashes(const char *text, struct err *e);
/* Validates and splits a URL. The ERR_INVALID message does not quote it, as it may hold a
 * secret. */
MUST_CHECK enum err_code object_url_split(const char *url, struct object_url *out, struct err *e);
/* Checks a place, and copies it with the scheme in lower case and without a final slash. */
MUST_CHECK enum err_code object_url_read_place(struct bytes text, char place[IO_PATH_MAX],
                                               struct err *e);

/* Validates a comma-separated list of places, which may be empty. */
MUST_CHECK enum err_code object_url_check_places(const char *places, struct err *e);
/* Whether the URL is one of the places, or lies below one. */
bool object_url_is_within(const char *url, const char *places);

#endif
