/* SPDX-License-Identifier: Apache-2.0 */
/* Carrying out the commands of the log: the deterministic heart of the state.
 * Nothing here reads a clock, draws a number or depends on memory at hand. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/packed.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "tsdb/access/access_change.h"
#include "tsdb/archive_state.h"
#include "tsdb/changes/change_capture.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/checkpoint/checkpoint.h"
#include "tsdb/db.h"
#include "tsdb/row_insert.h"
#include "tsdb/sections.h"
#include "tsdb/tag_change.h"
#include "tsdb/transaction/transaction_apply.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_parsed.h"
#include "tsdb/tsdb_repair.h"
#include "tsdb/vacuum/vacuum.h"

/* One command being applied. */
struct run {
    struct tsdb *db;
    const struct command *command;
    struct tsdb_result *result;
    struct parsed_write *parsed; /* NULL: none */
};

void tsdb_results_deinit(struct tsdb_results *r)
{
    mem_free(r->items);
    *r = (struct tsdb_results){0};
}

static struct tsdb_result *add_result(struct tsdb_results *r, enum command_kind kind,
                                      uint64_t index)
{
    r->items = mem_grow(r->items, &r->capacity, r->count + 1, sizeof *r->items);
    struct tsdb_result *result = &r->items[r->count++];
    result->kind = kind;
    result->code = ERR_OK;
    result->repeated = false;
    result->session_unknown = false;
    result->index = index;
    result->session = 0;
    result->rows = 0;
    result->transaction_id = 0;
    result->losses = (struct write_losses){0};
    result->text[0] = '\0';
    return result;
}

/* --- rows --- */

/* How much the series that the batch would make add to the dictionary. Which of
 * them are new is found here. */
static enum err_code find_series(struct tsdb *db, struct write_batch *w, struct err *e)
{
    uint64_t count = 0;
    uint64_t size = 0;
    for (size_t i = 0; i < w->series_count; i++) {
        struct write_series *s = &w->series[i];
        if (i + SERIES_PREFETCH_DISTANCE < w->series_count) {
            series_set_prefetch(w->table->series, s[SERIES_PREFETCH_DISTANCE].hash);
        }
        s->series = s->used ? series_set_find(w->table->series, s->hash, s->key) : NULL;
        if (s->used && s->series == NULL) {
            count++;
            size += s->key.size + s->tags.size;
        }
    }
    return count == 0 ? ERR_OK : row_insert_check_room(db, count, size, e);
}

static enum err_code apply_write(struct run *r, struct err *e)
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
    if (code == ERR_OK) {
        code = find_series(db, w, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    row_insert_make_series(db, w, r->result->index);
    row_insert_store(db, w, r->result->index, 0, w->row_count);
    write_losses_count(&r->result->losses, w, tsdb_commit_time_us(db));
    change_capture_insert(db, w);
    r->result->rows = w->row_count;
    return ERR_OK;
}

static enum err_code apply_delete(struct run *r, struct err *e)
{
    struct versions *versions = &r->db->versions;
    const struct version *now = versions->current;
    struct deletion deletion = {.index = r->result->index,
                                .after_gaps = r->result->index <= r->db->gaps_until};
    enum err_code code =
        tombstones_add(now->tombstones, now->catalog, r->command->body, &deletion, e);
    if (code != ERR_OK) {
        return code;
    }
    change_capture_delete_request(r->db, r->command->body, deletion.after_gaps);
    r->result->rows = deletion.series;
    struct version v = versions_copy(versions);
    tombstones_unref(v.tombstones);
    v.tombstones = deletion.after;
    if (deletion.series > 0 && tsdb_cluster_version(r->db) >= CLUSTER_VERSION_2) {
        vacuum_note_change(&v, &(struct undo_entry){.transaction_id = deletion.index,
                                                    .index = deletion.index,
                                                    .table_id = deletion.table_id,
                                                    .series_count = deletion.series,
                                                    .first = deletion.from,
                                                    .last = deletion.until});
    }
    versions_put(versions, v);
    return ERR_OK;
}

/* --- sessions, settings, catalog --- */

static enum err_code apply_open_session(struct run *r, struct err *e)
{
    uint64_t close_session = 0;
    uint64_t nonce = 0;
    struct cursor c = cursor_of(r->command->body);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_OPEN_SESSION_CLOSE_SESSION) {
            close_session = wire_uint(&c, &f);
        } else if (f.number == PB_OPEN_SESSION_NONCE) {
            nonce = wire_fixed64(&c, &f);
        }
    }
    if (c.bad) {
        return err_set(e, ERR_INVALID, "the request to open a session is malformed");
    }
    r->result->session = sessions_open(r->db->sessions, nonce, close_session, r->result->index);
    return ERR_OK;
}

