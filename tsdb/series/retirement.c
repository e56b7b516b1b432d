/* SPDX-License-Identifier: Apache-2.0 */
/* Retires the series of a CHECKPOINT command, and gives the checkpoint its ended files. */
#include "tsdb/series/retirement.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/core/arena.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/state/db.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tsdb/catalog/active_series.h"

/* Activating copies the indexes of a table, so it waits for this many woken series, or for this
 * share of the active ones. Until then they are in the manifest, and every scan tests them. */
enum { WOKEN_MANY = 512, WOKEN_SHARE = 16 };
enum { TIMES_SIZE = 16 };

/* One table of a list. */
struct order {
    const struct table *table; /* NULL: it was dropped */
    struct id_list numbers;
    struct id_list ids;
    struct bytes times;
};

/* The records that go into the new files of one table. */
struct records {
    struct ended_record *items;
    size_t count;
    size_t capacity;
    struct arena arena;
    struct buf tags;
};

static bool is_current(const struct tsdb *db, struct cursor *list)
{
    uint64_t index = cursor_varint(list);
    return !list->bad && tsdb_cluster_version(db) >= CLUSTER_VERSION_5 &&
           (index >= tsdb_checkpoint_index(db) ||
            ended_is_weakened(db->weaken, ENDED_WEAKEN_WRITTEN));
}

/* Replaces *o by the next table of the list. At the end it frees *o and returns false. */
static bool next_order(const struct catalog *catalog, struct cursor *in, struct order *o)
{
    o->table = catalog_table_of_id(catalog, cursor_varint(in));
    o->numbers.count = 0;
    o->ids.count = 0;
    id_list_decode(&o->numbers, in, RETIREMENT_SERIES_MAX);
    id_list_decode(&o->ids, in, RETIREMENT_SERIES_MAX);
    o->times =
        cursor_take(in, (o->ids.count + RETIREMENT_GROUP - 1) / RETIREMENT_GROUP * TIMES_SIZE);
    in->bad = in->bad || (o->table != NULL && !retirement_suits(o->table));
    if (in->bad) {
        id_list_deinit(&o->numbers);
        id_list_deinit(&o->ids);
    }
    return !in->bad;
}

/* Begins a scan of the table's file at 'position', if the order names it. */
static bool open_named(struct tsdb *db, const struct order *o, size_t position,
                       struct ended_scan *scan)
{
    uint64_t number = series_set_ended(o->table->series)->files[position].head->number;
    if (!id_list_has_between(&o->numbers, number, number)) {
        return false;
    }
    const struct tsdb_view now = view_of_current(db->versions.current);
    ended_scan_init(scan, &now, o->table, series_all());
    ended_scan_keep_to(scan, position);
    return true;
}

static size_t count_files(const struct table *t)
{
    return t != NULL && series_set_ended(t->series) != NULL ? series_set_ended(t->series)->count
                                                            : 0;
}

enum err_code retirement_prepare(struct tsdb *db, struct bytes list, struct err *e)
{
    struct cursor in = cursor_of(list);
    enum err_code code = ERR_OK;
    if (!is_current(db, &in)) {
        return ERR_OK;
    }
    for (struct order o = {0}; next_order(db->versions.current->catalog, &in, &o);) {
        for (size_t i = 0; i < count_files(o.table) && code == ERR_OK; i++) {
            struct ended_scan scan;
            code = open_named(db, &o, i, &scan) ? ended_scan_verify(&scan, e) : ERR_OK;
        }
    }
    return code;
}

/* --- retiring --- */

static uint64_t dropped_tags(const struct table *t)
{
    return table_is_rollup(t) || t->is_store ? 0 : t->tag_id_next - t->tag_count;
}

