/* SPDX-License-Identifier: Apache-2.0 */
/* The compaction policy: which parts of a VGroup to merge, and which to drop. Parts are
 * numbered from the newest:
 *
 *   0 1 2 | 3 4 | 5 | 6 ...
 *   └ merged      └ dropped, or rewritten without its expired rows
 *
 * The newest parts are merged when there are too many of them, so each row is rewritten only a
 * logarithmic number of times. A compaction does not cross time partitions, so that retention
 * can remove whole files and a time range touches few parts. There are two exceptions. Small
 * parts are merged anyway, or their number would grow without limit. Larger parts are merged if
 * short partitions have produced more than LIMIT_PARTS_APART parts, because each is an open
 * file.
 *
 * The plan depends only on the manifest, the catalog and the settings. Parts that the log
 * declares lost are excluded beforehand (compaction_task.h). So every node makes the same plan,
 * even if one of its parts is corrupt. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_COMPACTION_PLAN_H
#define TIDEMARK_TSDB_CHECKPOINT_COMPACTION_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tsdb/catalog/catalog.h"
#include "tsdb/store/extent.h"

/* A rewrite that no user has asked for must free one byte in this many. */
enum { REWRITE_GAIN_SHARE = 8 };

struct compaction_rules {
    const struct table **tables; /* sorted by id; borrowed from the catalog */
    size_t table_count;
    int64_t partition_ms;
};

void compaction_rules_init(struct compaction_rules *r, const struct catalog *catalog,
                           int64_t partition_ms);
/* The table of that id; NULL: it was dropped. */
const struct table *compaction_rules_table(const struct compaction_rules *r, uint64_t id);
void compaction_rules_deinit(struct compaction_rules *r);

/* The properties of a part that the compaction policy uses. */
struct merge_part {
    uint64_t size;
    uint64_t row_count;      /* only compaction_count_quiet() needs it */
    uint64_t size_gone;      /* estimated bytes of expired rows and of rows of dropped tables */
    int64_t partition_first; /* first time partition of the remaining rows */
    int64_t partition_last;
    bool gone; /* no rows are left */
};

/* Returns whether a part has no visible rows left. This is a cheaper way to get
 * merge_look().gone. */
bool compaction_is_gone(const struct compaction_rules *r, const struct extents *x);
/* Estimates the bytes of an extent that have expired. 't' is its table, or NULL if that was dropped,
 * and then all bytes count. */
uint64_t compaction_size_expired(const struct table *t, const struct extent *e);
struct merge_part merge_look(const struct compaction_rules *r, uint64_t size,
                             const struct extents *x);
/* How many of the newest parts a merge could take, now or later. */
size_t compaction_count_joinable(const struct merge_part *parts, size_t count);
/* Returns how many of the newest parts to merge now, or 0 for no merge. */
size_t compaction_count_newest(const struct merge_part *parts, size_t count);
/* The same for a quiet VGroup, which got no rows since the last checkpoint. Half as many parts
 * suffice then if they have many rows, because the next ones may never come. */
size_t compaction_count_quiet(const struct merge_part *parts, size_t count);
/* Returns the position of the oldest "worn" part, which is worth rewriting because at least half of
 * it has expired or was dropped. Returns 'count' if there is none. */
size_t compaction_find_worn(const struct merge_part *parts, size_t count);
/* Returns the bytes of dropped and wholly expired tables in a "wasteful" part, and otherwise 0. They
 * take over an eighth of such a part, and most of the rest is not about to expire too. */
uint64_t compaction_waste(const struct compaction_rules *r, uint64_t size, const struct extents *x);

#endif
