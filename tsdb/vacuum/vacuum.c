/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and applies VACUUM commands, and advances the vacuum run at each checkpoint. */
#include "tsdb/vacuum/vacuum.h"

#include <stdlib.h>

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"
#include "tsdb/apply/tag_change.h"
#include "tsdb/checkpoint/compaction.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/effect/effect.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/vacuum/vacuum_plan.h"

/* Above this number of cold parts, a checkpoint normally does not compare each of them with the row
 * tombstones. */
enum { COLD_PARTS_COMPARED_MAX = 1024 };

/* --- the command --- */

void vacuum_put_order(struct buf *body, const struct vacuum_order *order)
{
    wire_put_uint(body, PB_VACUUM_VACUUMS, order->vacuums ? 1 : 0);
    wire_put_uint(body, PB_VACUUM_ANALYZES, order->analyzes ? 1 : 0);
    wire_put_uint(body, PB_VACUUM_FULL, order->full ? 1 : 0);
    wire_put_uint(body, PB_VACUUM_AUTOMATIC, order->automatic ? 1 : 0);
    wire_put_uint(body, PB_VACUUM_TIME_MS, order->time_ms);
    wire_put_uint(body, PB_VACUUM_COLD, order->cold ? 1 : 0);
    wire_put_uint(body, PB_VACUUM_ERASES_TAGS, order->erases_tags ? 1 : 0);
    wire_put_uint(body, PB_VACUUM_ERASES_COPIES, order->erases_copies ? 1 : 0);
}

void vacuum_put_table(struct buf *body, uint64_t table_id, uint64_t live_rows)
{
    size_t tombstone = wire_begin(body, PB_VACUUM_TABLES);
    wire_put_uint(body, PB_VACUUM_TABLE_ID, table_id);
    wire_put_uint(body, PB_VACUUM_TABLE_LIVE_ROWS, live_rows);
    wire_end(body, tombstone);
}

bool vacuum_next_table(struct cursor *body, uint64_t *table_id, uint64_t *live_rows)
{
    struct wire_field f;
    bool found = false;
    while (!found && wire_next(body, &f)) {
        found = f.number == PB_VACUUM_TABLES;
    }
    struct cursor c = cursor_of(found ? wire_bytes(body, &f) : (struct bytes){0});
    *table_id = 0;
    *live_rows = 0;
    while (wire_next(&c, &f)) {
        c.bad = c.bad || f.number > PB_VACUUM_TABLE_LIVE_ROWS;
        *(f.number == PB_VACUUM_TABLE_ID ? table_id : live_rows) = wire_uint(&c, &f);
    }
    body->bad = body->bad || c.bad;
    return found && !body->bad;
}

static bool read_order(struct bytes body, struct vacuum_order *out)
{
    *out = (struct vacuum_order){0};
    size_t table_count = 0; /* only counted here; vacuum_next_table() reads the tables */
    const struct wire_target fields[] = {
        wire_to_count(PB_VACUUM_TABLES, &table_count),
        wire_to_bool(PB_VACUUM_VACUUMS, &out->vacuums),
        wire_to_bool(PB_VACUUM_ANALYZES, &out->analyzes),
        wire_to_bool(PB_VACUUM_FULL, &out->full),
        wire_to_bool(PB_VACUUM_COLD, &out->cold),
        wire_to_bool(PB_VACUUM_AUTOMATIC, &out->automatic),
        wire_to_uint(PB_VACUUM_TIME_MS, &out->time_ms),
        wire_to_bool(PB_VACUUM_ERASES_TAGS, &out->erases_tags),
        wire_to_bool(PB_VACUUM_ERASES_COPIES, &out->erases_copies),
    };
    return WIRE_READ_STRICT(body, fields);
}

static uint32_t version_needed(const struct vacuum_order *order)
{
    if (order->erases_tags || order->erases_copies) {
        return CLUSTER_VERSION_4;
    }
    return order->cold ? CLUSTER_VERSION_3 : CLUSTER_VERSION_2;
}

static void note_visit(struct vacuum_table *t, enum vacuum_visit visit, uint64_t time_ms)
{
    t->times_ms[visit] = time_ms;
    t->counts[visit]++;
}

