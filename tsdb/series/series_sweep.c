/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's incremental search for series without rows. series_sweep.h describes its states. */
#include "tsdb/series/series_sweep.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/series/cold_listing.h"
#include "tsdb/series/series_removal.h"
#include "tsdb/state/db.h"
#include "tsdb/tier_weaken.h"
#include "tsdb/tsdb_series.h"
#include "tsdb/view.h"

enum {
    EMPTY_SHARE = 16,
    GROWTH_SHARE = 8,
    FIND_STEP = 16384,
    AT_ONCE_SERIES_MAX = 4 * SWEEP_TABLE_SMALL,
    /* A search stops after this many series, and a later search finds the rest. */
    FOUND_MAX = SERIES_REMOVAL_MAX,
    LIST_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX / 2,
};

enum state { IDLE, SEARCHING, READY, CONFIRMING };

static const unsigned allowed[] = {
    [IDLE] = 1U << SEARCHING,
    [SEARCHING] = 1U << READY | 1U << IDLE,
    [READY] = 1U << CONFIRMING,
    [CONFIRMING] = 1U << READY | 1U << IDLE,
};

/* The empty series found, sorted by table id and series id. */
struct found {
    uint64_t *table_ids;
    uint64_t *ids;
    uint8_t *vgroups;
    size_t count;
    size_t table_capacity;
    size_t vgroup_capacity;
    size_t capacity;
};

struct series_sweep {
    enum state state;
    uint64_t searched_index; /* the last search saw all deletes up to here; 0: search again */
    uint64_t index;          /* log index of the first view of this search or confirmation */
    uint64_t wanted_index;   /* index of the last erasure request that a search has taken up */
    bool is_wanted;          /* the last search serves an erasure request */
    bool has_failed;         /* a read has failed since the last search began */
    uint64_t table_id;       /* SEARCHING: with 'series_id', where to resume */
    uint64_t series_id;
    uint64_t memory_size; /* memory of all series when the last search began */
    size_t table_first;   /* SEARCHING: first entry of 'found' for the current table */
    /* CONFIRMING: entries of 'found' rechecked so far; the first 'confirmed' are still empty. */
    size_t checked;
    size_t confirmed;
    struct found found;
};

/* Reads the series of one table. */
struct probe {
    const struct tsdb_view *view;
    const struct table *table;
    struct row_merge *merge;
    struct rows rows;
    size_t count; /* of the series that were probed */
    bool failed;
    struct err *failure;       /* receives a read error; may be NULL */
    struct cold_listing batch; /* series without local rows */
    bool ignores_cold;         /* test switch for rule O8 */
};

static void set_state(struct series_sweep *s, enum state next)
{
    CHECK((allowed[s->state] & 1U << next) != 0);
    s->state = next;
}

struct series_sweep *series_sweep_open(void)
{
    return mem_zalloc(sizeof(struct series_sweep));
}

static void free_found(struct found *f)
{
    mem_free(f->table_ids);
    mem_free(f->ids);
    mem_free(f->vgroups);
    *f = (struct found){0};
}

void series_sweep_close(struct series_sweep *s)
{
    if (s != NULL) {
        free_found(&s->found);
        mem_free(s);
    }
}

static void leave_table(struct probe *p)
{
    row_merge_close(p->merge);
    rows_deinit(&p->rows);
    p->merge = NULL;
}

static bool is_locally_empty(struct probe *p, const struct table *t, const struct series *s)
{
    CHECK(t != NULL);
    p->count++;
    const struct version *v = p->view->version;
    if (rollups_have_twin(v->rollups, v->catalog, t->id, s->id)) {
        return false;
    }
    if (p->table != t) {
        leave_table(p);
        p->table = t;
        p->merge = row_merge_new(&(struct row_range){t, NULL, 0, INT64_MIN, INT64_MAX});
        rows_init(&p->rows, t, NULL, 0);
    }
    row_merge_begin(p->merge);
    view_add_local_sources(p->view, s, p->merge);
    rows_clear(&p->rows);
    bool done = false;
    enum err_code code = row_merge_next(p->merge, &p->rows, 1, &done, p->failure);
    p->failed = p->failed || code != ERR_OK;
    return code == ERR_OK && done && p->rows.count == 0;
}

static void keep_unlisted(struct probe *p, const struct table *t)
{
    if (!p->ignores_cold && !cold_listing_keep_unlisted(&p->batch, p->view, t, p->failure)) {
        p->failed = true;
    }
}

