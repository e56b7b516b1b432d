/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a compaction task (compaction_task.h) in small steps, concurrently with writes and
 * checkpoints.
 *
 *   compaction_open ──► OPEN ── step ... ──► WHOLE ── finish ──► (the merged part)
 *
 * The owner of the tsdb opens and closes a compaction. In between, one thread at a time runs
 * it. A checkpoint that needs the result runs the remaining steps itself. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_COMPACTION_H
#define TIDEMARK_TSDB_CHECKPOINT_COMPACTION_H

#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/state/version.h"

struct merge;

/* Opens a compaction whose inputs are in 'parts'. 'catalog' and 'tombstones' may be newer than the
 * task. A thawed part is read from its local file, never from the object store. */
struct merge *compaction_open(struct io *io, const char *dir, const struct compaction_task *task,
                              const struct part_set *parts, struct catalog *catalog,
                              struct tombstones *tombstones);
void compaction_close(struct merge *m); /* NULL is fine */
const struct compaction_task *compaction_task(const struct merge *m);
uint64_t compaction_row_count(const struct merge *m); /* total rows of the input parts */
uint64_t compaction_rows_done(const struct merge *m);
uint64_t merge_size(const struct merge *m); /* total bytes of the input parts */

/* Writes and syncs about *budget more bytes, and subtracts them from *budget. After an error the
 * next step starts over. *unreadable is set if an input part caused the error. */
MUST_CHECK enum err_code compaction_step(struct merge *m, uint64_t *budget, bool *whole,
                                         bool *unreadable, struct err *e);
/* Finishes a fully written compaction. The caller owns the new part *out, which is NULL if it has
 * no rows. The directory is not yet synced. */
MUST_CHECK enum err_code compaction_finish(struct merge *m, struct part **out, struct err *e);
bool compaction_is_damaged(const struct merge *m); /* an input part is corrupt */
/* An input part was thawed from the object store. */
bool compaction_has_thawed(const struct merge *m);
bool compaction_has_lost(const struct merge *m, const struct lost_parts *lost);
/* Deletes the partial output; the next step starts over. */
void compaction_give_up(struct merge *m);

#endif
