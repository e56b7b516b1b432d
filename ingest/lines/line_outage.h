/* SPDX-License-Identifier: Apache-2.0 */
/* What a request in the line protocol does about cold rows, which an outage of the store can keep it
 * from writing (safety rule O6).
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
/* Reads all of the text. Whether every line for a plain table has a time, and none is refused.
 * The lines for other tables do not matter, because they are stored only after all of these. */
bool line_outage_is_repeatable(const struct catalog *catalog, const struct line_options *options,
                               struct bytes text);
/* For line_options.left_out: the times of each table in the parts that are cold or being uploaded.
 * The caller owns the result. */
struct extents line_outage_times(const struct version *v);

#endif