/* The settings after a log.v1.SetSetting. */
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
    return code == ERR_OK
               ? settings_change(v->settings, c.name, c.reset ? NULL : &c.value, index, out, e)
               : code;
}

static enum err_code apply_set_setting(struct run *r, struct err *e)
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
    struct version v = versions_copy(&r->db->versions);
    settings_unref(v.settings);
    v.settings = changed;
    versions_put(&r->db->versions, v);
    return ERR_OK;
}

/* The table that lost its floor by a change (alteration.h) and may have rows; NULL: none. */
static const struct table *find_lost_floor(const struct catalog *before,
                                           const struct catalog *after)
{
    for (size_t i = 0; i < catalog_table_count(before); i++) {
        const struct table *t = catalog_table(before, i);
        const struct table *n = t->time_floor == INT64_MIN ? NULL : catalog_version(after, t);
        if (n != NULL && n->time_floor < t->time_floor && series_set_count(t->series) > 0) {
            return t;
        }
    }
    return NULL;
}

static enum err_code apply_catalog(struct run *r, struct err *e)
{
    const struct version *now = r->db->versions.current;
    struct catalog *changed = NULL;
    struct tombstones *expired = NULL; /* NULL: as before */
    enum err_code code = catalog_change(now->catalog, r->command, r->result->index, &changed, e);
    const struct table *t = code == ERR_OK ? find_lost_floor(now->catalog, changed) : NULL;
    if (t != NULL) {
        code = tombstones_add_expired(now->tombstones, t, r->result->index, &expired, e);
    }
    if (code != ERR_OK) {
        catalog_unref(changed);
        return code;
    }
    struct version v = versions_copy(&r->db->versions);
    if (expired != NULL) {
        tombstones_unref(v.tombstones);
        v.tombstones = expired;
    }
    catalog_unref(v.catalog);
    v.catalog = changed;
    struct access *remaining = access_without_dropped(v.access, changed);
    versions_put(&r->db->versions, v);
    db_count_series(r->db);
    if (remaining != NULL) {
        db_put_access(r->db, remaining);
        sections_update(r->db);
    }
    return ERR_OK;
}

static enum err_code apply_access(struct run *r, struct err *e)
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

/* What has expired is gone for all readers that come, at once; its bytes go with checkpoints. */
static enum err_code apply_expire(struct run *r, struct err *e)
{
    uint64_t now_ms = 0;
    struct cursor c = cursor_of(r->command->body);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        now_ms = f.number == PB_EXPIRE_TIME_MS ? wire_uint(&c, &f) : now_ms;
    }
    if (c.bad) {
        return err_set(e, ERR_INVALID, "the time that rows expire at is malformed");
    }
    struct catalog *before = r->db->versions.current->catalog;
    struct catalog *after = catalog_expire(before, now_ms);
    if (after == before) {
        catalog_unref(after);
        return ERR_OK;
    }
    struct version v = versions_copy(&r->db->versions);
    catalog_unref(v.catalog);
    v.catalog = after;
    versions_put(&r->db->versions, v);
    return ERR_OK;
}

static enum err_code apply_nodes(struct run *r, struct err *e)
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

static enum err_code apply_cluster_version(struct run *r, struct err *e)
{
    struct tsdb *db = r->db;
    uint32_t version = 0;
    enum err_code code = cluster_version_read(r->command->body, &version, e);
    if (code != ERR_OK || version <= tsdb_cluster_version(db)) {
        return code;
    }
    struct version v = versions_copy(&db->versions);
    catalog_unref(v.catalog);
    v.catalog = catalog_with_cluster_version(db->versions.current->catalog, version);
    versions_put(&db->versions, v);
    atomic_store(&db->cluster_version_index, r->result->index);
    atomic_store(&db->cluster_version, version);
    sections_update(db);
    return ERR_OK;
}

