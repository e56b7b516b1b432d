/* SPDX-License-Identifier: Apache-2.0 */
/* Bounds the ended series that refreshes wake, because storing a bucket brings its series into memory.
 *
 * Refreshes wake series in rounds. A round takes half of the room under each limit on series, and at
 * most an eighth of the limit. The leader retires those series again before the next round, so that
 * writers keep room for new ones. One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_REFRESH_WAKES_H
#define TIDEMARK_TSDB_ROLLUP_REFRESH_WAKES_H

#include <stdbool.h>
#include <stdint.h>

struct series;
struct table;
struct tsdb_view;

/* One round. It starts as zeros. */
struct refresh_wakes {
    uint64_t count;
    uint64_t size; /* bytes of the series and their twins */
    uint64_t count_max;
    uint64_t size_max;
    bool is_spent; /* a series was refused, and all further ones are */
};

/* Sets the bounds for a slice of the table. There are none while retirement is off. */
void refresh_wakes_set_bounds(struct refresh_wakes *w, const struct tsdb_view *v,
                              const struct table *source);
/* Charges the waking of an ended series to this round's budget. Returns false if the budget is
 * spent, so that the series must wait for the next round. */
bool refresh_wakes_take(struct refresh_wakes *w, const struct series *s);

#endif
