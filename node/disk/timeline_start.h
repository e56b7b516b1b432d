/* SPDX-License-Identifier: Apache-2.0 */
/* The entries that turn the state of an old cluster into that of a new one, in a restore or a
 * salvage: WAL level 1, no archive, no slots, no leases, maybe no tiering, and a checkpoint.
 *
 * These entries are in no log and no archive. A restore that follows the timeline applies them
 * again. They are therefore part of the archive's format, and must depend only on the state
 * and the timeline's origin. The value of the level is exempt: restores of releases up to 0.6.0 set
 * 2, but no later entry has another effect for that, and the restore that follows sets it again. */
#ifndef TIDEMARK_NODE_DISK_TIMELINE_START_H
#define TIDEMARK_NODE_DISK_TIMELINE_START_H

#include "proto/archive_file.h"
#include "tsdb/tsdb.h"

struct timeline_options {
    bool is_synced;          /* WAL level 1; false only if a test disables rule S8 */
    bool merge_goes_on;      /* leaves a running compaction to the new node */
    struct bytes tier_steps; /* from salvage_cold.h */
};

/* Applies the entries that start a new timeline. On success the state is frozen, and the caller
 * writes the checkpoint. origin.is_continuous is derived from the state. */
MUST_CHECK enum err_code timeline_start(struct tsdb *db, uint64_t term,
                                        const struct archive_timeline *timeline,
                                        const struct timeline_options *options, struct err *e);

#endif
