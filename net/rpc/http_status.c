/* SPDX-License-Identifier: Apache-2.0 */
/* Maps HTTP status codes to reason phrases and InfluxDB error codes, and error codes to
 * statuses. */
#include "rpc/http_status.h"

#include <stddef.h>

#include "base/check.h"

static const struct {
    enum http_status status;
    const char *text;
} texts[] = {
    {HTTP_OK, "OK"},
    {HTTP_CREATED, "Created"},
    {HTTP_NO_CONTENT, "No Content"},
    {HTTP_FOUND, "Found"},
    {HTTP_NOT_MODIFIED, "Not Modified"},
    {HTTP_BAD_REQUEST, "Bad Request"},
    {HTTP_UNAUTHORIZED, "Unauthorized"},
    {HTTP_FORBIDDEN, "Forbidden"},
    {HTTP_NOT_FOUND, "Not Found"},
    {HTTP_METHOD_NOT_ALLOWED, "Method Not Allowed"},
    {HTTP_REQUEST_TIMEOUT, "Request Timeout"},
    {HTTP_CONFLICT, "Conflict"},
    {HTTP_CONTENT_TOO_LARGE, "Content Too Large"},
    {HTTP_URI_TOO_LONG, "URI Too Long"},
    {HTTP_UNSUPPORTED_MEDIA_TYPE, "Unsupported Media Type"},
    {HTTP_EXPECTATION_FAILED, "Expectation Failed"},
    {HTTP_UNPROCESSABLE, "Unprocessable Content"},
    {HTTP_TOO_MANY_REQUESTS, "Too Many Requests"},
    {HTTP_HEADERS_TOO_LARGE, "Request Header Fields Too Large"},
    {HTTP_INTERNAL_ERROR, "Internal Server Error"},
    {HTTP_NOT_IMPLEMENTED, "Not Implemented"},
    {HTTP_UNAVAILABLE, "Service Unavailable"},
    {HTTP_DEADLINE, "Gateway Timeout"},
    {HTTP_VERSION_NOT_SUPPORTED, "HTTP Version Not Supported"},
};

const char *http_status_text(enum http_status status)
{
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (texts[i].status == status) {
            return texts[i].text;
        }
    }
    PANIC("status %d has no text", (int)status);
}

const char *http_status_error_code(enum http_status status)
{
    static const struct {
        enum http_status status;
        const char *code;
    } codes[] = {
        {HTTP_UNAUTHORIZED, "unauthorized"},
        {HTTP_TOO_MANY_REQUESTS, "too many requests"},
        {HTTP_FORBIDDEN, "forbidden"},
        {HTTP_NOT_FOUND, "not found"},
        {HTTP_METHOD_NOT_ALLOWED, "method not allowed"},
        {HTTP_CONFLICT, "conflict"},
        {HTTP_UNPROCESSABLE, "conflict"}, /* sent only if an InfluxDB bucket already exists */
        {HTTP_CONTENT_TOO_LARGE, "request too large"},
        {HTTP_UNSUPPORTED_MEDIA_TYPE, "unsupported media type"},
        {HTTP_NOT_IMPLEMENTED, "not implemented"},
        {HTTP_UNAVAILABLE, "unavailable"},
        {HTTP_DEADLINE, "unavailable"},
    };
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (codes[i].status == status) {
            return codes[i].code;
        }
    }
    return status < HTTP_INTERNAL_ERROR ? "invalid" : "internal error";
}

enum http_status http_status_of_err(enum err_code code)
{
    switch (code) {
    case ERR_OK:
        return HTTP_OK;
    case ERR_INVALID:
    case ERR_RANGE:
    case ERR_UNSUPPORTED:
        return HTTP_BAD_REQUEST;
    case ERR_NOT_FOUND:
        return HTTP_NOT_FOUND;
    case ERR_EXISTS:
    case ERR_FENCED:
        return HTTP_CONFLICT;
    case ERR_PERMISSION:
        return HTTP_FORBIDDEN;
    case ERR_FULL:
    case ERR_NO_SPACE:
    case ERR_STATE:
    case ERR_NOT_LEADER:
    case ERR_UNAVAILABLE:
        return HTTP_UNAVAILABLE;
    case ERR_DEADLINE:
    case ERR_UNKNOWN_OUTCOME:
        return HTTP_DEADLINE;
    case ERR_IO:
    case ERR_CORRUPT:
    case ERR_CANCELLED:
    case ERR_CODE_COUNT:
        break;
    }
    return HTTP_INTERNAL_ERROR;
}