/* Moves the empty series of the batch into 'f', from position 'at' on. Returns where they end. */
static size_t take_batch(struct found *f, size_t at, struct probe *p, const struct table *t)
{
    keep_unlisted(p, t);
    cold_listing_sort(&p->batch);
    for (size_t i = 0; i < p->batch.count; i++, at++) {
        f->table_ids = mem_grow(f->table_ids, &f->table_capacity, at + 1, sizeof(uint64_t));
        f->ids = mem_grow(f->ids, &f->capacity, at + 1, sizeof(uint64_t));
        f->vgroups = mem_grow(f->vgroups, &f->vgroup_capacity, at + 1, sizeof(uint8_t));
        f->table_ids[at] = t->id;
        f->ids[at] = p->batch.items[i].id;
        f->vgroups[at] = p->batch.items[i].vgroup;
    }
    p->batch.count = 0;
    return at;
}

static void end_pass(struct series_sweep *s)
{
    set_state(s, s->found.count > 0 ? READY : IDLE);
    if (s->state == IDLE) {
        free_found(&s->found);
    }
}

/* Among many ended series, only those that expiry has reached are read, unless rows were deleted. */
static struct series_choice choose(const struct series_sweep *s, const struct tsdb_view *v,
                                   const struct table *t)
{
    bool takes_all = s->is_wanted ||
                     ended_set_live_count(series_set_ended(t->series)) <= SWEEP_TABLE_SMALL ||
                     tombstones_oldest(v->version->tombstones, t->id) != UINT64_MAX;
    return series_between(INT64_MIN, takes_all ? INT64_MAX : t->time_floor);
}

/* Ended series with history pile up over the years, and a cursor would copy them all to sort them.
 * This search takes them as they are stored, so it cannot stop halfway. */
static void search_at_once(struct series_sweep *s, struct probe *p, const struct table *t)
{
    struct ended_scan scan;
    ended_scan_init(&scan, p->view, t, choose(s, p->view, t));
    const struct series_set *set = view_series_set(p->view, t);
    size_t active_count = active_series_count_at(set, p->view->index);
    for (size_t i = 0;; i++) {
        const struct series *x =
            i < active_count ? active_series_at(set, i) : ended_scan_next(&scan);
        if (x == NULL) {
            break;
        }
        if (x->id >= s->series_id && x->index_created <= s->index && is_locally_empty(p, t, x)) {
            cold_listing_add(&p->batch, x);
        }
    }
    p->failed |= ended_scan_end(&scan, NULL) != ERR_OK;
    size_t count = take_batch(&s->found, s->found.count, p, t);
    s->found.count = count < FOUND_MAX ? count : FOUND_MAX;
}

/* Returns whether the table is done. */
static bool search_table(struct series_sweep *s, struct probe *p, const struct table *t,
                         size_t *left)
{
    size_t ended_count = ended_set_live_count(series_set_ended(t->series));
    if (ended_count > 0 && ended_count + active_series_count(t->series) <= AT_ONCE_SERIES_MAX) {
        p->count = 0;
        cold_listing_reserve(&p->batch, ended_count + active_series_count(t->series));
        search_at_once(s, p, t);
        *left -= p->count < *left ? p->count : *left;
        return true;
    }
    struct series_cursor *cursor = series_cursor_open(p->view, t, choose(s, p->view, t));
    series_cursor_seek(cursor, s->series_id);
    const struct series *series = series_cursor_next(cursor);
    /* Stop at series newer than the search, or it might never end. */
    for (; *left > 0 && series != NULL && series->index_created <= s->index &&
           s->found.count + p->batch.count < FOUND_MAX;
         (*left)--) {
        s->series_id = series->id + 1;
        if (is_locally_empty(p, t, series)) {
            cold_listing_add(&p->batch, series);
        }
        series = series_cursor_next(cursor);
    }
    bool done = series == NULL || series->index_created > s->index;
    p->failed |= series_cursor_close(cursor, ERR_OK, NULL) != ERR_OK;
    s->found.count = take_batch(&s->found, s->found.count, p, t);
    return done;
}

