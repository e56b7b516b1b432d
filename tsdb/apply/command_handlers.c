/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that validate and apply each kind of log command, and the table that dispatches to
 * them. */
#include "tsdb/apply/command_handlers.h"

#include <stdio.h>

#include "base/check.h"
#include "base/index_map.h"
#include "base/prefetch.h"
#include "proto/clock_change.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"
#include "tsdb/access/access_change.h"
#include "tsdb/apply/definitions.h"
#include "tsdb/apply/future_rows.h"
#include "tsdb/apply/observers.h"
#include "tsdb/apply/range_delete.h"
#include "tsdb/apply/row_insert.h"
#include "tsdb/apply/tag_change.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/history.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/effect/effect.h"
#include "tsdb/rollup/late_marks.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/clock_state.h"
#include "tsdb/state/db.h"
#include "tsdb/state/last_backup.h"
#include "tsdb/state/leases.h"
#include "tsdb/state/sections.h"
#include "tsdb/transaction/cold_overlap.h"
#include "tsdb/transaction/transaction_apply.h"
#include "tsdb/tsdb_parsed.h"
#include "tsdb/vacuum/vacuum.h"

static struct effect_context context_of(const struct command_run *r)
{
    return (struct effect_context){r->db, r->result->index, r->result->index, &r->result->losses};
}

/* --- rows --- */

/* Resolves the batch's series from 'at' on, for as long as they follow the table's own order.
 * Returns the index of the first unresolved one. */
static size_t find_run(struct write_batch *w, size_t at)
{
    const struct series_set *set = w->table->series;
    const struct series *first = series_set_find(set, w->series[at].hash, w->series[at].key);
    size_t end = active_series_count(set);
    size_t position = first != NULL ? active_series_position(set, first->id) : end;
    for (; at < w->series_count && position < end; at++, position++) {
        struct write_series *s = &w->series[at];
        struct series *series = active_series_at(set, position);
        if (!s->used || !bytes_equal(series->key, s->key)) {
            break;
        }
        if (position + SERIES_PREFETCH_DISTANCE < end) {
            series_prefetch(active_series_at(set, position + SERIES_PREFETCH_DISTANCE),
                            s->key.size);
        }
        /* Another core has parsed the batch, so its keys are not in this core's cache either. */
        if (at + SERIES_PREFETCH_DISTANCE < w->series_count) {
            prefetch_bytes(s[SERIES_PREFETCH_DISTANCE].key);
        }
        s->series = series;
    }
    return at;
}

/* Resolves the batch's leading series without hash lookups, and returns their number. This works
 * because a collector usually repeats its series in the order in which it created them. */
static size_t find_runs(struct write_batch *w)
{
    /* A run must average this many series to pay for finding its start. */
    enum { RUN_SERIES_MIN = 256 };
    size_t at = 0;
    for (size_t due = 0; due <= at + RUN_SERIES_MIN && at + RUN_SERIES_MIN < w->series_count;
         due += RUN_SERIES_MIN) {
        at = find_run(w, at);
    }
    return at;
}

static bool has_same_key(const void *a, const void *b)
{
    return bytes_equal(((const struct write_series *)a)->key,
                       ((const struct write_series *)b)->key);
}

/* 'count' is an upper bound on the new series, because a batch may list a series twice. */
static enum err_code check_quota(const struct tsdb *db, const struct write_batch *w, uint64_t count,
                                 uint64_t index, struct err *e)
{
    const struct catalog *c = db->versions.current->catalog;
    struct bytes database = bytes_str(w->table->database);
    if (db_check_series_quota(db, c, database, count, index, NULL) == ERR_OK) {
        return ERR_OK;
    }
    struct index_map distinct = {0};
    for (struct write_series *s = w->series; s < w->series + w->series_count; s++) {
        if (s->used && s->series == NULL &&
            index_map_find(&distinct, s->hash, has_same_key, s) == NULL) {
            index_map_put(&distinct, s->hash, s);
        }
    }
    count = distinct.count;
    index_map_deinit(&distinct);
    return db_check_series_quota(db, c, database, count, index, e);
}

