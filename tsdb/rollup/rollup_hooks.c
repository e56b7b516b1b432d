/* SPDX-License-Identifier: Apache-2.0 */
/* Marks the buckets of materialized views as dirty when their source rows change, and keeps rows
 * from expiring before their buckets are up to date. */
#include "tsdb/rollup/rollup_hooks.h"

#include "base/mem.h"
#include "tsdb/effect/effect.h"
#include "tsdb/query/buckets.h"
#include "tsdb/rollup/late_marks.h"
#include "tsdb/rollup/rollup_state.h"

/* A write may add several dirty marks, so that one stray row does not make years dirty. */
enum { WRITE_MARKS_MAX = 8 };

struct rollup_mark rollup_mark_of_all(const struct tsdb *db, uint64_t index, int64_t first,
                                      int64_t last)
{
    return (struct rollup_mark){.index = index,
                                .time_ms = tsdb_commit_time_us(db) / 1000,
                                .first = first,
                                .last = last,
                                .series_last = db->series_id_next};
}

bool rollup_is_source(const struct version *v, uint64_t table_id)
{
    return rollups_next_of(v->rollups, table_id, &(size_t){0}) != NULL;
}

static void add_marks(struct tsdb *db, uint64_t table_id, const struct rollup_mark *marks,
                      size_t count)
{
    struct version v = versions_copy(&db->versions);
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(v.rollups, table_id, &at)) != NULL;) {
        uint64_t id = s->id;
        bool is_marked = s->parent_id == 0 || !db_is_weakened(db, TSDB_WEAKEN_ROLLUP_LEVELS);
        for (size_t k = 0; is_marked && k < count; k++) {
            rollups_mark(&v.rollups, id, marks[k]);
        }
    }
    versions_put(&db->versions, v);
}

static struct rollup_mark mark_of_span(const struct effect_context *c, struct series_run span,
                                       struct time_range times)
{
    struct rollup_mark mark = rollup_mark_of_all(c->db, c->index, times.first, times.last);
    mark.series_first = span.first;
    mark.series_last = span.last;
    return mark;
}

static void mark_range(const struct effect_context *c, const struct effect *x)
{
    struct rollup_mark mark =
        x->series.form == SERIES_OF_TABLE
            ? rollup_mark_of_all(c->db, c->index, x->times.first, x->times.last)
            : mark_of_span(c, x->span, x->times);
    if (mark.series_first <= mark.series_last) {
        add_marks(c->db, x->table->id, &mark, 1);
    }
}

static bool follows_tags(const struct version *v, const struct rollup_state *s, uint64_t table_id)
{
    const struct table *view =
        s->source_id == table_id ? catalog_table_of_id(v->catalog, s->id) : NULL;
    return view != NULL && view->declared.rollup.states.reads_tags;
}

bool rollup_reads_tags(const struct version *v, uint64_t table_id)
{
    for (size_t i = 0; i < rollups_count(v->rollups); i++) {
        if (follows_tags(v, v->rollups->items[i], table_id)) {
            return true;
        }
    }
    return false;
}

/* Only the views whose buckets depend on such tags become dirty. */
static void mark_retagged(const struct effect_context *c, const struct effect *x)
{
    struct tsdb *db = c->db;
    uint64_t table_id = x->table->id;
    if (x->span.first > x->span.last || !rollup_reads_tags(db->versions.current, table_id)) {
        return;
    }
    struct version v = versions_copy(&db->versions);
    struct rollup_mark mark = mark_of_span(c, x->span, (struct time_range){INT64_MIN, INT64_MAX});
    for (size_t i = 0; i < rollups_count(v.rollups); i++) {
        if (follows_tags(&v, v.rollups->items[i], table_id)) {
            rollups_mark(&v.rollups, v.rollups->items[i]->id, mark);
        }
    }
    versions_put(&db->versions, v);
}

void rollup_note_loss(struct tsdb *db, uint64_t index)
{
    struct version v = versions_copy(&db->versions);
    for (size_t i = 0; i < rollups_count(v.rollups); i++) {
        uint64_t id = v.rollups->items[i]->id;
        rollups_mark(&v.rollups, id, rollup_mark_of_all(db, index, INT64_MIN, INT64_MAX));
    }
    versions_put(&db->versions, v);
}

