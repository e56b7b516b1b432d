/* SPDX-License-Identifier: Apache-2.0 */
/* Moves the tier state on when a CHECKPOINT entry is applied: it retires the keys of the parts that
 * leave with this checkpoint, and then takes the entry's steps (tier_steps.h).
 *
 * It does no I/O, and its result is the same on every node. Apply lane. */
#ifndef TIDEMARK_TSDB_TIER_TIER_APPLY_H
#define TIDEMARK_TSDB_TIER_TIER_APPLY_H

#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/tier/list_plan.h"

struct tier_order {
    uint64_t index; /* of the entry */
    struct bytes steps;
    /* By VGroup and position in the part set: the parts that the checkpoint drops. A DROP step adds
     * to them. */
    bool **gone;
    const struct compaction_task *merge; /* that goes on or joins; NULL: none */
    bool merge_joins;
};

/* If anything changes, it makes a new version current and returns true. The parts keep their
 * positions, and one that cools is replaced by a cold one. Appends to 'changes'. */
bool tier_apply(struct tsdb *db, const struct tier_order *order, struct list_changes *changes);

#endif
