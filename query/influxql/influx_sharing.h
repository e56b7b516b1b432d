/* SPDX-License-Identifier: Apache-2.0 */
/* Remembers which rows may belong to a former default policy, so that statements on the new default
 * do not destroy them. A database setting holds this:
 *
 *   shared_tables = until_ms/retention_ms/table/table...
 *
 * It has names instead of ids, so that it stays true in a dump. It omits a table whose name
 * does not fit, or whose former rows may have been deleted. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUX_SHARING_H
#define TIDEMARK_SQL_INFLUXQL_INFLUX_SHARING_H

#include "tsdb/catalog/catalog.h"

/* Completes a refusal. */
#define INFLUX_SHARING_ADVICE "to allow it, run ALTER DATABASE ... RESET shared_tables in SQL"

struct influx_sharing {
    int64_t until_ns;      /* when the default was last replaced */
    uint64_t retention_ms; /* the longest of the former policies; 0: for ever */
    struct bytes tables;   /* borrowed from the database; empty if nothing is shared */
};

/* A malformed setting protects nothing. */
struct influx_sharing influx_sharing_of(const struct database *d);
bool influx_sharing_covers(struct influx_sharing s, const struct table *t);
/* Appends the log.v1.DatabaseSetting that must precede a new default policy of 'd'. */
void influx_sharing_put(const struct catalog *c, const struct database *d, int64_t now_ns,
                        struct buf *request);
/* Appends the setting's value without the tables that 'omitted' names. */
void influx_sharing_print(struct influx_sharing s, const char *const *omitted, size_t count,
                          struct buf *out);

#endif
