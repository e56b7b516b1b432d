/* SPDX-License-Identifier: Apache-2.0 */
/* Fits the exported buckets of a level of history into a table that has data of its own.
 *
 * A dump has rows that its frozen buckets count. So that a load can tell them from the table's own
 * rows, an export puts a census of them before each record (tsdb/rollup/rollup_export.h):
 *
 *   0x43 | has strays u8 | census blob | record
 *   census:  (start i64 | rows u64 | earliest i64 | latest i64) ...       by ascending start
 *
 * A census never reaches the log. Exports before cluster version 6 have none. One thread. */
#ifndef TIDEMARK_SQL_DML_BUCKETS_DUMPED_HISTORY_H
#define TIDEMARK_SQL_DML_BUCKETS_DUMPED_HISTORY_H

#include "sql/core/sql_context.h"

struct bucket_walk;
struct sql_transaction;
struct table;

/* Whether a series has rows in the last frozen interval, but no bucket there. A new primary tag
 * leaves such strays, and before cluster version 6 it has recorded no gap. 'rows' is as below. */
bool dumped_history_has_strays(struct sql_context *c, const struct table *level,
                               struct bucket_walk *rows);
/* Appends what precedes a record of 'level' in an export. 'rows' walks over only the rows of the
 * context's view. Errors go to the context. */
void dumped_history_put_census(struct sql_context *c, const struct table *level,
                               struct bucket_walk *rows, bool has_strays, struct bytes record,
                               struct buf *out);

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