static void add_to_run(struct vacuum_table *t, uint64_t index)
{
    if (t->index_wanted == t->index_clean) {
        t->freed = (struct stored_amount){0};
        t->seen = (struct stored_amount){0};
    }
    t->index_wanted = index;
}

static void visit_table(struct vacuum_table *t, const struct vacuum_order *order,
                        uint64_t live_rows)
{
    if (order->analyzes) {
        note_visit(t, VISIT_ANALYZE, order->time_ms);
        t->live_rows = live_rows;
    }
    if (order->vacuums) {
        note_visit(t, order->automatic ? VISIT_AUTOVACUUM : VISIT_VACUUM, order->time_ms);
    }
}

static bool tombstone_vacuumed(void *state, struct undo_entry *x)
{
    const struct vacuum_state *s = state;
    x->vacuumed = vacuum_state_covers(s, x->table_id) && x->index <= s->index;
    return true;
}

static void edit_undo(struct version *next, undo_editor *editor, void *context)
{
    struct undo_list *before = next->undo;
    next->undo = before == NULL ? NULL : undo_list_edit(before, editor, context);
    undo_list_unref(before);
}

/* --- deferring a vacuum run that includes cold parts --- */

static void defer_run(struct vacuum_state *s)
{
    vacuum_state_unref(s->deferred);
    s->deferred = vacuum_state_copy(NULL);
    s->deferred->index = s->index;
    s->deferred->full = s->full;
    for (size_t i = 0; i < s->count; i++) {
        struct vacuum_table *t = &s->tables[i];
        if (t->index_wanted > t->index_clean) {
            add_to_run(vacuum_state_record(s->deferred, t->id), t->index_wanted);
            t->index_wanted = t->index_clean;
        }
    }
    s->full = false;
    s->cold = false;
}

/* Returns the vacuum run that the command joins: the active run 's', or the deferred run over cold
 * parts. */
static struct vacuum_state *choose_run(const struct tsdb *db, struct vacuum_state *s,
                                       const struct vacuum_order *order)
{
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_4 || !order->vacuums ||
        !vacuum_state_is_running(s) || order->cold == s->cold) {
        return s;
    }
    if (s->cold) {
        defer_run(s);
        return s;
    }
    struct vacuum_state *before = s->deferred;
    s->deferred = vacuum_state_copy(before);
    vacuum_state_unref(before);
    return s->deferred;
}

/* Makes the deferred vacuum run active again. The run in between may have cleaned a table beyond
 * the deferred run's index, so such a table gets a higher target index. */
static void resume_run(struct version *next)
{
    struct vacuum_state *s = vacuum_state_copy(next->vacuum);
    struct vacuum_state *deferred = s->deferred;
    for (size_t i = 0; i < deferred->count; i++) {
        struct vacuum_table *t = vacuum_state_record(s, deferred->tables[i].id);
        add_to_run(t, deferred->index > t->index_clean ? deferred->index : t->index_clean + 1);
    }
    s->phase = VACUUM_REWRITING;
    s->index = deferred->index;
    s->full = deferred->full;
    s->cold = true;
    s->deferred = NULL;
    vacuum_state_unref(deferred);
    vacuum_state_unref(next->vacuum);
    next->vacuum = s;
    edit_undo(next, tombstone_vacuumed, s);
}

/* --- applying --- */

static void erase_tags(struct tsdb *db, struct bytes body, uint64_t index)
{
    struct cursor c = cursor_of(body);
    uint64_t id = 0;
    uint64_t live_rows = 0;
    while (vacuum_next_table(&c, &id, &live_rows)) {
        const struct table *t = catalog_table_of_id(db->versions.current->catalog, id);
        if (t != NULL) {
            tag_change_erase_dropped(db, t, index);
        }
    }
    atomic_store_explicit(&db->emptied_index, index, memory_order_relaxed);
    atomic_store(&db->sweep_wanted_index, index);
}

