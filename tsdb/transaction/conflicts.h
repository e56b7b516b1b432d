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
 * Under READ COMMITTED the snapshot moves. A step then has its own in its basis.
 *
 * An insert into an ordinary table has new row ids, and no conflict. Nor has an insert into a
 * hypertable, unless its series and time are a unique key. A change of a hypertable conflicts with
 * an earlier insert at its series and time, because its mark would hide that row.
 *
 * These do not conflict either: a delete of all rows of a table (TRUNCATE) with any earlier change, and
 * an inserted row with an earlier delete that has no end. */
#ifndef TIDEMARK_TSDB_TRANSACTION_CONFLICTS_H
#define TIDEMARK_TSDB_TRANSACTION_CONFLICTS_H

#include "tsdb/transaction/recall_step.h"
#include "tsdb/tsdb.h"

/* Apply lane, for valid steps that are applied at 'index'. ERR_STATE: there is a conflict, or the
 * snapshot is older than the last checkpoint. */
MUST_CHECK enum err_code conflicts_check(const struct tsdb *db, struct bytes steps,
                                         uint64_t snapshot, uint64_t index, struct err *e);

/* Apply lane. Whether the rows of a recall may have changed since its snapshot. */
bool conflicts_outdate_recall(const struct tsdb *db, const struct recall_step *recall,
                              uint64_t index);

/* The entries between two views of one node. */
struct conflict_search {
    const struct tsdb_view *before;
    const struct tsdb_view *now;
    struct bytes steps;
    /* Of the steps without a later basis; 0: 'before'. No checkpoint lies between the two. */
    uint64_t snapshot;
    /* That of 'now' with the definitions that precede the steps; NULL: there are none. */
    const struct catalog *catalog;
};

/* Any thread. If several checkpoints lie between the views, it compares rows that compaction has
 * merged by their values. *conflicts: the error is a conflict, with ERR_STATE. Otherwise a step is
 * invalid in 'now', or a part cannot be read. */
MUST_CHECK enum err_code conflicts_check_between(const struct conflict_search *q, bool *conflicts,
                                                 struct err *e);
bool conflicts_span_checkpoint(const struct tsdb_view *before, const struct tsdb_view *now);

#endif
