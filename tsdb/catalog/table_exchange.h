/* SPDX-License-Identifier: Apache-2.0 */
/* The changes of a catalog that SQL makes from cluster version 3 on (proto/table_steps.h).
 *
 * SQL sends the whole new definition of a table. If it has the id of the table that it replaces, it
 * keeps that table's rows, and must be able to read them. If it has the id of a filling table (the
 * hidden target of a rewrite), it takes that table's rows. Otherwise it is empty, and its id was
 * reserved through the log.
 *
 * Each function replaces *c, whose reference it takes, or leaves it alone after an error.
 * ERR_STATE: the catalog is not the one that the change was made for. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_TABLE_EXCHANGE_H
#define TIDEMARK_TSDB_CATALOG_TABLE_EXCHANGE_H

#include "proto/table_steps.h"
#include "tsdb/catalog/catalog.h"

/* Creates, replaces or drops a table definition. It does not check references (references.h).
 * ERR_FULL: the table is closed to writes, or a limit is reached. */
MUST_CHECK enum err_code table_exchange_apply(struct catalog **c, const struct definition_step *d,
                                              uint64_t index, struct err *e);

/* Closes a table to other sessions' writes. The log index 'index' identifies this closure.
 * ERR_FULL: the table is already closed. */
MUST_CHECK enum err_code table_exchange_close(struct catalog **c, const struct table_control *k,
                                              uint64_t index, struct err *e);
MUST_CHECK enum err_code table_exchange_begin_filling(struct catalog **c,
                                                      const struct table_control *k, uint64_t index,
                                                      struct err *e);
/* Reopens a closed table of *c. A hidden filling table is dropped instead, together with the other
 * hidden relations of its rewrite. */
void table_exchange_reopen(struct catalog **c, const struct table *t);

#endif
