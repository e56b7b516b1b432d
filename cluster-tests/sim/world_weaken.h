/* SPDX-License-Identifier: Apache-2.0 */
/* Safety rules that the simulated machines and clients can break on purpose, to show that the
 * checks detect it. node/member/member_weaken.h has the rules that members can break. */
#ifndef TIDEMARK_SIM_WORLD_WEAKEN_H
#define TIDEMARK_SIM_WORLD_WEAKEN_H

enum world_weaken {
    WORLD_WEAKEN_CONFLICTS = 1U << 24,    /* a transaction does not name its snapshot */
    WORLD_WEAKEN_TRANSACTIONS = 1U << 25, /* W2: each table of a transaction commits by itself */
    WORLD_WEAKEN_CHANGES = 1U << 26,      /* W2: a large write is sent in two pieces */
    WORLD_WEAKEN_ROLLBACKS = 1U << 27,    /* B2: a rollback to a disk image is undetectable */
    WORLD_WEAKEN_WIPES = 1U << 28,        /* B3: a wiped directory keeps its id */
    WORLD_WEAKEN_REPAIR = 1U << 29,  /* C: a log is truncated at its first hole, not repaired */
    WORLD_WEAKEN_ANSWERS = 1U << 30, /* W1: a retried write is not identified as a retry */
};

#endif
