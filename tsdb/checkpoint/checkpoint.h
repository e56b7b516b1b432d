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
#include "tsdb/checkpoint/page_plan.h"
#include "tsdb/series/retirement.h"
#include "tsdb/series/series_plan.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/list_plan.h"
#include "tsdb/tsdb_checkpoint.h"

struct part_build;

/* How a checkpoint handles the merge (compaction) that an earlier checkpoint planned. */
enum merge_fate {
    /* There is no merge, or it is cancelled: no rows remain, its tables have changed, an input is
     * lost or has expired, or too many newer parts wait. */
    MERGE_VOID,
    MERGE_GOES_ON, /* the merge continues in the background, and its inputs stay */
    MERGE_JOINS,   /* this checkpoint completes the merge and includes its output */
};

/* The parameters of a CHECKPOINT command. */
struct checkpoint_order {
    bool merge_goes_on;
    /* The merge to include unless 'merge_goes_on' is set; 0: any pending merge. */
    uint64_t merge_index;
    struct lost_parts lost;
    struct bytes empty_series;   /* encoded list of series to remove (series_removal.h) */
    struct bytes retired_series; /* encoded list of series to retire (retirement.h) */
    struct bytes tier_steps;     /* encoded changes of the tier state (tier_steps.h) */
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
    uint64_t manifest_size_then; /* estimated manifest size when the state was frozen */
    bool *gone[VGROUP_COUNT];    /* for each part of 'version': it has no visible rows left */
    enum merge_fate fate;
    struct lost_parts lost;
    struct list_changes list_changes;
    bool spared; /* skip corrupt parts (tsdb_checkpoint_spare()) */
    /* The remaining fields belong to the thread that writes the checkpoint. */
    bool merge_ended;
    struct part *merged; /* output of the merge; NULL if unfinished or empty */
    /* Parts written from the frozen rows; NULL if unfinished or empty. */
    struct part *made[VGROUP_COUNT];
    unsigned vgroup;          /* the VGroup being written; lower ones are done */
    struct part_build *build; /* builds the part of 'vgroup'; NULL: not started */
    uint64_t rows_made;
    struct retirement ended;
    struct series_plan *series;  /* NULL: not made yet */
    struct list_plan *lists;     /* NULL: not made yet */
    struct page_plan *pages;     /* NULL: the manifest is not encoded yet */
    struct compaction_task next; /* the merge that this checkpoint plans */
    uint64_t manifest_size;      /* bytes of the manifest before it is cut into pages */
    struct tsdb_checkpoint progress;
    bool written;
};

/* Freezes the state for a checkpoint. Call it on the apply lane in state LIVE, after the
 * checkpoint's entry was marked as applied. */
void checkpoint_freeze(struct tsdb *db, const struct checkpoint_order *order);
void checkpoint_drop(struct tsdb *db); /* abandons a frozen checkpoint when the tsdb closes */

#endif
