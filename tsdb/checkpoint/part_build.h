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

/* What the part is made of: the state after one index, and which rows of it. All borrowed,
 * until the build is closed. */
struct part_content {
    uint64_t index;
    const struct catalog *catalog;
    const struct tombstones *tombstones;
    const struct memtable *memory; /* its rows; NULL: those of 'parts' */
    struct part *const *parts;     /* newest first; with 'memory' those beneath it, which the
                                    * rule of duplicates may need to look at */
    size_t part_count;
    bool spared; /* damaged parts beneath it are not looked at */
};

struct part_build;

/* 'info': which VGroup, and which entries' rows. */
MUST_CHECK enum err_code part_build_open(struct io *io, const char *dir,
                                         const struct part_info *info,
                                         const struct part_content *content,
                                         struct part_build **out, struct err *e);
/* Writes about *budget bytes more, synced, and takes them off it. *whole: no rows are left. After
 * an error it can only be closed; part_build_unreadable() says whether a part was the reason. */
MUST_CHECK enum err_code part_build_step(struct part_build *b, uint64_t *budget, bool *whole,
                                         struct err *e);
bool part_build_unreadable(const struct part_build *b);
/* Parts beneath the rows in memory that may have some of the same times. */
size_t part_build_beneath(const struct part_build *b);
uint64_t part_build_rows(const struct part_build *b); /* written so far */
/* WHOLE. The part, open; the directory is not yet synced. NULL: it has no rows, and no file. */
MUST_CHECK enum err_code part_build_finish(struct part_build *b, struct part **out, struct err *e);
void part_build_close(struct part_build *b); /* NULL is fine */

#endif
