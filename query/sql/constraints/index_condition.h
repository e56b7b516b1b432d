/* SPDX-License-Identifier: Apache-2.0 */
/* The condition of a partial unique index. A row that does not meet it has no key in that index,
 * like a row with a null in the key. So a row that enters the condition adds its key, and a row that
 * leaves it removes its key. The condition is immutable, so all sessions agree on these rows.
 *
 * It runs in a context of its own, because a commit checks keys outside any statement. An error is
 * passed to the context that has opened it. */
#ifndef TIDEMARK_SQL_CHANGES_KEYS_INDEX_CONDITION_H
#define TIDEMARK_SQL_CHANGES_KEYS_INDEX_CONDITION_H

#include "sql/parser/sql_ast.h"
#include "tsdb/query/row_key.h"

struct sql_index_filter;

/* Borrows all. NULL: 'k' is not partial. The other functions take that for a condition that every
 * row meets. */
struct sql_index_filter *sql_index_filter_open(struct sql_context *c, const struct table *t,
                                               const struct constraint *k);
void sql_index_filter_close(struct sql_index_filter *f);
/* Evaluates the condition for all rows of a batch, which may be NULL. */
void sql_index_filter_read(struct sql_index_filter *f, const struct write_batch *w,
                           struct buf *out);
/* Whether a row of the batch that was read into 'results' meets it. */
bool sql_index_filter_passes(const struct sql_index_filter *f, const struct buf *results,
                             size_t row);
/* For key_lookup_set_condition(). It lives as long as the filter. */
const struct key_condition *sql_index_filter_condition(const struct sql_index_filter *f);

/* Whether every row of 't' that meets 'given' also meets the condition of 'k'. It knows that only if
 * each part of that condition between ANDs is also such a part of 'given', which may be NULL. */
bool sql_index_condition_follows(struct sql_arena *a, const struct table *t,
                                 const struct constraint *k, const struct sql_node *given);

#endif
