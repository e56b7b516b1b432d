/* SPDX-License-Identifier: Apache-2.0 */
/* A hash index for conditions that have no single key, such as an OR of equalities or = ANY.
 *
 * For each branch (match_terms.h) that a row can satisfy, the row has a token: a hash of the branch
 * and of the row's values in it. An array gives a token for each item. The candidates of a probe
 * row are the stored rows that share a token with it. A search merges the lists of its tokens, so
 * it names each candidate once, in stored order. The caller must still test the conditions.
 *
 * Rows may also have key numbers, which a search compares exactly. Threads may share an index. */
#ifndef TIDEMARK_SQL_EXECUTOR_MATCH_INDEX_H
#define TIDEMARK_SQL_EXECUTOR_MATCH_INDEX_H

#include "sql/executor/executor.h"
#include "sql/executor/match_terms.h"

struct sql_match_index;
struct sql_match_search;

struct sql_match_source {
    struct sql_list branches;
    const struct sql_rows *rows;
    struct sql_list columns; /* the trailing columns of 'rows' */
    const uint32_t *keys;    /* by row; NULL: all are 0 */
    size_t count_min;        /* with fewer rows and tokens together, the index would not pay */
};

/* Builds an index in 'a', and resets the scratch arena of 'op'. Returns NULL if the index would not
 * pay or not fit, or if a term fails for some row. */
const struct sql_match_index *sql_match_index_build(struct sql_arena *a, struct sql_operator *op,
                                                    struct sql_match_source source);

/* Prepares the search for the current batch, in the scratch arena of 'op'. Returns NULL if a term
 * fails for some row. */
struct sql_match_search *sql_match_search_batch(const struct sql_match_index *x,
                                                struct sql_operator *op, size_t count);
/* These return the first and the next candidate of a probe row, or SQL_NO_ROW. */
uint32_t sql_match_first(struct sql_match_search *s, size_t row, uint32_t key);
uint32_t sql_match_next(struct sql_match_search *s);

#endif
