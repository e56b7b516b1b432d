/* SPDX-License-Identifier: Apache-2.0 */
/* The internal functions by which a plan locks rows. SQL text cannot call them. sql/dml/row_locks.c
 * implements them. Their arguments are the id of a table, a row and the bits below. The row is a
 * row id, or a record of the time and the primary tags. */
#ifndef TIDEMARK_SQL_PLANNER_ROW_LOCKING_H
#define TIDEMARK_SQL_PLANNER_ROW_LOCKING_H

#include "sql/functions/sql_function.h"

enum { SQL_ROW_LOCK_SHARED = 1, SQL_ROW_LOCK_SKIPS = 2, SQL_ROW_LOCK_NEVER_WAITS = 4 };

extern const struct sql_function sql_lock_row; /* always returns true */
/* False if an earlier run of the statement could not lock the row. */
extern const struct sql_function sql_row_is_not_skipped;

#endif
