/* SPDX-License-Identifier: Apache-2.0 */
/* Test switches and counters through which the simulator controls a session. A release build
 * ignores them. */
#ifndef TIDEMARK_SQL_SESSION_SQL_TRIAL_H
#define TIDEMARK_SQL_SESSION_SQL_TRIAL_H

#include "sql/session/sql_backend.h"

/* Test switches, each of which disables a safety rule. */
enum sql_weaken {
    SQL_WEAKEN_RECHECKS = 1 << 0, /* T3: a refused commit is proposed again without its checks */
    /* T5: a validation or rewrite does not block other writers of its tables. */
    SQL_WEAKEN_CLOSURES = 1 << 1,
    SQL_WEAKEN_GRANTS = 1 << 2, /* L7: a statement's row is not compared at the grant's index */
    SQL_WEAKEN_CONFIRMATION = 1 << 3, /* L8: a statement without a change gets no read barrier */
    SQL_WEAKEN_RETAKING = 1 << 4,     /* L11: lost locks of any kind are taken again */
};

struct sql_trial {
    unsigned weaken; /* enum sql_weaken */
    /* Statements take no row or key locks; all constraints must still hold. */
    bool skips_fine_locks;
    size_t fill_slice_rows; /* not 0: every rewrite fills a hidden table, in slices of this size */
    uint64_t rerun_count;   /* the number of statement retries */
};

/* NULL in production. */
static inline struct sql_trial *sql_trial_of(const struct sql_backend *b)
{
#ifdef TIDEMARK_VERIFY
    return b->trial;
#else
    (void)b;
    return NULL;
#endif
}

static inline bool sql_is_weakened(const struct sql_backend *b, enum sql_weaken rule)
{
    const struct sql_trial *trial = sql_trial_of(b);
    return trial != NULL && (trial->weaken & (unsigned)rule) != 0;
}

#endif
