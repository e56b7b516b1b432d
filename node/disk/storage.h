/* SPDX-License-Identifier: Apache-2.0 */
/* The data directory of a node:
 *
 *   DIR/lock           held while the node runs
 *   DIR/hard-state.*   identity, term and vote (hard_state.h)
 *   DIR/control.*      what recovery starts from (control.h)
 *   DIR/position.*     how far each log was synced (wal/wal_position_file.h)
 *   DIR/moment         a position record as of the last start or checkpoint (storage_moment.c)
 *   DIR/contradiction  text; exists until an operator acknowledges a contradiction
 *   DIR/loss           text; exists until an operator acknowledges that writes were dropped
 *   DIR/erased         the last erasure that was carried out (member_erasure.h)
 *   DIR/succession     what the node knows of a recovery (succession.h)
 *   DIR/raft/          the Raft log
 *   DIR/wal/           the local write-ahead log
 *   DIR/tsdb/          checkpoints
 *   DIR/lost/          what was set aside, never erased
 *
 *   storage_open ──► OPEN ── a write or sync failed ──► FAILED
 *                      └───────────── storage_close ◄─────┘
 *
 * After storage_open() it belongs to LANE_LOG; storage_close() runs when no job is in flight.
 * FAILED is final: jobs report storage_failed() and the node stops. */
#ifndef TIDEMARK_NODE_DISK_STORAGE_H
#define TIDEMARK_NODE_DISK_STORAGE_H

#include <stdatomic.h>

#include "base/limits.h"
#include "base/log.h"
#include "io/io.h"
#include "node/disk/control.h"
#include "node/disk/hard_state.h"
#include "node/disk/succession.h"
#include "wal/wal.h"

struct cold_place;
struct storage;

/* The progress of storage_open() in reading the logs. Another thread may read it. */
struct storage_progress {
    atomic_bool raft;             /* the Raft log is being read, not the local WAL */
    _Atomic(uint64_t) began_us;   /* when reading began, on the monotonic clock; 0: not yet */
    _Atomic(uint64_t) lsn;        /* position in the log that is being read */
    _Atomic(uint64_t) bytes_done; /* bytes read from both logs together */
    _Atomic(uint64_t) bytes_left;
};

/* Test switches, as in node/member/member_weaken.h. A release build ignores them. */
enum storage_weaken {
    STORAGE_WEAKEN_SYNCED = 1U << 0,      /* A14: a start drops synced records unasked */
    STORAGE_WEAKEN_LOSS_REPORT = 1U << 1, /* A14: a loss leaves no marker file */
    STORAGE_WEAKEN_MOMENTS = 1U << 2,     /* A15: a start ignores outdated and missing files */
};

struct storage_options {
    struct io *io;
    const struct log *log;
    const char *dir;
    /* The node's name; a cluster member keeps its known name unless name_given is set. */
    const char *name;
    bool name_given;         /* 'name' was set explicitly, and replaces the stored name */
    uint64_t segment_size;   /* bytes per log segment, if the directory is new */
    bool segment_size_given; /* an existing directory must have segment_size too */
    int recovery_mode;       /* enum wal_recovery_mode for this start; -1: as in the control file */
    /* The level that the operator has named, or NULL. An existing directory keeps its own level, and
     * does not open if that is less durable. */
    const enum wal_level *wal_level;
    bool upgrades_data; /* a used directory below CLUSTER_VERSION_MIN opens too */
    bool has_no_peers;  /* no cluster can refill a directory that has lost its hard state */
    uint32_t timeline;  /* the timeline, if the directory is new; 0: the first */
    /* A salvage or restore fills the directory. Until storage_mark_filled(), an open without
     * this option fails with ERR_STATE. */
    bool filling;
    struct storage_progress *progress;   /* may be NULL; used until storage_open() returns */
    const struct cold_place *cold_place; /* for the salvage of a succession; may be NULL */
    unsigned succession_weaken;          /* rules that a test disables: enum succession_weaken */
    unsigned weaken;                     /* likewise: enum storage_weaken */
};

enum storage_log { STORAGE_RAFT, STORAGE_LOCAL };

/* Makes or opens the directory, takes its lock, raises the start counter, and opens the logs that
 * it has. ERR_STATE: another process holds the lock. ERR_UNSUPPORTED: a newer format, or one
 * that needs upgrades_data. ERR_CORRUPT: hard state or control file lost, files of different moments, or the recovery mode refuses the
 * local WAL. A standalone node's directory is unchanged after that refusal. */
