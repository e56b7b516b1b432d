/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's search for ended series. retire_search.h describes its states. */
#include "tsdb/series/retire_search.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/series/retirement.h"
#include "tsdb/state/db.h"
#include "tsdb/store/part_source.h"
#include "tsdb/tsdb_series.h"

enum {
    ENDED_SHARE = 4,
    ENDED_SHARE_NEAR_LIMIT = 16,
    DEAD_SHARE = 8, /* a file with this share of dead records is rewritten */
    /* The newest files join the next one while each is at most twice as large, up to this size. */
    JOINED_SERIES_MAX = 65536,
    JOIN_GROWTH = 2,
    /* A list stops at these bounds, and a later search finds the rest. */
    LIST_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX / 4,
    TABLES_MAX = 64,
    REWRITTEN_FILES_MAX = 256,
};

enum state { IDLE, FINDING, MEASURING, READY };

static const unsigned allowed[] = {
    [IDLE] = 1U << FINDING,
    [FINDING] = 1U << MEASURING | 1U << IDLE,
    [MEASURING] = 1U << READY | 1U << IDLE,
    [READY] = 1U << IDLE,
};

static const struct time_range no_times = {INT64_MAX, INT64_MIN};

struct found_table {
    uint64_t id;
    struct id_list series;
    struct time_range *times; /* for each series; no_times: it stays */
    struct id_list files;
    uint64_t generation; /* only series last written before this memory generation retire */
    bool awaits_flush;   /* more of its series can retire after a checkpoint */
};

struct retire_search {
    enum state state;
    uint64_t began_index;
    uint64_t generation;             /* that of a found table, except for views and rewrites */
    uint64_t memory_generation;      /* the oldest in memory when this search began */
    uint64_t next_generation;        /* the one that was active when this search began */
    uint64_t erasure_index;          /* the last erasure request that a search has taken up */
    struct time_range near_limit_ms; /* the wall times of the current stay near a limit */
    bool erases;
    bool is_urgent;
    bool is_near_limit;
    bool is_extra;
    bool wants_extra;  /* the next search is an extra one */
    uint64_t table_id; /* FINDING: with 'series_id', where to resume */
    uint64_t series_id;
    size_t table_at; /* MEASURING: with 'series_at', where to resume */
    size_t series_at;
    struct found_table tables[TABLES_MAX + 1]; /* the one after the last is being searched */
    size_t table_count;
    size_t series_count;
    size_t rewritten_count;
    uint64_t list_index;
    struct buf list;
};

/* Reads the times of the series of one table, or of one view's twins. */
struct reader {
    const struct table *table;
    int64_t width;
    struct twin_room twin;
    struct row_merge *merge;
    struct rows rows;
};

/* A table and its views in the state of one step. */
struct probe {
    const struct tsdb_view *view;
    const struct table *table;
    struct reader *readers; /* the first is that of the table */
    size_t count;
};

static void set_state(struct retire_search *s, enum state next)
{
    CHECK((allowed[s->state] & 1U << next) != 0);
    s->state = next;
}

static void clear_table(struct found_table *f)
{
    id_list_deinit(&f->series);
    id_list_deinit(&f->files);
    mem_free(f->times);
    *f = (struct found_table){0};
}

static void end_search(struct retire_search *s)
{
    for (size_t i = 0; i <= s->table_count; i++) {
        clear_table(&s->tables[i]);
    }
    buf_deinit(&s->list);
    if (s->state != IDLE) {
        set_state(s, IDLE);
    }
    *s = (struct retire_search){.next_generation = s->next_generation,
                                .erasure_index = s->erasure_index,
                                .near_limit_ms = s->near_limit_ms,
                                .wants_extra = s->wants_extra};
}

struct retire_search *retire_search_open(void)
{
    return mem_zalloc(sizeof(struct retire_search));
}

void retire_search_close(struct retire_search *s)
{
    if (s != NULL) {
        end_search(s);
        mem_free(s);
    }
}

void retire_search_observe(struct retire_search *s, uint64_t wall_ms, bool is_near_limit)
{
    s->near_limit_ms.last = (int64_t)wall_ms;
    if (!is_near_limit || s->near_limit_ms.first == 0) {
        s->near_limit_ms.first = (int64_t)wall_ms;
    }
}

