/* SPDX-License-Identifier: Apache-2.0 */
/* Expresses the steps of a transaction as one command of cluster version 1, where that is possible:
 * writes to one table become one WRITE, and a lone delete of all series becomes a DELETE. Drivers
 * wrap every INSERT in a transaction, and must work before an upgrade is finalized. Any thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_SINGLE_COMMAND_H
#define TIDEMARK_TSDB_TRANSACTION_SINGLE_COMMAND_H

#include "proto/command.h"
#include "tsdb/catalog/catalog.h"

/* Converts one or more steps into a single command and appends its body to 'out', which the caller
 * frees even after an error. Returns ERR_UNSUPPORTED if no single command has the same effect.
 * Other errors mean that a step is refused. */
MUST_CHECK enum err_code single_command_make(const struct catalog *catalog, struct bytes steps,
                                             enum command_kind *kind, struct buf *out,
                                             struct err *e);

#endif
