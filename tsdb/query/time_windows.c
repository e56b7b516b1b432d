/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/time_windows.h"

#include "base/check.h"

enum { GROWTH = 4 };

/* 'distance' from one end towards the other, but not beyond that. */
static int64_t go(int64_t from, int64_t to, uint64_t distance)
{
    uint64_t room = from < to ? (uint64_t)to - (uint64_t)from : (uint64_t)from - (uint64_t)to;
    if (distance >= room) {
        return to;
    }
    return (int64_t)(from < to ? (uint64_t)from + distance : (uint64_t)from - distance);
}

static uint64_t grow(uint64_t width, uint64_t max)
{
    return width > max / GROWTH ? max : width * GROWTH;
}

void time_windows_widen(struct time_windows *w)
{
    w->width_max = grow(w->width_max, UINT64_MAX);
}

void time_windows_skip(struct time_windows *w, int64_t time)
{
    if (w->down) {
        w->until = time < w->until ? time : w->until;
    } else {
        w->from = time > w->from ? time : w->from;
    }
}

bool time_windows_next(struct time_windows *w, int64_t *from, int64_t *until)
{
    if (w->ended || w->from > w->until) {
        return false;
    }
    CHECK(w->width > 0);
    int64_t far =
        w->down ? go(w->until, w->from, w->width - 1) : go(w->from, w->until, w->width - 1);
    int64_t first = far;
    int64_t last = far;
    if (w->scale.width > 0) {
        bucket_range(&w->scale, far, &first, &last);
    }
    *from = w->down && first > w->from ? first : w->from;
    *until = !w->down && last < w->until ? last : w->until;
    w->ended = w->down ? *from == w->from : *until == w->until;
    if (!w->ended && w->down) {
        w->until = *from - 1;
    } else if (!w->ended) {
        w->from = *until + 1;
    }
    w->width = grow(w->width, w->width_max);
    return true;
}
