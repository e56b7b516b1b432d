/* SPDX-License-Identifier: Apache-2.0 */
/* The result rows of the query of a DELETE or UPDATE, over all windows of its table
 * (sql/executor/scan/target_windows.h), and the ended series that the statement names by id. */
#ifndef TIDEMARK_SQL_DML_TARGET_ROWS_H
#define TIDEMARK_SQL_DML_TARGET_ROWS_H

#include "sql/dml/row_changes.h"
#include "tsdb/ended/id_selection_draft.h"

struct sql_target_rows {
    struct sql_execution *execution;
    const struct sql_query *query;
    const struct table *table;
    size_t expected;                    /* for sql_cursor_expect(); the caller may set it */
    struct sql_target_windows *windows; /* may be NULL */
    struct sql_cursor *cursor;
    int64_t wakes_left;
    struct id_selection_draft ids;
    size_t accounted;
};

/* 'is_by_series': the query has one row for each series. */
void sql_target_rows_init(struct sql_target_rows *r, struct sql_execution *x,
                          const struct sql_query *query, const struct table *table,
                          bool is_by_series);
/* Do not call it again after it has returned false. */
bool sql_target_rows_next(struct sql_target_rows *r, struct sql_batch *out);
/* Offers the series of a current row, with the new tags that sql_tag_encoder_put() has encoded.
 * False: the caller must name it by its key. */
bool sql_target_rows_take(struct sql_target_rows *r, struct bytes key, struct bytes values);
/* Adds the step for the taken series, if there are any. */
void sql_target_rows_change(struct sql_target_rows *r, enum step_kind kind,
                            struct series_change change);
void sql_target_rows_deinit(struct sql_target_rows *r);

#endif
