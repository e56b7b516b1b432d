/* SPDX-License-Identifier: Apache-2.0 */
/* Sections: the pieces of replicated state that cluster version 2 adds to the manifest.
 *
 *   encoded:  (section varint | body blob) ...       by rising section; no body is empty
 *
 * To add a piece of state:
 *
 * 1. Add a number to enum section, and a row with its encoder and decoder to sections.c.
 * 2. Call sections_update() whenever a command has changed the piece.
 *
 * Checkpoints, snapshots, salvage and the state hash then include it. A piece in its initial
 * state encodes to nothing, and its decoder is not called. Every piece is in its initial state at
 * cluster version 1.
 *
 * The apply lane calls the functions that take a struct tsdb. */
#ifndef TIDEMARK_TSDB_SECTIONS_H
#define TIDEMARK_TSDB_SECTIONS_H

#include "base/bytes.h"
#include "base/err.h"

struct tsdb;

enum section {
    /* The entry that last raised the cluster version, varint. The last one that changed the format
     * of parts follows, if that is another. */
    SECTION_UPGRADE = 1,
    SECTION_COMMIT_TIME, /* time_us varint; current only in a checkpoint, and not hashed */
    SECTION_ACCESS,      /* tsdb/access/access_state.h */
    SECTION_ARCHIVE,     /* archive_state.h; current only in a checkpoint, and not hashed */
    SECTION_SLOTS,       /* changes/slots.h; between checkpoints its end and marks may lag */
    SECTION_UNDO,        /* tsdb/vacuum/undo_list.h; current only in a checkpoint */
    SECTION_VACUUM,      /* tsdb/vacuum/vacuum_state.h; current only in a checkpoint */
    SECTION_COUNTERS,    /* tsdb/catalog/counters.h; current only in a checkpoint */
    SECTION_LEASES,      /* leases.h; cluster version 3 */
    /* tsdb/rollup/rollup_state.h; cluster version 3; current only in a checkpoint. */
    SECTION_ROLLUPS,
    SECTION_TIER,   /* tsdb/tier/tier_state.h; cluster version 3 */
    SECTION_LIMITS, /* tsdb/access/access_state.h; cluster version 4 */
    SECTION_BACKUP, /* last_backup.h; cluster version 4, and not hashed */
    SECTION_CLOCK,  /* clock_state.h; cluster version 5 */
    /* tsdb/series/ended_section.h; cluster version 5; current only in a checkpoint, and not hashed. */
    SECTION_ENDED,
    SECTION_END
};

/* Encodes all sections into db->sections and hashes them. */
void sections_update(struct tsdb *db);
/* Checks the framing of the sections. ERR_CORRUPT: it is malformed. ERR_UNSUPPORTED: a section is
 * unknown to this program. */
MUST_CHECK enum err_code sections_check(struct bytes encoded, struct err *e);
/* Returns the body of one section, which is empty if the section is absent. 'encoded' must have
 * passed sections_check(). */
struct bytes sections_find(struct bytes encoded, enum section section);
/* Gives each section to its decoder, after the rest of the manifest was loaded into 'db'. Returns
 * the errors of sections_check(). */
MUST_CHECK enum err_code sections_load(struct tsdb *db, struct bytes encoded, struct err *e);

#endif
