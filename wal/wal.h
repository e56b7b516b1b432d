/* SPDX-License-Identifier: Apache-2.0 */
/* An append-only log on disk. After a crash or corruption it reports which entries are intact,
 * which are lost, and which are unknown.
 *
 * The Raft log and the local WAL both use this interface. A log consists of segments
 * (wal_segment.h) with records (wal_record.h) and their identifiers (wal_identifier.h).
 * wal_slot.h classifies what recovery finds. In names, "whole" means intact, and "cut" means
 * prefix truncation.
 *
 *   wal_open ──► OPEN ── append, sync, cut, repair ... ──► wal_close
 *                  └── a write or sync failed ─► BROKEN ── wal_close
 *
 * BROKEN is final. Every further call except reads and close returns ERR_IO.
 *
 * In a Raft log, appending index i supersedes all earlier entries with an index >= i. Their
 * records stay in place, and the later record wins. In a local WAL, indexes only rise and may
 * have gaps.
 *
 * A log belongs to one thread, the log lane. It starts no threads. */
#ifndef TIDEMARK_WAL_WAL_H
#define TIDEMARK_WAL_WAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/log.h"
#include "io/io.h"

struct wal;
struct wal_position_file;
struct wal_report;

enum wal_role { WAL_RAFT = 1, WAL_LOCAL = 2 };

/* The type of an entry. The log does not interpret payloads. */
enum wal_type {
    WAL_COMMAND = 1,  /* Raft: commands for the state machine. Local: data */
    WAL_BARRIER = 2,  /* Raft: empty entry of a new leader */
    WAL_CHANGE = 3,   /* Raft: membership */
    WAL_METADATA = 4, /* Local: a change of the catalog or of settings */
};

struct wal_entry {
    uint64_t index;
    uint64_t term;
    enum wal_type type;
    uint64_t vgroups;     /* a bit per VGroup touched; 0 = unknown or none */
    struct bytes payload; /* at most wal_payload_max() bytes */
};

/* The range of segments that a log must have. It is stored in the hard state (Raft log) or the
 * control file (local WAL), so that a missing segment is detected (safety-rules.md A7). */
struct wal_extent {
    uint64_t segment_first;
    uint64_t segment_last;
    uint64_t index_last;    /* at the last segment change */
    uint64_t term_last;     /* at the last segment change */
    uint64_t sequence_last; /* record sequence number at the last segment change */
    uint64_t lsn_durable;   /* updated at open, segment change, truncation and clean close */
    uint64_t index_cut;     /* entries up to here are truncated; 0 if none */
    uint64_t term_cut;      /* term of the entry at index_cut */
};

/* An encoded extent has 64 bytes. */
void wal_extent_encode(const struct wal_extent *x, struct buf *out);
void wal_extent_decode(struct cursor *in, struct wal_extent *out);

enum wal_recovery_mode {
    WAL_TOLERATE_CORRUPTED_TAIL_RECORDS = 0,
    WAL_ABSOLUTE_CONSISTENCY = 1,
    WAL_POINT_IN_TIME_RECOVERY = 2,
    WAL_SKIP_ANY_CORRUPTED_RECORDS = 3,
};

/* How records are made durable, named as in PostgreSQL. The OPEN_ methods sync with each write,
 * which leaves nothing for wal_sync(). They suit a log that syncs every append. */
enum wal_sync_method {
    WAL_FDATASYNC = 0, /* default */
    WAL_FSYNC = 1,
    WAL_OPEN_DATASYNC = 2,
    WAL_OPEN_SYNC = 3,
};

struct wal_options {
    struct io *io;
    const struct log *log; /* may be NULL */
    const char *dir;       /* used only by this log; created if missing */
    enum wal_role role;
    uint64_t cluster_id;
    uint64_t directory_id;
    uint32_t timeline;     /* for new segments; raised to that of existing segments */
    uint64_t segment_size; /* a power of two, 64 KiB .. 1 GiB; must match existing segments */
    enum wal_recovery_mode recovery_mode; /* local WAL only; a Raft log keeps all intact records */
    /* This local WAL only duplicates another log. It opens after a loss even if the disk is
     * full. */
    bool copy;
    /* Local role. Whatever the mode, the log does not open if it lacks a record that it had synced,
     * or a segment (safety-rules.md A14). */
    bool keeps_synced;
    bool fresh;               /* the directory has never held a log: 'extent' is ignored */
    struct wal_extent extent; /* the last one that extent_changed() made durable */
    /* Local role. A loss of entries up to here is ERR_CORRUPT in every mode, so that the caller can
     * open the log again with its cut there. 0: none. */
    uint64_t index_covered;
    /* The position record, borrowed until the log is closed. If NULL, a lost tail may go
     * undetected. */
    struct wal_position_file *position;
    unsigned segments_min; /* see wal_keep_segments() */
    enum wal_sync_method sync_method;
    size_t buffer_size; /* limit for batching records into one write; 0 for no limit */

