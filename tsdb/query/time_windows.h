/* SPDX-License-Identifier: Apache-2.0 */
/* Divides the time range of a time-ordered scan into consecutive windows. The scan sorts one
 * window at a time, and with a limit reads little more than it returns.
 *
 *   ascending:  |<- w ->|<- 4 w ->| ...        descending:  ... |<- 4 w ->|<- w ->|
 *
 * Each window is four times as wide as the previous one, up to a maximum. Windows end at bucket
 * boundaries. */
#ifndef TIDEMARK_TSDB_QUERY_TIME_WINDOWS_H
#define TIDEMARK_TSDB_QUERY_TIME_WINDOWS_H

#include "tsdb/query/buckets.h"

struct time_windows {
    bool down;           /* descending time order */
    bool ended;          /* nothing is left */
    int64_t from, until; /* the remaining time range, inclusive */
    struct bucket_scale scale;
    uint64_t width; /* width of the next window in the table's time unit; at least 1 */
    uint64_t width_max;
    /* In descending order, a window ends above the cold rows, so that a scan with a limit needs the
     * object store only if the newer rows are too few. */
    bool has_cold;
    int64_t cold_until;
};

/* Lets later windows be four times as wide. */
void time_windows_widen(struct time_windows *w);
/* Skips ahead to 'time' in the scan direction. The caller knows that no row lies in between. */
void time_windows_skip(struct time_windows *w, int64_t time);
/* Takes the next window from the remaining range. Returns false if nothing is left. */
bool time_windows_next(struct time_windows *w, int64_t *from, int64_t *until);

#endif
