/* SPDX-License-Identifier: Apache-2.0 */
/* The body of POST /api/v1/sql:
 *
 *   {"sql": "SELECT 1", "database": "plant", "limit": 100, "stale": true, "read_only": true}
 *
 * "parameters" is an array with the values of $1, $2 and so on. A string gives its characters, null
 * gives NULL, and any other value gives its JSON text.
 *
 * Only "sql" is required, and null counts as absent. An unknown or repeated key is refused, so that
 * a misspelled "read_only" does not run a change. */
#ifndef TIDEMARK_NODE_SQL_SQL_HTTP_REQUEST_H
#define TIDEMARK_NODE_SQL_SQL_HTTP_REQUEST_H

#include "base/bytes.h"
#include "base/err.h"
#include "sql/session/sql_session.h"

struct sql_http_request {
    struct buf sql, database;       /* UTF-8 without zero bytes */
    struct sql_argument *arguments; /* the values of $1, $2 and so on; they point into 'values' */
    size_t argument_count;
    struct buf values;
    uint64_t row_limit;
    bool has_row_limit;
    bool stale, read_only;
    bool no_effects; /* forbid all side effects; implies read_only */
};

/* Parses the request body. ERR_INVALID comes with a message for the client. The caller must deinit
 * *out even after an error. */
MUST_CHECK enum err_code sql_http_request_read(struct bytes body, struct sql_http_request *out,
                                               struct err *e);
void sql_http_request_deinit(struct sql_http_request *r);

#endif
