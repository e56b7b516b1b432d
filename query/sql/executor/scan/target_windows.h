/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the query of a DELETE or UPDATE in bounded memory, whatever the number of ended series.
 *
 * The query runs once for each window of the changed table's series. The first window has the active
 * ones. So each result row must stem from one series. Subqueries read all series, as usual.
 * A query that is volatile, or joins the table with itself, has no windows. The statement's thread. */
#ifndef TIDEMARK_SQL_EXECUTOR_SCAN_TARGET_WINDOWS_H
#define TIDEMARK_SQL_EXECUTOR_SCAN_TARGET_WINDOWS_H

#include "sql/executor/executor.h"
#include "tsdb/query/query.h"

struct sql_target_windows;

/* NULL: the query needs no windows, or cannot have them. Unless 'wants_ids' is set, it needs them
 * only if the ended series do not fit into memory. */
struct sql_target_windows *sql_target_windows_open(const struct sql_program *program,
                                                   const struct tsdb_view *view,
                                                   const struct table *table, bool wants_ids);
/* For every scan of a run that has a target. It confines those of the target to the window. */
void sql_target_windows_narrow(struct sql_operator *op, struct tsdb_query *query);
/* Moves to the next window, when no run is open. False: the end, or an error. */
bool sql_target_windows_advance(struct sql_target_windows *t, struct sql_context *c);
/* The window's series with this key, if it is neither active nor woken. */
const struct series *sql_target_windows_find(const struct sql_target_windows *t, struct bytes key);
void sql_target_windows_close(struct sql_target_windows *t); /* NULL is fine */

struct sql_cursor;
/* Call it before the cursor's first row. 't' may be NULL. */
void sql_cursor_set_target(struct sql_cursor *cursor, struct sql_target_windows *t);

#endif
