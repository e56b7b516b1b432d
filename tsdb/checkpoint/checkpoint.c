/* SPDX-License-Identifier: Apache-2.0 */
/* Freezes the state, writes its parts and manifest in steps, and switches the state to the new
 * parts. It also decides whether a pending merge continues, completes or is cancelled. */
#include "tsdb/checkpoint/checkpoint.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/checkpoint/cache_sweep.h"
#include "tsdb/checkpoint/compaction.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/checkpoint/part_build.h"
#include "tsdb/series/series_removal.h"
#include "tsdb/state/sections.h"
#include "tsdb/tier/tier_apply.h"
#include "tsdb/tier/tier_load.h"
#include "tsdb/tsdb_checkpoint.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/vacuum/vacuum.h"

/* A pending merge is cancelled once a VGroup has this many newer parts. This concerns only merges
 * that lack disk space: for other merges the node waits after 32 checkpoints
 * (node/member/checkpoint/member_compaction.c). */
enum { PARTS_BESIDE_MAX = 256 };

/* --- the parts before and after the checkpoint --- */

static const struct part_set *parts_before(const struct freeze *f)
{
    return f->version->parts;
}

static const struct memtable *new_rows(const struct freeze *f, unsigned vgroup)
{
    return f->version->frozen->tables[vgroup];
}

/* Returns whether 'p' is an input of the merge that this checkpoint completes, even if the output
 * is empty. */
static bool is_merged(const struct tsdb *db, const struct freeze *f, const struct part *p)
{
    return f->fate == MERGE_JOINS && compaction_task_has(compaction_task(db->merge), part_info(p));
}

/* Marks the parts that have no visible rows left, so that they are dropped without being read.
 *
 * A continuing merge needs all its inputs. It is cancelled if any input can be dropped, because
 * that input would otherwise stay for as long as the disk lacks space for the merge. A merge that
 * this checkpoint would complete is cancelled if half of its input bytes can be dropped. */
static void find_gone(struct tsdb *db, struct freeze *f)
{
    const struct version *v = f->version;
    struct compaction_rules rules;
    compaction_rules_init(&rules, v->catalog,
                          settings_value(v->settings, SETTING_KEY_PARTITION_INTERVAL));
    uint64_t merged = 0; /* total bytes of the merge's inputs */
    uint64_t merged_gone = 0;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        f->gone[i] = mem_array(v->parts->counts[i] + 1, sizeof(bool));
        for (size_t j = 0; j < v->parts->counts[i]; j++) {
            const struct part *p = v->parts->items[i][j];
            f->gone[i][j] = compaction_is_gone(&rules, part_extents(p));
            if (f->fate != MERGE_VOID &&
                compaction_task_has(compaction_task(db->merge), part_info(p))) {
                merged += part_info(p)->size;
                merged_gone += f->gone[i][j] ? part_info(p)->size : 0;
            }
        }
    }
    compaction_rules_deinit(&rules);
    if (merged_gone > 0 && (f->fate == MERGE_GOES_ON || merged_gone >= merged / 2)) {
        f->fate = MERGE_VOID;
    }
}

/* Lists the parts that a VGroup will have after the checkpoint, newest first, and returns their
 * number. 'out' needs capacity for the current number plus two. */
static size_t parts_then(const struct tsdb *db, const struct freeze *f, unsigned vgroup,
                         struct part **out)
{
    const struct part_set *before = parts_before(f);
    size_t count = 0;
    bool put = false; /* the merge's output takes the position of its first input */
    if (f->made[vgroup] != NULL) {
        out[count++] = f->made[vgroup];
    }
    for (size_t i = 0; i < before->counts[vgroup]; i++) {
        struct part *p = before->items[vgroup][i];
        if (is_merged(db, f, p)) {
            if (f->merged != NULL && !put) {
                out[count++] = f->merged;
            }
            put = true;
        } else if (!f->gone[vgroup][i]) {
            out[count++] = p;
        }
    }
    return count;
}

static void list_parts_then(const struct tsdb *db, const struct freeze *f,
                            struct part_list lists[VGROUP_COUNT])
{
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        lists[i].items = mem_array(parts_before(f)->counts[i] + 2, sizeof(struct part *));
        lists[i].count = parts_then(db, f, i, lists[i].items);
    }
}