MUST_CHECK enum err_code storage_open(const struct storage_options *options, struct storage **out,
                                      struct err *e);
/* With 'clean', the logs are marked and synced, and the control file records a clean shutdown. */
MUST_CHECK enum err_code storage_close(struct storage *s, bool clean, struct err *e);

/* These getters return what storage_open() found. The event loop copies the values before the
 * worker threads run. */
const struct hard_state *storage_hard(const struct storage *s);
const struct control *storage_control(const struct storage *s);
const struct wal_report *storage_report(const struct storage *s, enum storage_log log);
bool storage_has(const struct storage *s, enum storage_log log);
bool storage_was_clean(const struct storage *s);
uint64_t storage_analysis_ms(const struct storage *s); /* how long storage_open() took */
struct io *storage_io(const struct storage *s);        /* for use on lanes other than LANE_LOG */
const char *storage_dir(const struct storage *s);
const char *storage_tsdb_dir(const struct storage *s);
uint64_t storage_segment_size(const struct storage *s);
const struct succession *storage_succession(const struct storage *s);
bool storage_is_weakened(const struct storage *s, enum succession_weaken rule);

/* What was known at startup about the end of the Raft log, from the file that records how far it
 * was synced. */
struct storage_tail {
    bool in_doubt;   /* the log may be shorter than the node has acknowledged (rule A11) */
    uint64_t commit; /* the entries up to here were known to be committed */
};

struct storage_tail storage_tail(const struct storage *s);

enum { STORAGE_CONTRADICTION_WHY_SIZE = 200, STORAGE_CONTRADICTION_SIZE = 560 };
/* The text of DIR/contradiction; "": there was none. */
const char *storage_contradiction(const struct storage *s);
/* The text of DIR/loss, from this start or an earlier one; "": there was none. */
const char *storage_loss(const struct storage *s);

/* --- called from a single thread other than LANE_LOG --- */

/* Whether a position record waits for storage_sync_positions(). */
bool storage_positions_are_dirty(const struct storage *s);
/* Syncs the files that record how far each log is durable. After an error the node has to stop. */
MUST_CHECK enum err_code storage_sync_positions(struct storage *s, struct err *e);

/* --- on LANE_LOG --- */

/* Records that the Raft log is no longer suspected of having lost its tail. */
MUST_CHECK enum err_code storage_end_doubt(struct storage *s, struct err *e);

/* Creates a log that the directory does not have yet. It starts after the entry (index, term). */
MUST_CHECK enum err_code storage_make_log(struct storage *s, enum storage_log log, uint64_t index,
                                          uint64_t term, struct err *e);
/* NULL: the directory has no such log. */
struct wal *storage_wal(struct storage *s, enum storage_log log);
/* Calls wal_rotate() after a checkpoint entry was appended. An error puts the storage in the FAILED
 * state. */
void storage_rotate(struct storage *s, enum storage_log log);
/* Writes the hard state durably. The Raft log's extent and the starts in 'h' are ignored, because
 * the storage maintains them itself. */
MUST_CHECK enum err_code storage_put_hard(struct storage *s, const struct hard_state *h,
                                          struct err *e);
/* Any thread. The cluster version that a program must support to open the directory. It is ahead
 * of the replicated state while the entry that raises the version is logged and not applied. */
uint32_t storage_cluster_version(const struct storage *s);
/* Whether the node has joined a cluster but has received nothing of its log, as a spare. Then it has
 * no data, whatever its cluster version is. */
bool storage_awaits_log(const struct hard_state *hard, const struct control *control);
/* Raises the directory's required cluster version durably, if it is lower. Call it before the
 * directory gets a log entry or a checkpoint of that version, so that an older program never reads
 * one. */
MUST_CHECK enum err_code storage_require_version(struct storage *s, uint32_t version,
                                                 struct err *e);
/* Calls storage_require_version() if any of these records raises the cluster version. */
MUST_CHECK enum err_code storage_admit(struct storage *s, const struct wal_entry *records,
                                       size_t count, struct err *e);
/* Raises the start counter durably. storage_hard() returns the new value. */
MUST_CHECK enum err_code storage_raise_counter(struct storage *s, struct err *e);
/* Writes the control file durably. c->local_extent is ignored, because the storage maintains it
 * itself. */
MUST_CHECK enum err_code storage_put_control(struct storage *s, const struct control *c,
                                             struct err *e);
/* Writes DIR/succession durably. The next storage_open() takes next->step. */
MUST_CHECK enum err_code storage_put_succession(struct storage *s, const struct succession *next,
                                                struct err *e);