/* Adds a record without the values of dropped tags. It borrows the other bytes. */
static void add_record(struct records *all, const struct table *t, struct ended_record r)
{
    if (dropped_tags(t) > 0 && r.tags.size > r.key.size) {
        buf_reset(&all->tags);
        for (size_t i = 0; i < t->tag_count; i++) {
            struct bytes value;
            if (tags_find(r.tags, t->tags[i].id, &value)) {
                tags_put(&all->tags, t->tags[i].id, value);
            }
        }
        r.tags = arena_copy(&all->arena, buf_bytes(&all->tags));
    }
    all->items = mem_grow(all->items, &all->capacity, all->count + 1, sizeof *all->items);
    all->items[all->count++] = r;
}

/* Moves the live records of the named files from 'ended' to 'all'. */
static void take_files(struct tsdb *db, const struct order *o, struct ended_set *ended,
                       struct records *all)
{
    for (size_t i = ended->count; i-- > 0;) {
        struct ended_scan scan;
        if (!open_named(db, o, i, &scan)) {
            continue;
        }
        while (ended_scan_next(&scan) != NULL) {
            struct ended_record r = scan.record;
            r.key = arena_copy(&all->arena, r.key);
            r.tags = r.tags.size > r.key.size ? arena_copy(&all->arena, r.tags) : r.key;
            add_record(all, o->table, r);
        }
        (void)!ended_scan_end(&scan, &db->ended_failure);
        ended_set_remove(ended, i);
    }
}

static bool has_new_rows(const struct version *v, const struct series *s)
{
    return s != NULL && memtable_find(v->frozen->tables[s->vgroup], s) != NULL;
}

/* Whether the series, or one of its twins, has changed since the last checkpoint (rule Y3). */
static bool has_changed(const struct tsdb *db, const struct table *t, const struct series *s)
{
    const struct version *v = db->versions.current;
    bool changed =
        has_new_rows(v, s) || series_retagged_index(s, UINT64_MAX) > tsdb_checkpoint_index(db);
    for (size_t i = 0; i < rollups_count(v->rollups) && !changed; i++) {
        const struct rollup_state *view = v->rollups->items[i];
        struct twin_room room;
        changed = view->source_id == t->id &&
                  has_new_rows(v, rollup_twin_find(catalog_table_of_id(v->catalog, view->id)->store,
                                                   s->id, &room));
    }
    return changed && !ended_is_weakened(db->weaken, ENDED_WEAKEN_WRITTEN);
}

/* Adds the records of the listed series that may retire. Returns the number of their positions. */
static size_t take_series(const struct tsdb *db, const struct order *o, size_t *positions,
                          struct records *all)
{
    const struct series_set *set = o->table->series;
    size_t count = 0;
    size_t at = 0;
    for (size_t position = 0; position < active_series_count(set) && at < o->ids.count;
         position++) {
        const struct series *s = active_series_at(set, position);
        while (at < o->ids.count && o->ids.items[at] < s->id) {
            at++;
        }
        if (at < o->ids.count && o->ids.items[at] == s->id && !has_changed(db, o->table, s)) {
            const uint8_t *times = o->times.data + at / RETIREMENT_GROUP * TIMES_SIZE;
            add_record(all, o->table,
                       (struct ended_record){s->key, series_tags(s, UINT64_MAX), s->id,
                                             s->index_created, (int64_t)bytes_get_u64(times),
                                             (int64_t)bytes_get_u64(times + sizeof(uint64_t))});
            positions[count++] = position;
        }
    }
    return count;
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = ((const struct ended_record *)a)->id;
    uint64_t y = ((const struct ended_record *)b)->id;
    return x < y ? -1 : x > y;
}

static uint64_t next_number(const struct version *v)
{
    if (v->frozen->ended != NULL) {
        return v->frozen->ended->head->number + v->frozen->ended->head->count;
    }
    return v->parts->counts[PART_GROUP_ENDED] == 0
               ? 1
               : part_info(v->parts->items[PART_GROUP_ENDED][0])->index_until + 1;
}

