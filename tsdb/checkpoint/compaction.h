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

/* The parts are in 'parts'. Deletes and tables as of 'catalog' and 'tombstones', which may be
 * newer than the task. Of a thawed part it reads the local file, never the store. */
struct merge *compaction_open(struct io *io, const char *dir, const struct compaction_task *task,
                              const struct part_set *parts, struct catalog *catalog,
                              struct tombstones *tombstones);
void compaction_close(struct merge *m); /* NULL is fine */
const struct compaction_task *compaction_task(const struct merge *m);
uint64_t compaction_row_count(const struct merge *m); /* of its parts */
uint64_t compaction_rows_done(const struct merge *m);
uint64_t merge_size(const struct merge *m); /* of its parts, in bytes */

/* Writes about *budget bytes more, synced, and takes them off it. After an error the next step
 * begins anew; *unreadable: a part was the reason. */
MUST_CHECK enum err_code compaction_step(struct merge *m, uint64_t *budget, bool *whole,
                                         bool *unreadable, struct err *e);
/* WHOLE. The new part, the caller's; NULL: it has no rows. The directory is not yet synced. */
MUST_CHECK enum err_code compaction_finish(struct merge *m, struct part **out, struct err *e);
bool compaction_is_damaged(const struct merge *m); /* one of its parts is */
bool compaction_has_thawed(const struct merge *m); /* the same */
bool compaction_has_lost(const struct merge *m, const struct lost_parts *lost);
void compaction_give_up(struct merge *m); /* removes what is written; the next step begins anew */

#endif
