/* SPDX-License-Identifier: Apache-2.0 */
/* A linearizability check. One client writes increasing values to a row while others read it, which
 * detects a stale read at once. Part of load.h.
 *
 * A read that began when value a was acknowledged, or had been seen by another read, and that ends
 * when value b was the last one sent, must see a value from a to b.
 *
 * Writer and readers each have one call open. A write without an answer is repeated with the same
 * request id until it has one. */
#ifndef TIDEMARK_CLUSTER_TESTS_REGISTER_H
#define TIDEMARK_CLUSTER_TESTS_REGISTER_H

#include "cluster-tests/driver/cluster.h"
#include "cluster-tests/driver/row_book.h"

struct reg;

/* The range of values that a linearizable read may return. */
struct reg_bounds {
    uint64_t low;  /* highest value acknowledged, or seen by a finished read */
    uint64_t sent; /* the last value that was sent */
};

/* Returns whether a read's result 'value' (0: no row) is legal, and raises b->low to it. 'low' is
 * b->low from when the read began. */
bool reg_bounds_judge(struct reg_bounds *b, uint64_t low, uint64_t value);

/* Creates the register as the row (series 0, key 0) of 'book', which it borrows. */
struct reg *reg_open(struct cluster *c, struct row_book *book);
/* Frees the register. No call may be in flight. */
void reg_close(struct reg *r);
void reg_turn(struct reg *r, uint64_t now_us, bool draining);
/* Whether no call is in flight. */
bool reg_is_idle(const struct reg *r);
/* If a write is waiting for a retry, leaves its outcome unknown and stops the writer. */
void reg_give_up(struct reg *r);
uint64_t reg_reads(const struct reg *r);
/* Describes the first illegal read, or returns NULL if there was none. */
const char *reg_fault(const struct reg *r);

#endif
