/* SPDX-License-Identifier: Apache-2.0 */
/* A list file: the cold and thawed parts whose last index lies in one range (cluster version 3).
 *
 * The file is a part (blob_part.h) of the group PART_GROUP_LIST, so snapshots, backups, scrubbing and
 * repair treat it like any other.
 *
 *   part:     index_from, index_until   the lowest and highest last index of its entries
 *   content:  entry ...                 by last index, and then by VGroup
 *   entry:    part (tier_steps.h) | index varint
 *
 * The bytes depend only on the entries. A node has all entries in memory, so it reads these files
 * only when it opens a checkpoint. One thread at a time. */
#ifndef TIDEMARK_TSDB_TIER_COLD_LIST_H
#define TIDEMARK_TSDB_TIER_COLD_LIST_H

#include "tsdb/store/blob_part.h"
#include "tsdb/tier/tier_state.h"

struct manifest;

struct cold_entry {
    struct part_info info;
    struct cold_location location;
    uint64_t index; /* log index of the checkpoint that gave the part its key */
    bool is_thawed; /* if set, the manifest also lists the part's local file */
};

void cold_list_put_entry(struct buf *content, const struct tier_part *p);
/* Decodes the next entry of a list file, leaving 'is_thawed' false. On success the caller owns
 * *extents. Returns false at the end, or with in->bad set if the entry is malformed. */
bool cold_list_next(struct cursor *in, struct cold_entry *out, struct extents *extents);

/* --- reading list files without an open tsdb --- */

struct cold_entries {
    struct cold_entry *items; /* the oldest first */
    size_t count;
    size_t capacity;
};

/* Reads the entries of all list files in 'dir' that the manifest names. Uses only the manifest's
 * list of parts. After an error, *out is empty. Errors: ERR_CORRUPT, ERR_IO, ERR_NOT_FOUND. */
MUST_CHECK enum err_code cold_list_read(struct io *io, const char *dir, const struct manifest *m,
                                        struct cold_entries *out, struct err *e);
void cold_entries_deinit(struct cold_entries *x);

#endif
