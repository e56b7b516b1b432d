/* SPDX-License-Identifier: Apache-2.0 */
/* Fits the exported buckets of a level of history into a table that has data of its own.
 * A census (dump_census.h) tells that data from the rest of the dump. One thread. */
#ifndef TIDEMARK_SQL_DML_BUCKETS_DUMPED_HISTORY_H
#define TIDEMARK_SQL_DML_BUCKETS_DUMPED_HISTORY_H

#include "sql/core/sql_context.h"

struct sql_transaction;
struct table;

/* What one statement has told its user. It begins zeroed. */
struct dumped_history_notices {
    bool of_boundary;
    bool of_overlap;
};

/* Fills 'body' with the ROLLUP_LOAD of a level or a materialized view. 'records' has one protobuf
 * field for each exported record. Errors go to the context. */
void dumped_history_put_load(struct sql_transaction *t, struct sql_context *c,
                             const struct table *view, struct bytes records,
                             struct dumped_history_notices *told, struct buf *body);

#endif
