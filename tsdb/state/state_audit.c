/* SPDX-License-Identifier: Apache-2.0 */
/* Derives again what applying maintains step by step, and compares the two. */
#include "tsdb/state/state_audit.h"

#include <inttypes.h>

#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/rollup_compute.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/rollup/rollup_words.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/tsdb_repair.h"
#include "tsdb/tsdb_series.h"

struct audit {
    struct tsdb *db;
    const struct tsdb_view *view;
    const struct catalog *catalog;
    struct rollup_engine *const *engines;
    uint64_t cold_damage_count; /* of this thread, before the audit */
    struct id_list ids;         /* of all series and twins */
    struct err failure;         /* the first */
};

static void need(struct audit *a, bool holds, const char *name, const char *fault)
{
    if (!holds && a->failure.code == ERR_OK) {
        (void)err_set(&a->failure, ERR_STATE, "%s: %s", name, fault);
    }
}

static bool are_distinct(struct id_list *l)
{
    id_list_sort(l);
    for (size_t i = 1; i < l->count; i++) {
        if (l->items[i - 1] == l->items[i]) {
            return false;
        }
    }
    return true;
}

/* --- failed reads --- */

static bool has_cold_parts(const struct part_set *parts)
{
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        if (parts->counts[i] > parts->local_counts[i]) {
            return true;
        }
    }
    return false;
}

/* An error does not identify its part, so any cold or corrupt part explains the codes that such a
 * part can cause. A read that fails in a local file has marked that part as corrupt. */
static bool is_explained(const struct audit *a, enum err_code code)
{
    if (code == ERR_UNAVAILABLE) {
        return has_cold_parts(a->view->version->parts);
    }
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    return (code == ERR_CORRUPT || code == ERR_IO || code == ERR_NOT_FOUND) &&
           (tsdb_damaged(a->db, damage) > 0 || cold_wait_damage_count() > a->cold_damage_count);
}

/* Returns whether the cursor has seen all series. */
static bool close_cursor(struct audit *a, struct series_cursor *c, const struct table *t)
{
    struct err e;
    enum err_code code = series_cursor_close(c, ERR_OK, &e);
    if (code != ERR_OK) {
        need(a, is_explained(a, code), t->name, e.text);
    }
    return code == ERR_OK;
}

/* --- series --- */

static void audit_series(struct audit *a, const struct table *t)
{
    struct id_list keys = {0};
    struct series_cursor *all = series_cursor_open(a->view, t, series_all());
    for (const struct series *s; (s = series_cursor_next(all)) != NULL;) {
        need(a, s->id < a->view->series_id_next, t->name, "a series has an id that is not issued");
        id_list_add(&a->ids, s->id);
        id_list_add(&keys, hash128(s->key).low);
    }
    if (close_cursor(a, all, t)) {
        need(a, keys.count == series_set_total(t->series), t->name, "its series are miscounted");
    }
    need(a, are_distinct(&keys), t->name, "two series have the same key");
    id_list_deinit(&keys);
}

static size_t list_twins(struct audit *a, const struct table *view)
{
    size_t count = 0;
    struct twin_walk twins = {
        .store = view->store, .index = a->view->index, .times = {INT64_MIN, INT64_MAX}};
    for (const struct series *s; (s = twin_walk_next(&twins)) != NULL; count++) {
        id_list_add(&a->ids, s->id);
    }
    twin_walk_deinit(&twins);
    return count;
}

/* --- buckets --- */

struct bucket_sides {
    const struct table *view;
    struct rollup_compute *shown;    /* takes the clean buckets from the store */
    struct rollup_compute *computed; /* ignores the store */
};

static int64_t start_at(const struct rollup_compute *c, size_t i)
{
    return i < rollup_compute_count(c) ? rollup_compute_start(c, i) : INT64_MAX;
}

/* The start of the first bucket in which the last runs differ, or INT64_MAX. */
static int64_t find_difference(const struct bucket_sides *c)
{
    for (size_t i = 0;; i++) {
        int64_t shown = start_at(c->shown, i);
        int64_t computed = start_at(c->computed, i);
        if (shown != computed || shown == INT64_MAX ||
            !rollup_buckets_match(&c->view->declared.rollup, rollup_compute_bucket(c->shown, i),
                                  rollup_compute_bucket(c->computed, i))) {
            return shown < computed ? shown : computed;
        }
    }
}

/* Compares the buckets from 'from' to before 'end'. */
static void audit_buckets(struct audit *a, const struct bucket_sides *c, const struct series *s,
                          int64_t from, int64_t end)
{
    struct err unread;
    for (int64_t last = 0; from < end && a->failure.code == ERR_OK; from = last + 1) {
        enum err_code code = rollup_compute_run(c->shown, s, from, end - 1, &last, &unread);
        if (code == ERR_OK) {
            code = rollup_compute_run(c->computed, s, from, last, &last, &unread);
        }
        if (code == ERR_INVALID && rollup_has_states(&c->view->declared.rollup)) {
            continue; /* the view's query fails for the bucket that ends at 'last' */
        }
        if (code != ERR_OK) {
            need(a, is_explained(a, code), c->view->name, unread.text);
            return;
        }
        int64_t start = find_difference(c);
        if (start <= last) {
            (void)err_set(&a->failure, ERR_STATE,
                          "%s: the clean bucket at %" PRId64 " of series %" PRIu64
                          " differs from its rows",
                          c->view->name, start, s->id);
        }
    }
}