static void free_lists(struct part_list lists[VGROUP_COUNT])
{
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        mem_free(lists[i].items);
    }
}

/* --- freezing --- */

static void close_made(struct freeze *f)
{
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        part_close(f->made[i]);
        f->made[i] = NULL;
    }
    part_build_close(f->build);
    f->build = NULL;
    series_plan_close(f->series);
    f->series = NULL;
    list_plan_close(f->lists);
    f->lists = NULL;
    page_plan_close(f->pages);
    f->pages = NULL;
    compaction_task_deinit(&f->next);
}

/* Discards the checkpoint's progress so that writing starts over. A completed merge is kept. */
static void rewind_writing(struct tsdb *db, struct freeze *f)
{
    close_made(f);
    f->vgroup = 0;
    f->rows_made = 0;
    f->progress = (struct tsdb_checkpoint){.index = f->index, .term = f->term};
    f->progress.rows_total = memory_row_count(f->version->frozen);
    if (f->fate == MERGE_JOINS) {
        f->progress.rows_total += compaction_row_count(db->merge);
    }
}

void tsdb_checkpoint_spare(struct tsdb *db)
{
    struct freeze *f = db->freeze;
    CHECK(f != NULL);
    CHECK(!f->written);
    f->spared = true;
    /* A merge with a thawed input cannot be cancelled, because that part's object key was already
     * retired at the freeze. */
    if (f->fate == MERGE_JOINS && !f->merge_ended && compaction_is_damaged(db->merge) &&
        !compaction_has_thawed(db->merge)) {
        f->fate = MERGE_VOID;
    }
    rewind_writing(db, f);
}

static bool concerns_any(const void *context, uint64_t table_id, const struct hidden *h)
{
    const struct version *v = context;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->local_counts[i]; j++) {
            if (part_has_hidden(v->parts->local[i][j], table_id, h)) {
                return true;
            }
        }
    }
    return tier_state_has_hidden(tier_state_of(v), table_id, h);
}

/* Returns whether too many parts have accumulated since the pending merge was planned. Such a merge
 * lacks disk space on every node and blocks all other merges, so parts would pile up until no node
 * could open them. The merge that is chosen in its place needs little space (compaction_task.c). */
static bool holds_up_others(const struct tsdb *db)
{
    const struct part_set *parts = db->versions.current->parts;
    uint64_t index = compaction_task(db->merge)->index;
    bool many = false;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        many = many || (parts->counts[i] >= PARTS_BESIDE_MAX &&
                        part_info(parts->items[i][PARTS_BESIDE_MAX - 1])->index_until > index);
    }
    return many;
}

/* Decides whether the pending merge completes, continues or is cancelled.
 *
 * It can complete even if tables have changed. The last manifest still has the definitions that the
 * merge was planned with, so a node that restarts from it writes the same part. It can continue
 * only if the tables are unchanged, because the new manifest stores the current definitions. */
static enum merge_fate fate_of_merge(const struct tsdb *db, const struct checkpoint_order *order)
{
    if (db->merge == NULL) {
        return MERGE_VOID;
    }
    const struct compaction_task *t = compaction_task(db->merge);
    bool meant = order->merge_index == 0 || order->merge_index == t->index;
    if (!order->merge_goes_on && meant) {
        return MERGE_JOINS; /* the leader has the output, even if an input was lost since */
    }
    bool same_format = t->index > tsdb_cluster_version_index(db);
    bool valid = same_format && compaction_task_is_valid(t, db->versions.current->catalog) &&
                 !holds_up_others(db);
    return !valid || compaction_has_lost(db->merge, &order->lost) ? MERGE_VOID : MERGE_GOES_ON;
}

/* Removes the empty series in 'list'. This is skipped after a gap in the log, because the ids may
 * then refer to other series. */
static void remove_series(struct tsdb *db, struct freeze *f, struct bytes list)
{
    if (f->fate == MERGE_GOES_ON || f->index <= db->gaps_until) {
        return;
    }
    struct catalog *rest = series_removal_apply(f->version, tsdb_checkpoint_index(db), list);
    if (rest == NULL) {
        return;
    }
    struct version v = versions_copy(&db->versions);
    catalog_unref(v.catalog);
    v.catalog = rest;
    versions_put(&db->versions, v);
    /* A removed series of a materialized view may have kept an empty source series alive. */
    if (f->version->rollups != NULL) {
        atomic_store_explicit(&db->emptied_index, f->index, memory_order_relaxed);
    }
}