static void search(struct series_sweep *s, struct probe *p, const struct compaction_rules *tables,
                   bool is_urgent, size_t left)
{
    for (size_t i = 0; i < tables->table_count; i++) {
        const struct table *t = tables->tables[i];
        if (t->id < s->table_id || t->internal) {
            continue;
        }
        if (t->id > s->table_id) {
            s->table_id = t->id;
            s->series_id = 0;
            s->table_first = s->found.count;
        }
        bool done = left > 0 && search_table(s, p, t, &left);
        if (s->found.count == FOUND_MAX) {
            s->searched_index = 0;
            break;
        }
        if (!done) {
            return;
        }
        size_t total = active_series_count(t->series);
        if (!is_urgent && total > SWEEP_TABLE_SMALL &&
            s->found.count - s->table_first < total / EMPTY_SHARE) {
            s->found.count = s->table_first;
        }
        s->table_id++;
        s->series_id = 0;
        s->table_first = s->found.count;
    }
    end_pass(s);
}

/* Returns the series with that id, or NULL. Ids are mostly consecutive, so it starts from the
 * previous position *at and usually avoids a binary search. Speed matters, because a confirmation
 * must finish before the next checkpoint. */
static const struct series *find_near(const struct series_set *set, uint64_t id, size_t *at)
{
    size_t count = active_series_count(set);
    for (size_t tries = 0; *at < count && active_series_at(set, *at)->id < id && tries < 2;
         tries++) {
        (*at)++;
    }
    bool fits = *at <= count && (*at == count || active_series_at(set, *at)->id >= id) &&
                (*at == 0 || active_series_at(set, *at - 1)->id < id);
    if (!fits) {
        *at = active_series_position(set, id);
    }
    return *at < count && active_series_at(set, *at)->id == id ? active_series_at(set, *at) : NULL;
}

/* Those series of one table that were found empty, and are ended or woken now. */
struct inactive {
    const struct found *found;
    size_t first; /* the entries of 'found' that this step confirms */
    size_t end;
    uint64_t table_id;
    struct id_list ids;
};

static void list_inactive(struct inactive *x, const struct table *t, const struct ended_set *ended)
{
    struct id_list wanted = {0};
    for (size_t i = x->first; i < x->end; i++) {
        if (x->found->table_ids[i] == t->id) {
            id_list_add(&wanted, x->found->ids[i]);
        }
    }
    id_list_sort(&wanted);
    x->table_id = t->id;
    x->ids.count = 0;
    for (size_t i = 0; i < ended->count; i++) {
        const struct ended_bounds *b = &ended->files[i].head->bounds;
        bool overlaps = id_list_has_between(&wanted, b->id_first, b->id_last);
        for (struct ended_ids s = ended_ids_of(&ended->files[i]); overlaps && ended_ids_next(&s);) {
            if (id_list_has_between(&wanted, s.id, s.id)) {
                id_list_add(&x->ids, s.id);
            }
        }
    }
    id_list_sort(&x->ids);
    id_list_deinit(&wanted);
}

static bool is_not_active(struct inactive *x, const struct table *t, uint64_t id)
{
    const struct ended_set *ended = series_set_ended(t->series);
    if (ended != NULL && x->table_id != t->id) {
        list_inactive(x, t, ended);
    }
    return ended != NULL && id_list_has_between(&x->ids, id, id);
}

static void confirm(struct series_sweep *s, struct probe *p, const struct compaction_rules *tables,
                    size_t left)
{
    struct found *f = &s->found;
    struct inactive live = {.found = f,
                            .first = s->checked,
                            .end = left < f->count - s->checked ? s->checked + left : f->count};
    size_t at = 0;
    for (; s->checked < f->count && left > 0; s->checked++, left--) {
        const struct table *t = compaction_rules_table(tables, f->table_ids[s->checked]);
        if (t == NULL) {
            continue;
        }
        uint64_t id = f->ids[s->checked];
        const struct series *series = find_near(t->series, id, &at);
        unsigned vgroup = f->vgroups[s->checked];
        const struct series ended = {.id = id, .vgroup = vgroup & 7};
        if (series == NULL && is_not_active(&live, t, id)) {
            series = &ended;
        }
        if (series != NULL && is_locally_empty(p, t, series)) {
            cold_listing_add(&p->batch, series);
        }
        if (s->checked + 1 == live.end || f->table_ids[s->checked + 1] != t->id) {
            s->confirmed = take_batch(f, s->confirmed, p, t);
        }
    }
    id_list_deinit(&live.ids);
    if (s->checked == f->count) {
        f->count = s->confirmed;
        end_pass(s);
    }
}

