/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a DELETE is a purge, which removes all rows up to some time. Materialized views
 * with a start_offset keep their old buckets through a purge
 * (docs/internals/safety-rules-rollups.md R14). */
#ifndef TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_PURGE_H
#define TIDEMARK_SQL_CHANGES_ROLLUPS_BUCKET_PURGE_H

#include "sql/dml/row_changes.h"

/* If 'where' reads only the time column and clock_timestamp(), returns a copy in which an extra
 * parameter replaces those calls. The parameter is added to the binding, and the caller removes it
 * again. Otherwise returns NULL. The whole statement must already have been bound once. */
struct sql_node *sql_bind_clock_parameter(const struct sql_changed_table *t,
                                          struct sql_node *where);
/* Returns the statement's 'count' parameters, followed by the current time. */
const struct sql_datum *sql_add_clock_parameter(struct sql_execution *x, size_t count);

struct sql_purge;

/* Prepares the purge test for a DELETE whose conditions read only the time. The query 'range'
 * yields the count, the first time and the last time of the selected rows. */
const struct sql_purge *sql_bind_purge(const struct sql_changed_table *t,
                                       const struct sql_condition_parts *parts,
                                       const struct sql_query *range);
/* Returns whether the DELETE is a purge, and if so freezes the old buckets. Call it before the rows
 * are deleted. */
bool sql_begin_purge(struct sql_execution *x, const struct sql_purge *p);

#endif