/* --- the times of a series --- */

static void add_reader(struct probe *p, const struct table *t, int64_t width)
{
    struct reader *r = &p->readers[p->count++];
    *r = (struct reader){.table = t,
                         .width = width,
                         .merge =
                             row_merge_new(&(struct row_range){t, NULL, 0, INT64_MIN, INT64_MAX})};
    row_merge_stop_at_blocks(r->merge);
    rows_init(&r->rows, t, NULL, 0);
}

static struct probe open_probe(const struct tsdb_view *v, const struct table *t)
{
    const struct rollups *all = v->version->rollups;
    t = t->store != NULL ? t->store : t;
    struct probe p = {v, t, mem_array(rollups_count(all) + 1, sizeof *p.readers), 0};
    add_reader(&p, t, 1);
    for (size_t i = 0; i < rollups_count(all); i++) {
        const struct rollup_state *s = all->items[i];
        if (s->source_id == t->id) {
            add_reader(&p, catalog_table_of_id(v->version->catalog, s->id)->store, s->scale.width);
        }
    }
    return p;
}

static void close_probe(struct probe *p)
{
    for (size_t i = 0; i < p->count; i++) {
        row_merge_close(p->readers[i].merge);
        rows_deinit(&p->readers[i].rows);
    }
    mem_free(p->readers);
}

/* The series that reader i reads for 's'; NULL: the view has no twin of it. */
static const struct series *series_for(const struct probe *p, size_t i, const struct series *s)
{
    return i == 0 ? s : rollup_twin_find(p->readers[i].table, s->id, &p->readers[i].twin);
}

/* A refresh is no sign of a backfill, so the twins only need to have no buckets in memory. */
static bool is_quiet(const struct retire_search *search, const struct probe *p,
                     const struct series *s, uint64_t generation)
{
    bool quiet = s != NULL;
    for (size_t i = 0; i < p->count && quiet; i++) {
        const struct series *x = series_for(p, i, s);
        quiet =
            x == NULL || x->memory_generation < (i == 0 ? generation : search->memory_generation);
    }
    return quiet;
}

static void begin_rows(const struct probe *p, struct reader *r, const struct series *s,
                       int64_t from)
{
    row_merge_begin(r->merge);
    row_merge_set_times(r->merge, from, INT64_MAX);
    view_add_local_sources(p->view, s, r->merge);
}

static void widen(struct time_range *times, int64_t first, int64_t last, int64_t width)
{
    last = last <= INT64_MAX - (width - 1) ? last + (width - 1) : INT64_MAX;
    times->first = first < times->first ? first : times->first;
    times->last = last > times->last ? last : times->last;
}

/* Adds the times of the next local rows. Returns false if they are unreadable. */
static bool add_next_rows(struct reader *r, struct time_range *times, bool *done)
{
    struct part_source *source = row_merge_whole_block(r->merge);
    struct err e;
    if (source != NULL) {
        const struct part_block *b = part_source_peek(source);
        widen(times, b->time_first, b->time_last, r->width);
        part_source_skip(source);
        return true;
    }
    rows_clear(&r->rows);
    if (row_merge_next(r->merge, &r->rows, rows_batch_max(1), done, &e) != ERR_OK) {
        return false;
    }
    if (r->rows.count > 0) {
        widen(times, r->rows.times[0], r->rows.times[r->rows.count - 1], r->width);
    }
    return true;
}

static bool ends_before(const struct probe *p, const struct series *s, int64_t cutoff)
{
    struct time_range times = no_times;
    begin_rows(p, p->readers, s, cutoff);
    for (bool done = false; !done;) {
        if (!add_next_rows(p->readers, &times, &done) || times.first <= times.last) {
            return false;
        }
    }
    return true;
}

/* Assumes that the series fills every cold part that was written after its creation. */
static void add_cold_times(const struct part_set *parts, const struct reader *r,
                           const struct series *s, struct time_range *times)
{
    size_t count = parts->counts[s->vgroup] > parts->local_counts[s->vgroup]
                       ? part_set_position(parts, s->vgroup, s->index_created - 1)
                       : 0;
    for (size_t i = 0; i < count; i++) {
        const struct part *part = parts->items[s->vgroup][i];
        const struct extent *x =
            part_is_cold(part) ? extents_find(part_extents(part), r->table->id) : NULL;
        if (x != NULL) {
            widen(times, x->time_first, x->time_last, r->width);
        }
    }
}

