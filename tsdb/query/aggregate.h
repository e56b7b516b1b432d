/* SPDX-License-Identifier: Apache-2.0 */
/* The aggregate functions of a scan (count, sum, avg, ...) and their running state.
 *
 *   zeroed state ── aggregate_add() for each run of rows ── aggregate_result()
 *
 * Nulls are skipped. Integer sums are exact, in 128 bits. Floating-point values are added one
 * by one in the order of the calls, so the same rows in the same order give the same bits.
 *
 * A partial aggregate has no result: SQL reads its state. It follows PostgreSQL's rules. NaN is
 * the greatest value, a sum of negative zeros is a negative zero, and an overflow is recorded.
 *
 * A state belongs to one thread at a time. Several threads may each aggregate some series into
 * states of their own, which aggregate_merge() combines. */
#ifndef TIDEMARK_TSDB_QUERY_AGGREGATE_H
#define TIDEMARK_TSDB_QUERY_AGGREGATE_H

#include "tsdb/codec/block.h"
#include "tsdb/core/arena.h"
#include "tsdb/query/query.h"

struct aggregate {
    enum aggregate_function function;
    uint32_t column_id;          /* of the column */
    size_t position;             /* of the column in the table; 0: the timestamp */
    size_t column;               /* the same among those of the rows; set by the caller */
    enum value_type type;        /* of the column */
    enum value_type type_result; /* of the result */
    const char *name;            /* "avg(x)"; in the arena */
    bool partial;                /* this and the next two: as in the query; set by the caller */
    bool with_nulls;
    bool ties_by_value;
};

/* An integer of 128 bits, in two's complement. */
struct wide_sum {
    uint64_t low, high;
};

struct real_sum {
    double value;
    uint64_t overflows; /* counted only for a partial aggregate */
};

struct end_value {
    uint64_t word;
    int64_t time;
    uint64_t series_id;
    bool is_null;
};

struct deviation {
    uint64_t base;  /* the first value */
    double mean;    /* of the distances from the base */
    double squares; /* the sum of the squared distances from the mean */
};

/* The aggregate's function and type select the member of the union. */
struct aggregate_state {
    uint64_t count; /* values */
    bool is_filled; /* it has no values, and gap fill has given it a result (buckets.h) */
    union {
        struct end_value end;       /* FIRST, LAST; the largest, so that {0} clears all */
        struct wide_sum wide_sum;   /* SUM, AVG of integers */
        struct real_sum real_sum;   /* SUM, AVG of floating-point numbers */
        struct deviation deviation; /* STDDEV */
        uint64_t extreme;           /* MIN, MAX */
        uint64_t filled;            /* the result, if 'is_filled' */
    };
};

/* Resolves the aggregate against the table. ERR_INVALID, ERR_NOT_FOUND. */
MUST_CHECK enum err_code aggregate_init(struct aggregate *a, const struct table *table,
                                        const struct query_aggregate *wanted, struct arena *arena,
                                        struct err *e);
/* Takes in rows [from, to) of one series. */
void aggregate_add(const struct aggregate *a, struct aggregate_state *s, const struct rows *rows,
                   size_t from, size_t to);
/* Whether statistics of blocks can do for it at all: never for a sum of floating-point numbers,
 * which must be made in order, nor for a deviation. */
bool aggregate_may_know_blocks(const struct aggregate *a);
/* Whether the statistics of a column say all that is needed of a block; NULL: the block has no
 * value of it. */
bool aggregate_knows_block(const struct aggregate *a, const struct block_column *c);
/* Then takes in all its rows. */
void aggregate_add_block(const struct aggregate *a, struct aggregate_state *s,
                         const struct block_header *h, const struct block_column *c);
/* Takes in all that 'other' has, of other series. In the same order it gives the same bits. */
void aggregate_merge(const struct aggregate *a, struct aggregate_state *s,
                     const struct aggregate_state *other);
/* *null: there is no value, and the word is 0. ERR_RANGE: a sum does not fit. */
MUST_CHECK enum err_code aggregate_result(const struct aggregate *a,
                                          const struct aggregate_state *s, uint64_t *word,
                                          bool *null, struct err *e);
/* What lies 'at' of so many steps on the way between two results; integers are rounded. */
uint64_t aggregate_between(const struct aggregate *a, uint64_t from, uint64_t to, size_t at,
                           size_t steps);

#endif
