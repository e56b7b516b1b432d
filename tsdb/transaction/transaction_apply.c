/* SPDX-License-Identifier: Apache-2.0 */
/* Validates and applies TRANSACTION commands. This file has the entry points and the second pass,
 * which changes the state once all checks have passed. */
#include "tsdb/transaction/transaction_apply.h"

#include "base/check.h"
#include "tsdb/apply/definitions.h"
#include "tsdb/apply/future_rows.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/apply/row_insert.h"
#include "tsdb/apply/tag_change.h"
#include "tsdb/changes/change_capture.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_policy.h"
#include "tsdb/state/loss_recovery.h"
#include "tsdb/state/sections.h"
#include "tsdb/transaction/conflicts.h"
#include "tsdb/transaction/transaction_size.h"
#include "tsdb/transaction/transaction_survey.h"
#include "tsdb/vacuum/vacuum.h"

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
    struct write_losses *losses;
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

/* Stores the rows of a write, and returns the cutoff time before which rows were dropped. Only a
 * plain insert drops rows, because a write that follows a removal may be restoring existing
 * rows. */
static int64_t store_rows(struct progress *p, struct write_batch *w)
{
    int64_t cutoff = INT64_MIN;
    row_insert_make_series(p->db, w, p->index);
    if (p->has_removed) {
        rollup_note_rows(p->db, w, p->index);
    } else {
        cutoff = rollup_admit_insert(p->db, w, p->index);
    }
    store_undeleted(p, w, cutoff);
    return cutoff;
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
    int64_t cutoff = store_rows(p, w);
    count_values(p, w);
    if (!p->walk.basis.copies) {
        int64_t floor =
            write_losses_count(p->losses, w, rollup_expiry_time_us(p->db, w->table), cutoff);
        loss_account_examine(p->db, w, floor, p->losses);
        future_rows_count(p->db, w, p->losses);
        rollup_count_frozen(p->db, w, cutoff, p->losses);
        rollup_count_followed_rows(p->db, w, cutoff, p->losses);
        change_capture_insert(p->db, w, cutoff);
    }
}

/* Returns the id of a series, or 0 if it needs no tombstone. A series that this log entry has
 * created has no older rows to hide. */
static uint64_t find_id(void *progress, const struct table *t, uint64_t hash, struct bytes key)
{
    const struct progress *p = progress;
    const struct series *s = series_set_find(t->series, hash, key);
    return s != NULL && s->index_created < p->index ? s->id : 0;
}

static void add_tombstones(struct progress *p, struct version *next,
                           struct row_tombstones_draft *draft)
{
    db_grow_manifest(p->db, draft->count * MANIFEST_TOMBSTONE_SIZE);
    tombstones_set_rows(&next->tombstones,
                        row_tombstones_with(tombstones_of_rows(next->tombstones), draft, p->index));
}

/* Applies a recall step, which brings stored rows back into memory. No row changes, so neither the
 * change stream nor materialized views are notified. */
static void apply_recall(struct progress *p, const struct step *step)
{
    CHECK(step->kind == STEP_RECALL);
    const struct recall_step *recall = &p->survey->recalls[p->step - 1];
    struct row_tombstones_draft draft = {0};
    recall_step_draft(recall, &draft);
    if (draft.count > 0) {
        struct version next = versions_copy(&p->db->versions);
        add_tombstones(p, &next, &draft);
        versions_put(&p->db->versions, next);
        store_undeleted(p, &recall->batch, INT64_MIN);
    }
}

/* Adds the tombstones and the undo list entry to 'next', and makes it the current version. Takes
 * ownership of 'next'. */
static void put_deletion(struct progress *p, struct version next,
                         struct row_tombstones_draft *draft, struct undo_entry change)
{
    add_tombstones(p, &next, draft);
    change.transaction_id = p->survey->stamp.id != 0 ? p->survey->stamp.id : p->index;
    change.index = p->index;
    p->has_removed = true;
    vacuum_note_change(&next, &change);
    versions_put(&p->db->versions, next);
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
    put_deletion(p, versions_copy(&p->db->versions), &draft,
                 (struct undo_entry){.table_id = change->old.table->id,
                                     .row_count = change->old.row_count,
                                     .size = change->old_size});
    if (change->updates) {
        (void)store_rows(p, &change->new);
        count_values(p, &change->new); /* the log entry that inserted the row may be lost */
        write_losses_count_expired(p->losses, &change->new,
                                   rollup_expiry_time_us(p->db, change->new.table));
        rollup_count_frozen(p->db, &change->new, INT64_MIN, p->losses);
    } else {
        rollup_note_rows(p->db, &change->old, p->index);
    }
    if (!change->updates && change->old.table->id != p->kept_table_id) {
        rollup_count_frozen_removal(p->db, &change->old, p->losses);
    }
    rollup_count_followed_rows(p->db, &change->old, INT64_MIN, p->losses);
    change_capture_rows(p->db, &change->old, change->updates ? &change->new : NULL);
}

