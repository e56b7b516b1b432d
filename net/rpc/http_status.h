/* SPDX-License-Identifier: Apache-2.0 */
/* The status codes of HTTP that we send, their texts, and the one table between
 * them and our error codes. */
#ifndef TIDEMARK_RPC_HTTP_STATUS_H
#define TIDEMARK_RPC_HTTP_STATUS_H

#include "base/err.h"

enum http_status {
    HTTP_NOT_REFUSED = 0,
    HTTP_OK = 200,
    HTTP_CREATED = 201,
    HTTP_NO_CONTENT = 204,
    HTTP_FOUND = 302,
    HTTP_NOT_MODIFIED = 304,
    HTTP_BAD_REQUEST = 400,
    HTTP_UNAUTHORIZED = 401,
    HTTP_FORBIDDEN = 403,
    HTTP_NOT_FOUND = 404,
    HTTP_METHOD_NOT_ALLOWED = 405,
    HTTP_REQUEST_TIMEOUT = 408,
    HTTP_CONFLICT = 409,
    HTTP_CONTENT_TOO_LARGE = 413,
    HTTP_URI_TOO_LONG = 414,
    HTTP_UNSUPPORTED_MEDIA_TYPE = 415,
    HTTP_EXPECTATION_FAILED = 417,
    HTTP_UNPROCESSABLE = 422,
    HTTP_TOO_MANY_REQUESTS = 429,
    HTTP_HEADERS_TOO_LARGE = 431,
    HTTP_INTERNAL_ERROR = 500,
    HTTP_NOT_IMPLEMENTED = 501,
    HTTP_UNAVAILABLE = 503,
    HTTP_DEADLINE = 504,
    HTTP_VERSION_NOT_SUPPORTED = 505,
};

/* Why a request can't be served, as its client is told. */
struct http_refusal {
    enum http_status status; /* HTTP_NOT_REFUSED (0): no error */
    const char *reason;      /* borrowed; most are static */
};

/* Returns the reason phrase, such as "Not Found". */
const char *http_status_text(enum http_status status);

/* The "code" of an error body in the API of InfluxDB 2: "not found". */
const char *http_status_error_code(enum http_status status);

/* Maps an error code to a status. It is 5xx only if the same request may succeed later, because
 * clients retry 5xx and give up on 4xx. */
enum http_status http_status_of_err(enum err_code code);

#endif
