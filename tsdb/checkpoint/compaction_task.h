/* SPDX-License-Identifier: Apache-2.0 */
/* The record of a pending compaction: the parts of one VGroup that are to be merged. A
 * checkpoint decides the task, and it runs in the background. The leader names the checkpoint
 * in which the result takes effect (log.v1.Checkpoint).
 *
 * All nodes must write the same bytes, even a node that restarts halfway. So the manifest
 * stores the inputs of the decision, and the result holds the rows of the state after 'index',
 * whatever was applied later. A checkpoint that postpones the task cancels it in these cases:
 *
 *   - A table was altered or dropped. The manifest cannot hold the old definition.
 *   - The cluster version was raised, which may change the format of the result.
 *   - The log declares an input lost, or all rows of an input have expired.
 *   - Very many newer parts have accumulated.
 *
 *   encoded:  index varint (0: there is none, and nothing follows) | vgroup u8
 *             | index_from varint | index_until varint
 *             | tables varint | (table id varint, version varint, floor i64) ...  by id */
#ifndef TIDEMARK_TSDB_CHECKPOINT_COMPACTION_TASK_H
#define TIDEMARK_TSDB_CHECKPOINT_COMPACTION_TASK_H

#include "base/bytes.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/settings.h"
#include "tsdb/store/part.h"
#include "tsdb/store/tombstones.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_repair.h"

struct part_set;
struct tier_state;

/* A table's version and retention cutoff when the merge was planned. */
struct merge_table {
    uint64_t id;
    uint32_t version;
    int64_t time_floor;
};

struct compaction_task {
    uint64_t index; /* index of the checkpoint that planned the task; 0: no task */
    unsigned vgroup;
    uint64_t index_from;        /* first log index of the oldest input part */
    uint64_t index_until;       /* last log index of the newest input part */
    struct merge_table *tables; /* the tables with rows in the inputs, excluding dropped tables */
    size_t table_count;
    /* There is no task, but a checkpoint without new rows would plan one. It is not encoded. */
    bool awaits_quiet;
};

/* The parts of one VGroup, newest first; borrowed. */
struct part_list {
    struct part **items;
    size_t count;
};

/* The parts that the log declares lost, because no reachable node has an intact copy. A vacuum's
 * detour (vacuum.h) lists the parts that it skips in the same way. */
struct lost_parts {
    struct hash128 hashes[TSDB_DAMAGE_MAX];
    size_t count;
};

/* The input for choosing a merge: the state after log index 'index'. */
struct merge_state {
    uint64_t index;
    uint64_t upgrade_index;        /* log index at which the format of parts changed; 0: never */
    const struct part_list *parts; /* one list for each VGroup */
    const struct catalog *catalog;
    const struct settings *settings;
    const struct tombstones *tombstones;
    const struct vacuum_state *vacuum;
    /* NULL means the initial tier state. Cold parts cannot be merged. */
    const struct tier_state *tier;
    const struct lost_parts *lost; /* parts that cannot be merged */
    bool spared; /* also exclude locally corrupt parts; only on a standalone node */
};

/* A run of adjacent parts in the list of one VGroup. */
struct part_choice {
    unsigned vgroup;
    size_t first;
    size_t count; /* 0: no part was chosen */
};

/* Whether 'p' may be merged. */
bool merge_state_allows(const struct merge_state *s, const struct part *p);
/* Chooses the most useful merge. The caller owns the task, whose index is 0 if there is nothing to
 * merge. */
struct compaction_task compaction_task_choose(const struct merge_state *s);
/* Derives 'awaits_quiet' again for a loaded checkpoint without a task. It reads neither the tombstones nor the vacuum. */
bool compaction_task_awaits_quiet(const struct merge_state *s);
void compaction_task_deinit(struct compaction_task *t);
struct compaction_task compaction_task_copy(const struct compaction_task *t);
/* Returns whether none of the task's tables was altered or dropped since the task was planned. */
bool compaction_task_is_valid(const struct compaction_task *t, const struct catalog *now);
/* Whether the part is one of those to be merged. */
bool compaction_task_has(const struct compaction_task *t, const struct part_info *p);
/* Notes in a new part set which of its parts are to be merged. */
void compaction_task_mark(const struct compaction_task *t, struct part_set *parts);

bool lost_parts_have(const struct lost_parts *l, const struct part *p);

void compaction_task_encode(const struct compaction_task *t, struct buf *out);
/* Sets in->bad if it is malformed. */
void compaction_task_decode(struct cursor *in, struct compaction_task *out);

/* Describes one extent of a part, for matching it against tombstones. */
struct stored_place part_place(const struct part *p, const struct extent *x);
/* Whether a part still has rows that the delete hides. */
bool part_has_hidden(const struct part *p, uint64_t table_id, const struct hidden *h);
/* Returns whether a part still has rows that any tombstone or row tombstone hides. */
bool part_has_deletes(const struct part *p, const struct tombstones *t);

#endif
