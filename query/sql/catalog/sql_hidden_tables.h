/* SPDX-License-Identifier: Apache-2.0 */
/* Makes pg_dump fail instead of leaving out the tables that the catalog hides from its user.
 *
 * pg_dump prints warnings only with --verbose, and cannot notice those tables itself. So pg_class
 * shows it one placeholder table instead, which reveals no name. pg_dump locks every table that it
 * is going to dump, and that lock is refused. A dump of tables chosen with --table does not include
 * the placeholder. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_HIDDEN_TABLES_H
#define TIDEMARK_SQL_CATALOG_SQL_HIDDEN_TABLES_H

#include "sql/catalog/sql_virtual.h"

/* Adds the placeholder table to pg_class, if pg_dump's user cannot see some tables. */
void sql_hidden_tables_fill_class(struct sql_row *r);
/* Fails with SQLSTATE 42501 and returns false if 'name' is the placeholder table. */
bool sql_hidden_tables_allow_lock(struct sql_context *c, const char *name);

#endif
