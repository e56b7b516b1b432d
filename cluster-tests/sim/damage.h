/* SPDX-License-Identifier: Apache-2.0 */
/* Corrupts the disks of nodes, and decides whether committed data was lost. This oracle inspects
 * the logs and checkpoints on all disks, independently of the nodes' repair code.
 *
 *   damage_look(w, &before)
 *   damage_block(...), or anything else that hurts a disk
 *   damage_look(w, &after)
 *   damage_lost(w, &before, &after)     0: a copy is left of all that may be committed */
#ifndef TIDEMARK_SIM_DAMAGE_H
#define TIDEMARK_SIM_DAMAGE_H

#include "sim/world.h"
#include "tsdb/checkpoint/manifest.h"

enum { DAMAGE_BLOCK_SIZE = 4096 }; /* bytes in a file system block */

enum damage_kind { DAMAGE_GARBAGE, DAMAGE_READ_ERROR };
enum damage_place { DAMAGE_ANYWHERE, DAMAGE_AT_END };

/* The intact entries in each node's Raft log, as terms by index. */
struct damage_view {
    uint64_t count; /* all indexes in 'terms' are below this */
    uint64_t *terms[WORLD_NODES_MAX];
    bool unknown[WORLD_NODES_MAX]; /* the log has a corrupt record whose index and term are lost */
    uint64_t checkpoint;           /* index of the newest checkpoint on any node */
};

/* Inspects the disks of all nodes, which must be down. An unreadable log counts as empty. */
void damage_look(struct world *w, struct damage_view *v);
void damage_view_deinit(struct damage_view *v);

/* Returns the lowest index that may have been committed but is now in no log or checkpoint, or 0.
 * An entry may be committed if a node applied it or a majority held it. An entry of only one node
 * does not count, unless another node can no longer tell whether it had it too. 'before' shows all
 * committed entries, because a majority keeps them. */
uint64_t damage_lost(const struct world *w, const struct damage_view *before,
                     const struct damage_view *after);

/* Corrupts a random or the last nonzero block of a stopped node's Raft log. Returns false if there
 * is none. */
bool damage_block(struct node *n, enum damage_kind kind, enum damage_place place);

/* Reads the manifest of the checkpoint that a node starts from. The caller owns *out. Returns false
 * if it is missing or corrupt. */
bool damage_read_manifest(const struct node *n, struct manifest *out);
/* Like damage_read_manifest(), but reads an intact copy from any node, as a repair would. */
bool damage_read_manifest_copy(const struct node *n, struct manifest *out);
/* These corrupt a block of the node's manifest, or of its part number 'place'. Consecutive values
 * of 'place' on the nodes leave an intact copy of every part. They return false without a manifest,
 * or with fewer parts than nodes. */
bool damage_manifest(struct node *n, enum damage_kind kind);
bool damage_part(struct node *n, enum damage_kind kind, size_t place);

#endif
