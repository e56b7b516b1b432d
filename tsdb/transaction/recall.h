/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the old rows that a write needs from cold parts, and makes recall steps of them
 * (recall_step.h, safety rule O6). It may wait for the object store. Any one thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_RECALL_H
#define TIDEMARK_TSDB_TRANSACTION_RECALL_H

#include "tsdb/tsdb.h"

/* Appends recall steps for the rows of a WRITE or TRANSACTION command that need cold parts in view
 * 'v' (cold_overlap.h). Stops soon after 'steps' reaches 'size_max' bytes, so the steps may be
 * incomplete. An invalid command gets no steps, because it is refused anyway. Returns
 * ERR_UNAVAILABLE if the object store is unreachable. Other errors: ERR_CORRUPT, ERR_IO,
 * ERR_CANCELLED. */
MUST_CHECK enum err_code recall_make(const struct tsdb_view *v, const struct command *command,
                                     size_t size_max, struct buf *steps, struct err *e);

/* Appends a recall step for the rows of a stored table that have replaced a row in another part.
 * The old row then has a tombstone, so a vacuum removes it without merging the two parts. Only
 * parts that begin at or before 'index' count. It looks at some series from *series_id on. If it
 * finds nothing, it advances *series_id, to UINT64_MAX after the last one. The errors are those of
 * recall_make(). */
MUST_CHECK enum err_code recall_replaced(const struct tsdb_view *v, const struct table *t,
                                         uint64_t index, uint64_t *series_id, struct buf *steps,
                                         struct err *e);

/* Returns the steps of a transaction without its leading recall steps. */
struct bytes recall_strip(struct bytes transaction);

#endif