/* Returns times that cover all rows and buckets of the series (rule Y8). */
static struct time_range measure(const struct probe *p, const struct series *s, bool is_weakened)
{
    struct time_range times = no_times;
    for (size_t i = 0; i < (is_weakened ? 1 : p->count); i++) {
        const struct series *x = series_for(p, i, s);
        if (x == NULL) {
            continue;
        }
        begin_rows(p, &p->readers[i], x, INT64_MIN);
        for (bool done = false; !done;) {
            if (!add_next_rows(&p->readers[i], &times, &done)) {
                return no_times;
            }
        }
        if (!is_weakened) {
            add_cold_times(p->view->version->parts, &p->readers[i], x, &times);
        }
    }
    return times;
}

/* --- finding --- */

static size_t min_count(const struct version *v)
{
    return (size_t)settings_value(v->settings, SETTING_KEY_SERIES_RETIRE_MIN_COUNT);
}

/* Near a limit, returns the table that a rewrite copies into 't'. NULL: there is no need to hurry. */
static const struct table *original_of(const struct retire_search *s, const struct version *v,
                                       const struct table *t)
{
    return s->is_near_limit ? retirement_original_of(v, t) : NULL;
}

/* Whether the table retires its ended series, however few they are. */
static bool takes_any(const struct retire_search *s, const struct version *v, const struct table *t)
{
    return min_count(v) == 0 ||
           (s->is_extra && (t->is_store || series_set_ended(t->series) != NULL));
}

/* INT64_MIN: no part has rows of it. */
static int64_t newest_time_of(const struct version *v, uint64_t table_id)
{
    int64_t newest = INT64_MIN;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->counts[i]; j++) {
            const struct extent *x = extents_find(part_extents(v->parts->items[i][j]), table_id);
            newest = x != NULL && x->time_last > newest ? x->time_last : newest;
        }
    }
    return newest;
}

/* Returns the time before which the rows of an ended series lie; INT64_MIN: none retires. */
static int64_t cutoff_of(const struct retire_search *s, const struct tsdb *db,
                         const struct version *v, const struct table *t)
{
    int64_t after_ms = settings_value(v->settings, SETTING_KEY_SERIES_RETIRE_AFTER);
    if (after_ms > 0 && min_count(v) == 0) {
        return INT64_MAX;
    }
    size_t count =
        takes_any(s, v, t) ? series_set_total(t->series) : active_series_count(t->series);
    if (after_ms == 0 || count < min_count(v) || table_time_unit_ns(t) == 0) {
        return INT64_MIN;
    }
    if (s->near_limit_ms.last - s->near_limit_ms.first >= after_ms) {
        return rollup_time_at(t, s->near_limit_ms.last - after_ms);
    }
    int64_t newest = newest_time_of(v, t->id);
    /* RESTORE creates series for their buckets before the table has a row. */
    for (size_t i = 0; s->is_near_limit && newest == INT64_MIN && i < rollups_count(v->rollups);
         i++) {
        const struct rollup_state *view = v->rollups->items[i];
        if (view->source_id == t->id) {
            newest = newest_time_of(v, catalog_table_of_id(v->catalog, view->id)->store->id);
        }
    }
    int64_t now_ms = (int64_t)(tsdb_commit_time_us(db) / 1000);
    int64_t end_ms = table_time_ms(t, newest);
    end_ms = now_ms > 0 && now_ms < end_ms ? now_ms : end_ms;
    return end_ms < INT64_MIN + after_ms ? INT64_MIN : rollup_time_at(t, end_ms - after_ms);
}

static const struct table *source_of(const struct version *v, const struct table *store)
{
    return catalog_table_of_id(
        v->catalog, catalog_table_of_id(v->catalog, store->id)->declared.rollup.source_id);
}

/* The series of a table that this search has found; NULL: none. */
static const struct id_list *found_in(const struct retire_search *s, const struct table *t)
{
    for (size_t i = 0; i < s->table_count; i++) {
        if (s->tables[i].id == t->id) {
            return &s->tables[i].series;
        }
    }
    return NULL;
}

