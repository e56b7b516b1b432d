/* SPDX-License-Identifier: Apache-2.0 */
/* Scrubs a segment's metadata ("labels"), which recovery needs to identify lost records. These
 * are the segment header, the identifier pages (safety-rules.md A5) and the MARK records. A
 * corrupt label is rebuilt:
 *
 *   header        from the log's state in memory
 *   identifier    from the header of its record
 *   MARK          from its identifier and the header of an adjacent record
 *
 * A repair counts only after it is written, synced and read back (safety-rules.md A8). A label
 * whose source is corrupt too is tried again in each pass, because an entry repair may restore
 * the source.
 *
 * In the active segment, only the pages that are already written are checked. */
#ifndef TIDEMARK_WAL_WAL_LABELS_H
#define TIDEMARK_WAL_WAL_LABELS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct wal;

/* The position of a scrub pass. A zeroed struct starts at the beginning. */
struct wal_labels {
    uint64_t segment;
    uint32_t page;   /* the next identifier page; valid if in_segment */
    bool in_segment; /* the segment's header has been checked */
    bool over;       /* the pass is complete; clear this to start the next */
    uint64_t next;   /* expected offset of the next identifier's record */
    uint64_t before; /* offset of the preceding record; 0 if none or unknown */
    uint64_t found, repaired;
};

/* Checks the next header or identifier page, and sets *size to its bytes. ERR_IO leaves the log
 * BROKEN. */
MUST_CHECK enum err_code wal_labels_step(struct wal *w, size_t *size, struct err *e);

#endif
