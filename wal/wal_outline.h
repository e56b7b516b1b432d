/* SPDX-License-Identifier: Apache-2.0 */
/* Identifies the log in a directory and lists its segment files, without writing or locking.
 *
 * A gap in the segment numbers shows a missing file. Only an extent can show that the first or
 * last files are missing.
 *
 * Call wal_outline_close() even after wal_outline_open() has failed. */
#ifndef TIDEMARK_WAL_WAL_OUTLINE_H
#define TIDEMARK_WAL_WAL_OUTLINE_H

#include "wal/wal.h"
#include "wal/wal_segment.h"
#include "wal/wal_set.h"
#include "wal/wal_side.h"

struct wal_outline {
    struct io *io;   /* borrowed */
    const char *dir; /* borrowed */
    struct io_name *names;
    size_t name_count;
    enum wal_role role;
    struct wal_layout layout; /* log_key 0: not identified */
    struct wal_set set;
    unsigned headers_bad;
};

/* Pass a zeroed 'extent' if it is unknown. Files outside the extent are ignored as crash
 * leftovers.
 *
 * Returns ERR_NOT_FOUND if there is no segment, and ERR_UNSUPPORTED for a newer format. Returns
 * ERR_CORRUPT if no segment header is intact, the segment numbers are inconsistent, or there are
 * records after the extent. */
MUST_CHECK enum err_code wal_outline_open(struct wal_outline *o, struct io *io, const char *dir,
                                          const struct wal_extent *extent, struct err *e);
void wal_outline_close(struct wal_outline *o);
/* Checks that an existing segment's header is intact and has the segment's number. */
MUST_CHECK enum err_code wal_outline_header(struct wal_outline *o, uint64_t segment, bool *good,
                                            struct err *e);
/* The side file of a segment, to be read. The caller closes it. */
MUST_CHECK enum err_code wal_outline_open_side(const struct wal_outline *o, uint64_t segment,
                                               struct file **out, struct err *e);
/* All entries of side files, in order of LSN. */
MUST_CHECK enum err_code wal_outline_load_sides(const struct wal_outline *o,
                                                struct wal_side_list *sides, struct err *e);

#endif