enum err_code vacuum_apply(struct tsdb *db, struct bytes body, uint64_t index, struct err *e)
{
    const struct version *now = db->versions.current;
    struct vacuum_state *s = vacuum_state_copy(now->vacuum);
    struct vacuum_order order;
    struct compaction_rules tables;
    struct cursor c = cursor_of(body);
    uint64_t id = 0;
    uint64_t live_rows = 0;
    c.bad = !read_order(body, &order) || tsdb_cluster_version(db) < version_needed(&order);
    compaction_rules_init(&tables, now->catalog, 1);
    struct vacuum_state *run = choose_run(db, s, &order);
    while (vacuum_next_table(&c, &id, &live_rows)) {
        if (compaction_rules_table(&tables, id) == NULL) {
            continue;
        }
        visit_table(vacuum_state_record(s, id), &order, live_rows);
        if (order.vacuums) {
            add_to_run(vacuum_state_record(run, id), index);
        }
    }
    compaction_rules_deinit(&tables);
    if (c.bad) {
        vacuum_state_unref(s);
        return err_set(e, ERR_INVALID, "the vacuum command is malformed");
    }
    struct version next = versions_copy(&db->versions);
    vacuum_state_unref(next.vacuum);
    next.vacuum = s;
    if (order.vacuums) {
        run->phase = VACUUM_REWRITING;
        run->index = index;
        run->awaits_thaw = false;
        run->full = run->full || order.full;
        run->cold = run->cold || order.cold;
        edit_undo(&next, tombstone_vacuumed, s);
    }
    if (order.erases_copies) {
        s->index_erased = index;
    }
    versions_put(&db->versions, next);
    if (order.erases_tags) {
        erase_tags(db, body, index);
    }
    return ERR_OK;
}

static void add_undo(const struct effect_context *c, const struct effect *x)
{
    struct undo_entry entry = {.transaction_id = c->transaction_id,
                               .index = c->index,
                               .table_id = x->table->id,
                               .row_count = x->old_count,
                               .size = x->old_size};
    if (x->kind == EFFECT_DELETE_RANGE && x->old_count == 0) {
        entry.series_count = x->series.count;
        entry.first = x->times.first;
        entry.last = x->times.last;
    }
    struct version next = versions_copy(&c->db->versions);
    struct undo_list *before = next.undo;
    next.undo = undo_list_with(
        before, &entry, (size_t)settings_value(next.settings, SETTING_KEY_XACT_UNDO_LIST_SIZE));
    undo_list_unref(before);
    versions_put(&c->db->versions, next);
}

void vacuum_observe(const struct effect_context *c, const struct effect *x)
{
    switch (x->kind) {
    case EFFECT_UPDATE:
    case EFFECT_REMOVE:
    case EFFECT_DELETE_RANGE:
        if (tsdb_cluster_version(c->db) >= CLUSTER_VERSION_2 &&
            !series_selection_is_unmatched(&x->series)) {
            add_undo(c, x);
        }
        break;
    case EFFECT_INSERT:
    case EFFECT_RETAG:
    case EFFECT_BUCKETS:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
}

/* --- checkpoints --- */

static void add_stored(struct stored_amount *sum, const struct extents *all, uint64_t table_id)
{
    const struct extent *x = extents_find(all, table_id);
    if (x != NULL) {
        sum->row_count += x->row_count;
        sum->size += x->size;
    }
}

/* Sums a table's rows and bytes in local parts, except the parts that checkpoint 'index_excluded'
 * wrote from new rows. */
static struct stored_amount count_local(const struct part_set *parts, uint64_t table_id,
                                        uint64_t index_excluded)
{
    struct stored_amount sum = {0};
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->local_counts[i]; j++) {
            const struct part *p = parts->local[i][j];
            if (part_info(p)->index_until != index_excluded) {
                add_stored(&sum, part_extents(p), table_id);
            }
        }
    }
    return sum;
}

static struct stored_amount count_stored(const struct version *v, uint64_t table_id,
                                         uint64_t index_excluded)
{
    struct stored_amount sum = count_local(v->parts, table_id, index_excluded);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        add_stored(&sum, &tier_state_of(v)->cold_times[i], table_id);
    }
    return sum;
}

