/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the series of Telegraf's output "postgresql" apart in a table that ingest has created.
 *
 * That output adds its tags with ADD COLUMN. A column is not part of the key, so rows that differ
 * only in such a tag would replace each other. Other sessions and tables are not affected. */
#ifndef TIDEMARK_SQL_TABLES_TELEGRAF_TAGS_H
#define TIDEMARK_SQL_TABLES_TELEGRAF_TAGS_H

#include "sql/tables/table_changes.h"

/* Returns the actions of ALTER TABLE, with a new column "tag_id" changed to a primary tag. */
struct sql_list telegraf_tags_adapt(struct sql_execution *x, const struct table *t,
                                    struct sql_list actions);
/* Whether the actions add a column that a comment may yet mark as a tag. They must then wait for the
 * commit, so that no other writer fills the column. */
bool telegraf_tags_may_follow(const struct sql_execution *x, const struct table *t,
                              struct sql_list actions);
/* For COMMENT ON COLUMN. If the comment marks a column as a tag, and this transaction has added the
 * column, replaces it by a primary tag. Returns true if that ends the statement, also by an error. */
bool telegraf_tags_mark(struct sql_execution *x, struct sql_table_name name, struct sql_named named,
                        const char *column, const char *comment);

#endif
