/* SPDX-License-Identifier: Apache-2.0 */
/* What one node knows about its own files of cold parts (rule O5). This is not replicated.
 *
 * A file that no manifest or view lists any more stays while it has rows of a cold part that the
 * node has not verified. The file need not be that part: the node may have had other bytes, or may
 * have installed a snapshot in which the part is the result of a merge. So the file is matched by the
 * VGroup and the index range in its header.
 *
 * Any thread, unless a function says otherwise. tsdb_tier.h has the functions for the node. */
#ifndef TIDEMARK_TSDB_TIER_TIER_FILES_H
#define TIDEMARK_TSDB_TIER_TIER_FILES_H

#include "tsdb/tier/tier_state.h"

struct tier_files;
struct tsdb;

struct tier_files *tier_files_open(void);
void tier_files_close(struct tier_files *f); /* NULL is fine */
/* Records that this node has a local file with the rows of the key's part. */
void tier_files_note_file(struct tier_files *f, const struct cold_key *key);
/* Forgets the keys that are neither in use nor being uploaded. */
void tier_files_prune(struct tier_files *f, const struct tier_state *s);
/* Whether a part file must be kept although no manifest or view lists it. May read the file's
 * header. Runs on the apply lane. */
bool tier_files_keep(struct tsdb *db, const char *name);

#endif