/* No reader has the frozen memory in that role yet, so its list of images may still change. */
static void make_images(const struct version *v, const struct table *t, struct records *all,
                        struct ended_set *ended)
{
    if (all->count > 1) {
        qsort(all->items, all->count, sizeof *all->items, compare_ids);
    }
    size_t parts = (all->count + ENDED_FILE_SERIES_MAX - 1) / ENDED_FILE_SERIES_MAX;
    for (size_t i = 0; i < parts; i++) {
        size_t first = all->count * i / parts;
        size_t end = all->count * (i + 1) / parts;
        struct ended_image *image = ended_image_make(
            next_number(v), dropped_tags(t), table_is_rollup(t), all->items + first, end - first);
        image->packs_pages = catalog_cluster_version(v->catalog) >= CLUSTER_VERSION_6;
        image->next = v->frozen->ended;
        v->frozen->ended = image;
        (void)atomic_fetch_add(&image->head->references, 1);
        (void)ended_set_add(ended, image->head);
    }
}

static void put_edit(struct tsdb *db, const struct table *t, const struct series_edit *edit)
{
    struct version v = versions_copy(&db->versions);
    catalog_unref(v.catalog);
    v.catalog = catalog_with_table(db->versions.current->catalog,
                                   table_with_series(t, series_set_edit(t->series, edit)));
    versions_put(&db->versions, v);
}

static void retire(struct tsdb *db, const struct order *o)
{
    struct ended_set *ended = ended_set_copy(series_set_ended(o->table->series));
    size_t *positions = mem_array(o->ids.count + 1, sizeof *positions);
    struct records all = {0};
    ended->weaken = db->weaken;
    db->has_ended = true;
    take_files(db, o, ended, &all);
    if (db->ended_failure.code == ERR_OK) {
        size_t count = take_series(db, o, positions, &all);
        make_images(db->versions.current, o->table, &all, ended);
        log_info(db->log, "tsdb", "series-retired",
                 "index=%" PRIu64 " table=%" PRIu64 " retired=%zu rewritten=%zu",
                 tsdb_applied_index(db), o->table->id, count, all.count - count);
        put_edit(
            db, o->table,
            &(struct series_edit){
                .removed = positions, .removed_count = count, .activates = true, .ended = ended});
    } else {
        /* The node will stop. Until then, no reader may miss the unread series (rule Y2). */
        ended_set_close(ended);
    }
    mem_free(positions);
    mem_free(all.items);
    arena_deinit(&all.arena);
    buf_deinit(&all.tags);
}

/* A series with a twin must stay, so only the sweep removes those of a view's source. */
static void tidy(struct tsdb *db, const struct table *t, bool may_drop)
{
    const struct ended_set *now = series_set_ended(t->series);
    int64_t floor =
        may_drop && !rollup_is_source(db->versions.current, t->id) ? t->time_floor : INT64_MIN;
    size_t woken = series_set_woken_count(t->series, UINT64_MAX);
    bool is_due = woken >= WOKEN_MANY || woken > active_series_count(t->series) / WOKEN_SHARE;
    for (size_t i = 0; i < now->count && !is_due; i++) {
        is_due = now->files[i].head->bounds.time_last < floor;
    }
    if (!is_due) {
        return;
    }
    struct ended_set *ended = ended_set_copy(now);
    for (size_t i = ended->count; i-- > 0;) {
        if (ended->files[i].head->bounds.time_last < floor) {
            ended_set_remove(ended, i);
        }
    }
    put_edit(db, t, &(struct series_edit){.activates = true, .ended = ended});
}

void retirement_apply(struct tsdb *db, struct bytes list, bool may_retire)
{
    struct cursor in = cursor_of(list);
    if (may_retire && is_current(db, &in)) {
        for (struct order o = {0}; next_order(db->versions.current->catalog, &in, &o);) {
            if (o.table != NULL) {
                retire(db, &o);
            }
        }
        db->retired_index = tsdb_applied_index(db);
    }
    for (size_t i = 0; db->has_ended && i < catalog_table_count(db->versions.current->catalog);
         i++) {
        const struct table *t = catalog_table(db->versions.current->catalog, i);
        if (series_set_ended(t->series) != NULL) {
            tidy(db, t, may_retire);
        }
    }
}