/* Looks up the batch's series, and checks that the new ones fit within the limits on series. */
static enum err_code find_series(struct tsdb *db, struct write_batch *w, uint64_t index,
                                 struct err *e)
{
    uint64_t count = 0;
    uint64_t size = 0;
    for (size_t i = find_runs(w); i < w->series_count; i++) {
        struct write_series *s = &w->series[i];
        if (i + ((size_t)2 * SERIES_PREFETCH_DISTANCE) < w->series_count) {
            const struct write_series *ahead = s + SERIES_PREFETCH_DISTANCE;
            series_set_prefetch(w->table->series, ahead[SERIES_PREFETCH_DISTANCE].hash);
            series_set_prefetch_series(w->table->series, ahead->hash, ahead->key.size);
        }
        s->series = s->used ? series_set_find(w->table->series, s->hash, s->key) : NULL;
        if (s->used && s->series == NULL) {
            count++;
            size += s->key.size + s->tags.size;
        }
    }
    enum err_code code = count == 0 ? ERR_OK : row_insert_check_room(db, count, size, e);
    return count == 0 || code != ERR_OK ? code : check_quota(db, w, count, index, e);
}

/* Checks that the table accepts this command from outside SQL. Any client may delete from a
 * time-series table, because no constraint depends on its rows. A missing table is left for the
 * command itself to report. */
static enum err_code admit(const struct catalog *catalog, const struct command *command,
                           struct err *e)
{
    struct command_object o = command_object(command);
    struct table *t = NULL;
    if (o.bad || catalog_find(catalog, o.database, o.table, &t, NULL) != ERR_OK) {
        return ERR_OK;
    }
    return command->kind == COMMAND_DELETE && !table_has_row_ids(t) ? table_need_open(t, e)
                                                                    : table_need_plain(t, e);
}

/* 'code' is the result of parsing the write. The error that the table must be written through SQL
 * takes precedence over an error about its columns. */
static enum err_code admit_write(const struct catalog *catalog, const struct command *command,
                                 enum err_code code, struct err *e)
{
    return admit(catalog, command, e) != ERR_OK ? e->code : code;
}

static enum err_code apply_write(struct command_run *r, struct err *e)
{
    struct tsdb *db = r->db;
    const struct catalog *catalog = db->versions.current->catalog;
    struct write_batch *w = parsed_write_batch(r->parsed, catalog, r->command->body);
    enum err_code code = ERR_OK;
    db->batch.after_gaps = r->result->index <= db->gaps_until;
    if (w == NULL) {
        w = &db->batch;
        code = write_batch_read(w, catalog, r->command->body, e);
    }
    code =
        code == ERR_OK ? table_need_plain(w->table, e) : admit_write(catalog, r->command, code, e);
    if (code == ERR_OK && !db->batch.after_gaps) {
        code = future_rows_check(db, w, e);
    }
    if (code == ERR_OK) {
        code = find_series(db, w, r->result->index, e);
    }
    if (code == ERR_OK && db_refuses_cold_writes(db)) {
        code = cold_overlap_check(db->versions.current, w, NULL, e);
        r->result->cold = code != ERR_OK;
    }
    if (code != ERR_OK) {
        return code;
    }
    const struct effect_context c = context_of(r);
    struct effect x = effect_of_insert(w);
    row_insert_make_series(db, w, c.index);
    rollup_admit_insert(db->versions.current, &x);
    row_insert_store_from(db, w, c.index, 0, w->row_count, x.cutoff);
    observers_announce(&c, &x);
    r->result->rows = w->row_count;
    return ERR_OK;
}

static enum err_code apply_delete(struct command_run *r, struct err *e)
{
    const struct effect_context c = context_of(r);
    enum err_code code = admit(r->db->versions.current->catalog, r->command, e);
    return code == ERR_OK ? range_delete_apply(&c, r->command->body, &r->result->rows, e) : code;
}

static enum err_code apply_tags(struct command_run *r, struct err *e)
{
    const struct effect_context c = context_of(r);
    enum err_code code = admit(r->db->versions.current->catalog, r->command, e);
    return code == ERR_OK ? tag_change_apply(&c, r->command->body, &r->result->rows, e) : code;
}

static enum err_code apply_transaction(struct command_run *r, struct err *e)
{
    return transaction_apply(r->db, r->command->body, r->parsed, r->result, e);
}

static enum err_code apply_vacuum(struct command_run *r, struct err *e)
{
    return vacuum_apply(r->db, r->command->body, r->result->index, e);
}

/* --- sessions, settings, catalog --- */

