/* SPDX-License-Identifier: Apache-2.0 */
/* One client's SQL session: settings, prepared statements, portals and the transaction.
 *
 * The calls mirror the messages of the PostgreSQL protocol. They are synchronous: results go to the
 * callbacks of struct sql_client, which may block for back-pressure. A call that returns false has
 * passed its error to report() and has failed the transaction. In the extended protocol, the caller
 * then skips messages up to the next Sync.
 *
 * A session has no socket and no thread. It belongs to one thread at a time, with a stack of
 * SQL_LIMIT_STACK_SIZE bytes. All arguments are borrowed for the call. */
#ifndef TIDEMARK_SQL_SESSION_SQL_SESSION_H
#define TIDEMARK_SQL_SESSION_SQL_SESSION_H

#include "sql/session/sql_backend.h"
#include "sql/types/sql_type.h"

struct sql_encoding;
struct sql_origin;
struct sql_session;

/* An error or a notice. Texts that are absent are empty, never NULL. */
struct sql_report {
    const char *severity; /* "FATAL" (close the connection), "ERROR", "WARNING" or "NOTICE" */
    bool is_error;        /* FATAL or ERROR */
    const char *state;    /* SQLSTATE */
    const char *message;
    const char *hint;
    const char *detail;
    const struct sql_violation *violation;
    const char *where;   /* the protocol's field W: "COPY t, line 3, column x" */
    const char *routine; /* the protocol's field R, by which drivers recognise some errors */
    uint32_t position;   /* in characters of the statement's text, from 1; 0: none */
};

/* The columns of a result. */
struct sql_shape {
    bool returns_rows; /* false: Describe responds with NoData */
    const struct sql_column *columns;
    size_t column_count;
    const bool *binary;               /* for each column; NULL: all are text */
    const struct sql_origin *origins; /* for each column (sql/sql.h); may be NULL */
};

enum sql_copy_input {
    SQL_COPY_DATA,
    SQL_COPY_DONE,
    SQL_COPY_FAILED, /* CopyFail with its message as the data, or any other end of the input */
};

/* The callbacks that return bool return false if the client is gone, which fails the statement. */
struct sql_client {
    void *self;         /* the first argument of each callback */
    uint64_t row_limit; /* maximum rows of each result of a simple query; 0: no limit */
    /* Set if the callbacks convert their output to sql_session_encoding(). The session converts the
     * client's input and COPY data. If it is not set, client_encoding can only be UTF-8. */
    bool converts;
    /* RowDescription, in a simple query only. */
    bool (*describe)(void *self, const struct sql_shape *shape);
    /* Sends 'count' rows, given as one vector per column. 'c' is for sql_format(). */
    bool (*rows)(void *self, const struct sql_context *c, const struct sql_shape *shape,
                 const struct sql_vector *columns, size_t count);
    /* Returns whether the client truncated the last result, and sets how many rows it kept. NULL
     * unless the client keeps only the last result of a query string, and no result if the string
     * leaves a transaction open. */
    bool (*is_last_result_cut)(void *self, uint64_t *rows_kept);
    /* CommandComplete. 'tag' NULL: EmptyQueryResponse. */
    void (*complete)(void *self, const char *tag);
    void (*report)(void *self, const struct sql_report *report);
    /* ParameterStatus: for all reported settings in sql_session_open(), later for changed ones.
     * May be NULL. */
    void (*parameter)(void *self, const char *name, const char *value);

    /* These three are for pipelines (safety-rules.md L9), and may all be NULL. is_pipelining()
     * returns whether the next statement has begun to arrive. hold() stops sending responses, and
     * returns the size of those that wait. release() keeps at most 'size' bytes, and sends again. */
    bool (*is_pipelining)(void *self);
    size_t (*hold)(void *self);
    void (*release)(void *self, size_t size);

    /* CopyInResponse or CopyOutResponse. */
    bool (*copy_begin)(void *self, bool in, bool binary, size_t column_count);
    /* Waits for the next CopyData, CopyDone or CopyFail. '*data' is valid until the next call.
     * After an error the session stops reading, and the caller drops the remaining messages. */
    enum sql_copy_input (*copy_read)(void *self, struct bytes *data);
    bool (*copy_write)(void *self, struct bytes row); /* one CopyData */
    void (*copy_end)(void *self);                     /* CopyDone */
};

