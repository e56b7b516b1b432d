/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies a slot, which is a position in a segment where a record is, was or would be written
 * (safety-rules.md A4).
 *
 *   WHOLE    an intact record, regardless of its identifier
 *   DAMAGED  a corrupt record that its header or identifier still identifies
 *   UNKNOWN  a corrupt record that nothing identifies
 *   TORN     an incomplete, unsynced write. It and all later records were never
 *            acknowledged, and are dropped
 *   END      nothing was written from here on in this segment
 *
 * A decision table maps each combination of eight facts to exactly one verdict. */
#ifndef TIDEMARK_WAL_WAL_SLOT_H
#define TIDEMARK_WAL_WAL_SLOT_H

#include <stdbool.h>
#include <stddef.h>

enum wal_verdict { WAL_WHOLE, WAL_DAMAGED, WAL_UNKNOWN, WAL_TORN, WAL_END };

struct wal_facts {
    bool header_good;  /* the header's CRC, LSN and log key are all correct */
    bool in_file;      /* the slot's bytes are inside the file */
    bool payload_good; /* meaningful only with header_good and in_file */
    bool in_doubt;     /* the slot is at or after the durable LSN */
    bool zero_sector;  /* the slot's bytes within one sector are all zero. The slot is the
                          whole record, or the bytes of the header where that is bad */
    bool rest_zero;    /* the file is complete and zero from here to its end */
    bool followed;     /* a later segment has been begun */
    bool identified;   /* an identifier names the record that starts here */
};

enum { WAL_FACTS_COUNT = 8 };

enum wal_verdict wal_slot_judge(const struct wal_facts *facts);
/* For tests: counts the table rows that match, which must be exactly one. */
size_t wal_slot_rows_matching(const struct wal_facts *facts);
const char *wal_verdict_name(enum wal_verdict verdict);

#endif