static void audit_view(struct audit *a, const struct table *view)
{
    const struct rollup_definition *d = &view->declared.rollup;
    const struct rollup_state *state = rollups_find(a->view->version->rollups, view->id);
    const struct table *source = catalog_table_of_id(a->catalog, d->source_id);
    if (state == NULL || source == NULL) {
        need(a, false, view->name, "it lacks its state or its table");
        return;
    }
    int64_t first = rollup_round_up(&state->scale, view->time_floor);
    first = state->frozen > first ? state->frozen : first;
    struct bucket_sides c = {.view = view};
    if (first < state->watermark && (a->engines != NULL || !rollup_has_states(d))) {
        c.shown =
            rollup_compute_open(a->view, view, view->id, a->engines != NULL ? a->engines[0] : NULL);
        c.computed = rollup_compute_open(a->view, view, d->parent_id,
                                         a->engines != NULL ? a->engines[1] : NULL);
    }
    size_t twin_count = 0;
    struct series_cursor *all = series_cursor_open(a->view, source, series_all());
    for (const struct series *s; (s = series_cursor_next(all)) != NULL;) {
        twin_count += rollup_twin_exists(view->store, s->id) ? 1 : 0;
        if (c.shown != NULL) {
            audit_buckets(a, &c, s, first, state->watermark);
        }
    }
    if (close_cursor(a, all, source)) {
        need(a, list_twins(a, view) == twin_count, view->name, "a twin has no series of its own");
    }
    rollup_compute_close(c.shown);
    rollup_compute_close(c.computed);
}

/* --- the catalog --- */

static bool is_same_level(const struct table *a, const struct table *b)
{
    const struct rollup_definition *x = &a->declared.rollup;
    const struct rollup_definition *y = &b->declared.rollup;
    bool is_same = a->retention_ms == b->retention_ms && x->width == y->width &&
                   x->history.layout == y->history.layout && x->measure_count == y->measure_count;
    for (size_t i = 0; is_same && i < x->measure_count; i++) {
        is_same = x->measures[i].type == y->measures[i].type &&
                  x->measures[i].column_id == y->measures[i].column_id;
    }
    return is_same;
}

/* Returns the number of the table's levels. */
static size_t audit_levels(struct audit *a, const struct table *t)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(a->catalog, t, levels);
    need(a, count == t->declared.history.level_count, t->name, "a level of history is missing");
    for (size_t i = 0; i < count; i++) {
        struct table *derived =
            history_level_new(t, i, levels[i], catalog_cluster_version(a->catalog));
        need(a, is_same_level(derived, levels[i]), levels[i]->name, "it does not match its table");
        need(a, levels[i]->declared.rollup.parent_id == (i > 0 ? levels[i - 1]->id : 0),
             levels[i]->name, "it is not stacked on the next finer level");
        table_unref(derived);
    }
    return count;
}

static uint64_t quota_used(const struct audit *a, const char *database, enum quota quota)
{
    struct quota_meter meter = quota_meter_of(a->catalog, bytes_str(database), quota);
    return quota_meter_used(&meter);
}

static void audit_database(struct audit *a, const char *name)
{
    struct table_range range = catalog_tables_of(a->catalog, bytes_str(name));
    struct catalog_share sum = {0};
    size_t level_count = 0;
    size_t wanted_count = 0;
    for (size_t i = range.first; i < range.end; i++) {
        const struct table *t = catalog_table(a->catalog, i);
        sum.tables += quota_share_of(t).tables;
        sum.columns += quota_share_of(t).columns;
        if (!t->declared.is_filling) {
            level_count += table_is_history(t) ? 1 : 0;
            wanted_count += audit_levels(a, t);
        }
        if (table_is_rollup(t)) {
            audit_view(a, t);
        } else {
            audit_series(a, t);
        }
    }
    need(a, level_count == wanted_count, name, "a level of history belongs to no table");
    need(a, sum.tables == quota_used(a, name, QUOTA_TABLES), name, "its tables are miscounted");
    need(a, sum.columns == quota_used(a, name, QUOTA_COLUMNS), name, "its columns are miscounted");
}

enum err_code state_audit(struct tsdb *db, struct rollup_engine *const *engines, struct err *e)
{
    struct cold_wait before = cold_wait_set((struct cold_wait){.is_forbidden = true});
    struct tsdb_view *v = tsdb_view_pin(db);
    struct audit a = {.db = db,
                      .view = v,
                      .catalog = v->version->catalog,
                      .engines = engines,
                      .cold_damage_count = cold_wait_damage_count()};
    for (size_t i = 0; i < catalog_database_count(a.catalog); i++) {
        audit_database(&a, catalog_database(a.catalog, i));
    }
    need(&a, are_distinct(&a.ids), "all tables", "a series is in two places");
    struct series_usage kept = tsdb_series_limits(db).used;
    struct series_usage counted = series_usage_of(a.catalog);
    need(&a, kept.count == counted.count && kept.size == counted.size, "all tables",
         "the active series are miscounted");
    id_list_deinit(&a.ids);
    tsdb_view_unpin(v);
    (void)cold_wait_set(before);
    return a.failure.code == ERR_OK ? ERR_OK : err_set(e, ERR_STATE, "%s", a.failure.text);
}
