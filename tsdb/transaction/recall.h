/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the old rows that a write needs from cold parts, and makes recall steps of them
 * (recall_step.h, safety rule O6). It may wait for the object store. Any one thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_RECALL_H
#define TIDEMARK_TSDB_TRANSACTION_RECALL_H

#include "tsdb/tsdb.h"

/* Appends recall steps for the rows of a WRITE or TRANSACTION command that applying would refuse
 * after the view (cold_overlap.h). It stops soon after 'steps' has 'size_max' bytes, so more may be
 * missing then. An invalid command needs no steps, because applying refuses it for that.
 * ERR_UNAVAILABLE: the store cannot be reached. ERR_CORRUPT, ERR_IO, ERR_CANCELLED. */
MUST_CHECK enum err_code recall_make(const struct tsdb_view *v, const struct command *command,
                                     size_t size_max, struct buf *steps, struct err *e);

/* The steps of a transaction after the recall steps that it begins with. */
struct bytes recall_strip(struct bytes transaction);

#endif
