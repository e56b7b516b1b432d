/* SPDX-License-Identifier: Apache-2.0 */
/* Says which frozen buckets of history a delete removes. Any thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_HISTORY_TIMES_H
#define TIDEMARK_TSDB_ROLLUP_HISTORY_TIMES_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/view.h"

/* Returns the range in which those buckets of a level start that lie wholly within 'times'. */
struct time_range history_starts_within(const struct table *level, struct time_range times);
/* Whether an end of 'times' lies inside a frozen bucket of the table's history. */
bool history_is_cut(const struct version *v, const struct table *t, struct time_range times);

#endif
