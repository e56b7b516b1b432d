/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the uncommitted steps of a transaction to a private view, so that the transaction reads
 * its own changes. */
#include "tsdb/transaction/overlay.h"

#include "base/check.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "proto/rollup_change.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/rollup/history_hooks.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/transaction/named_series.h"
#include "tsdb/transaction/series_step.h"
#include "tsdb/transaction/step_walk.h"
#include "tsdb/view.h"

/* Approximate bytes of a series with its index entries, without its tags. */
enum { COPIED_SERIES_SIZE = 256 };

/* First id for the transaction's new series. Committed series never get ids this high. */
#define PRIVATE_ID_FIRST (UINT64_C(1) << 62)

/* Step number n counts as this log index plus n, which no snapshot reaches. */
#define OWN_INDEX_FIRST (UINT64_C(1) << 62)

struct own_delete {
    uint64_t table_id;
    struct hidden rows;
};

struct overlay {
    struct tsdb_view view;
    struct version version; /* owns the catalog and the tombstones, and borrows the rest */
    struct catalog *shared; /* the catalog before any table was copied or defined */
    const struct tsdb_view *snapshot;
    bool is_movable;
    /* The transaction's own; 'version' combines them with the snapshot's. */
    struct row_tombstones *tombstones;
    struct own_delete *deletes; /* deletes that cover all series of a table */
    size_t delete_count;
    size_t delete_capacity;
    uint64_t *changed_tables; /* ids of the changed tables that have materialized views */
    size_t changed_capacity;
    struct rollups *rollups; /* owned; NULL: no step has frozen buckets or opened a gap */
    struct memory *rows;
    /* Private stand-ins for the shared series structs, because the memory table modifies the series
     * that it is given. */
    struct index_map stand_ins;
    struct arena arena;
    struct write_batch batch;
    struct row_step changed;
    uint64_t id_next;
    size_t copied_size;
};

/* A newer catalog may have cleared a retention cutoff, which the snapshot still needs. */
static int64_t higher_floor(const void *snapshot_catalog, const struct table *t)
{
    const struct table *old = catalog_version(snapshot_catalog, t);
    return old != NULL && old->time_floor > t->time_floor ? old->time_floor : t->time_floor;
}

/* Chooses a table's retention cutoff. The source and the storage table of a materialized view keep
 * the snapshot's cutoff, because the view's dirty ranges and frozen boundary are valid only for
 * that cutoff. */
static int64_t floor_for_snapshot(const void *snapshot_version, const struct table *t)
{
    const struct version *v = snapshot_version;
    const struct table *old = catalog_version(v->catalog, t);
    return old != NULL && (t->is_store || rollup_is_source(v, t->id)) ? old->time_floor
                                                                      : higher_floor(v->catalog, t);
}

static void stack_tombstones(struct overlay *o)
{
    struct row_tombstones *base = tombstones_of_rows(o->snapshot->version->tombstones);
    tombstones_set_rows(&o->version.tombstones, row_tombstones_stack(base, o->tombstones));
}

/* Adds a tombstone for all possible series ids, so that it also covers series that appear in a
 * later snapshot. */
static void hide_all(struct overlay *o, const struct own_delete *d)
{
    struct tombstones *before = o->version.tombstones;
    o->version.tombstones =
        tombstones_with(before, d->table_id, &d->rows, &(struct series_run){1, UINT64_MAX}, 1);
    tombstones_unref(before);
}

