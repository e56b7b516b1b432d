/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated state of the archive: which entries form which file (proto/archive_file.h), and
 * which files are stored. It follows from the log alone, so every node would write the same files.
 *
 *   OPEN ── archive_file_size, a switch, a restore point or a new WAL level ──► PENDING
 *   PENDING ── ARCHIVE_STORED ──► (forgotten)
 *   PENDING ── archive_keep_size is exceeded, or ARCHIVE_LOST ──► (a gap)
 *
 * While archive_mode is on, every command entry joins the open file. Turning it off drops the open
 * and the pending files. A number is never used again, and the first dropped one gets a gap marker.
 *
 * A restored cluster starts with archive_mode off. From cluster version 3 on, it *holds* its first
 * entries in the open file if its origin was archived. They become its first file when the archive
 * is turned on, so a later restore can follow its timeline. It gives them up when the file reaches
 * its largest size, when archive_mode is set to off, or when the log may lose entries.
 *
 * Threads: the apply lane, except where a function says otherwise. */
#ifndef TIDEMARK_TSDB_ARCHIVE_STATE_H
#define TIDEMARK_TSDB_ARCHIVE_STATE_H

#include "proto/archive_event.h"
#include "proto/archive_file.h"
#include "tsdb/tsdb.h"

/* When this many files wait to be archived, the open file keeps growing instead of being
 * completed. */
enum { ARCHIVE_PENDING_MAX = 4096 };

struct archive_stats {
    uint64_t stored_count;
    uint64_t stored_number; /* number of the last stored file; 0: none */
    uint64_t stored_us;     /* when the last file was stored; all times here are commit times */
    uint64_t failed_count;
    uint64_t failed_number;
    uint64_t failed_us;
};

/* Gaps in the archive: entries that left the log before they were archived. */
struct archive_gaps {
    uint64_t count;
    uint64_t index_first; /* with index_last: the range of the most recent gap */
    uint64_t index_last;
    uint64_t time_us;
};

struct archive_status {
    bool on;
    /* Archiving is off, but the open file keeps all entries since the cluster was restored. */
    bool holds;
    uint32_t timeline;
    struct archive_origin origin;
    /* The files up to this number have format 1, without the cluster id in their names. */
    uint64_t plain_last;
    /* The file that receives new entries; number 0: archiving was never on. */
    struct archive_range open;
    bool open_has_changes; /* the open file has entries other than the cluster's own housekeeping */
    uint64_t stored_index; /* the last entry of the last stored file */
    uint64_t marker_number; /* file number of the gap marker that is still to be stored; 0: none */
    uint64_t marker_index;
    char failure[ARCHIVE_TEXT_SIZE]; /* why the last attempt failed; "": it did not */
    /* Id of the lost archive directory that caused 'failure' (proto/archive_event.h). */
    uint64_t lost_place_id;
    struct archive_stats stats;
    struct archive_gaps gaps;

    struct archive_range next; /* the oldest pending file; number 0: none */
    uint64_t pending_count;
    uint64_t held_size;  /* bytes of log that the pending files take */
    uint64_t held_index; /* the first entry that the logs must keep; 0: none */

    uint64_t cluster_id; /* not part of the state: the caller sets it, for archive_state_header() */
};

struct archive_state *archive_state_open(void);
void archive_state_close(struct archive_state *a); /* NULL is fine */

/* Returns a copy of the archive's status. Any thread may call it. */
struct archive_status archive_state_status(const struct tsdb *db);
/* Returns a header for this cluster's file 'number', sufficient to derive its name. Its range has
 * only the number set. */
struct archive_header archive_state_header(const struct archive_status *s, uint64_t number);

/* These validate an ARCHIVE command before it is proposed, and apply it. ERR_INVALID: it is
 * malformed. ERR_STATE: it sets a restore point at wal_level minimal. */
MUST_CHECK enum err_code archive_state_check(const struct settings *settings, struct bytes body,
                                             struct err *e);
MUST_CHECK enum err_code archive_state_apply(struct tsdb *db, struct bytes body, struct err *e);
/* Adds an entry to the open archive file. Call it for each entry, after its commands were applied
 * with these results. */
void archive_state_add_entry(struct tsdb *db, const struct archive_record *entry,
                             const struct tsdb_results *results);
/* Call this just before the cluster version rises to 'version', which may change the file
 * format. */
void archive_state_raise_version(struct tsdb *db, uint32_t version);
/* Handles ACCEPT_CLOCK: lowers the times in the statistics to the commit time. The open file ends
 * with this entry, so that a restore can see from the header that the commit time went
 * backwards. */
void archive_state_accept_clock(struct tsdb *db);
/* The index of the first entry that the restore of this cluster has applied; 0: none is recorded.
 * Any thread may call it. */
uint64_t archive_state_restore_index(const struct tsdb *db);
/* For a restore or a salvage, once archive_mode is off: forgets the old cluster's archive. If the
 * origin is continuous, the entries from 'index_first' on are held. */
void archive_state_begin_timeline(struct tsdb *db, const struct archive_timeline *timeline,
                                  uint64_t index_first);

/* These encode and decode the archive's section of the manifest (sections.h). */
void archive_state_encode(const struct tsdb *db, struct buf *out);
void archive_state_decode(struct tsdb *db, struct cursor *in);

#endif
