/* SPDX-License-Identifier: Apache-2.0 */
/* The policy of tiering: which parts cool (rule O1) and which thaw (rule O7). tsdb_tier.h has the
 * functions for the node. Any thread. */
#ifndef TIDEMARK_TSDB_TIER_TIER_PLAN_H
#define TIDEMARK_TSDB_TIER_TIER_PLAN_H

#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/store/part.h"

/* Whether a part has change records that have not expired. Such a part stays local. */
bool tier_plan_has_changes(const struct compaction_rules *tables, const struct part *p);

#endif
