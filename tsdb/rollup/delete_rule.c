/* SPDX-License-Identifier: Apache-2.0 */
/* The table of fates, and the buckets of history that a range of times covers. */
#include "tsdb/rollup/delete_rule.h"

#include "base/check.h"
#include "tsdb/catalog/history.h"
#include "tsdb/query/buckets.h"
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

/* Finds the frozen bucket of 'time' in the coarsest level that has one. */
static bool find_frozen(const struct version *v, const struct table *t, int64_t time,
                        struct time_range *out)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    for (size_t i = history_levels_of(v->catalog, t, levels); i-- > 0;) {
        const struct rollup_state *s = rollups_find(v->rollups, levels[i]->id);
        if (s != NULL && time < s->frozen) {
            bucket_range(&s->scale, time, &out->first, &out->last);
            return true;
        }
    }
    return false;
}

bool history_is_cut(const struct version *v, const struct table *t, struct time_range times)
{
    struct time_range cut[2];
    return history_passed_times(v, t, times, true, cut) > 0;
}

size_t history_passed_times(const struct version *v, const struct table *t, struct time_range times,
                            bool removes, struct time_range out[2])
{
    bool starts_frozen = find_frozen(v, t, times.first, &out[0]);
    struct time_range end = {0};
    bool ends_frozen = find_frozen(v, t, times.last, &end);
    if (removes) {
        size_t count = starts_frozen && out[0].first != times.first ? 1 : 0;
        out[count] = end;
        return count + (ends_frozen && end.last != times.last ? 1 : 0);
    }
    if (!starts_frozen || times.first > times.last) {
        return 0;
    }
    out[0].last = ends_frozen ? end.last : history_boundary(v, t) - 1;
    return 1;
}

int64_t history_boundary(const struct version *v, const struct table *t)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    int64_t end = INT64_MIN;
    for (size_t i = history_levels_of(v->catalog, t, levels); i-- > 0;) {
        const struct rollup_state *s = rollups_find(v->rollups, levels[i]->id);
        end = s != NULL && s->frozen > end ? s->frozen : end;
    }
    return end;
}
