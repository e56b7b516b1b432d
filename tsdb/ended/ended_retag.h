/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of tags that readers apply to the records of an ended file, until it is written again.
 * A change of very many ended series takes this form, because waking them could exhaust the memory.
 *
 *   change:      log index varint | filters blob | assignment
 *            or  0 | log index varint | edges blob | assignments blob
 *   assignment:  assigned blob | values blob
 *   edge:        id u64 | 1 + offset of the assignment for the ids from there on, or 0: u32
 *   filters:     encoded tags (series.h), each of which holds the accepted values as blobs
 *
 * A filter without values accepts only null. 'assigned' and 'values' are encoded tags too. An
 * assigned tag without a value becomes null. Any thread. */
#ifndef TIDEMARK_TSDB_ENDED_ENDED_RETAG_H
#define TIDEMARK_TSDB_ENDED_ENDED_RETAG_H

#include "tsdb/catalog/tag_values.h"

enum { RETAG_EDGE_SIZE = 12 };

void ended_retag_put_assignment(const struct tag_values *values, struct buf *out);
/* Sets 'out' to the tags after the assignment. False: they equal 'tags'. */
bool ended_retag_assign(struct bytes assignment, struct bytes tags, struct buf *out);

/* Builds a change of the second form. It starts zeroed. */
struct retag_by_id {
    struct buf edges;
    struct buf assignments;
    struct bytes last; /* the last of the assignments; borrowed */
    size_t place;      /* of the last edge */
};

/* Takes all ids of a file in ascending order. An empty assignment leaves the series unchanged. */
void retag_by_id_add(struct retag_by_id *r, uint64_t id, struct bytes assignment);
/* Appends the change to 'out' and frees 'r'. False: it changes nothing, and is left out. */
bool retag_by_id_end(struct retag_by_id *r, uint64_t index, struct buf *out);

/* Applies the changes to the encoded 'tags' of a series. Returns the index of the last one that has changed
 * them, or 0. */
uint64_t ended_retag_apply(struct bytes changes, uint64_t id, struct buf *tags);

#endif
