/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the window operator share. window.c collects one partition at a time,
 * window_frame.c finds the frames of its rows, and window_functions.c computes the results.
 *
 * Rows are numbered from the start of their partition, and each call visits them in order. */
#ifndef TIDEMARK_SQL_EXECUTOR_WINDOW_PARTITION_H
#define TIDEMARK_SQL_EXECUTOR_WINDOW_PARTITION_H

#include "sql/executor/executor.h"

struct sql_partition {
    struct sql_operator *op;
    size_t count;
    /* The first row of each group of peers, and then 'count'. Only set if a call needs it. */
    const uint32_t *groups;
    size_t group_count;
    struct sql_vector key; /* the first column of the window's order */
};

struct sql_span {
    size_t start;
    size_t end;
};

/* A window call's position in the current partition. Zeroed at the start of each partition. */
struct sql_window_progress {
    size_t group;           /* peer group of the current row */
    size_t edges[2];        /* start and end of the previous frame, in RANGE mode with an offset */
    struct sql_span summed; /* the rows that the aggregate's state contains */
    int64_t tile_count;     /* argument of ntile(); 0: not evaluated yet */
    size_t known_before;    /* gap filling: 1 + the last row with a value; 0: none */
    /* Gap filling: the next row with a value, or the row count if there is none. */
    size_t known_after;
    /* Gap filling: 1 + the rows that carry the 'prev' and the 'next' argument; 0: none. */
    size_t outside[2];
};

struct sql_window_call {
    const struct sql_plan_call *plan;
    struct sql_datum offsets[2];
    /* The call's arguments or filter have or observe side effects, so they are evaluated at each
     * use. */
    bool is_lazy;
    /* Values for all rows of the partition. 'args' and 'filter' are not set if 'is_lazy' is.
     * 'filter' and 'bounds' are set only if the plan has them. */
    struct sql_vector *args;
    struct sql_vector filter;
    struct sql_vector bounds[2];
    struct sql_window_progress progress;

    struct sql_invocation invocation; /* used if the call is an aggregate */
    struct sql_arena state_arena;
    void *state; /* aggregate state; NULL: not started in this partition */

    union sql_value *values; /* the results of the output batch */
    uint8_t *nulls;
};

static inline bool sql_window_passes_filter(const struct sql_window_call *w, size_t row)
{
    return w->plan->filter == NULL ||
           (!sql_is_null(w->filter, row) && w->filter.values[row].integer != 0);
}

/* --- window.c --- */

/* Evaluates an expression over the operator's input for one row. Only for a lazy call. */
struct sql_vector sql_window_eval(const struct sql_partition *p, const struct sql_expr *e,
                                  size_t row);

/* --- window_frame.c --- */

/* Evaluates and checks the offsets of the frame. */
void sql_frame_prepare(struct sql_operator *op, struct sql_window_call *w);
/* Returns the rows that tie with 'row' in the window's order. p->groups must be set. */
struct sql_span sql_frame_peers(const struct sql_partition *p, struct sql_window_call *w,
                                size_t row);
/* The frame of a row, as up to three spans that are not empty. Returns their number. */
size_t sql_frame_find(const struct sql_partition *p, struct sql_window_call *w, size_t row,
                      struct sql_span spans[3]);

/* --- window_fill.c --- */

/* The value of locf() or interpolate() in a row. */
struct sql_datum sql_window_fill(const struct sql_partition *p, struct sql_window_call *w,
                                 size_t row);

/* --- window_functions.c --- */

/* Whether the call implements locf() or interpolate(). */
bool sql_window_fills(const struct sql_plan_call *call);
bool sql_window_needs_groups(const struct sql_plan_call *call);
/* Stores the results of some rows, from index 'place' of the output on. */
void sql_window_compute(const struct sql_partition *p, struct sql_window_call *w,
                        struct sql_span rows, size_t place);

#endif
