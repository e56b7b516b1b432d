/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the parts that a vacuum (vacuum.h) rewrites next.
 *
 * A part is rewritten if it is older than the run and may hold deleted or expired rows of the run's
 * tables, or rows of a dropped table. Parts whose times overlap in one of those tables may hold
 * replaced rows, and are merged with the parts between them. That is left out if the result would
 * pass LIMIT_MERGE_SIZE_MAX, or if large parts overlap only at their edges, as those of a steady
 * ingest do.
 *
 * The choice depends only on the manifest. Each rewrite leaves less to do, so a run ends. */
#ifndef TIDEMARK_TSDB_VACUUM_VACUUM_PLAN_H
#define TIDEMARK_TSDB_VACUUM_VACUUM_PLAN_H

#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/checkpoint/compaction_task.h"

/* Chooses the next parts to rewrite. The choice is empty if nothing is left to do or no vacuum is
 * running. */
struct part_choice vacuum_plan_choose(const struct merge_state *s);
/* Whether the vacuum run has to rewrite the part. Rows that newer parts replace are not
 * considered. */
bool vacuum_plan_has_dead_rows(const struct vacuum_state *run, const struct tombstones *tombstones,
                               const struct compaction_rules *rules, const struct part *p);

#endif
