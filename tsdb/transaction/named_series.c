/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the series keys out of every kind of command and step that has some. */
#include "tsdb/transaction/named_series.h"
#include "proto/rollup_change.h"
#include "proto/table_steps.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/transaction/recall_step.h"
#include "tsdb/transaction/row_step.h"
#include "tsdb/transaction/step_walk.h"

static bool has_ended(const struct table *t)
{
    return t != NULL && series_set_ended(t->series) != NULL;
}

static void name_hashed(struct series_naming *n, const struct table *t, uint64_t hash,
                        struct bytes key)
{
    if (n->failure.code == ERR_OK && series_set_find_at(t->series, hash, key, n->index) == NULL) {
        n->failure.code = n->visit(n->context, t, hash, key, &n->failure);
    }
}

static void name_key(void *naming, const struct table *t, struct bytes key)
{
    if (has_ended(t)) {
        name_hashed(naming, t, series_key_hash(key), key);
    }
}

static void name_batch(struct series_naming *n, const struct write_batch *w)
{
    for (size_t i = 0, count = has_ended(w->table) ? w->series_count : 0; i < count; i++) {
        const struct write_series *s = &w->series[i];
        if (i + ((size_t)2 * SERIES_PREFETCH_DISTANCE) < count) {
            const struct write_series *ahead = s + SERIES_PREFETCH_DISTANCE;
            series_set_prefetch(w->table->series, ahead[SERIES_PREFETCH_DISTANCE].hash);
            series_set_prefetch_series(w->table->series, ahead->hash, ahead->key.size);
        }
        if (s->used) {
            name_hashed(n, w->table, s->hash, s->key);
        }
    }
}

static void name_changed_rows(struct series_naming *n, const struct catalog *catalog,
                              const struct step *step)
{
    struct command_object o = step_object(step);
    struct table *t = NULL;
    if (catalog_find(catalog, o.database, o.table, &t, NULL) != ERR_OK || !has_ended(t)) {
        return;
    }
    enum step_form form = step_traits(step->kind)->form;
    struct row_step rows = {.old.after_gaps = n->after_gaps};
    struct series_change change;
    struct err e;
    if ((form == STEP_FORM_WRITE &&
         write_batch_read(&rows.old, catalog, step->body, &e) == ERR_OK) ||
        (form == STEP_FORM_ROWS &&
         row_step_read(&rows, catalog, step, n->after_gaps, &e) == ERR_OK)) {
        name_batch(n, &rows.old);
    } else if (form == STEP_FORM_SERIES &&
               transaction_read_change(step->body, &change, &e) == ERR_OK) {
        struct cursor in = cursor_of(step->body);
        for (struct bytes key; transaction_next_key(&in, &key);) {
            name_key(n, t, key);
        }
        if (change.ids.size > 0 && n->visit_ids != NULL && n->failure.code == ERR_OK) {
            n->failure.code = n->visit_ids(n->context, t, change.ids, &n->failure);
        }
    }
    row_step_deinit(&rows);
}

static const struct table *source_of(const struct catalog *catalog, const struct table *view)
{
    return view != NULL && table_is_rollup(view)
               ? catalog_table_of_id(catalog, view->declared.rollup.source_id)
               : NULL;
}

static void name_changed_buckets(struct series_naming *n, const struct catalog *catalog,
                                 struct bytes body)
{
    struct rollup_change change;
    struct table *view = NULL;
    struct err e;
    if (rollup_change_read(body, &change, &e) != ERR_OK ||
        catalog_find(catalog, change.database, change.view, &view, &e) != ERR_OK ||
        !has_ended(source_of(catalog, view))) {
        return;
    }
    const struct table *source = source_of(catalog, view);
    struct cursor in = cursor_of(body);
    for (struct bytes key; rollup_change_next_key(&in, &key);) {
        name_key(n, source, key);
    }
    struct rollup_record record = {0};
    in = cursor_of(body);
    for (struct bytes encoded; rollup_change_next_record(&in, &encoded) &&
                               rollup_record_read(&record, view, source, encoded, &e) == ERR_OK;) {
        name_key(n, source, buf_bytes(&record.key));
    }
    rollup_record_deinit(&record);
}

static void name_refreshed(struct series_naming *n, const struct catalog *catalog,
                           struct bytes body)
{
    struct rollup_refresh r;
    if (rollup_refresh_read(body, &r, NULL) != ERR_OK) {
        return;
    }
    const struct table *source = source_of(catalog, catalog_table_of_id(catalog, r.view_id));
    for (struct cursor in = cursor_of(r.series); in.size > 0 && !in.bad; (void)cursor_blob(&in)) {
        name_key(n, source, cursor_blob(&in));
    }
}

void named_series_of_step(struct series_naming *n, const struct catalog *catalog,
                          const struct step *step)
{
    struct definition_step d;
    if (step_changes_rows(step->kind)) {
        name_changed_rows(n, catalog, step);
    } else if (step->kind == STEP_RECALL) {
        recall_step_visit_keys(catalog, step->body, name_key, n);
    } else if (step->kind == STEP_DEFINITION &&
               definition_step_read(step->body, &d, NULL) == ERR_OK &&
               d.command == COMMAND_ROLLUP) {
        name_changed_buckets(n, catalog, d.body);
    }
}

static void name_steps(struct series_naming *n, const struct catalog *catalog, struct bytes steps,
                       const struct write_batch *lone_write)
{
    struct step_walk walk = step_walk_begin(catalog, NULL, n->index);
    struct step step;
    struct err e;
    walk.is_lenient = true;
    for (struct cursor in = cursor_of(steps);
         in.size > 0 && step_walk_next(&walk, &in, &step, &e) == ERR_OK;) {
        if (step.kind == STEP_WRITE && lone_write != NULL) {
            name_batch(n, lone_write);
        } else {
            named_series_of_step(n, walk.catalog, &step);
        }
    }
    step_walk_end(&walk);
}

void named_series_of_command(struct series_naming *n, const struct catalog *catalog,
                             const struct command *command, struct parsed_write *parsed)
{
    struct bytes body = command->body;
    if (command->kind == COMMAND_WRITE) {
        const struct write_batch *w = parsed_write_batch(parsed, catalog, body);
        if (w != NULL) {
            name_batch(n, w);
        } else {
            name_changed_rows(n, catalog, &(struct step){STEP_WRITE, body});
        }
    } else if (command->kind == COMMAND_TRANSACTION) {
        name_steps(n, catalog, body,
                   parsed_write_batch(parsed, catalog, transaction_lone_write(body)));
    } else if (command->kind == COMMAND_ROLLUP) {
        name_changed_buckets(n, catalog, body);
    } else if (command->kind == COMMAND_ROLLUP_REFRESH) {
        name_refreshed(n, catalog, body);
    }
}
