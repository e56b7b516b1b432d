/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the buckets of a materialized view as rows of its store table, and removes them with row
 * tombstones. */
#include "tsdb/rollup/rollup_store.h"

#include "base/mem.h"
#include "tsdb/apply/row_insert.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/rollup/rollup_words.h"

enum { MANIFEST_MARK_SIZE = 8 }; /* approximate bytes that a row tombstone adds to the manifest */

void store_change_remove(struct store_change *c, const struct series *twin, struct time_range range)
{
    row_tombstones_draft_add(&c->removed,
                             (struct marked_series){twin->id, c->view->id, twin->vgroup},
                             range.first, range.last);
}

static void remove_each(struct store_change *c, struct time_range range)
{
    struct twin_walk walk = {.store = c->view->store, .index = UINT64_MAX, .times = range};
    for (const struct series *twin; (twin = twin_walk_next(&walk)) != NULL;) {
        store_change_remove(c, twin, range);
    }
    twin_walk_deinit(&walk);
}

void store_change_remove_all(struct store_change *c, struct time_range range)
{
    if (series_set_ended(c->view->series) != NULL) {
        time_ranges_add(&c->cleared, range.first, range.last);
    } else {
        remove_each(c, range);
    }
}

/* One tombstone covers any number of ended twins. It leaves the room that the later steps of the
 * transaction may have been promised. */
static void clear_range(struct store_change *c, struct version *next, struct time_range range)
{
    struct tombstones *before = next->tombstones;
    if (tombstones_are_many(before) || tombstones_count(before) >= STORE_TOMBSTONES_MAX) {
        remove_each(c, range);
        return;
    }
    next->tombstones =
        tombstones_with(before, c->view->id, &(struct hidden){c->index, range.first, range.last},
                        &(struct series_run){1, series_set_id_last(c->view->series)}, 1);
    tombstones_unref(before);
    atomic_store_explicit(&c->db->emptied_index, c->index, memory_order_relaxed);
}

/* Splits each row's states into pieces of LIMIT_STRING_SIZE_MAX bytes, one in each column. Columns
 * that no row needs are left null. */
static void add_pieces(const struct store_change *c, struct write_batch *w)
{
    size_t size_max = 0;
    for (size_t row = 0; row < w->row_count; row++) {
        size_max = c->states[row].size > size_max ? c->states[row].size : size_max;
    }
    w->absent = arena_array(&w->arena, ROLLUP_PIECES_MAX, sizeof *w->absent);
    for (size_t i = 0; i < ROLLUP_PIECES_MAX; i++) {
        size_t place = 1 + STATE_WORD_COUNT + i;
        size_t skipped = i * LIMIT_STRING_SIZE_MAX;
        if (skipped >= size_max) {
            w->absent[w->absent_count++] = (uint32_t)place;
            continue;
        }
        struct bytes *pieces = arena_array(&w->arena, w->row_count, sizeof *pieces);
        for (size_t row = 0; row < w->row_count; row++) {
            struct bytes all = c->states[row];
            size_t size = all.size > skipped ? all.size - skipped : 0;
            pieces[row] = bytes_of(all.data + (size > 0 ? skipped : 0),
                                   size < LIMIT_STRING_SIZE_MAX ? size : LIMIT_STRING_SIZE_MAX);
        }
        w->columns[w->column_count++] =
            (struct write_column){.place = place, .type = VALUE_BYTES, .strings = pieces};
    }
}

/* Takes the next string of each row. The column's words are their sizes. */
static void add_strings(struct store_change *c, struct write_batch *w, struct write_column *column)
{
    struct bytes *strings = arena_array(&w->arena, w->row_count, sizeof *strings);
    struct cursor sizes = cursor_of(column->values);
    for (size_t row = 0; row < w->row_count; row++) {
        struct cursor rest = cursor_of(c->states[row]);
        strings[row] = cursor_take(&rest, cursor_u64(&sizes));
        c->states[row] = cursor_take(&rest, rest.size);
    }
    *column =
        (struct write_column){.place = column->place, .type = column->type, .strings = strings};
}

