/* SPDX-License-Identifier: Apache-2.0 */
/* The right that each kind of command needs. The leader checks it before it proposes a client's
 * command, because the node that serves the client may not have applied a revocation yet.
 *
 * A step of a transaction does not tell which statement made it. An update may write and delete
 * rows, so UPDATE is enough for both steps. The serving node checks the exact right. Any thread. */
#ifndef TIDEMARK_TSDB_ACCESS_COMMAND_RIGHTS_H
#define TIDEMARK_TSDB_ACCESS_COMMAND_RIGHTS_H

#include "proto/command.h"
#include "tsdb/access/access.h"

struct catalog;

/* Returns ERR_PERMISSION if the actor may not run the command, or ERR_INVALID if the command is
 * malformed. */
MUST_CHECK enum err_code command_rights_check(const struct access *a, struct actor actor,
                                              const struct command *command, struct err *e);
/* Fills an empty text with the next action of a command, for the audit log: "drop table
 * plant.power". *at starts as 0. False: there are no more. Changes of rows are no actions, and their
 * bytes are not read. The text holds no secret. */
bool command_rights_describe(const struct catalog *catalog, const struct command *command,
                             size_t *at, struct buf *text);

#endif
