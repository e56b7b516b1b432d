/* SPDX-License-Identifier: Apache-2.0 */
/* Lets an operator that reduces its input, such as an aggregation or a join that stores it, read
 * that input on all cores.
 *
 * The input must be a chain of operators that handle each row by itself, down to a long scan. The
 * series that the scan has not begun are divided into adjacent slices. A few long series are first
 * cut into ranges of time. The operator keeps the first slice. Each other slice gets a copy of the
 * operator and of the chain, with a context and a thread of its own. The operator then merges the
 * copies in order. So the result depends on the number of cores, but not on which threads were free
 * or fast.
 *
 * A chain may also end at the stored states of a view. The operator then reads the rows that those
 * do not cover after its own slice.
 *
 * The parallel read is speculative. If one copy fails or needs much memory, all are dropped, and
 * the operator reads their series itself. So it alone reports errors and spills. */
#ifndef TIDEMARK_SQL_EXECUTOR_SQL_SLICES_H
#define TIDEMARK_SQL_EXECUTOR_SQL_SLICES_H

#include "sql/executor/executor.h"
#include "tsdb/query/scan.h"

struct sql_reducer {
    /* Consumes the current input batch. Returns the bytes that the operator holds, or SIZE_MAX if
     * it has spilled. At the first call on a copy, only its struct sql_operator is initialized. */
    size_t (*add)(struct sql_operator *op, size_t count);
    /* Merges the state of a copy into the operator. The copy has consumed at least one batch. */
    void (*merge)(struct sql_operator *op, struct sql_operator *copy);
    size_t size_max; /* most bytes that one slice may hold; 0: its share of work_mem */
    bool
        may_be_left; /* the operator has output before its input ends, so a reader may stop early */
    /* Optional: prepares a copy, on the thread of the operator. */
    void (*fork)(struct sql_operator *op, struct sql_operator *copy);
};

struct sql_slice;

/* The state of parallel reading, embedded in the reducing operator. It starts zeroed. */
struct sql_slices {
    bool reads_right; /* read the operator's right input instead of its left */
    bool is_decided;
    struct sql_slice *copies; /* the parallel copies; set only while they run and are merged */
    size_t copy_count;
    bool is_last_merge; /* no copy and no row follows the copy that is being merged */
    /* Reads the series of dropped copies, and outputs the unmatched rows of outer joins. */
    struct sql_operator *rest;
};

/* Pulls the next input batch, in place of sql_pull_left(). It may first feed any number of batches
 * to the reducer, in parallel. */
size_t sql_slices_pull(struct sql_slices *s, struct sql_operator *op, const struct sql_reducer *r);
void sql_slices_deinit(struct sql_slices *s);

/* --- stateful operators in a parallel chain --- */

/* The methods of a scan at the end of a chain. tsdb/query/scan.h describes them and the positions. */
struct sql_divisible {
    struct scan_progress (*progress)(const struct sql_operator *op);
    void (*cut)(struct sql_operator *op, size_t count, uint64_t rows_min); /* may be NULL */
    /* Makes 'copy', a new operator of the same plan node, scan the positions [first, end). */
    void (*fork)(const struct sql_operator *op, struct sql_operator *copy, size_t first,
                 size_t end);
    void (*trim)(struct sql_operator *op, size_t end);
};

extern const struct sql_divisible sql_divisible_rows;
extern const struct sql_divisible sql_divisible_states;

/* Returns the probe input of a hash join if it can be read in parallel, because each row is joined
 * independently and in memory. Otherwise returns NULL. */
struct sql_operator *sql_join_divided_input(const struct sql_operator *op);
/* Makes a new operator of the same plan probe the rows of 'input', which it takes. The join keeps
 * its build side and its inputs until it is closed. Only the last fork pads the build rows
 * that have no partner, so it must run after the join and the other forks have ended. */
void sql_join_fork(struct sql_operator *op, struct sql_operator *copy, struct sql_operator *input,
                   bool is_last);
bool sql_join_needs_last_fork(const struct sql_operator *op);

#endif