/* Writes the bucket rows that are buffered in c->columns to the store. */
static void store_rows(struct store_change *c, uint64_t series_id)
{
    struct table *store = c->view->store;
    uint8_t room[ROLLUP_TWIN_KEY_SIZE];
    struct bytes key = rollup_twin_key(store, series_id, room);
    struct write_series twin = {
        .key = key, .tags = key, .hash = series_key_hash(key), .used = true};
    struct write_batch w = {.table = store,
                            .row_count = c->columns[0].size / sizeof(uint64_t),
                            .column_count = 1 + rollup_word_count(&c->view->declared.rollup),
                            .columns = mem_array(store->column_count, sizeof *w.columns),
                            .series_count = 1,
                            .series = &twin};
    for (size_t i = 0; i < w.column_count; i++) {
        w.columns[i] = (struct write_column){
            .place = i, .type = store->columns[i].type, .values = buf_bytes(&c->columns[i])};
        if (value_is_long(w.columns[i].type)) {
            add_strings(c, &w, &w.columns[i]);
        }
    }
    if (rollup_has_states(&c->view->declared.rollup)) {
        add_pieces(c, &w);
    }
    rollup_twin_wake(store, series_id, c->index);
    row_insert_make_series(c->db, &w, c->index);
    row_insert_store(c->db, &w, c->index, 0, w.row_count);
    for (size_t i = 0; i < store->column_count; i++) {
        buf_reset(&c->columns[i]);
    }
    mem_free(w.columns);
    arena_deinit(&w.arena);
}

static void gather_row(struct store_change *c, const struct rollup_run *r)
{
    if (rollup_has_states(r->definition) || r->definition->history.is_level) {
        size_t row = c->columns[0].size / sizeof(uint64_t);
        c->states = mem_grow(c->states, &c->states_capacity, row + 1, sizeof *c->states);
        c->states[row] = r->states;
    }
    buf_put_u64(&c->columns[0], (uint64_t)r->start);
    for (size_t i = 0; i < r->word_count; i++) {
        buf_put_u64(&c->columns[1 + i], r->words[i]);
    }
}

void store_change_put_run(struct store_change *c, const struct series *series, struct bytes run,
                          const struct time_ranges *ranges)
{
    const struct table *store = c->view->store;
    if (c->columns == NULL) {
        c->columns = mem_array(store->column_count, sizeof *c->columns);
    }
    struct twin_room room;
    const struct series *twin = rollup_twin_find(store, series->id, &room);
    bool removes = twin != NULL && !db_is_weakened(c->db, TSDB_WEAKEN_ROLLUP_EMPTY);
    struct rollup_run r;
    rollup_run_begin(&r, &c->view->declared.rollup, run);
    for (size_t at = 0; rollup_run_next(&r);) {
        while (at < ranges->count && ranges->items[at].last < r.start) {
            at++;
        }
        if (at == ranges->count || r.start < ranges->items[at].first) {
            continue;
        }
        if (r.words[0] != 0) {
            gather_row(c, &r);
        } else if (removes) {
            store_change_remove(c, twin, (struct time_range){r.start, r.start});
        }
    }
    if (c->columns[0].size > 0) {
        store_rows(c, series->id);
    }
}

void store_change_end(struct store_change *c, struct version *next)
{
    for (size_t i = 0; i < c->cleared.count; i++) {
        clear_range(c, next, c->cleared.items[i]);
    }
    mem_free(c->cleared.items);
    if (c->removed.count > 0) {
        db_grow_manifest(c->db, c->removed.count * MANIFEST_MARK_SIZE);
        tombstones_set_rows(
            &next->tombstones,
            row_tombstones_with(tombstones_of_rows(next->tombstones), &c->removed, c->index));
        atomic_store_explicit(&c->db->emptied_index, c->index, memory_order_relaxed);
    }
    for (size_t i = 0; c->columns != NULL && i < c->view->store->column_count; i++) {
        buf_deinit(&c->columns[i]);
    }
    mem_free(c->columns);
    mem_free(c->states);
    rollups_edit(&next->rollups, c->view->id)->refresh_index = c->index;
}
