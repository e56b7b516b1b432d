/* SPDX-License-Identifier: Apache-2.0 */
/* The tags that written rows will have. A series keeps the tags that it was created with, whatever a
 * later row brings. */
#ifndef TIDEMARK_SQL_CHANGES_KEYS_SERIES_TAGS_H
#define TIDEMARK_SQL_CHANGES_KEYS_SERIES_TAGS_H

#include "sql/transaction/transaction_state.h"

/* Whether the table has a tag that belongs to a series, and is no part of its key. */
bool sql_has_series_tags(const struct table *table);
/* Gives the series of rows that are about to be written the tags that they will be read with. */
void sql_take_series_tags(struct sql_transaction *t, struct sql_context *c, struct write_batch *w);

#endif
