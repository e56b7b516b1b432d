/* SPDX-License-Identifier: Apache-2.0 */
/* A world whose parts go cold (docs/internals/safety-rules-tier.md), and the hooks that the rest of
 * the simulator calls. Each hook does nothing in a world without tiering.
 *
 *   tier_bucket   the object store and its faults
 *   tier_clients  the workload
 *   tier_ledger   the expected rows
 *   tier_checker    checks of disks and objects
 *   tier_script   steps that scripted tests and the end of a seed take
 *   tier_copies   backups, restores, salvages and clones
 *
 * The wall clock of such a world runs WORLD_TIER_SPEED times as fast, so a simulated second spans
 * one time partition. */
#ifndef TIDEMARK_SIM_TIER_TIERING_H
#define TIDEMARK_SIM_TIER_TIERING_H

#include "sim/tier/tier_checker.h"
#include "sim/tier/tier_clients.h"
#include "tsdb/cold/cold_store.h"

enum { TIERING_CLAIM_MS = 400, TIERING_CLAIM_COUNT = 3 };

struct tier_backup;

struct tiering {
    /* In a copy: the original, whose bucket and ledger it borrows; else NULL. */
    struct world *parent;
    struct world *copy; /* a copy that runs beside this world, or NULL */
    struct tier_bucket *bucket;
    struct tier_ledger *ledger;
    struct tier_clients *clients;
    struct tier_checker *checker; /* NULL in a copy */
    struct tier_backup *backup;   /* NULL in a copy */
    unsigned weaken;
    struct cold_store *cold[WORLD_NODES_MAX];
    uint64_t hurt_us[WORLD_NODES_MAX]; /* when each node's disk was last corrupt; 0: never */
};

/* Returns the bits of a rule name, as in "simulator --tier --weaken fresh-keys", or 0 if it is
 * unknown. */
unsigned tiering_weaken_named(const char *name);

/* Call it before any node starts. */
void tiering_open(struct world *w, const struct world_options *options);
void tiering_close(struct world *w);
void tiering_node_starting(struct node *n, struct member_options *options);
void tiering_node_ended(struct node *n);
bool tiering_run(struct world *w);
uint64_t tiering_next_us(const struct world *w);
void tiering_check_step(struct node *n, const struct member_status *s);
void tiering_check_end(struct world *w);

/* Whether a cold part waits for its repair. No further copy of it may be destroyed then. */
bool tiering_has_damage(const struct world *w);
/* Whether a fault may have damaged something that the node reads. */
bool tiering_may_see_damage(const struct node *n);

#endif
