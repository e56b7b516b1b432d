/* SPDX-License-Identifier: Apache-2.0 */
/* Lists and validates the files of a log when it is opened.
 *
 *   DIR/000000010000000000000001        segments (wal_segment.h)
 *   DIR/000000010000000000000001.side   their side files (wal_side.h)
 *   DIR/spare-00000001                  files for later segments (wal_pool.h)
 *   DIR/lost/...                        copies of segments from which a recovery mode dropped
 *                                       records; never removed by the program
 *
 * A crash can leave segments outside the extent. Those below it remain from a truncation. Those
 * above it were created but not yet recorded in the extent. Both kinds are recycled. An intact
 * record above the extent means that the extent does not belong to this log, and opening fails. */
#ifndef TIDEMARK_WAL_WAL_DIRECTORY_H
#define TIDEMARK_WAL_WAL_DIRECTORY_H

#include "wal/wal_state.h"

struct wal_directory_entry {
    char name[WAL_SEGMENT_NAME_SIZE];
    uint32_t timeline;
    uint64_t number;
    bool header_good;
    bool side;      /* has a side file */
    bool only_side; /* the segment itself is missing */
};

struct wal_directory {
    struct wal_directory_entry *entries; /* sorted by segment number */
    size_t count;
    size_t capacity;
    unsigned headers_bad;      /* segments within the extent whose header is corrupt */
    uint64_t header_bad_first; /* the first of those segments, if headers_bad > 0 */
};

void wal_directory_deinit(struct wal_directory *d);
/* Creates or finds the log's files. Fills w->set, w->pool and the writer's extent and timeline.
 * ERR_INVALID, ERR_UNSUPPORTED and ERR_CORRUPT are as for wal_open(), and leave the log
 * unchanged. */
MUST_CHECK enum err_code wal_directory_find(struct wal_directory *d, struct wal *w,
                                            const struct wal_options *options, struct err *e);
/* Like wal_directory_find() for an existing log, but changes no file and leaves w->pool empty. A
 * missing directory counts as an empty one. */
MUST_CHECK enum err_code wal_directory_read(struct wal_directory *d, struct wal *w,
                                            const struct wal_options *options, struct err *e);
/* All entries of side files, in order of LSN. */
MUST_CHECK enum err_code wal_directory_load_sides(const struct wal_directory *d, struct wal *w,
                                                  struct wal_side_list *sides, struct err *e);
/* Makes the side files and the in-place repairs of their segments durable. Removes empty side
 * files. */
MUST_CHECK enum err_code wal_directory_settle_sides(struct wal *w, struct err *e);
/* Durably creates the segment's side file if it is missing. This must precede any in-place
 * write, because the side file tells the next open to sync that segment. */
MUST_CHECK enum err_code wal_directory_make_side(struct wal *w, uint64_t segment, struct err *e);
/* Rewrites the corrupt segment headers. */
MUST_CHECK enum err_code wal_directory_settle_headers(const struct wal_directory *d, struct wal *w,
                                                      struct err *e);
/* Durably copies the segments from 'first' on to lost/. Returns ERR_NO_SPACE without copying
 * unless the disk has space for the copies, one more segment and 'margin' bytes. */
MUST_CHECK enum err_code wal_directory_set_aside(struct wal *w, uint64_t first, uint64_t margin,
                                                 struct err *e);
/* Opens a segment's side file, creating it if 'create' is set. The caller closes it. */
MUST_CHECK enum err_code wal_directory_open_side(struct wal *w, uint64_t segment, bool create,
                                                 struct file **out, struct err *e);

#endif
