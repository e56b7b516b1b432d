/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the two InfluxQL statements that clients send before they write:
 *
 *   CREATE DATABASE name [WITH ...]     the WITH clause defines a retention policy, and is ignored
 *   SHOW DATABASES
 *
 * Keywords may be in any case. A name is plain or in double quotes. A semicolon may end the
 * statement. */
#ifndef TIDEMARK_NODE_SERVICE_INFLUX_QUERY_H
#define TIDEMARK_NODE_SERVICE_INFLUX_QUERY_H

#include "base/bytes.h"
#include "base/err.h"

enum influx_statement { INFLUX_CREATE_DATABASE, INFLUX_SHOW_DATABASES };

struct influx_query {
    enum influx_statement statement;
    struct bytes database; /* CREATE DATABASE: as written between the quotes */
};

/* ERR_INVALID: another statement. Borrows from 'text'. */
MUST_CHECK enum err_code influx_query_read(struct bytes text, struct influx_query *out,
                                           struct err *e);

#endif
