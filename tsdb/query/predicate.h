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
    size_t position; /* of the column in the table */
    size_t column;   /* the same among those of the rows that are judged; set by the caller */
    enum value_type type;
    enum comparison comparison;
    /* Both ends included; low > high: nothing is. */
    int64_t low, high;          /* integers, BOOL, TIMESTAMP */
    double real_low, real_high; /* DOUBLE, FLOAT */
    bool has_nan;
    struct bytes text; /* STRING, BYTES: the value itself; in the arena */
};

/* Resolves the filter against the table. ERR_INVALID, ERR_NOT_FOUND, ERR_RANGE. */
MUST_CHECK enum err_code predicate_init(struct predicate *p, const struct table *table,
                                        const struct query_column_filter *filter,
                                        struct arena *arena, struct err *e);
/* Whether a row of a block may satisfy it, as far as the statistics of the column say; NULL: it
 * has no value there. */
bool predicate_may_hold(const struct predicate *p, const struct block_header *h,
                        const struct block_column *c);
/* Whether the statistics prove that all its rows satisfy it. */
bool predicate_must_hold(const struct predicate *p, const struct block_header *h,
                         const struct block_column *c);
/* For a comparison of STRING or BYTES with a value. */
bool predicate_holds_for_text(const struct predicate *p, struct bytes text);
/* Clears keep[i] of each row from + i, up to 'to', that does not satisfy it. */
void predicate_judge(const struct predicate *p, const struct rows *rows, size_t from, size_t to,
                     uint8_t *keep);

#endif
