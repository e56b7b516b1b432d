/* SPDX-License-Identifier: Apache-2.0 */
/* Finds write conflicts: whether a row that a transaction changes was written or deleted after the
 * transaction's snapshot, or whether the tags that it changes were changed.
 *
 * Memory tables and tombstones know the log index of each change, and parts do not. Applying a
 * transaction therefore looks only at the entries since the last CHECKPOINT entry, which every node
 * has in memory, also after a restart. It refuses a transaction whose snapshot is older.
 *
 * The node that holds such a snapshot compares it with a new view. If nothing conflicts up to that
 * view, it proposes the same steps again with the view as their snapshot.
 *
 * Under READ COMMITTED the snapshot moves. Each step then names its own snapshot in its struct
 * basis.
 *
 * An insert into an ordinary table has new row ids, and no conflict. Nor has an insert into a
 * hypertable, unless its series and time are a unique key. A change of a hypertable conflicts with
 * an earlier insert at its series and time, because its row tombstone would hide that row.
 *
 * These do not conflict either: a delete of all rows of a table (TRUNCATE) with any earlier change,
 * and an inserted row with an earlier delete that has no end. */
#ifndef TIDEMARK_TSDB_TRANSACTION_CONFLICTS_H
#define TIDEMARK_TSDB_TRANSACTION_CONFLICTS_H

#include "tsdb/transaction/recall_step.h"
#include "tsdb/tsdb.h"

/* Checks valid steps that are applied at 'index' for conflicts. Returns ERR_STATE if there is a
 * conflict, or if the snapshot is older than the last checkpoint. Runs on the apply lane. */
MUST_CHECK enum err_code conflicts_check(const struct tsdb *db, struct bytes steps,
                                         uint64_t snapshot, uint64_t index, struct err *e);

/* Apply lane. Whether the rows of a recall may have changed since its snapshot. */
bool conflicts_outdate_recall(const struct tsdb *db, const struct recall_step *recall,
                              uint64_t index);

/* Arguments of a search for conflicts with the log entries between two views of one node. */
struct conflict_search {
    const struct tsdb_view *before;
    const struct tsdb_view *now;
    struct bytes steps;
    /* Snapshot index of the steps whose basis names no later snapshot; 0: the index of 'before'. No
     * checkpoint lies between this index and 'before'. */
    uint64_t snapshot;
    /* The catalog of 'now' plus the transaction's DDL that precedes the steps; NULL: there is no
     * such DDL. */
    const struct catalog *catalog;
};

/* Checks the steps for conflicts with the changes between two views. If several checkpoints lie
 * between the views, rows that compaction has merged are compared by value. A conflict sets
 * *conflicts and returns ERR_STATE. Any other error means that a step is invalid in 'now' or that a
 * part cannot be read. Any thread. */
MUST_CHECK enum err_code conflicts_check_between(const struct conflict_search *q, bool *conflicts,
                                                 struct err *e);
/* ERR_STATE: tags have changed between the views in a series from which the steps delete rows or
 * buckets. Also fails if ended series cannot be read. Any thread. */
MUST_CHECK enum err_code conflicts_check_deleted_tags(const struct conflict_search *q,
                                                      struct err *e);
/* The same on the apply lane, for the changes after 'snapshot'. The steps do not say whether the
 * delete has read a tag. If it has not, its node proposes it again with a newer snapshot. */
MUST_CHECK enum err_code conflicts_check_retagged(const struct catalog *catalog, struct bytes steps,
                                                  uint64_t snapshot, uint64_t index, struct err *e);
bool conflicts_span_checkpoint(const struct tsdb_view *before, const struct tsdb_view *now);

#endif