static void count_removed(struct tsdb *db, const struct freeze *f, const struct catalog *before)
{
    uint64_t total = retirement_total(before);
    uint64_t left = retirement_total(f->version->catalog);
    db_count_series(db);
    if (total > left) {
        (void)atomic_fetch_add(&db->series_removed, total - left);
        log_info(db->log, "tsdb", "series-removed",
                 "index=%" PRIu64 " removed=%" PRIu64 " left=%" PRIu64, f->index, total - left,
                 left);
    }
}

/* Removes, retires and activates series. A merge needs the same series throughout (rule Y6). */
static void change_series(struct tsdb *db, struct freeze *f, const struct checkpoint_order *order)
{
    struct version *before = f->version;
    bool merges =
        f->fate == MERGE_GOES_ON && !ended_is_weakened(db->weaken, ENDED_WEAKEN_MERGE_PAUSE);
    remove_series(db, f, order->empty_series);
    retirement_apply(db, order->retired_series, !merges && f->index > db->gaps_until);
    f->version = versions_pin(&db->versions);
    if (db->has_ended) {
        retirement_init(&f->ended, before->catalog, f->version);
    }
    if (f->version->catalog != before->catalog) {
        count_removed(db, f, before->catalog);
    }
    version_unpin(before);
    versions_reap(&db->versions);
}

static void move_tier(struct tsdb *db, struct freeze *f, struct bytes steps)
{
    const struct tier_order order = {
        .index = f->index,
        .steps = steps,
        .gone = f->gone,
        .merge = f->fate != MERGE_VOID ? compaction_task(db->merge) : NULL,
        .merge_joins = f->fate == MERGE_JOINS,
    };
    if (tier_apply(db, &order, &f->list_changes)) {
        version_unpin(f->version);
        f->version = versions_pin(&db->versions);
    }
}

void checkpoint_freeze(struct tsdb *db, const struct checkpoint_order *order)
{
    CHECK(db->freeze == NULL);
    CHECK(db->versions.current->frozen == NULL);
    struct version v = versions_copy(&db->versions);
    v.frozen = v.active;
    v.active = memory_new(db->generation_next++, db_dedup_rule(v.settings));
    for (size_t i = 0; i < VGROUP_COUNT; i++) {
        memtable_follow(v.active->tables[i], v.frozen->tables[i]);
    }
    /* Drop obsolete tombstones. Those after the last checkpoint always stay, because they may hide
     * rows in memory. */
    struct tombstones *left =
        tombstones_keep(v.tombstones, tsdb_checkpoint_index(db), concerns_any, &v);
    tombstones_unref(v.tombstones);
    v.tombstones = left;
    vacuum_at_checkpoint(db, &v, &order->lost);
    versions_put(&db->versions, v);

    struct freeze *f = mem_zalloc(sizeof *f);
    f->index = tsdb_applied_index(db);
    f->term = tsdb_applied_term(db);
    f->version = versions_pin(&db->versions);
    manifest_put_members(&f->members, &db->nodes, buf_bytes(&db->configuration),
                         db->configuration_index);
    manifest_put_sessions(&f->sessions, db->sessions, db->series_id_next);
    f->manifest_size_then = tsdb_manifest_size(db);
    f->fate = fate_of_merge(db, order);
    f->lost = order->lost;
    f->series_id_next = db->series_id_next;
    f->upgrade_index = db->part_format_index;
    find_gone(db, f);
    move_tier(db, f, order->tier_steps);
    change_series(db, f, order);
    /* re-encode the tier state and the sections that change with every entry. */
    sections_update(db);
    buf_put_bytes(&f->sections, buf_bytes(&db->sections));
    atomic_store(&db->frozen_index, f->index);
    if (f->fate != MERGE_GOES_ON) {
        atomic_store_explicit(&db->merge_index, 0, memory_order_release);
    }
    rewind_writing(db, f);
    db->freeze = f;
    atomic_store_explicit(&db->frozen, true, memory_order_release);
}

