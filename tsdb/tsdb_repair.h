/* SPDX-License-Identifier: Apache-2.0 */
/* Corrupt parts (safety-rules.md E4): listing them, repairing them from a replica,
 * and finding them by scrubbing.
 *
 * "Owner" is the thread that applies entries (tsdb/tsdb.h). */
#ifndef TIDEMARK_TSDB_TSDB_REPAIR_H
#define TIDEMARK_TSDB_TSDB_REPAIR_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "io/io.h"
#include "tsdb/tsdb_install.h"

struct tsdb;

/* A part that failed when it was opened or read, with the rows that can't be had
 * while it is not refilled: those of its blocks that are damaged, or, when its
 * index is, any of its VGroup. */
struct tsdb_damage {
    struct tsdb_file file;
    unsigned vgroup; /* or PART_GROUP_SERIES: a series file, whose rows are series */
    uint64_t row_count;
    bool is_awaited; /* a thawed part without a file, which the node may never have had */
};

enum { TSDB_DAMAGE_MAX = 64 };

/* A part is repaired in dir/TSDB_INCOMING_DIR, under its name with this suffix. */
#define TSDB_REPAIR_SUFFIX ".refill"

/* Owner. Those found so far, at most TSDB_DAMAGE_MAX: how many. */
size_t tsdb_damaged(struct tsdb *db, struct tsdb_damage out[TSDB_DAMAGE_MAX]);
/* Any thread. Whether the state has a part of that name, damaged or not. */
bool tsdb_uses(struct tsdb *db, const char *name);
/* Owner. Another node says that what it was given of this part is wrong. */
void tsdb_suspect(struct tsdb *db, const char *name);
/* Any one thread. Reads the file anew from the disk; when it is whole after all there is
 * nothing to fetch. Then as an install of that one file; finish gives index and term 0. 'stop' as
 * there. */
MUST_CHECK enum err_code tsdb_part_repair_begin(struct io *io, const char *dir,
                                                const struct tsdb_file *file,
                                                const atomic_bool *stop, struct tsdb_install **out,
                                                struct err *e);
/* While a chunk is missing: gives back the room of those that came, and begins anew. */
MUST_CHECK enum err_code tsdb_part_repair_drop(struct tsdb_install *t, struct err *e);
/* Owner. The file is whole: it is used from now on. ERR_NOT_FOUND: no part is called
 * so any more. */
MUST_CHECK enum err_code tsdb_part_repaired(struct tsdb *db, const char *name, struct err *e);

/* --- reading all parts in the background, to find damage --- */

struct tsdb_scrub; /* how far it is */

struct tsdb_scrubbed {
    size_t size;   /* bytes read */
    bool damaged;  /* a part failed: see tsdb_damaged() */
    bool all_read; /* the last part was read to its end; the next step begins anew */
};

/* A round has read the parts before this position. All zero: the beginning. */
struct tsdb_scrub_position {
    unsigned vgroup;
    uint64_t index_from;
};

/* Rounds over all parts. The first round continues at 'start'; NULL: at the beginning. */
struct tsdb_scrub *tsdb_scrub_open(const struct tsdb_scrub_position *start);
/* Rounds over the parts that no scrub has verified yet. The parts that exist at the first step and
 * end at or before 'index_verified' count as verified. */
struct tsdb_scrub *tsdb_scrub_open_new(uint64_t index_verified);
struct tsdb_scrub_position tsdb_scrub_position(const struct tsdb_scrub *s);
void tsdb_scrub_close(struct tsdb_scrub *s); /* NULL is fine */
/* Any one thread; the tsdb stays open meanwhile. Reads up to size_max bytes more, from
 * the disk, and judges each part by the hash of its name. */
struct tsdb_scrubbed tsdb_scrub_step(struct tsdb_scrub *s, struct tsdb *db, size_t size_max);

/* Reads checkpoint files whole and checks every checksum. */
MUST_CHECK enum err_code tsdb_verify(struct io *io, const char *dir, uint64_t index,
                                     unsigned *parts, struct err *e);

#endif
