/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the series that a delete request matches, and records the delete as tombstones. */
#include "tsdb/apply/range_delete.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/query/series_search.h"
#include "tsdb/rollup/history_times.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_store.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/state/db.h"

enum {
    ROW_TOMBSTONE_SERIES_MAX = 16
}; /* a delete of more series than this prefers one shared tombstone to one per series */

struct runs {
    struct series_run *items;
    size_t count;
    size_t capacity;
};

/* Checks that another delete fits. From cluster version 2 on, per-series row tombstones are used
 * once the regular tombstones are at their limit. */
static enum err_code check_delete_room(const struct tombstones *t, const struct catalog *catalog,
                                       struct err *e)
{
    enum err_code code = tombstones_check_room(t, 1, e);
    return code != ERR_OK && catalog_cluster_version(catalog) >= CLUSTER_VERSION_2
               ? tombstones_check_rows(t, 1, e)
               : code;
}

static void add_series(struct runs *x, uint64_t id, bool follows)
{
    if (follows) {
        x->items[x->count - 1].last = id;
        return;
    }
    x->items = mem_grow(x->items, &x->capacity, x->count + 1, sizeof *x->items);
    x->items[x->count++] = (struct series_run){id, id};
}

/* Collects the series that currently match the request into 'x', and returns their number. */
static uint64_t find_series(struct runs *x, const struct scan_request *r)
{
    struct series_search search;
    uint64_t found = 0;
    size_t next = 0; /* the position after the previous match */
    series_search_init_current(&search, r);
    for (const struct series *s = series_search_next(&search); s != NULL;
         s = series_search_next(&search)) {
        add_series(x, s->id, found++ > 0 && series_search_position(&search) == next);
        next = series_search_position(&search) + 1;
    }
    series_search_deinit(&search);
    return found;
}

/* Lists id * VGROUP_COUNT + VGroup for the matching series of all kinds, in ascending order. */
static void list_series(struct tsdb *db, const struct scan_request *r, struct id_list *out)
{
    const struct tsdb_view now = view_of_current(db->versions.current);
    struct series_search search;
    struct ended_scan scan;
    series_search_init_current(&search, r);
    ended_scan_init(&scan, &now, r->table, series_search_choice(r));
    for (const struct series *s;
         (s = series_search_next(&search)) != NULL || (s = ended_scan_next(&scan)) != NULL;) {
        id_list_add(out, s->id * VGROUP_COUNT + s->vgroup);
    }
    (void)!ended_scan_end(&scan, &db->ended_failure);
    series_search_deinit(&search);
    id_list_sort(out);
}

/* Like find_series(), in a table with ended series. Those may lie between two active ones, so a
 * run joins only consecutive ids (rule Y7). */
static uint64_t find_all_series(struct tsdb *db, struct runs *x, const struct scan_request *r)
{
    if (r->filter_count == 0) {
        add_series(x, 1, false);
        add_series(x, series_set_id_last(r->table->series), true);
        return series_set_total(r->table->series);
    }
    struct id_list found = {0};
    list_series(db, r, &found);
    uint64_t count = found.count;
    for (size_t i = 0; i < count; i++) {
        uint64_t id = found.items[i] / VGROUP_COUNT;
        add_series(x, id, i > 0 && x->items[x->count - 1].last + 1 == id);
    }
    id_list_deinit(&found);
    return count;
}

enum err_code range_delete_check(const struct tombstones *t, const struct catalog *catalog,
                                 struct bytes request, struct err *e)
{
    struct scan_request r;
    enum err_code code = scan_protobuf_read_delete(&r, catalog, request, false, e);
    if (code == ERR_OK) {
        scan_request_deinit(&r);
        code = check_delete_room(t, catalog, e);
    }
    return code;
}

static struct tombstones *set_with_tombstones(struct tsdb *db, const struct scan_request *r,
                                              uint64_t index)
{
    struct tombstones *t = db->versions.current->tombstones;
    struct row_tombstones_draft draft = {0};
    struct id_list found = {0};
    list_series(db, r, &found);
    for (size_t i = 0; i < found.count; i++) {
        row_tombstones_draft_add(&draft,
                                 (struct marked_series){found.items[i] / VGROUP_COUNT, r->table->id,
                                                        (unsigned)(found.items[i] % VGROUP_COUNT)},
                                 r->from, r->until);
    }
    id_list_deinit(&found);
    struct tombstones *with = tombstones_ref(t);
    tombstones_set_rows(&with, row_tombstones_with(tombstones_of_rows(t), &draft, index));
    return with;
}

static bool is_purge(const struct scan_request *r)
{
    return r->filter_count == 0 && r->from == INT64_MIN && r->until < INT64_MAX && !r->empty;
}

/* A purge keeps history, and cannot wait for a refresh as SQL does. */
static enum err_code check_history(const struct version *v, const struct scan_request *r,
                                   struct err *e)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    if (!is_purge(r) || history_levels_of(v->catalog, r->table, levels) == 0) {
        return ERR_OK;
    }
    const struct rollup_state *s = rollups_find(v->rollups, levels[0]->id);
    return s->refresh_index != 0 && rollup_first_dirty(s) > r->until
               ? ERR_OK
               : err_set(e, ERR_FULL,
                         "the history of these rows of \"%s\" is not stored yet: try again later",
                         r->table->name);
}

