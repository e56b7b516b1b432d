/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the size, lag and fill progress of materialized views, and determines whether they need
 * maintenance. */
#include "tsdb/rollup/rollup_status.h"

#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/ended_set.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/rollup/delete_rule.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/state/db.h"

/* Counts the series below an id. An ended file counts once all its series are below it. */
static size_t count_before(const struct series_set *set, uint64_t id)
{
    const struct ended_set *ended = series_set_ended(set);
    size_t count = active_series_position(set, id);
    for (size_t i = 0; ended != NULL && i < ended->count; i++) {
        const struct ended_file *f = &ended->files[i];
        count += f->head->bounds.id_last < id ? f->head->count - f->dead.count : 0;
    }
    return count;
}

/* Sums a table's extents over all parts. */
static struct extent extent_of(const struct version *v, uint64_t table_id)
{
    struct extent all = {.time_first = INT64_MAX};
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->counts[i]; j++) {
            const struct extent *x = extents_find(part_extents(v->parts->items[i][j]), table_id);
            if (x != NULL) {
                all.time_first = x->time_first < all.time_first ? x->time_first : all.time_first;
                all.row_count += x->row_count;
                all.size += x->size;
            }
        }
    }
    return all;
}

/* Counts the time buckets that are dirty for any series. A mark without a lower bound counts from
 * the source's first row in a part. */
static uint64_t count_dirty(const struct version *v, const struct rollup_state *s)
{
    struct dirty_times dirty;
    dirty_times_init(&dirty, &s->marks);
    for (size_t i = 0; i < dirty.marks.count; i++) {
        dirty.marks.items[i].series_first = 0;
    }
    const struct time_ranges *ranges = dirty_times_of(&dirty, 0);
    uint64_t count = 0;
    for (size_t i = 0; i < ranges->count; i++) {
        struct time_range r = ranges->items[i];
        if (r.first == INT64_MIN) {
            r.first = extent_of(v, s->source_id).time_first;
        }
        r.first = r.first < r.last ? r.first : r.last;
        count += (((uint64_t)r.last - (uint64_t)r.first) / (uint64_t)s->scale.width) + 1;
    }
    dirty_times_deinit(&dirty);
    return count;
}

static uint64_t ms_between(const struct table *view, int64_t from, int64_t until)
{
    if (from >= until || !rollup_has_clock(&view->declared.rollup)) {
        return 0;
    }
    uint64_t span = (uint64_t)until - (uint64_t)from;
    return (uint64_t)table_time_ms(view->store, span < INT64_MAX ? (int64_t)span : INT64_MAX);
}

/* How far the dirty and unstored buckets reach below the due cutoff of the view's input. */
static uint64_t expiry_delay_ms(const struct version *v, const struct table *view,
                                const struct rollup_state *s, uint64_t now_ms)
{
    const struct table *input = catalog_table_of_id(v->catalog, rollup_input_id(s));
    if (input != NULL && input->store != NULL) {
        input = input->store;
    }
    if (input == NULL || input->retention_ms == 0) {
        return 0;
    }
    int64_t held = view->declared.rollup.history.is_partial ? INT64_MIN : s->watermark;
    for (size_t i = 0; i < s->marks.count; i++) {
        held = s->marks.items[i].first < held ? s->marks.items[i].first : held;
    }
    int64_t due = rollup_round_down(&s->scale, table_floor_at(input, now_ms));
    if (held >= due) {
        return 0;
    }
    int64_t oldest = extent_of(v, input->id).time_first;
    held = held > input->time_floor ? held : input->time_floor;
    return ms_between(view, held > oldest ? held : oldest, due);
}

static void describe_marks(const struct version *v, const struct rollup_state *s, uint64_t now_ms,
                           struct rollup_status *out)
{
    const struct table *source = catalog_table_of_id(v->catalog, s->source_id);
    uint64_t unfilled = UINT64_MAX; /* lowest series id that is not filled yet */
    for (size_t i = 0; i < s->marks.count; i++) {
        const struct rollup_mark *m = &s->marks.items[i];
        uint64_t age_ms = now_ms > m->time_ms && m->time_ms > 0 ? now_ms - m->time_ms : 0;
        out->lag_ms = age_ms > out->lag_ms ? age_ms : out->lag_ms;
        out->pending_index = m->index < out->pending_index ? m->index : out->pending_index;
        if (m->kind == MARK_FILL && m->series_first < unfilled) {
            unfilled = m->series_first;
        }
    }
    if (out->is_filling) {
        unfilled = 0;
    }
    out->is_filling = unfilled < UINT64_MAX;
    if (out->is_filling) {
        out->pending_index = 0;
    }
    if (source != NULL) {
        out->fill_done = count_before(source->series, unfilled);
        out->fill_total = series_set_total(source->series);
    }
}

