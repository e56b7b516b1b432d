/* SPDX-License-Identifier: Apache-2.0 */
/* Finds lost definitions by comparing two catalogs, and lost rows by reading the command. */
#include "tsdb/kept/kept_search.h"

#include "proto/archive_event.h"
#include "proto/cluster_version.h"
#include "proto/row_change.h"
#include "proto/table_steps.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/kept/kept_rows.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/state/db.h"

enum {
    OVERDUE_MS = 60 * 60 * 1000,
    OVERDUE_SHARE = 128, /* rows always expire late by less than this share of the retention */
    ESTIMATES_MAX = 256, /* each visits all parts, so further tables only count their series */
};

struct search {
    const struct version *before;
    const struct catalog *after;
    const struct version *applied; /* has that catalog; NULL: the command is not proposed yet */
    uint64_t index;                /* of the command; 0: it is not proposed yet */
    uint64_t checkpoint_index;
    uint64_t time_us;
    size_t estimate_count;
    struct kept_causes *out;
};

static bool is_in_checkpoint(const struct search *s, const struct table *t)
{
    return s->index == 0 || t->index_created <= s->checkpoint_index || t->declared.origin_id != 0;
}

static const struct table *find_table(const struct search *s, const struct logged_effect *x)
{
    const struct table *t = logged_effect_table(x, s->before->catalog);
    if (t == NULL) { /* the transaction may have renamed it */
        t = logged_effect_table(x, s->after);
        t = t != NULL ? catalog_relation(s->before->catalog, table_relation_id(t)) : NULL;
    }
    return t != NULL && table_is_among(t, TABLES_KEPT) && series_set_total(t->series) > 0 ? t
                                                                                          : NULL;
}

static uint64_t estimate(struct search *s, const struct table *t, int64_t first, int64_t last)
{
    if (s->estimate_count++ >= ESTIMATES_MAX) {
        return series_set_total(t->series);
    }
    return kept_rows_in_parts(s->before, t, first, last) +
           (last == INT64_MAX ? kept_rows_in_memory(s->before, t) : 0);
}

static struct kept_cause cause_of(const struct search *s, enum kept_kind kind)
{
    return (struct kept_cause){.kind = kind, .index = s->index, .time_us = s->time_us};
}

/* Users know a level of history only by its table. */
static const struct table *owner_of(const struct search *s, const struct table *t)
{
    const struct table *source =
        table_is_history(t) ? catalog_table_of_id(s->before->catalog, t->declared.rollup.source_id)
                            : NULL;
    return source != NULL ? source : t;
}

static struct kept_cause named_cause(const struct search *s, enum kept_kind kind,
                                     const struct table *t, uint64_t row_count)
{
    struct kept_cause c = cause_of(s, kind);
    c.is_uncovered = !is_in_checkpoint(s, t);
    t = owner_of(s, t);
    c.row_count = row_count;
    memcpy(c.database, t->database, sizeof c.database);
    if (kind != KEPT_DROP_DATABASE) {
        /* Without ids, the scratch tables of one name take one entry. */
        c.relation_id = c.is_uncovered ? 0 : table_relation_id(t);
        memcpy(c.name, t->name, sizeof c.name);
    }
    return c;
}

static void add(struct search *s, enum kept_kind kind, const struct table *t, uint64_t row_count)
{
    struct kept_cause c = named_cause(s, kind, t, row_count);
    if (c.is_uncovered && series_set_total(t->series) == 0) {
        return;
    }
    t = owner_of(s, t);
    if (kind == KEPT_RETENTION) {
        const struct table *now = catalog_relation(s->after, c.relation_id);
        c.retention_ms = now != NULL ? now->retention_ms : 0;
    }
    const struct kept_cause *like = kept_causes_find(s->out, &c);
    bool is_known = like != NULL && like->index == s->index && kind != KEPT_DROP_DATABASE;
    c.has_gap = s->index > s->checkpoint_index + 1 && !is_known && !c.is_uncovered &&
                !(kind == KEPT_DROP_DATABASE && table_is_rollup(t)) &&
                kept_rows_are_newer(s->before, t, s->index);
    kept_causes_add(s->out, &c);
}

