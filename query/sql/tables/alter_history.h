/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER TABLE ... KEEP, DROP HISTORY, LOAD HISTORY and SET (retention_start).
 * Each is the only action of its statement.
 *
 * In PostgreSQL, DROP HISTORY drops a column of that name. So it is parsed
 * both ways, and the table decides. DROP ALL HISTORY and DROP COLUMN history leave no doubt. */
#ifndef TIDEMARK_SQL_TABLES_ALTER_HISTORY_H
#define TIDEMARK_SQL_TABLES_ALTER_HISTORY_H

#include "sql/tables/table_changes.h"

/* Both return whether they have dealt with the whole statement. */
bool alter_history_parse(struct sql_parser *p, struct alter_table *alter);
bool alter_history_run(struct sql_execution *x, struct sql_named named,
                       const struct alter_table *alter);

/* load_history.c: copies the frozen buckets of a view into the history of 't'. It commits them in
 * slices, and can be repeated. */
void alter_history_load(struct sql_execution *x, const struct table *t, struct sql_table_name view);
/* Applies the options keep and inherited_keep of CREATE TABLE to a draft that has its columns. */
void draft_apply_keep(struct table_draft *d, const struct create_table *t);

#endif