struct rollup_status rollup_status_of(const struct version *v, const struct table *view,
                                      uint64_t now_ms)
{
    const struct rollup_state *s = rollups_find(v->rollups, view->id);
    struct extent stored = extent_of(v, view->id);
    struct rollup_status status = {.id = view->id,
                                   .size = stored.size,
                                   .bucket_count = stored.row_count,
                                   .watermark = INT64_MIN,
                                   .frozen = INT64_MIN,
                                   .is_filling = true};
    memcpy(status.database, view->database, sizeof status.database);
    memcpy(status.name, view->name, sizeof status.name);
    if (s == NULL) { /* the view was created by the current transaction */
        return status;
    }
    int64_t due = rollup_watermark_at(view, now_ms);
    status.watermark = s->watermark;
    status.frozen = s->frozen;
    status.dirty_count = count_dirty(v, s);
    status.expiry_delay_ms = expiry_delay_ms(v, view, s, now_ms);
    status.is_filling = s->watermark == s->frozen && s->watermark < due;
    status.pending_index = UINT64_MAX;
    if (!status.is_filling && s->watermark < due) {
        int64_t now = rollup_time_at(view->store, (int64_t)(now_ms - ROLLUP_GRACE_MS));
        status.lag_ms = ms_between(view, rollup_round_up(&s->scale, s->watermark + 1), now);
    }
    describe_marks(v, s, now_ms, &status);
    return status;
}

struct rollup_status *tsdb_rollup_statuses(struct tsdb *db, uint64_t now_ms, size_t *count)
{
    struct version *v = versions_pin(&db->versions);
    *count = 0;
    struct rollup_status *all = mem_array(rollups_count(v->rollups) + 1, sizeof *all);
    for (size_t i = 0; i < rollups_count(v->rollups); i++) {
        const struct table *view = catalog_table_of_id(v->catalog, v->rollups->items[i]->id);
        if (!view->declared.is_filling) {
            all[(*count)++] = rollup_status_of(v, view, now_ms);
        }
    }
    version_unpin(v);
    return all;
}

struct rollup_work tsdb_rollup_work(struct tsdb *db, uint64_t now_ms)
{
    struct rollup_work work = {0};
    struct version *v = versions_pin(&db->versions);
    for (size_t i = 0; i < rollups_count(v->rollups); i++) {
        const struct rollup_state *s = v->rollups->items[i];
        const struct table *view = catalog_table_of_id(v->catalog, s->id);
        work.advances |= rollup_watermark_at(view, now_ms) > s->watermark;
        work.refreshes |= s->marks.count > 0;
        work.is_awaited |= s->marks.count > 0 && expiry_delay_ms(v, view, s, now_ms) > 0;
        for (size_t k = 0; k < s->marks.count; k++) {
            const struct rollup_mark *m = &s->marks.items[k];
            work.is_urgent |= m->kind == MARK_FILL;
            work.is_awaited |= m->index <= s->awaited_index;
        }
    }
    work.is_urgent |= work.is_awaited;
    version_unpin(v);
    return work;
}

void tsdb_rollup_prepare_purge(struct tsdb *db, struct bytes request, struct buf *body)
{
    struct version *v = versions_pin(&db->versions);
    struct scan_request r;
    if (scan_protobuf_read_delete(&r, v->catalog, request, false, NULL) == ERR_OK) {
        const struct time_range times = {r.from, r.until};
        if (delete_shape_of(DELETE_BY_COMMAND, r.filter_count > 0, times).is_purge &&
            rollups_first_late(v->rollups, r.table->id) <= r.until) {
            rollup_change_put(body,
                              &(struct rollup_change){.database = bytes_str(r.table->database),
                                                      .view = bytes_str(r.table->name),
                                                      .action = ROLLUP_ABSORB,
                                                      .last = r.until});
        }
        scan_request_deinit(&r);
    }
    version_unpin(v);
}
