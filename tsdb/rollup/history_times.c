/* SPDX-License-Identifier: Apache-2.0 */
/* Compares a range of times with the buckets of the levels of history. */
#include "tsdb/rollup/history_times.h"

#include "tsdb/catalog/history.h"
#include "tsdb/rollup/rollup_state.h"

struct time_range history_starts_within(const struct table *level, struct time_range times)
{
    const struct bucket_scale scale = {level->declared.rollup.width, level->declared.rollup.origin};
    if (times.last == INT64_MAX) {
        return times;
    }
    int64_t end = rollup_round_down(&scale, times.last + 1);
    return end > times.first ? (struct time_range){times.first, end - 1}
                             : (struct time_range){1, 0};
}

static bool is_inside(const struct rollup_state *s, int64_t time)
{
    return time < s->frozen && rollup_round_down(&s->scale, time) != time;
}

bool history_is_cut(const struct version *v, const struct table *t, struct time_range times)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(v->catalog, t, levels);
    bool is = false;
    for (size_t i = 0; i < count; i++) {
        const struct rollup_state *s = rollups_find(v->rollups, levels[i]->id);
        is |= s != NULL && (is_inside(s, times.first) ||
                            (times.last < INT64_MAX && is_inside(s, times.last + 1)));
    }
    return is;
}
