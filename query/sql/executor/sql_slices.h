/* SPDX-License-Identifier: Apache-2.0 */
/* Lets an operator that reduces its input, such as an aggregation or a join that stores it,
 * read that input on all cores.
 *
 * The input must be a chain of operators that handle each row by itself, down to a long scan.
 * The series that the scan has not begun are divided into adjacent slices. A few long series are
 * first cut into ranges of time. The operator
 * keeps the first slice. Each other slice gets a copy of the operator and of the chain, with a
 * context and a thread of its own. The operator then merges the copies in order. So the result
 * depends on the number of cores, but not on which threads were free or fast.
 *
 * A chain may also end at the stored states of a view. The operator then reads the rows that those
 * do not cover after its own slice.
 *
 * The copies are an attempt. If one fails or needs much memory, all are dropped, and the operator
 * reads their series itself. So it alone reports errors and spills. */
#ifndef TIDEMARK_SQL_EXECUTOR_SQL_SLICES_H
#define TIDEMARK_SQL_EXECUTOR_SQL_SLICES_H

#include "sql/executor/executor.h"
#include "tsdb/query/scan.h"

struct sql_reducer {
    /* Takes in the current batch of the input, and returns the bytes that the operator holds.
     * SIZE_MAX: it has spilled. A copy has only its struct sql_operator set at the first call. */
    size_t (*add)(struct sql_operator *op, size_t count);
    /* Takes in what a copy holds. The copy has had at least one batch. */
    void (*merge)(struct sql_operator *op, struct sql_operator *copy);
    size_t size_max; /* that a slice may hold; 0: its part of work_mem */
    bool
        may_be_left; /* the operator has output before its input ends, so a reader may stop early */
    /* Optional: prepares a copy, on the thread of the operator. */
    void (*fork)(struct sql_operator *op, struct sql_operator *copy);
};

struct sql_slice;

/* A member of the operator. It starts as zeros. */
struct sql_slices {
    bool reads_right; /* the input is the right one */
    bool is_decided;
    struct sql_slice *copies; /* while they run and are merged */
    size_t copy_count;
    struct sql_operator
        *rest; /* reads the series of dropped copies, and gives the padded rows of joins */
};

/* Call it between two batches of the input, in place of sql_pull_left(). It may first read any
 * number of batches through the reducer. */
size_t sql_slices_pull(struct sql_slices *s, struct sql_operator *op, const struct sql_reducer *r);
void sql_slices_deinit(struct sql_slices *s);

/* --- the operators of a chain that have a state --- */

/* The methods of a scan at the end of a chain. tsdb/query/scan.h describes them and the positions. */
struct sql_divisible {
    struct scan_progress (*progress)(const struct sql_operator *op);
    void (*cut)(struct sql_operator *op, size_t count, uint64_t rows_min); /* may be NULL */
    /* 'copy' is a new operator of the same plan. */
    void (*fork)(const struct sql_operator *op, struct sql_operator *copy, size_t first,
                 size_t end);
    void (*trim)(struct sql_operator *op, size_t end);
};

extern const struct sql_divisible sql_divisible_rows;
extern const struct sql_divisible sql_divisible_states;

/* The probe side of a hash join, if each of its rows is joined by itself in memory. Else NULL. */
struct sql_operator *sql_join_divided_input(const struct sql_operator *op);
/* Makes a new operator of the same plan probe the rows of 'input', which it takes. The join keeps
 * its build side and its inputs until it is closed. Only the last fork pads the build rows
 * that have no partner, so it must run after the join and the other forks have ended. */
void sql_join_fork(struct sql_operator *op, struct sql_operator *copy, struct sql_operator *input,
                   bool is_last);
bool sql_join_needs_last_fork(const struct sql_operator *op);

#endif
