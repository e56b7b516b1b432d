/* SPDX-License-Identifier: Apache-2.0 */
/* What the setting fdw_compatibility changes in the binder.
 *
 * If postgres_fdw cannot push an UPDATE or DELETE down, it runs SELECT ctid ... FOR UPDATE and then
 * changes each row by its ctid, which must be a tid. The row id of an ordinary table serves as one,
 * with the same bits. Other tables have no row id, so that query fails. But its EXPLAIN must
 * succeed, because use_remote_estimate sends it also for a change that is pushed down later. */
#ifndef TIDEMARK_SQL_BINDER_FDW_FORMS_H
#define TIDEMARK_SQL_BINDER_FDW_FORMS_H

#include "sql/binder/binder.h"

/* Whether a name is ctid, and has the type tid. In views and internal queries it is a bigint. */
bool sql_names_tid(const struct sql_binder *b, const struct sql_node *name);
/* Whether the statement only asks for an estimate, and so needs neither row ids nor locks. */
bool sql_is_fdw_estimate(const struct sql_binder *b);
/* Binds such a name where no table has row ids. Fails unless sql_is_fdw_estimate(). */
struct sql_expr *sql_bind_missing_tid(struct sql_binder *b, const struct sql_node *name);

#endif
