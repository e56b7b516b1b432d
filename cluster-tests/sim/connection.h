/* SPDX-License-Identifier: Apache-2.0 */
/* A SQL connection to a simulated node, with the production session, backend and gateway.
 *
 *   CLOSED ── connect ──► BUSY ◄── send ── READY
 *      ▲                  │  └─────────────► │
 *      └──────────────────┴──────────────────┘  a refused login, a lost lease, a crash, disconnect
 *
 * A session blocks in its backend, so each connection has a thread. The world's thread hands control
 * to it and waits until it blocks again. Only one thread runs at any time, and a seed replays
 * exactly. All functions are for the world's thread. */
#ifndef TIDEMARK_SIM_CONNECTION_H
#define TIDEMARK_SIM_CONNECTION_H

#include "sim/world.h"
#include "sql/session/sql_trial.h"

enum { CONNECTION_COLUMNS = 4 };

/* The first columns of a result, which must be integers. A null is -1. */
struct connection_row {
    int64_t values[CONNECTION_COLUMNS];
};

struct connection_result {
    char state[6]; /* SQLSTATE; "": success. 08006: the node has crashed, or is not connected */
    char message[256];
    struct connection_row *rows;
    size_t row_count;
    /* Log index of the last write or transaction that took effect; 0: none. */
    uint64_t commit_index;
};

struct connection;

/* Borrows 'trial' until the close. The nodes must be closed first. */
struct connection *connection_open(struct world *w, struct sql_trial *trial);
void connection_close(struct connection *c);

/* These three start an operation, during which the connection is busy. 'timeout' is the session's
 * statement_timeout. */
void connection_connect(struct connection *c, struct node *n, const char *timeout);
void connection_send(struct connection *c, const char *text);
void connection_disconnect(struct connection *c);
/* Delays the session's writes and commits until 'until_us', as if its thread were descheduled. */
void connection_hold_commits(struct connection *c, uint64_t until_us);

bool connection_is_busy(const struct connection *c);
/* Whether connection_hold_commits() is delaying a command. */
bool connection_is_held(const struct connection *c);
bool connection_is_connected(const struct connection *c);
/* Returns the result of the last connect or send, valid until the next. */
const struct connection_result *connection_result(const struct connection *c);

#endif
