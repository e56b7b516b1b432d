/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a DELETE is a purge, whose old buckets the views with a start_offset keep
 * (docs/internals/safety-rules-rollups.md R14). */
#ifndef TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_PURGE_H
#define TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_PURGE_H

#include "sql/dml/row_changes.h"

/* After the whole statement was bound once. If the condition reads only the time and
 * clock_timestamp(), returns it with one more parameter in place of those calls, and adds that
 * parameter to the binding. The caller takes it out again. NULL: nothing has changed. */
struct sql_node *sql_bind_clock_parameter(const struct sql_changed_table *t,
                                          struct sql_node *where);
/* The statement's 'count' parameters, and then the clock. */
const struct sql_datum *sql_add_clock_parameter(struct sql_execution *x, size_t count);

struct sql_purge;

/* For a condition that is of the time. 'range' gives the count, the first and the last time of the
 * selected rows. */
const struct sql_purge *sql_bind_purge(const struct sql_changed_table *t,
                                       const struct sql_condition_parts *parts,
                                       const struct sql_query *range);
/* Before the rows are deleted. Returns whether it is a purge, and then keeps the buckets. */
bool sql_begin_purge(struct sql_execution *x, const struct sql_purge *p);

#endif
