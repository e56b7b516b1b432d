/* SPDX-License-Identifier: Apache-2.0 */
/* The fault "a synced tail is gone": the disk loses the end of a node's Raft log, although the node
 * has synced and acknowledged it (rules A10, A11, A13). */
#ifndef TIDEMARK_SIM_LOST_TAIL_H
#define TIDEMARK_SIM_LOST_TAIL_H

#include "sim/world.h"

enum lost_tail_kind { LOST_TAIL_ZEROED, LOST_TAIL_TRUNCATED, LOST_TAIL_GARBAGE, LOST_TAIL_KINDS };

struct lost_tail {
    enum lost_tail_kind kind;
    uint64_t size;       /* bytes; at most the records of the newest segment are lost */
    bool identifiers;    /* the identifier area of that segment is zeroed too */
    uint64_t offset_min; /* in that segment; the bytes before it stay */
};

/* The node is down. False: its log has no record. */
bool lost_tail_inflict(struct node *n, const struct lost_tail *loss);

#endif
