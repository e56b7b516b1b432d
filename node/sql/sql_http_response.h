/* SPDX-License-Identifier: Apache-2.0 */
/* Collects what a session sends (struct sql_client) as the JSON response of POST /api/v1/sql.
 * docs/reference/http-sql.md describes the keys and the status codes.
 *
 * The rows count toward the memory of SQL statements. A response belongs to one thread at a time. */
#ifndef TIDEMARK_NODE_SQL_SQL_HTTP_RESPONSE_H
#define TIDEMARK_NODE_SQL_SQL_HTTP_RESPONSE_H

#include "rpc/http_status.h"
#include "sql/session/sql_session.h"

/* A response under construction. Initialize it with zeros. */
struct sql_http_response {
    /* The owner sets the fields from row_limit to owner. */
    uint64_t row_limit;           /* UINT64_MAX: none */
    struct sql_memory_pool *pool; /* may be NULL */
    /* If not NULL, this receives the buffered rows as one line of JSON whenever they reach the
     * chunk size, and they are then dropped. Returning false fails the statement. */
    bool (*send_piece)(void *owner, struct bytes line);
    void *owner;

    struct buf columns, types, rows; /* the last result, each as comma-separated JSON values */
    struct buf commands, notices;    /* comma-separated JSON values */
    struct buf value;                /* the text form of one value */
    uint64_t row_count, result_count, command_count, notice_count;
    bool truncated;
    bool in_result;      /* the running statement has described a result */
    size_t charged_size; /* bytes charged to 'pool' */

    char state[SQLSTATE_SIZE]; /* SQLSTATE of the error; "": no error */
    struct buf error;          /* the members of the error's JSON object */
    /* A callback has set the error, so the session's resulting error is ignored. */
    bool failed_here;
};

struct sql_client sql_http_response_client(struct sql_http_response *r);
/* Sets the error, in place of an earlier one. 'hint' may be NULL. */
void sql_http_response_fail(struct sql_http_response *r, const char *state, const char *message,
                            const char *hint);
/* Maps an error's SQLSTATE to an HTTP status. */
enum http_status sql_http_response_status(const char *state);
/* Appends the JSON body to 'out', and returns the HTTP status. */
enum http_status sql_http_response_put(const struct sql_http_response *r, struct buf *out);
void sql_http_response_deinit(struct sql_http_response *r);

#endif