void checkpoint_drop(struct tsdb *db)
{
    struct freeze *f = db->freeze;
    if (f == NULL) {
        return;
    }
    close_made(f);
    part_close(f->merged);
    retirement_deinit(&f->ended);
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        mem_free(f->gone[i]);
    }
    version_unpin(f->version);
    mem_free(f->list_changes.indexes);
    buf_deinit(&f->members);
    buf_deinit(&f->sessions);
    buf_deinit(&f->sections);
    mem_free(f);
    db->freeze = NULL;
    atomic_store_explicit(&db->frozen, false, memory_order_release);
}

/* --- writing --- */

/* Runs the remaining work of the merge within the checkpoint's byte budget. */
static enum err_code write_merge(struct tsdb *db, struct freeze *f, uint64_t *budget, struct err *e)
{
    bool whole = false;
    enum err_code code = compaction_step(db->merge, budget, &whole, &f->progress.unreadable, e);
    if (code == ERR_OK && whole) {
        code = compaction_finish(db->merge, &f->merged, e);
        f->merge_ended = code == ERR_OK;
    }
    if (f->merge_ended && f->merged != NULL) {
        uint64_t size = part_info(f->merged)->size;
        (void)atomic_fetch_add_explicit(&db->written, size, memory_order_relaxed);
        f->progress.bytes_written += size;
    }
    return code;
}

static enum err_code begin_part(struct tsdb *db, struct freeze *f, struct err *e)
{
    const struct part_set *parts = parts_before(f);
    const size_t count = parts->counts[f->vgroup];
    /* The parts of a VGroup cover consecutive log index ranges, so the new part starts after the
     * newest existing part. */
    const struct part_info info = {
        .vgroup = f->vgroup,
        .index_from = count == 0 ? 1 : part_info(parts->items[f->vgroup][0])->index_until + 1,
        .index_until = f->index,
        .index_deletes = f->index,
    };
    const struct part_content content = {
        .index = f->index,
        .catalog = f->version->catalog,
        .tombstones = f->version->tombstones,
        .memory = new_rows(f, f->vgroup),
        .parts = parts->items[f->vgroup],
        .part_count = count,
        .spared = f->spared,
    };
    return part_build_open(db->io, db->dir, &info, &content, &f->build, e);
}

/* Finishes a fully written part, which gives the file its final name. */
static enum err_code end_part(struct tsdb *db, struct freeze *f, struct err *e)
{
    struct part *made = NULL;
    f->rows_made += part_build_rows(f->build);
    enum err_code code = part_build_finish(f->build, &made, e);
    if (code != ERR_OK) {
        return code;
    }
    if (made != NULL) {
        uint64_t size = part_info(made)->size;
        (void)atomic_fetch_add_explicit(&db->written, size, memory_order_relaxed);
        (void)atomic_fetch_add_explicit(&db->written_first, size, memory_order_relaxed);
        f->progress.bytes_written += size;
    }
    part_build_close(f->build);
    f->build = NULL;
    f->made[f->vgroup++] = made;
    return ERR_OK;
}

/* Continues writing the frozen rows of the current VGroup. */
static enum err_code write_part(struct tsdb *db, struct freeze *f, uint64_t *budget, struct err *e)
{
    bool whole = false;
    enum err_code code = f->build == NULL ? begin_part(db, f, e) : ERR_OK;
    if (code == ERR_OK) {
        code = part_build_step(f->build, budget, &whole, e);
        f->progress.unreadable = part_build_unreadable(f->build);
    }
    return code == ERR_OK && whole ? end_part(db, f, e) : code;
}

/* Writes about 'size_max' more bytes, first of the merge and then of the new parts. */
static enum err_code write_parts(struct tsdb *db, struct freeze *f, uint64_t size_max,
                                 struct err *e)
{
    uint64_t budget = size_max;
    enum err_code code = ERR_OK;
    if (f->fate == MERGE_JOINS && !f->merge_ended) {
        code = write_merge(db, f, &budget, e);
    }
    bool merging = f->fate == MERGE_JOINS && !f->merge_ended;
    while (code == ERR_OK && !merging && f->vgroup < VGROUP_COUNT && budget > 0) {
        if (memtable_row_count(new_rows(f, f->vgroup)) > 0) {
            code = write_part(db, f, &budget, e);
        } else {
            f->vgroup++;
        }
    }
    f->progress.rows_done = f->rows_made + (f->build == NULL ? 0 : part_build_rows(f->build));
    if (f->fate == MERGE_JOINS) {
        f->progress.rows_done += compaction_rows_done(db->merge);
    }
    return code;
}