static enum err_code apply_open_session(struct command_run *r, struct err *e)
{
    uint64_t close_session = 0;
    uint64_t nonce = 0;
    const struct wire_target fields[] = {
        wire_to_uint(PB_OPEN_SESSION_CLOSE_SESSION, &close_session),
        wire_to_fixed64(PB_OPEN_SESSION_NONCE, &nonce),
    };
    if (!WIRE_READ(r->command->body, fields)) {
        return err_set(e, ERR_INVALID, "the request to open a session is malformed");
    }
    r->result->session = sessions_open(r->db->sessions, nonce, close_session, r->result->index);
    return ERR_OK;
}

/* Computes the settings that result from a log.v1.SetSetting. */
static enum err_code change_setting(const struct version *v, struct bytes request, uint64_t index,
                                    struct settings **out, struct err *e)
{
    *out = NULL;
    struct setting_change c;
    size_t i = 0;
    enum err_code code = settings_read_change(request, &c, e);
    if (code == ERR_OK) {
        code = settings_find_at(c.name, catalog_cluster_version(v->catalog), &i, e);
    }
    /* This default follows the memory of the nodes as long as the setting counts as unchanged. */
    if (code == ERR_OK && c.reset && i == SETTING_KEY_MEM_SEGMENT_SIZE &&
        catalog_cluster_version(v->catalog) >= CLUSTER_VERSION_5) {
        index = 0;
    }
    return code == ERR_OK
               ? settings_apply(v->settings, &c, catalog_cluster_version(v->catalog), index, out, e)
               : code;
}

/* Adds a warning to the result when tiering is turned on. It does so even if tiering was on
 * already, because the first response may have been lost. */
static void note_setting(const struct command_run *r, const struct settings *changed)
{
    struct setting_change c;
    if (settings_read_change(r->command->body, &c, NULL) == ERR_OK &&
        c.key == SETTING_KEY_TIER_COLD_AFTER && settings_value(changed, c.key) != 0) {
        (void)snprintf(r->result->text, sizeof r->result->text,
                       "the bucket becomes the only live copy of old rows, and a copy of a data "
                       "directory is no longer a backup: use 'tidemark backup', and keep the "
                       "backups in another place");
    }
}

static enum err_code apply_set_setting(struct command_run *r, struct err *e)
{
    struct settings *changed = NULL;
    enum err_code code =
        change_setting(r->db->versions.current, r->command->body, r->result->index, &changed, e);
    if (code == ERR_OK) {
        code = change_log_check_settings(r->db, changed, e);
    }
    if (code != ERR_OK) {
        settings_unref(changed);
        return code;
    }
    note_setting(r, changed);
    struct version v = versions_copy(&r->db->versions);
    settings_unref(v.settings);
    v.settings = changed;
    versions_put(&r->db->versions, v);
    return ERR_OK;
}

static enum err_code apply_catalog(struct command_run *r, struct err *e)
{
    return definitions_apply(r->db, r->command, r->result->index, e);
}

static enum err_code apply_table_control(struct command_run *r, struct err *e)
{
    return definitions_control(r->db, r->command->body, r->result, e);
}

static enum err_code apply_access(struct command_run *r, struct err *e)
{
    const struct version *now = r->db->versions.current;
    struct access *changed = NULL;
    enum err_code code =
        access_change_apply(now->access, now->catalog, r->command->body, &changed, e);
    if (code == ERR_OK) {
        db_put_access(r->db, changed);
        sections_update(r->db);
    }
    return code;
}

/* Expired rows are hidden from new readers at once. Later checkpoints reclaim their disk space. */
static enum err_code apply_expire(struct command_run *r, struct err *e)
{
    uint64_t now_ms = 0;
    if (!wire_read_one(r->command->body, wire_to_uint(PB_EXPIRE_TIME_MS, &now_ms))) {
        return err_set(e, ERR_INVALID, "the time that rows expire at is malformed");
    }
    struct version v = versions_copy(&r->db->versions);
    rollup_expire(r->db, &v, now_ms, r->result->index);
    versions_put(&r->db->versions, v);
    return ERR_OK;
}

static enum err_code apply_nodes(struct command_run *r, struct err *e)
{
    struct nodes *n = &r->db->nodes;
    enum err_code code = ERR_OK;
    if (r->command->kind == COMMAND_NODE_START) {
        code = nodes_start(n, r->command->body, e);
    } else if (r->command->kind == COMMAND_NODE_REMOVED) {
        code = nodes_remove(n, r->command->body, e);
    } else {
        CHECK(r->command->kind == COMMAND_CLUSTER_FORMED);
        code = nodes_form(n, r->command->body, e);
    }
    db_update_nodes_hash(r->db);
    return code;
}

