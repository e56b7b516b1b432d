/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's incremental search for series without rows. series_sweep.h describes its states. */
#include "tsdb/series/series_sweep.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/series/series_removal.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/tier_weaken.h"
#include "tsdb/tsdb_series.h"
#include "tsdb/view.h"

enum {
    EMPTY_SHARE = 16,
    GROWTH_SHARE = 8,
    FIND_STEP = 4096,
    /* A search stops after this many series, and a later search finds the rest. */
    FOUND_MAX = 4 * 1024 * 1024,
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
    size_t count;
    size_t table_capacity;
    size_t capacity;
};

struct series_sweep {
    enum state state;
    uint64_t searched_index; /* the last search saw all deletes up to here; 0: search again */
    uint64_t index;          /* log index of the first view of this search or confirmation */
    uint64_t wanted_index;   /* index of the last erasure request that a search has taken up */
    bool is_wanted;          /* the last search serves an erasure request */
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
    bool failed;
    struct err *failure; /* receives a read error; may be NULL */
    bool is_store_down;  /* the object store has failed, and is not asked again in this step */
    bool ignores_cold;   /* test switch for rule O8 */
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

/* Rule O8. Whether an unexpired cold part lists the series, or has an unreadable summary. */
static bool is_listed(struct probe *p, const struct table *t, const struct series *s)
{
    const struct tier_state *tier = tier_state_of(p->view->version);
    if (p->ignores_cold || !tier_state_guards(tier, s->vgroup, t->id, t->time_floor, INT64_MAX)) {
        return false;
    }
    bool lists = false;
    for (size_t i = tier_state_position(tier, s->vgroup, s->index_created);
         i < tier->part_counts[s->vgroup] && !lists; i++) {
        struct part *part = tier->parts[s->vgroup][i].part;
        const struct extent *x = extents_find(part_extents(part), t->id);
        if (x != NULL && x->time_last >= t->time_floor &&
            (p->is_store_down || part_lists_series(part, s->id, &lists, p->failure) != ERR_OK)) {
            p->is_store_down = true;
            p->failed = true;
            lists = true;
        }
    }
    return lists;
}

static bool is_empty(struct probe *p, const struct table *t, const struct series *s)
{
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
    const struct version *v = p->view->version;
    return code == ERR_OK && done && p->rows.count == 0 &&
           !rollups_have_twin(v->rollups, v->catalog, t->id, s->id) && !is_listed(p, t, s);
}

static void add_found(struct found *f, uint64_t table_id, uint64_t id)
{
    f->table_ids = mem_grow(f->table_ids, &f->table_capacity, f->count + 1, sizeof(uint64_t));
    f->ids = mem_grow(f->ids, &f->capacity, f->count + 1, sizeof(uint64_t));
    f->table_ids[f->count] = table_id;
    f->ids[f->count++] = id;
}

static void end_pass(struct series_sweep *s)
{
    set_state(s, s->found.count > 0 ? READY : IDLE);
    if (s->state == IDLE) {
        free_found(&s->found);
    }
}

/* Returns whether the table is done. */
static bool search_table(struct series_sweep *s, struct probe *p, const struct table *t,
                         size_t *left)
{
    size_t end = view_series_count(p->view, t);
    size_t at = series_set_position(t->series, s->series_id);
    for (; *left > 0 && at < end && s->found.count < FOUND_MAX; at++, (*left)--) {
        const struct series *series = series_set_at(t->series, at);
        s->series_id = series->id + 1;
        if (series->index_created > s->index) {
            return true; /* stop at series newer than the search, or it might never end */
        }
        if (is_empty(p, t, series)) {
            add_found(&s->found, t->id, series->id);
        }
    }
    return at >= end;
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
        bool done = search_table(s, p, t, &left);
        if (s->found.count == FOUND_MAX) {
            s->searched_index = 0;
            break;
        }
        if (!done) {
            return;
        }
        size_t total = series_set_count(t->series);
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
    size_t count = series_set_count(set);
    for (size_t tries = 0; *at < count && series_set_at(set, *at)->id < id && tries < 2; tries++) {
        (*at)++;
    }
    bool fits = *at <= count && (*at == count || series_set_at(set, *at)->id >= id) &&
                (*at == 0 || series_set_at(set, *at - 1)->id < id);
    if (!fits) {
        *at = series_set_position(set, id);
    }
    return *at < count && series_set_at(set, *at)->id == id ? series_set_at(set, *at) : NULL;
}

static void confirm(struct series_sweep *s, struct probe *p, const struct compaction_rules *tables,
                    size_t left)
{
    struct found *f = &s->found;
    size_t at = 0;
    for (; s->checked < f->count && left > 0; s->checked++, left--) {
        const struct table *t = compaction_rules_table(tables, f->table_ids[s->checked]);
        uint64_t id = f->ids[s->checked];
        const struct series *series = t == NULL ? NULL : find_near(t->series, id, &at);
        if (series != NULL && is_empty(p, t, series)) {
            f->table_ids[s->confirmed] = t->id;
            f->ids[s->confirmed++] = id;
        }
    }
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
        s->searched_index = 0;
    }
    leave_table(&p);
    compaction_rules_deinit(&tables);
}

static bool is_current(const struct series_sweep *s, const struct tsdb *db)
{
    return s->state == READY && s->index >= atomic_load(&db->frozen_index);
}

bool series_sweep_may_find(const struct series_sweep *s, const struct tsdb *db)
{
    return s->state == IDLE && tsdb_cluster_version(db) >= CLUSTER_VERSION_2 &&
           atomic_load(&db->emptied_index) > s->searched_index;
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
    size_t end = series_set_count_at(t->series, index < v->index ? index : v->index);
    size_t at = series_set_position(t->series, *id);
    *found = false;
    for (size_t left = FIND_STEP; at < end && left > 0 && !p.failed; at++, left--) {
        *found = is_empty(&p, t, series_set_at(t->series, at));
        if (*found) {
            break;
        }
    }
    leave_table(&p);
    *id = at < end ? series_set_at(t->series, at)->id : UINT64_MAX;
    return p.failed ? e->code : ERR_OK;
}
