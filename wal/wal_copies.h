/* SPDX-License-Identifier: Apache-2.0 */
/* The records that a Raft log has at the indexes of its holes (safety-rules.md C8).
 *
 * A lost record may have superseded earlier ones, so the replay turns those into holes even if they
 * are intact. Their bytes remain useful, because an index and a term denote the same entry in every
 * log. Such a "copy" says nothing about what this log holds. A repair must learn that elsewhere.
 *
 * Opening a log collects the copies, if it has lost a record. They belong to the log's thread. */
#ifndef TIDEMARK_WAL_WAL_COPIES_H
#define TIDEMARK_WAL_WAL_COPIES_H

#include "wal/wal.h"
#include "wal/wal_side.h"

struct wal_copy {
    uint64_t index;
    uint64_t term;
    uint64_t before; /* the term of entry index - 1 in any log with this entry; 0: not known */
    uint64_t lsn;    /* with 'side', its offset refers to the segment's side file */
    uint32_t size;   /* of the payload */
    bool side;
    bool intact; /* false: only the header is */
};

/* Sorted by index. An index may occur several times. */
struct wal_copies {
    struct wal_copy *items;
    size_t count;
    size_t capacity;
};

/* Returns the term of the entry that precedes (index, term), or 0 if no copy states it. */
uint64_t wal_copies_before(const struct wal_copies *c, uint64_t index, uint64_t term);
/* Returns an intact copy of that entry, or NULL. */
struct wal_copy *wal_copies_find(const struct wal_copies *c, uint64_t index, uint64_t term);

/* The log's copies, borrowed until the next call that changes the log. */
const struct wal_copies *wal_copies(const struct wal *w);
/* Reads and verifies a copy. The payload points into 'storage'. Returns false if none is intact any
 * more, and wal_copies() then shows that. */
bool wal_copies_read(struct wal *w, uint64_t index, uint64_t term, struct buf *storage,
                     struct wal_entry *entry);

/* For the recovery, once the holes are known. Scans the segments a second time. */
MUST_CHECK enum err_code wal_copies_collect(struct wal *w, const struct wal_side_list *sides,
                                            struct err *e);

#endif
