/* SPDX-License-Identifier: Apache-2.0 */
/* Rules that the simulated machines and clients break, beside those of
 * node/member/member_weaken.h that the members break. */
#ifndef TIDEMARK_SIM_WORLD_WEAKEN_H
#define TIDEMARK_SIM_WORLD_WEAKEN_H

enum world_weaken {
    WORLD_WEAKEN_CONFLICTS = 1U << 24,    /* a transaction does not name its snapshot */
    WORLD_WEAKEN_TRANSACTIONS = 1U << 25, /* W2: each table of a transaction commits by itself */
    WORLD_WEAKEN_CHANGES = 1U << 26,      /* W2: a large write is sent in two pieces */
    WORLD_WEAKEN_ROLLBACKS = 1U << 27,    /* B2: nothing tells a directory from its image */
    WORLD_WEAKEN_WIPES = 1U << 28,        /* B3: a wiped directory keeps its id */
    WORLD_WEAKEN_REPAIR = 1U << 29,       /* C: a log is cut at its first hole, not repaired */
    WORLD_WEAKEN_ANSWERS = 1U << 30,      /* W1: a repeated write does not say that it is one */
};

#endif
