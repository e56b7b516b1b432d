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

/* Prepares the index condition of 'k', borrowing all arguments. Returns NULL if the index is not
 * partial. The other functions treat NULL as a condition that every row meets. */
struct sql_index_filter *sql_index_filter_open(struct sql_context *c, const struct table *t,
                                               const struct constraint *k);
void sql_index_filter_close(struct sql_index_filter *f);
/* Evaluates the condition for all rows of a batch, which may be NULL. */
void sql_index_filter_read(struct sql_index_filter *f, const struct write_batch *w,
                           struct buf *out);
/* Whether a row meets the condition, according to the 'results' of sql_index_filter_read(). */
bool sql_index_filter_passes(const struct sql_index_filter *f, const struct buf *results,
                             size_t row);
/* Returns the condition in the form for key_lookup_set_condition(). It lives as long as the
 * filter. */
const struct key_condition *sql_index_filter_condition(const struct sql_index_filter *f);

/* Whether 'given', which may be NULL, implies the index condition of 'k'. That is recognized only
 * if each AND operand of the index condition is also an AND operand of 'given'. */
bool sql_index_condition_follows(struct sql_arena *a, const struct table *t,
                                 const struct constraint *k, const struct sql_node *given);

#endif
