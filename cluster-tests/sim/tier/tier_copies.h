/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of a tiered cluster: backups and their restores, salvages and clones.
 *
 * A copy that runs is a separate world without random faults, on the same object store. It drops
 * its tables, which the original must survive. */
#ifndef TIDEMARK_SIM_TIER_TIER_COPIES_H
#define TIDEMARK_SIM_TIER_TIER_COPIES_H

#include "sim/world.h"

/* A world's backup. With random faults it is taken automatically, over several seconds. */

struct tier_backup;

struct tier_backup *tier_backup_open(struct world *w);
void tier_backup_close(struct tier_backup *b);
void tier_backup_run(struct tier_backup *b);
void tier_backup_node_ended(struct tier_backup *b, const struct node *n);
/* Backs up the node's newest checkpoint at once. Returns false if that is not possible now. */
bool tier_backup_take(struct tier_backup *b, struct node *n);
/* Checks that the backup, if any, restores without the object store and has the expected rows. */
void tier_backup_check(struct tier_backup *b);

/* --- scenarios for an idle world --- */

/* Copies all disks, and starts a second cluster on the copies. */
void tier_copies_start_clone(struct world *w);
/* Drops the tables of the copied cluster, gives it time to delete their objects, and destroys
 * it. */
void tier_copies_drop_and_end(struct world *w);
/* Salvages a node, first trying during an outage of the store, and starts the result. */
void tier_copies_play_salvage(struct world *w);
/* Salvages a node, and then erases the rows of the original cluster. The salvaged node must keep
 * them. */
void tier_copies_play_borrowing(struct world *w);
/* Restores the backup, which must exist, with the same object store, and starts the result. */
void tier_copies_play_restore(struct world *w);

#endif
