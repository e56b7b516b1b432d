/* SPDX-License-Identifier: Apache-2.0 */
/* Test switches. Each bit disables one safety rule, so that a test can show
 * that the rule is needed: a run that passes with the rule must fail without
 * it. docs/internals/safety-tests.md names the test of each rule.
 *
 * Only debug builds (TIDEMARK_VERIFY) have the switches. In a release build
 * is_weakened() is constant false, and the compiler drops the code behind it. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_WEAKEN_H
#define TIDEMARK_NODE_MEMBER_MEMBER_WEAKEN_H

#include <stdbool.h>

enum member_weaken {
    WEAKEN_VOTES = 1U << 0,     /* B1: a vote is sent before it is durable */
    WEAKEN_APPENDS = 1U << 1,   /* B1: entries are acknowledged before they are synced */
    WEAKEN_APPLY = 1U << 2,     /* D1: startup applies all intact entries, committed or not */
    WEAKEN_COPIES = 1U << 3,    /* D2: at WAL level 3 the local WAL holds rows too */
    WEAKEN_FAIL_STOP = 1U << 4, /* D4: the node keeps running after a failed checkpoint */
    WEAKEN_SESSIONS = 1U << 5,  /* E1: a checkpoint holds no sessions */
    /* E3: the log is truncated at the node's own checkpoint, not the majority's. */
    WEAKEN_CUTS = 1U << 6,
    /* E6: a stop makes no checkpoint and does not transfer leadership. */
    WEAKEN_CLEAN_STOP = 1U << 7,
    WEAKEN_OWN_COPIES = 1U << 8,   /* C8: a repair ignores the intact records at its holes */
    WEAKEN_LEADER_GONE = 1U << 9,  /* I: a dead leader is noticed only after a timeout */
    WEAKEN_CHECKPOINTS = 1U << 10, /* E2: a slow node skips a checkpoint */
    WEAKEN_FORMING = 1U << 11,  /* B4: clients are served before all initial members have joined */
    WEAKEN_PROMISES = 1U << 12, /* C2.3: a term is reported to a peer before it is durable */
    /* C2.3: a node answers repair requests before it has read its own log. */
    WEAKEN_TOLD = 1U << 13,
    WEAKEN_FOUND = 1U << 14,    /* C6: corruption that a read finds is logged but not repaired */
    WEAKEN_REFUSALS = 1U << 15, /* D4: a validated command that apply refuses stops the node */
    WEAKEN_ERAS = 1U << 16,     /* F2: the control file does not record a new era */
    /* E4: a node counts as diverged if it differs from any peer, not from a majority. */
    WEAKEN_MAJORITY = 1U << 17,
    WEAKEN_GRANTS = 1U << 19,    /* L7: a grant does not carry the commit index */
    WEAKEN_ROOM = 1U << 20,      /* H1: a full disk is noticed only when a write fails */
    WEAKEN_DOUBT = 1U << 21,     /* A11: a node votes as usual after a power failure */
    WEAKEN_LOST_ACKS = 1U << 22, /* A13: a leader trusts what a restarted peer acknowledged */
    WEAKEN_ALONE = 1U << 18,     /* F1: a leader leaves Raft even if there are other members */
    /* Z1, Z2: the voters' time is always trusted, and the node's own clock if that is unknown. */
    WEAKEN_CLOCK = 1U << 23,
};

/* The rules against an operator's mistakes with directories. */
enum history_weaken {
    HISTORY_WEAKEN_MAJORITY = 1U << 0,     /* B7: silent peers count as confirming */
    HISTORY_WEAKEN_LISTENS = 1U << 1,      /* B7: a node without --peers serves at once */
    HISTORY_WEAKEN_DISPUTES = 1U << 2,     /* B8: another history does not stop the node */
    HISTORY_WEAKEN_ASKERS = 1U << 3,       /* B8: a node that only asks stops this one too */
    HISTORY_WEAKEN_COPY_ASKS = 1U << 4,    /* B9: a node with a new address joins at once */
    HISTORY_WEAKEN_LINKED_STAYS = 1U << 5, /* B9: a later start replaces a linked peer */
};

#ifdef TIDEMARK_VERIFY
enum { MEMBER_CAN_WEAKEN = 1 };
#else
enum { MEMBER_CAN_WEAKEN = 0 };
#endif

static inline bool is_weakened(unsigned weaken, enum member_weaken rule)
{
    return MEMBER_CAN_WEAKEN != 0 && (weaken & (unsigned)rule) != 0;
}

#endif
