/* SPDX-License-Identifier: Apache-2.0 */
/* A run-length encoding of log slots. A million intact entries of one term are one run.
 *
 * Runs ascend and do not overlap. Indexes between runs are not described. Runs are only WHOLE,
 * DAMAGED or UNKNOWN, because the other kinds follow from the log's first and last index. */
#ifndef TIDEMARK_RAFT_REPAIR_RUNS_H
#define TIDEMARK_RAFT_REPAIR_RUNS_H

#include "raft/repair.h"

struct slot_run {
    uint64_t first;
    uint64_t count; /* > 0 */
    /* slot.type is ENTRY_CHANGE for a DAMAGED slot that may be a membership change, and
     * otherwise 0. */
    struct slot slot;
};

struct slot_runs {
    struct slot_run *items;
    size_t count;
    size_t capacity;
};

static inline uint64_t slot_run_last(const struct slot_run *run)
{
    return run->first + run->count - 1;
}

void slot_runs_deinit(struct slot_runs *r);
void slot_runs_reset(struct slot_runs *r); /* keeps the memory */

/* Appends a run, which must lie above all others. Merges it into an adjacent equal run. */
void slot_runs_add(struct slot_runs *r, struct slot_run run);
/* The run that holds 'index', or NULL. */
const struct slot_run *slot_runs_find(const struct slot_runs *r, uint64_t index);
/* The first run that ends at or after 'index', or NULL. */
const struct slot_run *slot_runs_from(const struct slot_runs *r, uint64_t index);
/* Appends the log's slots first .. last, which must lie within the log. */
void slot_runs_scan(struct slot_runs *r, const struct log_view *log, uint64_t first, uint64_t last);
/* Reloads the slots first .. last after they have changed in the log. */
void slot_runs_rescan(struct slot_runs *r, const struct log_view *log, uint64_t first,
                      uint64_t last);

#endif
