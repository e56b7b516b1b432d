/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's care of series: it finds the empty ones for the next checkpoint to remove
 * (tsdb/series/series_sweep.h), and tells the state the memory budget of the smallest voter. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SERIES_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SERIES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct member;
struct series_sweep;

struct member_series {
    struct series_sweep *sweep; /* NULL: none, or a running step has it */
    bool step_running;
    bool near_limit;
    bool is_awaited;    /* by an erasure */
    uint64_t poll_ms;   /* when to look at the budget and the limits again */
    uint64_t began_ms;  /* of the current search */
    uint64_t search_ms; /* no new search before then */
};

void member_series_tick(struct member *m);
/* Adds the empty series to the body of a CHECKPOINT command. */
void member_series_put_empty(const struct member *m, struct buf *checkpoint);
/* Whether a checkpoint would remove series now. */
bool member_series_can_remove(const struct member *m);
/* The state is replaced or closed. No step may be running. */
void member_series_forget(struct member *m);

#endif
