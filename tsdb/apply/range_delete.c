/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the series that a delete request matches, and records the delete as tombstones. */
#include "tsdb/apply/range_delete.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/apply/observers.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/series.h"
#include "tsdb/effect/effect.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/query/series_search.h"
#include "tsdb/rollup/delete_rule.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_state.h"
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
    series_search_init_active_now(&search, r);
    for (const struct series *s = series_search_next(&search); s != NULL;
         s = series_search_next(&search)) {
        add_series(x, s->id, found++ > 0 && series_search_position(&search) == next);
        next = series_search_position(&search) + 1;
    }
    series_search_deinit(&search);
    return found;
}

/* Like find_series(), in a table with ended series. Those may lie between two active ones, so a
 * run joins only consecutive ids (rule Y7). */
static uint64_t find_all_series(struct tsdb *db, struct runs *x, const struct effect *deletion)
{
    const struct scan_request *r = deletion->series.filters;
    if (r->filter_count == 0) {
        add_series(x, 1, false);
        add_series(x, series_set_id_last(r->table->series), true);
        return series_set_total(r->table->series);
    }
    struct id_list found = {0};
    effect_list_series(db, deletion, &found);
    uint64_t count = found.count;
    for (size_t i = 0; i < count; i++) {
        uint64_t id = found.items[i] / VGROUP_COUNT;
        add_series(x, id, i > 0 && x->items[x->count - 1].last + 1 == id);
    }
    id_list_deinit(&found);
    return count;
}

static struct tombstones *set_with_tombstones(struct tsdb *db, const struct effect *deletion,
                                              uint64_t index)
{
    struct tombstones *t = db->versions.current->tombstones;
    const struct scan_request *r = deletion->series.filters;
    struct row_tombstones_draft draft = {0};
    struct id_list found = {0};
    effect_list_series(db, deletion, &found);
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

static bool freezes_history(const struct scan_request *r)
{
    struct delete_shape shape = delete_shape_of(DELETE_BY_COMMAND, r->filter_count > 0,
                                                (struct time_range){r->from, r->until});
    return !r->empty && delete_rule_fate(shape, HOLDER_HISTORY) == FATE_FREEZE;
}

/* Whether buckets up to 'last' have ended that the watermark has not passed. They are neither stored
 * nor dirty. A level is in that state just after a rewrite or a load has given it frozen buckets. */
static bool is_behind(const struct rollups *all, const struct table *level, int64_t last)
{
    int64_t watermark = rollups_find(all, level->id)->watermark;
    return watermark <= last &&
           (all->time_ms == 0 || watermark < rollup_watermark_at(level, all->time_ms));
}

/* A purge keeps history, and cannot wait for a refresh as SQL does. Released versions apply a purge
 * of a level that is behind, so only a proposal can be refused for that. */
static enum err_code check_history(const struct version *v, const struct scan_request *r,
                                   bool is_proposal, struct err *e)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    if (!freezes_history(r) || history_levels_of(v->catalog, r->table, levels) == 0) {
        return ERR_OK;
    }
    const struct rollup_state *s = rollups_find(v->rollups, levels[0]->id);
    return s->refresh_index != 0 && rollup_first_dirty(s) > r->until &&
                   rollups_first_late(v->rollups, r->table->id) > r->until &&
                   !(is_proposal && is_behind(v->rollups, levels[0], r->until))
               ? ERR_OK
               : err_set(e, ERR_FULL,
                         "the history of these rows of \"%s\" is not stored yet: try again later",
                         r->table->name);
}

enum err_code range_delete_check(const struct version *v, struct bytes request, struct err *e)
{
    struct scan_request r;
    enum err_code code = scan_protobuf_read_delete(&r, v->catalog, request, false, e);
    if (code != ERR_OK) {
        return code;
    }
    code = check_delete_room(v->tombstones, v->catalog, e);
    if (code == ERR_OK) {
        code = check_history(v, &r, true, e);
    }
    scan_request_deinit(&r);
    return code;
}

/* Stores the tombstones, and sets the effect's count and span of series. */
static enum err_code hide_rows(struct tsdb *db, struct effect *x, uint64_t index, struct err *e)
{
    const struct scan_request *r = x->series.filters;
    struct tombstones *t = db->versions.current->tombstones;
    struct runs runs = {0};
    bool has_ended = series_set_ended(r->table->series) != NULL &&
                     !ended_is_weakened(db->weaken, ENDED_WEAKEN_DELETES);
    uint64_t count = r->empty    ? 0
                     : has_ended ? find_all_series(db, &runs, x)
                                 : find_series(&runs, r);
    bool is_by_series =
        catalog_cluster_version(db->versions.current->catalog) >= CLUSTER_VERSION_2 &&
        (tombstones_check_room(t, 1, NULL) != ERR_OK ||
         (count <= ROW_TOMBSTONE_SERIES_MAX && tombstones_check_rows(t, count, NULL) == ERR_OK));
    enum err_code code = ERR_OK;
    /* A delete without filters reads no ended file, and one of very many series waits for room. */
    if (is_by_series && has_ended &&
        (r->filter_count == 0 || tombstones_check_rows(t, count, NULL) != ERR_OK)) {
        is_by_series = false;
        code = tombstones_check_room(t, 1, e);
    }
    if (code == ERR_OK && count > 0) {
        CHECK(runs.count > 0);
        x->series.count = count;
        x->span = (struct series_run){runs.items[0].first, runs.items[runs.count - 1].last};
        const struct hidden hidden = {index, r->from, r->until};
        struct version next = versions_copy(&db->versions);
        next.tombstones = is_by_series
                              ? set_with_tombstones(db, x, index)
                              : tombstones_with(t, r->table->id, &hidden, runs.items, runs.count);
        tombstones_unref(t);
        versions_put(&db->versions, next);
    }
    mem_free(runs.items);
    return code;
}

enum err_code range_delete_apply(const struct effect_context *c, struct bytes request,
                                 uint64_t *series_count, struct err *e)
{
    const struct version *v = c->db->versions.current;
    bool after_gaps = c->index <= c->db->gaps_until;
    struct scan_request r;
    enum err_code code = scan_protobuf_read_delete(&r, v->catalog, request, after_gaps, e);
    if (code != ERR_OK) {
        return code;
    }
    struct effect x = {.kind = EFFECT_DELETE_RANGE,
                       .table = r.table,
                       .times = {r.from, r.until},
                       .series = {.form = SERIES_BY_FILTERS, .filters = &r},
                       .span = {UINT64_MAX, 0}};
    code = check_delete_room(v->tombstones, v->catalog, e);
    if (code == ERR_OK && !after_gaps) {
        code = check_history(v, &r, false, e);
    }
    if (code == ERR_OK) {
        code = hide_rows(c->db, &x, c->index, e);
    }
    if (code == ERR_OK && !r.empty) {
        observers_announce(c, &x);
    }
    *series_count = x.series.count;
    scan_request_deinit(&r);
    return code;
}