    /* A watchdog monitors the disk (io_watched()). The log then limits its unsynced bytes, so
     * that no single sync takes long enough to look like a hang. */
    bool watched;

    /* Must store the new extent durably before it returns (safety-rules.md A3, A7). Called on
     * the log's thread at open, segment change, truncation and close. */
    enum err_code (*extent_changed)(void *context, const struct wal_extent *extent, struct err *e);
    /* Reports the progress of wal_open() on the log's thread, before it reads the segment at
     * 'lsn'. The byte counts advance by whole segments. May be NULL. */
    void (*progress)(void *context, uint64_t lsn, uint64_t bytes_done, uint64_t bytes_left);
    /* Called by wal_open() when the recovery mode has accepted a loss, before the log is changed.
     * The report has only the fields on that loss. An error fails the open. May be NULL. */
    enum err_code (*loss_accepted)(void *context, const struct wal_report *report, struct err *e);
    void *context;
};

/* A hole is an entry that the log once held but can no longer read. If its 'lsn' is 0, at most
 * its term is known. */
struct wal_hole {
    uint64_t index;
    uint64_t term;      /* 0: not known */
    bool unknown;       /* the entry's term, type, size and checksum are lost too */
    enum wal_type type; /* 0: not known */
    uint64_t lsn;       /* position of the record; 0 if unknown */
    uint32_t size;      /* payload size; valid if 'type' is known */
    uint32_t crc;       /* payload checksum; valid if 'type' is known */
};

/* What wal_open() found and did. Positions are LSNs; see wal_lsn_text(). */
struct wal_report {
    uint64_t lsn_first;
    uint64_t lsn_end;     /* where the next record goes */
    uint64_t lsn_durable; /* the highest durable LSN recorded anywhere */
    uint64_t records_whole;
    uint64_t records_torn; /* dropped: never acknowledged */
    uint64_t bytes_torn;
    uint64_t records_damaged; /* corrupt, with known index and term */
    uint64_t records_unknown; /* corrupt, with unknown index and term */
    uint64_t records_dropped; /* intact but dropped by the recovery mode; copied to lost/ */
    uint64_t index_dropped_first, index_dropped_last; /* 0: none */
    unsigned segments_missing; /* includes short segments and those with a bad header */
    unsigned segments;
    uint64_t segment_first; /* number of the first segment */
    bool stopped_at_damage; /* point-in-time: the log ends before a hole */
    bool loss_found;        /* local WAL: the recovery mode has handled a loss */
    uint64_t lsn_lost;      /* position of the first loss */
    uint64_t index_kept;    /* the last entry before that loss */
    /* Local WAL: entries up to here may follow a loss from this or an earlier open. 0 if none
     * does. */
    uint64_t index_gaps;
    uint64_t commit_stated; /* the highest commit index in any intact header */
};

/* --- opening and closing --- */

/* Opens or creates a log. Classifies every slot, rewrites and syncs all data that is not
 * provably durable (safety-rules.md A6), and zeroes a torn tail. Opening again gives the same
 * result.
 *
 *   ERR_CORRUPT      local WAL: the recovery mode refuses; the message has segment and offset
 *   ERR_UNSUPPORTED  a newer format
 *   ERR_INVALID      a segment of another log, cluster or node, or another segment size */
MUST_CHECK enum err_code wal_open(const struct wal_options *options, struct wal **out,
                                  struct wal_report *report, struct err *e);
/* What wal_open() would leave of a log. */
struct wal_checked {
    uint64_t index_last;
    bool loss_found; /* as in struct wal_report */
};

/* Fails as wal_open() would refuse an existing log, but writes nothing. It takes 'lsn_synced' from
 * the position record in place of options->position. */
MUST_CHECK enum err_code wal_check(const struct wal_options *options, uint64_t lsn_synced,
                                   struct wal_checked *out, struct err *e);
/* Closes the log cleanly. Syncs it with its identifiers and a MARK, and stores the durable LSN
 * in the extent. The log is freed even after ERR_IO. */
MUST_CHECK enum err_code wal_close(struct wal *w, struct err *e);
/* Frees the log without writing anything, as in a crash. Accepts NULL. */
void wal_abandon(struct wal *w);

/* --- contents --- */

/* The range of indexes in the log, including holes. A Raft log has no gaps in this range. In an
 * empty log, last = first - 1. */
