/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the change log as rows of an internal table, and keeps that table in step with the
 * replication slots. */
#include "tsdb/changes/change_log.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "tsdb/changes/change_capture.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/state/sections.h"

/* The piece size determines how the change log is split into rows, so it must be equal on all
 * nodes. */
enum { PIECE_SIZE_MAX = 64 * LIMIT_KIB };
_Static_assert((int)PIECE_SIZE_MAX <= (int)LIMIT_STRING_SIZE_MAX, "a piece is one value");

struct change_log {
    pthread_mutex_t mutex; /* held to change 'slots', and by other threads to read them */
    struct slots slots;
    atomic_bool has_slots;

    /* The command that is being applied. */
    struct catalog *catalog; /* the catalog as of the last recorded change; NULL: not recording */
    uint64_t index;
    uint64_t xid;
    uint64_t position;     /* change log position of the first byte of 'pending' */
    uint64_t position_max; /* past this position, every slot exceeds its size limit and is lost */
    bool begun;
    struct buf pending;
    struct buf draft;
};

struct change_log *change_log_open(void)
{
    struct change_log *l = mem_zalloc(sizeof *l);
    int rv = pthread_mutex_init(&l->mutex, NULL);
    CHECK(rv == 0);
    return l;
}

void change_log_close(struct change_log *l)
{
    CHECK(l->catalog == NULL);
    pthread_mutex_destroy(&l->mutex);
    buf_deinit(&l->pending);
    buf_deinit(&l->draft);
    mem_free(l);
}

/* --- the internal table --- */

static struct table *current_table(const struct tsdb *db)
{
    return catalog_internal_table(db->versions.current->catalog);
}

/* Replaces the internal table. Takes over the reference to 't', which may be NULL. */
static void put_table(struct tsdb *db, struct table *t)
{
    struct version v = versions_copy(&db->versions);
    catalog_unref(v.catalog);
    v.catalog = catalog_with_internal_table(db->versions.current->catalog, t);
    versions_put(&db->versions, v);
}

static void put_column(struct buf *definition, const char *name, enum value_type type)
{
    size_t mark = wire_begin(definition, PB_TABLE_DEFINITION_COLUMNS);
    wire_put_str(definition, PB_COLUMN_DEFINITION_NAME, name);
    wire_put_uint(definition, PB_COLUMN_DEFINITION_TYPE, type);
    wire_put_uint(definition, PB_COLUMN_DEFINITION_NOT_NULL, 1);
    wire_end(definition, mark);
}

static struct table *new_table(uint64_t index)
{
    struct buf definition = {0};
    wire_put_str(&definition, PB_TABLE_DEFINITION_DATABASE, "internal");
    wire_put_str(&definition, PB_TABLE_DEFINITION_TABLE, "change_log");
    put_column(&definition, "position", VALUE_TIMESTAMP);
    put_column(&definition, "piece", VALUE_BYTES);
    wire_put_uint(&definition, PB_TABLE_DEFINITION_TAGS_OPTIONAL, 1);
    struct table *t = NULL;
    enum err_code code = table_parse(buf_bytes(&definition), CLUSTER_VERSION_2, &t, NULL);
    CHECK(code == ERR_OK);
    buf_deinit(&definition);
    t->internal = true;
    t->index_created = index;
    return t;
}

/* The table has one series, without tags. It does not count toward the limits on series. */
struct series *change_log_series(const struct table *t)
{
    const struct bytes key = {0};
    return series_set_find(t->series, series_key_hash(key), key);
}

static struct series *need_series(struct tsdb *db, uint64_t index)
{
    const struct bytes key = {0};
    const struct table *t = current_table(db);
    struct series *s = change_log_series(t);
    return s != NULL ? s : series_set_add(t->series, db->series_id_next++, index, key, key);
}

static void store_piece(struct tsdb *db, struct bytes piece)
{
    struct change_log *l = db->changes;
    uint8_t time[8];
    bytes_put_u64(time, l->position);
    l->position += piece.size;
    if (l->position > l->position_max) {
        return;
    }
    struct write_column columns[] = {
        {.place = 0, .type = VALUE_TIMESTAMP, .values = {time, sizeof time}},
        {.place = 1, .type = VALUE_BYTES, .strings = &piece},
    };
    struct write_series s = {.series = need_series(db, l->index)};
    struct write_batch w = {.table = current_table(db),
                            .row_count = 1,
                            .column_count = 2,
                            .columns = columns,
                            .series_count = 1,
                            .series = &s};
    memtable_append(db->versions.current->active->tables[s.series->vgroup], s.series, l->index, &w,
                    0, 1);
}

