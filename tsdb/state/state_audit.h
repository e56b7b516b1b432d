/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the whole state against the rules that span features. Tests run it after each applied entry.
 *
 *   - Each series is in exactly one place: active, woken, or in one ended file.
 *   - Each twin has its source.
 *   - Each clean bucket that is not frozen equals its rows, or the buckets of the view beneath it.
 *   - The levels of history are those that their table implies.
 *   - The counts behind quotas and limits equal a recount.
 *
 * It reads all rows beneath the views, but never waits for the object store. It skips the
 * series and buckets that a cold or corrupt part keeps it from reading, and each bucket for which
 * the view's query fails. Any other failed read is a fault. Apply lane only. */
#ifndef TIDEMARK_TSDB_STATE_STATE_AUDIT_H
#define TIDEMARK_TSDB_STATE_STATE_AUDIT_H

#include "base/err.h"

struct rollup_engine;
struct tsdb;

/* ERR_STATE: a rule is broken. 'engines' has two items, one for each side of a comparison. If it is NULL, the buckets of state views are not checked. */
MUST_CHECK enum err_code state_audit(struct tsdb *db, struct rollup_engine *const *engines,
                                     struct err *e);

#endif
