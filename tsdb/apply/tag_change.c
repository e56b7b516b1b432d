/* SPDX-License-Identifier: Apache-2.0 */
/* Validates and applies changes to the non-primary tags of existing series. */
#include "tsdb/apply/tag_change.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "tsdb/apply/observers.h"
#include "tsdb/apply/row_insert.h"
#include "tsdb/apply/waking.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/catalog/series.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/effect/effect.h"
#include "tsdb/ended/ended_retag.h"
#include "tsdb/ended/id_selection.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/query/series_search.h"

struct change {
    struct scan_request request; /* selects the series to change */
    struct tag_values values;
};

static void close_change(struct change *c)
{
    tag_values_deinit(&c->values);
    scan_request_deinit(&c->request);
}

static enum err_code open_change(struct change *c, const struct catalog *catalog,
                                 struct bytes request, struct err *e)
{
    *c = (struct change){0};
    enum err_code code = scan_protobuf_read_delete(&c->request, catalog, request, false, e);
    if (code != ERR_OK) {
        return code;
    }
    code = tag_values_init(&c->values, c->request.table, request, PB_SET_TAGS_REQUEST_VALUES, e);
    if (code != ERR_OK) {
        close_change(c);
    }
    return code;
}

enum err_code tag_change_check(const struct catalog *catalog, struct bytes request, struct err *e)
{
    struct change c;
    enum err_code code = open_change(&c, catalog, request, e);
    if (code == ERR_OK) {
        close_change(&c);
    }
    return code;
}

/* --- announcing a change --- */

enum { PORTION_SIZE = 64 * LIMIT_KIB };

/* The fields of an EFFECT_RETAG that is being collected. */
struct report {
    const struct effect_context *context;
    const struct table *table;
    struct series_run span;
    struct buf retags;
};

static const struct series_run no_series = {UINT64_MAX, 0};

static void announce(struct report *r, struct series_run span)
{
    observers_announce(r->context, &(struct effect){.kind = EFFECT_RETAG,
                                                    .table = r->table,
                                                    .span = span,
                                                    .retags = buf_bytes(&r->retags)});
    buf_reset(&r->retags);
}

static void report_series(struct report *r, uint64_t id, struct bytes before, struct bytes after)
{
    r->span.first = id < r->span.first ? id : r->span.first;
    r->span.last = id > r->span.last ? id : r->span.last;
    if (change_log_is_recording(r->context->db)) {
        buf_put_blob(&r->retags, before);
        buf_put_blob(&r->retags, after);
    }
    if (r->retags.size >= PORTION_SIZE) {
        announce(r, no_series);
    }
}

static void end_report(struct report *r)
{
    if (r->span.first <= r->span.last) {
        announce(r, r->span);
    }
    buf_deinit(&r->retags);
}

/* --- applying a change --- */

static void set_tags(struct tsdb *db, struct series_set *set, struct series *s, uint64_t index,
                     struct bytes tags)
{
    size_t size = sizeof(struct changed_tags) + series_tags(s, UINT64_MAX).size;
    versions_discard(&db->versions, series_set_tags(set, s, index, tags), size, mem_free);
}

/* Returns the next matching series that is active or woken, or NULL. */
static struct series *next_in_memory(struct series_search *search, size_t *woken_at)
{
    const struct scan_request *r = search->request;
    const struct series_set *set = r->table->series;
    if (series_search_next(search) != NULL) {
        return active_series_at(set, series_search_position(search));
    }
    while (!r->empty && *woken_at < series_set_woken_count(set, UINT64_MAX)) {
        struct series *s = series_set_woken(set, (*woken_at)++)->series;
        if (scan_request_matches(r, s)) {
            return s;
        }
    }
    return NULL;
}

/* Changes the tags of the matching series in memory, unless it is a dry run.
 * Returns the number of matching series, and sets *size to the growth of their tags in bytes. */
static uint64_t visit(const struct effect_context *context, const struct change *c, bool is_dry,
                      int64_t *size)
{
    struct tsdb *db = context->db;
    uint64_t index = context->index;
    struct series_set *set = c->request.table->series;
    struct series_search search;
    struct buf tags = {0};
    struct report report = {context, c->request.table, no_series, {0}};
    uint64_t found = 0;
    *size = 0;
    series_search_init_active_now(&search, &c->request);
    size_t woken_at = 0;
    for (struct series *s; (s = next_in_memory(&search, &woken_at)) != NULL;) {
        found++;
        if (tag_values_change(&c->values, series_tags(s, UINT64_MAX), &tags)) {
            *size += (int64_t)tags.size - (int64_t)series_tags(s, UINT64_MAX).size;
            if (!is_dry) {
                report_series(&report, s->id, series_tags(s, UINT64_MAX), buf_bytes(&tags));
                set_tags(db, set, s, index, buf_bytes(&tags));
            }
        }
    }
    series_search_deinit(&search);
    buf_deinit(&tags);
    end_report(&report);
    return found;
}

