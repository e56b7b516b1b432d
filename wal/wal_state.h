/* SPDX-License-Identifier: Apache-2.0 */
/* The private state of an open log, shared by the files that implement wal.h. */
#ifndef TIDEMARK_WAL_WAL_STATE_H
#define TIDEMARK_WAL_WAL_STATE_H

#include "wal/wal.h"
#include "wal/wal_copies.h"
#include "wal/wal_holes.h"
#include "wal/wal_labels.h"
#include "wal/wal_pool.h"
#include "wal/wal_replay.h"
#include "wal/wal_set.h"
#include "wal/wal_table.h"
#include "wal/wal_writer.h"

struct wal {
    struct io *io;
    const struct log *log;
    char *dir; /* owned */
    enum wal_role role;
    enum wal_recovery_mode recovery_mode;
    struct wal_layout layout;

    unsigned segments_min; /* see wal_keep_segments() */
    struct wal_set set;
    struct wal_pool pool;
    struct wal_writer writer;
    struct wal_table table;
    struct wal_holes holes;
    struct wal_copies copies;
    struct wal_lost *lost; /* lost headers that a repair can rebuild, sorted by LSN */
    size_t lost_count;

    bool end_unknown;
    uint64_t segment_unknown; /* the first segment needed to detect the unknown end again */
    uint64_t index_durable;
    bool written; /* records were appended since the last MARK */

    struct wal_position_file *position; /* borrowed; NULL: none */
    uint64_t commit_known;              /* highest commit index given by a caller, in any process */
    uint64_t lsn_known_last;            /* LSN of the last slot that recovery could identify */

    struct wal_draft *drafts; /* reused from one append to the next */
    size_t drafts_capacity;
    struct buf scratch;
    struct wal_labels labels; /* the metadata scrub, which starts each scrub pass */
    uint64_t scrub_index;     /* the next entry to scrub; 0 at the start of a pass */
    uint64_t scrub_last;      /* the last entry of the current scrub pass */
    uint64_t side_segment;    /* segment of the side file written last, or 0 */
    uint64_t side_end;        /* append offset in that side file */

    uint64_t appends;
    uint64_t holes_found;
    uint64_t holes_filled;
    uint64_t holes_dropped;
};

void wal_check_invariants(const struct wal *w);
/* ERR_IO when the log is BROKEN. */
MUST_CHECK enum err_code wal_check_open(const struct wal *w, struct err *e);
/* Marks the log BROKEN. Keeps the message in 'e', but sets its code to ERR_IO and returns that. */
enum err_code wal_break(struct wal *w, struct err *e);
/* Ends the last segment and begins the next one. ERR_NO_SPACE: the log is as before. */
MUST_CHECK enum err_code wal_next_segment(struct wal *w, struct err *e);

/* Returns the 'before' field for a record at 'index' (wal_record.h). */
uint64_t wal_before(const struct wal *w, uint64_t index);
/* Builds the draft record for an entry. Borrows the payload. */
struct wal_draft wal_draft_of(const struct wal_entry *entry);
/* Builds the table entry for a record that was just written. */
struct wal_place wal_place_of(const struct wal_record *record);
/* Returns a scratch array of 'count' drafts, which the next call reuses. */
struct wal_draft *wal_drafts(struct wal *w, size_t count);
/* Updates the writer's last index and term after the table has changed. */
void wal_note_end(struct wal *w);
void wal_raise_commit(struct wal *w, uint64_t commit);

/* --- wal_tail.c --- */

/* Call when all entries are synced. Updates index_durable and the position record. ERR_IO leaves
 * the log BROKEN. */
MUST_CHECK enum err_code wal_note_synced(struct wal *w, struct err *e);
/* Returns the durable LSN that follows from 'lsn', that of the position record. */
uint64_t wal_tail_lsn_stated(const struct wal *w, uint64_t lsn);
/* After recovery. If the tail is lost and the position record names its last entry, appends a
 * MARK with that index and term. The caller then recovers the log again: the MARK turns the
 * unknown end into holes, which any node that holds that entry can fill. */
MUST_CHECK enum err_code wal_tail_mark_lost(struct wal *w, const struct wal_report *report,
                                            bool *marked, struct err *e);

#endif
