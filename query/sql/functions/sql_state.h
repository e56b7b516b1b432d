/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an aggregate as bytes that can be stored, and merged with other such bytes later.
 *
 *   rows ── PARTIAL ──► state ── FINAL, FINISH ──► result
 *   finished values ── RESTORE ──► state ── COMBINE ──► state
 *
 * sql_state_format.h has the layouts. A state does not name its aggregate or the types of the
 * arguments, so whoever stores it must remember the call. Any bytes may be given as a state. Those
 * that are malformed fail the statement with an SQLSTATE of class 22. A failure sets the context's error.
 *
 * A call with DISTINCT or ORDER BY has no such state. FILTER belongs to the step that reads rows.
 * Sums of floats depend on the order of the merges in their last digits. Among rows that min(),
 * max(), first() or last() finds equal, the order of the merges decides, as that of rows does. */
#ifndef TIDEMARK_SQL_FUNCTIONS_SQL_STATE_H
#define TIDEMARK_SQL_FUNCTIONS_SQL_STATE_H

#include "sql/functions/sql_function.h"

/* A call of an aggregate, as the binder has resolved it. */
struct sql_state_call {
    const struct sql_function *function;
    enum sql_type result;
    size_t count;
    enum sql_type types[SQL_SIGNATURE_SIZE];
};

enum sql_merging {
    SQL_MERGES_NEVER, /* the aggregate has no storable state */
    SQL_MERGES_ALWAYS,
    /* A state covers all the time from its first row to its last. States merge in any order, but
     * the statement fails with SQLSTATE 22023 if two of them share an instant. */
    SQL_MERGES_DISJOINT_TIMES,
};

enum sql_merging sql_state_merging(const struct sql_state_call *call);
/* With SQL_MERGES_DISJOINT_TIMES: the index of the argument that has the times, or the summaries
 * that rollup() joins. */
size_t sql_state_time_argument(const struct sql_state_call *call);
/* Whether two calls with equal arguments have the same state, as stddev() and variance() do. */
bool sql_state_is_shared(const struct sql_state_call *a, const struct sql_state_call *b);

/* Everything below applies only to calls that have a storable state. */

/* --- as functions of a plan --- */

enum sql_state_step {
    SQL_STATE_PARTIAL, /* an aggregate: the call's own arguments → bytea, never null */
    SQL_STATE_COMBINE, /* an aggregate: bytea → bytea, never null. It skips nulls. */
    SQL_STATE_FINAL,   /* an aggregate: bytea → the call's result. It skips nulls. */
    /* A scalar function: bytea -> the call's result. A null state means no rows. */
    SQL_STATE_FINISH,
    SQL_STATE_RESTORE, /* a scalar function: the values of sql_state_parts() → bytea */
};

/* Returns a function that performs 'step' for the aggregate call, and that the executor runs like
 * any other. It has concrete types, and lives in 'a'. */
const struct sql_function *sql_state_function(struct sql_arena *a,
                                              const struct sql_state_call *call,
                                              enum sql_state_step step);

/* --- from finished values --- */

enum { SQL_STATE_PARTS_MAX = 6 };

/* A finished value that is needed to restore a state: the result of an aggregate over the same
 * rows. For example, avg(x) needs avg(x) and count(x), and last(x, t) needs last(x, t) and max(t). */
struct sql_state_part {
    const char *function; /* name of the aggregate; NULL: the call itself */
    unsigned arguments;   /* bit i is set if the aggregate takes argument i of the call */
    enum sql_type type;   /* the type to which the caller converts the value */
};

/* Lists the aggregate results from which the call's state can be restored, and returns their
 * number. Returns 0 if that is impossible, as with twa(). */
size_t sql_state_parts(const struct sql_state_call *call,
                       struct sql_state_part parts[SQL_STATE_PARTS_MAX]);

/* --- on the state of an accumulator. 'call' is the one that its step() gets. --- */

/* Appends the encoded state to 'out'. The state may take further rows afterwards. */
bool sql_state_encode(struct sql_call *call, const void *state, struct buf *out);
/* Merges an encoded state, which is only borrowed, into 'state'. That may already have rows, and
 * may take more. */
bool sql_state_merge(struct sql_call *call, void *state, struct bytes encoded);

#endif
