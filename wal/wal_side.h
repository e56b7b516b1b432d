/* SPDX-License-Identifier: Apache-2.0 */
/* A segment's side file, "SEGMENT.side", holds repaired entries that cannot be written in place
 * (safety-rules.md A8). It is read and removed together with its segment.
 *
 *   file:  record | record | ...     as in wal_record.h, with the flag SIDE and these fields:
 *            sequence  offset of the record in this file
 *            frame     LSN of the lost record
 *            lsn       the log's end at the time of the repair; all before it was durable
 *
 * Replay applies an entry at its 'lsn'. It fills the hole at its index and supersedes nothing.
 * Later records supersede it as usual. If a side record is corrupt, the hole reappears.
 *
 * Even an empty side file shows that the segment may have unsynced in-place repairs, so recovery
 * rewrites the segment's records. */
#ifndef TIDEMARK_WAL_WAL_SIDE_H
#define TIDEMARK_WAL_WAL_SIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "io/io.h"
#include "wal/wal_record.h"
#include "wal/wal_segment.h"

struct wal_side_entry {
    struct wal_record record;
    uint64_t segment; /* the segment whose side file holds the entry */
};

struct wal_side_list {
    struct wal_side_entry *items;
    size_t count;
    size_t capacity;
};

void wal_side_list_deinit(struct wal_side_list *list);
void wal_side_list_sort(struct wal_side_list *list); /* by lsn, then index */

/* Appends ".side" to a segment's path. */
MUST_CHECK enum err_code wal_side_path(const char *segment_path, char dst[IO_PATH_MAX],
                                       struct err *e);
/* Appends all intact records to 'list'; *end = where the next one goes. */
MUST_CHECK enum err_code wal_side_load(struct file *file, uint64_t segment, uint32_t log_key,
                                       struct wal_side_list *list, uint64_t *end, struct err *e);
/* Rewrites the readable data and syncs, because it may be only in the page cache
 * (safety-rules.md A6). */
MUST_CHECK enum err_code wal_side_settle(struct file *file, struct err *e);
/* Writes a record without syncing. Sets its SIDE flag, sequence, sizes and CRC. */
MUST_CHECK enum err_code wal_side_write(struct file *file, uint64_t offset,
                                        struct wal_record *record, struct bytes payload,
                                        struct err *e);
/* Verifies a synced record by reading it from the disk, bypassing the page cache. */
bool wal_side_reads_back(struct file *file, const struct wal_record *record);

#endif