enum err_code range_delete_apply(struct tsdb *db, struct bytes request, struct deletion *d,
                                 struct err *e)
{
    struct tombstones *t = db->versions.current->tombstones;
    const struct catalog *catalog = db->versions.current->catalog;
    struct scan_request r;
    enum err_code code = scan_protobuf_read_delete(&r, catalog, request, d->after_gaps, e);
    if (code != ERR_OK) {
        return code;
    }
    code = check_delete_room(t, catalog, e);
    if (code == ERR_OK && !d->after_gaps) {
        code = check_history(db->versions.current, &r, e);
    }
    if (code != ERR_OK) {
        scan_request_deinit(&r);
        return code;
    }
    struct runs runs = {0};
    bool has_ended = series_set_ended(r.table->series) != NULL &&
                     !ended_is_weakened(db->weaken, ENDED_WEAKEN_DELETES);
    d->series = r.empty ? 0 : has_ended ? find_all_series(db, &runs, &r) : find_series(&runs, &r);
    if (runs.count > 0) {
        d->ids = (struct series_run){runs.items[0].first, runs.items[runs.count - 1].last};
    }
    d->table_id = r.table->id;
    d->from = r.from;
    d->until = r.until;
    bool tombstones = catalog_cluster_version(catalog) >= CLUSTER_VERSION_2 &&
                      (tombstones_check_room(t, 1, NULL) != ERR_OK ||
                       (d->series <= ROW_TOMBSTONE_SERIES_MAX &&
                        tombstones_check_rows(t, d->series, NULL) == ERR_OK));
    /* A delete without filters reads no ended file, and one of very many series waits for room. */
    if (tombstones && has_ended &&
        (r.filter_count == 0 || tombstones_check_rows(t, d->series, NULL) != ERR_OK)) {
        tombstones = false;
        code = tombstones_check_room(t, 1, e);
    }
    if (code != ERR_OK) {
        d->after = NULL;
    } else if (d->series > 0 && !tombstones) {
        d->after = tombstones_with(t, r.table->id, &(struct hidden){d->index, r.from, r.until},
                                   runs.items, runs.count);
    } else {
        d->after = d->series > 0 ? set_with_tombstones(db, &r, d->index) : tombstones_ref(t);
    }
    mem_free(runs.items);
    scan_request_deinit(&r);
    return code;
}

/* --- history --- */

/* 'series' comes from list_series(). NULL: all. */
static void remove_frozen(struct tsdb *db, const struct table *level, const struct id_list *series,
                          const struct deletion *d)
{
    int64_t frozen = rollups_find(db->versions.current->rollups, level->id)->frozen;
    struct time_range starts = history_starts_within(level, (struct time_range){d->from, d->until});
    if (starts.first >= frozen || starts.first > starts.last) {
        return;
    }
    starts.last = starts.last < frozen ? starts.last : frozen - 1;
    struct store_change c = {.db = db, .view = level, .index = d->index};
    if (series == NULL) {
        store_change_remove_all(&c, starts);
    }
    for (size_t i = 0; series != NULL && i < series->count; i++) {
        struct twin_room room;
        const struct series *twin =
            rollup_twin_find(level->store, series->items[i] / VGROUP_COUNT, &room);
        if (twin != NULL) {
            store_change_remove(&c, twin, starts);
        }
    }
    struct version next = versions_copy(&db->versions);
    store_change_end(&c, &next);
    versions_put(&db->versions, next);
}

void range_delete_history(struct tsdb *db, struct bytes request, const struct deletion *d,
                          struct write_losses *losses)
{
    const struct catalog *catalog = db->versions.current->catalog;
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(catalog, catalog_table_of_id(catalog, d->table_id), levels);
    struct scan_request r;
    if (count == 0 ||
        scan_protobuf_read_delete(&r, catalog, request, d->after_gaps, NULL) != ERR_OK) {
        return;
    }
    bool has_tags = r.filter_count > 0;
    bool removes = d->from == INT64_MIN ? d->until == INT64_MAX : has_tags;
    struct id_list series = {0};
    if (removes && has_tags) {
        list_series(db, &r, &series);
    }
    for (size_t i = 0; removes && i < count; i++) {
        remove_frozen(db, levels[i], has_tags ? &series : NULL, d);
    }
    const struct version *v = db->versions.current;
    if (is_purge(&r)) {
        struct version next = versions_copy(&db->versions);
        rollups_freeze_stored(&next.rollups, levels[0]->id, d->until);
        versions_put(&db->versions, next);
    } else if (removes ? history_is_cut(v, r.table, (struct time_range){d->from, d->until})
                       : d->from < rollups_find(v->rollups, levels[0]->id)->frozen) {
        write_losses_add(
            losses, &(struct write_losses){
                        .of[WRITE_LOSS_FROZEN_DELETES] = {.count = 1, .table_id = levels[0]->id}});
    }
    id_list_deinit(&series);
    scan_request_deinit(&r);
}