/* --- commands --- */

static enum err_code apply_by_kind(struct run *r, struct err *e)
{
    /* Only a replay that has skipped corrupt records can lack the entry that raised it. */
    uint32_t needed = command_cluster_version(r->command->kind);
    if (needed > tsdb_cluster_version(r->db)) {
        return cluster_version_refuse(e, ERR_STATE, needed, "this command");
    }
    if (db_prepare_series(r->db, r->command, r->result->index, e) != ERR_OK) {
        return e->code;
    }
    switch (r->command->kind) {
    case COMMAND_WRITE:
        return apply_write(r, e);
    case COMMAND_DELETE:
        return apply_delete(r, e);
    case COMMAND_SET_TAGS:
        return tag_change_apply(r->db, r->command->body, r->result->index, &r->result->rows, e);
    case COMMAND_TRANSACTION:
        return transaction_apply(r->db, r->command->body, r->result, e);
    case COMMAND_OPEN_SESSION:
        return apply_open_session(r, e);
    case COMMAND_SET_SETTING:
        return apply_set_setting(r, e);
    case COMMAND_CREATE_DATABASE:
    case COMMAND_ALTER_DATABASE:
    case COMMAND_DROP_DATABASE:
    case COMMAND_CREATE_TABLE:
    case COMMAND_DROP_TABLE:
    case COMMAND_ALTER_TABLE:
        return apply_catalog(r, e);
    case COMMAND_NODE_START:
    case COMMAND_CLUSTER_FORMED:
    case COMMAND_NODE_REMOVED:
        return apply_nodes(r, e);
    case COMMAND_ACCESS:
        return apply_access(r, e);
    case COMMAND_VACUUM:
        return vacuum_apply(r->db, r->command->body, r->result->index, e);
    case COMMAND_EXPIRE:
        return apply_expire(r, e);
    case COMMAND_SLOT:
        return change_log_change_slot(r->db, r->command->body, r->result->index, &r->result->rows,
                                      e);
    case COMMAND_CLUSTER_VERSION:
        return apply_cluster_version(r, e);
    case COMMAND_ARCHIVE:
        return archive_state_apply(r->db, r->command->body, e);
    case COMMAND_CHECKPOINT: /* see tsdb_apply() */
    case COMMAND_PART:       /* see apply_part() */
    case COMMAND_PACKED:     /* see apply_packed() */
    case COMMAND_KIND_COUNT:
        break;
    }
    PANIC("command kind %d", (int)r->command->kind);
}

/* Opening a session is not itself a request of one. */
static bool has_answer(const struct command *c)
{
    return c->kind != COMMAND_OPEN_SESSION && c->kind != COMMAND_CHECKPOINT;
}

static void apply_command(struct tsdb *db, const struct command *command,
                          struct parsed_write *parsed, struct tsdb_result *result)
{
    if (result->index <= db->gaps_until) {
        sessions_restore(db->sessions, command->session);
    }
    enum session_verdict verdict =
        has_answer(command) ? sessions_judge(db->sessions, command, result) : SESSION_NONE;
    if (verdict == SESSION_ANSWERED) {
        return;
    }
    struct err e;
    struct run r = {db, command, result, parsed};
    change_log_begin(db, command, result->index);
    result->code = apply_by_kind(&r, &e);
    change_log_end(db);
    if (result->code != ERR_OK) {
        (void)snprintf(result->text, sizeof result->text, "%s", e.text);
    } else {
        result->transaction_id = command->kind == COMMAND_TRANSACTION
                                     ? transaction_id(command->body, result->index)
                                     : result->index;
    }
    if (verdict == SESSION_NEW) {
        sessions_record(db->sessions, command, result);
    }
}

static bool stands_alone(enum command_kind kind)
{
    return kind == COMMAND_CHECKPOINT || kind == COMMAND_PART || kind == COMMAND_PACKED;
}

static enum err_code refuse_company(enum command_kind kind, struct err *e)
{
    return err_set(e, ERR_CORRUPT, "a %s shares its log entry with others",
                   kind == COMMAND_PART     ? "part"
                   : kind == COMMAND_PACKED ? "packed command"
                                            : "checkpoint");
}

