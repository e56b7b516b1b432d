/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses a COPY of Telegraf's output "postgresql" whose series would replace each other.
 *
 * That output sends no DDL for a tag whose name the table has, so the tag can be outside the key.
 * Its COPY lists the time, the tags and then the fields, without marking where the tags end.
 * Leading text columns therefore count as possible tags, and only a collision is refused. */
#ifndef TIDEMARK_SQL_STATEMENTS_TELEGRAF_ROWS_H
#define TIDEMARK_SQL_STATEMENTS_TELEGRAF_ROWS_H

#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_statement_kind.h"

/* Makes the writer fail with 23505 on such a collision. Does nothing for other sessions, or if all
 * possible tags are in the key. Borrows 'targets' until the writer is closed. */
void telegraf_rows_guard(struct sql_execution *x, const struct sql_targets *targets,
                         struct sql_row_writer *writer);

#endif
