/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which series files (series_file.h) a checkpoint keeps, and writes the others.
 *
 * A file stays unless one of its series was removed, retired or retagged, or one is active again
 * in its range. The newest series stay in the
 * manifest until there are enough for a file. Small neighbours are merged, so that the number of
 * files follows the number of series. The plan depends only on the replicated state. A corrupt file
 * is written again from memory, with the same bytes.
 *
 * At cluster version 1 the plan is empty, and the manifest holds all series. The first checkpoint
 * at version 2 moves them into files, and the first at version 4 writes all files again, compressed.
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_SERIES_SERIES_PLAN_H
#define TIDEMARK_TSDB_SERIES_SERIES_PLAN_H

#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/core/id_list.h"
#include "tsdb/state/version.h"

struct series_plan;

struct series_plan_state {
    const struct version *version; /* pinned while the plan is open */
    uint64_t index;
    uint64_t index_before; /* index of the checkpoint that lists the version's files */
    uint64_t series_id_next;
    const struct id_list *activated; /* old series that no series file has (retirement.h) */
};

struct series_plan *series_plan_open(const struct series_plan_state *state);
void series_plan_close(struct series_plan *p); /* owner thread only; NULL is fine */

bool series_plan_is_written(const struct series_plan *p);
/* Writes the next file, and gives its size. After an error it can be called again. */
MUST_CHECK enum err_code series_plan_write(struct series_plan *p, struct io *io, const char *dir,
                                           uint64_t *size, struct err *e);
size_t series_plan_count(const struct series_plan *p);
/* Returns file i in order of series ids, or NULL if it is not written yet. The part is borrowed. */
struct part *series_plan_file(const struct series_plan *p, size_t i);
/* Returns the last series id that the files cover. The manifest holds the series with higher
 * ids. */
uint64_t series_plan_id_last(const struct series_plan *p);

#endif
