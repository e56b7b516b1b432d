/* SPDX-License-Identifier: Apache-2.0 */
/* Labels: what a segment holds beside entries, and what an open needs to tell what was
 * lost: its header, its pages of identifiers (safety-rules.md A5) and its MARKs. The scrubber
 * reads them from the disk, one piece after the other, and writes anew what is damaged:
 *
 *   header        all of it is known
 *   identifier    from the header of its record
 *   MARK          from its identifier, and the header of a record next to it
 *
 * Written, synced, read back, then counted (safety-rules.md A8). What can't be made again, since
 * both are damaged, is counted as found in each round: the entry scrub may bring one back.
 *
 * Of the segment that is written to, only pages are read that are on the disk. */
#ifndef TIDEMARK_WAL_WAL_LABELS_H
#define TIDEMARK_WAL_WAL_LABELS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct wal;

/* How far a round is; zeros: at the beginning. */
struct wal_labels {
    uint64_t segment;
    uint32_t page;   /* the next one; valid once the header is read */
    bool in_segment; /* the header is read */
    bool over;       /* the round; cleared to begin the next */
    uint64_t next;   /* offset of the record that the page's first identifier names */
    uint64_t before; /* offset of the record before that; 0: none, or not known */
    uint64_t found, repaired;
};

/* Reads the next piece, of *size bytes. ERR_IO: BROKEN. */
MUST_CHECK enum err_code wal_labels_step(struct wal *w, size_t *size, struct err *e);

#endif
