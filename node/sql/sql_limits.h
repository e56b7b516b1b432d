/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of SQL connections. Those of statements are in sql/limits.h. */
#ifndef TIDEMARK_NODE_SQL_SQL_LIMITS_H
#define TIDEMARK_NODE_SQL_SQL_LIMITS_H

#include "sql/limits.h"

enum {
    /* The limits on connections and on total memory are scaled down on machines with less than 4
     * GiB. */
    SQL_LIMIT_CONNECTIONS = LIMIT_CONNECTIONS,
    SQL_LIMIT_TOTAL_MEMORY = 1024 * LIMIT_MIB, /* for all statements of a node together */

    SQL_LIMIT_MESSAGE_SIZE = SQL_LIMIT_STATEMENT_SIZE + LIMIT_KIB, /* one message from a client */
    SQL_LIMIT_ROW_SIZE = 256 * LIMIT_MIB,                          /* one row sent to a client */

    SQL_LIMIT_STARTUP_MS = 10 * 1000, /* time from connecting to the end of the login */
    /* The time for a login while all connection slots are taken. */
    SQL_LIMIT_CROWDED_STARTUP_MS = 1000,
    /* How long a login waits to get the newest users from the leader. */
    SQL_LIMIT_LOGIN_BARRIER_MS = 500,
    SQL_LIMIT_CANCEL_MS = 1000, /* how long a cancel request waits for the other nodes */
    /* How long a statement waits for the other nodes to report their connections. */
    SQL_LIMIT_PEERS_MS = 1500,
    SQL_LIMIT_STALLED_MS = 600 * 1000, /* how long a client may go without reading its result */
    SQL_LIMIT_FAILOVER_MS = 30 * 1000, /* how long a read or change waits for a leader's response */
    /* Extra time for a write, while the leader may be reading cold rows for it. */
    SQL_LIMIT_RECALL_MS = 600 * 1000,
    /* How long an interrupted lock holder still waits for the outcome of its change. */
    SQL_LIMIT_LOCKED_MS = 5 * 1000,
    SQL_LIMIT_CHECKPOINT_MS = 3600 * 1000, /* how long a statement waits for a checkpoint */
    /* How long a read view may delay the installation of a snapshot. */
    SQL_LIMIT_INSTALL_MS = 10 * 1000,
    SQL_LIMIT_DRAIN_MS = 2 * 1000, /* how long a running statement may delay a shutdown */

    SQL_LIMIT_ADMIN_CONNECTIONS = 8, /* extra connections for admins, beyond the node's limit */

    SQL_LIMIT_HTTP_THREADS = 8,  /* running HTTP requests per user */
    SQL_LIMIT_HTTP_WAITING = 64, /* HTTP requests per user that wait for a thread */
    /* All users together get this many times the per-user HTTP limits; only admins get more. */
    SQL_LIMIT_HTTP_SHARES = 4,
    SQL_LIMIT_HTTP_BODY_SIZE = 4 * LIMIT_MIB,  /* the body of one request */
    SQL_LIMIT_HTTP_ROWS = 10 * 1000,           /* rows in one result */
    SQL_LIMIT_HTTP_ROWS_SIZE = 16 * LIMIT_MIB, /* the rows of one result, as JSON */
    SQL_LIMIT_HTTP_NOTICES = 100,              /* notices in one response */
};

#endif
