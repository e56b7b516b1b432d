/* SPDX-License-Identifier: Apache-2.0 */
/* A command's SQL connection to one of the nodes at --endpoints.
 *
 *   open ──► run ──► ... ──► close
 *
 * The connection handles the login, errors and notices. All other responses go to its owner. */
#ifndef TIDEMARK_CLI_SQL_SQL_CONNECTION_H
#define TIDEMARK_CLI_SQL_SQL_CONNECTION_H

#include "base/scram.h"
#include "cli/cli.h"
#include "rpc/pg_stream.h"

/* The caller sets the fields up to 'owner', and zeroes the rest. */
struct sql_connection {
    struct cli *cli;
    const char *database;
    const char *application;
    const char *options; /* as in PGOPTIONS; may be NULL */
    /* Handles a server message. Returns false to close the connection. */
    bool (*take)(void *owner, struct pg_message m);
    void *owner;

    struct pg_stream stream;
    bool connected;
    size_t endpoint;
    bool is_impatient; /* a node that is silent before the login is left after about a second */
    struct scram scram;
    uint32_t login_step;   /* the last enum pg_authentication of the server */
    bool password_refused; /* the server has rejected the password */
    bool cut_off;          /* the node has reported in_hot_standby = on */
    char status;           /* transaction status, as in ReadyForQuery */
    struct err failure;    /* the statement's first error; the owner may set it too */
    /* Position of a server error in the statement, as in struct pg_report. */
    uint32_t failure_position;
};

/* Tries the endpoints in turn, and repeats while a node responds but is not ready. A node that is
 * cut off from the cluster is used only if no other node accepts the connection. */
MUST_CHECK enum err_code sql_connection_open(struct sql_connection *c, struct cluster *cluster,
                                             struct err *e);
void sql_connection_close(struct sql_connection *c); /* also safe if the connection is not open */

/* Sends a simple query, and takes the responses up to ReadyForQuery. ERR_INVALID: the server has
 * refused the statement. ERR_UNAVAILABLE: the server is not ready, or the connection is lost. */
MUST_CHECK enum err_code sql_connection_run(struct sql_connection *c, struct bytes statement,
                                            struct err *e);
/* Prints a notice, or keeps an error in c->failure. False: the message is malformed. */
bool sql_connection_take_report(struct sql_connection *c, struct pg_message m);

#endif