struct stored_amount vacuum_stored_amount(const struct part_set *parts, uint64_t table_id)
{
    struct stored_amount sum = {0};
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            add_stored(&sum, part_extents(parts->items[i][j]), table_id);
        }
    }
    return sum;
}

struct stored_amount vacuum_local_amount(const struct part_set *parts, uint64_t table_id)
{
    return count_local(parts, table_id, 0);
}

static uint64_t decrease(uint64_t before, uint64_t after)
{
    return before > after ? before - after : 0;
}

/* Adds the rows and bytes that the last checkpoint removed from the table to t->freed. */
static void count_freed(struct vacuum_table *t, const struct version *v, uint64_t checkpoint)
{
    struct stored_amount left = count_stored(v, t->id, checkpoint);
    t->freed.row_count += decrease(t->seen.row_count, left.row_count);
    t->freed.size += decrease(t->seen.size, left.size);
    t->seen = count_stored(v, t->id, 0);
}

static bool needs_thaw(const struct version *v, const struct compaction_rules *tables)
{
    const struct tier_state *tier = tier_state_of(v);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT && v->vacuum->cold; i++) {
        for (size_t j = 0; j < tier->part_counts[i]; j++) {
            const struct tier_part *p = &tier->parts[i][j];
            if (!p->is_thawed &&
                vacuum_plan_has_dead_rows(v->vacuum, v->tombstones, tables, p->part)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the vacuum run still has parts to rewrite. If the last checkpoint planned no compaction
 * at all, the vacuum has no rewrite that can be done. */
static bool has_work_left(const struct tsdb *db, const struct version *v,
                          const struct lost_parts *lost)
{
    struct part_list lists[VGROUP_COUNT];
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        lists[i] = (struct part_list){v->parts->items[i], v->parts->counts[i]};
    }
    const struct merge_state s = {.parts = lists,
                                  .catalog = v->catalog,
                                  .settings = v->settings,
                                  .tombstones = v->tombstones,
                                  .vacuum = v->vacuum,
                                  .tier = tier_state_of(v),
                                  .lost = lost};
    return tsdb_checkpoint_index(db) < v->vacuum->index ||
           (db->merge != NULL && vacuum_plan_choose(&s).count > 0);
}

static void move_run(const struct tsdb *db, struct version *next,
                     const struct compaction_rules *tables, const struct lost_parts *lost)
{
    struct vacuum_state *s = vacuum_state_copy(next->vacuum);
    bool ends = s->phase == VACUUM_SETTLING;
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++) {
        struct vacuum_table t = s->tables[i];
        if (t.index_wanted > t.index_clean) {
            count_freed(&t, next, tsdb_checkpoint_index(db));
            if (ends) {
                t.index_clean = t.index_wanted;
            }
        }
        s->tables[kept] = t;
        kept += compaction_rules_table(tables, t.id) != NULL ? 1 : 0;
    }
    s->count = kept;
    s->awaits_thaw = false;
    if (ends) {
        s->phase = VACUUM_IDLE;
        s->full = false;
        s->cold = false;
        if (s->index > s->index_done) { /* a deferred run finishes after runs with a higher index */
            s->index_done = s->index;
        }
    } else if (s->phase == VACUUM_REWRITING && !has_work_left(db, next, lost)) {
        s->awaits_thaw = needs_thaw(next, tables);
        s->phase = s->awaits_thaw ? VACUUM_REWRITING : VACUUM_SETTLING;
    }
    vacuum_state_unref(next->vacuum);
    next->vacuum = s;
}

static int compare_places(const void *a, const void *b)
{
    const struct stored_place *x = a;
    const struct stored_place *y = b;
    return x->table_id < y->table_id ? -1 : x->table_id > y->table_id;
}

/* Whether this checkpoint compares the row tombstones with each cold part. If not, every tombstone
 * in the time range of the cold parts is kept. That is harmless until a cold vacuum ends or the
 * tombstones become too many. */
static bool compares_cold_parts(const struct version *v)
{
    return tier_state_part_count(tier_state_of(v)) <= COLD_PARTS_COMPARED_MAX ||
           (v->vacuum != NULL && v->vacuum->cold && v->vacuum->phase == VACUUM_SETTLING) ||
           row_tombstones_count(tombstones_of_rows(v->tombstones)) > ROW_TOMBSTONES_MANY;
}

static void seal_tombstones(const struct tsdb *db, struct version *next)
{
    struct stored_place *places = NULL;
    size_t capacity = 0;
    struct row_tombstones_sealing s = {
        .index_stored = tsdb_checkpoint_index(db),
        .index_compaction = db->merge != NULL ? compaction_task(db->merge)->index : 0,
    };
    bool is_exact = compares_cold_parts(next);
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        struct part *const *parts = is_exact ? next->parts->items[i] : next->parts->local[i];
        size_t count = is_exact ? next->parts->counts[i] : next->parts->local_counts[i];
        for (size_t j = 0; j < count; j++) {
            const struct extents *all = part_extents(parts[j]);
            places = mem_grow(places, &capacity, s.place_count + all->count + 1, sizeof *places);
            for (size_t k = 0; k < all->count; k++) {
                places[s.place_count++] = part_place(parts[j], &all->items[k]);
            }
        }
    }
    for (unsigned i = 0; i < HASH_VGROUP_COUNT && !is_exact; i++) {
        const struct extents *all = &tier_state_of(next)->cold_times[i];
        places = mem_grow(places, &capacity, s.place_count + all->count + 1, sizeof *places);
        for (size_t k = 0; k < all->count; k++) {
            const struct extent *x = &all->items[k];
            places[s.place_count++] =
                (struct stored_place){x->table_id, i, {0, x->time_first, x->time_last}};
        }
    }
    if (places != NULL) {
        qsort(places, s.place_count, sizeof *places, compare_places);
    }
    s.places = places;
    tombstones_set_rows(&next->tombstones,
                        row_tombstones_seal(tombstones_of_rows(next->tombstones), &s));
    mem_free(places);
}

