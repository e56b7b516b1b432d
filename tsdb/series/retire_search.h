/* SPDX-License-Identifier: Apache-2.0 */
/* Searches for series that have ended and for ended files to rewrite, in small steps, and lists them
 * for a CHECKPOINT command (retirement.h). Only the leader searches.
 *
 *   IDLE ──► FINDING ──► MEASURING ──► READY ◄─┐ a checkpoint without the list:
 *    ▲          │            │           │ └───┘ written series leave it
 *    └──────────┴────────────┴───────────┘ nothing is found, or a retirement is applied
 *
 * A series has ended if it was not written since the search before, and its last row lies
 * ts.series.retire_after before the table's newest row or the present. So a backfill keeps its series.
 * Retiring copies the indexes of a table, and therefore waits until a quarter of it has ended.
 * Near a limit on series, a sixteenth is enough. The twins of a materialized view follow their series.
 * The hidden table of a rewrite gets all ended series again. Near a limit, it keeps only
 * those whose keys are in memory in the original table.
 *
 * A series whose rows cannot be read stays. No step waits for the object store. One thread at a time. */
#ifndef TIDEMARK_TSDB_SERIES_RETIRE_SEARCH_H
#define TIDEMARK_TSDB_SERIES_RETIRE_SEARCH_H

#include "base/bytes.h"
#include "tsdb/view.h"

struct retire_search;

struct retire_search *retire_search_open(void);
void retire_search_close(struct retire_search *s); /* NULL is fine */
/* Tells the search the wall time, and whether the series are near a limit. A table whose writes are
 * all refused gets no newer row. So after ts.series.retire_after near a limit, only the present counts. */
void retire_search_observe(struct retire_search *s, uint64_t wall_ms, bool is_near_limit);
/* Whether a search or its list needs another step. An erasure starts a search in this way. */
bool retire_search_goes_on(const struct retire_search *s, const struct tsdb *db);
/* Whether a step would begin a search that may find something. */
bool retire_search_may_find(const struct retire_search *s, struct tsdb *db);
/* Reads up to 'count' series in the view, which must not be older than that of the last step. */
void retire_search_step(struct retire_search *s, struct tsdb *db, const struct tsdb_view *v,
                        size_t count);
/* The list for the next checkpoint; empty: there is none. Valid until the next step. */
struct bytes retire_search_list(const struct retire_search *s, const struct tsdb *db);
/* Whether an erasure or a corrupt file waits for the list. */
bool retire_search_is_urgent(const struct retire_search *s);
/* Asks for an extra search, for the series that refreshes have woken (tsdb/rollup/refresh_wakes.h).
 * It takes any number of ended series from a table that has some in files. */
void retire_search_ask_extra(struct retire_search *s);
/* Whether that search has yet to end, by finding nothing or by a retirement. */
bool retire_search_has_extra(const struct retire_search *s);

#endif