static enum err_code write_series(struct tsdb *db, struct freeze *f, uint64_t size_max,
                                  struct err *e)
{
    for (uint64_t before = f->progress.bytes_written; f->ended.written < f->ended.numbers.count;) {
        enum err_code code =
            retirement_write(&f->ended, db, f->version, &f->progress.bytes_written, e);
        if (code != ERR_OK || f->progress.bytes_written - before >= size_max) {
            return code;
        }
    }
    if (f->series == NULL) {
        const struct series_plan_state state = {f->version, f->index, tsdb_checkpoint_index(db),
                                                f->series_id_next, &f->ended.activated};
        f->series = series_plan_open(&state);
    }
    enum err_code code = ERR_OK;
    for (uint64_t written = 0;
         code == ERR_OK && written < size_max && !series_plan_is_written(f->series);) {
        uint64_t size = 0;
        code = series_plan_write(f->series, db->io, db->dir, &size, e);
        written += size;
        f->progress.bytes_written += size;
    }
    return code;
}

static enum err_code write_lists(struct tsdb *db, struct freeze *f, uint64_t size_max,
                                 struct err *e)
{
    if (f->lists == NULL) {
        f->lists = list_plan_open(f->version, &f->list_changes);
    }
    enum err_code code = ERR_OK;
    for (uint64_t written = 0;
         code == ERR_OK && written < size_max && !list_plan_is_written(f->lists);) {
        uint64_t size = 0;
        code = list_plan_write(f->lists, db->io, db->dir, &size, e);
        written += size;
        f->progress.bytes_written += size;
    }
    return code;
}

/* Returns the merge to run after this checkpoint: the continuing merge, or a new one chosen from
 * the final part lists. */
static const struct compaction_task *choose_next(const struct tsdb *db, struct freeze *f,
                                                 const struct part_list lists[VGROUP_COUNT])
{
    if (f->fate == MERGE_GOES_ON) {
        return compaction_task(db->merge);
    }
    const struct merge_state state = {
        .index = f->index,
        .upgrade_index = f->upgrade_index,
        .parts = lists,
        .catalog = f->version->catalog,
        .settings = f->version->settings,
        .tombstones = f->version->tombstones,
        .vacuum = f->version->vacuum,
        .tier = tier_state_of(f->version),
        .lost = &f->lost,
        .spared = f->spared,
    };
    f->next = compaction_task_choose(&state);
    return &f->next;
}

/* Returns false for a cold part, which is listed only in the list files and not in the manifest. */
static bool has_file(const struct freeze *f, const struct part *p)
{
    return !part_is_cold(p) ||
           tier_state_stage(tier_state_of(f->version), part_info(p)) != TIER_COLD;
}

static void put_manifest(const struct tsdb *db, struct freeze *f, struct manifest_draft *d)
{
    struct buf *b = &d->bytes;
    struct part_list lists[VGROUP_COUNT];
    list_parts_then(db, f, lists);
    const struct tier_state *tier = tier_state_of(f->version);
    size_t count = series_plan_count(f->series) + list_plan_count(f->lists) + f->ended.written;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        count += lists[i].count;
    }
    count -= tier_state_part_count(tier) - tier->thawed_count;
    manifest_begin(b, f->index, f->term, count);
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < lists[i].count; j++) {
            const struct part *p = lists[i].items[j];
            bool is_new = p == f->made[i] || p == f->merged;
            f->progress.parts_written += is_new ? 1 : 0;
            f->progress.parts_kept += is_new ? 0 : 1;
            if (has_file(f, p)) {
                manifest_put_part(b, part_info(p), part_extents(p));
            }
        }
    }
    for (size_t i = series_plan_count(f->series); i-- > 0;) {
        const struct part *file = series_plan_file(f->series, i);
        manifest_put_part(b, part_info(file), part_extents(file));
    }
    for (size_t i = list_plan_count(f->lists); i-- > 0;) {
        const struct part *file = list_plan_file(f->lists, i);
        manifest_put_part(b, part_info(file), part_extents(file));
    }
    for (size_t i = f->ended.written; i-- > 0;) {
        manifest_put_part(b, part_info(f->ended.files[i]), part_extents(f->ended.files[i]));
    }
    f->progress.parts_dropped = (unsigned)part_set_count(parts_before(f)) - f->progress.parts_kept;
    tombstones_encode(f->version->tombstones, b);
    manifest_draft_end_region(d);
    compaction_task_encode(choose_next(db, f, lists), b);
    manifest_draft_end_region(d);
    free_lists(lists);
    manifest_put_catalog(b, f->version->catalog, f->version->settings);
    manifest_draft_end_region(d);
    buf_put_bytes(b, buf_bytes(&f->members));
    buf_put_bytes(b, buf_bytes(&f->sessions));
    manifest_draft_end_region(d);
    manifest_put_series(b, f->version->catalog, f->index, series_plan_id_last(f->series));
    manifest_draft_end_region(d);
    manifest_end(b, f->version->catalog, buf_bytes(&f->sections));
    manifest_draft_end_region(d);
}

