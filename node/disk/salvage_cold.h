/* SPDX-License-Identifier: Apache-2.0 */
/* What becomes of the old cluster's cold and thawed parts in a restore or a salvage (rule O13).
 *
 *   the part's file is          a cold part                     a thawed part
 *   in SRC or NEWDIR            uploaded; local without a store local
 *   nowhere, in a restore       the backup is corrupt           the same
 *   nowhere, in a salvage       borrowed, or dropped            the same
 *
 * Uploads go below the new cluster's id, and are verified by a download. A restore makes no other
 * request. A salvage writes a claim under the prefix that it borrows from. It drops a part only if
 * the store proves that its objects are gone (rule O14), and keeps a file local if it cannot upload
 * it. */
#ifndef TIDEMARK_NODE_DISK_SALVAGE_COLD_H
#define TIDEMARK_NODE_DISK_SALVAGE_COLD_H

#include "node/disk/salvage.h"
#include "tsdb/tsdb_rescue.h"

/* The pointers are borrowed. */
struct salvage_cold {
    const struct salvage_options *options;
    struct tsdb_rescue_options dirs;
    struct tsdb *db;
    struct salvage_figures *figures; /* dropped parts are counted here */
    struct buf *text;                /* report lines are appended here */
};

/* Copies the files of the thawed parts into NEWDIR. Call it before a checkpoint is applied, whose
 * compaction may need them. */
MUST_CHECK enum err_code salvage_cold_supply(const struct salvage_cold *c, struct err *e);

/* Whether the new cluster goes on with tiering, for archive_origin.keeps_tiering. */
bool salvage_cold_keeps_tiering(const struct salvage_cold *c);
/* Moves the files, and appends the steps (tier_steps.h) for the first checkpoint of the timeline.
 * It includes salvage_cold_supply(). A state that has never used tiering needs none. ERR_CORRUPT names a file of the backup. */
MUST_CHECK enum err_code salvage_cold_fork(const struct salvage_cold *c,
                                           const struct archive_timeline *next, struct buf *steps,
                                           struct err *e);
/* Like salvage_cold_fork(), for a timeline that an earlier restore has started. Each part gets the
 * tiering state that it got then, and nothing is uploaded. */
MUST_CHECK enum err_code salvage_cold_follow(const struct salvage_cold *c,
                                             const struct archive_timeline *t, struct buf *steps,
                                             struct err *e);

#endif
