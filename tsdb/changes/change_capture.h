/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the effects of a command into records of the change log (change_record.h).
 *
 * The apply lane calls these functions where a change can no longer fail. They return at once
 * while nothing is recorded, and for a hidden table. */
#ifndef TIDEMARK_TSDB_CHANGES_CHANGE_CAPTURE_H
#define TIDEMARK_TSDB_CHANGES_CHANGE_CAPTURE_H

#include "tsdb/effect/effect.h"
#include "tsdb/state/db.h"

/* An observer (tsdb/apply/observers.h). It omits expired rows, because no reader sees them. */
void change_capture_observe(const struct effect_context *c, const struct effect *x);
/* Records the definitions and retention cutoffs that differ between two catalogs. */
void change_capture_catalog(struct tsdb *db, const struct catalog *before,
                            const struct catalog *after);

#endif
