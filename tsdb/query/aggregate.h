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
    uint32_t column_id;
    size_t position;      /* position of the column in the table; 0: the timestamp */
    size_t column;        /* position of the column in the decoded rows; set by the caller */
    enum value_type type; /* type of the input column */
    enum value_type type_result;
    const char *name; /* such as "avg(x)"; allocated in the arena */
    bool partial;     /* the caller copies this and the next two fields from the query */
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

/* A counter has gained last - first + sum. */
struct drops {
    double first, last, sum;
};

struct deviation {
    uint64_t base;  /* the first value */
    double mean;    /* mean of (value - base) */
    double squares; /* the sum of the squared distances from the mean */
};

/* The aggregate's function and type select the member of the union. */
struct aggregate_state {
    uint64_t count; /* number of values aggregated */
    bool is_filled; /* the bucket has no values, and gap fill has supplied the result (buckets.h) */
    union {
        /* FIRST, LAST. It is the largest member, so {0} clears the whole union. */
        struct end_value end;
        struct wide_sum wide_sum;   /* SUM, AVG of integers */
        struct real_sum real_sum;   /* SUM, AVG of floating-point numbers */
        struct deviation deviation; /* STDDEV */
        struct drops drops;         /* DROPS */
        uint64_t extreme;           /* MIN, MAX */
        uint64_t filled;            /* the result, if 'is_filled' */
    };
};

/* Resolves the aggregate against the table. ERR_INVALID, ERR_NOT_FOUND. */
MUST_CHECK enum err_code aggregate_init(struct aggregate *a, const struct table *table,
                                        const struct query_aggregate *wanted, struct arena *arena,
                                        struct err *e);
/* The same for a partial scan, which also takes DROPS, FIRST and LAST of strings, and SUM, MIN and MAX of a long numeric. */
MUST_CHECK enum err_code aggregate_init_partial(struct aggregate *a, const struct table *table,
                                                const struct query_aggregate *wanted,
                                                struct arena *arena, struct err *e);

static inline bool aggregate_is_end(const struct aggregate *a)
{
    return a->function == AGGREGATE_FIRST || a->function == AGGREGATE_LAST;
}

/* Whether the state's end.word stands for a string. Only buckets.h can add to such a state. */
static inline bool aggregate_has_string(const struct aggregate *a)
{
    return a->function != AGGREGATE_COUNT && value_is_long(a->type);
}

/* Whether 'v' replaces the value in a state of FIRST or LAST. Among strings of the same time,
 * 'ties_by_value' is left to the caller. */
bool aggregate_takes_end(const struct aggregate *a, const struct aggregate_state *s,
                         struct end_value v);
/* Adds rows [from, to) of one series to the state. */
void aggregate_add(const struct aggregate *a, struct aggregate_state *s, const struct rows *rows,
                   size_t from, size_t to);
/* Returns whether the aggregate can ever be computed from block statistics. A floating-point sum
 * cannot, because it must be added in row order. Neither can a standard deviation. */
bool aggregate_may_know_blocks(const struct aggregate *a);
/* Returns whether the statistics of 'c' suffice to aggregate its block. 'c' is NULL if the block
 * has no value in the column. */
bool aggregate_knows_block(const struct aggregate *a, const struct block_column *c);
/* Adds a whole block from its statistics. Requires aggregate_knows_block(). */
void aggregate_add_block(const struct aggregate *a, struct aggregate_state *s,
                         const struct block_header *h, const struct block_column *c);
/* Merges 'other', the state of different series, into 's'. The same merge order gives bit-identical
 * results. */
void aggregate_merge(const struct aggregate *a, struct aggregate_state *s,
                     const struct aggregate_state *other);
/* Adds a value to the SUM, MIN or MAX of a long numeric, which is empty without values. */
void aggregate_merge_numeric(const struct aggregate *a, struct buf *state, struct bytes value);
/* Computes the final result. Without a value, *null is set and *word is 0. ERR_RANGE: a sum
 * overflows. */
MUST_CHECK enum err_code aggregate_result(const struct aggregate *a,
                                          const struct aggregate_state *s, uint64_t *word,
                                          bool *null, struct err *e);
/* Interpolates linearly between two results, at the fraction at / steps. Integers are rounded. */
uint64_t aggregate_between(const struct aggregate *a, uint64_t from, uint64_t to, size_t at,
                           size_t steps);

#endif
