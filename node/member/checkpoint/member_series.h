/* SPDX-License-Identifier: Apache-2.0 */
/* Series housekeeping on the leader. It finds the empty series for the next checkpoint to remove
 * (tsdb/series/series_sweep.h) and the ended ones for it to retire (retire_search.h).
 * It also tells the state the memory budget of the smallest voter. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SERIES_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SERIES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct member;
struct retire_search;
struct series_sweep;

struct member_series {
    /* The search for empty series; NULL: none, or a running step owns it. */
    struct series_sweep *sweep;
    bool step_running;
    atomic_bool step_stops; /* the step must give up its view instead of reading cold parts */
    bool near_limit;
    bool is_awaited;    /* an erasure waits for the search */
    uint64_t poll_ms;   /* when to look at the budget and the limits again */
    uint64_t began_ms;  /* when the current search began */
    uint64_t search_ms; /* the earliest time for a new search */
    /* The search for ended series; NULL: none, or a running step owns it. */
    struct retire_search *retiring;
    bool retiring_runs;
    uint64_t retiring_ms; /* when that search last began */
    uint64_t interval_ms; /* ts.series.retire_interval */
    bool retires_woken;   /* see member_series_retire_woken() */
    uint64_t
        woken_index; /* its search waits for a checkpoint of this index; 0: it has been asked for */
};

void member_series_tick(struct member *m);
/* Adds the empty and the ended series to the body of a CHECKPOINT command. */
void member_series_put_empty(const struct member *m, struct buf *checkpoint);
/* Whether a checkpoint would remove or retire series now. */
bool member_series_can_remove(const struct member *m);
/* Whether ended series are ready to retire, and new series will soon be refused unless they do. */
bool member_series_must_retire(const struct member *m);
/* Retires the series that refreshes have woken, by a checkpoint, a search and another checkpoint.
 * 'retires_woken' is set until that has ended, whatever the search finds. */
void member_series_retire_woken(struct member *m);
/* Whether one of those two checkpoints is due. */
bool member_series_wants_checkpoint(const struct member *m);
/* Drops the search for empty series when the tsdb is replaced or closed. No step may be running. */
void member_series_forget(struct member *m);

#endif
