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
    LEVEL_NOTHING, /* the requested level is already in effect */
    LEVEL_SETTING, /* only change the setting, because both levels log the same data */
    LEVEL_SWITCH,  /* pause writes, make a checkpoint, then change the setting */
    LEVEL_RAFT,    /* like LEVEL_SWITCH, but commits move to the Raft log after the checkpoint */
    LEVEL_LOCAL,   /* like LEVEL_SWITCH, but commits move to the local WAL after the checkpoint */
};

struct level_plan {
    enum level_step step;
    const char *note; /* a message for the client, once the change is done */
};

/* 'alone': there is no other member, not even a spare. */
struct level_plan level_plan(enum wal_level from, enum wal_level to, bool alone);

#endif