/* --- late rows --- */

/* Collects the dirty marks for the late rows of one batch, sorted by time. A row is late if its
 * bucket is already stored. */
struct late_rows {
    int64_t first; /* rows with a time in [first, end) are late */
    int64_t end;
    struct bucket_scale scale;
    struct rollup_mark marks[WRITE_MARKS_MAX + 1];
    size_t count;
    size_t recent;
};

/* Finds the time range in which the table's rows are late. Returns false if it has no materialized
 * view. */
static bool begin_late(struct late_rows *l, const struct rollups *all, uint64_t table_id)
{
    l->first = INT64_MAX;
    l->end = INT64_MIN;
    l->scale.width = 0;
    l->count = 0;
    l->recent = 0;
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(all, table_id, &at)) != NULL;) {
        l->first = s->frozen < l->first ? s->frozen : l->first;
        l->end = s->watermark > l->end ? s->watermark : l->end;
        if (l->scale.width == 0 || s->scale.width < l->scale.width) {
            l->scale = s->scale;
        }
    }
    return l->scale.width > 0;
}

static void add_series(struct rollup_mark *m, uint64_t first, uint64_t last)
{
    m->series_first = first < m->series_first ? first : m->series_first;
    m->series_last = last > m->series_last ? last : m->series_last;
}

static uint64_t gap_after(const struct rollup_mark *m)
{
    return (uint64_t)m[1].first - (uint64_t)m[0].last;
}

static void join_nearest(struct late_rows *l)
{
    size_t at = 0;
    for (size_t i = 1; i + 1 < l->count; i++) {
        if (gap_after(&l->marks[i]) < gap_after(&l->marks[at])) {
            at = i;
        }
    }
    struct rollup_mark *m = &l->marks[at];
    m->last = m[1].last;
    add_series(m, m[1].series_first, m[1].series_last);
    l->count--;
    memmove(m + 1, m + 2, (l->count - at - 1) * sizeof *m);
    l->recent = at;
}

static void add_late(struct late_rows *l, int64_t time, uint64_t series_id)
{
    size_t at = l->count > 0 && time >= l->marks[l->recent].first ? l->recent : 0;
    while (at < l->count && l->marks[at].last < time) {
        at++;
    }
    struct rollup_mark *m = &l->marks[at];
    l->recent = at;
    if (at < l->count && m->first <= time) {
        add_series(m, series_id, series_id);
        return;
    }
    memmove(m + 1, m, (l->count++ - at) * sizeof *m);
    *m = (struct rollup_mark){.series_first = series_id, .series_last = series_id};
    bucket_range(&l->scale, time, &m->first, &m->last);
    if (l->count > WRITE_MARKS_MAX) {
        join_nearest(l);
    }
}

/* Adds dirty marks for the batch's late rows. 'ids' has the id of each series, or 0 if it does not
 * exist. If 'ids' is NULL, the batch's series are already resolved. */
static void mark_late(struct tsdb *db, struct late_rows *l, const struct write_batch *w,
                      const uint64_t *ids, uint64_t index)
{
    for (size_t row = 0; row < w->row_count; row++) {
        int64_t time = write_batch_time(w, row);
        if (time >= l->end || time < l->first) {
            continue;
        }
        const struct write_series *s = write_batch_series(w, row);
        uint64_t id = ids != NULL ? ids[s - w->series] : s->series->id;
        if (id != 0) {
            add_late(l, time, id);
        }
    }
    for (size_t i = 0; i < l->count; i++) {
        l->marks[i].index = index;
        l->marks[i].time_ms = tsdb_commit_time_us(db) / 1000;
    }
    if (l->count > 0) {
        add_marks(db, w->table->id, l->marks, l->count);
    }
}

void rollup_admit_insert(const struct version *v, struct effect *x)
{
    const struct write_batch *w = x->new;
    if (!rollup_is_source(v, w->table->id)) {
        return;
    }
    int64_t lowest = INT64_MAX;
    for (size_t row = 0; row < w->row_count; row++) {
        lowest = write_batch_time(w, row) < lowest ? write_batch_time(w, row) : lowest;
    }
    /* Use the time that the voters agreed on, so that one leader's wrong clock cannot drop rows. */
    uint64_t time_ms = v->rollups->time_ms;
    int64_t cutoff = time_ms > 0 ? rollup_floor_at(v, w->table, time_ms) : INT64_MIN;
    x->cutoff = lowest < cutoff ? cutoff : INT64_MIN;
    x->times.first = lowest;
}