struct sql_startup_parameter {
    const char *name; /* "user", "database", "options", or the name of a setting */
    const char *value;
};

/* Copies 'backend' and 'client'. Returns NULL after a FATAL report, for example of an unknown
 * database. */
struct sql_session *sql_session_open(const struct sql_backend *backend,
                                     const struct sql_client *client,
                                     const struct sql_startup_parameter *parameters, size_t count);
void sql_session_close(struct sql_session *s); /* rolls back; NULL is fine */

/* For ReadyForQuery: 'I' idle, 'T' in a transaction block, 'E' in a failed one. */
char sql_session_status(const struct sql_session *s);
/* The client_encoding (sql_encoding.h). NULL: texts need no conversion. */
const struct sql_encoding *sql_session_encoding(const struct sql_session *s);

/* --- the simple protocol --- */

/* Runs all statements of the text. Outside a transaction block they commit together. */
bool sql_session_query(struct sql_session *s, struct bytes text);

/* --- the extended protocol. The name "" is the unnamed statement or portal. The caller sends
 * ParseComplete, BindComplete, CloseComplete, PortalSuspended and the descriptions. --- */

/* 'type_oids' declares the types of the first parameters; 0: infer the type. */
bool sql_session_parse(struct sql_session *s, const char *name, struct bytes text,
                       const uint32_t *type_oids, size_t type_count);

struct sql_argument {
    struct bytes data;
    bool null;
    bool binary;
};

struct sql_bind_request {
    const char *portal;
    const char *statement;
    const struct sql_argument *arguments;
    size_t argument_count;
    /* No items: all columns are text; one item: it applies to all columns; otherwise one per
     * column. */
    const bool *binary_results;
    size_t binary_result_count;
};

bool sql_session_bind(struct sql_session *s, const struct sql_bind_request *request);

/* What a description points to is valid until the next call of the session. */
struct sql_description {
    struct sql_shape shape;
    const uint32_t *parameter_oids; /* set only when a statement is described */
    size_t parameter_count;
};

bool sql_session_describe_statement(struct sql_session *s, const char *name,
                                    struct sql_description *out);
bool sql_session_describe_portal(struct sql_session *s, const char *name,
                                 struct sql_description *out);
/* Sends at most 'row_limit' rows; 0: all. Calls complete(), unless it sets *suspended. */
bool sql_session_execute(struct sql_session *s, const char *portal, uint64_t row_limit,
                         bool *suspended);
void sql_session_close_statement(struct sql_session *s, const char *name);
void sql_session_close_portal(struct sql_session *s, const char *name);
/* Outside a transaction block, commits what was executed since the last Sync. */
bool sql_session_sync(struct sql_session *s);
/* Completes the statements whose responses are on hold. While there are any, call it before each
 * message other than Bind, Describe, Execute and the Parse of the unnamed statement. */
bool sql_session_settle(struct sql_session *s);
/* Sends a command tag that was held back for Sync because its statement might be retried after a
 * write conflict. Call it before any message other than Sync. */
void sql_session_flush(struct sql_session *s);
/* Reports an error of the caller, such as a malformed message, and fails the transaction. */
void sql_session_fail(struct sql_session *s, const char *state, const char *message);

/* --- interruptions --- */

/* Cancels the running statement. An idle session ignores it. Any thread may call it until the
 * session is closed. */
void sql_session_cancel(struct sql_session *s);
/* Cancels the running statement and all later ones. Any thread may call it until the session is
 * closed. */
void sql_session_terminate(struct sql_session *s);
/* Why the running statement must stop (a cancel or statement_timeout), or NULL. */
const char *sql_session_interruption(struct sql_session *s);

enum sql_idle_limit { SQL_IDLE_SESSION, SQL_IDLE_IN_TRANSACTION, SQL_IDLE_TRANSACTION_TIMEOUT };

/* How long the caller may now wait for the next message; 0: for ever. After that time it ends the
 * connection with the FATAL error of *limit: 57P05, 25P03 or 25P04. */
uint64_t sql_session_idle_timeout_ms(const struct sql_session *s, enum sql_idle_limit *limit);

#endif