/* --- the files of the checkpoint --- */

void retirement_init(struct retirement *r, const struct catalog *before, const struct version *v)
{
    *r = (struct retirement){0};
    CHECK(catalog_table_count(before) == catalog_table_count(v->catalog));
    for (size_t i = 0; i < catalog_table_count(before); i++) {
        const struct series_set *old = catalog_table(before, i)->series;
        const struct table *t = catalog_table(v->catalog, i);
        for (size_t k = old != t->series ? series_set_woken_count(old, UINT64_MAX) : 0; k-- > 0;) {
            id_list_add(&r->activated, series_set_woken(old, k)->series->id);
        }
        for (size_t k = 0; k < count_files(t); k++) {
            id_list_add(&r->numbers, series_set_ended(t->series)->files[k].head->number);
        }
    }
    id_list_sort(&r->activated);
    id_list_sort(&r->numbers);
    r->files = mem_array(r->numbers.count + 1, sizeof(struct part *));
    /* New files have the highest numbers. */
    for (struct part *p; r->written < r->numbers.count &&
                         (p = ended_part(v->parts, r->numbers.items[r->written])) != NULL;) {
        r->files[r->written++] = part_ref(p);
    }
}

void retirement_deinit(struct retirement *r)
{
    for (size_t i = 0; i < r->written; i++) {
        part_close(r->files[i]);
    }
    mem_free(r->files);
    id_list_deinit(&r->activated);
    id_list_deinit(&r->numbers);
}

enum err_code retirement_write(struct retirement *r, struct tsdb *db, const struct version *v,
                               uint64_t *size, struct err *e)
{
    CHECK(r->written < r->numbers.count);
    const struct ended_image *image = v->frozen->ended;
    while (image != NULL && image->head->number != r->numbers.items[r->written]) {
        image = image->next;
    }
    CHECK(image != NULL);
    struct part *file = NULL;
    enum err_code code = ended_file_write(db->io, db->dir, image, &file, e);
    if (code == ERR_OK) {
        part_use_cache(file, db->part_cache);
        *size += part_info(file)->size;
        r->files[r->written++] = file;
    }
    return code;
}

bool retirement_suits(const struct table *t)
{
    return !t->internal && (table_is_rollup(t) || !table_has_row_ids(t));
}

const struct table *retirement_original_of(const struct version *v, const struct table *t)
{
    const struct table *found = NULL;
    if (!t->declared.is_filling || !table_counts_series(t) ||
        settings_value(v->settings, SETTING_KEY_SERIES_RETIRE_AFTER) == 0) {
        return NULL;
    }
    for (size_t i = 0; i < catalog_list_count(v->catalog, CATALOG_CLOSED); i++) {
        const struct table *c = catalog_list_at(v->catalog, CATALOG_CLOSED, i);
        if (table_is_base_table(c) && series_set_ended(c->series) != NULL &&
            c->declared.closed_lease == t->declared.closed_lease &&
            (found == NULL || c->declared.closed_index > found->declared.closed_index)) {
            found = c;
        }
    }
    return found;
}

bool retirement_is_stale(const struct table *t, const struct ended_file *f, uint64_t index)
{
    return f->stale_index <= index || f->head->dropped_tags != dropped_tags(t);
}

bool retirement_has_stale(const struct table *t, uint64_t index)
{
    bool has = series_set_woken_count(t->series, index) > 0;
    for (size_t i = 0; i < count_files(t) && !has; i++) {
        has = retirement_is_stale(t, &series_set_ended(t->series)->files[i], index);
    }
    return has;
}

uint64_t retirement_total(const struct catalog *c)
{
    uint64_t count = 0;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        count += table_counts_series(t) ? series_set_total(t->series) : 0;
    }
    return count;
}