/* Marks the rows of an insert that lie behind the frozen boundary of a level of history. */
static void mark_behind(struct tsdb *db, const struct effect *x, const struct rollup_state *s)
{
    struct late_rows l = {.scale = s->scale};
    int64_t first = x->cutoff > x->table->time_floor ? x->cutoff : x->table->time_floor;
    for (size_t row = 0; row < x->new->row_count; row++) {
        int64_t time = write_batch_time(x->new, row);
        if (time >= first && time < s->frozen) {
            add_late(&l, time, write_batch_series(x->new, row)->series->id);
        }
    }
    if (l.count > 0) {
        struct version v = versions_copy(&db->versions);
        for (size_t i = 0; i < l.count; i++) {
            late_marks_add(&v.rollups, s->id, l.marks[i]);
        }
        versions_put(&db->versions, v);
    }
}

static void mark_inserted(const struct effect_context *c, const struct effect *x)
{
    struct late_rows l;
    if (begin_late(&l, c->db->versions.current->rollups, x->table->id) && x->times.first < l.end) {
        l.first = x->cutoff > l.first ? x->cutoff : l.first;
        mark_late(c->db, &l, x->new, NULL, c->index);
        const struct versions *all = &c->db->versions;
        const struct rollup_state *s = NULL;
        for (size_t at = 0;
             (s = rollups_next_of(all->current->rollups, x->table->id, &at)) != NULL;) {
            if (x->times.first < s->frozen && !x->is_copy && late_marks_apply_to(all->current, s)) {
                mark_behind(c->db, x, s);
            }
        }
    }
}

/* The batch's series need not be resolved. */
static void mark_rows(struct tsdb *db, const struct write_batch *w, uint64_t index)
{
    struct late_rows l;
    if (!begin_late(&l, db->versions.current->rollups, w->table->id)) {
        return;
    }
    uint64_t *ids = mem_array(w->series_count + 1, sizeof *ids);
    for (size_t i = 0; i < w->series_count; i++) {
        const struct write_series *s = &w->series[i];
        const struct series *found =
            s->used ? series_set_find(w->table->series, s->hash, s->key) : NULL;
        ids[i] = found != NULL ? found->id : 0;
    }
    mark_late(db, &l, w, ids, index);
    mem_free(ids);
}