static enum err_code plan_pages(const struct tsdb *db, struct freeze *f, struct err *e)
{
    struct manifest_draft d = {0};
    put_manifest(db, f, &d);
    f->manifest_size = d.bytes.size;
    if (f->manifest_size > LIMIT_MANIFEST_SIZE_MAX) {
        buf_deinit(&d.bytes);
        return err_set(e, ERR_FULL, "the manifest has %" PRIu64 " bytes, at most %d are allowed",
                       f->manifest_size, LIMIT_MANIFEST_SIZE_MAX);
    }
    f->pages = page_plan_open(f->version, &d);
    return ERR_OK;
}

static enum err_code write_pages(struct tsdb *db, struct freeze *f, uint64_t size_max,
                                 struct err *e)
{
    enum err_code code = f->pages == NULL ? plan_pages(db, f, e) : ERR_OK;
    for (uint64_t written = 0;
         code == ERR_OK && written < size_max && !page_plan_is_written(f->pages);) {
        uint64_t size = 0;
        code = page_plan_write(f->pages, db->io, db->dir, &size, e);
        written += size;
        f->progress.bytes_written += size;
    }
    return code;
}

static enum err_code write_manifest(struct tsdb *db, struct freeze *f, struct err *e)
{
    const struct bytes file = page_plan_manifest(f->pages);
    char name[TSDB_NAME_SIZE];
    tsdb_manifest_name(f->index, name);
    /* The part names must be durable before the manifest. */
    enum err_code code = io_sync_dir(db->io, db->dir, e);
    if (code == ERR_OK) {
        code = io_replace_file(db->io, db->dir, name, file, e);
    }
    f->progress.bytes_written += code == ERR_OK ? file.size : 0;
    return code;
}

static void sweep_caches(const struct tsdb *db, const struct freeze *f)
{
    struct part_list lists[VGROUP_COUNT];
    list_parts_then(db, f, lists);
    cache_sweep(db->part_cache, db->column_cache, db->last_rows, lists, VGROUP_COUNT);
    free_lists(lists);
}

enum err_code tsdb_checkpoint_step(struct tsdb *db, uint64_t size_max, struct tsdb_checkpoint *out,
                                   bool *done, struct err *e)
{
    struct freeze *f = db->freeze;
    CHECK(f != NULL);
    CHECK(!f->written);
    CHECK(size_max > 0);
    *done = false;
    enum err_code code = write_parts(db, f, size_max, e);
    if (code == ERR_OK && f->vgroup == VGROUP_COUNT) {
        code = write_series(db, f, size_max, e);
    }
    if (code == ERR_OK && f->series != NULL && series_plan_is_written(f->series)) {
        code = write_lists(db, f, size_max, e);
    }
    if (code == ERR_OK && f->lists != NULL && list_plan_is_written(f->lists)) {
        code = write_pages(db, f, size_max, e);
    }
    bool whole = f->pages != NULL && page_plan_is_written(f->pages);
    if (code == ERR_OK && whole) {
        code = write_manifest(db, f, e);
    }
    /* Keep the finished parts, so that a retry needs no space for them again. */
    if (code == ERR_NO_SPACE) {
        part_build_close(f->build);
        f->build = NULL;
        *out = f->progress;
    } else if (code != ERR_OK) {
        bool unreadable = f->progress.unreadable;
        rewind_writing(db, f);
        *out = f->progress;
        out->unreadable = unreadable;
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "writing checkpoint %" PRIu64, f->index);
        return code;
    }
    *out = f->progress;
    *done = whole;
    f->written = whole;
    if (whole) {
        sweep_caches(db, f);
        log_info(db->log, "tsdb", "checkpoint-written",
                 "index=%" PRIu64 " parts-written=%u parts-kept=%u bytes=%" PRIu64, f->index,
                 out->parts_written, out->parts_kept, out->bytes_written);
    }
    return ERR_OK;
}

