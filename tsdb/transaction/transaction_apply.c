/* SPDX-License-Identifier: Apache-2.0 */
/* Validates and applies TRANSACTION commands. This file has the entry points and the second pass,
 * which changes the state once all checks have passed. */
#include "tsdb/transaction/transaction_apply.h"

#include "base/check.h"
#include "tsdb/apply/definitions.h"
#include "tsdb/apply/observers.h"
#include "tsdb/apply/row_insert.h"
#include "tsdb/apply/tag_change.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/effect/effect.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/state/loss_recovery.h"
#include "tsdb/state/sections.h"
#include "tsdb/transaction/conflicts.h"
#include "tsdb/transaction/transaction_size.h"
#include "tsdb/transaction/transaction_survey.h"

enum { MANIFEST_TOMBSTONE_SIZE = 8 }; /* approximate bytes of a tombstone in the manifest */

enum err_code transaction_check(const struct catalog *catalog, struct bytes body, struct err *e)
{
    struct write_batch batch = {0};
    struct transaction_survey s = {.walk = step_walk_begin(catalog, NULL, 1), .batch = &batch};
    s.walk.is_lenient = true;
    enum err_code code = transaction_survey_run(&s, body, e);
    transaction_survey_deinit(&s);
    write_batch_deinit(&batch);
    return code;
}

/* Parses a transaction that consists of a single write. Returns NULL for other transactions, and
 * for an invalid write, whose error the first pass reports later. */
static struct write_batch *parse_lone_write(const struct catalog *catalog, struct bytes body,
                                            struct parsed_write **parsed)
{
    struct bytes request = transaction_lone_write(body);
    if (request.size > 0 && parsed_write_batch(*parsed, catalog, request) == NULL) {
        parsed_write_close(*parsed);
        (void)!parsed_write_open(catalog, request, parsed, NULL);
    }
    return *parsed != NULL ? &(*parsed)->batch : NULL;
}

enum err_code transaction_validate(const struct version *v, struct bytes body,
                                   struct parsed_write **parsed, struct tsdb_load *load,
                                   struct err *e)
{
    struct transaction_size size = transaction_size_of(v->catalog, body);
    if (body.size > LIMIT_MESSAGE_SIZE_MAX || size.plain > LIMIT_MESSAGE_SIZE_MAX) {
        uint64_t strings =
            size.plain < TRANSACTION_MEMORY_SIZE_MAX ? size.plain : TRANSACTION_MEMORY_SIZE_MAX;
        uint64_t rows =
            size.rows > body.size ? size.rows : body.size; /* the log entries stay in memory too */
        uint64_t vgroups = (UINT64_C(1) << HASH_VGROUP_COUNT) - 1;
        vgroups |= size.has_ordinary_rows ? UINT64_C(1) << vgroup_number(VGROUP_ORDINARY) : 0;
        *load = (struct tsdb_load){vgroups, rows + strings};
        return ERR_OK;
    }
    struct write_batch batch = {0};
    struct transaction_survey s = {.walk = step_walk_begin(v->catalog, NULL, 1),
                                   .tombstones = v->tombstones,
                                   .batch = &batch,
                                   .parsed = parse_lone_write(v->catalog, body, parsed)};
    enum err_code code = transaction_survey_run(&s, body, e);
    if (code == ERR_OK) {
        *load = (struct tsdb_load){s.load.vgroups, size.rows + size.plain};
    }
    transaction_survey_deinit(&s);
    write_batch_deinit(&batch);
    return code;
}

/* --- the second pass --- */

struct progress {
    struct tsdb *db;
    uint64_t index;
    struct transaction_survey *survey;
    struct effect_context context;
    uint64_t step;    /* number of the current step, from 1 */
    bool has_removed; /* an earlier step has deleted or replaced rows */
    /* A step has frozen buckets of a materialized view, so the next delete is meant to leave them
     * unchanged. */
    bool has_frozen;
    /* Table whose materialized views deliberately keep their buckets through all later deletes
     * (ROLLUP_KEEP). */
    uint64_t kept_table_id;
    struct step_walk walk;
};

static void store_undeleted(struct progress *p, const struct write_batch *w, int64_t cutoff)
{
    for (size_t from = 0; from < w->row_count;) {
        bool deleted = false;
        size_t end = transaction_survey_run_end(p->survey, w, p->step, from, &deleted);
        if (!deleted) {
            row_insert_store_from(p->db, w, p->index, from, end, cutoff);
        }
        from = end;
    }
}