uint64_t wal_index_first(const struct wal *w);
uint64_t wal_index_last(const struct wal *w);
/* These return false if the index is not in the log or is an unknown hole. wal_term_at() also
 * knows the term of the last truncated entry. */
bool wal_term_at(const struct wal *w, uint64_t index, uint64_t *term);
bool wal_type_at(const struct wal *w, uint64_t index, enum wal_type *type);
/* Returns an entry's position, or 0 if the entry is absent, in a side file or at an unknown
 * position. */
uint64_t wal_lsn_at(const struct wal *w, uint64_t index);
/* Holes in order of index. Borrowed until the next call that changes the log. */
const struct wal_hole *wal_holes(const struct wal *w, size_t *count);
const struct wal_hole *wal_hole_at(const struct wal *w, uint64_t index); /* NULL: none */
/* Whether the log ends in an unknown record, so that entries after the last index may be lost. */
bool wal_end_unknown(const struct wal *w);
uint64_t wal_lsn_end(const struct wal *w);
uint64_t wal_lsn_durable(const struct wal *w);
uint64_t wal_index_durable(const struct wal *w); /* highest index whose record is synced */
struct wal_extent wal_extent(const struct wal *w);
uint32_t wal_payload_max(const struct wal *w);

/* Reads up to count_max entries from 'index' on, with about size_max payload bytes but at least
 * one entry. Stops at the end of a file and before a hole. Payloads point into 'storage'.
 *
 * *count is 0 if 'index' is absent or a hole. A local WAL starts at its first entry at or above
 * 'index'. A checksum failure turns the entry into a hole and returns ERR_CORRUPT. */
MUST_CHECK enum err_code wal_read(struct wal *w, uint64_t index, size_t count_max, size_t size_max,
                                  struct buf *storage, struct wal_entry *entries, size_t *count,
                                  struct err *e);

/* --- writing. Nothing is durable before wal_sync(). --- */

/* Appends entries with rising indexes above the truncated prefix. In a Raft log they must be
 * consecutive and start at last + 1 or lower. 'commit' is the current commit index. On return
 * the entries survive a process kill, but not yet a power failure.
 *
 * ERR_NO_SPACE leaves the log unchanged. ERR_IO leaves it BROKEN. */
MUST_CHECK enum err_code wal_append(struct wal *w, const struct wal_entry *entries, size_t count,
                                    uint64_t commit, struct err *e);
/* Appends a DROP record, which discards all entries from 'index' on. */
MUST_CHECK enum err_code wal_drop(struct wal *w, uint64_t index, uint64_t commit, struct err *e);
MUST_CHECK enum err_code wal_sync(struct wal *w, struct err *e);
/* Syncs the earlier writes, then changes the sync method. */
MUST_CHECK enum err_code wal_set_sync_method(struct wal *w, enum wal_sync_method method,
                                             struct err *e);
void wal_set_buffer_size(struct wal *w, size_t size);
/* Writes and syncs the pending identifiers and a MARK record with the durable LSN. Call it after
 * 50 ms without writes. Does nothing if there were no writes since the last MARK. */
MUST_CHECK enum err_code wal_mark(struct wal *w, uint64_t commit, struct err *e);

/* --- truncation and segments --- */

/* Truncates the log up to and including 'index', whose term is 'term'. Holes in that range
 * disappear. Segments without later entries are recycled or removed.
 *
 * A log that ends before 'index' restarts in a new segment. A local WAL does so only if at least
 * 3/8 of its last segment is used. ERR_NO_SPACE means that the restart is still pending, because
 * the disk is full or a local WAL has no segment prepared. */
MUST_CHECK enum err_code wal_cut(struct wal *w, uint64_t index, uint64_t term, struct err *e);
/* Sets how many files later truncations keep, including spares. Freed segments become spares up
 * to that number, and the rest are removed. One spare is always kept. */
void wal_keep_segments(struct wal *w, unsigned segments);
/* Switches to a new segment if at least 3/8 of the current one is used and the next one is
 * prepared. Call it after an entry at which the log will be truncated, so that its segment can
 * be freed too. */
MUST_CHECK enum err_code wal_rotate(struct wal *w, struct err *e);
/* Switches to a new segment, unless the current one is empty. All records then lie before
 * segment wal_extent().segment_last. ERR_NO_SPACE leaves the log unchanged. */
MUST_CHECK enum err_code wal_end_segment(struct wal *w, struct err *e);
/* Deletes the fully truncated segments, and the spare files that are not zeroed. */
MUST_CHECK enum err_code wal_purge(struct wal *w, struct err *e);
/* Empties the log after a snapshot at (index, term) has replaced it. The next entry is index +
 * 1. */
