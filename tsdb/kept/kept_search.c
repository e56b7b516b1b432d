/* SPDX-License-Identifier: Apache-2.0 */
/* Finds lost definitions by comparing two catalogs, and lost rows by reading the command. */
#include "tsdb/kept/kept_search.h"

#include "proto/archive_event.h"
#include "proto/cluster_version.h"
#include "proto/rollup_change.h"
#include "proto/row_change.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/kept/kept_rows.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/state/db.h"
#include "tsdb/transaction/step_walk.h"

enum {
    OVERDUE_MS = 60 * 60 * 1000,
    OVERDUE_SHARE = 128, /* rows always expire late by less than this share of the retention */
    ESTIMATES_MAX = 256, /* each visits all parts, so further tables only count their series */
};

struct search {
    const struct version *before;
    const struct catalog *after;
    uint64_t index; /* of the command; 0: it is not proposed yet */
    uint64_t checkpoint_index;
    uint64_t time_us;
    size_t estimate_count;
    struct kept_causes *out;
};

/* Whether the checkpoint before the command has the table, and users can see it. */
static bool is_protected(const struct search *s, const struct table *t)
{
    return !t->declared.is_filling && !database_is_hidden(bytes_str(t->database)) &&
           (s->index == 0 || t->index_created <= s->checkpoint_index || t->declared.origin_id != 0);
}

