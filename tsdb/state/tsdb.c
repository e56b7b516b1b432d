/* SPDX-License-Identifier: Apache-2.0 */
/* Opens the replicated state from a checkpoint, closes it, and implements its accessors. */
#include "tsdb/tsdb.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "proto/cluster_version.h"
#include "tsdb/access/access.h"
#include "tsdb/apply/definitions.h"
#include "tsdb/apply/gap_recall.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/checkpoint/checkpoint.h"
#include "tsdb/checkpoint/compaction.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/series/ended_section.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/db.h"
#include "tsdb/state/excerpt.h"
#include "tsdb/state/last_backup.h"
#include "tsdb/state/sections.h"
#include "tsdb/store/key_cache.h"
#include "tsdb/store/last_rows.h"
#include "tsdb/tier/tier_files.h"
#include "tsdb/tier/tier_load.h"
#include "tsdb/tsdb_install.h"

void tsdb_manifest_name(uint64_t index, char dst[TSDB_NAME_SIZE])
{
    (void)snprintf(dst, TSDB_NAME_SIZE, "checkpoint-%016" PRIx64, index);
}

static bool is_hex(const char *text, size_t digits)
{
    for (size_t i = 0; i < digits; i++) {
        bool digit = (text[i] >= '0' && text[i] <= '9') || (text[i] >= 'a' && text[i] <= 'f');
        if (!digit) {
            return false;
        }
    }
    return text[digits] == '\0';
}

bool tsdb_name_is_valid(const char *name)
{
    if (strncmp(name, "part-", 5) == 0) {
        return is_hex(name + 5, 32);
    }
    return strncmp(name, "checkpoint-", 11) == 0 && is_hex(name + 11, 16);
}

/* --- opening --- */

/* The parts in the manifest that have no local file. The tier state determines for which of them
 * that is corruption. */
struct missing_parts {
    struct missing_part {
        const struct part_info *info;
        struct err why;
    } *items;
    size_t count, capacity;
};

static void log_damage(const struct tsdb *db, const struct err *why)
{
    log_error(db->log, "tsdb", "part-damaged", "reason=\"%s\"", why->text);
}

/* Opens a part. A corrupt or missing part gets a placeholder and is later repaired from another
 * node (safety-rules.md E4). The rest of the state is usable meanwhile. */
static enum err_code open_part(struct tsdb *db, const struct part_info *info, struct part **out,
                               struct missing_parts *missing, struct err *e)
{
    struct err why;
    enum err_code code = part_open_lazily(db->io, db->dir, info, out, &why);
    if (code == ERR_NOT_FOUND) {
        missing->items = mem_grow(missing->items, &missing->capacity, missing->count + 1,
                                  sizeof *missing->items);
        missing->items[missing->count++] = (struct missing_part){info, why};
    } else if (code == ERR_CORRUPT || code == ERR_IO) {
        log_damage(db, &why);
    } else {
        return code == ERR_OK ? ERR_OK : err_set(e, code, "%s", why.text);
    }
    *out = part_lost(info);
    return ERR_OK;
}

static enum err_code open_parts(struct tsdb *db, struct manifest *m, bool is_excerpt,
                                struct part_set *set, struct missing_parts *missing, struct err *e)
{
    struct part **parts = mem_array(m->part_count + 1, sizeof(struct part *));
    enum err_code code = ERR_OK;
    for (size_t i = m->part_count; i-- > 0 && code == ERR_OK;) {
        if (is_excerpt && !excerpt_needs_part(m, i)) {
            parts[i] = part_lost(&m->parts[i]);
        } else {
            code = open_part(db, &m->parts[i], &parts[i], missing, e);
        }
        if (code == ERR_OK) {
            part_set_extents(parts[i], &m->extents[i]);
            part_use_cache(parts[i], db->part_cache);
        }
    }
    size_t end = 0;
    for (unsigned group = 0; group < PART_GROUP_COUNT && code == ERR_OK; group++) {
        size_t first = end;
        while (end < m->part_count && m->parts[end].vgroup == group) {
            end++;
        }
        part_set_fill(set, group, parts + first, end - first);
    }
    for (size_t i = 0; i < m->part_count; i++) {
        part_close(parts[i]);
    }
    mem_free(parts);
    return code;
}

static bool awaits_quiet_merge(const struct version *v)
{
    struct part_list lists[VGROUP_COUNT];
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        lists[i] = (struct part_list){v->parts->items[i], v->parts->counts[i]};
    }
    const struct lost_parts none = {0};
    return compaction_task_awaits_quiet(&(struct merge_state){.index = v->parts->index,
                                                              .parts = lists,
                                                              .catalog = v->catalog,
                                                              .settings = v->settings,
                                                              .tier = tier_state_of(v),
                                                              .lost = &none});
}

