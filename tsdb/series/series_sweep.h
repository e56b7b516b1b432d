/* SPDX-License-Identifier: Apache-2.0 */
/* Searches for series without rows, in small steps, and lists them for a CHECKPOINT command
 * (series_removal.h). Only the leader sweeps.
 *
 *   IDLE ── a delete or expiry ──► SEARCHING ──► READY ── a checkpoint ──► CONFIRMING
 *    ▲                                 │           ▲                           │
 *    └────────── none is empty ────────┴───────────┴───────────────────────────┘
 *
 * A checkpoint outdates the list, whether or not it removes the series. The sweep then reads only
 * the listed series again. A series whose rows cannot be read stays.
 *
 * The sweep reads no rows of cold parts. A series stays while an unexpired cold part lists it (rule
 * O8). That takes the part's summary, so a step may wait for the object store (cold_wait.h).
 *
 * Removing series copies the indexes of their table. In a table of more than SWEEP_TABLE_SMALL
 * series, the empty ones therefore wait until they are a sixteenth, a limit is near, or an
 * erasure asks for all of them.
 *
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_SERIES_SERIES_SWEEP_H
#define TIDEMARK_TSDB_SERIES_SERIES_SWEEP_H

#include "tsdb/tsdb.h"

enum { SWEEP_TABLE_SMALL = 65536 };

struct series_sweep;

struct series_sweep *series_sweep_open(void);
void series_sweep_close(struct series_sweep *s); /* NULL is fine */

/* Whether a new search may find something. */
bool series_sweep_may_find(const struct series_sweep *s, const struct tsdb *db);
/* Returns whether a request to erase data is waiting for a search, or for the removal of the series
 * found. */
bool series_sweep_is_awaited(const struct series_sweep *s, const struct tsdb *db);
/* Whether the series take an eighth more memory than when the last search began. */
bool series_sweep_is_outgrown(const struct series_sweep *s, const struct tsdb *db);
/* Whether the last search kept series because it could not read their rows or a summary. */
bool series_sweep_has_failed(const struct series_sweep *s);
/* Whether a search or a confirmation needs further steps. */
bool series_sweep_goes_on(const struct series_sweep *s, const struct tsdb *db);
/* Looks at up to 'count' series, plus all of one small table that has ended series. The view must
 * not be older than that of the last step. */
void series_sweep_step(struct series_sweep *s, struct tsdb *db, const struct tsdb_view *v,
                       size_t count);
/* How many series the list has. 0: there is no current list. */
size_t series_sweep_found(const struct series_sweep *s, const struct tsdb *db);
/* Appends the encoded list of empty series. series_sweep_found() must not be 0. */
void series_sweep_put_list(const struct series_sweep *s, struct buf *out);

/* Searches for an empty series, for a caller that waits for the sweep. Advances *id to the table's
 * next empty series, or by a few thousand series if it finds none. *id becomes UINT64_MAX when no
 * series created up to 'index' is left. Fails if rows cannot be read. Any thread. */
MUST_CHECK enum err_code series_sweep_find(const struct tsdb_view *v, const struct table *t,
                                           uint64_t index, uint64_t *id, bool *found,
                                           struct err *e);

#endif
