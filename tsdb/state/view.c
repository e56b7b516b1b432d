/* SPDX-License-Identifier: Apache-2.0 */
/* Pins read views, finds the memory tables and parts that hold a series, and hashes the whole state
 * of a view. */
#include "tsdb/view.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/changes/slots.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_state.h"

struct tsdb_view *tsdb_view_pin(struct tsdb *db)
{
    struct tsdb_view *v = mem_zalloc(sizeof *v);
    v->version = versions_pin_reader(&db->versions);
    v->last_rows = db->last_rows;
    v->key_cache = db->key_cache;
    v->column_cache = db->column_cache;
    v->slots = change_log_slots(db);
    v->index = tsdb_applied_index(db);
    v->series_id_next = db->series_id_next;
    v->loaded = db->has_ended ? loaded_series_open(db) : NULL;
    v->held_size = atomic_load_explicit(&db->held_size, memory_order_relaxed);
    v->sessions_hash = sessions_hash(db->sessions);
    v->nodes_hash = db->nodes_hash;
    v->sections_hash = db->sections_hash;
    v->configuration_hash = hash128(buf_bytes(&db->configuration));
    return v;
}

struct tsdb_view *view_pin_again(const struct tsdb_view *v)
{
    CHECK(v->own == NULL);
    struct tsdb_view *again = mem_dup(v, sizeof *v);
    (void)atomic_fetch_add_explicit(&v->version->pins, 1, memory_order_relaxed);
    (void)atomic_fetch_add_explicit(&v->version->readers, 1, memory_order_relaxed);
    again->slots = v->slots != NULL ? mem_dup(v->slots, sizeof *v->slots) : NULL;
    loaded_series_ref(v->loaded);
    return again;
}

uint64_t tsdb_view_index(const struct tsdb_view *v)
{
    return v->index;
}

void tsdb_view_unpin(struct tsdb_view *v)
{
    loaded_series_unref(v->loaded);
    version_unpin_reader(v->version);
    mem_free(v->slots);
    mem_free(v);
}

/* Copies field by field, because other threads concurrently change the pin counts. */
void view_borrow(struct tsdb_view *v, struct version *version, const struct tsdb_view *from)
{
    const struct version *x = from->version;
    *version = (struct version){.number = x->number,
                                .catalog = x->catalog,
                                .settings = x->settings,
                                .access = x->access,
                                .leases = x->leases,
                                .parts = x->parts,
                                .tombstones = x->tombstones,
                                .undo = x->undo,
                                .vacuum = x->vacuum,
                                .counters = x->counters,
                                .rollups = x->rollups,
                                .tier = x->tier,
                                .frozen = x->frozen,
                                .active = x->active};
    *v = (struct tsdb_view){.version = version,
                            .last_rows = from->last_rows,
                            .key_cache = from->key_cache,
                            .column_cache = from->column_cache,
                            .slots = from->slots,
                            .loaded = from->loaded,
                            .index = from->index,
                            .own = from->own,
                            .own_index = from->own_index,
                            .changed_tables = from->changed_tables,
                            .changed_table_count = from->changed_table_count,
                            .series_id_next = from->series_id_next,
                            .held_size = from->held_size};
}

struct tsdb_view *view_of_table(const struct tsdb_view *v, const struct table **t)
{
    const struct table *own = v->temporary != NULL && table_is_temporary(*t)
                                  ? catalog_version(v->temporary->version->catalog, *t)
                                  : NULL;
    if (own == NULL) {
        return (struct tsdb_view *)(uintptr_t)v;
    }
    *t = own;
    return v->temporary;
}

size_t view_find_memory(const struct tsdb_view *v, const struct series *s,
                        struct view_memory out[VIEW_MEMORY_MAX])
{
    const struct memory *memories[VIEW_MEMORY_MAX] = {v->own, v->version->active,
                                                      v->version->frozen};
    size_t count = 0;
    for (size_t i = 0; i < VIEW_MEMORY_MAX; i++) {
        const struct memory_series *rows =
            memories[i] == NULL ? NULL : memtable_find(memories[i]->tables[s->vgroup], s);
        if (rows != NULL) {
            out[count++] = (struct view_memory){rows, i == 0 ? v->own_index : v->index};
        }
    }
    return count;
}

