/* SPDX-License-Identifier: Apache-2.0 */
/* The size of a table in a view, for planners, progress reports and the catalogs of SQL. Callers
 * need not know of parts, memtables or the kinds of series. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_TABLE_STATISTICS_H
#define TIDEMARK_TSDB_QUERY_TABLE_STATISTICS_H

#include "tsdb/query/query.h"

struct table;
struct tsdb_view;

/* --- estimates: they read no rows, and include deleted and replaced ones until a compaction --- */

/* Which rows in memory an estimate adds to those of the local and cold parts. */
enum estimate_scope {
    ESTIMATE_PARTS,     /* none */
    ESTIMATE_SAMPLED,   /* all that the view shows, judging by a few series */
    ESTIMATE_COMMITTED, /* the committed ones, or all of a temporary table; it visits each series */
};

struct table_estimate {
    uint64_t row_count;
    uint64_t size;
    uint64_t cold_size; /* bytes of 'size' that are in the object store */
};

/* The rows of a materialized view are its stored buckets. After a stop, the result is too low. */
struct table_estimate table_estimate_rows(const struct tsdb_view *v, const struct table *t,
                                          enum estimate_scope scope, struct scan_stop stop);
/* The first time in the table's parts, or in memory if no part has rows, but not before the
 * retention cutoff. INT64_MAX: there are no rows. It charges the thread's work meter. */
int64_t table_estimate_first_time(const struct tsdb_view *v, const struct table *t);

/* --- counts: they fail with ERR_CANCELLED after a stop, and like a scan --- */

MUST_CHECK enum err_code table_count_rows(const struct tsdb_view *v, const struct table *t,
                                          struct scan_stop stop, uint64_t *out, struct err *e);
/* Sets counts[i] to the number of values of each primary tag i. It reads all ended files of the
 * table. Very large counts are estimates. */
MUST_CHECK enum err_code table_count_tag_values(const struct tsdb_view *v, const struct table *t,
                                                struct scan_stop stop, uint64_t *counts,
                                                struct err *e);

#endif
