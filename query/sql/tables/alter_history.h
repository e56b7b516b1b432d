/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER TABLE ... KEEP, DROP HISTORY and LOAD HISTORY. Each is the only action of its statement.
 *
 * DROP HISTORY could also drop a column of that name, as it does in release 0.4.0. So it is parsed
 * both ways, and the table decides. DROP ALL HISTORY and DROP COLUMN history leave no doubt. */
#ifndef TIDEMARK_SQL_TABLES_ALTER_HISTORY_H
#define TIDEMARK_SQL_TABLES_ALTER_HISTORY_H

#include "sql/tables/table_changes.h"

/* Both return whether they have dealt with the whole statement. */
bool alter_history_parse(struct sql_parser *p, struct alter_table *alter);
bool alter_history_run(struct sql_execution *x, struct sql_named named,
                       const struct alter_table *alter);

#endif
