/* SPDX-License-Identifier: Apache-2.0 */
/* What an open log is made of; shared by the sources that implement wal.h. */
#ifndef TIDEMARK_WAL_WAL_STATE_H
#define TIDEMARK_WAL_WAL_STATE_H

#include "wal/wal.h"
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

    unsigned segments_min; /* cut files become spare ones below this */
    struct wal_set set;
    struct wal_pool pool;
    struct wal_writer writer;
    struct wal_table table;
    struct wal_holes holes;
    struct wal_lost *lost; /* headers that can be written again, in order of LSN */
    size_t lost_count;

    bool end_unknown;
    uint64_t segment_unknown; /* from there on the log shows that its end is unknown */
    uint64_t index_durable;
    bool written; /* since the last MARK */

    struct wal_position_file *position; /* borrowed; NULL: none */
    uint64_t commit_known;              /* highest commit index given by a caller, in any process */
    uint64_t lsn_known_last;            /* of the last slot that open could identify */

    struct wal_draft *drafts; /* reused from one append to the next */
    size_t drafts_capacity;
    struct buf scratch;
    struct wal_labels labels; /* a round of the scrubber begins with them */
    uint64_t scrub_index;     /* where the next scrub of entries begins; 0: a new round */
    uint64_t scrub_last;      /* where the round ends */
    uint64_t side_segment;    /* whose side file a repair last added to; 0: none */
    uint64_t side_end;        /* where the next entry of it goes */

    uint64_t appends;
    uint64_t holes_found;
    uint64_t holes_filled;
    uint64_t holes_dropped;
};

void wal_check_invariants(const struct wal *w);
/* ERR_IO when the log is BROKEN. */
MUST_CHECK enum err_code wal_check_open(const struct wal *w, struct err *e);
/* Something failed after which nothing can be promised: BROKEN from now on.
 * Returns ERR_IO, whatever failed, and keeps the story. */
enum err_code wal_break(struct wal *w, struct err *e);
/* Ends the last segment and begins the next one. ERR_NO_SPACE: the log is as before. */
MUST_CHECK enum err_code wal_next_segment(struct wal *w, struct err *e);

/* What a record at 'index' states about the entry before it (wal_record.h). */
uint64_t wal_before(const struct wal *w, uint64_t index);
/* A draft of an entry, with its place in 'drafts'. Borrows the payload. */
struct wal_draft wal_draft_of(const struct wal_entry *entry);
/* The place of a record that was just written. */
struct wal_place wal_place_of(const struct wal_record *record);
/* Room for 'count' drafts, reused from call to call. */
struct wal_draft *wal_drafts(struct wal *w, size_t count);
/* The table changed: tells the writer what the log holds now. */
void wal_note_end(struct wal *w);
void wal_raise_commit(struct wal *w, uint64_t commit);

/* --- wal_tail.c --- */

/* Everything in the table is synced: states that in the position record. ERR_IO: BROKEN. */
MUST_CHECK enum err_code wal_note_synced(struct wal *w, struct err *e);
/* The durable position that the position record states; 0: none. */
uint64_t wal_tail_lsn_stated(const struct wal *w);
/* After recovery. If the tail is lost and the position record names its last entry, appends a
 * MARK with that index and term. The caller then recovers the log again: the MARK turns the
 * unknown end into holes, which any node that holds that entry can fill. */
MUST_CHECK enum err_code wal_tail_mark_lost(struct wal *w, const struct wal_report *report,
                                            bool *marked, struct err *e);

#endif
