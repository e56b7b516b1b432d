/* SPDX-License-Identifier: Apache-2.0 */
/* The table of fates, and the buckets of history that a range of times covers. */
#include "tsdb/rollup/delete_rule.h"

#include "base/check.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/rollup_state.h"

/* The columns are history, a view with a start_offset, and any other view. */
static const enum bucket_fate fates_of_purge[][HOLDER_VIEW + 1] = {
    [DELETE_BY_STATEMENT] = {FATE_FREEZE, FATE_FREEZE, FATE_FOLLOW},
    [DELETE_BY_COMMAND] = {FATE_FREEZE, FATE_FOLLOW, FATE_FOLLOW},
    [DELETE_BY_DROP_CHUNKS] = {FATE_FREEZE, FATE_FREEZE, FATE_FREEZE},
};

struct delete_shape delete_shape_of(enum delete_entrance entrance, bool has_tags,
                                    struct time_range times)
{
    struct delete_shape s = {.entrance = entrance,
                             .has_tags = has_tags,
                             .has_start = times.first > INT64_MIN,
                             .has_end = times.last < INT64_MAX};
    /* drop_chunks() ends at the last stored bucket at the latest. */
    s.has_end |= entrance == DELETE_BY_DROP_CHUNKS;
    s.is_purge = !has_tags && !s.has_start && s.has_end;
    return s;
}

enum bucket_holder bucket_holder_of(const struct table *view)
{
    if (table_is_history(view)) {
        return HOLDER_HISTORY;
    }
    return view->declared.rollup.start_offset.is_set ? HOLDER_VIEW_WITH_OFFSET : HOLDER_VIEW;
}

enum bucket_fate delete_rule_fate(struct delete_shape shape, enum bucket_holder holder)
{
    if (shape.is_purge) {
        CHECK(!shape.has_tags);
        return fates_of_purge[shape.entrance][holder];
    }
    /* With only an upper bound, a delete by tags is most likely meant to save space. */
    bool forgets_series = shape.has_start ? shape.has_tags : !shape.has_end;
    return holder == HOLDER_HISTORY && forgets_series && !shape.is_inexact ? FATE_REMOVE
                                                                           : FATE_FOLLOW;
}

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
