/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the cold parts to a part set when a checkpoint is opened or finished. Runs on the apply
 * lane. */
#ifndef TIDEMARK_TSDB_TIER_TIER_LOAD_H
#define TIDEMARK_TSDB_TIER_TIER_LOAD_H

#include "tsdb/tier/cold_list.h"

struct tsdb;

/* Creates the cold part that a list entry describes, without I/O. Copies the extents. The caller
 * owns the result. */
struct part *tier_load_cold_part(const struct tsdb *db, const struct cold_entry *entry,
                                 const struct extents *extents);

/* Loads the tier state from a manifest's list files and tier section. On entry, *parts has the
 * parts that the manifest lists. It is replaced by a set that also has the cold parts. The caller
 * owns *out, which is NULL for the initial state. Errors: ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code tier_load(const struct tsdb *db, const struct manifest *m,
                                   struct part_set **parts, struct tier_state **out, struct err *e);

/* Opens the local files that the new part set of a finished checkpoint needs: those of thawed
 * parts, and of cold parts that have become local. Reuses files that 'before' has open. A missing
 * file counts as corruption. */
void tier_load_files(const struct tsdb *db, const struct tier_state *s,
                     const struct part_set *before, struct part_set *parts);

/* Marks a thawed part whose local file is missing as awaited (part_awaited()). 'parts' comes from
 * tier_load(). A manifest lists a thawed part that is being rewritten, even on a node that has
 * never had its file. Returns false if the part is not thawed. */
bool tier_load_await(const struct tsdb *db, struct part_set *parts, const struct part_info *info,
                     const struct err *why);

#endif
