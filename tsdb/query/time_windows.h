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
    bool down;           /* the latest first */
    bool ended;          /* nothing is left */
    int64_t from, until; /* what is left, both included */
    struct bucket_scale scale;
    uint64_t width; /* of the next, in units of time; at least 1 */
    uint64_t width_max;
    /* On the way down, a window ends above the cold rows, so that a scan with a limit needs the
     * object store only if the newer rows are too few. */
    bool has_cold;
    int64_t cold_until;
};

/* From now on they may be four times as wide. */
void time_windows_widen(struct time_windows *w);
/* On the way no row comes before that time. */
void time_windows_skip(struct time_windows *w, int64_t time);
/* Takes the next off what is left. False: there is none. */
bool time_windows_next(struct time_windows *w, int64_t *from, int64_t *until);

#endif
