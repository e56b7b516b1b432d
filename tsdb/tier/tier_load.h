/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the cold parts to a part set, when a checkpoint is opened or finished. Apply lane. */
#ifndef TIDEMARK_TSDB_TIER_TIER_LOAD_H
#define TIDEMARK_TSDB_TIER_TIER_LOAD_H

#include "tsdb/tier/cold_list.h"

struct tsdb;

/* No I/O. Copies the extents. The caller owns the result. */
struct part *tier_load_cold_part(const struct tsdb *db, const struct cold_entry *entry,
                                 const struct extents *extents);

/* *parts has what a manifest lists. Reads its list files and its section, and replaces *parts by a
 * set that also has the cold parts. The caller owns *out, which is NULL for the initial state.
 * ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code tier_load(const struct tsdb *db, const struct manifest *m,
                                   struct part_set **parts, struct tier_state **out, struct err *e);

/* For the new set of a finished checkpoint. Opens the files of the thawed parts, and of the cold ones
 * that have become local, unless 'before' has them open. A missing file counts as damage. */
void tier_load_files(const struct tsdb *db, const struct tier_state *s,
                     const struct part_set *before, struct part_set *parts);

/* For a set from tier_load(), and a listed part that has no file. A manifest lists a thawed part
 * that is being rewritten, also on a node that has never had its file. Such a part is marked as
 * awaited. False: the part is not thawed. */
bool tier_load_await(const struct tsdb *db, struct part_set *parts, const struct part_info *info,
                     const struct err *why);

#endif
