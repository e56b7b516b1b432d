/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's choice of cold parts to thaw, so that compaction can rewrite them.
 *
 * The leader tells the members to download their files, and thaws a part once a majority has its
 * file (rule O7). It also waits for the other members while their downloads work, and for every
 * member that lacks disk space.
 *
 * A part with damaged objects is thawed as soon as one member has its file (O15). Part repair then
 * spreads the file, and the rewritten part cools under a new key. The rewrite of any thawed part
 * joins a checkpoint only when a majority has the file, because they must repeat it. */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_THAWING_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_THAWING_H

#include "node/member/tier/tier_report.h"

enum {
    /* Limit on parts that are being downloaded or are thawed, not counting repairs. */
    TIER_THAWS_MAX = 4,
    TIER_REPAIRS_MAX = 16,
};

struct tier_thaw {
    struct tier_object object;
    bool is_repair;
};

struct tier_thawer {
    struct tier_thaw chosen[TIER_THAWS_MAX + TIER_REPAIRS_MAX];
    size_t count;
    bool is_spread; /* a majority has the files of the thawed parts that are being compacted */
};

/* Chooses the parts to thaw, tells the members to download them, counts the damaged parts, and
 * records what blocks progress. */
void tier_thawing_tick(struct member *m);
void tier_thawing_put_steps(const struct member *m, struct buf *steps);

#endif