/* Stores the pending bytes in full pieces, and with 'all' also the rest. */
static void store_pending(struct tsdb *db, bool all)
{
    struct buf *pending = &db->changes->pending;
    struct cursor c = cursor_of(buf_bytes(pending));
    while (c.size >= PIECE_SIZE_MAX || (all && c.size > 0)) {
        store_piece(db, cursor_take(&c, c.size < PIECE_SIZE_MAX ? c.size : PIECE_SIZE_MAX));
    }
    memmove(pending->data, c.data, c.size);
    pending->size = c.size;
}

/* Creates or drops the internal table, so that it exists exactly while some slot is readable. */
static void follow_slots(struct tsdb *db, uint64_t index)
{
    struct change_log *l = db->changes;
    uint64_t lowest = 0;
    uint64_t highest = 0;
    bool wanted = slots_restart_range(&l->slots, &lowest, &highest);
    if (wanted && current_table(db) == NULL) {
        put_table(db, new_table(index));
    } else if (!wanted && current_table(db) != NULL) {
        put_table(db, NULL);
    }
    atomic_store(&l->has_slots, l->slots.count > 0);
    sections_update(db);
}

void change_log_trim(struct tsdb *db)
{
    uint64_t lowest = 0;
    uint64_t highest = 0;
    if (slots_restart_range(&db->changes->slots, &lowest, &highest) &&
        (int64_t)lowest > current_table(db)->time_floor) {
        put_table(db, table_with_floor(current_table(db), (int64_t)lowest));
    }
}

/* --- slots --- */

static bool is_logical(const struct settings *s)
{
    return settings_value(s, SETTING_KEY_WAL_LEVEL) == SETTING_WAL_LOGICAL;
}

enum err_code change_log_change_slot(struct tsdb *db, struct bytes body, uint64_t index,
                                     uint64_t *lsn, struct err *e)
{
    struct change_log *l = db->changes;
    struct slot_change change;
    enum err_code code = slot_change_read(body, &change, e);
    if (code == ERR_OK && change.action == SLOT_LOSE_ALL &&
        tsdb_cluster_version(db) < CLUSTER_VERSION_6) {
        code = cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_6, "marking slots as lost");
    }
    if (code == ERR_OK && change.action == SLOT_CREATE &&
        !is_logical(db->versions.current->settings)) {
        code = err_set(e, ERR_STATE,
                       "a replication slot requires wal_level = logical: run ALTER SYSTEM SET "
                       "wal_level = 'logical'");
    }
    if (code != ERR_OK) {
        return code;
    }
    pthread_mutex_lock(&l->mutex);
    code = slots_change(&l->slots, &change, index, lsn, e);
    pthread_mutex_unlock(&l->mutex);
    if (code == ERR_OK) {
        follow_slots(db, index);
    }
    return code;
}

enum err_code change_log_check_settings(struct tsdb *db, const struct settings *s, struct err *e)
{
    if (change_log_has_slots(db) && !is_logical(s)) {
        return err_set(
            e, ERR_STATE,
            "wal_level must stay logical while replication slots exist: drop them first");
    }
    return ERR_OK;
}

bool change_log_has_slots(struct tsdb *db)
{
    return atomic_load(&db->changes->has_slots);
}

struct slots *change_log_slots(struct tsdb *db)
{
    struct change_log *l = db->changes;
    if (!change_log_has_slots(db)) {
        return NULL;
    }
    pthread_mutex_lock(&l->mutex);
    struct slots *copy = mem_dup(&l->slots, sizeof *copy);
    pthread_mutex_unlock(&l->mutex);
    return copy;
}

void change_log_encode(const struct tsdb *db, struct buf *out)
{
    slots_encode(&db->changes->slots, out);
}

void change_log_decode(struct tsdb *db, struct cursor *in)
{
    struct change_log *l = db->changes;
    uint64_t lowest = 0;
    uint64_t highest = 0;
    slots_decode(in, &l->slots);
    const struct table *t = current_table(db);
    bool has_table = t != NULL && t->column_count == 2 && t->columns[1].type == VALUE_BYTES;
    in->bad = in->bad || slots_restart_range(&l->slots, &lowest, &highest) != has_table;
    atomic_store(&l->has_slots, true);
}