/* Durably replaces a file of the data directory that recovery does not need. An error does not put
 * the storage in the FAILED state. */
MUST_CHECK enum err_code storage_replace_file(struct storage *s, const char *name,
                                              struct bytes content, struct err *e);
/* Defaults of the log settings, such as wal_buffers, until the cluster's settings are known. */
enum { STORAGE_BUFFER_SIZE = LIMIT_MIB, STORAGE_SIZE_MIN = 80 * LIMIT_MIB };

/* The write settings of both logs. They also apply to a log that is created later. ERR_IO while
 * applying them puts the storage in the FAILED state. */
struct storage_log_settings {
    enum wal_sync_method sync_method[2]; /* indexed by enum storage_log */
    size_t buffer_size;                  /* maximum bytes of one write; 0: no limit */
    /* While a log occupies fewer bytes than this, truncated segments are kept for reuse. */
    uint64_t size_min;
};
MUST_CHECK enum err_code storage_set_log_settings(struct storage *s,
                                                  const struct storage_log_settings *settings,
                                                  struct err *e);
/* The log was appended to; storage_sync() has to sync it. */
void storage_want_sync(struct storage *s, enum storage_log log);
/* The disk space that is available to the logs (safety-rules.md H1). 'taken' and 'unit' are bytes
 * of records, as wal_record_room() counts them. 'free' and 'segment' are bytes of the file
 * system. */
struct storage_room {
    /* Space left in segments that are already allocated; the minimum over the logs. */
    uint64_t taken;
    uint64_t unit;    /* record space that one more segment adds; 0: no log yet */
    uint64_t free;    /* free bytes of the file system */
    uint64_t segment; /* bytes of the file system that one more segment takes */
    bool done;        /* no preallocation work is left */
    /* A segment could not be allocated, whatever 'free' says: a quota, or no inodes left. */
    bool refused;
};

/* Does one step of preallocating the next segments, so that appends need not wait. With 'ahead', a
 * spare segment is always kept. An error other than a full disk puts the storage in the FAILED
 * state. */
void storage_prepare(struct storage *s, bool ahead, struct storage_room *out);
/* Group commit: syncs the logs that need it, after the lane has run all queued jobs. An error puts
 * the storage in the FAILED state. */
void storage_sync(struct storage *s);
/* Returns a counter that changes whenever a disk operation of LANE_LOG completes, even in the
 * middle of a job. Any thread may call it. */
unsigned storage_pulse(const struct storage *s);
/* Returns the reason why the storage has failed, or NULL if it has not. */
const char *storage_failed(const struct storage *s);
/* Puts the storage in the FAILED state and returns e->code. For use in jobs. */
enum err_code storage_fail(struct storage *s, const struct err *e);

/* Retires the node id, which may never vote again (safety-rules.md B3). The hard state and the logs
 * move to DIR/lost/. The parts and the cluster id stay. No job may use the storage afterwards:
 * close it, and reopen it as a new directory. */
MUST_CHECK enum err_code storage_give_up_identity(struct storage *s, struct err *e);

/* Like storage_give_up_identity(), for a directory whose history the cluster contradicts (rule
 * A12). It also writes DIR/contradiction. The next open moves logs and checkpoints to
 * DIR/lost/contradicted-N, which is a complete data directory for salvage. */
MUST_CHECK enum err_code storage_give_up_history(struct storage *s, const char *why, struct err *e);
/* Writes DIR/loss durably. 'what' says what has dropped which data. */
MUST_CHECK enum err_code storage_mark_loss(struct storage *s, const char *what, struct err *e);
/* Removes DIR/contradiction and DIR/loss, if they exist. */
MUST_CHECK enum err_code storage_acknowledge(struct storage *s, struct err *e);

/* Moves DIR/name to DIR/lost/ under a name that was not used yet, durably. */
MUST_CHECK enum err_code storage_set_aside(struct storage *s, const char *name, struct err *e);

/* Whether the log that commits in 'dir' may be an earlier copy (rule A15). It writes nothing. */
bool storage_has_outdated_log(struct io *io, const char *dir);
/* The last index of that log according to its position record; 0: unknown. */
uint64_t storage_index_synced(struct io *io, const char *dir);

/* Marks a restore or salvage as complete. Call it after closing a directory that was opened with
 * 'filling'. */
MUST_CHECK enum err_code storage_mark_filled(struct io *io, const char *dir, struct err *e);

#endif
