/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the data that recovery has read durable (safety-rules.md A6). It may exist only in the
 * page cache, where a power failure would lose it.
 *
 * Only the last segment can have unsynced appends. Its records from the durable LSN on are
 * rewritten unchanged. The rest of the segment, including a torn tail, is zeroed. The
 * identifiers are rebuilt for the remaining records. One sync follows.
 *
 * An unknown end is not zeroed, and the log continues in a new segment. The loss must remain
 * detectable after the extent has moved on, but zeros would then look like a normal segment end.
 * A lost slot that reads as zeros is therefore overwritten with WAL_READER_POISON. */
#ifndef TIDEMARK_WAL_WAL_SETTLE_H
#define TIDEMARK_WAL_WAL_SETTLE_H

#include <stdbool.h>
#include <stdint.h>

#include "wal/wal_writer.h"

struct wal_settle {
    struct file *file; /* the last segment; borrowed */
    uint64_t segment;
    uint64_t from;              /* offset of the durable position; at or after the first record */
    uint64_t end;               /* offset of the end of the log */
    bool end_unknown;           /* zero nothing, because records may follow 'end' */
    bool end_lost;              /* records at or just before 'end' are lost, so mark that slot */
    const uint8_t *identifiers; /* the encoded identifiers of all slots; ignored if end_unknown */
    uint32_t identifier_count;
};

/* Rewrites and syncs the last segment. Also loads the writer's current identifier page. */
MUST_CHECK enum err_code wal_settle_segment(struct wal_writer *w, const struct wal_settle *s,
                                            struct err *e);
/* Rewrites all records of a segment unchanged, and syncs. This is for a segment whose in-place
 * repair may have been interrupted (safety-rules.md A8). */
MUST_CHECK enum err_code wal_settle_records(struct file *file, uint64_t segment_size,
                                            struct err *e);
/* Rebuilds and syncs a segment's header. */
MUST_CHECK enum err_code wal_settle_header(const struct wal_writer *w, struct file *file,
                                           uint64_t segment, uint32_t timeline, struct err *e);

#endif
