/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what a scan does about the expired times in its range, and says so in a remark
 * (sql/core/sql_remarks.h).
 *
 *   a table with KEEP      partial aggregates read the history; any other scan warns
 *   another table          the scan names a materialized view that has those times
 *
 * A scan for the newest rows may never get to the expired times, so it decides at its end. All of
 * this runs on the statement's thread. */
#ifndef TIDEMARK_SQL_EXECUTOR_SCAN_SCAN_HISTORY_H
#define TIDEMARK_SQL_EXECUTOR_SCAN_SCAN_HISTORY_H

#include "sql/executor/scan/scans.h"
#include "tsdb/rollup/history_read.h"

/* Starts as zeros. Its memory is in the operator's arena. */
struct sql_history_scan {
    struct sql_operator *op;
    struct history_spans spans;
    struct tsdb_query query; /* the range and the filters */
    const char *obstacle;    /* why the history cannot answer, or NULL */
    bool is_pending;         /* sql_history_end() has work to do */
    struct sql_list found;   /* the ids of the series that gave their newest row */
};

/* The setting read_history. */
bool sql_history_is_on(const struct sql_context *c);

/* 'query' has its filters. May set query->reads_history, or narrow it to the times of the rows. */
void sql_history_begin(struct sql_history_scan *h, struct sql_operator *op,
                       struct tsdb_query *query);
/* Call it for each batch while h->is_pending. */
void sql_history_note_rows(struct sql_history_scan *h, const struct sql_reader *r);
/* Call it after the last row if h->is_pending. Returns the series that have no newest row, if their
 * aggregates are now to be read with h->query. */
struct sql_series_list sql_history_end(struct sql_history_scan *h);

/* scan_gaps.c: warns of the gaps that affect a scan of history, which has the partial request 'r'.
 * With NULL, it warns of the gaps of the scan's materialized view. The range must not be empty. */
void sql_report_gaps(struct sql_operator *op, const struct tsdb_query *query,
                     const struct scan_request *r);

#endif