static void upgrade_history(struct tsdb *db, uint64_t index)
{
    struct catalog *upgraded = history_upgrade(db->versions.current->catalog);
    if (upgraded != NULL) {
        /* After a refusal, a level gets its measures with the next change of its table. */
        (void)!definitions_install(db, upgraded, index, NULL);
    }
}

static enum err_code apply_cluster_version(struct command_run *r, struct err *e)
{
    struct tsdb *db = r->db;
    uint32_t version = 0;
    enum err_code code = cluster_version_read(r->command->body, &version, e);
    if (code != ERR_OK || version <= tsdb_cluster_version(db)) {
        return code;
    }
    archive_state_raise_version(db, version);
    struct version v = versions_copy(&db->versions);
    catalog_unref(v.catalog);
    v.catalog = catalog_with_cluster_version(db->versions.current->catalog, version);
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_7 && version >= CLUSTER_VERSION_7) {
        settings_unref(v.settings);
        v.settings = settings_upgrade_to_7(db->versions.current->settings,
                                           archive_state_restore_index(db), r->result->index);
    }
    versions_put(&db->versions, v);
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_4) {
        db->part_format_index = r->result->index;
    }
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_6 && version >= CLUSTER_VERSION_6) {
        upgrade_history(db, r->result->index);
        late_marks_upgrade(db, r->result->index);
    }
    atomic_store(&db->cluster_version_index, r->result->index);
    atomic_store(&db->cluster_version, version);
    sections_update(db);
    return ERR_OK;
}

static enum err_code apply_slot(struct command_run *r, struct err *e)
{
    return change_log_change_slot(r->db, r->command->body, r->result->index, &r->result->rows, e);
}

static enum err_code apply_lease(struct command_run *r, struct err *e)
{
    return leases_apply(r->db, r->command->body, r->result->index, e);
}

static enum err_code apply_archive(struct command_run *r, struct err *e)
{
    return archive_state_apply(r->db, r->command->body, e);
}

static enum err_code apply_record_backup(struct command_run *r, struct err *e)
{
    return last_backup_apply(r->db, r->command->body, e);
}

/* Only validates the command, because clock_state_note_entry() has already applied it. */
static enum err_code apply_hold_clock(struct command_run *r, struct err *e)
{
    uint64_t ahead_ms = 0;
    return clock_change_read_hold(r->command->body, &ahead_ms)
               ? ERR_OK
               : err_set(e, ERR_INVALID, "the hold of the clock is malformed");
}

static enum err_code apply_accept_clock(struct command_run *r, struct err *e)
{
    return clock_state_accept(r->db, r->command->body, r->result->index, e);
}

/* --- materialized views --- */

static enum err_code apply_rollup(struct command_run *r, struct err *e)
{
    uint64_t count = 0;
    uint64_t size = 0;
    enum err_code code =
        rollup_check_change(r->db->versions.current->catalog, r->command->body, &count, &size, e);
    if (code == ERR_OK && count > 0) {
        code = row_insert_check_room(r->db, count, size, e);
    }
    if (code == ERR_OK && count > 0) {
        code =
            db_check_series_quota(r->db, r->db->versions.current->catalog,
                                  command_object(r->command).database, count, r->result->index, e);
    }
    if (code == ERR_OK) {
        code = rollup_check_freeze(r->db->versions.current->rollups, r->command->body, e);
    }
    if (code == ERR_OK) {
        const struct effect_context c = context_of(r);
        (void)rollup_apply_change(&c, r->command->body);
    }
    return code;
}

static enum err_code apply_rollup_advance(struct command_run *r, struct err *e)
{
    return rollup_apply_advance(r->db, r->command->body, r->result->index, e);
}

static enum err_code apply_rollup_refresh(struct command_run *r, struct err *e)
{
    const struct effect_context c = context_of(r);
    return rollup_apply_refresh(&c, r->command->body, e);
}

/* --- before proposing --- */

static uint64_t vgroups_of(const struct write_batch *w)
{
    uint64_t vgroups = 0;
    for (size_t i = 0; i < w->series_count; i++) {
        vgroups |= w->series[i].used ? UINT64_C(1) << series_vgroup(w->series[i].hash) : 0;
    }
    return vgroups;
}

