/* SPDX-License-Identifier: Apache-2.0 */
/* Collects what a session sends (struct sql_client) as the JSON response of POST /api/v1/sql.
 * docs/reference/http-sql.md describes the keys and the status codes.
 *
 * The rows count toward the memory of SQL statements. A response belongs to one thread at a time. */
#ifndef TIDEMARK_NODE_SQL_SQL_HTTP_RESPONSE_H
#define TIDEMARK_NODE_SQL_SQL_HTTP_RESPONSE_H

#include "rpc/http_status.h"
#include "sql/session/sql_session.h"

/* Starts as zeros. */
struct sql_http_response {
    /* Set by the owner. */
    uint64_t row_limit;           /* UINT64_MAX: none */
    struct sql_memory_pool *pool; /* may be NULL */
    /* Not NULL: whenever the rows fill a piece, this gets them as a line of JSON, and they are dropped.
     * False: the statement must fail. */
    bool (*send_piece)(void *owner, struct bytes line);
    void *owner;

    struct buf columns, types, rows; /* of the last result; JSON values with commas between them */
    struct buf commands, notices;    /* the same */
    struct buf value;                /* the text form of one value */
    uint64_t row_count, result_count, command_count, notice_count;
    bool truncated;
    bool in_result;      /* the running statement has described a result */
    size_t charged_size; /* in the pool */

    char state[SQLSTATE_SIZE]; /* of the error; "": there is none */
    struct buf error;          /* its members, as JSON */
    bool failed_here;          /* a callback has set the error, and the session's is its echo */
};

struct sql_client sql_http_response_client(struct sql_http_response *r);
/* Sets the error, in place of an earlier one. 'hint' may be NULL. */
void sql_http_response_fail(struct sql_http_response *r, const char *state, const char *message,
                            const char *hint);
enum http_status sql_http_response_status(const char *state); /* of an error */
/* Appends the body. */
enum http_status sql_http_response_put(const struct sql_http_response *r, struct buf *out);
void sql_http_response_deinit(struct sql_http_response *r);

#endif