static void end_change(struct tsdb *db, struct series_set *set, uint64_t index, int64_t size)
{
    series_set_resize(set, size);
    void *past = series_set_forget_past(set, index);
    versions_discard(&db->versions, past, series_past_size(past), series_free_past);
    db->series_size += (uint64_t)size;
    db_grow_manifest(db, size > 0 ? (uint64_t)size : 0);
    /* A new version lets the old tags be freed. */
    versions_put(&db->versions, versions_copy(&db->versions));
}

void tag_change_apply_to(const struct effect_context *context, const struct tag_values *values,
                         const struct bytes *keys, size_t key_count)
{
    struct tsdb *db = context->db;
    uint64_t index = context->index;
    struct series_set *set = values->table->series;
    struct buf tags = {0};
    struct report report = {context, values->table, no_series, {0}};
    int64_t size = 0;
    for (size_t i = 0; i < key_count; i++) {
        struct series *s = series_set_find(set, series_key_hash(keys[i]), keys[i]);
        if (s != NULL && tag_values_change(values, series_tags(s, UINT64_MAX), &tags)) {
            size += (int64_t)tags.size - (int64_t)series_tags(s, UINT64_MAX).size;
            report_series(&report, s->id, series_tags(s, UINT64_MAX), buf_bytes(&tags));
            set_tags(db, set, s, index, buf_bytes(&tags));
        }
    }
    buf_deinit(&tags);
    end_report(&report);
    end_change(db, set, index, size);
}

void tag_change_erase_dropped(struct tsdb *db, const struct table *t, uint64_t index)
{
    if (t->tag_id_next == t->tag_count) {
        return; /* no tag of this table was ever dropped */
    }
    struct tag_values unchanged;
    enum err_code code = tag_values_init(&unchanged, t, (struct bytes){0}, 0, NULL);
    CHECK(code == ERR_OK);
    struct buf tags = {0};
    int64_t size = 0;
    const struct resident_series all = resident_series_of(t->series, index);
    for (size_t i = 0; i < all.count; i++) {
        struct series *s = resident_series_at(&all, i);
        if (tag_values_change(&unchanged, series_tags(s, UINT64_MAX), &tags)) {
            size += (int64_t)tags.size - (int64_t)series_tags(s, UINT64_MAX).size;
            set_tags(db, t->series, s, index, buf_bytes(&tags));
        }
    }
    buf_deinit(&tags);
    tag_values_deinit(&unchanged);
    end_change(db, t->series, index, size);
}

/* --- ended series --- */

/* Appends the change in the form of tsdb/ended/ended_retag.h. */
static void put_retag(const struct change *c, uint64_t index, struct buf *out)
{
    const struct scan_request *r = &c->request;
    struct buf tags = {0};
    struct buf values = {0};
    for (const struct scan_filter *f = r->filters; f < r->filters + r->filter_count; f++) {
        buf_reset(&values);
        for (size_t i = 0; i < f->count; i++) {
            buf_put_blob(&values, f->any_of[i]);
        }
        tags_put(&tags, r->table->tags[f->position].id, buf_bytes(&values));
    }
    buf_put_varint(out, index);
    buf_put_blob(out, buf_bytes(&tags));
    ended_retag_put_assignment(&c->values, out);
    buf_deinit(&tags);
    buf_deinit(&values);
}

/* Takes 'ended'. */
static void put_retagged(struct tsdb *db, const struct table *t, struct ended_set *ended,
                         uint64_t index)
{
    struct series_set *set =
        series_set_edit(t->series, &(struct series_edit){.ended = ended, .retagged_index = index});
    struct version v = versions_copy(&db->versions);
    catalog_unref(v.catalog);
    v.catalog = catalog_with_table(db->versions.current->catalog, table_with_series(t, set));
    versions_put(&db->versions, v);
}

/* Leaves the change to the readers of the ended files at 'positions'. */
static void retag_files(struct tsdb *db, const struct change *c, const struct id_list *positions,
                        uint64_t index)
{
    const struct table *t = c->request.table;
    struct ended_set *ended = ended_set_copy(series_set_ended(t->series));
    for (size_t i = 0; i < positions->count; i++) {
        struct ended_file *f = &ended->files[positions->items[i]];
        put_retag(c, index, &f->retags);
        f->stale_index = index < f->stale_index ? index : f->stale_index;
    }
    put_retagged(db, t, ended, index);
}

