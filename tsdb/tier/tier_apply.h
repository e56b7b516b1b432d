/* SPDX-License-Identifier: Apache-2.0 */
/* Updates the tier state when a CHECKPOINT entry is applied. It retires the object keys of the
 * parts that the checkpoint removes, and then applies the entry's steps (tier_steps.h).
 *
 * It does no I/O, and its result is the same on every node. Runs on the apply lane. */
#ifndef TIDEMARK_TSDB_TIER_TIER_APPLY_H
#define TIDEMARK_TSDB_TIER_TIER_APPLY_H

#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/tier/list_plan.h"

struct tier_order {
    uint64_t index; /* log index of the CHECKPOINT entry */
    struct bytes steps;
    /* By VGroup and position in the part set: the parts that the checkpoint drops. A DROP step adds
     * to them. */
    bool **gone;
    /* The compaction that is running or ends with this checkpoint; NULL: none. */
    const struct compaction_task *merge;
    bool merge_joins;
};

/* Applies 'order'. If the tier state changes, installs a new current version and returns true.
 * Parts keep their positions in the part set, also when a local part is replaced by its cold form.
 * Appends the changed list entries to 'changes'. */
bool tier_apply(struct tsdb *db, const struct tier_order *order, struct list_changes *changes);

#endif
