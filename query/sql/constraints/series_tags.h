/* SPDX-License-Identifier: Apache-2.0 */
/* The tags that written rows will have. A series keeps the tags that it was created with, whatever a
 * later row brings. */
#ifndef TIDEMARK_SQL_CHANGES_KEYS_SERIES_TAGS_H
#define TIDEMARK_SQL_CHANGES_KEYS_SERIES_TAGS_H

#include "sql/transaction/transaction_state.h"

/* Whether the table has a tag that belongs to a series, and is no part of its key. */
bool sql_has_series_tags(const struct table *table);
/* Replaces the tags of each series in 'w', which is about to be written, by the tags that later
 * reads will return. */
void sql_take_series_tags(struct sql_transaction *t, struct sql_context *c, struct write_batch *w);

#endif