static void report_ended(struct report *report, const struct id_selection *ids)
{
    struct tsdb *db = report->context->db;
    const struct tsdb_view now = view_of_current(versions_pin(&db->versions));
    struct ended_scan scan;
    struct buf tags = {0};
    ended_scan_init(&scan, &now, report->table, id_selection_choice(ids));
    for (const struct series *s; (s = ended_scan_next(&scan)) != NULL;) {
        if (scan.woken == NULL && id_selection_retag(ids, s, &tags)) {
            report_series(report, s->id, scan.record.tags, buf_bytes(&tags));
        }
    }
    (void)!ended_scan_end(&scan, &db->ended_failure);
    version_unpin(now.version);
    buf_deinit(&tags);
}

void tag_change_apply_ids(const struct effect_context *context, const struct table *t,
                          const struct id_selection *ids)
{
    struct tsdb *db = context->db;
    uint64_t index = context->index;
    CHECK(ids->run_count > 0);
    const struct series_run span = {ids->runs[0].first, ids->runs[ids->run_count - 1].last};
    struct report report = {context, t, span, {0}};
    struct buf tags = {0};
    int64_t size = 0;
    size_t at = 0;
    for (struct series *s; (s = id_selection_next_in_memory(ids, t->series, &at)) != NULL;) {
        if (id_selection_retag(ids, s, &tags)) {
            size += (int64_t)tags.size - (int64_t)series_tags(s, UINT64_MAX).size;
            report_series(&report, s->id, series_tags(s, UINT64_MAX), buf_bytes(&tags));
            set_tags(db, t->series, s, index, buf_bytes(&tags));
        }
    }
    buf_deinit(&tags);
    if (change_log_is_recording(db)) {
        report_ended(&report, ids);
    }
    end_report(&report);
    end_change(db, t->series, index, size);
    if (series_set_ended(t->series) != NULL) {
        struct ended_set *ended = ended_set_copy(series_set_ended(t->series));
        db_grow_manifest(db, id_selection_retag_files(ids, ended, index));
        put_retagged(db, t, ended, index);
    }
}

/* Changes the matching ended series, and returns their number. It wakes at most as many as a series
 * file holds.  */
static uint64_t change_ended(const struct effect_context *context, const struct change *c)
{
    struct tsdb *db = context->db;
    uint64_t index = context->index;
    const struct table *t = c->request.table;
    const struct tsdb_view now = view_of_current(versions_pin(&db->versions));
    int64_t wakes_left = settings_value(now.version->settings, SETTING_KEY_SERIES_PER_FILE);
    struct ended_scan scan;
    struct id_list files = {0};
    struct buf tags = {0};
    struct report report = {context, t, no_series, {0}};
    uint64_t found = 0;
    int64_t size = 0;
    ended_scan_init(&scan, &now, t, series_search_choice(&c->request));
    while (ended_scan_next(&scan) != NULL) {
        found += scan.woken == NULL ? 1 : 0;
        if (scan.woken != NULL || !tag_values_change(&c->values, scan.record.tags, &tags)) {
            continue;
        }
        report_series(&report, scan.record.id, scan.record.tags, buf_bytes(&tags));
        if (wakes_left-- > 0) {
            size += (int64_t)tags.size - (int64_t)scan.record.tags.size;
            set_tags(db, t->series, waking_take(db, t, &scan, index), index, buf_bytes(&tags));
        } else if (!id_list_has_between(&files, scan.file, scan.file)) {
            id_list_add(&files, scan.file);
        }
    }
    (void)!ended_scan_end(&scan, &db->ended_failure);
    version_unpin(now.version);
    end_report(&report);
    end_change(db, t->series, index, size);
    if (files.count > 0) {
        retag_files(db, c, &files, index);
    }
    id_list_deinit(&files);
    buf_deinit(&tags);
    return found;
}

enum err_code tag_change_apply(const struct effect_context *context, struct bytes request,
                               uint64_t *series, struct err *e)
{
    struct tsdb *db = context->db;
    uint64_t index = context->index;
    struct change c;
    int64_t size = 0;
    *series = 0;
    enum err_code code = open_change(&c, db->versions.current->catalog, request, e);
    if (code != ERR_OK) {
        return code;
    }
    *series = visit(context, &c, true, &size);
    code = row_insert_check_room(db, 0, size > 0 ? (uint64_t)size : 0, e);
    if (code == ERR_OK) {
        struct series_set *set = c.request.table->series;
        (void)visit(context, &c, false, &size);
        end_change(db, set, index, size);
    }
    struct table *borrowed = table_ref(c.request.table); /* retag_files() replaces it */
    if (code == ERR_OK && !c.request.empty && series_set_ended(borrowed->series) != NULL) {
        *series += change_ended(context, &c);
    }
    close_change(&c);
    table_unref(borrowed);
    return code;
}
