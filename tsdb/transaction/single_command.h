/* SPDX-License-Identifier: Apache-2.0 */
/* Expresses the steps of a transaction as one command of cluster version 1, where that is possible:
 * writes to one table become one WRITE, and a lone delete of all series becomes a DELETE. Drivers
 * wrap every INSERT in a transaction, and must work before an upgrade is finalized. Any thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_SINGLE_COMMAND_H
#define TIDEMARK_TSDB_TRANSACTION_SINGLE_COMMAND_H

#include "proto/command.h"
#include "tsdb/catalog/catalog.h"

/* Appends the body to 'out', which the caller frees also after an error. There is at least one
 * step. ERR_UNSUPPORTED: no single command has that effect. Other errors: a step is refused. */
MUST_CHECK enum err_code single_command_make(const struct catalog *catalog, struct bytes steps,
                                             enum command_kind *kind, struct buf *out,
                                             struct err *e);

#endif
