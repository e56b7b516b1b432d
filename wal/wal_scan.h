/* SPDX-License-Identifier: Apache-2.0 */
/* Iterates over the slots of one segment and classifies each (wal_slot.h). It writes nothing.
 *
 * After a corrupt header, the record's identifier gives the position of the next slot. Without
 * an identifier, the scan resumes at the next valid header whose LSN matches its position, or at
 * the next record that has an identifier. The skipped bytes are one UNKNOWN slot, however many
 * records they held.
 *
 * A missing or unreadable file is one UNKNOWN slot. */
#ifndef TIDEMARK_WAL_WAL_SCAN_H
#define TIDEMARK_WAL_WAL_SCAN_H

#include <stdbool.h>
#include <stdint.h>

#include "wal/wal_reader.h"
#include "wal/wal_segment.h"
#include "wal/wal_slot.h"

/* One slot as found. */
struct wal_found {
    enum wal_verdict verdict; /* WAL_WHOLE, WAL_DAMAGED or WAL_UNKNOWN */
    uint64_t lsn;
    /* Valid unless the slot is UNKNOWN. An identifier supplies only type, index, term, size,
     * payload_crc and lsn. 'sequence' is then 0, and 'frame' is UINT64_MAX for a record in any
     * frame. */
    struct wal_record record;
    bool by_header; /* 'record' comes from the record's own header */
    /* If this is the segment's first record and its header is lost, its sequence number from the
     * segment header. Otherwise 0. */
    uint64_t sequence_first;
};

struct wal_scan {
    struct wal_layout layout;
    uint64_t segment;
    bool followed;             /* a later segment was begun */
    uint64_t lsn_durable;      /* the highest durable LSN recorded anywhere */
    uint64_t offset;           /* where to start; 0 for the first slot */
    struct wal_reader *reader; /* started on the segment's file */
    /* Called for each slot in order of LSN. */
    void (*visit)(void *context, const struct wal_found *found);
    void *context;
};

struct wal_scan_end {
    bool torn;             /* there is a torn write at 'offset' */
    bool unknown;          /* the segment ends in an unknown slot: nothing can follow in it */
    bool newer;            /* there is an intact record of a newer format at 'offset' */
    uint64_t offset;       /* where the next record would go */
    uint64_t torn_records; /* headers found in the torn part, at least 1 if torn */
    uint64_t torn_bytes;
};

void wal_scan_segment(const struct wal_scan *scan, struct wal_scan_end *end);

/* Raises *lsn_durable and *commit to the highest values in the segment's record headers and
 * identifier pages (safety-rules.md A3). */
void wal_scan_statements(const struct wal_scan *scan, uint64_t *lsn_durable, uint64_t *commit);

/* Whether the identifier pages are intact, given that a scan has identified 'records' records.
 * The last segment's pages may be unwritten. */
bool wal_scan_identifiers_good(const struct wal_scan *scan, uint64_t records);

/* Whether the segment has any intact record of this log at its proper position. */
bool wal_scan_has_records(const struct wal_scan *scan);
/* Like wal_scan_has_records(), for the file at 'path'. */
MUST_CHECK enum err_code wal_scan_file_has_records(struct io *io, const char *path,
                                                   const struct wal_layout *layout,
                                                   uint64_t segment, bool *found, struct err *e);

#endif