static void rest_on(struct overlay *o, const struct tsdb_view *snapshot)
{
    CHECK(snapshot->own == NULL);
    const struct version *base = snapshot->version;
    o->snapshot = snapshot;
    tombstones_unref(o->version.tombstones);
    o->version.tombstones = tombstones_copy(base->tombstones);
    for (size_t i = 0; i < o->delete_count; i++) {
        hide_all(o, &o->deletes[i]);
    }
    stack_tombstones(o);
    o->version.settings = base->settings;
    o->version.leases = base->leases;
    o->version.parts = base->parts;
    o->version.undo = base->undo;
    o->version.vacuum = base->vacuum;
    o->version.counters = base->counters;
    o->version.rollups = base->rollups;
    o->version.frozen = base->frozen;
    o->version.active = base->active;
    o->view.last_rows = snapshot->last_rows;
    o->view.key_cache = snapshot->key_cache;
    o->view.column_cache = snapshot->column_cache;
    o->view.index = snapshot->index;
    o->view.loaded = snapshot->loaded;
}

/* Gives the tables of a newer catalog the series that fit the snapshot's ended files. */
static void take_older_series(struct overlay *o, struct table_range changed,
                              const struct catalog *older)
{
    for (size_t i = changed.first; i < changed.end; i++) {
        const struct table *t = catalog_table(o->shared, i);
        const struct table *old = catalog_version(older, t);
        bool has_ended = series_set_ended(t->series) != NULL ||
                         (old != NULL && series_set_ended(old->series) != NULL);
        if (has_ended && (old == NULL || old->series != t->series)) {
            struct catalog *before = o->shared;
            o->shared = catalog_with_table(
                before,
                table_with_series(t, old != NULL ? series_set_ref(old->series) : series_set_new()));
            catalog_unref(before);
        }
    }
}

static void note_change(struct overlay *o, const struct table *t)
{
    size_t count = o->view.changed_table_count;
    bool is_new = rollup_is_source(&o->version, t->id);
    for (size_t i = 0; is_new && i < count; i++) {
        is_new = o->changed_tables[i] != t->id;
    }
    if (is_new) {
        o->changed_tables =
            mem_grow(o->changed_tables, &o->changed_capacity, count + 1, sizeof(uint64_t));
        o->changed_tables[o->view.changed_table_count++] = t->id;
        o->view.changed_tables = o->changed_tables;
    }
}

/* The snapshot's buckets lack the columns that a level of history has gained since. */
static void note_new_measures(struct overlay *o, const struct catalog *before)
{
    const struct catalog *now = o->version.catalog;
    struct table_range changed = catalog_changed_tables(now, before);
    for (size_t i = changed.first; i < changed.end; i++) {
        const struct table *t = catalog_table(now, i);
        const struct table *old = table_is_history(t) ? catalog_table_of_id(before, t->id) : NULL;
        if (old != NULL &&
            old->declared.rollup.history.word_id_next != t->declared.rollup.history.word_id_next) {
            note_change(o, catalog_table_of_id(now, t->declared.rollup.source_id));
        }
    }
}

struct overlay *overlay_open(struct tsdb_view *snapshot, struct catalog *catalog)
{
    const struct version *base = snapshot->version;
    struct overlay *o = mem_zalloc(sizeof *o);
    struct table_range changed = catalog_changed_tables(catalog, base->catalog);
    o->shared = catalog_with_floors_in(catalog, changed, floor_for_snapshot, base);
    take_older_series(o, changed, base->catalog);
    o->version.catalog = catalog_ref(o->shared);
    o->is_movable = true;
    o->rows = memory_new(1, memtable_rule(base->active->tables[0]));
    o->view.version = &o->version;
    o->view.own = o->rows;
    o->view.own_index = OWN_INDEX_FIRST;
    o->id_next = PRIVATE_ID_FIRST;
    rest_on(o, snapshot);
    note_new_measures(o, base->catalog);
    return o;
}

/* Whether 'snapshot' has new series in a table whose series list the overlay has copied. The copy
 * would lack them. */