/* Moves the contents of a loaded manifest into 'db'. */
static void adopt(struct tsdb *db, struct manifest *m, struct part_set *parts,
                  struct tier_state *tier)
{
    parts->index = m->index;
    compaction_task_mark(&m->merge, parts);
    struct memory *memory = memory_new(db->generation_next++, db_dedup_rule(m->settings));
    sessions_close(db->sessions);
    db->sessions = m->sessions;
    db->nodes = m->nodes;
    db->configuration = m->configuration;
    db->configuration_index = m->configuration_index;
    db->series_id_next = m->series_id_next;
    atomic_store(&db->cluster_version, catalog_cluster_version(m->catalog));
    atomic_store(&db->applied_index, m->index);
    atomic_store(&db->applied_term, m->term);
    atomic_store(&db->checkpoint_index, m->index);
    atomic_store(&db->manifest_size, m->size);
    atomic_store(&db->frozen_index, m->index);
    atomic_store(&db->emptied_index, m->index);
    atomic_store(&db->series_files_size, part_set_size(parts, PART_GROUP_SERIES));
    versions_put(&db->versions, (struct version){.catalog = m->catalog,
                                                 .settings = m->settings,
                                                 .access = access_new(),
                                                 .parts = parts,
                                                 .tombstones = m->tombstones,
                                                 .tier = tier,
                                                 .active = memory});
    m->merge.awaits_quiet = m->merge.index == 0 && awaits_quiet_merge(db->versions.current);
    db_begin_merge(db, &m->merge, parts, m->catalog, m->tombstones);
    m->sessions = NULL;
    m->nodes = (struct nodes){0};
    m->configuration = (struct buf){0};
    m->catalog = NULL;
    m->settings = NULL;
    m->tombstones = NULL;
    db_count_series(db);
    db_update_nodes_hash(db);
}

