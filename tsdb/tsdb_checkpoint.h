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
    unsigned parts_dropped; /* merged, or without rows that anybody reads */
    bool unreadable;        /* on failure: a part that it needs is damaged; can be tried again */
    uint64_t rows_done;     /* of the parts to be written; of rows that override each other, one */
    uint64_t rows_total;    /* at most so many will be */
};

/* FROZEN. Any one thread at a time (the pool): writes about size_max bytes more of
 * the parts, synced; the last step the manifest too. *done: all is durable. After
 * an error the next step begins anew. */
MUST_CHECK enum err_code tsdb_checkpoint_step(struct tsdb *db, uint64_t size_max,
                                              struct tsdb_checkpoint *out, bool *done,
                                              struct err *e);
/* All in one step. */
MUST_CHECK enum err_code tsdb_checkpoint_write(struct tsdb *db, struct tsdb_checkpoint *out,
                                               struct err *e);
/* FROZEN, not beside a write. For a node that is alone: damaged parts are kept as they are
 * instead of merged. In a cluster all nodes must write the same parts: there the checkpoint
 * waits for the refill. */
void tsdb_checkpoint_spare(struct tsdb *db);
/* Owner, once the control file names the checkpoint: drops the frozen memory. */
MUST_CHECK enum err_code tsdb_checkpoint_finish(struct tsdb *db, struct err *e);
/* Owner, not beside a step of a checkpoint. Removes manifests other than the 'count' given and
 * the parts that none of them, no view and no checkpoint in progress needs. A file with
 * rows of a cold part also waits for tsdb_tier_set_verified(). ERR_CORRUPT: the
 * first of them can't be read, and nothing was removed. */
MUST_CHECK enum err_code tsdb_clean(struct tsdb *db, const uint64_t *keep, size_t count,
                                    struct err *e);

/* --- compaction: merging parts in the background ---
 *
 * Each checkpoint decides what is merged next. The result takes the place of its parts in the
 * first later checkpoint whose command (log.v1.Checkpoint) asks for it;
 * writing that one includes what is left of it. */

struct tsdb_compaction {
    uint64_t index; /* of the checkpoint that decided it; 0: there is nothing to merge */
    uint64_t rows_done;
    uint64_t rows_total; /* at most so many */
    uint64_t size_max;   /* about what its file will take, in bytes */
    bool whole;          /* nothing is left to do */
    bool unreadable;     /* on failure: a part is damaged; can be tried again */
};

/* Any thread. Of the merge that is under way, or done and not yet asked for; 0: there is none,
 * or a checkpoint has it. That changes only when a checkpoint is frozen, and when it is finished. */
uint64_t tsdb_compaction_index(const struct tsdb *db);
/* Owner, LIVE, not beside a step. Gives the merge up without a command, so only for a salvage. */
void tsdb_compaction_abandon(struct tsdb *db);
/* Any one thread, while there is one; who has begun a step before a checkpoint took the merge
 * must end it before a step of that checkpoint. Writes about size_max bytes more; 0: removes what was written, which gives back its room. After an error the next
 * step begins anew. */
MUST_CHECK enum err_code tsdb_compaction_step(struct tsdb *db, uint64_t size_max,
                                              struct tsdb_compaction *out, struct err *e);

#endif