/* Advances the table's row id counter past the ids in the write, so that they are never reused. The
 * counter can lag if a new table assigned its ids locally, or if their reservation was lost. */
static void count_row_ids(struct tsdb *db, const struct write_batch *w)
{
    int64_t highest = 0;
    for (size_t row = 0; row < w->row_count; row++) {
        highest = write_batch_time(w, row) > highest ? write_batch_time(w, row) : highest;
    }
    struct counter counter = counters_get(db->versions.current->counters, w->table);
    if (highest > counter.value || (highest == counter.value && !counter.is_used)) {
        db_put_counter(db, w->table->id, (struct counter){highest, true});
    }
}

static void count_values(const struct progress *p, const struct write_batch *w)
{
    if (table_has_row_ids(w->table)) {
        count_row_ids(p->db, w);
    }
    if (p->survey->after_gaps) {
        loss_recovery_raise_sequences(p->db, w);
    }
}

static void apply_write(struct progress *p, const struct step *step)
{
    struct write_batch *w = p->survey->parsed;
    if (w == NULL) {
        w = &p->db->batch;
        enum err_code code =
            write_batch_read(w, p->db->versions.current->catalog, step->body, NULL);
        CHECK(code == ERR_OK);
    }
    struct effect x = effect_of_insert(w);
    x.is_copy = p->walk.basis.copies;
    row_insert_make_series(p->db, w, p->index);
    /* A write that follows a removal drops no rows, because it may be restoring existing ones. */
    if (!p->has_removed) {
        rollup_admit_insert(p->db->versions.current, &x);
    }
    store_undeleted(p, w, x.cutoff);
    count_values(p, w);
    observers_announce(&p->context, &x);
}

/* Returns the id of a series, or 0 if it needs no tombstone. A series that this log entry has
 * created has no older rows to hide. */
static uint64_t find_id(void *progress, const struct table *t, uint64_t hash, struct bytes key)
{
    const struct progress *p = progress;
    const struct series *s = series_set_find(t->series, hash, key);
    return s != NULL && s->index_created < p->index ? s->id : 0;
}

/* Adds the row tombstones to 'next', and makes it the current version. Takes 'next'. */
static void put_tombstones(struct progress *p, struct version next,
                           struct row_tombstones_draft *draft)
{
    db_grow_manifest(p->db, draft->count * MANIFEST_TOMBSTONE_SIZE);
    tombstones_set_rows(&next.tombstones,
                        row_tombstones_with(tombstones_of_rows(next.tombstones), draft, p->index));
    versions_put(&p->db->versions, next);
}

static void apply_recall(struct progress *p, const struct step *step)
{
    CHECK(step->kind == STEP_RECALL);
    const struct recall_step *recall = &p->survey->recalls[p->step - 1];
    struct row_tombstones_draft draft = {0};
    recall_step_draft(recall, &draft);
    if (draft.count > 0) {
        put_tombstones(p, versions_copy(&p->db->versions), &draft);
        store_undeleted(p, &recall->batch, INT64_MIN);
        observers_announce(&p->context, &(struct effect){.kind = EFFECT_RECALL,
                                                         .table = recall->batch.table,
                                                         .new = &recall->batch});
    }
}

static void apply_rows(struct progress *p, const struct step *step)
{
    struct row_step *change = &p->survey->changed;
    const struct version *now = p->db->versions.current;
    enum err_code code = row_step_read(change, now->catalog, step, p->survey->after_gaps, NULL);
    CHECK(code == ERR_OK);
    /* If the new row overrides the old row anyway, the tombstone is optional. It only helps the
     * vacuum to find the old row. */
    struct row_tombstones_draft draft = {0};
    bool tombstones =
        !change->updates || transaction_survey_needs_tombstones(p->survey, change->old.table) ||
        row_tombstones_count(tombstones_of_rows(now->tombstones)) < ROW_TOMBSTONES_MANY / 2;
    if (tombstones && !(change->updates && db_is_weakened(p->db, TSDB_WEAKEN_TIME_TOMBSTONES))) {
        row_step_draft(change, find_id, p, &draft);
    }
    put_tombstones(p, versions_copy(&p->db->versions), &draft);
    p->has_removed = true;
    if (change->updates) {
        row_insert_make_series(p->db, &change->new, p->index);
        store_undeleted(p, &change->new, INT64_MIN);
        count_values(p, &change->new); /* the log entry that inserted the row may be lost */
    }
    const struct effect x = {.kind = change->updates ? EFFECT_UPDATE : EFFECT_REMOVE,
                             .table = change->old.table,
                             .old = &change->old,
                             .new = change->updates ? &change->new : NULL,
                             .cutoff = INT64_MIN,
                             .old_count = change->old.row_count,
                             .old_size = change->old_size,
                             .keeps_buckets = change->old.table->id == p->kept_table_id};
    observers_announce(&p->context, &x);
}

