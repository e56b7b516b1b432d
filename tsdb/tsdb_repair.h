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

/* A part that failed to open or read. Until it is repaired, the rows of its corrupt blocks are
 * unavailable. If its index is corrupt, any row of its VGroup may be. */
struct tsdb_damage {
    struct tsdb_file file;
    unsigned vgroup; /* PART_GROUP_SERIES for a series file; 'row_count' then counts series */
    uint64_t row_count;
    bool is_awaited; /* a thawed part without a file, which the node may never have had */
};

enum { TSDB_DAMAGE_MAX = 64 };

/* A part is repaired in dir/TSDB_INCOMING_DIR, under its name with this suffix. */
#define TSDB_REPAIR_SUFFIX ".refill"

/* Lists up to TSDB_DAMAGE_MAX of the corrupt parts found so far, and returns their number. Owner
 * thread only. */
size_t tsdb_damaged(struct tsdb *db, struct tsdb_damage out[TSDB_DAMAGE_MAX]);
/* Any thread. Whether the state has a part of that name, damaged or not. */
bool tsdb_uses(struct tsdb *db, const char *name);
/* Records that another node received corrupt data from this node's copy of the part. Owner thread
 * only. */
void tsdb_suspect(struct tsdb *db, const char *name);
/* Begins the repair of one part. It first rereads the file from disk, and fetches nothing if the
 * file is intact. The repair continues like an install of that one file, and tsdb_install_finish()
 * reports index and term 0. 'stop' is as in tsdb_install_options. Any one thread. */
MUST_CHECK enum err_code tsdb_part_repair_begin(struct io *io, const char *dir,
                                                const struct tsdb_file *file,
                                                const atomic_bool *stop, struct tsdb_install **out,
                                                struct err *e);
/* Restarts an incomplete repair, and frees the disk space of the chunks received so far. */
MUST_CHECK enum err_code tsdb_part_repair_drop(struct tsdb_install *t, struct err *e);
/* Puts a repaired part file into use. ERR_NOT_FOUND: the state no longer has a part of that name.
 * Owner thread only. */
MUST_CHECK enum err_code tsdb_part_repaired(struct tsdb *db, const char *name, struct err *e);

/* --- reading all parts in the background, to find damage --- */

struct tsdb_scrub; /* progress of a background verification of parts */

struct tsdb_scrubbed {
    size_t size;   /* bytes read */
    bool damaged;  /* a part failed: see tsdb_damaged() */
    bool all_read; /* the round is complete; the next step starts a new round */
};

/* A round has read the parts before this position. All zero: the beginning. */
struct tsdb_scrub_position {
    unsigned vgroup;
    uint64_t index_from;
};

/* Opens a scrub that repeatedly verifies all parts. The first round resumes at 'start', or at the
 * beginning if 'start' is NULL. */
struct tsdb_scrub *tsdb_scrub_open(const struct tsdb_scrub_position *start);
/* Opens a scrub that reads only the parts that no scrub has verified yet. The parts that exist at
 * the first step and end at or before 'index_verified' count as verified. */
struct tsdb_scrub *tsdb_scrub_open_new(uint64_t index_verified);
struct tsdb_scrub_position tsdb_scrub_position(const struct tsdb_scrub *s);
void tsdb_scrub_close(struct tsdb_scrub *s); /* NULL is fine */
/* Reads up to 'size_max' more bytes from disk, and verifies each part against the content hash in
 * its name. The tsdb must stay open during the call. Any one thread. */
struct tsdb_scrubbed tsdb_scrub_step(struct tsdb_scrub *s, struct tsdb *db, size_t size_max);

#endif