static bool lacks_series(const struct overlay *o, const struct tsdb_view *snapshot)
{
    const struct catalog *own = o->version.catalog;
    struct table_range changed = catalog_changed_tables(own, o->shared);
    for (size_t i = changed.first; i < changed.end; i++) {
        const struct table *t = catalog_table(own, i);
        const struct table *shared = catalog_version(o->shared, t);
        if (shared != NULL && shared->series != t->series &&
            (active_series_count_at(shared->series, snapshot->index) !=
                 active_series_count_at(shared->series, o->snapshot->index) ||
             series_set_woken_count(shared->series, snapshot->index) !=
                 series_set_woken_count(shared->series, o->snapshot->index))) {
            return true;
        }
    }
    return false;
}

bool overlay_move(struct overlay *o, struct tsdb_view *snapshot)
{
    CHECK(snapshot->index >= o->view.index);
    if (!o->is_movable || snapshot->version->catalog != o->shared || lacks_series(o, snapshot) ||
        memtable_rule(snapshot->version->active->tables[0]) != memtable_rule(o->rows->tables[0])) {
        return false;
    }
    rest_on(o, snapshot);
    return true;
}

void overlay_close(struct overlay *o)
{
    if (o == NULL) {
        return;
    }
    memory_unref(o->rows);
    row_tombstones_unref(o->tombstones);
    mem_free(o->deletes);
    mem_free(o->changed_tables);
    rollups_unref(o->rollups);
    tombstones_unref(o->version.tombstones);
    catalog_unref(o->version.catalog);
    catalog_unref(o->shared);
    index_map_deinit(&o->stand_ins);
    arena_deinit(&o->arena);
    write_batch_deinit(&o->batch);
    row_step_deinit(&o->changed);
    mem_free(o);
}

struct tsdb_view *overlay_view(struct overlay *o)
{
    return &o->view;
}

size_t overlay_size(const struct overlay *o)
{
    return memory_size(o->rows) + o->arena.size + o->stand_ins.size + o->copied_size +
           row_tombstones_count(o->tombstones) * sizeof(struct hidden);
}

/* --- series --- */

static struct series *add_series(struct overlay *o, struct series_set *set, uint64_t id,
                                 struct bytes key, struct bytes tags)
{
    o->copied_size += COPIED_SERIES_SIZE + key.size + tags.size;
    return series_set_add(set, id, o->view.index, key, tags);
}

static void add_woken(struct overlay *o, struct series_set *set, const struct series *s)
{
    struct bytes tags = series_tags(s, o->view.index);
    o->copied_size += COPIED_SERIES_SIZE + s->key.size + tags.size;
    series_set_wake(set, series_new(s->id, s->index_created, s->key, tags), o->view.index);
}

/* Returns the overlay's private copy of the table's series list, creating it on first use. */
static struct series_set *private_series(struct overlay *o, const struct table *t)
{
    const struct table *current = catalog_version(o->version.catalog, t);
    CHECK(current != NULL);
    const struct table *shared = catalog_version(o->shared, t);
    if (shared == NULL || current->series != shared->series) {
        return current->series;
    }
    struct series_set *set = series_set_new_like(current->series);
    size_t count = active_series_count_at(current->series, o->view.index);
    for (size_t i = 0; i < count; i++) {
        const struct series *s = active_series_at(current->series, i);
        (void)add_series(o, set, s->id, s->key, series_tags(s, o->view.index));
    }
    if (series_set_ended(current->series) != NULL) {
        series_set_put_ended(set, ended_set_copy(series_set_ended(current->series)));
    }
    for (size_t i = 0, end = series_set_woken_count(current->series, o->view.index); i < end; i++) {
        add_woken(o, set, series_set_woken(current->series, i)->series);
    }
    struct catalog *before = o->version.catalog;
    o->version.catalog = catalog_with_table(before, table_with_series(current, set));
    catalog_unref(before);
    return set;
}

static bool has_id(const void *item, const void *id)
{
    return ((const struct series *)item)->id == *(const uint64_t *)id;
}

static struct series *stand_in_for(struct overlay *o, const struct series *s)
{
    struct series *found = index_map_find(&o->stand_ins, s->hash, has_id, &s->id);
    if (found == NULL) {
        found = arena_array(&o->arena, 1, sizeof *found);
        found->id = s->id;
        found->hash = s->hash;
        found->vgroup = s->vgroup;
        index_map_put(&o->stand_ins, s->hash, found);
    }
    return found;
}

