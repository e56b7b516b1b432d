/* SPDX-License-Identifier: Apache-2.0 */
/* How many series the state has, and how many it may have. Any thread. */
#ifndef TIDEMARK_TSDB_TSDB_SERIES_H
#define TIDEMARK_TSDB_TSDB_SERIES_H

#include <stdbool.h>
#include <stdint.h>

struct series_limits;
struct tsdb;

/* The memory that series may take on the smallest voter, in bytes; 0: no limit. Once they take
 * that much, tsdb_validate() refuses the commands that would add series. */
void tsdb_series_set_budget(struct tsdb *db, uint64_t size);
uint64_t tsdb_series_budget(const struct tsdb *db);
uint64_t tsdb_series_memory(const struct tsdb *db); /* approximate, in bytes */
struct series_limits tsdb_series_limits(struct tsdb *db);
/* Whether the series have reached seven eighths of one of the limits, or of the budget. */
bool tsdb_series_are_near_limit(struct tsdb *db);
/* Bytes of the series files of the last checkpoint. */
uint64_t tsdb_series_files_size(const struct tsdb *db);
/* How many series were removed since the state was opened. */
uint64_t tsdb_series_removed(const struct tsdb *db);

/* How many ended series have woken since the state was opened. */
uint64_t tsdb_series_woken(const struct tsdb *db);
/* Whether the last tsdb_apply() has failed without any effect, because an ended file is unreadable.
 * The caller may apply the entry again after a repair (rule Y2). Owner thread only. */
bool tsdb_awaits_repair(const struct tsdb *db);

#endif
