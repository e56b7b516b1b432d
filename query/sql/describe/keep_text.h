/* SPDX-License-Identifier: Apache-2.0 */
/* KEEP as an option of CREATE TABLE and as a setting of a database, which is all that pg_dump can
 * write. The value is what follows the word KEEP, or "off" after DROP HISTORY. */
#ifndef TIDEMARK_SQL_DESCRIBE_KEEP_TEXT_H
#define TIDEMARK_SQL_DESCRIBE_KEEP_TEXT_H

#include "sql/describe/sql_describe.h"
#include "tsdb/catalog/database.h"

#define KEEP_SETTING "default_keep"

static inline const char *keep_option_name(const struct table *t)
{
    return t->declared.history.is_own ? "keep" : "inherited_keep";
}

/* Both return NULL if there is nothing to state. 'd' may be NULL. */
const char *keep_text_of_table(struct sql_arena *a, const struct table *t);
const char *keep_text_of_database(struct sql_arena *a, const struct database *d);

#endif