/* The count is 0 only for a relation without series. */
static void add_whole(struct search *s, enum kept_kind kind, const struct table *t)
{
    uint64_t count = is_in_checkpoint(s, t) ? estimate(s, t, INT64_MIN, INT64_MAX)
                                            : kept_rows_in_memory(s->before, t);
    add(s, kind, t, count == 0 && series_set_total(t->series) > 0 ? 1 : count);
}

/* --- definitions --- */

/* A rewrite may renumber the fields, and turn columns into tags. */
static bool has_name(const struct table *t, const char *name)
{
    return table_find_column(t, bytes_str(name), 0) != SIZE_MAX ||
           table_find_tag(t, bytes_str(name), 0) != SIZE_MAX;
}

static bool has_lost_field(const struct table *t, const struct table *now)
{
    if (now->id == t->id) {
        return now->column_count + now->tag_count + t->column_id_next + t->tag_id_next <
               t->column_count + t->tag_count + now->column_id_next + now->tag_id_next;
    }
    size_t hidden_count = table_has_row_ids(t) ? 1 : 0;
    bool has_all = true;
    for (size_t i = hidden_count; i < t->column_count && has_all; i++) {
        has_all = has_name(now, t->columns[i].name);
    }
    return !has_all;
}

/* Whether a level loses frozen measures of a column that stays, as by EXCEPT. The remaining measures
 * keep their order, and one that comes back has another word id. */
static bool has_lost_measure(const struct search *s, const struct table *level,
                             const struct table *now)
{
    const struct rollup_definition *old = &level->declared.rollup;
    const struct rollup_definition *d = &now->declared.rollup;
    const struct rollup_state *state = rollups_find(s->before->rollups, level->id);
    const struct table *source = catalog_table_of_id(s->after, old->source_id);
    if (state == NULL || state->frozen == INT64_MIN || source == NULL) {
        return false;
    }
    for (size_t i = 0, at = 0; i < old->measure_count; i++) {
        if (at < d->measure_count && d->measures[at].word_id == old->measures[i].word_id) {
            at++;
        } else if (table_place_of_id(source, old->measures[i].column_id) != SIZE_MAX) {
            return true;
        }
    }
    return false;
}

static bool has_shorter_retention(const struct table *t, const struct table *now)
{
    return now->retention_ms != 0 && (t->retention_ms == 0 || now->retention_ms < t->retention_ms ||
                                      now->retention_start_ms < t->retention_start_ms);
}

/* The checkpoint of a rewrite of nothing would hide the truncation before it. */
static bool has_copied_rows(const struct search *s, const struct table *t, const struct table *now)
{
    const struct version *v = s->applied;
    if (v == NULL || series_set_total(t->series) == 0) {
        return series_set_total(t->series) > 0;
    }
    return series_set_total(now->series) > 0 &&
           (table_has_history(now) || kept_rows_in_memory(v, now) > 0 ||
            kept_rows_are_newer(v, now, s->index + 1) ||
            kept_rows_in_parts(v, now, INT64_MIN, INT64_MAX) > 0);
}

static void compare_table(struct search *s, const struct table *t)
{
    const struct table *now = catalog_relation(s->after, table_relation_id(t));
    if (now == t || !table_is_among(t, TABLES_KEPT)) {
        return;
    }
    const struct table *owner = owner_of(s, t);
    if (now == NULL && catalog_relation(s->after, table_relation_id(owner)) != NULL) {
        /* A rewrite replaces the levels too, and is a cause itself. */
        if (catalog_table_of_id(s->after, owner->id) != NULL) {
            add_whole(s, KEPT_DROP_HISTORY, t);
        }
        return;
    }
    if (now == NULL) {
        bool has_database = catalog_has_database(s->after, bytes_str(t->database));
        add_whole(s, has_database ? KEPT_DROP : KEPT_DROP_DATABASE, t);
        return;
    }
    if (table_is_base_table(t) && has_lost_field(t, now)) {
        add_whole(s, KEPT_DROP_COLUMN, t);
    } else if (table_is_base_table(t) && now->id != t->id && has_copied_rows(s, t, now)) {
        add_whole(s, KEPT_REWRITE, t);
    } else if (table_is_history(t) && has_lost_measure(s, t, now)) {
        add_whole(s, KEPT_DROP_HISTORY, t);
    }
    if (has_shorter_retention(t, now)) {
        add_whole(s, KEPT_RETENTION, t);
    }
}

