/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the ended series that the result rows of a DELETE or UPDATE name, in bounded memory.
 *
 * A query with one row for each series, and without joins and subqueries, runs once for each window of
 * the changed table's series (tsdb/query/series_windows.h). Its groups then stay few, and its series
 * are at hand. Any other query runs once, and each series is read again by its key. The statement's thread. */
#ifndef TIDEMARK_SQL_EXECUTOR_SCAN_TARGET_WINDOWS_H
#define TIDEMARK_SQL_EXECUTOR_SCAN_TARGET_WINDOWS_H

#include "sql/executor/executor.h"
#include "tsdb/query/query.h"

struct sql_target_windows;

/* NULL: no series has ended. 'is_by_series': the query has one row for each series. */
struct sql_target_windows *sql_target_windows_open(const struct sql_program *program,
                                                   const struct tsdb_view *view,
                                                   const struct table *table, bool is_by_series);
/* For every scan of a run that has a target. It confines those of the target to the window. */
void sql_target_windows_narrow(struct sql_operator *op, struct tsdb_query *query);
/* Moves to the next window, when no run is open. False: the end, or an error. */
bool sql_target_windows_advance(struct sql_target_windows *t, struct sql_context *c);
/* The series of a current row, if it is neither active nor woken. It is valid until the next call. */
const struct series *sql_target_windows_find(struct sql_target_windows *t, struct sql_context *c,
                                             struct bytes key);
void sql_target_windows_close(struct sql_target_windows *t); /* NULL is fine */

struct series_windows;
/* Begins windows with at least the series that the query of a new run reads from 'table'. They are
 * narrowed if the plan is one scan. 'out' must be zeroed, and stays so if there are none. */
void sql_target_candidates(struct sql_run *run, const struct table *table,
                           struct series_windows *out);

struct sql_cursor;
struct sql_run *sql_cursor_run(struct sql_cursor *cursor);

#endif
