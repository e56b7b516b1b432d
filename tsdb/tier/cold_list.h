/* SPDX-License-Identifier: Apache-2.0 */
/* A list file: the cold and thawed parts whose last index lies in one range (cluster version 3).
 *
 * The file is a part (part.h) of the group PART_GROUP_LIST, so snapshots, backups, scrubbing and
 * repair treat it like any other.
 *
 *   part:     index_from, index_until   the lowest and highest last index of its entries
 *   rows:     of series 1, at the times 0, 1, ...; column 1 has the content in pieces
 *   content:  entry ...                 by last index, and then by VGroup
 *   entry:    part (tier_steps.h) | index varint
 *
 * The bytes depend only on the entries. A node has all entries in memory, so it reads these files
 * only when it opens a checkpoint. One thread at a time. */
#ifndef TIDEMARK_TSDB_TIER_COLD_LIST_H
#define TIDEMARK_TSDB_TIER_COLD_LIST_H

#include "tsdb/tier/tier_state.h"

struct manifest;

struct cold_entry {
    struct part_info info;
    struct cold_location location;
    uint64_t index; /* as in struct tier_part */
    bool is_thawed; /* then the manifest also lists the part's file */
};

void cold_list_put_entry(struct buf *content, const struct tier_part *p);
/* False at the end, or with in->bad set. After true, the caller owns *extents. Leaves 'is_thawed'
 * false. */
bool cold_list_next(struct cursor *in, struct cold_entry *out, struct extents *extents);

/* 'info' has the range. The part is the caller's. The directory is not yet synced. */
MUST_CHECK enum err_code cold_list_write(struct io *io, const char *dir,
                                         const struct part_info *info, struct bytes content,
                                         struct part **out, struct err *e);
/* Appends the content of a list file. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code cold_list_load(struct part *file, struct buf *content, struct err *e);

/* --- without a tsdb --- */

struct cold_entries {
    struct cold_entry *items; /* the oldest first */
    size_t count;
    size_t capacity;
};

/* The entries of all list files of a manifest in 'dir'. It needs only the manifest's parts. After an
 * error, *out is empty. ERR_CORRUPT, ERR_IO, ERR_NOT_FOUND. */
MUST_CHECK enum err_code cold_list_read(struct io *io, const char *dir, const struct manifest *m,
                                        struct cold_entries *out, struct err *e);
void cold_entries_deinit(struct cold_entries *x);

#endif
