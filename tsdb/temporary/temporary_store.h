/* SPDX-License-Identifier: Apache-2.0 */
/* The temporary relations of one session, kept as the steps (proto/transaction.h) that made them.
 *
 *   catalog of the last compaction | committed steps | open steps
 *
 * A rollback discards open (uncommitted) steps. The readable view (temporary_reading.h) catches up
 * with the steps when a statement asks for it, and is rebuilt if it has discarded steps. A commit
 * compacts the steps into plain writes once about a quarter of them is garbage, so a session can
 * fill and empty a table for ever. One thread. */
#ifndef TIDEMARK_TSDB_TEMPORARY_TEMPORARY_STORE_H
#define TIDEMARK_TSDB_TEMPORARY_TEMPORARY_STORE_H

#include "proto/table_steps.h"
#include "tsdb/temporary/temporary_reading.h"

struct temporary_store;

/* Takes over the reference to 'settings'. */
struct temporary_store *temporary_store_open(struct settings *settings);
void temporary_store_close(struct temporary_store *s); /* NULL is fine */

/* Returns the catalog after all steps, borrowed until the next change. Its tables have no
 * series. */
struct catalog *temporary_store_catalog(const struct temporary_store *s);
/* Returns the bytes of the stored rows, including dead rows that are not compacted away yet. The
 * steps and the readable view each take about this much memory. */
size_t temporary_store_size(const struct temporary_store *s);
size_t temporary_store_open_count(const struct temporary_store *s);
/* Whether an uncommitted step has added rows to the table. */
bool temporary_store_has_written(const struct temporary_store *s, const struct table *table);

/* These two add an uncommitted step. The errors are those of table_exchange_apply(). */
MUST_CHECK enum err_code temporary_store_define(struct temporary_store *s,
                                                const struct definition_step *d, struct err *e);
void temporary_store_change(struct temporary_store *s, const struct table *table,
                            const struct step *step);

/* Rolls back all uncommitted steps but the first 'open_count'. */
void temporary_store_rewind(struct temporary_store *s, size_t open_count);
void temporary_store_commit(struct temporary_store *s);

/* Gets a readable view that includes all steps. The caller owns one reference. The view does not
 * change while the caller holds it, and may outlive the store. */
MUST_CHECK enum err_code temporary_store_read(struct temporary_store *s,
                                              struct temporary_reading **out, struct err *e);
/* Whether 'r' is still the store's current readable view. */
bool temporary_store_keeps(const struct temporary_store *s, const struct temporary_reading *r);

#endif
