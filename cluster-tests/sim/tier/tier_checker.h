/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of a tiered world that read the disks and the object store directly, bypassing all
 * caches.
 *
 *   - Each key that a checkpoint lists has intact objects.
 *   - No object is removed or replaced while a member keeps a checkpoint that lists it. Read
 *     replicas do not count.
 *   - While a key is damaged, some member has the file of its part. A member that rebuilds its
 *     state on a full disk may drop the file, but must have made it again when the rebuild ends.
 *   - Checkpoints have the rows of the ledger.
 *
 * A member is not checked for checkpoints from before it joined, or from before one that it gave
 * up. It may have made them from an old log (rule O10). A violation ends the run. */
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

/* Borrows the world, the bucket and the ledger. */
struct tier_checker *tier_checker_open(struct world *w, struct tier_bucket *bucket,
                                       const struct tier_ledger *ledger);
void tier_checker_close(struct tier_checker *a);

/* Checks a node's checkpoints. Call it after each step of the node. */
void tier_checker_node(struct tier_checker *a, struct node *n, uint64_t checkpoint_index);
/* Checks that no destroyed object was still needed. Call it whenever the store may have changed. */
void tier_checker_store(struct tier_checker *a);
/* These examine the newest checkpoint. The first says whether it lists a corrupt key. The second
 * returns a key whose part is intact on the node's disk, or NULL. */
bool tier_checker_has_damage(const struct tier_checker *a);
const struct cold_key *tier_checker_key_on_disk(const struct tier_checker *a, const struct node *n);
/* Reads every checkpoint that a member keeps. */
void tier_checker_kept(struct tier_checker *a);
/* Checks that no objects remain for keys that the replicated state no longer lists. */
void tier_checker_deleted(struct tier_checker *a);
/* Compares the rows of a data directory's current checkpoint with the ledger. */
void tier_checker_directory(struct tier_checker *a, const struct tier_directory *d,
                            struct tier_moment moment, const char *name);

#endif
