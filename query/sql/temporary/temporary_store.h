/* SPDX-License-Identifier: Apache-2.0 */
/* The temporary relations of one session, kept as the steps (proto/transaction.h) that made them.
 *
 *   catalog of the last compaction | committed steps | open steps
 *
 * A rollback cuts off open steps. A reading catches up with the steps when a statement asks for
 * it, and is built anew if it has steps that were cut off. A commit compacts the steps into plain
 * writes once about a quarter of them is garbage, so a session can fill and empty a table for ever.
 * One thread. */
#ifndef TIDEMARK_SQL_CHANGES_TEMPORARY_TEMPORARY_STORE_H
#define TIDEMARK_SQL_CHANGES_TEMPORARY_TEMPORARY_STORE_H

#include "proto/table_steps.h"
#include "sql/temporary/temporary_reading.h"

struct temporary_store;

struct temporary_store *temporary_store_open(struct settings *settings); /* takes the reference */
void temporary_store_close(struct temporary_store *s);                   /* NULL is fine */

/* The definitions after all steps. Its tables have no series. Borrowed until the next change. */
struct catalog *temporary_store_catalog(const struct temporary_store *s);
/* The bytes of its rows, with those that are not compacted away yet. The steps and the reading
 * each take about so much memory. */
size_t temporary_store_size(const struct temporary_store *s);
size_t temporary_store_open_count(const struct temporary_store *s);
/* Whether an open step has added rows to the table. */
bool temporary_store_has_written(const struct temporary_store *s, const struct table *table);

/* Both add an open step. The errors are those of table_exchange_apply(). */
MUST_CHECK enum err_code temporary_store_define(struct temporary_store *s,
                                                const struct definition_step *d, struct err *e);
void temporary_store_change(struct temporary_store *s, const struct table *table,
                            const struct step *step);

/* Keeps the first 'open_count' of the open steps. */
void temporary_store_rewind(struct temporary_store *s, size_t open_count);
void temporary_store_commit(struct temporary_store *s);

/* With all steps. One reference, the caller's. It does not change while the caller has that, and
 * may outlive the store. */
MUST_CHECK enum err_code temporary_store_read(struct temporary_store *s,
                                              struct temporary_reading **out, struct err *e);
/* Whether a reading is still its current one. */
bool temporary_store_keeps(const struct temporary_store *s, const struct temporary_reading *r);

#endif