/* Finds the twins whose series have retired or are about to. Returns whether the store is done. */
static bool find_twins(struct retire_search *s, const struct version *v, const struct table *store,
                       size_t *left)
{
    struct found_table *f = &s->tables[s->table_count];
    const struct table *source = source_of(v, store);
    const struct id_list *leaving = found_in(s, source);
    if ((leaving == NULL && series_set_ended(source->series) == NULL) ||
        settings_value(v->settings, SETTING_KEY_SERIES_RETIRE_AFTER) == 0) {
        return true;
    }
    f->generation = s->memory_generation;
    size_t end = active_series_count_at(store->series, s->began_index);
    size_t at = active_series_position(store->series, s->series_id);
    for (; at < end && *left > 0 && s->series_count + f->series.count < RETIREMENT_SERIES_MAX;
         at++, (*left)--) {
        const struct series *twin = active_series_at(store->series, at);
        uint64_t id = twin_source_id(twin->key);
        s->series_id = twin->id + 1;
        if (twin->memory_generation < f->generation &&
            (active_series_of_id(source->series, id) == NULL ||
             (leaving != NULL && id_list_has_between(leaving, id, id)))) {
            id_list_add(&f->series, twin->id);
        }
    }
    return at >= end || *left > 0;
}

/* Returns whether the table is done. */
static bool find_series(struct retire_search *s, const struct tsdb_view *v, const struct table *t,
                        int64_t cutoff, size_t *left)
{
    struct found_table *f = &s->tables[s->table_count];
    struct id_list *found = &f->series;
    const struct table *original = original_of(s, v->version, t);
    bool hurries = original != NULL;
    if (!hurries && cutoff == INT64_MIN) {
        return true;
    }
    f->generation = hurries ? s->memory_generation : s->generation;
    f->awaits_flush |= hurries && series_set_woken_count(t->series, s->began_index) > 0;
    struct probe p = open_probe(v, t);
    size_t end = active_series_count_at(t->series, s->began_index);
    size_t at = active_series_position(t->series, s->series_id);
    for (; at < end && *left > 0 && s->series_count + found->count < RETIREMENT_SERIES_MAX;
         at++, (*left)--) {
        const struct series *series = active_series_at(t->series, at);
        s->series_id = series->id + 1;
        if (hurries && series_set_find(original->series, series->hash, series->key) != NULL) {
            continue;
        }
        if (!is_quiet(s, &p, series, f->generation)) {
            f->awaits_flush |= hurries;
        } else if (hurries || ends_before(&p, series, cutoff)) {
            id_list_add(found, series->id);
        }
    }
    close_probe(&p);
    return at >= end || *left > 0;
}

/* Every node must read a file that the list names, so the leader first proves that one copy can. */
static bool is_readable(const struct tsdb_view *v, const struct table *t, size_t position)
{
    struct ended_scan scan;
    ended_scan_init(&scan, v, t, series_all());
    ended_scan_keep_to(&scan, position);
    return ended_scan_verify(&scan, NULL) == ERR_OK;
}

static void find_files(struct retire_search *s, const struct tsdb_view *v, const struct table *t,
                       struct found_table *found)
{
    const struct ended_set *ended = series_set_ended(t->series);
    size_t joined = found->series.count;
    for (size_t i = ended != NULL ? ended->count : 0; i-- > 0 &&
                                                      s->rewritten_count < ENDED_FILE_SERIES_MAX &&
                                                      found->files.count < REWRITTEN_FILES_MAX;) {
        const struct ended_file *f = &ended->files[i];
        const struct part *part = ended_part(v->version->parts, f->head->number);
        size_t live = f->head->count - f->dead.count;
        joined =
            live <= JOIN_GROWTH * joined && joined + live <= JOINED_SERIES_MAX ? joined + live : 0;
        bool is_damaged = part != NULL && part_is_damaged(part);
        bool is_due = joined > 0 || is_damaged || f->retags.size > 0 ||
                      f->dead.count > f->head->count / DEAD_SHARE ||
                      (s->erases && retirement_is_stale(t, f, v->index));
        if (is_due && is_readable(v, t, i)) {
            id_list_add(&found->files, f->head->number);
            s->rewritten_count += live;
            s->is_urgent |= is_damaged;
        }
    }
    id_list_sort(&found->files);
}

