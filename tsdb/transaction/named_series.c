/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the series keys out of every kind of command and step that has some. */
#include "tsdb/transaction/named_series.h"
#include "proto/rollup_change.h"
#include "tsdb/catalog/series.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/transaction/recall_step.h"
#include "tsdb/transaction/row_step.h"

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

static void name_rows(struct series_naming *n, const struct catalog *catalog,
                      const struct logged_effect *x)
{
    if (!has_ended(logged_effect_table(x, catalog))) {
        return;
    }
    struct row_step rows = {.old.after_gaps = n->after_gaps};
    struct err e;
    enum err_code code = x->kind == EFFECT_INSERT
                             ? write_batch_read(&rows.old, catalog, x->body, &e)
                             : row_step_read(&rows, catalog, &x->step, n->after_gaps, &e);
    if (code == ERR_OK) {
        name_batch(n, &rows.old);
    }
    row_step_deinit(&rows);
}

/* A delete without filters reads no ended file. */
static void name_filtered(struct series_naming *n, const struct catalog *catalog,
                          const struct logged_effect *x)
{
    struct scan_request r;
    struct err e;
    if (n->visit_filters == NULL ||
        scan_protobuf_read_delete(&r, catalog, x->body, n->after_gaps, &e) != ERR_OK) {
        return;
    }
    if (r.filter_count > 0 || x->kind == EFFECT_RETAG) {
        n->failure.code = n->visit_filters(n->context, &r, &n->failure);
    }
    scan_request_deinit(&r);
}

static void name_selected(struct series_naming *n, const struct catalog *catalog,
                          const struct logged_effect *x)
{
    const struct table *t = logged_effect_table(x, catalog);
    if (!has_ended(t) || n->failure.code != ERR_OK) {
        return;
    }
    struct cursor in = cursor_of(x->body);
    switch (x->series) {
    case SERIES_BY_KEYS:
        for (struct bytes key; transaction_next_key(&in, &key);) {
            name_key(n, t, key);
        }
        break;
    case SERIES_BY_IDS:
        if (n->visit_ids != NULL) {
            n->failure.code = n->visit_ids(n->context, t, x->ids, &n->failure);
        }
        break;
    case SERIES_BY_FILTERS:
        name_filtered(n, catalog, x);
        break;
    case SERIES_OF_TABLE:
        break;
    }
}

static const struct table *source_of(const struct catalog *catalog, const struct table *view)
{
    return view != NULL && table_is_rollup(view)
               ? catalog_table_of_id(catalog, view->declared.rollup.source_id)
               : NULL;
}

static void name_changed_buckets(struct series_naming *n, const struct catalog *catalog,
                                 const struct logged_effect *x)
{
    const struct table *view = logged_effect_table(x, catalog);
    const struct table *source = source_of(catalog, view);
    if (!has_ended(source)) {
        return;
    }
    struct cursor in = cursor_of(x->body);
    for (struct bytes key; rollup_change_next_key(&in, &key);) {
        name_key(n, source, key);
    }
    struct rollup_record record = {0};
    struct err e;
    in = cursor_of(x->body);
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

static void name_effect(struct series_naming *n, const struct catalog *catalog,
                        const struct logged_effect *x)
{
    switch (x->kind) {
    case EFFECT_INSERT:
    case EFFECT_UPDATE:
    case EFFECT_REMOVE:
        name_rows(n, catalog, x);
        break;
    case EFFECT_DELETE_RANGE:
    case EFFECT_RETAG:
        name_selected(n, catalog, x);
        break;
    case EFFECT_BUCKETS:
        name_changed_buckets(n, catalog, x);
        break;
    case EFFECT_REFRESH:
        name_refreshed(n, catalog, x->body);
        break;
    case EFFECT_RECALL:
        recall_step_visit_keys(catalog, x->body, name_key, n);
        break;
    case EFFECT_NONE:
        break;
    }
}

void named_series_of_step(struct series_naming *n, const struct catalog *catalog,
                          const struct step *step)
{
    const struct logged_effect x = logged_effect_of_step(step);
    name_effect(n, catalog, &x);
}

void named_series_of_command(struct series_naming *n, const struct catalog *catalog,
                             const struct command *command, struct parsed_write *parsed)
{
    struct step_walk walk = step_walk_begin(catalog, NULL, n->index);
    walk.is_lenient = true;
    struct effect_reader r = effect_reader_of(command, &walk);
    for (struct logged_effect x; effect_reader_next(&r, &x);) {
        const struct write_batch *w =
            x.kind == EFFECT_INSERT ? parsed_write_batch(parsed, catalog, x.body) : NULL;
        if (w != NULL) {
            name_batch(n, w);
        } else {
            name_effect(n, walk.catalog, &x);
        }
    }
    step_walk_end(&walk);
}
