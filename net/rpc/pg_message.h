/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of PostgreSQL's frontend/backend protocol, version 3.0, without I/O.
 *
 *   first message:  size i32 | code i32 | body       big-endian; the size counts itself
 *   all others:     type u8 | size i32 | body        a string ends with a zero byte
 *
 * Decoded messages borrow from the body. A decoder returns false if the body is malformed. */
#ifndef TIDEMARK_RPC_PG_MESSAGE_H
#define TIDEMARK_RPC_PG_MESSAGE_H

#include "base/bytes.h"

enum {
    PG_VERSION_3 = 3 << 16, /* the major version is in the upper half of the code */
    PG_CODE_CANCEL = 1234 << 16 | 5678,
    PG_CODE_SSL = 1234 << 16 | 5679,
    PG_CODE_GSS = 1234 << 16 | 5680,
    PG_STARTUP_SIZE_MAX = 10000,
};

enum pg_frontend_type {
    PG_BIND = 'B',
    PG_CLOSE = 'C',
    PG_DESCRIBE = 'D',
    PG_EXECUTE = 'E',
    PG_FUNCTION_CALL = 'F',
    PG_FLUSH = 'H',
    PG_PARSE = 'P',
    PG_PASSWORD = 'p', /* also the messages of SASL */
    PG_QUERY = 'Q',
    PG_SYNC = 'S',
    PG_TERMINATE = 'X',
    PG_COPY_DONE = 'c', /* sent by both client and server */
    PG_COPY_DATA = 'd', /* sent by both client and server */
    PG_COPY_FAIL = 'f',
};

/* The request code at the start of an Authentication message. */
enum pg_authentication {
    PG_AUTHENTICATION_OK = 0,
    PG_AUTHENTICATION_PLAIN = 3,
    PG_AUTHENTICATION_SASL = 10,
    PG_AUTHENTICATION_SASL_CONTINUE = 11,
    PG_AUTHENTICATION_SASL_FINAL = 12,
};

/* A startup parameter of Tidemark: the client will send a token as a plain password. */
#define PG_PARAMETER_TOKEN "tidemark.login_with_token"

enum pg_backend_type {
    PG_PARSE_COMPLETE = '1',
    PG_BIND_COMPLETE = '2',
    PG_CLOSE_COMPLETE = '3',
    PG_COMMAND_COMPLETE = 'C',
    PG_DATA_ROW = 'D',
    PG_ERROR = 'E',
    PG_COPY_IN = 'G',
    PG_COPY_OUT = 'H',
    PG_EMPTY_QUERY = 'I',
    PG_BACKEND_KEY = 'K',
    PG_NOTICE = 'N',
    PG_AUTHENTICATION = 'R',
    PG_PARAMETER_STATUS = 'S',
    PG_ROW_DESCRIPTION = 'T',
    PG_READY = 'Z',
    PG_NO_DATA = 'n',
    PG_PORTAL_SUSPENDED = 's',
    PG_PARAMETER_DESCRIPTION = 't',
    PG_NEGOTIATE_VERSION = 'v',
};

struct pg_message {
    uint8_t type; /* 0: the first message of a connection */
    struct bytes body;
};

/* --- fields --- */

uint16_t pg_take_u16(struct cursor *in);
uint32_t pg_take_u32(struct cursor *in);
const char *pg_take_string(struct cursor *in); /* "" if the cursor is bad */
/* Reads a length-prefixed value. A SQL null has data == NULL. */
struct bytes pg_take_value(struct cursor *in);

static inline void pg_store_u32(uint8_t *at, uint32_t value)
{
    bytes_put_u32(at, __builtin_bswap32(value));
}

void pg_put_u16(struct buf *out, uint16_t value);
void pg_put_u32(struct buf *out, uint32_t value);
void pg_put_string(struct buf *out, const char *text);

/* Starts a message, and returns the mark with which pg_end() sets its size. */
size_t pg_begin(struct buf *out, uint8_t type);
void pg_end(struct buf *out, size_t mark);
void pg_put_message(struct buf *out, uint8_t type, struct bytes body);

/* --- requests --- */

struct pg_parse {
    const char *name;
    const char *text;
    size_t type_count;
    struct cursor types; /* one OID for each pg_take_u32(); 0: not specified */
};

/* The format codes of a Bind message. With no code, all values are text. A single code applies to
 * all values. */
struct pg_formats {
    size_t count;
    const uint8_t *codes;
};

struct pg_bind {
    const char *portal;
    const char *statement;
    struct pg_formats value_formats;
    size_t value_count;
    struct cursor values; /* read each value with pg_take_value() */
    struct pg_formats result_formats;
};

/* The statement or portal that a Describe or Close message names. */
struct pg_target {
    bool is_portal;
    const char *name;
};

bool pg_read_parse(struct bytes body, struct pg_parse *out);
bool pg_read_bind(struct bytes body, struct pg_bind *out);
bool pg_read_target(struct bytes body, struct pg_target *out);
bool pg_formats_fit(struct pg_formats formats, size_t value_count);
/* Requires that pg_formats_fit() is true. */
bool pg_is_binary(struct pg_formats formats, size_t index);

/* --- errors and notices --- */

struct pg_report {
    const char *severity; /* ERROR, FATAL, WARNING or NOTICE */
    const char *state;    /* SQLSTATE */
    const char *message;
    const char *hint; /* optional, like 'where' and 'routine': NULL or "" */
    const char *where;
    const char *routine;
    uint32_t position;  /* in characters of the statement, from 1; 0: none */
    const char *detail; /* optional, like all fields below: NULL or "" */
    const char *constraint;
    const char *schema;
    const char *table;
    const char *column;
};

/* 'type' is PG_ERROR or PG_NOTICE. Bytes that are not UTF-8 become question marks. */
void pg_put_report(struct buf *out, uint8_t type, const struct pg_report *report);
/* Decodes an ErrorResponse or NoticeResponse. Missing fields are "". */
bool pg_read_report(struct bytes body, struct pg_report *out);

#endif
