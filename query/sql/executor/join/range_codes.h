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

/* Tells the scans of the other input the least restrictive value of each bound. All rows of 'in'
 * must be stored. */
void sql_range_publish_extremes(struct sql_join_input *in);

#endif
