/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the values of one bound of a range join into integer codes. Whatever the type and the
 * comparison, a pair satisfies the bound only if
 *
 *   code of the build row <= code of the probe row
 *
 * The converse holds too, unless the encoding reports that it is inexact. That happens for
 * infinities, for open bounds of the probe side, and for values whose evaluation fails. Such a
 * failure is not reported, because the join's conditions may never need that value.
 *
 * Threads may share a coder once it is initialized. */
#ifndef TIDEMARK_SQL_EXECUTOR_JOIN_RANGE_CODES_H
#define TIDEMARK_SQL_EXECUTOR_JOIN_RANGE_CODES_H

#include "sql/executor/join/joins.h"
#include "sql/planner/joins/range_bounds.h"

/* The range of codes. It is the same for their complements, and leaves INT64_MIN free. */
#define SQL_CODE_MAX (INT64_MAX - 1)
#define SQL_CODE_MIN (INT64_MIN + 1)

/* Returns the index of the bound that gives the starts of an input's ranges. That is one in which
 * the input is the lesser, if there is one. */
static inline uint32_t sql_range_start(const struct sql_range *range, size_t side)
{
    return range->count > 1 && (sql_bound_comparison(range->bounds, side) & SQL_LESS) == 0 ? 1 : 0;
}

/* Evaluates the input's value of a bound for a batch. Returns false if that fails. */
bool sql_range_try_values(const struct sql_range_bound *bound, struct sql_join_input *in,
                          const struct sql_vector *batch, size_t count, struct sql_vector *out);

struct sql_range_coder {
    const struct sql_range_bound *bound; /* NULL: every pair satisfies the bound */
    size_t build_side;                   /* 0: left; 1: right */
    /* For a type that is held by pointer: the build side's values in order. Codes are ranks. */
    const union sql_value *sorted;
    size_t sorted_count;
};

/* All rows of 'build' must be stored. The coder borrows them, and keeps its memory in 'a'. */
void sql_range_coder_init(struct sql_range_coder *coder, struct sql_arena *a,
                          const struct sql_range_bound *bound, struct sql_join_input *build);

/* A batch of either input. */
struct sql_coded_batch {
    const struct sql_vector *vectors;
    size_t count;
    int64_t *codes;
    uint32_t *keys; /* set to SQL_NO_ROW for a row whose null value satisfies no bound */
};

/* Fills in the codes, and returns whether they are exact. */
bool sql_range_encode(const struct sql_range_coder *coder, struct sql_join_input *in,
                      struct sql_coded_batch batch);

/* The least restrictive value that some rows of one input have in a bound. Starts zeroed. */
struct sql_extreme {
    enum {
        SQL_EXTREME_NONE, /* the rows have only nulls */
        SQL_EXTREME_VALUE,
        SQL_EXTREME_ANY, /* a row may satisfy the bound with any partner */
    } kind;
    union sql_value value;
};

/* The batch must not be empty. The result lives as long as the batch. */
struct sql_extreme sql_extreme_of_batch(const struct sql_range_bound *bound,
                                        struct sql_join_input *in, const struct sql_vector *batch,
                                        size_t count);
/* Makes 'e' cover further rows of the input 'side'. */
void sql_extreme_widen(const struct sql_range_bound *bound, size_t side, struct sql_extreme *e,
                       struct sql_extreme more);
/* Whether rows of the input 'side' and rows of the other input may satisfy the bound. */
bool sql_extremes_meet(const struct sql_range_bound *bound, size_t side, struct sql_extreme own,
                       struct sql_extreme other);

/* Tells the scans of the other input the least restrictive value of each bound. All rows of 'in'
 * must be stored. */
void sql_range_publish_extremes(struct sql_join_input *in);

#endif