/* --- steps --- */

static void add_rows(struct overlay *o, struct write_batch *w)
{
    note_change(o, w->table);
    for (size_t i = 0; i < w->series_count; i++) {
        struct write_series *wanted = &w->series[i];
        if (!wanted->used) {
            continue;
        }
        const struct series *s = series_set_find(w->table->series, wanted->hash, wanted->key);
        if (s == NULL || s->index_created > o->view.index) {
            struct series_set *set = private_series(o, w->table);
            s = series_set_find(set, wanted->hash, wanted->key);
            if (s == NULL) {
                s = add_series(o, set, o->id_next++, wanted->key, wanted->tags);
            }
        }
        wanted->series = stand_in_for(o, s);
    }
    for (size_t from = 0; from < w->row_count;) {
        size_t to = write_batch_run_end(w, from, w->row_count);
        struct series *s = write_batch_series(w, from)->series;
        memtable_append(o->rows->tables[s->vgroup], s, o->view.own_index, w, from, to);
        from = to;
    }
}

static enum err_code add_write(struct overlay *o, const struct step *step, struct err *e)
{
    enum err_code code = write_batch_read(&o->batch, o->version.catalog, step->body, e);
    if (code == ERR_OK) {
        add_rows(o, &o->batch);
    }
    return code;
}

static uint64_t find_id(void *overlay, const struct table *t, uint64_t hash, struct bytes key)
{
    const struct overlay *o = overlay;
    const struct series *s = series_set_find(t->series, hash, key);
    return s != NULL && s->index_created <= o->view.index ? s->id : 0;
}

static void add_tombstones(struct overlay *o, struct row_tombstones_draft *draft)
{
    struct row_tombstones *before = o->tombstones;
    o->tombstones = row_tombstones_with(before, draft, o->view.own_index);
    row_tombstones_unref(before);
    stack_tombstones(o);
}

static enum err_code add_row_change(struct overlay *o, const struct step *step, struct err *e)
{
    enum err_code code = row_step_read(&o->changed, o->version.catalog, step, false, e);
    if (code != ERR_OK) {
        return code;
    }
    struct row_tombstones_draft draft = {0};
    note_change(o, o->changed.old.table);
    row_step_draft(&o->changed, find_id, o, &draft);
    add_tombstones(o, &draft);
    if (o->changed.updates) {
        add_rows(o, &o->changed.new);
    }
    return ERR_OK;
}

static void change_tags_by_id(struct overlay *o, struct series_set *set,
                              const struct id_selection *ids)
{
    struct buf tags = {0};
    size_t at = 0;
    for (struct series *s; (s = id_selection_next_in_memory(ids, set, &at)) != NULL;) {
        if (id_selection_retag(ids, s, &tags)) {
            mem_free(series_set_tags(set, s, o->view.index, buf_bytes(&tags)));
            o->copied_size += tags.size;
        }
    }
    buf_deinit(&tags);
    /* No other thread has this copy. */
    struct ended_set *ended = (struct ended_set *)(uintptr_t)series_set_ended(set);
    o->copied_size += ended != NULL ? id_selection_retag_files(ids, ended, o->view.index) : 0;
}

static void change_tags(struct overlay *o, const struct series_step *change)
{
    struct series_set *set = private_series(o, change->table);
    struct buf tags = {0};
    o->is_movable = false;
    if (rollup_reads_tags(&o->version, change->table->id)) {
        note_change(o, change->table);
    }
    if (change->ids.run_count > 0) {
        change_tags_by_id(o, set, &change->ids);
    }
    for (size_t i = 0; i < change->key_count; i++) {
        struct series *s = series_set_find(set, series_key_hash(change->keys[i]), change->keys[i]);
        if (s != NULL && tag_values_change(&change->values, series_tags(s, UINT64_MAX), &tags)) {
            mem_free(series_set_tags(set, s, o->view.index, buf_bytes(&tags)));
            o->copied_size += tags.size;
        }
    }
    buf_deinit(&tags);
}

