/* SPDX-License-Identifier: Apache-2.0 */
/* Which parts of a VGroup are worth merging, and which have nothing left. Newest
 * first:
 *
 *   0 1 2 | 3 4 | 5 | 6 ...
 *   └ become one  └ gone, or written anew without what has expired
 *
 * The newest parts are merged when there are too many of them, so that each row is
 * written again only a logarithmic number of times. A merge stops where it would join
 * rows of several time partitions, so that retention removes whole files and a range
 * of time touches few; small parts are joined all the same, or there would be ever
 * more of them. So are larger ones where short partitions have made more than
 * LIMIT_PARTS_APART: each is an open file.
 *
 * All of it is a function of what the manifest says of the parts, of the catalog and
 * of the settings; parts that the log calls lost are left out before (compaction_task.h). Each
 * node decides the same, also where a part is damaged. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_COMPACTION_PLAN_H
#define TIDEMARK_TSDB_CHECKPOINT_COMPACTION_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tsdb/catalog/catalog.h"
#include "tsdb/store/extent.h"

struct compaction_rules {
    const struct table **tables; /* by id; borrowed from the catalog */
    size_t table_count;
    int64_t partition_ms;
};

void compaction_rules_init(struct compaction_rules *r, const struct catalog *catalog,
                           int64_t partition_ms);
void compaction_rules_deinit(struct compaction_rules *r);

/* What a decision needs to know of a part. */
struct merge_part {
    uint64_t size;
    uint64_t size_gone;      /* about so many bytes are rows that nobody reads any more */
    int64_t partition_first; /* of the rows that are left */
    int64_t partition_last;
    bool gone; /* no rows are left */
};

/* Whether no rows are left: as merge_look() says, but for less. */
bool compaction_is_gone(const struct compaction_rules *r, const struct extents *x);
struct merge_part merge_look(const struct compaction_rules *r, uint64_t size,
                             const struct extents *x);
/* How many of the newest parts become one; 0: they stay. */
size_t compaction_count_newest(const struct merge_part *parts, size_t count);
/* The oldest part that is worth writing anew without what is gone; 'count': none. */
size_t compaction_find_worn(const struct merge_part *parts, size_t count);

#endif