/* An erasure needs the woken series to become active, which any mention of their table does. */
static bool must_activate(const struct retire_search *s, const struct table *t)
{
    return s->erases && series_set_woken_count(t->series, s->began_index) > 0;
}

static void end_table(struct retire_search *s, const struct tsdb_view *v, const struct table *t)
{
    struct found_table *f = &s->tables[s->table_count];
    size_t share = s->is_near_limit ? ENDED_SHARE_NEAR_LIMIT : ENDED_SHARE;
    if (!takes_any(s, v->version, t) && original_of(s, v->version, t) == NULL &&
        f->series.count < active_series_count(t->series) / share &&
        f->series.count < RETIREMENT_SERIES_MAX) {
        f->series.count = 0;
    }
    find_files(s, v, t, f);
    if (f->series.count + f->files.count > 0 || must_activate(s, t) || f->awaits_flush) {
        f->id = t->id;
        f->times = mem_array(f->series.count + 1, sizeof *f->times);
        s->series_count += f->series.count;
        s->table_count++;
    }
}

static void find(struct retire_search *s, const struct tsdb *db, const struct tsdb_view *v,
                 size_t left)
{
    struct compaction_rules tables;
    bool done = true;
    compaction_rules_init(&tables, v->version->catalog, 1);
    for (size_t i = 0; i < tables.table_count && done && s->table_count < TABLES_MAX; i++) {
        const struct table *t = tables.tables[i];
        if (t->id < s->table_id || !retirement_suits(t)) {
            continue;
        }
        if (t->id > s->table_id) {
            s->table_id = t->id;
            s->series_id = 0;
            clear_table(&s->tables[s->table_count]);
        }
        done = t->is_store ? find_twins(s, v->version, t, &left)
                           : find_series(s, v, t, cutoff_of(s, db, v->version, t), &left);
        if (done) {
            end_table(s, v, t);
        }
    }
    compaction_rules_deinit(&tables);
    if (done) {
        set_state(s, MEASURING);
    }
}

static void measure_found(struct retire_search *s, const struct tsdb *db, const struct tsdb_view *v,
                          size_t left)
{
    for (; s->table_at < s->table_count; s->table_at++, s->series_at = 0) {
        struct found_table *f = &s->tables[s->table_at];
        const struct table *t = catalog_table_of_id(v->version->catalog, f->id);
        if (t == NULL) {
            continue;
        }
        struct probe p = open_probe(v, t);
        for (; s->series_at < f->series.count && left > 0; s->series_at++, left--) {
            const struct series *series =
                active_series_of_id(t->series, f->series.items[s->series_at]);
            f->times[s->series_at] =
                series != NULL
                    ? measure(&p, series, ended_is_weakened(db->weaken, ENDED_WEAKEN_BOUNDS))
                    : no_times;
        }
        close_probe(&p);
        if (s->series_at < f->series.count) {
            return;
        }
    }
    set_state(s, READY);
}

/* --- the list --- */

/* The most bytes that adding 'id' to the sorted list adds to its encoding, over a whole run. */
static size_t run_size(const struct id_list *ids, uint64_t id)
{
    uint64_t gap = ids->count > 0 ? id - ids->items[ids->count - 1] - 1 : id;
    size_t size = gap > 0 || ids->count % RETIREMENT_GROUP == 0 ? 1 : 0;
    for (; gap > 0; gap >>= 7) {
        size++;
    }
    return size;
}

