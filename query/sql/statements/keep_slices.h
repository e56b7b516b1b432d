/* SPDX-License-Identifier: Apache-2.0 */
/* Lets the KEEP of a database lengthen the periods of more tables than one log entry can.
 *
 * A longer period replaces the cutoff of a table or level by a tombstone, and their number is
 * limited. So some tables get their longer periods beforehand, in slices that commit by themselves.
 * Between the slices, checkpoints remove tombstones. A slice shortens no period and adds no level,
 * so an interrupted statement loses nothing, and can be repeated. */
#ifndef TIDEMARK_SQL_STATEMENTS_KEEP_SLICES_H
#define TIDEMARK_SQL_STATEMENTS_KEEP_SLICES_H

#include "sql/statements/keep_clause.h"

/* Commits slices until the rest of the change fits one entry. It commits none in a transaction that
 * has other work, or if 'k' omits a level. Returns false after an error. */
bool keep_slices_commit(struct sql_execution *x, const char *database, const struct keep_clause *k);

#endif