/* 'excerpt' may be NULL. */
static enum err_code open_checkpoint(struct tsdb *db, uint64_t index,
                                     const struct tsdb_excerpt *excerpt, struct err *e)
{
    struct manifest m;
    enum err_code code = manifest_read(db->io, db->dir, index, false, &m, e);
    if (code == ERR_NOT_FOUND) {
        char name[TSDB_NAME_SIZE];
        tsdb_manifest_name(index, name);
        code = err_set(e, ERR_CORRUPT, "manifest %s is missing", name);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct part_set *parts = part_set_new();
    struct missing_parts missing = {0};
    code = excerpt != NULL ? excerpt_narrow(excerpt, &m, e) : ERR_OK;
    if (code == ERR_OK) {
        code = open_parts(db, &m, excerpt != NULL, parts, &missing, e);
    }
    if (code == ERR_OK) {
        code =
            manifest_load(&m, parts->items[PART_GROUP_SERIES], parts->counts[PART_GROUP_SERIES], e);
    }
    struct tier_state *tier = NULL;
    if (code == ERR_OK) {
        code = tier_load(db, &m, &parts, &tier, e);
    }
    for (size_t i = 0; i < missing.count; i++) {
        if (!tier_load_await(db, parts, missing.items[i].info, &missing.items[i].why)) {
            log_damage(db, &missing.items[i].why);
        }
    }
    mem_free(missing.items);
    if (code == ERR_OK && tier != NULL && excerpt != NULL && excerpt->has_cold_files) {
        code = excerpt_open_cold_files(excerpt, db, m.catalog, &parts, e);
        tier_state_unref(tier);
        tier = NULL;
    }
    if (code == ERR_OK) {
        adopt(db, &m, parts, tier);
        code = ended_section_load(db, sections_find(buf_bytes(&m.sections), SECTION_ENDED), excerpt,
                                  e);
        code = code == ERR_OK ? sections_load(db, buf_bytes(&m.sections), e) : code;
    } else {
        part_set_unref(parts);
    }
    if (code == ERR_OK && db_is_weakened(db, TSDB_WEAKEN_STORED_CLOSURES)) {
        definitions_end_lease(db, 0, tsdb_applied_index(db));
    }
    manifest_deinit(&m);
    return code;
}

static void open_empty(struct tsdb *db)
{
    db->series_id_next = 1;
    atomic_store(&db->cluster_version, CLUSTER_VERSION_1);
    versions_put(&db->versions,
                 (struct version){.catalog = catalog_new(),
                                  .settings = settings_new(),
                                  .access = access_new(),
                                  .parts = part_set_new(),
                                  .active = memory_new(db->generation_next++, DEDUP_OVERRIDE)});
    db_update_nodes_hash(db);
}

/* Creates a directory and syncs its parent. The sync also runs if the directory exists, because its
 * creator may have stopped before syncing. */
enum err_code db_make_dir(struct io *io, const char *dir, struct err *e)
{
    struct err why;
    enum err_code code = io_mkdir(io, dir, &why);
    if (code == ERR_OK || code == ERR_EXISTS) {
        code = io_sync_parent(io, dir, &why);
    }
    return code == ERR_OK ? ERR_OK : err_set(e, code, "making %s: %s", dir, why.text);
}

static struct tsdb *new_state(const struct tsdb_options *options, size_t part_cache_size)
{
    struct tsdb *db = mem_zalloc(sizeof *db);
    db->io = options->io;
    db->log = options->log;
    db->weaken = options->weaken;
    db->tier_weaken = options->tier_weaken;
    db->ignores_keys = options->ignores_keys;
    CHECK(strlen(options->dir) < IO_PATH_MAX);
    memcpy(db->dir, options->dir, strlen(options->dir) + 1);
    db->sessions = sessions_new();
    db->generation_next = 1;
    versions_init(&db->versions);
    db->last_rows = last_rows_new();
    db->cold = options->cold;
    db->part_cache = part_cache_new(part_cache_size);
    size_t keys_size =
        options->key_cache_size > 0 ? (size_t)options->key_cache_size : KEY_CACHE_SIZE_DEFAULT;
    db->key_cache = key_cache_new(keys_size);
    db->column_cache = part_cache_new(keys_size / 2);
    db->tier_files = tier_files_open();
    db->archive = archive_state_open();
    db->last_backup = last_backup_open();
    db->changes = change_log_open();
    return db;
}

enum err_code tsdb_open(const struct tsdb_options *options, struct tsdb **out, struct err *e)
{
    *out = NULL;
    size_t dir_size = strlen(options->dir);
    if (dir_size == 0 || dir_size >= IO_PATH_MAX) {
        return err_set(e, ERR_RANGE, "the directory's name has %zu bytes", dir_size);
    }
    enum err_code code = db_make_dir(options->io, options->dir, e);
    if (code != ERR_OK) {
        return code;
    }
    struct tsdb *db = new_state(options, memory_pool_grown(LIMIT_PART_CACHE_SIZE_MAX));
    if (options->checkpoint_index == 0) {
        open_empty(db);
    } else {
        code = open_checkpoint(db, options->checkpoint_index, NULL, e);
#ifdef TIDEMARK_VERIFY
        if (options->forget_sessions) {
            sessions_close(db->sessions);
            db->sessions = sessions_new();
        }
#endif
    }
    if (code != ERR_OK) {
        tsdb_close(db);
        return code;
    }
    db_update_memory_size(db);
    *out = db;
    return ERR_OK;
}

enum err_code tsdb_open_excerpt(const struct tsdb_excerpt *x, struct tsdb **out, struct err *e)
{
    const struct tsdb_options options = {
        .io = x->io, .dir = x->dir, .key_cache_size = EXCERPT_CACHE_SIZE, .cold = x->cold};
    *out = new_state(&options, EXCERPT_CACHE_SIZE);
    enum err_code code = open_checkpoint(*out, x->index, x, e);
    if (code != ERR_OK) {
        tsdb_close(*out);
        *out = NULL;
    }
    return code;
}

void tsdb_close(struct tsdb *db)
{
    if (db == NULL) {
        return;
    }
    checkpoint_drop(db);
    compaction_close(db->merge);
    versions_deinit(&db->versions);
    last_rows_close(db->last_rows);
    part_cache_close(db->part_cache);
    part_cache_close(db->column_cache);
    key_cache_close(db->key_cache);
    tier_files_close(db->tier_files);
    gap_recall_end(db);
    archive_state_close(db->archive);
    last_backup_close(db->last_backup);
    change_log_close(db->changes);
    sessions_close(db->sessions);
    nodes_deinit(&db->nodes);
    buf_deinit(&db->configuration);
    buf_deinit(&db->sections);
    write_batch_deinit(&db->batch);
    large_change_drop(&db->large);
    buf_deinit(&db->unpacked);
    mem_free(db);
}

/* --- accessors --- */

uint64_t tsdb_applied_index(const struct tsdb *db)
{
    return atomic_load_explicit(&db->applied_index, memory_order_acquire);
}

uint64_t tsdb_applied_term(const struct tsdb *db)
{
    return atomic_load_explicit(&db->applied_term, memory_order_relaxed);
}

uint64_t tsdb_checkpoint_index(const struct tsdb *db)
{
    return atomic_load_explicit(&db->checkpoint_index, memory_order_acquire);
}

uint32_t tsdb_cluster_version(const struct tsdb *db)
{
    return atomic_load(&db->cluster_version);
}

uint64_t tsdb_commit_time_us(const struct tsdb *db)
{
    return atomic_load_explicit(&db->commit_time_us, memory_order_relaxed);
}

uint64_t tsdb_cluster_version_index(const struct tsdb *db)
{
    return atomic_load(&db->cluster_version_index);
}

bool tsdb_has_open_change(const struct tsdb *db)
{
    return db->large.next != 0;
}

bool tsdb_frozen(const struct tsdb *db)
{
    return atomic_load_explicit(&db->frozen, memory_order_acquire);
}

size_t tsdb_retained_size(const struct tsdb *db)
{
    return atomic_load_explicit(&db->retained_size, memory_order_relaxed);
}

size_t tsdb_memory_size(const struct tsdb *db)
{
    return atomic_load_explicit(&db->memory_size, memory_order_relaxed);
}

size_t tsdb_key_cache_size(const struct tsdb *db)
{
    return key_cache_size(db->key_cache);
}

size_t tsdb_key_cache_limit(const struct tsdb *db)
{
    return key_cache_limit(db->key_cache);
}

uint64_t tsdb_manifest_size(const struct tsdb *db)
{
    return atomic_load_explicit(&db->manifest_size, memory_order_relaxed);
}

struct bytes tsdb_configuration(const struct tsdb *db, uint64_t *index)
{
    *index = db->configuration_index;
    return buf_bytes(&db->configuration);
}

const struct tsdb_node *tsdb_nodes(const struct tsdb *db, size_t *count)
{
    *count = db->nodes.count;
    return db->nodes.items;
}

bool tsdb_cluster_formed(const struct tsdb *db)
{
    return db->nodes.formed;
}

const char *tsdb_setting(const struct tsdb *db, const char *name)
{
    size_t i = 0;
    if (settings_find(bytes_str(name), &i, NULL) != ERR_OK) {
        return NULL;
    }
    return settings_text(db->versions.current->settings, i);
}

int64_t tsdb_setting_value(struct tsdb *db, enum setting_key key)
{
    struct version *v = versions_pin(&db->versions);
    int64_t value = settings_value(v->settings, key);
    version_unpin(v);
    return value;
}

struct settings *tsdb_settings(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    struct settings *s = settings_ref(v->settings);
    version_unpin(v);
    return s;
}

struct catalog *tsdb_catalog(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    struct catalog *c = catalog_ref(v->catalog);
    version_unpin(v);
    return c;
}

struct access *tsdb_access(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    struct access *a = access_ref(v->access);
    version_unpin(v);
    return a;
}

/* --- helpers for the other tsdb modules --- */

void db_put_access(struct tsdb *db, struct access *access)
{
    struct version v = versions_copy(&db->versions);
    access_unref(v.access);
    v.access = access;
    versions_put(&db->versions, v);
}

void db_update_nodes_hash(struct tsdb *db)
{
    struct buf b = {0};
    nodes_encode(&db->nodes, &b);
    db->nodes_hash = hash128(buf_bytes(&b));
    buf_deinit(&b);
}

/* Counts the series of all materialized views. They are never refused by a limit, but they reduce
 * the budget for new series. */
static uint64_t count_twins(const struct version *v)
{
    uint64_t count = 0;
    for (size_t i = 0; v->rollups != NULL && i < catalog_list_count(v->catalog, CATALOG_ROLLUPS);
         i++) {
        const struct table *t = catalog_list_at(v->catalog, CATALOG_ROLLUPS, i);
        count += resident_series_of(t->series, UINT64_MAX).count;
    }
    return count;
}

void db_update_memory_size(struct tsdb *db)
{
    const struct version *v = db->versions.current;
    size_t size = memory_size(v->active) + (v->frozen == NULL ? 0 : memory_size(v->frozen));
    atomic_store_explicit(&db->memory_size, size, memory_order_relaxed);
    struct series_usage series = {db->series_count + count_twins(db->versions.current),
                                  db->series_size};
    atomic_store_explicit(&db->series_memory, series_usage_memory(series), memory_order_relaxed);
    atomic_store_explicit(&db->retained_size, versions_retained(&db->versions),
                          memory_order_relaxed);
    db_update_index_needed(db);
}

void db_update_index_needed(struct tsdb *db)
{
    uint64_t read = versions_oldest_parts(&db->versions);
    atomic_store_explicit(&db->index_needed, read < db->index_kept ? read : db->index_kept,
                          memory_order_release);
}

void db_grow_manifest(struct tsdb *db, uint64_t more)
{
    (void)atomic_fetch_add_explicit(&db->manifest_size, more, memory_order_relaxed);
}

void db_put_counter(struct tsdb *db, uint64_t table_id, struct counter counter)
{
    struct version v = versions_copy(&db->versions);
    counters_set(&v.counters, table_id, counter);
    versions_put(&db->versions, v);
}

uint64_t db_last_checkpoint(const struct tsdb *db)
{
    return db->freeze != NULL ? db->freeze->index : tsdb_checkpoint_index(db);
}

void db_count_series(struct tsdb *db)
{
    struct series_usage usage = series_usage_of(db->versions.current->catalog);
    db->series_count = usage.count;
    db->series_size = usage.size;
}
