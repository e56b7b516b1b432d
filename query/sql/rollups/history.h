/* SPDX-License-Identifier: Apache-2.0 */
/* REFRESH MATERIALIZED VIEW ... LOAD FROZEN FROM: turns a relation of final aggregate values,
 * called the history, into frozen buckets. */
#ifndef TIDEMARK_SQL_ROLLUPS_HISTORY_H
#define TIDEMARK_SQL_ROLLUPS_HISTORY_H

#include "sql/functions/sql_state.h"
#include "sql/sql.h"
#include "tsdb/catalog/table.h"

#define HISTORY_ABSENT SIZE_MAX

/* The columns of the history query from which one stored aggregate is rebuilt. */
struct history_source {
    /* Rebuilds a SQL aggregate state; its arguments are the columns from 'value' on. */
    const struct sql_function *restore;
    size_t value; /* this and 'count' are column indexes in the query, or HISTORY_ABSENT */
    size_t count;
};

/* The query gives the start of a bucket, the tags, the stored keys and then the other values. It is
 * sorted by tags, start and keys. */
struct history_plan {
    const struct sql_query *query;
    size_t *tag_places; /* the index of each selected tag in the source table */
    size_t tag_count;
    size_t key_count;
    size_t row_count; /* index of the column with the bucket's row count, or HISTORY_ABSENT */
    struct history_source *sources; /* one for each stored aggregate */
    size_t source_count;
};

/* --- history_plan.c --- */

/* Fails unless the columns of the relation 'history' determine the view's buckets. */
bool history_plan_make(struct sql_arena *a, const struct table *view, struct sql_table_name history,
                       struct history_plan *out);

/* --- history_load.c --- */

struct sql_execution;

void history_load(struct sql_execution *x, const struct table *view, struct sql_table_name history);

#endif
