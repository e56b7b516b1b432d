/* SPDX-License-Identifier: Apache-2.0 */
/* The scrubber's progress, so that a restart neither repeats nor postpones a round.
 *
 *   file "scrub":  began_ms u64 | index_verified u64 | index_from u64 | vgroup u8 | has_ended u8 |
 *                  crc32c u32                                                  little-endian
 *
 * Without an intact file a new round begins. So the file is never synced, and no failure is
 * reported. Older releases ignore it. */
#ifndef TIDEMARK_NODE_DISK_SCRUB_PROGRESS_H
#define TIDEMARK_NODE_DISK_SCRUB_PROGRESS_H

#include "io/io.h"
#include "tsdb/tsdb_repair.h"

struct scrub_progress {
    uint64_t began_ms; /* wall time at which the last round over all parts began */
    bool has_ended;    /* the round that began at began_ms is complete */
    struct tsdb_scrub_position position;
    /* The parts of the checkpoint at this index have been scrubbed at least once. */
    uint64_t index_verified;
};

/* False: there is no intact file, and 'out' is unchanged. */
bool scrub_progress_read(struct io *io, const char *dir, struct scrub_progress *out);
void scrub_progress_write(struct io *io, const char *dir, const struct scrub_progress *p);

#endif
