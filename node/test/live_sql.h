/* SPDX-License-Identifier: Apache-2.0 */
/* A client of the PostgreSQL protocol for tests. It shows responses as text, one word for each
 * message:
 *
 *   T(name:OID,...)  D(value,...)  C(tag)  E(SQLSTATE@position)  N(SQLSTATE)  Z(status)  t(OID,...)
 *
 * Other messages are their type letter. Bytes outside printable ASCII are \xNN. ParameterStatus is
 * left out, and the end of the connection is "closed". */
#ifndef TIDEMARK_NODE_TEST_LIVE_SQL_H
#define TIDEMARK_NODE_TEST_LIVE_SQL_H

#include "rpc/pg_stream.h"

struct live_sql {
    struct pg_stream stream;
    uint32_t process_id, secret;
    struct buf text;
};

/* Connects to a port of 127.0.0.1, and sends nothing. */
void live_sql_connect(struct live_sql *c, uint16_t port);
/* Also starts a session, which must succeed. */
void live_sql_open(struct live_sql *c, uint16_t port);
void live_sql_close(struct live_sql *c);

/* Queues a message; type 0: the first of a connection. Each letter of 'format' takes an argument:
 * s a string, h an int as 16 bits, i an int as 32 bits, v a value with its size (NULL: null),
 * r text without an end. */
void live_sql_put(struct live_sql *c, uint8_t type, const char *format, ...);
/* Sends what is queued, and reads up to a message of type 'last'. Valid until the next call. */
const char *live_sql_until(struct live_sql *c, uint8_t last);
/* A simple query, up to ReadyForQuery. */
const char *live_sql_query(struct live_sql *c, const char *text);

#endif
