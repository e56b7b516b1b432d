/* SPDX-License-Identifier: Apache-2.0 */
/* Writes an intact copy of a corrupt part from the local file and from ranges
 * of its replicas (safety-rules.md E4).
 *
 * The footer, the header, and the head and each column of every block have
 * their own checksums. Only those that fail locally are fetched. The index is
 * recomputed from the block heads. The new file replaces the old one once it
 * has the hash in its name.
 *
 *   FOOTER ─► HEADER ─► BLOCKS ─► INDEX ─► in place
 *                                   └─ wrong hash ─► WHOLE ─► in place
 *
 * WHOLE covers corruption that passes every checksum, such as a misdirected
 * write. It fetches the complete file from one replica after another.
 *
 * What was written survives a failed attempt or a crash and is not fetched
 * again. One thread at a time. */
#ifndef TIDEMARK_TSDB_REPAIR_PART_REBUILD_H
#define TIDEMARK_TSDB_REPAIR_PART_REBUILD_H

#include "tsdb/repair/replica_ranges.h"
#include "tsdb/tsdb_repair.h"

struct part_rebuild;

enum rebuild_progress {
    REBUILD_GOES_ON,     /* call part_rebuild_step() again */
    REBUILD_NEEDS_RANGE, /* first fetch the range that part_rebuild_ranges() wants */
    REBUILD_STUCK,       /* the replicas that responded cannot repair the part */
    REBUILD_DONE,        /* the file is in place, synced and read back */
};

struct part_rebuild_options {
    struct io *io;
    const char *dir;
    struct tsdb_file file;
    uint32_t replicas;       /* bit mask of the replicas that may be asked */
    const atomic_bool *stop; /* as in struct tsdb_install_options */
};

/* Starts a rebuild. It rereads the file from disk, and if the file is intact, the first step
 * completes the rebuild. */
MUST_CHECK enum err_code part_rebuild_open(const struct part_rebuild_options *o,
                                           struct part_rebuild **out, struct err *e);
void part_rebuild_close(struct part_rebuild *b); /* NULL is fine */

/* Does a few MiB of work. After an error the rebuild can only be closed. */
MUST_CHECK enum err_code part_rebuild_step(struct part_rebuild *b, enum rebuild_progress *out,
                                           struct err *e);
struct replica_ranges *part_rebuild_ranges(struct part_rebuild *b);
/* Returns the fetch statistics. Replicas whose complete file had the wrong hash count as
 * corrupt. */
struct replica_totals part_rebuild_totals(const struct part_rebuild *b);
/* The disk space that the new file still needs. */
uint64_t part_rebuild_size_left(const struct part_rebuild *b);
/* Frees the disk space of the unfinished file. The rebuild can then only be closed. */
MUST_CHECK enum err_code part_rebuild_discard(struct part_rebuild *b, struct err *e);

#endif
