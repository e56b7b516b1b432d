/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP headers that a user adds to the requests of a copy. */
#ifndef TIDEMARK_CLI_PROMETHEUS_COPY_HEADERS_H
#define TIDEMARK_CLI_PROMETHEUS_COPY_HEADERS_H

#include "base/bytes.h"

/* Appends "NAME: VALUE", or the one line of "@FILE", in the form of http_client_request.headers.
 * ERR_INVALID, or the errors of io_read_file(). No error quotes the header, which may be secret. */
MUST_CHECK enum err_code copy_headers_add(struct buf *headers, const char *argument, struct err *e);

#endif