static void tombstone_buckets(struct progress *p, const struct series_step *change)
{
    if (!rollup_is_source(p->db->versions.current, change->table->id)) {
        return;
    }
    struct rollup_mark tombstone = rollup_mark_of_all(p->db, p->index, change->first, change->last);
    if (change->ids.run_count > 0) {
        tombstone.series_first = change->ids.runs[0].first;
        tombstone.series_last = change->ids.runs[change->ids.run_count - 1].last;
    } else if (!change->all_series) {
        tombstone.series_first = UINT64_MAX;
        tombstone.series_last = 0;
    }
    for (size_t i = 0; !change->all_series && i < change->key_count; i++) {
        uint64_t id = find_id(p, change->table, series_key_hash(change->keys[i]), change->keys[i]);
        if (id != 0 && id < tombstone.series_first) {
            tombstone.series_first = id;
        }
        tombstone.series_last = id > tombstone.series_last ? id : tombstone.series_last;
        tombstone.last = change->lasts[i] > tombstone.last ? change->lasts[i] : tombstone.last;
    }
    rollup_note_delete(p->db, change->table->id, tombstone);
    struct time_range times = {tombstone.first, tombstone.last};
    if (!p->has_frozen && change->table->id != p->kept_table_id) {
        rollup_count_frozen_delete(p->db, change->table->id, times, p->losses);
    }
    rollup_count_followed_range(p->db, change->table->id, times, p->losses);
    p->has_frozen = false;
}

static void apply_delete(struct progress *p, const struct series_step *change)
{
    struct version next = versions_copy(&p->db->versions);
    struct row_tombstones_draft draft = {0};
    struct undo_entry entry = {.table_id = change->table->id,
                               .row_count = change->row_count,
                               .size = change->row_count * change->table->row_size};
    if (change->all_series || change->ids.run_count > 0) {
        db_grow_manifest(p->db, change->ids.run_count * sizeof *change->ids.runs);
        struct tombstones *before = next.tombstones;
        next.tombstones = series_step_hide_all(change, before, p->index);
        tombstones_unref(before);
    }
    if (change->row_count == 0) {
        entry.series_count = change->all_series ? series_set_total(change->table->series)
                                                : change->key_count + change->ids.series_count;
        entry.first = change->first;
        entry.last = change->last;
    }
    series_step_draft(change, find_id, p, &draft);
    put_deletion(p, next, &draft, entry);
    tombstone_buckets(p, change);
}

static void capture_delete(struct tsdb *db, const struct series_step *s)
{
    if (s->first > s->last) {
        return;
    }
    if (s->all_series) {
        change_capture_delete_all(db, s->table, s->first, s->last);
    } else if (s->ids.run_count > 0) {
        change_capture_delete_ids(db, s->table, &s->ids, s->first, s->last);
    } else {
        change_capture_delete_keys(db, s->table, s->keys, s->key_count, s->first, s->lasts);
    }
}

static void apply_series(struct progress *p, const struct step *step)
{
    struct tsdb *db = p->db;
    struct series_step change;
    enum err_code code =
        series_step_init(&change, db->versions.current->catalog, step, p->survey->after_gaps, NULL);
    CHECK(code == ERR_OK);
    if (step->kind == STEP_DELETE) {
        capture_delete(db, &change);
        apply_delete(p, &change);
    } else if (change.ids.run_count > 0) {
        tag_change_apply_ids(db, change.table, &change.ids, p->index);
        catalog_unref(p->walk.catalog);
        p->walk.catalog = catalog_ref(db->versions.current->catalog);
    } else {
        tag_change_apply_to(db, &change.values, change.keys, change.key_count, p->index);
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
    struct rollup_change change;
    enum err_code code = rollup_change_read(body, &change, NULL);
    CHECK(code == ERR_OK);
    rollup_count_change(p->db, &change, p->losses);
    p->has_frozen = rollup_apply_change(p->db, body, p->index) == ROLLUP_FREEZE;
    const struct table *view = catalog_table_of_id(p->walk.catalog, change.view_id);
    if (change.action == ROLLUP_KEEP && view != NULL) {
        p->kept_table_id = view->declared.rollup.source_id;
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
        struct progress p = {.db = db, .index = index, .survey = &s, .losses = &result->losses};
        apply_all(&p, body);
        result->rows = s.rows;
    }
    transaction_survey_deinit(&s);
    return code;
}
