/* SPDX-License-Identifier: Apache-2.0 */
/* Makes pg_dump fail instead of leaving out the tables that the catalog hides from its user.
 *
 * pg_dump prints warnings only with --verbose, and cannot notice those tables itself. So pg_class
 * shows it one table in their place, which reveals no name. pg_dump locks every table that it is
 * going to dump, and that lock is refused. A dump of tables chosen with --table does not take it. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_HIDDEN_TABLES_H
#define TIDEMARK_SQL_CATALOG_SQL_HIDDEN_TABLES_H

#include "sql/catalog/sql_virtual.h"

/* Adds the row of that table to pg_class, if it is due. */
void sql_hidden_tables_fill_class(struct sql_row *r);
/* False: 'name' is that table, and the statement has failed with 42501. */
bool sql_hidden_tables_allow_lock(struct sql_context *c, const char *name);

#endif
