/* SPDX-License-Identifier: Apache-2.0 */
/* Handles line protocol requests that overlap cold rows. Such lines cannot be written during an
 * outage of the object store (safety rule O6).
 *
 * The sender repeats such a request until it succeeds, and may hold back newer ones meanwhile. If a
 * repeat cannot duplicate a row, the lines outside the cold times are therefore stored at once.
 * Otherwise the request should leave nothing behind, so the writes that may fail go first.
 *
 * Any one thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_OUTAGE_H
#define TIDEMARK_TSDB_LINES_LINE_OUTAGE_H

#include "ingest/lines/line_batch.h"
#include "tsdb/state/version.h"
#include "tsdb/store/extent.h"

/* Moves the writes of the tables that may need cold rows to the front. Those of one table keep their
 * order. */
void line_outage_order(struct line_batch *b, const struct version *v);
/* Returns whether a retry of the request cannot duplicate rows: every line has a timestamp, and
 * none is refused. Reads the whole text. Lines for tables that only SQL can write are ignored,
 * because they are stored after all others. */
bool line_outage_is_repeatable(const struct catalog *catalog, const struct line_options *options,
                               struct bytes text);
/* For line_options.left_out: the times of each table in the parts that are cold or being uploaded.
 * The caller owns the result. */
struct extents line_outage_times(const struct version *v);

#endif