bool view_cold_times(const struct tsdb_view *v, unsigned vgroup, uint64_t table_id,
                     struct extent *out)
{
    const struct part_set *parts = v->version->parts;
    size_t cold_count = parts->counts[vgroup] - parts->local_counts[vgroup];
    if (cold_count == 0) {
        return false;
    }
    const struct tier_state *tier = tier_state_of(v->version);
    struct extents all = {0};
    /* While a checkpoint is being written, the tier state already lacks the cold parts that the
     * checkpoint removes. */
    bool is_known = tier->part_counts[vgroup] == cold_count;
    for (size_t i = 0; i < parts->counts[vgroup] && !is_known; i++) {
        const struct part *p = parts->items[vgroup][i];
        const struct extent *x = part_is_cold(p) ? extents_find(part_extents(p), table_id) : NULL;
        if (x != NULL) {
            extents_add(&all, x);
        }
    }
    const struct extent *x = extents_find(is_known ? &tier->cold_times[vgroup] : &all, table_id);
    if (x != NULL) {
        *out = *x;
    }
    extents_deinit(&all);
    return x != NULL;
}

struct view_parts view_local_parts_from(const struct tsdb_view *v, unsigned vgroup,
                                        uint64_t table_id, int64_t from)
{
    return table_parts_from(v->version->parts->by_table[vgroup], table_id, from);
}

struct view_parts view_parts_from(const struct tsdb_view *v, unsigned vgroup, uint64_t table_id,
                                  int64_t from)
{
    const struct part_set *parts = v->version->parts;
    struct extent cold;
    return view_cold_times(v, vgroup, table_id, &cold) && cold.time_last >= from
               ? (struct view_parts){parts->items[vgroup], NULL, parts->counts[vgroup]}
               : view_local_parts_from(v, vgroup, table_id, from);
}

bool view_touches_cold(const struct tsdb_view *v, uint64_t table_id, int64_t from, int64_t until)
{
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        struct extent cold;
        if (view_cold_times(v, i, table_id, &cold) && cold.time_last >= from &&
            cold.time_first <= until) {
            return true;
        }
    }
    return false;
}

static void add_memory_sources(const struct tsdb_view *v, const struct series *s,
                               struct row_merge *m)
{
    row_merge_hide(m, v->version->tombstones, s->id);
    struct view_memory memory[VIEW_MEMORY_MAX];
    size_t count = view_find_memory(v, s, memory);
    for (size_t i = 0; i < count; i++) {
        row_merge_add_memory(m, memory[i].rows, memory[i].index);
    }
}

static void add_part_sources(struct view_parts parts, const struct series *s, struct row_merge *m)
{
    const struct row_range *range = row_merge_range(m);
    for (size_t i = 0; i < parts.count; i++) {
        if (view_parts_overlap(&parts, i, range->from, range->until)) {
            row_merge_add_part(m, parts.items[i], s->id);
        }
    }
}

void view_add_sources(const struct tsdb_view *v, const struct series *s, struct row_merge *m)
{
    add_memory_sources(v, s, m);
    const struct row_range *range = row_merge_range(m);
    add_part_sources(view_parts_from(v, s->vgroup, range->table->id, range->from), s, m);
}

void view_add_local_sources(const struct tsdb_view *v, const struct series *s, struct row_merge *m)
{
    add_memory_sources(v, s, m);
    const struct part_set *parts = v->version->parts;
    struct part *const *local = parts->local[s->vgroup];
    size_t count = parts->local_counts[s->vgroup];
    /* While a checkpoint is replacing thawed parts with their rewritten part, their local files
     * supply its rows. */
    size_t ending = v->version->frozen != NULL ? parts->thawed_count : 0;
    const struct row_range *range = row_merge_range(m);
    if (ending == 0 && range->from > range->table->time_floor) {
        add_part_sources(view_local_parts_from(v, s->vgroup, range->table->id, range->from), s, m);
        return;
    }
    uint64_t index_before = UINT64_MAX;
    for (size_t i = 0; i <= count; i++) {
        uint64_t index = i < count ? part_info(local[i])->index_until : 0;
        for (size_t j = ending; j-- > 0;) { /* the newest first */
            const struct part_info *p = part_info(parts->thawed[j]);
            if (p->vgroup == s->vgroup && p->index_until > index && p->index_until < index_before &&
                tier_state_stage(tier_state_of(v->version), p) == TIER_LOCAL) {
                row_merge_add_part(m, parts->thawed[j], s->id);
            }
        }
        if (i < count) {
            row_merge_add_part(m, local[i], s->id);
        }
        index_before = index;
    }
}

/* --- the hash of the whole state --- */

enum { HASH_PIECE_SIZE = 64 * 1024 };