/* Sets the series and the span of a delete. */
static void select_series(struct progress *p, const struct series_step *change, struct effect *x)
{
    const struct id_selection *ids = &change->ids;
    if (change->all_series) {
        x->series = (struct series_selection){.form = SERIES_OF_TABLE,
                                              .count = series_set_total(change->table->series)};
        x->span = (struct series_run){0, UINT64_MAX};
        return;
    }
    if (ids->run_count > 0) {
        x->series = (struct series_selection){
            .form = SERIES_BY_IDS, .count = ids->series_count, .ids = ids};
        x->span = (struct series_run){ids->runs[0].first, ids->runs[ids->run_count - 1].last};
        return;
    }
    x->series = (struct series_selection){.form = SERIES_BY_KEYS,
                                          .count = change->key_count,
                                          .keys = change->keys,
                                          .lasts = change->lasts};
    x->span = (struct series_run){UINT64_MAX, 0};
    bool has_buckets = rollup_is_source(p->db->versions.current, change->table->id);
    for (size_t i = 0; has_buckets && i < change->key_count; i++) {
        uint64_t id = find_id(p, change->table, series_key_hash(change->keys[i]), change->keys[i]);
        x->span.first = id != 0 && id < x->span.first ? id : x->span.first;
        x->span.last = id > x->span.last ? id : x->span.last;
    }
}

static void apply_delete(struct progress *p, const struct series_step *change)
{
    struct version next = versions_copy(&p->db->versions);
    struct row_tombstones_draft draft = {0};
    if (change->all_series || change->ids.run_count > 0) {
        db_grow_manifest(p->db, change->ids.run_count * sizeof *change->ids.runs);
        struct tombstones *before = next.tombstones;
        next.tombstones = series_step_hide_all(change, before, p->index);
        tombstones_unref(before);
    }
    series_step_draft(change, find_id, p, &draft);
    put_tombstones(p, next, &draft);
    p->has_removed = true;
    struct effect x = {.kind = EFFECT_DELETE_RANGE,
                       .table = change->table,
                       .times = {change->first, change->last},
                       .old_count = change->row_count,
                       .old_size = change->row_count * change->table->row_size,
                       .keeps_buckets = p->has_frozen || change->table->id == p->kept_table_id};
    select_series(p, change, &x);
    observers_announce(&p->context, &x);
    if (rollup_is_source(p->db->versions.current, change->table->id)) {
        p->has_frozen = false;
    }
}

static void apply_series(struct progress *p, const struct step *step)
{
    struct tsdb *db = p->db;
    struct series_step change;
    enum err_code code =
        series_step_init(&change, db->versions.current->catalog, step, p->survey->after_gaps, NULL);
    CHECK(code == ERR_OK);
    if (change.deletes) {
        apply_delete(p, &change);
    } else if (change.ids.run_count > 0) {
        tag_change_apply_ids(&p->context, change.table, &change.ids);
        catalog_unref(p->walk.catalog);
        p->walk.catalog = catalog_ref(db->versions.current->catalog);
    } else {
        tag_change_apply_to(&p->context, &change.values, change.keys, change.key_count);
    }
    series_step_deinit(&change);
}

static void apply_reservations(struct progress *p, const struct step *step)
{
    struct reservations_step keys;
    enum err_code code = reservations_step_read(step->body, &keys, NULL);
    CHECK(code == ERR_OK);
    reservations_record(&p->db->versions.current->active->reservations, &keys, p->index);
}

static void apply_buckets(struct progress *p, struct bytes body)
{
    const struct effect x = rollup_apply_change(&p->context, body);
    p->has_frozen = x.action == ROLLUP_FREEZE;
    if (x.action == ROLLUP_KEEP) {
        p->kept_table_id = x.table->declared.rollup.source_id;
    }
}

