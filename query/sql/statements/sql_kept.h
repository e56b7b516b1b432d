/* SPDX-License-Identifier: Apache-2.0 */
/* How a statement learns of the kept checkpoints, and reads one. The session's thread. */
#ifndef TIDEMARK_SQL_STATEMENTS_SQL_KEPT_H
#define TIDEMARK_SQL_STATEMENTS_SQL_KEPT_H

#include "sql/session/sql_statement_kind.h"
#include "tsdb/kept/kept_list.h"
#include "tsdb/kept/kept_pin.h"

struct sql_kept_peer {
    const char *name;
    struct kept_list list;
};

/* Lists this node's checkpoints, with the causes of all acknowledged changes. The list lives as long
 * as the statement. False: the statement has failed. */
bool sql_kept_list(struct sql_execution *x, struct kept_list *out);
/* Returns a struct sql_kept_peer for each other member that answers, in the statement's arena. */
struct sql_list sql_kept_of_peers(struct sql_execution *x);
/* Pins a checkpoint, and waits until its files are written. The caller calls kept_pin_unref(). NULL:
 * this node does not keep it, or the statement has failed. */
struct kept_pin *sql_kept_pin(struct sql_execution *x, uint64_t index);

#endif
