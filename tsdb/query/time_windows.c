/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a time range into consecutive, growing windows that end at bucket boundaries. */
#include "tsdb/query/time_windows.h"

#include "base/check.h"

enum { GROWTH = 4 };

/* Returns the time 'distance' away from 'from' in the direction of 'to', but not past 'to'. */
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

struct bucket_times {
    int64_t first;
    int64_t last;
};

static struct bucket_times find_bucket(const struct time_windows *w, int64_t time)
{
    struct bucket_times b = {time, time};
    if (w->scale.width > 0) {
        bucket_range(&w->scale, time, &b.first, &b.last);
    }
    return b;
}

bool time_windows_next(struct time_windows *w, int64_t *from, int64_t *until)
{
    if (w->ended || w->from > w->until) {
        return false;
    }
    CHECK(w->width > 0);
    int64_t far =
        w->down ? go(w->until, w->from, w->width - 1) : go(w->from, w->until, w->width - 1);
    if (w->down && w->has_cold && far <= w->cold_until) {
        int64_t cold_last = find_bucket(w, w->cold_until).last;
        if (cold_last < w->until) {
            far = cold_last + 1;
        }
    }
    const struct bucket_times bucket = find_bucket(w, far);
    *from = w->down && bucket.first > w->from ? bucket.first : w->from;
    *until = !w->down && bucket.last < w->until ? bucket.last : w->until;
    w->ended = w->down ? *from == w->from : *until == w->until;
    if (!w->ended && w->down) {
        w->until = *from - 1;
    } else if (!w->ended) {
        w->from = *until + 1;
    }
    w->width = grow(w->width, w->width_max);
    return true;
}
