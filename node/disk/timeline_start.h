/* SPDX-License-Identifier: Apache-2.0 */
/* The entries that turn the state of an old cluster into that of a new one, in a restore or a
 * salvage: WAL level 2, no archive, no slots, no leases, maybe no tiering, and a checkpoint.
 *
 * These entries are in no log and no archive. A restore that follows the timeline applies them
 * again. They are therefore part of the archive's format, and must depend only on the state
 * and the timeline's origin. */
#ifndef TIDEMARK_NODE_DISK_TIMELINE_START_H
#define TIDEMARK_NODE_DISK_TIMELINE_START_H

#include "proto/archive_file.h"
#include "tsdb/tsdb.h"

/* Applies the entries that start a new timeline. On success the state is frozen, and the caller
 * writes the checkpoint. 'merge_goes_on' leaves a running compaction to the new node.
 * origin.is_continuous is derived from the state. 'tier_steps' comes from salvage_cold.h. */
MUST_CHECK enum err_code timeline_start(struct tsdb *db, uint64_t term,
                                        const struct archive_timeline *timeline, bool merge_goes_on,
                                        struct bytes tier_steps, struct err *e);

#endif