struct undo_pruning {
    const struct version *version;
    const struct compaction_rules *tables;
    uint64_t checkpoint;
    uint64_t table_id; /* table of the previous undo entry */
    uint64_t index_oldest;
};

static bool has_stored_rows(void *pruning, struct undo_entry *x)
{
    struct undo_pruning *p = pruning;
    if (x->table_id != p->table_id) {
        p->table_id = x->table_id;
        p->index_oldest = tombstones_oldest(p->version->tombstones, x->table_id);
    }
    return compaction_rules_table(p->tables, x->table_id) != NULL &&
           !(x->vacuumed && !vacuum_state_is_running(p->version->vacuum)) &&
           (x->index > p->checkpoint || x->index >= p->index_oldest);
}

void vacuum_at_checkpoint(const struct tsdb *db, struct version *next,
                          const struct lost_parts *lost)
{
    struct compaction_rules tables;
    compaction_rules_init(&tables, next->catalog, 1);
    if (tombstones_of_rows(next->tombstones) != NULL) {
        seal_tombstones(db, next);
    }
    if (next->vacuum != NULL) {
        move_run(db, next, &tables, lost);
    }
    edit_undo(next, has_stored_rows,
              &(struct undo_pruning){next, &tables, tsdb_checkpoint_index(db), 0, 0});
    if (next->vacuum != NULL && next->vacuum->deferred != NULL &&
        !vacuum_state_is_running(next->vacuum)) {
        resume_run(next);
    }
    compaction_rules_deinit(&tables);
}

/* --- status --- */

bool tsdb_vacuum_is_running(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    bool running = vacuum_state_is_running(v->vacuum);
    version_unpin(v);
    return running;
}

bool tsdb_vacuum_awaits_thaw(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    bool awaits = v->vacuum != NULL && v->vacuum->awaits_thaw;
    version_unpin(v);
    return awaits;
}

uint64_t tsdb_held_size(const struct tsdb *db)
{
    return atomic_load_explicit(&db->held_size, memory_order_relaxed);
}

uint64_t tsdb_erased_index(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    uint64_t index = v->vacuum != NULL ? v->vacuum->index_erased : 0;
    version_unpin(v);
    return index;
}

uint64_t tsdb_cleaned_index(const struct tsdb *db)
{
    return atomic_load(&db->index_cleaned);
}
