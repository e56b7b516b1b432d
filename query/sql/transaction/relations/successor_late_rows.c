/* SPDX-License-Identifier: Apache-2.0 */
/* Lets late rows stay late through a rewrite (view_successors.h). A bucket that was copied with them
 * could not tell them from rows that arrive afterwards.
 *
 * The new series have other ids, so the new marks cover all series. They must therefore leave out
 * the times at which some frozen bucket counts a stored row. There the joined buckets are copied. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_walk.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "sql/transaction/relations/view_successors.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/bucket_sum.h"
#include "tsdb/rollup/rollup_plan.h"

static const struct time_range no_times = {INT64_MAX, INT64_MIN};

static void widen(struct time_range *r, int64_t first, int64_t last)
{
    r->first = first < r->first ? first : r->first;
    r->last = last > r->last ? last : r->last;
}

static struct time_range within(struct time_range r, int64_t first, int64_t last)
{
    return (struct time_range){first > r.first ? first : r.first, last < r.last ? last : r.last};
}

void late_view_init(struct late_view *v, const struct tsdb_view *from, const struct table *level,
                    struct time_range joined)
{
    view_borrow(&v->view, &v->version, from);
    v->version.rollups = rollups_copy(from->version->rollups);
    struct rollup_marks *late = &rollups_edit(&v->version.rollups, level->id)->late;
    size_t count = 0;
    for (size_t i = 0; i < late->count; i++) {
        struct rollup_mark m = late->items[i];
        const struct time_range part = within(joined, m.first, m.last);
        if (part.first <= part.last) {
            m.first = part.first;
            m.last = part.last;
            late->items[count++] = m;
        }
    }
    late->count = count;
}

void late_view_deinit(struct late_view *v)
{
    rollups_unref(v->version.rollups);
}

enum { OF_ROWS, OF_STORE, OF_JOIN, WALK_COUNT };

static uint64_t row_count_at(struct bucket_walk *w, int64_t start)
{
    return bucket_walk_seek(w, start) == start ? bucket_walk_current(w).words[LEVEL_WORD_ROWS] : 0;
}

static void find_counted_in(struct bucket_walk *walks, const struct series *series,
                            const struct bucket_scale *scale, struct late_plan *plan)
{
    for (size_t i = 0; i < WALK_COUNT; i++) {
        bucket_walk_begin(&walks[i], series, plan->late);
    }
    for (int64_t start = bucket_walk_seek(&walks[OF_ROWS], plan->late.first);
         start != BUCKET_WALK_END; start = bucket_walk_seek(&walks[OF_ROWS], start + 1)) {
        if (row_count_at(&walks[OF_ROWS], start) + row_count_at(&walks[OF_STORE], start) !=
            row_count_at(&walks[OF_JOIN], start)) {
            widen(&plan->joined, start, rollup_round_up(scale, start + 1) - 1);
        }
    }
}

/* Widens plan->joined by the buckets to which a read does not add all of their stored rows. */
static void find_counted(struct sql_execution *x, const struct table *level,
                         const struct rollup_state *state, struct late_plan *plan)
{
    struct sql_context *c = x->context;
    const struct table *t = catalog_table_of_id(sql_view_catalog(x->view), state->source_id);
    struct late_view stored;
    late_view_init(&stored, x->view, level, no_times);
    struct bucket_walk walks[WALK_COUNT];
    bucket_walk_init(&walks[OF_ROWS], c, x->view, level, 0);
    bucket_walk_init(&walks[OF_STORE], c, &stored.view, level, level->id);
    bucket_walk_init(&walks[OF_JOIN], c, x->view, level, level->id);
    struct series_cursor *all =
        series_cursor_open(x->view, t, series_between(plan->late.first, plan->late.last));
    for (const struct series *s; sql_continue(c) && (s = series_cursor_next(all)) != NULL;) {
        find_counted_in(walks, s, &state->scale, plan);
    }
    struct err e;
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    for (size_t i = 0; i < WALK_COUNT; i++) {
        if (walks[i].failure.code != ERR_OK) {
            sql_fail_with(c, &walks[i].failure);
        }
        bucket_walk_deinit(&walks[i]);
    }
    late_view_deinit(&stored);
}