/* The entry's first command. */
static enum err_code read_first(struct bytes entry, struct command *out, struct err *e)
{
    struct cursor c = cursor_of(entry);
    enum err_code code = command_next(&c, out, e);
    if (code == ERR_OK && stands_alone(out->kind) && c.size > 0) {
        return refuse_company(out->kind, e);
    }
    return code;
}

static void note_applied(struct tsdb *db, uint64_t index, uint64_t term)
{
    CHECK(index > tsdb_applied_index(db));
    CHECK(term >= tsdb_applied_term(db));
    if (db->large.next != 0 && index != db->large.index) {
        large_change_drop(&db->large); /* this entry was no part of it: it is void */
    }
    atomic_store_explicit(&db->applied_term, term, memory_order_relaxed);
    atomic_store_explicit(&db->applied_index, index, memory_order_release);
}

static enum err_code apply_large(struct tsdb *db, uint64_t index, struct tsdb_results *results,
                                 struct err *e)
{
    struct cursor c = cursor_of(buf_bytes(&db->large.bytes));
    struct command command;
    enum err_code code = command_next(&c, &command, e);
    if (code == ERR_OK && (c.size > 0 || !command_adds_rows(command.kind))) {
        code = err_set(e, ERR_CORRUPT, "the parts of a large command are no write");
    }
    if (code == ERR_OK) {
        apply_command(db, &command, NULL, add_result(results, command.kind, index));
    }
    large_change_drop(&db->large);
    return code;
}

static enum err_code apply_part(struct tsdb *db, uint64_t index, uint64_t term, struct bytes body,
                                struct tsdb_results *results, struct err *e)
{
    struct command_part part;
    enum err_code code = command_read_part(body, &part, e);
    if (code != ERR_OK) {
        return code;
    }
    switch (large_change_add(&db->large, &part, index, term)) {
    case LARGE_MORE:
        break;
    case LARGE_WHOLE:
        return apply_large(db, index, results, e);
    case LARGE_VOID:
        if (part.place + 1 == part.count) {
            struct tsdb_result *result = add_result(results, COMMAND_WRITE, index);
            result->code = ERR_UNAVAILABLE;
            (void)snprintf(result->text, sizeof result->text,
                           "a part of this change was lost: retry");
        }
        break;
    }
    return ERR_OK;
}

/* A node that cannot follow the cluster to a version stops, instead of refusing the command. */
static enum err_code check_supported(const struct command *command, struct err *e)
{
    uint32_t version = 0;
    if (command->kind == COMMAND_CLUSTER_VERSION &&
        cluster_version_read(command->body, &version, NULL) == ERR_OK &&
        version > CLUSTER_VERSION_MAX) {
        return err_set(e, ERR_UNSUPPORTED,
                       "the cluster version is %" PRIu32 ", this program supports up to %d: "
                       "run a newer tidemarkd",
                       version, CLUSTER_VERSION_MAX);
    }
    return ERR_OK;
}

/* 'packed': the entry was, and can't hold what others look for in its first byte. */
static enum err_code apply_commands(struct tsdb *db, const struct tsdb_entry *entry, bool packed,
                                    struct tsdb_results *results, struct err *e)
{
    struct cursor c = cursor_of(packed ? buf_bytes(&db->unpacked) : entry->payload);
    for (size_t i = 0; c.size > 0; i++) {
        struct command command;
        enum err_code code = command_next(&c, &command, e);
        if (code == ERR_OK && stands_alone(command.kind)) {
            code = refuse_company(command.kind, e);
        }
        if (code == ERR_OK && packed && command_is_metadata(command.kind)) {
            code = err_set(e, ERR_CORRUPT, "metadata is packed");
        }
        if (code == ERR_OK) {
            code = check_supported(&command, e);
        }
        if (code != ERR_OK) {
            return code;
        }
        struct parsed_write *parsed = i < entry->parsed.count ? entry->parsed.items[i] : NULL;
        apply_command(db, &command, parsed, add_result(results, command.kind, entry->index));
    }
    return ERR_OK;
}

static enum err_code apply_packed(struct tsdb *db, const struct tsdb_entry *entry,
                                  struct bytes body, struct tsdb_results *results, struct err *e)
{
    enum err_code code = packed_read(body, &db->unpacked, e);
    return code == ERR_OK ? apply_commands(db, entry, true, results, e) : code;
}

