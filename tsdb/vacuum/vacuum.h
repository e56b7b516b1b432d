/* SPDX-License-Identifier: Apache-2.0 */
/* VACUUM and ANALYZE in the replicated state.
 *
 * A VACUUM command (log.v1.Vacuum) starts a run (vacuum_state.h). While it lasts, each checkpoint
 * plans the compaction that vacuum_plan.h chooses. Every node therefore rewrites the same parts. A
 * snapshot has no influence on that. It only keeps the old files on its own node.
 *
 * A run skips cold parts, unless a command has asked for them. It then lasts until the nodes have
 * thawed them (tsdb_tier.h).
 *
 * When no part is left, the run lasts one more checkpoint. The files of the checkpoint before the
 * newest are kept, and by then those have neither the old parts nor their tombstones.
 *
 * Two flags of the command are steps of an erasure (docs/internals/erasure.md). They need no run. */
#ifndef TIDEMARK_TSDB_VACUUM_VACUUM_H
#define TIDEMARK_TSDB_VACUUM_VACUUM_H

#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/state/version.h"
#include "tsdb/vacuum/undo_list.h"
#include "tsdb/vacuum/vacuum_state.h"

struct effect;
struct effect_context;

/* A log.v1.Vacuum without its tables. */
struct vacuum_order {
    bool vacuums;
    bool analyzes;
    bool full;
    bool cold; /* needs cluster version 3 */
    bool automatic;
    bool erases_tags; /* erases_tags and erases_copies need cluster version 4 */
    bool erases_copies;
    uint64_t time_ms;
};

/* These two append to the body of the command, in any order. */
void vacuum_put_order(struct buf *body, const struct vacuum_order *order);
void vacuum_put_table(struct buf *body, uint64_t table_id, uint64_t live_rows);
/* The next table of a body; false at its end. Sets body->bad if it is malformed. */
bool vacuum_next_table(struct cursor *body, uint64_t *table_id, uint64_t *live_rows);

/* Applies a VACUUM command, ignoring tables that do not exist. May fail with ERR_INVALID. Runs on
 * the apply lane. */
MUST_CHECK enum err_code vacuum_apply(struct tsdb *db, struct bytes body, uint64_t index,
                                      struct err *e);
/* An observer (tsdb/apply/observers.h), which adds deleted and replaced rows to the undo list. */
void vacuum_observe(const struct effect_context *c, const struct effect *x);
/* Drops the tombstones and undo entries whose rows are gone, and advances the vacuum run. 'next' is
 * the version that a CHECKPOINT entry is about to freeze. Runs on the apply lane. */
void vacuum_at_checkpoint(const struct tsdb *db, struct version *next,
                          const struct lost_parts *lost);

/* --- callable from any thread --- */

/* Returns the rows and bytes of a table that the parts hold. */
struct stored_amount vacuum_stored_amount(const struct part_set *parts, uint64_t table_id);
/* The same for the local parts. */
struct stored_amount vacuum_local_amount(const struct part_set *parts, uint64_t table_id);
/* The deleted and replaced rows of a table that may still be stored, estimated. */
uint64_t vacuum_dead_rows(const struct version *v, const struct table *t);
bool tsdb_vacuum_is_running(struct tsdb *db);
/* Whether the vacuum run is blocked until a cold part is thawed. */
bool tsdb_vacuum_awaits_thaw(struct tsdb *db);
/* Bytes of replaced parts that open read views still kept on disk when the last checkpoint
 * ended. */
uint64_t tsdb_held_size(const struct tsdb *db);
/* Log index of the last VACUUM command with 'erases_copies'; 0: none. */
uint64_t tsdb_erased_index(struct tsdb *db);
/* Returns a checkpoint index, or 0 if it is unknown. The last tsdb_clean() has removed all files
 * that only earlier checkpoints need. */
uint64_t tsdb_cleaned_index(const struct tsdb *db);
/* Appends the body of a VACUUM command for the tables that have enough dead rows. Returns false if
 * no table is due. */
bool tsdb_autovacuum_body(struct tsdb *db, uint64_t now_ms, struct buf *body);
/* The same for a full disk: any share of dead rows counts, and so do expired rows and dropped
 * tables. Returns a hash of those causes, or 0 if no vacuum is worth it. */
uint64_t tsdb_autovacuum_body_for_space(struct tsdb *db, uint64_t now_ms, struct buf *body);

/* --- detours ---
 *
 * A compaction that lacks disk space holds up all others, also those that would free space. A
 * checkpoint gives it up if it lists an input as lost, and then chooses among the other parts. That
 * checkpoint might take the run for complete, so a VACUUM command without tables must follow it. */

/* What the leader remembers between detours. It starts with zeros. */
struct vacuum_detour {
    struct lost_parts failed;  /* an input of each compaction that was given up in a row */
    uint64_t checkpoint_index; /* the caller sets these two to the commands of the last detour */
    uint64_t vacuum_index;
};

/* Lists the parts that the next checkpoint should skip. False: the vacuum has nothing else to do, or
 * may skip nothing, as with FULL, COLD and ERASE. All proposed entries must be applied. */
bool tsdb_vacuum_plan_detour(struct tsdb *db, struct vacuum_detour *d, struct lost_parts *skipped);

#endif