static const struct table *find_table(const struct search *s, struct bytes database,
                                      struct bytes name)
{
    struct table *t = NULL;
    if (catalog_find(s->before->catalog, database, name, &t, NULL) != ERR_OK) {
        /* The transaction may have renamed it. */
        t = catalog_find(s->after, database, name, &t, NULL) == ERR_OK
                ? catalog_relation(s->before->catalog, table_relation_id(t))
                : NULL;
    }
    return t != NULL && is_protected(s, t) && series_set_total(t->series) > 0 ? t : NULL;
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

static void add(struct search *s, enum kept_kind kind, const struct table *t, uint64_t row_count)
{
    struct kept_cause c = cause_of(s, kind);
    t = owner_of(s, t);
    c.row_count = row_count;
    memcpy(c.database, t->database, sizeof c.database);
    if (kind != KEPT_DROP_DATABASE) {
        c.relation_id = table_relation_id(t);
        memcpy(c.name, t->name, sizeof c.name);
    }
    if (kind == KEPT_RETENTION) {
        const struct table *now = catalog_relation(s->after, c.relation_id);
        c.retention_ms = now != NULL ? now->retention_ms : 0;
    }
    const struct kept_cause *like = kept_causes_find(s->out, &c);
    bool is_known = like != NULL && like->index == s->index && kind != KEPT_DROP_DATABASE;
    c.has_gap = s->index > s->checkpoint_index + 1 && !is_known &&
                kept_rows_are_newer(s->before, t, s->index);
    kept_causes_add(s->out, &c);
}

static void add_whole(struct search *s, enum kept_kind kind, const struct table *t)
{
    add(s, kind, t, estimate(s, t, INT64_MIN, INT64_MAX));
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

static bool has_shorter_retention(const struct table *t, const struct table *now)
{
    return now->retention_ms != 0 && (t->retention_ms == 0 || now->retention_ms < t->retention_ms ||
                                      now->retention_start_ms < t->retention_start_ms);
}

static void compare_table(struct search *s, const struct table *t)
{
    const struct table *now = catalog_relation(s->after, table_relation_id(t));
    if (now == t || !is_protected(s, t)) {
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
    } else if (table_is_base_table(t) && now->id != t->id && series_set_total(t->series) > 0) {
        add_whole(s, KEPT_REWRITE, t);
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

static void search_buckets(struct search *s, struct bytes body)
{
    struct rollup_change c;
    if (rollup_change_read(body, &c, NULL) != ERR_OK ||
        (c.action != ROLLUP_RECOMPUTE && c.action != ROLLUP_DELETE)) {
        return;
    }
    const struct table *t = find_table(s, c.database, c.view);
    if (t != NULL) {
        add(s, c.action == ROLLUP_DELETE ? KEPT_DELETE : KEPT_RECOMPUTE, t,
            estimate(s, t, c.first, c.last));
    }
}

static void search_request(struct search *s, const struct command *command)
{
    struct command_object o = command_object(command);
    const struct table *t = find_table(s, o.database, o.table);
    bool has_from = false;
    bool has_until = false;
    uint64_t from = 0;
    uint64_t until = 0;
    const struct wire_target fields[] = {
        wire_to_bool(PB_DELETE_REQUEST_HAS_FROM, &has_from),
        wire_to_fixed64(PB_DELETE_REQUEST_FROM, &from),
        wire_to_bool(PB_DELETE_REQUEST_HAS_UNTIL, &has_until),
        wire_to_fixed64(PB_DELETE_REQUEST_UNTIL, &until),
    };
    if (t != NULL && command->kind == COMMAND_SET_TAGS) {
        add(s, KEPT_UPDATE, t, 1);
    } else if (t != NULL && WIRE_READ(command->body, fields)) {
        add(s, KEPT_DELETE, t,
            estimate(s, t, has_from ? (int64_t)from : INT64_MIN,
                     has_until ? (int64_t)until : INT64_MAX));
    }
}

static void search_range(struct search *s, struct bytes body)
{
    struct series_change c;
    if (transaction_read_change(body, &c, NULL) != ERR_OK ||
        (!c.all_series && c.key_count == 0 && c.row_count == 0)) {
        return;
    }
    const struct table *t = find_table(s, c.database, c.table);
    bool truncates = c.all_series && c.first == INT64_MIN && c.last == INT64_MAX;
    if (t != NULL) {
        add(s, truncates ? KEPT_TRUNCATE : KEPT_DELETE, t,
            c.row_count != 0 ? c.row_count : estimate(s, t, c.first, c.last));
    }
}

/* The rows that a step changes one by one, or the series whose tags it changes. */
static uint64_t count_edits(const struct step *step)
{
    struct row_change rows;
    struct series_change tags;
    if (step->kind == STEP_SET_TAGS && transaction_read_change(step->body, &tags, NULL) == ERR_OK) {
        return tags.key_count > 0 ? tags.key_count : KEPT_SMALL_ROWS_MAX + 1;
    }
    return step_traits(step->kind)->form == STEP_FORM_ROWS &&
                   row_change_read(step, &rows, NULL) == ERR_OK
               ? rows.row_count
               : 0;
}

static void search_edits(struct search *s, struct bytes steps, bool is_small)
{
    struct cursor c = cursor_of(steps);
    struct step step;
    while (c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        uint64_t count = count_edits(&step);
        if (count == 0) {
            continue;
        }
        struct command_object o = step_object(&step);
        const struct table *t = find_table(s, o.database, o.table);
        if (t != NULL && is_small) {
            const struct kept_cause small = cause_of(s, KEPT_SMALL_CHANGE);
            kept_causes_add(s->out, &small);
            return;
        }
        if (t != NULL) {
            add(s, step.kind == STEP_REMOVE_ROWS ? KEPT_DELETE : KEPT_UPDATE, t, count);
        }
    }
}

static void search_steps(struct search *s, struct bytes steps)
{
    struct cursor c = cursor_of(steps);
    struct step step;
    struct definition_step d;
    struct stamp stamp = {0};
    uint64_t edit_count = 0;
    while (c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        edit_count += count_edits(&step);
        if (step.kind == STEP_DELETE) {
            search_range(s, step.body);
        } else if (step.kind == STEP_STAMP) {
            (void)!transaction_read_stamp(step.body, &stamp, NULL);
        } else if (step.kind == STEP_DEFINITION &&
                   definition_step_read(step.body, &d, NULL) == ERR_OK &&
                   d.command == COMMAND_ROLLUP) {
            search_buckets(s, d.body);
        }
    }
    bool is_small = stamp.is_later_batch || (!stamp.is_wide && edit_count <= KEPT_SMALL_ROWS_MAX);
    if (edit_count > 0 && (!is_small || s->index != 0)) {
        search_edits(s, steps, is_small);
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
        if (t->retention_ms == 0 || !is_protected(s, t)) {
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

static void search_point(struct search *s, struct bytes body)
{
    struct archive_event event;
    if (archive_event_read(body, &event, NULL) == ERR_OK && event.kind == ARCHIVE_POINT) {
        struct kept_cause c = cause_of(s, KEPT_RESTORE_POINT);
        memcpy(c.name, event.text.data, event.text.size);
        c.has_gap = s->index > s->checkpoint_index + 1 && memory_row_count(s->before->active) > 0;
        c.row_count = KEPT_SMALL_ROWS_MAX + 1; /* it outranks the changes of small tables */
        kept_causes_add(s->out, &c);
    }
}

static void search_command(struct search *s, const struct command *command)
{
    if (command->kind == COMMAND_EXPIRE) {
        search_expiry(s, command->body);
        return;
    }
    if (command->kind == COMMAND_TRANSACTION) {
        search_steps(s, command->body);
    } else if (command->kind == COMMAND_DELETE || command->kind == COMMAND_SET_TAGS) {
        search_request(s, command);
    } else if (command->kind == COMMAND_ROLLUP) {
        search_buckets(s, command->body);
    } else if (command->kind == COMMAND_ARCHIVE) {
        search_point(s, command->body);
    }
    compare_catalogs(s);
}

static bool may_lose_definitions(enum command_kind kind)
{
    return kind == COMMAND_DROP_DATABASE || kind == COMMAND_DROP_TABLE ||
           kind == COMMAND_ALTER_TABLE || kind == COMMAND_KEEP_HISTORY;
}

/* Returns NULL if the command can have no cause. */
static struct version *pin_for(struct tsdb *db, enum command_kind kind)
{
    bool may_lose = may_lose_definitions(kind) || kind == COMMAND_SET_TAGS ||
                    kind == COMMAND_ARCHIVE || command_has(kind, COMMAND_MAY_EMPTY_SERIES);
    if (!may_lose || tsdb_cluster_version(db) < CLUSTER_VERSION_5) {
        return NULL;
    }
    struct version *v = versions_pin(&db->versions);
    if (settings_value(v->settings, SETTING_KEY_CHECKPOINT_KEEP) == 0) {
        version_unpin(v);
        return NULL;
    }
    return v;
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
    struct cursor c = cursor_of(command->body);
    struct step step;
    w.is_lenient = true;
    for (bool goes_on = command->kind == COMMAND_TRANSACTION; goes_on && c.size > 0;) {
        goes_on = step_walk_next(&w, &c, &step, &e) == ERR_OK;
    }
    after = catalog_ref(w.catalog);
    step_walk_end(&w);
    return after;
}

void kept_search_predict(struct tsdb *db, const struct command *command, struct kept_causes *out)
{
    struct version *before = pin_for(db, command->kind);
    if (before != NULL) {
        struct catalog *after = predict_catalog(before->catalog, command);
        search_command(&(struct search){.before = before, .after = after, .out = out}, command);
        catalog_unref(after);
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
        search_command(&(struct search){.before = before,
                                        .after = db->versions.current->catalog,
                                        .index = index,
                                        .checkpoint_index = db_last_checkpoint(db),
                                        .time_us = tsdb_commit_time_us(db),
                                        .out = db->kept_causes},
                       command);
    }
    version_unpin(before);
}
