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

enum { MEMBER_SERIES_PATIENCE_MS = 60000 };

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
    /* The current stay at a limit; see member_series_may_find_room(). */
    uint64_t patience_ms; /* when it stops being temporary; 0: no series has been refused */
    uint64_t memory_size; /* of the series, at the last look */
    uint64_t limit_count; /* ts.series.max_count and the budget during that stay */
    uint64_t limit_size;
    /* On the leader: the applied index when the stay began, or 0. Only series without rows in memory
     * can retire, so a checkpoint beyond it is due. */
    uint64_t full_index;
};

void member_series_tick(struct member *m);
/* Adds the empty and the ended series to the body of a CHECKPOINT command. */
void member_series_put_empty(const struct member *m, struct buf *checkpoint);
/* Whether a checkpoint would remove or retire series now. */
bool member_series_can_remove(const struct member *m);
/* Whether ended series are ready to retire, and new series will soon be refused unless they do. */
bool member_series_must_retire(const struct member *m);
/* Whether a sender should repeat the series that the memory budget or ts.series.max_count refuses,
 * because retirement may soon make room. That lasts MEMBER_SERIES_PATIENCE_MS from the first refusal,
 * and starts again when series leave the memory or a limit changes. It works on any node. */
bool member_series_may_find_room(struct member *m);
/* Notes such a refusal. */
void member_series_refused(struct member *m);
/* Retires the series that refreshes have woken, by a checkpoint, a search and another checkpoint.
 * 'retires_woken' is set until that has ended, whatever the search finds. */
void member_series_retire_woken(struct member *m);
/* Whether one of those two checkpoints is due, or the one after the series have reached a limit. */
bool member_series_wants_checkpoint(const struct member *m);
/* Drops the search for empty series when the tsdb is replaced or closed. No step may be running. */
void member_series_forget(struct member *m);

#endif
