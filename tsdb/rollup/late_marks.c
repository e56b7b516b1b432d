/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the marks of late rows, and turns them into work for the refresher. */
#include "tsdb/rollup/late_marks.h"

#include "base/check.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/series.h"
#include "tsdb/effect/effect.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/store/write_batch.h"

/* The hidden level of a rewrite gets its marks from ROLLUP_LOAD. */
bool late_marks_apply_to(const struct version *v, const struct rollup_state *s)
{
    const struct table *view = catalog_table_of_id(v->catalog, s->id);
    return catalog_cluster_version(v->catalog) >= CLUSTER_VERSION_6 && view != NULL &&
           table_is_history(view) && !view->declared.is_filling;
}

void late_marks_add(struct rollups **all, uint64_t id, struct rollup_mark mark)
{
    struct rollup_state *s = rollups_edit(all, id);
    CHECK(mark.first < s->frozen);
    mark.last = mark.last < s->frozen ? mark.last : s->frozen - 1;
    /* A backfill extends one mark. */
    for (size_t i = s->late.count; i-- > 0;) {
        struct rollup_mark *m = &s->late.items[i];
        if (m->series_first == mark.series_first && m->series_last == mark.series_last &&
            m->first <= mark.last + 1 && mark.first <= m->last + 1) {
            m->first = mark.first < m->first ? mark.first : m->first;
            m->last = mark.last > m->last ? mark.last : m->last;
            return;
        }
    }
    mark.kind = MARK_LATE;
    mark.index = 0;
    rollup_marks_add(&s->late, &mark);
}

static void absorb_level(struct rollups **all, uint64_t id, struct rollup_mark due)
{
    struct rollup_state *s = rollups_edit(all, id);
    int64_t end = due.last < s->frozen ? rollup_round_up(&s->scale, due.last + 1) : INT64_MAX;
    size_t count = 0;
    s->awaited_index = due.index;
    for (size_t i = 0; i < s->late.count; i++) {
        struct rollup_mark m = s->late.items[i];
        if (m.first < end) {
            const struct rollup_mark part = {
                due.index,      due.time_ms,   m.first, m.last < end ? m.last : end - 1,
                m.series_first, m.series_last, due.kind};
            rollup_marks_add(&s->marks, &part);
            if (due.kind == MARK_ABSORB_COPIES) { /* copies join by other rules */
                struct rollup_mark change = part;
                change.kind = MARK_CHANGE;
                rollups_mark_stacked(all, id, change);
            }
            m.first = end;
        }
        if (m.first <= m.last) {
            s->late.items[count++] = m;
        }
    }
    s->late.count = count;
}

void late_marks_absorb(struct rollups **all, uint64_t table_id, struct rollup_mark due)
{
    CHECK(due.kind >= MARK_ABSORB);
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(*all, table_id, &at)) != NULL;) {
        if (s->late.count > 0 && rollup_first_late(s) <= due.last) {
            absorb_level(all, s->id, due);
        }
    }
}

/* Returns NULL if the batch omits the column. */
static const struct write_column *column_at(const struct write_batch *w, size_t place)
{
    for (size_t i = 0; i < w->column_count; i++) {
        if (w->columns[i].place == place) {
            return &w->columns[i];
        }
    }
    return NULL;
}

static bool differ(const struct write_column *a, const struct write_column *b, size_t row)
{
    bool has_a = a != NULL && !write_column_is_null(a, row);
    bool has_b = b != NULL && !write_column_is_null(b, row);
    if (!has_a || !has_b || a->type != b->type) {
        return has_a || has_b;
    }
    size_t size = a->type == VALUE_BOOL ? 1 : sizeof(uint64_t);
    return value_is_long(a->type)
               ? !bytes_equal(a->strings[row], b->strings[row])
               : memcmp(a->values.data + (row * size), b->values.data + (row * size), size) != 0;
}

static bool is_marked(struct dirty_times *late, const struct series *s, int64_t time)
{
    return s != NULL && dirty_times_from(late, s->id, time).first <= time;
}

static struct rollup_gap gap_of_update(const struct rollup_state *s, struct dirty_times *late,
                                       const struct effect *x, size_t place)
{
    const struct write_column *old = column_at(x->old, place);
    const struct write_column *new = column_at(x->new, place);
    struct rollup_gap gap = {
        .cause = GAP_UPDATED,
        .subject = GAP_OF_COLUMN,
        .id = x->table->columns[place].id,
        .functions = x->table->columns[place].declared.lacks_history ? 0 : GAP_ALL_FUNCTIONS,
        .times = {INT64_MAX, INT64_MIN}};
    for (size_t row = 0; row < x->new->row_count; row++) {
        const struct write_series *series = write_batch_series(x->new, row);
        int64_t time = write_batch_time(x->new, row);
        if (time >= s->frozen || !differ(old, new, row) || is_marked(late, series->series, time)) {
            continue;
        }
        bool is_only_series = gap.times.first == INT64_MAX || gap.series_hash == series->hash;
        gap.series_hash = is_only_series ? series->hash : 0;
        gap.times.first =
            time < gap.times.first ? rollup_round_down(&s->scale, time) : gap.times.first;
        gap.times.last =
            time > gap.times.last ? rollup_round_up(&s->scale, time + 1) - 1 : gap.times.last;
    }
    return gap;
}

void late_marks_note_update(struct tsdb *db, const struct effect *x)
{
    CHECK(x->old->row_count == x->new->row_count);
    const struct version *now = db->versions.current;
    size_t at = 0;
    const struct rollup_state *s = rollups_next_of(now->rollups, x->table->id, &at);
    while (s != NULL && (s->parent_id != 0 || !late_marks_apply_to(now, s))) {
        s = rollups_next_of(now->rollups, x->table->id, &at);
    }
    bool is_behind = false;
    for (size_t row = 0; s != NULL && row < x->new->row_count; row++) {
        is_behind |= write_batch_time(x->new, row) < s->frozen;
    }
    if (s == NULL || !is_behind) {
        return;
    }
    struct version v = versions_copy(&db->versions);
    struct rollup_state *finest = rollups_edit(&v.rollups, s->id);
    struct dirty_times late;
    dirty_times_init(&late, &finest->late);
    for (size_t place = 1; place < x->table->column_count; place++) {
        rollup_coverage_add(&finest->coverage, gap_of_update(finest, &late, x, place));
    }
    dirty_times_deinit(&late);
    versions_put(&db->versions, v);
}

void late_marks_upgrade(struct tsdb *db, uint64_t index)
{
    struct version v = versions_copy(&db->versions);
    for (size_t i = 0; i < rollups_count(v.rollups); i++) {
        const struct rollup_state *s = v.rollups->items[i];
        const struct table *t = catalog_table_of_id(v.catalog, s->source_id);
        if (!late_marks_apply_to(&v, s) || t->time_floor >= s->frozen) {
            continue;
        }
        /* A purge may have left rows of the last bucket, which other primary tags have then moved to another series. They would count twice. */
        int64_t end = table_traits(t)->keeps_equal_times
                          ? rollup_round_down(&s->scale, s->frozen - 1)
                          : s->frozen;
        int64_t first = rollup_round_down(&s->scale, t->time_floor);
        if (first < end) {
            struct rollup_mark mark = rollup_mark_of_all(db, index, first, end - 1);
            mark.kind = MARK_ABSORB_COPIES;
            late_marks_add(&v.rollups, s->id, mark);
            late_marks_absorb(&v.rollups, t->id, mark);
        }
    }
    versions_put(&db->versions, v);
}
