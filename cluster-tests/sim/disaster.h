/* SPDX-License-Identifier: Apache-2.0 */
/* One recovery from a lost majority (docs/internals/safety-rules-succession.md).
 *
 * A seed loses most voters, or all of them beside read replicas. The operator follows
 * proto/recovery_plan.h while nodes crash, also inside the steps on disk, and the lost nodes come and
 * go. Every node is asked to write all the time. Some seeds then undo the recovery.
 * The operator also recovers at wrong moments (disaster_mistakes.c). */
#ifndef TIDEMARK_SIM_DISASTER_H
#define TIDEMARK_SIM_DISASTER_H

#include "node/disk/succession.h"
#include "sim/world.h"

struct disaster_counts {
    uint64_t recoveries, undone, failed_salvages, fenced;
    uint64_t crashes[SUCCESSION_INSTALL + 1]; /* by the step that they have interrupted */
    uint64_t new_writes;                      /* acknowledged by a successor */
    uint64_t late_writes;                     /* acknowledged by a cluster that had a successor */
    uint64_t needless, old_copies, abandoned, long_copies, empty_heard, empty_unheard;
};

/* Plays a seed in a world of its own, and adds to 'counts'. 'weaken' is of enum succession_weaken. */
void disaster_play(uint64_t seed, unsigned weaken, bool verbose, struct disaster_counts *counts);
unsigned disaster_weaken_named(const char *name);
void disaster_print(const struct disaster_counts *counts);

/* A node is about to get this hello. False: its network layer drops it. */
bool disaster_note_hello(struct node *n, const struct peer_hello *hello);

#endif
