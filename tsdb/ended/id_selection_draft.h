/* SPDX-License-Identifier: Apache-2.0 */
/* Collects series in any order, and encodes them as an id_selection.h. A zeroed struct is empty.
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_ENDED_ID_SELECTION_DRAFT_H
#define TIDEMARK_TSDB_ENDED_ID_SELECTION_DRAFT_H

#include "base/index_map.h"
#include "tsdb/catalog/series.h"
#include "tsdb/core/arena.h"

struct id_selection_draft {
    uint64_t digest;
    struct draft_run *runs;
    size_t count;
    size_t capacity;
    size_t joined_count; /* of the runs, when neighbours were last joined */
    struct buf values;   /* as blobs */
    size_t value_count;
    struct index_map numbers; /* finds the recent values */
    struct arena arena;
};

void id_selection_draft_deinit(struct id_selection_draft *d);
/* A series may be added only once. */
void id_selection_draft_add(struct id_selection_draft *d, const struct series *s,
                            struct bytes values);
size_t id_selection_draft_size(const struct id_selection_draft *d); /* bytes of memory */
/* The draft must not be empty. */
void id_selection_draft_encode(struct id_selection_draft *d, struct buf *out);

#endif