static void compare_catalogs(struct search *s)
{
    const struct catalog *before = s->before->catalog;
    struct table_range changed =
        before != s->after ? catalog_changed_tables(before, s->after) : (struct table_range){0};
    for (size_t i = changed.first; i < changed.end; i++) {
        compare_table(s, catalog_table(before, i));
    }
}

/* --- rows and buckets --- */

/* What an effect destroys. Edits of single rows or series are a cause only if there are many. */
struct damage {
    enum { DAMAGE_NONE, DAMAGE_EDITS, DAMAGE_WIDE } extent;
    enum kept_kind kind;
    uint64_t count; /* rows or series; 0: unknown */
};

static struct damage damage_of_range(const struct logged_effect *x)
{
    bool is_all = x->series == SERIES_OF_TABLE;
    bool truncates = is_all && x->times.first == INT64_MIN && x->times.last == INT64_MAX;
    bool has_series =
        is_all || x->series == SERIES_BY_FILTERS || x->key_count > 0 || x->old_count > 0;
    return (struct damage){has_series ? DAMAGE_WIDE : DAMAGE_NONE,
                           truncates ? KEPT_TRUNCATE : KEPT_DELETE, x->old_count};
}

static struct damage damage_of_retag(const struct logged_effect *x)
{
    if (x->series == SERIES_BY_FILTERS) {
        return (struct damage){DAMAGE_WIDE, KEPT_UPDATE, 1};
    }
    return (struct damage){DAMAGE_EDITS, KEPT_UPDATE,
                           x->key_count > 0 ? x->key_count : KEPT_SMALL_ROWS_MAX + 1};
}

