/* SPDX-License-Identifier: Apache-2.0 */
/* Moves back the watermarks and frozen boundaries that a wrong clock has put into the future
 * (safety-rules-clocks.md Z5).
 *
 * A frozen bucket is the only copy of its rows, so the boundary stops after the last one. Applying
 * an entry reads no file. The proposer therefore looks for that bucket, and the command states it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_REWIND_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_REWIND_H

#include "tsdb/view.h"

/* Any thread. Whether a materialized view has frozen a bucket that lies in the future. */
bool rollup_is_frozen_ahead(const struct version *v, const struct table *view, uint64_t now_ms);
/* Whether the bucket of this time is frozen. */
bool rollup_is_frozen_at(const struct version *v, const struct table *view, uint64_t now_ms);

/* Appends the body of an ACCEPT_CLOCK command. Fails like a scan. Any thread. */
MUST_CHECK enum err_code rollup_rewind_prepare(const struct tsdb_view *v, uint64_t now_ms,
                                               struct buf *body, struct err *e);

/* Applies a valid ACCEPT_CLOCK body to 'next', whose future retention cutoffs are already cleared.
 * Apply lane only. */
void rollup_rewind(struct tsdb *db, struct version *next, struct bytes body, uint64_t index);

#endif
