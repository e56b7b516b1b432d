/* SPDX-License-Identifier: Apache-2.0 */
/* A private view that shows a snapshot with the steps of an open transaction on top.
 *
 * Scans read it like any other view. The transaction's rows are in one more memory table, which has
 * the dedup rule of the snapshot. Its deletes are tombstones. The steps count as log entries
 * above all real ones, so a delete hides the rows of the snapshot and of earlier steps. Its
 * definitions change a private catalog.
 *
 * When a step adds a series to a table or changes tags, the overlay copies the table's list of
 * series. It changes nothing that it shares with the snapshot.
 *
 * One thread at a time changes an overlay, and no scan of its view may be open meanwhile. */
#ifndef TIDEMARK_TSDB_TRANSACTION_OVERLAY_H
#define TIDEMARK_TSDB_TRANSACTION_OVERLAY_H

#include "tsdb/tsdb.h"

struct overlay;

/* Borrows 'snapshot' until the close. 'catalog' is that of the snapshot or a newer one. Tables that
 * were created after the snapshot are empty. */
struct overlay *overlay_open(struct tsdb_view *snapshot, struct catalog *catalog);
void overlay_close(struct overlay *o); /* NULL is fine */

/* Rebases the overlay onto a later snapshot of the same node, without reading the steps again. The
 * overlay then borrows that snapshot. Returns false if the catalog or the series have changed, in
 * which case the caller needs a new overlay. */
MUST_CHECK bool overlay_move(struct overlay *o, struct tsdb_view *snapshot);

/* Adds steps (proto/transaction.h). The errors are those of a TRANSACTION command, except for its
 * limits. After an error the overlay has the steps before the failed one. */
MUST_CHECK enum err_code overlay_add(struct overlay *o, struct bytes steps, struct err *e);
/* Borrowed from the overlay; never unpin it. */
struct tsdb_view *overlay_view(struct overlay *o);
size_t overlay_size(const struct overlay *o); /* approximate memory use in bytes */

#endif
