/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a checkpoint: the state after one log index, as files. Later entries are applied in
 * the meantime.
 *
 *   LIVE ── checkpoint_freeze (apply lane, at the command) ──► FROZEN
 *   FROZEN ── tsdb_checkpoint_step (any thread) ... : parts, then manifest, durable
 *   FROZEN ── tsdb_checkpoint_finish (apply lane) ──► LIVE
 *
 * The content depends only on the replicated state, so every node writes the same bytes. Each
 * VGroup's frozen memtable becomes one new part, and parts whose rows have all expired are
 * dropped. The series files and list files that changed are written again (series_plan.h,
 * list_plan.h). Compaction runs separately (compaction.h). Its result replaces its inputs in the
 * checkpoint whose command requests that. No step reads a cold part.
 *
 * A crash at any point leaves the previous checkpoint intact. A part gets its final name only
 * when it is complete and synced, and the manifest is written last. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_CHECKPOINT_H
#define TIDEMARK_TSDB_CHECKPOINT_CHECKPOINT_H

#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/series/series_plan.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/list_plan.h"
#include "tsdb/tsdb_checkpoint.h"

struct part_build;

/* What becomes of the merge that was decided with an earlier checkpoint. */
enum merge_fate {
    MERGE_VOID,    /* there is none, nothing of it is left, or it would go on and can't: its
                    * tables have changed, a part is lost or has expired, or too many others wait */
    MERGE_GOES_ON, /* its parts stay as they are */
    MERGE_JOINS,   /* its part is in this checkpoint: the rest of it is done first */
};

/* What the command says. */
struct checkpoint_order {
    bool merge_goes_on;
    uint64_t merge_index; /* that joins if it does not; 0: whichever there is */
    struct lost_parts lost;
    struct bytes empty_series; /* series_removal.h */
    struct bytes tier_steps;   /* tier_steps.h */
};

struct freeze {
    uint64_t index;
    uint64_t term;
    struct version *version; /* pinned: catalog, settings, parts, and the frozen memory */
    struct buf members;      /* encoded pieces of the manifest that change with every entry */
    struct buf sessions;
    struct buf sections;
    uint64_t series_id_next;
    uint64_t upgrade_index;
    uint64_t manifest_size_then; /* what was expected of it when the state was frozen */
    bool *gone[VGROUP_COUNT];    /* parts of the version that nobody reads any more */
    enum merge_fate fate;
    struct lost_parts lost;
    struct list_changes list_changes;
    bool spared; /* damaged parts are passed over */
    /* The writer's. */
    bool merge_ended;
    struct part *merged;             /* NULL: not yet, or without rows */
    struct part *made[VGROUP_COUNT]; /* the same, of the new rows */
    unsigned vgroup;                 /* those before it are done */
    struct part_build *build;        /* of this one; NULL: not begun */
    uint64_t rows_made;
    struct series_plan *series;  /* NULL: not made yet */
    struct list_plan *lists;     /* the same */
    struct compaction_task next; /* decided with this checkpoint */
    uint64_t manifest_size;      /* as written */
    struct tsdb_checkpoint progress;
    bool written;
};

/* Apply lane, LIVE, after the checkpoint's entry was noted as applied. */
void checkpoint_freeze(struct tsdb *db, const struct checkpoint_order *order);
void checkpoint_drop(struct tsdb *db); /* at close: gives up what is frozen */

#endif
