/* SPDX-License-Identifier: Apache-2.0 */
/* Test switches, each of which disables a safety rule of tiering (safety-rules-tier.md). A release
 * build ignores them. */
#ifndef TIDEMARK_TSDB_TIER_WEAKEN_H
#define TIDEMARK_TSDB_TIER_WEAKEN_H

#include <stdbool.h>

enum tier_weaken {
    TIER_WEAKEN_FRESH_KEYS = 1 << 0,    /* O2: a part is uploaded again under the same key */
    TIER_WEAKEN_ONE_CONTENT = 1 << 1,   /* O3: a retry reads the disk again */
    TIER_WEAKEN_VERIFICATION = 1 << 2,  /* O4: a part becomes cold without verification */
    TIER_WEAKEN_LAST_UNLINK = 1 << 3,   /* O5: a node unlinks its file without verifying */
    TIER_WEAKEN_LATE_WRITES = 1 << 4,   /* O6: a plain write over a cold extent is applied */
    TIER_WEAKEN_LISTED_SERIES = 1 << 5, /* O8: the series sweep ignores cold parts */
    TIER_WEAKEN_RETIRED_ONLY = 1 << 6,  /* O9: unknown keys of a listing are deleted */
    TIER_WEAKEN_RELEASE = 1 << 7,       /* O10: a release does not wait for every member */
    TIER_WEAKEN_CLAIMS = 1 << 8,        /* O11: keys are deleted despite unknown claims */
    TIER_WEAKEN_BACKUPS = 1 << 9,       /* O12: a backup omits cold parts */
    TIER_WEAKEN_BORROWING = 1 << 10,    /* O13: a new cluster deletes its parent's keys */
    TIER_WEAKEN_OUTAGES = 1 << 11,      /* O14: an outage is treated as corruption */
};

static inline bool tier_is_weakened(unsigned weaken, enum tier_weaken rule)
{
#ifdef TIDEMARK_VERIFY
    return (weaken & (unsigned)rule) != 0;
#else
    (void)weaken;
    (void)rule;
    return false;
#endif
}

#endif