enum err_code tsdb_checkpoint_write(struct tsdb *db, struct tsdb_checkpoint *out, struct err *e)
{
    bool done = false;
    enum err_code code = tsdb_checkpoint_step(db, UINT64_MAX, out, &done, e);
    CHECK(code != ERR_OK || done);
    return code;
}

/* Builds the part set that takes effect when the checkpoint finishes. */
static struct part_set *parts_after(const struct tsdb *db, const struct freeze *f)
{
    struct part_set *s = part_set_new();
    struct part_list lists[VGROUP_COUNT];
    list_parts_then(db, f, lists);
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        if (f->made[i] != NULL) {
            part_use_cache(f->made[i], db->part_cache);
        }
        part_set_fill(s, i, lists[i].items, lists[i].count);
    }
    if (f->fate == MERGE_JOINS && f->merged != NULL) {
        part_use_cache(f->merged, db->part_cache);
    }
    free_lists(lists);
    size_t series_count = series_plan_count(f->series);
    size_t list_count = list_plan_count(f->lists);
    struct part **files =
        mem_array(series_count + list_count + f->ended.written + 1, sizeof(struct part *));
    for (size_t i = 0; i < series_count; i++) {
        files[i] = series_plan_file(f->series, series_count - 1 - i);
    }
    part_set_fill(s, PART_GROUP_SERIES, files, series_count);
    for (size_t i = 0; i < list_count; i++) {
        files[i] = list_plan_file(f->lists, list_count - 1 - i);
    }
    part_set_fill(s, PART_GROUP_LIST, files, list_count);
    for (size_t i = 0; i < f->ended.written; i++) {
        files[i] = f->ended.files[f->ended.written - 1 - i];
    }
    part_set_fill(s, PART_GROUP_ENDED, files, f->ended.written);
    mem_free(files);
    part_set_fill(s, PART_GROUP_PAGE, page_plan_files(f->pages), page_plan_count(f->pages));
    s->index = f->index;
    compaction_task_mark(f->fate == MERGE_GOES_ON ? compaction_task(db->merge) : &f->next, s);
    tier_load_files(db, tier_state_of(f->version), parts_before(f), s);
    return s;
}

enum err_code tsdb_checkpoint_finish(struct tsdb *db, struct err *e)
{
    struct freeze *f = db->freeze;
    if (f == NULL || !f->written) {
        return err_set(e, ERR_STATE, "there is no written checkpoint to finish");
    }
    struct version v = versions_copy(&db->versions);
    part_set_unref(v.parts);
    v.parts = parts_after(db, f);
    memory_unref(v.frozen);
    v.frozen = NULL;
    if (f->fate != MERGE_GOES_ON) {
        db_begin_merge(db, &f->next, v.parts, f->version->catalog, f->version->tombstones);
    }
    atomic_store_explicit(&db->checkpoint_index, f->index, memory_order_release);
    atomic_store(&db->series_files_size, part_set_size(v.parts, PART_GROUP_SERIES));
    uint64_t since = tsdb_manifest_size(db) - f->manifest_size_then;
    atomic_store_explicit(&db->manifest_size, f->manifest_size + since, memory_order_relaxed);
    checkpoint_drop(db);
    versions_put(&db->versions, v);
    atomic_store_explicit(&db->held_size, versions_held_part_size(&db->versions),
                          memory_order_relaxed);
    db_update_memory_size(db);
    return ERR_OK;
}
