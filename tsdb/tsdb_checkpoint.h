/* SPDX-License-Identifier: Apache-2.0 */
/* Writing checkpoints of the replicated state, and compaction of their parts.
 *
 * tsdb/tsdb.h describes the files, the states LIVE and FROZEN, and the owner
 * thread. */
#ifndef TIDEMARK_TSDB_TSDB_CHECKPOINT_H
#define TIDEMARK_TSDB_TSDB_CHECKPOINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct tsdb;

struct tsdb_checkpoint {
    uint64_t index;
    uint64_t term;
    uint64_t bytes_written;
    unsigned parts_written;
    unsigned parts_kept;
    unsigned parts_dropped; /* compacted away, or left without visible rows */
    bool unreadable;     /* on failure: an input part is corrupt; the checkpoint can be retried */
    uint64_t rows_done;  /* rows written so far; rows that override each other count once */
    uint64_t rows_total; /* upper bound on the rows to write */
};

/* Writes and syncs about 'size_max' more bytes of the checkpoint's parts. The last step also writes
 * the manifest, and sets *done when everything is durable. After an error the next step starts
 * over. Requires state FROZEN. One pool thread at a time. */
MUST_CHECK enum err_code tsdb_checkpoint_step(struct tsdb *db, uint64_t size_max,
                                              struct tsdb_checkpoint *out, bool *done,
                                              struct err *e);
/* Writes the whole checkpoint in a single step. */
MUST_CHECK enum err_code tsdb_checkpoint_write(struct tsdb *db, struct tsdb_checkpoint *out,
                                               struct err *e);
/* Makes the checkpoint keep corrupt parts unchanged instead of compacting them. Only for a
 * standalone node: in a cluster all nodes must write identical parts, so the checkpoint waits for
 * the repair. Requires state FROZEN, and no checkpoint write may be running. */
void tsdb_checkpoint_spare(struct tsdb *db);
/* Completes a checkpoint and drops the frozen memory tables. Call it on the owner thread once the
 * control file names the checkpoint. */
MUST_CHECK enum err_code tsdb_checkpoint_finish(struct tsdb *db, struct err *e);
/* Removes all manifests except those in 'keep', and all parts that no kept manifest, view or
 * running checkpoint needs. A file with rows of a cold part stays until tsdb_tier_set_verified().
 * ERR_CORRUPT: the manifest of keep[0] is unreadable, and nothing was removed. Owner thread only,
 * and not during a checkpoint step. */
MUST_CHECK enum err_code tsdb_clean(struct tsdb *db, const uint64_t *keep, size_t count,
                                    struct err *e);

/* --- compaction: merging parts in the background ---
 *
 * Each checkpoint decides what is merged next. The result replaces the input parts in the first
 * later checkpoint whose command (log.v1.Checkpoint) asks for it. Writing that checkpoint also
 * finishes the remaining merge work. */

struct tsdb_compaction {
    uint64_t index; /* index of the checkpoint that planned the merge; 0: nothing to merge */
    uint64_t rows_done;
    uint64_t rows_total; /* upper bound on the rows to write */
    uint64_t size_max;   /* estimated size of the output file in bytes */
    bool has_dead_rows;  /* the output leaves rows out, so it may be far below 'size_max' */
    bool whole;          /* the merge is complete */
    bool unreadable;     /* on failure: an input part is corrupt; the merge can be retried */
};

/* Returns the index of the checkpoint that planned the current merge, which may be running or
 * complete. Returns 0 if there is no merge, or a checkpoint has taken it over. The value changes
 * only when a checkpoint freezes or finishes. Any thread. */
uint64_t tsdb_compaction_index(const struct tsdb *db);
/* Whether a checkpoint without new rows would plan a merge. False after a start. Any thread. */
bool tsdb_compaction_awaits_quiet(const struct tsdb *db);
/* Abandons the merge without a log command, so only salvage may use it. Owner thread only, in state
 * LIVE, and not during a step. */
void tsdb_compaction_abandon(struct tsdb *db);
/* Writes about 'size_max' more bytes of the current merge, which must exist. A 'size_max' of 0
 * deletes the partial output to free disk space. After an error the next step starts over.
 *
 * One thread at a time. If a checkpoint takes over the merge, a running step must end before any
 * step of that checkpoint begins. */
MUST_CHECK enum err_code tsdb_compaction_step(struct tsdb *db, uint64_t size_max,
                                              struct tsdb_compaction *out, struct err *e);

#endif