static enum err_code validate_write(const struct command_check *k, struct err *e)
{
    struct bytes body = k->command->body;
    struct parsed_write **parsed = &k->precheck->write;
    if (parsed_write_batch(*parsed, k->version->catalog, body) == NULL) {
        parsed_write_close(*parsed);
        enum err_code code = parsed_write_open(k->version->catalog, body, parsed, e);
        if (code != ERR_OK) {
            return admit_write(k->version->catalog, k->command, code, e);
        }
    }
    CHECK(*parsed != NULL);
    const struct write_batch *w = &(*parsed)->batch;
    *k->load = (struct tsdb_load){vgroups_of(w), write_batch_memory(w) + body.size};
    return table_need_plain(w->table, e);
}

static enum err_code validate_delete(const struct command_check *k, struct err *e)
{
    const struct version *v = k->version;
    enum err_code code = admit(v->catalog, k->command, e);
    return code == ERR_OK ? range_delete_check(v, k->command->body, e) : code;
}

static enum err_code validate_tags(const struct command_check *k, struct err *e)
{
    enum err_code code = admit(k->version->catalog, k->command, e);
    return code == ERR_OK ? tag_change_check(k->version->catalog, k->command->body, e) : code;
}

static enum err_code validate_transaction(const struct command_check *k, struct err *e)
{
    *k->load = k->precheck->load;
    return k->precheck->is_transaction_valid
               ? ERR_OK
               : transaction_validate(k->version, k->command->body, &k->precheck->write, k->load,
                                      e);
}

static enum err_code validate_setting(const struct command_check *k, struct err *e)
{
    struct settings *changed = NULL;
    enum err_code code = change_setting(k->version, k->command->body, 1, &changed, e);
    settings_unref(changed);
    return code;
}

static enum err_code validate_catalog(const struct command_check *k, struct err *e)
{
    return definitions_check(k->version, k->command, e);
}

static enum err_code validate_access(const struct command_check *k, struct err *e)
{
    struct access *changed = NULL;
    enum err_code code =
        access_change_apply(k->version->access, k->version->catalog, k->command->body, &changed, e);
    access_unref(changed);
    return code;
}

static enum err_code validate_archive(const struct command_check *k, struct err *e)
{
    return archive_state_check(k->version->settings, k->command->body, e);
}

static enum err_code validate_record_backup(const struct command_check *k, struct err *e)
{
    return last_backup_check(k->command->body, e);
}

static enum err_code validate_rollup(const struct command_check *k, struct err *e)
{
    uint64_t count = 0;
    uint64_t size = 0;
    return rollup_check_change(k->version->catalog, k->command->body, &count, &size, e);
}

/* Refuses PART and PACKED commands, which only the proposer may create. Batched with other
 * commands, they would stop every node. */
static enum err_code refuse_proposal(const struct command_check *k, struct err *e)
{
    (void)k;
    return err_set(e, ERR_INVALID, "parts and packed commands can't be proposed");
}

/* --- dispatch by command kind --- */

struct handlers {
    enum err_code (*validate)(const struct command_check *k, struct err *e);
    enum err_code (*apply)(struct command_run *r, struct err *e);
};

#define HANDLERS(kind, number, name, version, traits, object, rights, validate, apply)             \
    [kind] = {validate, apply},
static const struct handlers handlers[COMMAND_KIND_COUNT] = {COMMAND_LIST(HANDLERS)};

enum err_code command_handlers_validate(const struct command_check *k, struct err *e)
{
    const struct handlers *h = &handlers[k->command->kind];
    return h->validate != NULL ? h->validate(k, e) : ERR_OK;
}

enum err_code command_handlers_apply(struct command_run *r, struct err *e)
{
    /* The cluster version can be too low only in a replay that has skipped the corrupt entry which
     * raised it. */
    uint32_t needed = command_cluster_version(r->command->kind);
    if (needed > tsdb_cluster_version(r->db)) {
        return cluster_version_refuse(e, ERR_STATE, needed, "this command");
    }
    if (command_has(r->command->kind, COMMAND_MAY_EMPTY_SERIES)) {
        atomic_store_explicit(&r->db->emptied_index, r->result->index, memory_order_relaxed);
    }
    if (db_check_table_series(r->db, r->command, e) != ERR_OK) {
        return e->code;
    }
    CHECK(handlers[r->command->kind].apply != NULL);
    return handlers[r->command->kind].apply(r, e);
}
