/* SPDX-License-Identifier: Apache-2.0 */
/* The stretches of time that a scan reads which answers in the order of time: one behind
 * the other, from one end of the rows to the other, so that only those of one of them
 * wait to be sorted, and a scan with a limit reads little more than it gives.
 *
 *   |<- 4 w ->|<- w ->|  up            |<- w ->|<- 4 w ->|  down
 *
 * Each is four times as wide as the one before, up to a greatest width. They end where
 * buckets do. */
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
};

/* From now on they may be four times as wide. */
void time_windows_widen(struct time_windows *w);
/* On the way no row comes before that time. */
void time_windows_skip(struct time_windows *w, int64_t time);
/* Takes the next off what is left. False: there is none. */
bool time_windows_next(struct time_windows *w, int64_t *from, int64_t *until);

#endif