static void apply_definition(struct progress *p, const struct step *step)
{
    struct table_control k;
    if (step->kind == STEP_CONTROL && table_control_read(step->body, &k, NULL) == ERR_OK &&
        k.action == CONTROL_SET_COUNTER &&
        catalog_table_of_id(p->walk.catalog, k.table_id) != NULL) {
        db_put_counter(p->db, k.table_id, (struct counter){k.value, k.is_used});
    }
    struct definition_step d;
    if (step->kind == STEP_DEFINITION && definition_step_read(step->body, &d, NULL) == ERR_OK &&
        d.command == COMMAND_ROLLUP) {
        apply_buckets(p, d.body);
    }
    if (p->walk.access != p->db->versions.current->access) {
        db_put_access(p->db, access_ref(p->walk.access));
        sections_update(p->db);
    }
    if (p->walk.catalog != p->db->versions.current->catalog) {
        enum err_code code =
            definitions_install(p->db, catalog_ref(p->walk.catalog), p->index, NULL);
        CHECK(code == ERR_OK); /* the first pass has checked the tombstone limit */
        change_log_note_catalog(p->db);
    }
}

typedef void step_applier(struct progress *p, const struct step *step);
#define APPLIER(kind, number, version, form, action, rights, survey, check, add, apply)            \
    [kind] = (apply),
static step_applier *const appliers[] = {STEP_LIST(APPLIER)};

static void apply_all(struct progress *p, struct bytes body)
{
    const struct versions *versions = &p->db->versions;
    p->walk = step_walk_begin(versions->current->catalog, versions->current->access, p->index);
    p->walk.is_lenient = p->survey->after_gaps;
    struct cursor c = cursor_of(body);
    for (p->step = 1; c.size > 0; p->step++) {
        struct step step;
        enum err_code code = step_walk_next(&p->walk, &c, &step, NULL);
        CHECK(code == ERR_OK);
        if (appliers[step.kind] != NULL) {
            appliers[step.kind](p, &step);
        }
        CHECK(p->walk.catalog == versions->current->catalog);
    }
    step_walk_end(&p->walk);
}

enum err_code transaction_apply(struct tsdb *db, struct bytes body, struct parsed_write *parsed,
                                struct tsdb_result *result, struct err *e)
{
    uint64_t index = result->index;
    struct transaction_survey s = {
        .walk = step_walk_begin(db->versions.current->catalog, db->versions.current->access, index),
        .reservations = &db->versions.current->active->reservations,
        .checkpoint_index = db_is_weakened(db, TSDB_WEAKEN_OLD_CHECKS) ? 0 : db_last_checkpoint(db),
        .ignores_rivals = db_is_weakened(db, TSDB_WEAKEN_RESERVATIONS),
        .tombstones = db->versions.current->tombstones,
        .db = db,
        .after_gaps = index <= db->gaps_until,
        .rule = memtable_rule(db->versions.current->active->tables[0]),
        .batch = &db->batch,
        .parsed =
            parsed_write_batch(parsed, db->versions.current->catalog, transaction_lone_write(body)),
    };
    s.walk.is_lenient = s.after_gaps;
    s.walk.ignores_versions = db_is_weakened(db, TSDB_WEAKEN_TABLE_VERSIONS);
    enum err_code code = transaction_survey_run(&s, body, e);
    s.tombstones = NULL; /* the pointer would dangle: the second pass replaces the tombstones */
    if (code == ERR_OK && s.stamp.snapshot != 0) {
        code = conflicts_check(db, body, s.stamp.snapshot, index, e);
    }
    if (code == ERR_OK && (s.series_count > 0 || s.series_size > 0)) {
        code = row_insert_check_room(db, s.series_count, s.series_size, e);
    }
    if (code == ERR_OK && s.cold.code != ERR_OK) {
        result->cold = true;
        code = err_set(e, s.cold.code, "%s", s.cold.text);
    }
    if (code == ERR_OK) {
        struct progress p = {
            .db = db,
            .index = index,
            .survey = &s,
            .context = {db, index, s.stamp.id != 0 ? s.stamp.id : index, &result->losses}};
        apply_all(&p, body);
        result->rows = s.rows;
    }
    transaction_survey_deinit(&s);
    return code;
}
