/* SPDX-License-Identifier: Apache-2.0 */
/* The fault "a synced tail is gone": the disk loses the end of a node's Raft log, although the node
 * has synced and acknowledged it (rules A10, A11, A13). */
#ifndef TIDEMARK_SIM_LOST_TAIL_H
#define TIDEMARK_SIM_LOST_TAIL_H

#include "sim/world.h"

enum lost_tail_kind { LOST_TAIL_ZEROED, LOST_TAIL_TRUNCATED, LOST_TAIL_GARBAGE, LOST_TAIL_KINDS };

struct lost_tail {
    enum lost_tail_kind kind;
    uint64_t size;       /* bytes to lose, limited to the records of the newest segment */
    bool identifiers;    /* the identifier area of that segment is zeroed too */
    uint64_t offset_min; /* bytes before this offset in the segment are kept */
};

/* Destroys the tail of a stopped node's Raft log. Returns false if the log has no record. */
bool lost_tail_inflict(struct node *n, const struct lost_tail *loss);

#endif