/* Lists the series that are still unwritten, so that their times hold in this view (rule Y3). */
static void put_table(struct retire_search *s, const struct probe *p, const struct found_table *f)
{
    struct id_list ids = {0};
    struct buf times = {0};
    struct time_range group = no_times;
    size_t size = s->list.size;
    for (size_t i = 0; i < f->series.count && size + times.size < LIST_SIZE_MAX; i++) {
        uint64_t id = f->series.items[i];
        if (f->times[i].first > f->times[i].last ||
            !is_quiet(s, p, active_series_of_id(p->table->series, id), f->generation)) {
            continue;
        }
        group = ids.count % RETIREMENT_GROUP == 0 ? no_times : group;
        widen(&group, f->times[i].first, f->times[i].last, 1);
        times.size = ids.count / RETIREMENT_GROUP * 2 * sizeof(uint64_t);
        buf_put_u64(&times, (uint64_t)group.first);
        buf_put_u64(&times, (uint64_t)group.last);
        size += run_size(&ids, id);
        id_list_add(&ids, id);
    }
    if (ids.count + f->files.count > 0 || must_activate(s, p->table) || f->awaits_flush) {
        buf_put_varint(&s->list, f->id);
        id_list_encode(&f->files, &s->list);
        id_list_encode(&ids, &s->list);
        buf_put_bytes(&s->list, buf_bytes(&times));
    }
    id_list_deinit(&ids);
    buf_deinit(&times);
}

static void make_list(struct retire_search *s, const struct tsdb_view *v)
{
    s->list_index = v->index;
    buf_reset(&s->list);
    buf_put_varint(&s->list, v->index);
    size_t empty_size = s->list.size;
    for (size_t i = 0; i < s->table_count && s->list.size < LIST_SIZE_MAX; i++) {
        const struct table *t = catalog_table_of_id(v->version->catalog, s->tables[i].id);
        if (t != NULL) {
            struct probe p = open_probe(v, t);
            put_table(s, &p, &s->tables[i]);
            close_probe(&p);
        }
    }
    if (s->list.size == empty_size) {
        end_search(s);
    }
}

static bool has_new_erasure(const struct retire_search *s, const struct tsdb *db)
{
    return db->has_ended && db->sweep_wanted_index > s->erasure_index && !s->erases;
}

static void begin_search(struct retire_search *s, struct tsdb *db, const struct tsdb_view *v)
{
    const struct version *now = v->version;
    uint64_t in_memory = (now->frozen != NULL ? now->frozen : now->active)->generation;
    set_state(s, FINDING);
    s->began_index = v->index;
    s->generation =
        min_count(now) > 0 && s->next_generation < in_memory ? s->next_generation : in_memory;
    s->memory_generation = in_memory;
    s->is_extra = s->wants_extra;
    s->wants_extra = false;
    if (!s->is_extra) { /* frequent searches would take the pauses of a backfill for its end */
        s->next_generation = now->active->generation;
    }
    s->erases = has_new_erasure(s, db);
    s->erasure_index = db->sweep_wanted_index;
    s->is_urgent = s->erases;
    s->is_near_limit = tsdb_series_are_near_limit(db);
}

void retire_search_step(struct retire_search *s, struct tsdb *db, const struct tsdb_view *v,
                        size_t count)
{
    /* A series that has retired and woken since has forgotten when it was written. */
    if (s->state != IDLE && (db->retired_index > s->began_index || has_new_erasure(s, db))) {
        end_search(s);
        return;
    }
    if (s->state == IDLE) {
        begin_search(s, db, v);
    }
    if (s->state == FINDING) {
        find(s, db, v, count);
    }
    if (s->state == MEASURING) {
        measure_found(s, db, v, count);
    }
    if (s->state == READY) {
        make_list(s, v);
    }
}

struct bytes retire_search_list(const struct retire_search *s, const struct tsdb *db)
{
    return s->state == READY && s->list_index >= db->frozen_index ? buf_bytes(&s->list)
                                                                  : (struct bytes){0};
}

bool retire_search_goes_on(const struct retire_search *s, const struct tsdb *db)
{
    return has_new_erasure(s, db) ||
           (s->state == IDLE ? s->wants_extra : retire_search_list(s, db).size == 0);
}

bool retire_search_may_find(const struct retire_search *s, struct tsdb *db)
{
    return s->state == IDLE &&
           (db->has_ended || tsdb_setting_value(db, SETTING_KEY_SERIES_RETIRE_AFTER) > 0);
}

bool retire_search_is_urgent(const struct retire_search *s)
{
    return s->is_urgent;
}

void retire_search_ask_extra(struct retire_search *s)
{
    s->wants_extra = true;
}

bool retire_search_has_extra(const struct retire_search *s)
{
    return s->wants_extra || s->is_extra;
}