static struct damage damage_of(const struct logged_effect *x)
{
    switch (x->kind) {
    case EFFECT_UPDATE:
        return (struct damage){DAMAGE_EDITS, KEPT_UPDATE, x->old_count};
    case EFFECT_REMOVE:
        return (struct damage){
            DAMAGE_EDITS, row_change_is_move(x->body) ? KEPT_UPDATE : KEPT_DELETE, x->old_count};
    case EFFECT_DELETE_RANGE:
        return damage_of_range(x);
    case EFFECT_RETAG:
        return damage_of_retag(x);
    case EFFECT_BUCKETS:
        if (x->action == ROLLUP_DELETE || x->action == ROLLUP_RECOMPUTE) {
            return (struct damage){DAMAGE_WIDE,
                                   x->action == ROLLUP_DELETE ? KEPT_DELETE : KEPT_RECOMPUTE, 0};
        }
        break;
    case EFFECT_INSERT:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
    return (struct damage){.extent = DAMAGE_NONE};
}

static void add_small(struct search *s, struct damage d, const struct table *t,
                      const struct stamp *stamp)
{
    if (is_in_checkpoint(s, t)) {
        const struct kept_cause small = cause_of(s, KEPT_SMALL_CHANGE);
        kept_causes_add(s->out, &small);
    }
    if (!stamp->is_later_batch) {
        struct kept_cause c = named_cause(s, d.kind, t, d.count);
        c.is_uncovered = true;
        kept_causes_add(s->out, &c);
    }
}

static void search_edits(struct search *s, const struct command *command, const struct stamp *stamp,
                         bool is_small)
{
    struct effect_reader r = effect_reader_of(command, NULL);
    for (struct logged_effect x; effect_reader_next(&r, &x);) {
        struct damage d = damage_of(&x);
        const struct table *t = d.extent == DAMAGE_EDITS && d.count > 0 ? find_table(s, &x) : NULL;
        if (t != NULL && is_small) {
            add_small(s, d, t, stamp);
        } else if (t != NULL) {
            add(s, d.kind, t, d.count);
        }
    }
}

static void search_effects(struct search *s, const struct command *command)
{
    struct effect_reader r = effect_reader_of(command, NULL);
    struct stamp stamp = {0};
    uint64_t edit_count = 0;
    for (struct logged_effect x; effect_reader_next(&r, &x);) {
        struct damage d = damage_of(&x);
        const struct table *t = d.extent == DAMAGE_WIDE ? find_table(s, &x) : NULL;
        if (t != NULL) {
            add(s, d.kind, t, d.count != 0 ? d.count : estimate(s, t, x.times.first, x.times.last));
        }
        edit_count += d.extent == DAMAGE_EDITS ? d.count : 0;
        if (x.step.kind == STEP_STAMP) {
            (void)!transaction_read_stamp(x.body, &stamp, NULL);
        }
    }
    bool is_small = stamp.is_later_batch || (!stamp.is_wide && edit_count <= KEPT_SMALL_ROWS_MAX);
    if (edit_count > 0 && (!is_small || s->index != 0)) {
        search_edits(s, command, &stamp, is_small);
    }
}

/* --- expiry --- */

/* Whether the retention has an initial_start, and has expired nothing since. */
static bool is_starting(const struct table *t)
{
    int64_t said = table_time_said(t);
    return t->retention_start_ms != 0 &&
           (said == INT64_MAX || table_time_ms(t, said) < (int64_t)t->retention_start_ms);
}

/* Rows are overdue after a downtime or a clock jump. */
static bool has_overdue_rows(const struct search *s, const struct table *t, uint64_t now_ms)
{
    uint64_t late_ms = OVERDUE_MS + (t->retention_ms / OVERDUE_SHARE);
    int64_t floor = rollup_floor_at(s->before, t, now_ms > late_ms ? now_ms - late_ms : 0);
    return floor > t->time_floor && kept_rows_in_parts(s->before, t, INT64_MIN, floor - 1) > 0;
}

static void search_expiry(struct search *s, struct bytes body)
{
    const struct catalog *c = s->before->catalog;
    uint64_t now_ms = 0;
    (void)wire_read_one(body, wire_to_uint(PB_EXPIRE_TIME_MS, &now_ms));
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        const struct table *stored = catalog_stored_table(c, i);
        if (t->retention_ms == 0 || !table_is_among(t, TABLES_KEPT)) {
            continue;
        }
        int64_t floor = s->index != 0 ? catalog_table(s->after, i)->time_floor
                                      : rollup_floor_at(s->before, stored, now_ms);
        if (floor > t->time_floor && (is_starting(stored) || has_overdue_rows(s, stored, now_ms))) {
            add(s, KEPT_EXPIRY, t, estimate(s, t, INT64_MIN, floor - 1));
        }
    }
}

/* --- commands --- */

static bool has_newer_rows(const struct search *s)
{
    return s->index > s->checkpoint_index + 1 && memory_row_count(s->before->active) > 0;
}

static void search_point(struct search *s, struct bytes body)
{
    struct archive_event event;
    if (archive_event_read(body, &event, NULL) == ERR_OK && event.kind == ARCHIVE_POINT) {
        struct kept_cause c = cause_of(s, KEPT_RESTORE_POINT);
        memcpy(c.name, event.text.data, event.text.size);
        c.has_gap = has_newer_rows(s);
        c.row_count = KEPT_SMALL_ROWS_MAX + 1; /* it outranks the changes of small tables */
        kept_causes_add(s->out, &c);
    }
}

/* An import may replace nothing, so it counts no rows, and its checkpoint is the first to go. */
static void search_import(struct search *s, struct bytes body)
{
    const struct catalog *catalog = s->before->catalog;
    struct table_control k;
    if (table_control_read(body, &k, NULL) != ERR_OK || k.action != CONTROL_ANNOUNCE_IMPORT ||
        k.table_id != 0 || catalog_cluster_version(catalog) < CLUSTER_VERSION_6) {
        return;
    }
    struct table_range range = catalog_tables_of(catalog, k.database);
    for (size_t i = range.first; i < range.end; i++) {
        const struct table *t = catalog_table(catalog, i);
        if (!table_is_among(t, TABLES_KEPT) || series_set_total(t->series) == 0) {
            continue;
        }
        if (bytes_equal(k.table, bytes_str(t->name))) {
            add(s, KEPT_IMPORT, t, 0);
        } else if (k.table.size == 0 && is_in_checkpoint(s, t)) {
            struct kept_cause c = cause_of(s, KEPT_IMPORT);
            memcpy(c.database, t->database, sizeof c.database);
            c.has_gap = has_newer_rows(s);
            kept_causes_add(s->out, &c);
            return;
        }
    }
}