/* --- recording --- */

static uint64_t retained_size_max(const struct tsdb *db)
{
    return (uint64_t)settings_value(db->versions.current->settings,
                                    SETTING_KEY_MAX_SLOT_WAL_KEEP_SIZE);
}

bool change_log_needs_first_place(const struct command *command)
{
    struct effect_reader r = effect_reader_of(command, NULL);
    for (struct logged_effect x; effect_reader_next(&r, &x);) {
        switch (x.kind) {
        case EFFECT_DELETE_RANGE:
            return true;
        case EFFECT_INSERT:
        case EFFECT_UPDATE:
        case EFFECT_REMOVE:
        case EFFECT_RETAG:
        case EFFECT_BUCKETS:
        case EFFECT_REFRESH:
        case EFFECT_RECALL:
        case EFFECT_NONE:
            break;
        }
    }
    return false;
}

void change_log_begin(struct tsdb *db, const struct command *command, uint64_t index)
{
    struct change_log *l = db->changes;
    uint64_t lowest = 0;
    uint64_t highest = 0;
    if (!slots_restart_range(&l->slots, &lowest, &highest)) {
        return;
    }
    l->catalog = catalog_ref(db->versions.current->catalog);
    l->index = index;
    l->xid = command->kind == COMMAND_TRANSACTION ? transaction_id(command->body, index) : index;
    l->position = l->slots.end;
    l->position_max = highest + retained_size_max(db);
    l->begun = false;
}

bool change_log_is_recording(const struct tsdb *db)
{
    return db->changes->catalog != NULL;
}

struct buf *change_log_draft(struct tsdb *db)
{
    buf_reset(&db->changes->draft);
    return &db->changes->draft;
}

static void put_record(struct buf *out, enum change_kind kind, struct bytes body)
{
    buf_put_u8(out, (uint8_t)kind);
    buf_put_blob(out, body);
}

void change_log_add(struct tsdb *db, enum change_kind kind)
{
    struct change_log *l = db->changes;
    CHECK(change_log_is_recording(db));
    if (!l->begun) {
        struct buf body = {0};
        buf_put_varint(&body, l->index);
        buf_put_varint(&body, l->xid);
        buf_put_varint(&body, tsdb_commit_time_us(db));
        put_record(&l->pending, CHANGE_BEGIN, buf_bytes(&body));
        buf_deinit(&body);
        l->begun = true;
    }
    put_record(&l->pending, kind, buf_bytes(&l->draft));
    if (l->pending.size >= PIECE_SIZE_MAX) {
        store_pending(db, false);
    }
}

static void report_lost(const struct tsdb *db, uint32_t lost)
{
    const struct slots *s = &db->changes->slots;
    for (size_t i = 0; i < s->count; i++) {
        if ((lost >> i & 1) != 0) {
            log_warn(db->log, "tsdb", "replication-slot-lost",
                     "slot=%s confirmed=%" PRIu64 " index=%" PRIu64, s->items[i].name,
                     s->items[i].confirmed_lsn, s->items[i].lost_lsn);
        }
    }
}

void change_log_note_catalog(struct tsdb *db)
{
    struct change_log *l = db->changes;
    if (change_log_is_recording(db)) {
        change_capture_catalog(db, l->catalog, db->versions.current->catalog);
        catalog_unref(l->catalog);
        l->catalog = catalog_ref(db->versions.current->catalog);
    }
}

void change_log_end(struct tsdb *db)
{
    struct change_log *l = db->changes;
    if (!change_log_is_recording(db)) {
        return;
    }
    change_log_note_catalog(db);
    if (l->begun) {
        put_record(&l->pending, CHANGE_COMMIT, (struct bytes){0});
        store_pending(db, true);
    }
    catalog_unref(l->catalog);
    l->catalog = NULL;
    pthread_mutex_lock(&l->mutex);
    if (l->begun) {
        slots_extend(&l->slots, l->index, l->position);
    }
    uint32_t lost = slots_enforce_limit(&l->slots, retained_size_max(db), l->index);
    pthread_mutex_unlock(&l->mutex);
    if (lost != 0) {
        report_lost(db, lost);
        follow_slots(db, l->index);
    }
}