static void read_lost(struct cursor *c, const struct wire_field *f, struct lost_parts *lost)
{
    char name[TSDB_NAME_SIZE];
    wire_str(c, f, name, sizeof name);
    if (lost->count < TSDB_DAMAGE_MAX && part_hash(name, &lost->hashes[lost->count])) {
        lost->count++;
    }
}

/* A log.v1.Checkpoint; one that is malformed says nothing. */
static struct checkpoint_order read_order(struct bytes checkpoint)
{
    struct checkpoint_order order = {0};
    struct cursor c = cursor_of(checkpoint);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_CHECKPOINT_MERGE_GOES_ON) {
            order.merge_goes_on = wire_bool(&c, &f);
        } else if (f.number == PB_CHECKPOINT_LOST_PARTS) {
            read_lost(&c, &f, &order.lost);
        } else if (f.number == PB_CHECKPOINT_MERGE_INDEX) {
            order.merge_index = wire_uint(&c, &f);
        } else if (f.number == PB_CHECKPOINT_EMPTY_SERIES) {
            order.empty_series = wire_bytes(&c, &f);
        }
    }
    return c.bad ? (struct checkpoint_order){0} : order;
}

static void note_commit_time(struct tsdb *db, struct bytes entry)
{
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_2) {
        return;
    }
    uint64_t time_us = commit_time_of_entry(entry);
    if (time_us > tsdb_commit_time_us(db)) {
        atomic_store_explicit(&db->commit_time_us, time_us, memory_order_relaxed);
    }
}

enum err_code tsdb_apply(struct tsdb *db, uint64_t index, uint64_t term, struct bytes entry,
                         struct tsdb_results *results, struct err *e)
{
    return tsdb_apply_parsed(
        db, &(struct tsdb_entry){.index = index, .term = term, .payload = entry}, results, e);
}

enum err_code tsdb_apply_parsed(struct tsdb *db, const struct tsdb_entry *entry,
                                struct tsdb_results *results, struct err *e)
{
    uint64_t index = entry->index;
    uint64_t term = entry->term;
    results->count = 0;
    if (index <= tsdb_applied_index(db)) {
        return ERR_OK;
    }
    struct command first;
    enum err_code code = read_first(entry->payload, &first, e);
    bool checkpoint = code == ERR_OK && first.kind == COMMAND_CHECKPOINT;
    if (checkpoint && db->freeze != NULL) {
        return err_set(e, ERR_STATE, "the checkpoint before is still being written");
    }
    note_commit_time(db, entry->payload);
    if (code == ERR_OK && first.kind == COMMAND_PART) {
        code = apply_part(db, index, term, first.body, results, e);
    } else if (code == ERR_OK && first.kind == COMMAND_PACKED) {
        code = apply_packed(db, entry, first.body, results, e);
    } else if (code == ERR_OK && !checkpoint) {
        code = apply_commands(db, entry, false, results, e);
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "log entry %" PRIu64, index);
        return code;
    }
    note_applied(db, index, term);
    if (checkpoint) {
        (void)add_result(results, COMMAND_CHECKPOINT, index);
    }
    const struct archive_record record = {.index = index, .term = term, .payload = entry->payload};
    archive_state_add_entry(db, &record, results);
    if (checkpoint) {
        struct checkpoint_order order = read_order(first.body);
        change_log_trim(db);
        checkpoint_freeze(db, &order);
    }
    versions_reap(&db->versions);
    db_update_memory_size(db);
    return ERR_OK;
}

void tsdb_expect_gaps(struct tsdb *db, uint64_t index)
{
    db->gaps_until = index;
    sessions_expect_gaps(db->sessions, index != 0);
}

void tsdb_apply_barrier(struct tsdb *db, uint64_t index, uint64_t term)
{
    if (index > tsdb_applied_index(db)) {
        note_applied(db, index, term);
    }
}

