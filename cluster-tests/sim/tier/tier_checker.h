/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of a tiered world that look at disks and at the store, past every cache.
 *
 *   - Each key that a checkpoint lists has intact objects.
 *   - No object is removed or replaced while a member keeps a checkpoint that lists it. Read
 *     replicas do not count.
 *   - While a key is damaged, some member has the file of its part. A member that rebuilds its
 *     state on a full disk may drop the file, but must have made it again when the rebuild ends.
 *   - Checkpoints have the rows of the ledger.
 *
 * A member is not checked for checkpoints from before it joined, or from before one that it gave up.
 * It may have made them from an old log (rule O10). A violation ends the run. */
#ifndef TIDEMARK_SIM_TIER_TIER_CHECKER_H
#define TIDEMARK_SIM_TIER_TIER_CHECKER_H

#include "sim/tier/tier_bucket.h"
#include "sim/tier/tier_ledger.h"

struct tier_checker;

/* A data directory, and the store that it is read with. */
struct tier_directory {
    struct fake_disk *disk;
    const char *path;
    struct fake_store *store;
};

/* Borrows all three. */
struct tier_checker *tier_checker_open(struct world *w, struct tier_bucket *bucket,
                                       const struct tier_ledger *ledger);
void tier_checker_close(struct tier_checker *a);

/* After each turn of a node. */
void tier_checker_node(struct tier_checker *a, struct node *n, uint64_t checkpoint_index);
/* After the store may have changed. */
void tier_checker_store(struct tier_checker *a);
/* Of the newest checkpoint: whether it lists a damaged key; a key whose intact file the node has,
 * or NULL. */
bool tier_checker_has_damage(const struct tier_checker *a);
const struct cold_key *tier_checker_key_on_disk(const struct tier_checker *a, const struct node *n);
/* Reads every checkpoint that a member keeps. */
void tier_checker_kept(struct tier_checker *a);
/* The keys that were once in use, and that the state has forgotten, have no objects. */
void tier_checker_deleted(struct tier_checker *a);
/* Compares the checkpoint that the directory's control file names. */
void tier_checker_directory(struct tier_checker *a, const struct tier_directory *d,
                            struct tier_moment moment, const char *name);

#endif