static void search_command(struct search *s, const struct command *command)
{
    if (command->kind == COMMAND_TABLE_CONTROL) {
        search_import(s, command->body);
        return;
    }
    if (command->kind == COMMAND_EXPIRE) {
        search_expiry(s, command->body);
        return;
    }
    search_effects(s, command);
    if (command->kind == COMMAND_ARCHIVE) {
        search_point(s, command->body);
    }
    compare_catalogs(s);
}

static bool may_lose_definitions(enum command_kind kind)
{
    _Static_assert(COMMAND_KIND_COUNT == 35, "can the new command drop a table, column or level?");
    return kind == COMMAND_DROP_DATABASE || kind == COMMAND_DROP_TABLE ||
           kind == COMMAND_ALTER_TABLE || kind == COMMAND_KEEP_HISTORY;
}

/* Returns NULL if the command can have no cause. */
static struct version *pin_for(struct tsdb *db, enum command_kind kind)
{
    enum effect_kind effect = effect_kind_of_command(kind);
    bool may_damage = effect != EFFECT_NONE && effect != EFFECT_INSERT && effect != EFFECT_REFRESH;
    bool may_lose = may_damage || may_lose_definitions(kind) || kind == COMMAND_ARCHIVE ||
                    kind == COMMAND_TABLE_CONTROL || command_has(kind, COMMAND_MAY_EMPTY_SERIES);
    if (!may_lose || tsdb_cluster_version(db) < CLUSTER_VERSION_5) {
        return NULL;
    }
    return versions_pin(&db->versions);
}

static bool keeps_checkpoints(const struct version *v)
{
    return settings_value(v->settings, SETTING_KEY_CHECKPOINT_KEEP) != 0;
}

/* The caller owns the result. */
static struct catalog *predict_catalog(struct catalog *before, const struct command *command)
{
    struct catalog *after = NULL;
    struct err e;
    if (may_lose_definitions(command->kind) &&
        catalog_change(before, command, 1, &after, &e) == ERR_OK) {
        return after;
    }
    struct step_walk w = step_walk_begin(before, NULL, 1);
    w.is_lenient = true;
    struct effect_reader r = effect_reader_of(command, &w);
    for (struct logged_effect x; effect_reader_next(&r, &x);) {
        /* The walk applies the definitions. */
    }
    after = catalog_ref(w.catalog);
    step_walk_end(&w);
    return after;
}

void kept_search_predict(struct tsdb *db, const struct command *command, struct kept_causes *out)
{
    struct version *before = pin_for(db, command->kind);
    if (before != NULL && keeps_checkpoints(before)) {
        struct catalog *after = predict_catalog(before->catalog, command);
        search_command(&(struct search){.before = before, .after = after, .out = out}, command);
        catalog_unref(after);
    }
    if (before != NULL) {
        version_unpin(before);
    }
}

void kept_search_collect(struct tsdb *db, struct kept_causes *out)
{
    db->kept_causes = out;
}

struct version *kept_search_begin(struct tsdb *db, const struct command *command)
{
    return db->kept_causes != NULL ? pin_for(db, command->kind) : NULL;
}

void kept_search_end(struct tsdb *db, struct version *before, const struct command *command,
                     uint64_t index, bool has_succeeded)
{
    if (before == NULL) {
        return;
    }
    if (has_succeeded) {
        kept_traces_find(&(struct trace_search){before->catalog, db->versions.current->catalog,
                                                index, tsdb_commit_time_us(db), db->kept_causes},
                         command);
    }
    if (has_succeeded && keeps_checkpoints(before)) {
        search_command(&(struct search){.before = before,
                                        .after = db->versions.current->catalog,
                                        .applied = db->versions.current,
                                        .index = index,
                                        .checkpoint_index = db_last_checkpoint(db),
                                        .time_us = tsdb_commit_time_us(db),
                                        .out = db->kept_causes},
                       command);
    }
    version_unpin(before);
}
