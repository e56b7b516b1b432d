/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a scan operator in bounded memory, whatever the number of ended series.
 *
 * The operator delegates to an inner operator of the same plan for each window of series
 * (tsdb/query/series_windows.h). The plan above combines partial aggregates anyway. Windows have no
 * order, so a scan that has promised one delegates to a sort of its unordered copy, which can spill.
 *
 * A query does this only if its ended series may not fit into memory. The scans of a DELETE or UPDATE
 * do not rely on that estimate. */
#ifndef TIDEMARK_SQL_EXECUTOR_SCAN_WINDOWED_SCAN_H
#define TIDEMARK_SQL_EXECUTOR_SCAN_WINDOWED_SCAN_H

#include "sql/executor/scan/scans.h"

/* In the struct of a scan operator, this must directly follow the struct sql_operator. */
struct sql_windowed_scan {
    struct sql_scan_windows *windows; /* not NULL: the operator delegates */
    const struct tsdb_query *given;   /* in an inner operator: its filters and series */
};

/* In place of sql_scan_filters(). False: no row can satisfy the conditions, or the operator delegates. */
bool sql_windowed_scan_begin(struct sql_operator *op, struct tsdb_query *query);
/* Outputs the next batch of an operator that delegates. */
size_t sql_windowed_scan_next(struct sql_operator *op);
void sql_windowed_scan_close(struct sql_operator *op);

struct series_windows;
/* Moves to the next window. False: the end, or an error. */
bool sql_next_window(struct sql_context *c, struct series_windows *w);

#endif
