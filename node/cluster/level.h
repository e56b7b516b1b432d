/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that each change of ts.wal.wal_level requires.
 *
 * Raft runs if the level is 3 or the cluster has several members (safety-rules.md
 * F1). A single node therefore switches its commit path when it enters or
 * leaves level 3. In a cluster the level only adds or removes copies in the
 * local WAL. */
#ifndef TIDEMARK_NODE_CLUSTER_LEVEL_H
#define TIDEMARK_NODE_CLUSTER_LEVEL_H

#include <stdbool.h>

#include "node/disk/control.h"

enum level_step {
    LEVEL_NOTHING, /* it is the level already */
    LEVEL_SETTING, /* only the setting: both levels log the same */
    LEVEL_SWITCH,  /* writes wait, checkpoint, then the setting */
    LEVEL_RAFT,    /* the same, and an era of the Raft log begins between the two */
    LEVEL_LOCAL,   /* the same, and an era of the local WAL begins between the two */
};

struct level_plan {
    enum level_step step;
    const char *note; /* for the one who asked, once it is done */
};

/* 'alone': there is no other member, not even a spare. */
struct level_plan level_plan(enum wal_level from, enum wal_level to, bool alone);

#endif
