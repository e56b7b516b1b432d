/* SPDX-License-Identifier: Apache-2.0 */
/* The history of a table under KEEP (docs/reference/keep.md).
 *
 * Each level of the table's policy is a materialized view that storage computes, and that is
 * stacked on the next finer level. It has no query and no columns, and is read through its table.
 * No command defines a level. The catalog derives it whenever the table changes, so the log entry
 * that adds a table or a column adds its history too.
 *
 *   column                      measures
 *   the time                    MIN, MAX
 *   a number                    SUM, MIN, MAX, FIRST, LAST; also DROPS in the tables of metrics
 *   a boolean or a timestamp    MIN, MAX, FIRST, LAST
 *   a string                    COUNT, FIRST, LAST
 *   a long numeric              those of a string; from cluster version 6 on, also SUM, MIN, MAX
 *
 * Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_HISTORY_H
#define TIDEMARK_TSDB_CATALOG_HISTORY_H

#include "tsdb/catalog/catalog.h"

enum { HISTORY_WORD_ID_FIRST = 2 }; /* follows the start and the row count of a bucket */

/* Whether the column has numbers as text (tsdb/core/long_numeric.h). */
static inline bool column_is_long_numeric(const struct column *c)
{
    return c->type == VALUE_STRING && c->declared.type_oid == DECLARED_NUMERIC;
}

/* Lists the levels of 't', finest first, and returns their number. */
size_t history_levels_of(const struct catalog *c, const struct table *t,
                         const struct table *out[ROLLUP_LEVELS_MAX]);
/* Whether a KEEP of its database applies to 't'. */
bool history_follows_database(const struct table *t);
/* Whether the retention of 'd' stems from a KEEP without levels, which cluster version 6 records as
 * 'is_own' in its policy. Unlike RETENTIONS, that covers later hypertables. 'd' may be NULL. */
bool history_keeps_only_rows(const struct database *d);

/* Returns a copy of 'c' whose levels have the measures of its cluster version, which has just risen. The caller owns it. NULL: no level changes, or the catalog has no room for that. */
struct catalog *history_upgrade(const struct catalog *c);

/* --- history_level.c --- */

/* Gives a name such as "air@1h". */
void history_level_name(const char *table, uint64_t width_ms,
                        char out[LIMIT_SCHEMA_NAME_SIZE_MAX + 1]);
/* Returns the number of columns that want history, without the time. */
size_t history_column_count(const struct table *t);
/* Makes level number 'level' of the finished table 't'. It keeps the measures of 'model' whose
 * columns remain, and appends the others in declared order. 'model' is a level of the same table
 * id, or NULL. The caller owns the result, gives it an id and a parent, and finishes it. */
struct table *history_level_new(const struct table *t, size_t level, const struct table *model,
                                uint32_t cluster_version);

/* --- for the files that implement catalog.h --- */

/* Derives the levels in the unshared catalog 'c', in which 'added' has just replaced 'removed'.
 * Either may be NULL. A new time-series table first takes the policy of its database. A rewrite
 * gets new levels, or the hidden ones that it has filled.
 * After an error, 'c' must be discarded. */
MUST_CHECK enum err_code history_follow(struct catalog *c, const struct table *removed,
                                        const struct table *added, struct err *e);
/* Applies an encoded log.v1.KeepHistory to a database, and to its tables without their own policy. */
MUST_CHECK enum err_code history_change_database(const struct catalog *c, struct bytes request,
                                                 struct catalog **out, struct err *e);

#endif