static void begin_pass(struct series_sweep *s, uint64_t index)
{
    s->index = index;
    if (s->state == IDLE) {
        set_state(s, SEARCHING);
        s->searched_index = index;
        s->has_failed = false;
        s->table_id = 0;
        s->series_id = 0;
    } else {
        set_state(s, CONFIRMING);
        s->checked = 0;
        s->confirmed = 0;
    }
}

void series_sweep_step(struct series_sweep *s, struct tsdb *db, const struct tsdb_view *v,
                       size_t count)
{
    if (s->state == IDLE) {
        uint64_t wanted = atomic_load(&db->sweep_wanted_index);
        s->memory_size = tsdb_series_memory(db);
        s->is_wanted = wanted > s->wanted_index && wanted <= v->index;
        s->wanted_index = s->is_wanted ? wanted : s->wanted_index;
    }
    if (s->state == IDLE || s->state == READY) {
        begin_pass(s, v->index);
    }
    struct probe p = {.view = v,
                      .ignores_cold = tier_is_weakened(db->tier_weaken, TIER_WEAKEN_LISTED_SERIES)};
    struct compaction_rules tables;
    compaction_rules_init(&tables, v->version->catalog, 1);
    if (s->state == SEARCHING) {
        search(s, &p, &tables, s->is_wanted || tsdb_series_are_near_limit(db), count);
    } else {
        confirm(s, &p, &tables, count);
    }
    if (p.failed) {
        s->has_failed = true;
        s->searched_index = 0;
    }
    leave_table(&p);
    cold_listing_deinit(&p.batch);
    compaction_rules_deinit(&tables);
}

static bool is_current(const struct series_sweep *s, const struct tsdb *db)
{
    return s->state == READY && s->index >= atomic_load(&db->frozen_index);
}

bool series_sweep_may_find(const struct series_sweep *s, const struct tsdb *db)
{
    return s->state == IDLE && atomic_load(&db->emptied_index) > s->searched_index;
}

bool series_sweep_is_awaited(const struct series_sweep *s, const struct tsdb *db)
{
    return atomic_load(&db->sweep_wanted_index) > s->wanted_index ||
           (s->is_wanted && s->state != IDLE);
}

bool series_sweep_is_outgrown(const struct series_sweep *s, const struct tsdb *db)
{
    return tsdb_series_memory(db) > s->memory_size + s->memory_size / GROWTH_SHARE;
}

bool series_sweep_has_failed(const struct series_sweep *s)
{
    return s->has_failed;
}

bool series_sweep_goes_on(const struct series_sweep *s, const struct tsdb *db)
{
    return s->state != IDLE && !is_current(s, db);
}

size_t series_sweep_found(const struct series_sweep *s, const struct tsdb *db)
{
    return is_current(s, db) ? s->found.count : 0;
}

void series_sweep_put_list(const struct series_sweep *s, struct buf *out)
{
    CHECK(s->state == READY);
    const struct found *f = &s->found;
    buf_put_varint(out, s->index);
    for (size_t first = 0, end = 0; first < f->count; first = end) {
        while (end < f->count && f->table_ids[end] == f->table_ids[first]) {
            end++;
        }
        series_removal_put_table(out, f->table_ids[first], f->ids + first, end - first,
                                 LIST_SIZE_MAX);
    }
}

enum err_code series_sweep_find(const struct tsdb_view *v, const struct table *t, uint64_t index,
                                uint64_t *id, bool *found, struct err *e)
{
    struct probe p = {.view = v, .failure = e};
    struct series_cursor *cursor = series_cursor_open(v, t, series_all());
    series_cursor_seek(cursor, *id);
    const struct series *s = series_cursor_next(cursor);
    *found = false;
    for (size_t left = FIND_STEP; s != NULL && s->index_created <= index && left > 0 && !p.failed;
         left--) {
        if (is_locally_empty(&p, t, s)) {
            cold_listing_add(&p.batch, s);
            keep_unlisted(&p, t);
        }
        *found = p.batch.count > 0;
        if (*found) {
            break;
        }
        s = series_cursor_next(cursor);
    }
    leave_table(&p);
    cold_listing_deinit(&p.batch);
    *id = s != NULL && s->index_created <= index ? s->id : UINT64_MAX;
    return series_cursor_close(cursor, p.failed ? e->code : ERR_OK, e);
}
