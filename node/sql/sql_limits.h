/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of SQL connections. Those of statements are in sql/limits.h. */
#ifndef TIDEMARK_NODE_SQL_SQL_LIMITS_H
#define TIDEMARK_NODE_SQL_SQL_LIMITS_H

#include "sql/limits.h"

enum {
    /* These two shrink with the machine's memory below 4 GiB. */
    SQL_LIMIT_CONNECTIONS = LIMIT_CONNECTIONS,
    SQL_LIMIT_TOTAL_MEMORY = 1024 * LIMIT_MIB, /* of all statements of a node */

    SQL_LIMIT_MESSAGE_SIZE = SQL_LIMIT_STATEMENT_SIZE + LIMIT_KIB, /* from a client */
    SQL_LIMIT_ROW_SIZE = 256 * LIMIT_MIB,                          /* to a client */

    SQL_LIMIT_STARTUP_MS = 10 * 1000,    /* from connecting to the end of the login */
    SQL_LIMIT_CROWDED_STARTUP_MS = 1000, /* the same while all connections are taken */
    SQL_LIMIT_LOGIN_BARRIER_MS = 500,    /* that a login waits for the leader's newest users */
    SQL_LIMIT_CANCEL_MS = 1000,          /* that a cancel request waits for the other nodes */
    SQL_LIMIT_PEERS_MS = 1500,           /* that a statement waits for their connections */
    SQL_LIMIT_STALLED_MS = 600 * 1000,   /* in which a client reads nothing of a result */
    SQL_LIMIT_FAILOVER_MS = 30 * 1000,   /* that a read or change waits for a leader's answer */
    SQL_LIMIT_RECALL_MS = 600 * 1000, /* more, while the leader may be reading cold rows for it */
    SQL_LIMIT_LOCKED_MS = 5 * 1000,   /* that an interrupted lock holder waits for its change */
    SQL_LIMIT_CHECKPOINT_MS =
        3600 * 1000,                  /* the same for a statement that waits for a checkpoint */
    SQL_LIMIT_INSTALL_MS = 10 * 1000, /* that a view may delay the installation of a snapshot */
    SQL_LIMIT_DRAIN_MS = 2 * 1000,    /* that a running statement may delay a shutdown */

    SQL_LIMIT_ADMIN_CONNECTIONS = 8, /* beyond the limit of the node */

    SQL_LIMIT_HTTP_THREADS = 8,                /* requests of one user over HTTP that run */
    SQL_LIMIT_HTTP_WAITING = 64,               /* and that wait for a thread */
    SQL_LIMIT_HTTP_SHARES = 4,                 /* so many times these, and only admins get more */
    SQL_LIMIT_HTTP_BODY_SIZE = 4 * LIMIT_MIB,  /* of a request */
    SQL_LIMIT_HTTP_ROWS = 10 * 1000,           /* of a result */
    SQL_LIMIT_HTTP_ROWS_SIZE = 16 * LIMIT_MIB, /* of its rows as JSON */
    SQL_LIMIT_HTTP_NOTICES = 100,              /* of a response */
};

#endif