void tsdb_apply_configuration(struct tsdb *db, uint64_t index, uint64_t term,
                              struct bytes configuration)
{
    if (index > tsdb_applied_index(db)) {
        buf_reset(&db->configuration);
        buf_put_bytes(&db->configuration, configuration);
        db->configuration_index = index;
        note_applied(db, index, term);
    }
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

static enum err_code validate_write(const struct version *v, struct bytes body,
                                    struct parsed_write **parsed, struct tsdb_load *load,
                                    struct err *e)
{
    if (parsed_write_batch(*parsed, v->catalog, body) == NULL) {
        parsed_write_close(*parsed);
        enum err_code code = parsed_write_open(v->catalog, body, parsed, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    CHECK(*parsed != NULL);
    const struct write_batch *w = &(*parsed)->batch;
    *load = (struct tsdb_load){vgroups_of(w), write_batch_memory(w) + body.size};
    return ERR_OK;
}

static enum err_code validate_in(const struct version *v, const struct command *command,
                                 struct precheck *precheck, struct tsdb_load *load, struct err *e)
{
    struct catalog *catalog = NULL;
    struct settings *settings = NULL;
    struct access *access = NULL;
    enum err_code code = ERR_OK;
    switch (command->kind) {
    case COMMAND_WRITE:
        return validate_write(v, command->body, &precheck->write, load, e);
    case COMMAND_DELETE:
        return tombstones_check(v->tombstones, v->catalog, command->body, e);
    case COMMAND_SET_TAGS:
        return tag_change_check(v->catalog, command->body, e);
    case COMMAND_TRANSACTION:
        *load = precheck->load;
        return precheck->is_transaction_valid ? ERR_OK
                                              : transaction_validate(v, command->body, load, e);
    case COMMAND_SET_SETTING:
        code = change_setting(v, command->body, 1, &settings, e);
        settings_unref(settings);
        return code;
    case COMMAND_ACCESS:
        code = access_change_apply(v->access, v->catalog, command->body, &access, e);
        access_unref(access);
        return code;
    case COMMAND_CREATE_DATABASE:
    case COMMAND_ALTER_DATABASE:
    case COMMAND_DROP_DATABASE:
    case COMMAND_CREATE_TABLE:
    case COMMAND_DROP_TABLE:
    case COMMAND_ALTER_TABLE:
        code = catalog_change(v->catalog, command, 1, &catalog, e);
        if (code == ERR_OK && find_lost_floor(v->catalog, catalog) != NULL) {
            code = tombstones_check_expired(v->tombstones, e);
        }
        catalog_unref(catalog);
        return code;
    case COMMAND_ARCHIVE:
        return archive_state_check(v->settings, command->body, e);
    case COMMAND_SLOT:
    case COMMAND_OPEN_SESSION:
    case COMMAND_CHECKPOINT:
    case COMMAND_NODE_START:
    case COMMAND_CLUSTER_FORMED:
    case COMMAND_NODE_REMOVED:
    case COMMAND_VACUUM:
    case COMMAND_EXPIRE:
    case COMMAND_CLUSTER_VERSION:
    case COMMAND_KIND_COUNT:
        break;
    case COMMAND_PART:
    case COMMAND_PACKED:
        /* Only the proposer makes them; in the log among others they would stop every node. */
        return err_set(e, ERR_INVALID, "parts and packed commands can't be proposed");
    }
    return ERR_OK;
}

enum err_code tsdb_validate(struct tsdb *db, const struct command *command, struct tsdb_load *load,
                            struct err *e)
{
    struct precheck precheck = {0};
    enum err_code code = tsdb_validate_parsed(db, command, &precheck, load, e);
    precheck_deinit(&precheck);
    return code;
}

enum err_code tsdb_validate_parsed(struct tsdb *db, const struct command *command,
                                   struct precheck *precheck, struct tsdb_load *load, struct err *e)
{
    *load = (struct tsdb_load){0};
    CHECK(command->kind > 0);
    CHECK(command->kind < COMMAND_KIND_COUNT);
    size_t limit = command_adds_rows(command->kind)
                       ? command_size_max(command->kind)
                       : (size_t)LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX;
    if (command->body.size > limit) {
        return err_set(e, ERR_RANGE,
                       "a request of %zu bytes does not fit in the log (at most %zu): send "
                       "it in smaller pieces",
                       command->body.size, limit);
    }
    struct version *v = versions_pin(&db->versions);
    enum err_code code = validate_in(v, command, precheck, load, e);
    if (code == ERR_OK) {
        code = db_check_series_budget(db, v, command, e);
    }
    version_unpin(v);
    return code;
}
