/* SPDX-License-Identifier: Apache-2.0 */
/* Makes nodes sick rather than dead, and checks that the cluster works meanwhile (safety-rules.md H2
 * to H6).
 *
 * An episode is one sickness in a calm world. Its checks depend on who is sick:
 *
 *   one node     After SICKNESS_GRACE_MS, each request to another node succeeds within a second,
 *                and most writes are quick. The leader changes at most twice.
 *   all disks    No request fails, and the leader stays.
 *   any leader   Whichever node leads has a slow disk. The leader changes at most twice.
 *   a survivor   One node is dead and another is slow. Writes go on.
 *
 * No node may exit in any of them. */
#ifndef TIDEMARK_SIM_SICKNESS_H
#define TIDEMARK_SIM_SICKNESS_H

#include "sim/world.h"

enum { SICKNESS_GRACE_MS = 4000, SICKNESS_VERDICT_SIZE = 300 };

enum sickness_kind {
    SICK_SLOW_SYNCS, /* each sync takes 'ms' */
    SICK_LOG_STALL,
    SICK_APPLY_STALL,
    SICK_OTHER_STALL, /* of a lane that no commit needs */
    SICK_PAUSES,      /* the process runs for a tenth of every 'ms' */
    SICK_SLOW_LINKS,  /* each of its messages takes 'ms' longer, in both directions */
    SICK_LOSSY_LINKS, /* some of them are lost, and TCP sends them again after 'ms' */
    SICK_CUT_LINK,    /* to one other node */
    SICK_ONE_WAY,     /* the same, in one direction */
    SICK_KIND_COUNT,
};

enum sickness_victim { SICK_LEADER, SICK_FOLLOWER, SICK_ALL_DISKS, SICK_ANY_LEADER, SICK_SURVIVOR };

struct episode {
    enum sickness_kind kind;
    enum sickness_victim victim;
    uint64_t ms;
    uint64_t length_ms;
    bool ends_in_power_failure; /* of the sick nodes, before their disks have caught up */
};

struct episode sickness_draw(struct world *w);
/* Plays an episode in a calm world that has not run yet, and ends the sickness. Returns false and
 * describes the first check that failed. world_run() must follow. */
bool sickness_play(struct world *w, const struct episode *episode,
                   char verdict[SICKNESS_VERDICT_SIZE]);

/* A fault for chaos.c: makes a random node sick for a while, and checks nothing. */
void sickness_strike(struct world *w);
/* Ends the sickness of all lanes and links. */
void sickness_heal(struct world *w);
/* Looks a name up in enum health_weaken; 0: it is unknown. */
unsigned sickness_weaken_named(const char *name);

#endif
