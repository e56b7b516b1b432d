/* SPDX-License-Identifier: Apache-2.0 */
/* Notices when this node could not take writes, and says how long rules wait for the senders.
 *
 * A sender doubles its pauses, so it returns at most as long after an outage as that has lasted.
 * Until then, every device looks silent. Every node keeps this watch, because any may lead next.
 *
 * Outages that interrupt each other's waits form a streak. Once a streak has silenced the rules for
 * too long, they are overdue, and wait no more until it ends.
 *
 * Times are monotonic, unless their name has "wall". The watch does no I/O, and belongs to one
 * thread. */
#ifndef TIDEMARK_NODE_ALERTS_OUTAGE_WATCH_H
#define TIDEMARK_NODE_ALERTS_OUTAGE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "node/rules/rule_store.h"

enum {
    OUTAGE_MS_MIN = 2000,         /* a shorter gap is an outage only if the leader changes */
    OUTAGE_MARGIN_MS = 10 * 1000, /* rules wait this much longer than the outage has lasted */
    OUTAGE_WAIT_MS_MAX = 120 * 1000,
    OUTAGE_BEAT_MS = 60 * 1000, /* a leader stores its progress this often */
    OUTAGE_SILENCE_MS_MAX = 2 * OUTAGE_WAIT_MS_MAX,
    /* A longer gap starts a new streak. Kubernetes pauses five minutes between restarts. */
    OUTAGE_STREAK_GAP_MS_MAX = 10 * 60 * 1000,
    OUTAGE_OVERDUE_STEP_MS = 500, /* overdue rules catch up for this long, and beat this often */
};

/* The owner sets the first two fields, and zeroes the rest. */
struct outage_watch {
    int64_t speed;          /* tests divide the margin and the longest wait by it */
    int64_t opened_wall_ms; /* when this process started */

    int64_t commit_wall_ms; /* the last known commit before that */
    bool has_served;
    int64_t first_ms, first_wall_ms; /* when it first took writes */
    int64_t served_ms;               /* when it last did */
    bool is_blocked;                 /* a full or stalled disk stops writes, but rules still run */
    int64_t blocked_ms;              /* since when */
    int64_t resume_ms;               /* the end of the last wait */
    int64_t behind_ms;               /* when rules last waited or caught up */
    struct outage_streak streak;     /* the owner passes it on from leader to leader */
};

/* Takes the time of the newest commit that the node knows. */
void outage_watch_note_commit(struct outage_watch *w, int64_t wall_ms);
/* Call it on each turn in which the node has a leader. Returns the length of the outage that
 * has just ended, or 0. */
int64_t outage_watch_note_service(struct outage_watch *w, int64_t now_ms, int64_t wall_ms);
/* Call it on each turn. Returns the length of the outage that has just ended, or 0. */
int64_t outage_watch_note_disks(struct outage_watch *w, bool is_blocked, int64_t now_ms);
/* This node takes over the rules. 'beat_wall_ms' is the stored progress of the last leader. */
void outage_watch_note_takeover(struct outage_watch *w, int64_t beat_wall_ms, int64_t now_ms,
                                int64_t wall_ms);
/* The rules of this node begin to wait. This adds to the streak, which may shorten the wait. */
void outage_watch_begin_wait(struct outage_watch *w, int64_t now_ms, int64_t wall_ms);
/* Call it on each turn, after the outages are noted. It ends the streak after a calm time. */
void outage_watch_note_rules(struct outage_watch *w, bool has_rules, bool is_behind,
                             int64_t now_ms);
bool outage_watch_is_overdue(const struct outage_watch *w);
/* Returns how much longer rules must wait. */
int64_t outage_watch_wait_ms(const struct outage_watch *w, int64_t now_ms);

#endif
