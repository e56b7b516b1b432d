/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the window operator share. window.c collects one partition at a time,
 * window_frame.c finds the frames of its rows, and the other files compute the results.
 *
 * Rows are numbered from the start of their partition, and each call visits them in order. */
#ifndef TIDEMARK_SQL_EXECUTOR_WINDOW_PARTITION_H
#define TIDEMARK_SQL_EXECUTOR_WINDOW_PARTITION_H

#include "sql/executor/window/partition_rows.h"

/* A position among the groups of rows that tie in the window's order. It only moves forward. */
struct sql_peer_group {
    size_t number; /* from 1; 0: before the first group */
    struct sql_span rows;
};

/* A window call's position in the current partition. Zeroed at the start of each partition. */
struct sql_window_progress {
    struct sql_peer_group peers;          /* of the current row */
    struct sql_peer_group edge_groups[2]; /* at the edges of the frame, in GROUPS mode */
    size_t edges[2];     /* start and end of the previous frame, in RANGE mode with an offset */
    int64_t tile_count;  /* argument of ntile(); 0: not evaluated yet */
    size_t known_before; /* gap filling: 1 + the last row with a value; 0: none */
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
    /* Columns of the partition. 'args' and 'filter' are not set if 'is_lazy' is.
     * 'filter' and 'bounds' are set only if the plan has them. */
    size_t *args;
    size_t filter;
    size_t bounds[2];
    const size_t *keys;   /* of the window's order */
    bool has_integer_key; /* the first key is compared as an integer, as times are */
    struct sql_window_progress progress;

    struct sql_invocation invocation;
    struct sql_window_aggregate *aggregate; /* NULL for other functions */

    union sql_value *values; /* the results of the output batch */
    uint8_t *nulls;
};

static inline bool sql_window_passes_filter(struct sql_partition *p,
                                            const struct sql_window_call *w, size_t row)
{
    if (w->plan->filter == NULL) {
        return true;
    }
    struct sql_datum passes = sql_partition_at(p, w->filter, row);
    return !passes.null && passes.value.integer != 0;
}

/* --- window.c --- */

/* Evaluates an expression over the operator's input for one row. Only for a lazy call. */
struct sql_vector sql_window_eval(struct sql_partition *p, const struct sql_expr *e, size_t row);

/* --- window_frame.c --- */

/* Evaluates and checks the offsets of the frame. */
void sql_frame_prepare(struct sql_operator *op, struct sql_window_call *w);
/* Returns the rows that tie with 'row' in the window's order. */
struct sql_span sql_frame_peers(struct sql_partition *p, struct sql_window_call *w, size_t row);
/* The frame of a row, as up to three spans that are not empty. Returns their number. */
size_t sql_frame_find(struct sql_partition *p, struct sql_window_call *w, size_t row,
                      struct sql_span spans[3]);

/* --- window_aggregates.c --- */

struct sql_window_aggregate *sql_window_aggregate_open(struct sql_partition *p,
                                                       struct sql_window_call *w);
void sql_window_aggregate_close(struct sql_window_aggregate *a); /* NULL is fine */
/* sql_window_compute() for an aggregate. */
void sql_window_aggregate_rows(struct sql_window_aggregate *a, struct sql_span rows, size_t place);

/* --- window_fill.c --- */

/* The value of locf() or interpolate() in a row. */
struct sql_datum sql_window_fill(struct sql_partition *p, struct sql_window_call *w, size_t row);

/* --- window_functions.c --- */

/* Whether the call implements locf() or interpolate(). */
bool sql_window_fills(const struct sql_plan_call *call);
/* Stores the results of some rows, from index 'place' of the output on. */
void sql_window_compute(struct sql_partition *p, struct sql_window_call *w, struct sql_span rows,
                        size_t place);

#endif