/* A finer level joins what a coarser one joins, because its marks decide whether an update leaves a gap. */
void late_plans_make(const struct view_successors *s, const struct table *const *levels,
                     size_t count, struct late_plan *plans)
{
    const struct tsdb_view *v = s->x->view;
    bool can_stay = view_successors_keep_keys(s) && s->added->precision == s->removed->precision &&
                    !rollup_source_is_changed(v, s->removed->id);
    struct time_range joined = can_stay ? no_times : (struct time_range){INT64_MIN, INT64_MAX};
    for (size_t i = count; i-- > 0;) {
        const struct rollup_state *state = rollups_find(v->version->rollups, levels[i]->id);
        struct late_plan *plan = &plans[i];
        *plan = (struct late_plan){no_times, joined};
        if (!can_stay || state == NULL || state->late.count == 0 || state->frozen == INT64_MIN) {
            continue;
        }
        for (size_t k = 0; k < state->late.count; k++) {
            widen(&plan->late, state->late.items[k].first, state->late.items[k].last);
        }
        plan->late = within(plan->late, INT64_MIN, state->frozen - 1);
        find_counted(s->x, levels[i], state, plan);
        joined = plan->joined;
    }
}

static bool has_time(struct time_range r, int64_t time)
{
    return r.first <= time && time <= r.last;
}

struct time_range late_plan_find_settled(const struct late_plan *plan, struct sql_execution *x,
                                         const struct table *level)
{
    const struct rollup_state *state = rollups_find(x->view->version->rollups, level->id);
    struct time_range settled = no_times;
    if (state == NULL || state->frozen == INT64_MIN) {
        return settled;
    }
    const struct table *t = catalog_table_of_id(sql_view_catalog(x->view), state->source_id);
    const struct time_range frozen = {INT64_MIN, state->frozen - 1};
    struct bucket_walk rows;
    bucket_walk_init(&rows, x->context, x->view, level, 0);
    struct series_cursor *all =
        series_cursor_open(x->view, t, series_between(frozen.first, frozen.last));
    for (const struct series *s;
         sql_continue(x->context) && (s = series_cursor_next(all)) != NULL;) {
        bucket_walk_begin(&rows, s, frozen);
        for (int64_t start = bucket_walk_seek(&rows, frozen.first); start != BUCKET_WALK_END;
             start = bucket_walk_seek(&rows, start + 1)) {
            if (!has_time(plan->late, start) || has_time(plan->joined, start)) {
                widen(&settled, start, rollup_round_up(&state->scale, start + 1) - 1);
            }
        }
    }
    struct err e;
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
    bucket_walk_check(&rows);
    bucket_walk_deinit(&rows);
    return settled;
}

static void mark(const struct bucket_writer *w, struct time_range times)
{
    if (times.first <= times.last && !sql_failed(w->x->context)) {
        struct buf change = {0};
        sql_put_bucket_change(&change, w->view,
                              (struct rollup_change){.action = ROLLUP_LOAD,
                                                     .first = times.first,
                                                     .last = times.last + 1});
        w->commit(w, buf_bytes(&change));
        buf_deinit(&change);
    }
}

void late_plan_mark(const struct late_plan *plan, const struct bucket_writer *w)
{
    if (plan->joined.first > plan->joined.last) {
        mark(w, plan->late);
        return;
    }
    if (plan->joined.first > plan->late.first) {
        mark(w, within(plan->late, INT64_MIN, plan->joined.first - 1));
    }
    if (plan->joined.last < plan->late.last) {
        mark(w, within(plan->late, plan->joined.last + 1, INT64_MAX));
    }
}