/* Incremental hash of the state in catalog, series and time order. The input is hashed in pieces
 * whose boundaries depend only on the content, never on batch or block boundaries. */
struct state_hash {
    struct hash128 state;
    struct buf piece;
};

static void end_piece(struct state_hash *h)
{
    h->state = hash128_chain(h->state, buf_bytes(&h->piece));
    buf_reset(&h->piece);
}

static void add_hash(struct state_hash *h, struct hash128 x)
{
    buf_put_u64(&h->piece, x.low);
    buf_put_u64(&h->piece, x.high);
}

static void add_row(struct state_hash *h, const struct rows *rows, size_t row)
{
    buf_put_u64(&h->piece, (uint64_t)rows->times[row]);
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        buf_put_u8(&h->piece, c->nulls[row]);
        if (c->nulls[row] != 0) {
            continue;
        }
        if (value_is_long(c->type)) {
            buf_put_blob(&h->piece, rows_string(rows, c->words[row]));
        } else {
            buf_put_u64(&h->piece, c->words[row]);
        }
    }
    if (h->piece.size >= HASH_PIECE_SIZE) {
        end_piece(h);
    }
}

static enum err_code add_series(struct state_hash *h, const struct tsdb_view *v,
                                const struct series *s, struct row_merge *m, struct rows *rows,
                                struct err *e)
{
    buf_put_u64(&h->piece, s->id);
    buf_put_u64(&h->piece, s->index_created);
    buf_put_blob(&h->piece, series_tags(s, v->index));
    row_merge_begin(m);
    view_add_local_sources(v, s, m);
    uint64_t count = 0;
    bool done = false;
    while (!done) {
        if (atomic_load_explicit(&v->stopped, memory_order_relaxed)) {
            return err_set(e, ERR_CANCELLED, "stopped");
        }
        rows_clear(rows);
        enum err_code code =
            row_merge_next(m, rows, rows_batch_max(rows->column_count + 1), &done, e);
        if (code != ERR_OK) {
            return code;
        }
        for (size_t row = 0; row < rows->count; row++) {
            add_row(h, rows, row);
        }
        count += rows->count;
    }
    buf_put_u64(&h->piece, count);
    end_piece(h);
    return ERR_OK;
}

static enum err_code add_table(struct state_hash *h, const struct tsdb_view *v,
                               const struct table *t, struct err *e)
{
    size_t place_count = t->column_count - 1;
    uint32_t *places = mem_array(place_count + 1, sizeof *places);
    for (size_t i = 0; i < place_count; i++) {
        places[i] = (uint32_t)i + 1;
    }
    struct row_range all = {t, places, place_count, INT64_MIN, INT64_MAX};
    struct row_merge *m = row_merge_new(&all);
    struct rows rows;
    rows_init(&rows, t, places, place_count);
    struct series_cursor *cursor = series_cursor_open(v, t, series_all());
    enum err_code code = ERR_OK;
    for (const struct series *s; code == ERR_OK && (s = series_cursor_next(cursor)) != NULL;) {
        code = add_series(h, v, s, m, &rows, e);
    }
    code = series_cursor_close(cursor, code, e);
    rows_deinit(&rows);
    row_merge_close(m);
    mem_free(places);
    return code;
}

void tsdb_view_stop(struct tsdb_view *v)
{
    atomic_store_explicit(&v->stopped, true, memory_order_relaxed);
}

enum err_code tsdb_view_hash(struct tsdb_view *v, struct hash128 *hash, struct err *e)
{
    struct state_hash h = {{0}, {0}};
    catalog_encode(v->version->catalog, &h.piece);
    settings_encode(v->version->settings, &h.piece);
    add_hash(&h, v->sessions_hash);
    add_hash(&h, v->nodes_hash);
    add_hash(&h, v->configuration_hash);
    if (catalog_cluster_version(v->version->catalog) >= CLUSTER_VERSION_2) {
        add_hash(&h, v->sections_hash);
    }
    if (v->version->tier != NULL) { /* cold parts are hashed by their metadata, not their rows */
        add_hash(&h, v->version->tier->parts_hash);
    }
    buf_put_u64(&h.piece, v->series_id_next);
    end_piece(&h);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < catalog_stored_count(v->version->catalog) && code == ERR_OK; i++) {
        code = add_table(&h, v, catalog_stored_table(v->version->catalog, i), e);
    }
    *hash = h.state;
    buf_deinit(&h.piece);
    return code;
}
