/* SPDX-License-Identifier: Apache-2.0 */
/* tidemarkd salvage SRC NEWDIR: builds a new single-node cluster from the
 * intact data of a node that cannot be repaired. It takes:
 *
 *   SRC/tsdb  the newest checkpoint with an intact manifest, and its intact parts
 *   SRC/raft  the intact entries after it, except membership changes
 *   SRC/wal   the intact entries of the local WAL, which are known to be committed
 *
 * Entries are kept in index order and gaps are skipped, as with
 * skip_any_corrupted_records. If both logs hold an index, the local WAL wins.
 * Entries that are not known to be committed are kept too.
 *
 * salvage_cold.h describes what becomes of cold parts.
 *
 * With 'until' the result is the state at an earlier point. SRC then needs the
 * checkpoint of a backup and logs that continue from it.
 *
 * SRC is never written to, and a running node keeps its directory. NEWDIR must
 * be empty or absent. It gets a new cluster id and node id, so the old cluster
 * must not serve the same clients again. No node starts on NEWDIR
 * unless salvage_run() returns ERR_OK: remove it and run again. */
#ifndef TIDEMARK_NODE_DISK_SALVAGE_H
#define TIDEMARK_NODE_DISK_SALVAGE_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/log.h"
#include "io/io.h"
#include "tsdb/cold/cold_layout.h"

struct archive_timeline;
struct salvage;
struct succession;
struct tsdb;
struct tsdb_results;
struct wal_entry;

/* How long a request to the object store is retried. A salvage can do without the store. */
enum { SALVAGE_RETRY_MS = 10 * 1000 };

struct salvage_options {
    struct io *io;
    const struct log *log; /* may be NULL */
    const char *from;
    const char *to;
    const char *name; /* the name of the new node */
    uint64_t segment_size;
    uint64_t until; /* ignore entries and checkpoints after this index; 0: no limit */
    /* For a restore: the checkpoint at 'until' must be intact, or the result is ERR_CORRUPT. */
    bool strict;
    uint32_t timeline; /* the new cluster's timeline; 0: the first */
    /* The backup's cluster, which becomes the origin of the new timeline; 0: no backup. */
    uint64_t cluster_id;
    struct cold_place place; /* from --object-store; place.store is NULL without that option */
    uint32_t object_size;    /* bytes per uploaded object; 0: COLD_OBJECT_SIZE */
    unsigned tier_weaken;
    /* Called while the parts are copied, with the bytes done and the total. May be NULL. */
    void (*progress)(void *context, uint64_t done, uint64_t size);
    void *context;
    /* For a restore: applies more entries after the checkpoint with salvage_apply(), moves the
     * origin of the new timeline along, and may raise its number. May be NULL. */
    enum err_code (*replay)(void *context, struct salvage *s, struct archive_timeline *next,
                            struct err *e);
    void *replay_context;
    /* If not NULL, the lines about cold parts go here instead of into the report. */
    struct buf *notes;
    /* Set if the node in 'from' salvages its own data. It has the lock, and 'to' is inside 'from'. */
    const struct succession *succession;
    unsigned succession_weaken;
};

struct salvage_figures {
    uint64_t checkpoint_index; /* 0: none */
    unsigned parts_kept, parts_dropped;
    uint64_t rows_dropped;
    uint64_t entries_kept; /* applied on top of the checkpoint */
    uint64_t commands_refused;
    /* Records lost from both logs, including losses that left no record slot. */
    uint64_t slots_lost;
    uint64_t commit; /* highest commit index that is recorded anywhere in the source */
    uint64_t index;  /* index of the last entry kept */
    uint64_t cluster_id, directory_id;
    uint32_t timeline; /* in the names of the new cluster's archive files */
    bool has_losses;   /* rows or log records were corrupt or missing */
    bool archive_was_on;
};

/* Runs the salvage. 'text' gets the operator's report, with a line for what was kept and for each
 * loss. ERR_STATE: a node is running in 'from'. ERR_EXISTS: 'to' is not empty. ERR_NOT_FOUND:
 * nothing in 'from' can be read, or all its checkpoints are later than 'until'. Other errors
 * concern writing 'to'. */
MUST_CHECK enum err_code salvage_run(const struct salvage_options *options,
                                     struct salvage_figures *figures, struct buf *text,
                                     struct err *e);

/* --- for options.replay --- */

struct tsdb *salvage_state(const struct salvage *s);
/* Applies the next committed command entry. *results is borrowed until the next call. */
MUST_CHECK enum err_code salvage_apply(struct salvage *s, const struct wal_entry *entry,
                                       const struct tsdb_results **results, struct err *e);
/* Applies the entries with which an earlier restore has started that timeline. */
MUST_CHECK enum err_code salvage_start_timeline(struct salvage *s, const struct archive_timeline *t,
                                                struct err *e);

#endif