static enum err_code add_change(struct overlay *o, const struct step *step, struct err *e)
{
    struct series_step change;
    enum err_code code = series_step_init(&change, o->version.catalog, step, false, e);
    if (code != ERR_OK) {
        return code;
    }
    if (change.deletes) {
        note_change(o, change.table);
    }
    if (!change.deletes) {
        change_tags(o, &change);
    } else if (change.ids.run_count > 0) {
        struct tombstones *before = o->version.tombstones;
        o->version.tombstones = series_step_hide_all(&change, before, o->view.own_index);
        tombstones_unref(before);
        o->copied_size += change.ids.run_count * sizeof *change.ids.runs;
        o->is_movable = false;
    } else if (change.all_series) {
        o->deletes =
            mem_grow(o->deletes, &o->delete_capacity, o->delete_count + 1, sizeof *o->deletes);
        o->deletes[o->delete_count] =
            (struct own_delete){change.table->id, {o->view.own_index, change.first, change.last}};
        hide_all(o, &o->deletes[o->delete_count++]);
    } else {
        struct row_tombstones_draft draft = {0};
        series_step_draft(&change, find_id, o, &draft);
        add_tombstones(o, &draft);
    }
    series_step_deinit(&change);
    return ERR_OK;
}

static enum err_code wake_named(struct overlay *o, const struct step *step, struct err *e);

static struct rollup_state *edit_rollup(void *overlay, uint64_t id)
{
    struct overlay *o = overlay;
    if (o->rollups == NULL) {
        o->rollups = rollups_copy(o->version.rollups);
    }
    o->version.rollups = o->rollups;
    o->is_movable = false;
    return rollups_edit(&o->rollups, id);
}

static void hide_history(struct overlay *o, const struct table *level,
                         const struct rollup_change *change, struct bytes body)
{
    const struct table *source =
        catalog_table_of_id(o->version.catalog, level->declared.rollup.source_id);
    struct row_tombstones_draft draft = {0};
    struct cursor in = cursor_of(body);
    bool has_keys = false;
    note_change(o, source);
    o->is_movable = false;
    for (struct bytes key; rollup_change_next_key(&in, &key); has_keys = true) {
        struct twin_room room;
        const struct series *twin =
            rollup_twin_find(level->store, find_id(o, source, series_key_hash(key), key), &room);
        if (twin != NULL) {
            row_tombstones_draft_add(&draft,
                                     (struct marked_series){twin->id, level->id, twin->vgroup},
                                     change->first, change->last);
        }
    }
    add_tombstones(o, &draft);
    if (!has_keys) {
        hide_all(o,
                 &(struct own_delete){level->id, {o->view.own_index, change->first, change->last}});
    }
}

/* Adds a step that changes the buckets of a materialized view. A freeze is visible at once, because
 * the source rows of its buckets are deleted next. So is a delete of history.
 * Other changes become visible after the
 * commit. */
