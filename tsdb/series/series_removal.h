/* SPDX-License-Identifier: Apache-2.0 */
/* Removes the series that a CHECKPOINT command lists as empty (cluster version 2).
 *
 *   list:   index varint | table ...
 *   table:  table id varint | runs varint | (gap varint | length varint) ...
 *
 * A run is 'length' consecutive series ids, and starts 'gap' after the end of the one before it.
 * The leader found no row of these series in states from 'index' on (series_sweep.h). Every node
 * must come to the same result without reading a file. So the list counts only if no checkpoint
 * lies between 'index' and the command. All rows written since are then in the memtables, and a
 * series with such a row stays. So does one whose buckets a materialized view has.
 *
 * A compaction reads the series of the checkpoint that decided it. The caller therefore removes
 * nothing while a compaction goes on. */
#ifndef TIDEMARK_TSDB_SERIES_SERIES_REMOVAL_H
#define TIDEMARK_TSDB_SERIES_SERIES_REMOVAL_H

#include "base/bytes.h"
#include "tsdb/state/version.h"

enum { SERIES_REMOVAL_MAX = 4 * 1024 * 1024 }; /* series in one list */

/* Appends one table, with as many of the ascending ids as keep 'out' below about size_max bytes. */
void series_removal_put_table(struct buf *out, uint64_t table_id, const uint64_t *ids, size_t count,
                              size_t size_max);

/* Returns a catalog without the listed series, or NULL if none is removed. The caller owns it. The
 * frozen memory tables must hold all rows since the checkpoint at 'checkpoint_index'. A malformed
 * list takes effect up to the malformed table. Apply lane only. */
struct catalog *series_removal_apply(const struct version *v, uint64_t checkpoint_index,
                                     struct bytes list);

#endif
