/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates a column filter of a scan, on rows and on block statistics.
 *
 * A numeric comparison is stored as the range of values that satisfy it, or for NOT_EQUAL that
 * do not. The same range then tests a row and a block's minimum and maximum. A null satisfies
 * only IS_NULL, and a NaN lies only in a range with 'has_nan'.
 * A predicate is immutable. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_PREDICATE_H
#define TIDEMARK_TSDB_QUERY_PREDICATE_H

#include "tsdb/codec/block.h"
#include "tsdb/core/arena.h"
#include "tsdb/query/query.h"

struct predicate {
    uint32_t column_id;
    size_t position; /* position of the column in the table */
    size_t column;   /* position of the column in the rows that are tested; set by the caller */
    enum value_type type;
    enum comparison comparison;
    /* The inclusive range of values. It is empty if low > high. */
    int64_t low, high;          /* integers, BOOL, TIMESTAMP */
    double real_low, real_high; /* DOUBLE, FLOAT */
    bool has_nan;
    struct bytes text; /* STRING, BYTES: the value itself; in the arena */
};

/* Resolves the filter against the table. ERR_INVALID, ERR_NOT_FOUND, ERR_RANGE. */
MUST_CHECK enum err_code predicate_init(struct predicate *p, const struct table *table,
                                        const struct query_column_filter *filter,
                                        struct arena *arena, struct err *e);
/* Returns whether the column's statistics allow some row of the block to match. 'c' is NULL if the
 * block has no value in the column. */
bool predicate_may_hold(const struct predicate *p, const struct block_header *h,
                        const struct block_column *c);
/* Returns whether the statistics prove that all rows of the block match. */
bool predicate_must_hold(const struct predicate *p, const struct block_header *h,
                         const struct block_column *c);
/* Evaluates a STRING or BYTES comparison for one value. */
bool predicate_holds_for_text(const struct predicate *p, struct bytes text);
/* Tests rows [from, to), and clears keep[i] if row from + i does not match. */
void predicate_judge(const struct predicate *p, const struct rows *rows, size_t from, size_t to,
                     uint8_t *keep);
/* The same for a comparison of n numbers, regardless of nulls. */
void predicate_judge_numbers(const struct predicate *p, const uint64_t *words, size_t n,
                             uint8_t *keep);

#endif