static enum err_code add_bucket_change(struct overlay *o, const struct step *step, struct err *e)
{
    struct definition_step d;
    struct rollup_change change;
    if (definition_step_read(step->body, &d, NULL) != ERR_OK || d.command != COMMAND_ROLLUP ||
        rollup_change_read(d.body, &change, NULL) != ERR_OK) {
        return ERR_OK;
    }
    struct table *view = NULL;
    if (change.action == ROLLUP_DELETE && change.first <= change.last &&
        catalog_find(o->version.catalog, change.database, change.view, &view, NULL) == ERR_OK &&
        table_is_history(view)) {
        enum err_code code = o->view.loaded != NULL ? wake_named(o, step, e) : ERR_OK;
        hide_history(o, view, &change, d.body);
        return code;
    }
    const struct rollup_state *s = rollups_find(o->version.rollups, change.view_id);
    const struct table *source =
        s != NULL ? catalog_table_of_id(o->version.catalog, s->source_id) : NULL;
    if (source == NULL) {
        return ERR_OK;
    }
    note_change(o, source);
    /* At commit time, more buckets may be up to date than in this snapshot. */
    int64_t dirty = change.action == ROLLUP_KEEP ? rollup_first_dirty(s) : INT64_MAX;
    if (change.action == ROLLUP_COVER) {
        rollup_coverage_apply(&edit_rollup(o, change.view_id)->coverage, source, d.body);
    }
    if ((change.action == ROLLUP_FREEZE || change.action == ROLLUP_KEEP) && dirty > INT64_MIN) {
        (void)edit_rollup(o, change.view_id);
        rollups_freeze_stored(&o->rollups, change.view_id,
                              change.last < dirty ? change.last : dirty - 1);
    }
    return ERR_OK;
}

typedef enum err_code step_adder(struct overlay *o, const struct step *step, struct err *e);
#define ADDER(kind, number, version, form, action, rights, survey, check, add, ...) [kind] = (add),
static step_adder *const adders[] = {STEP_LIST(ADDER)};

/* Reads the next step and applies any DDL in it to the private catalog. Retention cutoffs are kept,
 * so that DDL that clears a cutoff does not bring expired rows back. */
static enum err_code next_step(struct overlay *o, struct cursor *steps, struct step *out,
                               struct err *e)
{
    struct step_walk walk = step_walk_begin(o->version.catalog, NULL, o->view.index);
    walk.is_lenient = true;
    enum err_code code = step_walk_next(&walk, steps, out, e);
    struct catalog *before = o->version.catalog;
    if (code == ERR_OK && walk.catalog != before) {
        o->version.catalog = catalog_with_floors_in(
            walk.catalog, catalog_changed_tables(walk.catalog, before), higher_floor, before);
        note_new_measures(o, before);
        history_open_gaps(before, &o->version, edit_rollup, o);
        catalog_unref(before);
    }
    step_walk_end(&walk);
    return code;
}

/* Wakes an ended series in the overlay's private list, as applying the step will (rule Y1). */
static enum err_code wake(void *overlay, const struct table *t, uint64_t hash, struct bytes key,
                          struct err *e)
{
    struct overlay *o = overlay;
    struct ended_scan scan;
    ended_scan_init(&scan, &o->view, t, series_all());
    const struct series *s = ended_scan_find(&scan, hash, key);
    if (s != NULL) {
        add_woken(o, private_series(o, t), s);
    }
    return ended_scan_end(&scan, e);
}

static enum err_code wake_named(struct overlay *o, const struct step *step, struct err *e)
{
    struct series_naming n = {.index = o->view.index, .visit = wake, .context = o};
    struct catalog *borrowed = catalog_ref(o->version.catalog);
    named_series_of_step(&n, borrowed, step);
    catalog_unref(borrowed);
    return n.failure.code == ERR_OK ? ERR_OK : err_set(e, n.failure.code, "%s", n.failure.text);
}

enum err_code overlay_add(struct overlay *o, struct bytes steps, struct err *e)
{
    struct cursor c = cursor_of(steps);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c.size > 0) {
        struct step step;
        code = next_step(o, &c, &step, e);
        if (code == ERR_OK && o->view.loaded != NULL && step_changes_rows(step.kind)) {
            code = wake_named(o, &step, e);
        }
        if (code == ERR_OK) {
            o->view.own_index++;
            /* The step borrows its table, which private_series() may replace. */
            struct catalog *borrowed = catalog_ref(o->version.catalog);
            code = adders[step.kind] != NULL ? adders[step.kind](o, &step, e) : ERR_OK;
            catalog_unref(borrowed);
        }
    }
    return code;
}
