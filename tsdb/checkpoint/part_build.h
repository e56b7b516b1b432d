/* SPDX-License-Identifier: Apache-2.0 */
/* Builds one part from a memtable or from other parts, in small steps.
 *
 *   part_build_open ──► OPEN ── step ... ──► WHOLE ── finish ──► (a durable part under its name)
 *                         └──────── close ─────┘  ──► (its file is removed)
 *
 * The bytes depend only on the input, never on the size of the steps. One thread at a time. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_PART_BUILD_H
#define TIDEMARK_TSDB_CHECKPOINT_PART_BUILD_H

#include "tsdb/catalog/catalog.h"
#include "tsdb/store/memtable.h"
#include "tsdb/store/part.h"
#include "tsdb/store/tombstones.h"

/* The input of a part build: the state after one log index, and the source of the rows. Everything
 * is borrowed until the build is closed. */
struct part_content {
    uint64_t index;
    const struct catalog *catalog;
    const struct tombstones *tombstones;
    const struct memtable *memory; /* source of the rows; NULL: merge the rows of 'parts' */
    /* Newest first. With 'memory', these are the older parts, which deduplication may need to
     * read. */
    struct part *const *parts;
    size_t part_count;
    bool spared; /* skip corrupt older parts during deduplication */
};

struct part_build;

/* Starts a build. 'info' gives the VGroup and the log index range of the new part. */
MUST_CHECK enum err_code part_build_open(struct io *io, const char *dir,
                                         const struct part_info *info,
                                         const struct part_content *content,
                                         struct part_build **out, struct err *e);
/* Writes and syncs about *budget more bytes, and subtracts them from *budget. Sets *whole when all
 * rows are written. After an error the build can only be closed, and part_build_unreadable() tells
 * whether an input part caused it. */
MUST_CHECK enum err_code part_build_step(struct part_build *b, uint64_t *budget, bool *whole,
                                         struct err *e);
bool part_build_unreadable(const struct part_build *b);
/* Returns the number of older parts whose times may overlap the rows in memory. */
size_t part_build_beneath(const struct part_build *b);
uint64_t part_build_rows(const struct part_build *b); /* written so far */
/* Finishes a fully written build and opens the part. The directory is not yet synced. *out is NULL,
 * and no file remains, if the part has no rows. */
MUST_CHECK enum err_code part_build_finish(struct part_build *b, struct part **out, struct err *e);
void part_build_close(struct part_build *b); /* NULL is fine */

#endif