MUST_CHECK enum err_code wal_reset(struct wal *w, uint64_t index, uint64_t term, struct err *e);
/* Like wal_reset(), but on a full disk it first frees the segments below 'index'. So the snapshot
 * must be durable, and ERR_NO_SPACE may leave the log truncated. */
MUST_CHECK enum err_code wal_supersede(struct wal *w, uint64_t index, uint64_t term, struct err *e);

/* Zeroes up to size_max bytes of future segment files. Call it between batches until *done is
 * set.
 *
 * One file is kept ready, so that no append waits for zeroing (safety-rules.md A2). With
 * 'ahead', a second is prepared once the current segment is half full, so that one always
 * remains (H1). Clear 'ahead' when disk space is short, and only one file is kept. After
 * ERR_NO_SPACE, the prepared files remain. */
MUST_CHECK enum err_code wal_prepare(struct wal *w, bool ahead, uint64_t size_max, bool *done,
                                     struct err *e);

/* Returns the bytes that can certainly be appended without new disk space, in the last segment
 * and the prepared files. Measure records with wal_record_room(). If 'unit' is not NULL, it
 * receives the capacity that one more file would add. */
uint64_t wal_room(const struct wal *w, uint64_t *unit);
uint64_t wal_record_room(size_t payload_size);

/* --- repair (safety-rules.md A8, C1, C3) --- */

/* Raft log only. Fills holes with 'entries', whose indexes must rise. An entry is written in
 * place if its index, term, size and CRC match the lost record, and otherwise to the segment's
 * side file. Each file is synced once, and the entries are read back.
 *
 * Returns ERR_STATE and changes nothing if an index is not a hole. After ERR_NO_SPACE some holes
 * may remain. */
MUST_CHECK enum err_code wal_repair(struct wal *w, const struct wal_entry *entries, size_t count,
                                    struct err *e);
/* Raft log only. Atomically replaces everything from entries[0].index on, including holes and an
 * unknown end, and syncs. The entries are written in a frame, which counts only with its END
 * record. */
MUST_CHECK enum err_code wal_replace(struct wal *w, const struct wal_entry *entries, size_t count,
                                     uint64_t commit, struct err *e);
/* Verifies up to size_max synced bytes on disk, continuing from the previous call. A corrupt
 * entry becomes a hole. A corrupt segment header, identifier or MARK is rewritten.
 *
 * A pass ends at the entry that was last when it began, and the next call starts over. *scanned
 * is the number of bytes read, and is below size_max at the end of a pass. */
MUST_CHECK enum err_code wal_scrub(struct wal *w, size_t size_max, size_t *scanned, unsigned *found,
                                   struct err *e);

/* The values of ts.wal.recovery_mode, indexed by enum wal_recovery_mode and ended by NULL. */
extern const char *const wal_recovery_mode_names[];

/* "X/XXXXXXXX", as PostgreSQL prints positions. */
enum { WAL_LSN_TEXT_SIZE = 24 };
const char *wal_lsn_text(uint64_t lsn, char dst[WAL_LSN_TEXT_SIZE]);

/* --- counters, for status and metrics --- */

/* A latency histogram. buckets[i] counts the calls that took from 2^(i-1) to below 2^i
 * microseconds. The last bucket also counts all slower calls. */
enum { WAL_LATENCY_BUCKETS = 24 };

struct wal_latency {
    uint64_t count;
    uint64_t us;
    uint64_t us_max;
    uint64_t buckets[WAL_LATENCY_BUCKETS];
};

struct wal_stats {
    uint64_t appends, records, bytes;
    uint64_t buffers_full;     /* writes that were made because the buffer was full */
    struct wal_latency writes; /* record writes; includes the sync with an OPEN_ method */
    struct wal_latency syncs;
    uint64_t holes_found, holes_filled, holes_dropped;
    uint64_t labels_found, labels_repaired; /* by the scrubber: headers, identifiers, MARKs */
    unsigned segments, segments_recycled;
};

struct wal_stats wal_stats(const struct wal *w);

/* The log's files, relative to a checkpoint at 'index'. Replay would start at 'lsn'.
 *
 *   first .. segments_checkpoint | segments_current .. last     segments_recycled
 *   covered by the checkpoint    | needed for replay            spare files */
struct wal_position {
    uint64_t lsn;
    unsigned segments_current; /* always includes the active segment */
    unsigned segments_checkpoint;
    unsigned segments_recycled;
};

struct wal_position wal_position(const struct wal *w, uint64_t index);
/* Returns the first index in the active segment and the 'segments' files before it, or last + 1
 * if they hold no entry. */
uint64_t wal_index_back(const struct wal *w, uint64_t segments);

#endif