/* A change of buckets marks the views that are stacked on them itself (rollup_apply.h). */
void rollup_observe(const struct effect_context *c, const struct effect *x)
{
    if (!rollup_is_source(c->db->versions.current, x->table->id)) {
        return;
    }
    switch (x->kind) {
    case EFFECT_INSERT:
        mark_inserted(c, x);
        break;
    case EFFECT_UPDATE:
        mark_rows(c->db, x->new, c->index);
        late_marks_note_update(c->db, x);
        break;
    case EFFECT_REMOVE:
        mark_rows(c->db, x->old, c->index);
        break;
    case EFFECT_DELETE_RANGE:
        mark_range(c, x);
        break;
    case EFFECT_RETAG:
        mark_retagged(c, x);
        break;
    case EFFECT_BUCKETS:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
}

/* --- expiry --- */

struct expiry {
    const struct catalog *catalog;
    const struct rollups *rollups;
    uint64_t now_ms;
    bool is_held;
    bool is_rounded;
    bool awaits_late_rows;
};

/* Returns the highest retention cutoff that view 's' allows for its input, when the retention alone
 * would give 'due'. */
static int64_t floor_for(const struct expiry *x, const struct rollup_state *s, int64_t due)
{
    const struct table *view = catalog_table_of_id(x->catalog, s->id);
    if (view != NULL && view->declared.rollup.history.is_partial) {
        return INT64_MIN;
    }
    int64_t floor = x->is_held && s->watermark < due ? s->watermark : due;
    if (x->is_rounded) {
        floor = rollup_round_down(&s->scale, floor);
    }
    floor = floor > s->frozen ? floor : s->frozen;
    for (size_t i = 0; x->is_held && i < s->marks.count; i++) {
        const struct rollup_mark *m = &s->marks.items[i];
        floor = m->kind <= MARK_THAW && m->first < floor ? m->first : floor;
    }
    return floor;
}

static int64_t floor_at(const void *expiry, const struct table *t)
{
    const struct expiry *x = expiry;
    int64_t due = table_floor_at(t, x->now_ms);
    int64_t floor = due;
    const struct rollup_state *own = rollups_find(x->rollups, t->id);
    uint64_t source_id = own != NULL ? own->source_id : t->id;
    const struct rollup_state *s = NULL;
    for (size_t at = 0;
         due > t->time_floor && (s = rollups_next_of(x->rollups, source_id, &at)) != NULL;) {
        int64_t allowed = rollup_input_id(s) == t->id ? floor_for(x, s, due) : due;
        floor = allowed < floor ? allowed : floor;
    }
    int64_t late = x->awaits_late_rows ? rollups_first_late(x->rollups, t->id) : INT64_MAX;
    floor = late < floor ? late : floor;
    return floor > t->time_floor ? floor : t->time_floor;
}

int64_t rollup_floor_at(const struct version *v, const struct table *t, uint64_t now_ms)
{
    return floor_at(
        &(struct expiry){
            .catalog = v->catalog, .rollups = v->rollups, .now_ms = now_ms, .is_rounded = true},
        t);
}

static void absorb_due_rows(const struct tsdb *db, struct version *next, uint64_t now_ms,
                            uint64_t index)
{
    for (size_t i = 0; i < rollups_count(next->rollups); i++) {
        const struct rollup_state *s = next->rollups->items[i];
        int64_t due =
            s->late.count > 0
                ? rollup_floor_at(next, catalog_table_of_id(next->catalog, s->source_id), now_ms)
                : INT64_MIN;
        if (due > INT64_MIN) {
            struct rollup_mark mark = rollup_mark_of_all(db, index, INT64_MIN, due - 1);
            mark.kind = MARK_ABSORB;
            late_marks_absorb(&next->rollups, s->source_id, mark);
        }
    }
}

/* The new cutoff is a bucket boundary of the view that limits it. It may fall inside a bucket of
 * another view. That bucket is then clean and due to expire, so it is frozen whole. */
void rollup_expire(const struct tsdb *db, struct version *next, uint64_t now_ms, uint64_t index)
{
    absorb_due_rows(db, next, now_ms, index);
    const struct expiry x = {next->catalog,
                             next->rollups,
                             now_ms,
                             !db_is_weakened(db, TSDB_WEAKEN_ROLLUP_HOLD),
                             !db_is_weakened(db, TSDB_WEAKEN_ROLLUP_CUTOFF),
                             !db_is_weakened(db, TSDB_WEAKEN_ROLLUP_LATE)};
    struct catalog *before = next->catalog;
    next->catalog = catalog_with_floors(before, floor_at, &x);
    rollups_set_time(&next->rollups, now_ms);
    for (size_t i = 0; next->catalog != before && i < rollups_count(next->rollups); i++) {
        struct rollup_state *s = rollups_edit(&next->rollups, next->rollups->items[i]->id);
        int64_t floor = catalog_table_of_id(next->catalog, rollup_input_id(s))->time_floor;
        if (floor > catalog_table_of_id(before, rollup_input_id(s))->time_floor) {
            rollup_freeze(s, x.is_rounded ? rollup_round_up(&s->scale, floor)
                                          : rollup_round_down(&s->scale, floor));
        }
        floor = catalog_table_of_id(next->catalog, s->id)->time_floor;
        rollup_freeze(s, rollup_round_up(&s->scale, floor));
    }
    catalog_unref(before);
}

void rollup_follow_catalog(const struct tsdb *db, struct version *next)
{
    rollups_follow(&next->rollups, next->catalog);
    for (size_t i = 0;
         db_is_weakened(db, TSDB_WEAKEN_ROLLUP_FROZEN) && i < rollups_count(next->rollups); i++) {
        struct rollup_state *s = rollups_edit(&next->rollups, next->rollups->items[i]->id);
        const struct table *input = catalog_table_of_id(next->catalog, rollup_input_id(s));
        if (input != NULL && input->time_floor == INT64_MIN) {
            s->frozen = INT64_MIN;
        }
    }
}
