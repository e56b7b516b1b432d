/* SPDX-License-Identifier: Apache-2.0 */
/* Applies a TRANSACTION command (proto/transaction.h): all its steps in order, or none.
 *
 * The state cannot be rolled back. A first pass therefore checks every step and every limit
 * (transaction_survey.h) and looks for conflicts (conflicts.h). A second pass, which cannot fail,
 * makes the changes. No step depends on what an earlier step did to tags, so the first pass needs
 * no copy of the state.
 *
 * An update hides the old row with a row tombstone and stores the new one, so it takes effect under every
 * dedup rule. A tombstone hides all rows of its series and time. A change of a hypertable therefore ends
 * with writes that copy the other rows of those times (struct basis).
 *
 * A tombstone hides only the rows of earlier log entries. A row that a later step of the same
 * transaction deletes is therefore not stored at all. */
#ifndef TIDEMARK_TSDB_TRANSACTION_TRANSACTION_APPLY_H
#define TIDEMARK_TSDB_TRANSACTION_TRANSACTION_APPLY_H

#include "tsdb/state/db.h"
#include "tsdb/store/parsed_write.h"

/* Any thread. Whether all steps are valid under a catalog. */
MUST_CHECK enum err_code transaction_check(const struct catalog *catalog, struct bytes body,
                                           struct err *e);
/* Refuses a transaction that transaction_apply() would certainly refuse, and estimates its load. A
 * transaction above LIMIT_MESSAGE_SIZE_MAX is not parsed, because the leader's event loop would
 * miss heartbeats. *parsed is NULL or the parsed form of the transaction's only write. The call may
 * replace it, and the caller owns it. Any thread. */
MUST_CHECK enum err_code transaction_validate(const struct version *v, struct bytes body,
                                              struct parsed_write **parsed, struct tsdb_load *load,
                                              struct err *e);
/* Applies the transaction at result->index. Sets the result's losses and its count of written or
 * updated rows. The errors are those of the equivalent single commands, and ERR_STATE from
 * conflicts_check(). After an error nothing has changed. 'parsed' may be NULL. Runs on the apply
 * lane. */
MUST_CHECK enum err_code transaction_apply(struct tsdb *db, struct bytes body,
                                           struct parsed_write *parsed, struct tsdb_result *result,
                                           struct err *e);

#endif
