/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a materialized view the buckets that it cannot compute, because their rows are gone.
 *
 * It first freezes the live view as far as rows are missing. Each old bucket before that boundary is
 * then loaded, unless the live one counts at least as many rows. Buckets are never added up, so a
 * restored row counts once. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/restore/bucket_map.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"

enum { RECORD_SIZE = 16 * LIMIT_KIB, LOAD_SIZE = 256 * LIMIT_KIB, PINNED_SERIES_MAX = 1024 };

struct bucket_copy {
    struct restorer *restorer;
    const struct restore_source *source;
    struct restore_item *item;
    const struct table *old;
    struct bucket_map map;
    struct series_cursor *cursor;
    const struct series *series; /* the next old one; NULL at the end */
    uint64_t series_count;
    struct bucket_walk old_buckets;
    struct buf record;
    struct buf body;
    uint64_t pending_count; /* buckets in 'record' and 'body' */
};

static void flush(struct bucket_copy *k)
{
    struct restorer *r = k->restorer;
    bool is_due = k->body.size > 0 && !sql_failed(r->x->context);
    while (is_due) {
        struct buf copy = {0};
        buf_put_bytes(&copy, buf_bytes(&k->body));
        if (restore_change_buckets(r, k->map.live, (struct rollup_change){.action = ROLLUP_LOAD},
                                   &copy)) {
            k->item->restored_count += k->pending_count;
            copy_pace_leave_room(&r->pace, r->x);
            break;
        }
        is_due = copy_pace_await_room(&r->pace, r->x);
    }
    buf_reset(&k->body);
    k->pending_count = 0;
}

static void end_record(struct bucket_copy *k)
{
    if (k->record.size > 0) {
        rollup_change_put_record(&k->body, buf_bytes(&k->record));
        buf_reset(&k->record);
    }
    if (k->body.size >= LOAD_SIZE) {
        flush(k);
    }
}

static struct bytes tags_of(const struct bucket_copy *k)
{
    return series_tags(k->series, k->source->view->index);
}

/* --- the boundary --- */

/* Returns the end of the buckets whose rows or finer buckets the source has, but the live state
 * cannot hold. */
static int64_t expired_end(const struct bucket_copy *k, const struct tsdb_view *v, bool is_same)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, k->map.live->id);
    const struct table *input = catalog_table_of_id(v->version->catalog, rollup_input_id(s));
    const struct restore_item *table =
        restore_item_of(k->restorer, table_relation_id(k->map.fields.old));
    uint64_t now_ms = sql_now_ms(k->restorer->x->context);
    int64_t cutoff = is_same ? INT64_MIN : input->time_floor;
    if (s->parent_id == 0 && table != NULL && table->expired_count > 0) {
        cutoff = rollup_floor_at(v->version, input, now_ms);
    }
    int64_t end = rollup_round_up(&s->scale, cutoff);
    int64_t ended = rollup_watermark_at(k->map.live, now_ms);
    return end < ended ? end : ended;
}

static void freeze_stored(struct bucket_copy *k, int64_t end)
{
    struct restorer *r = k->restorer;
    if (sql_await_buckets(r->x, k->map.live, end - 1)) {
        (void)restore_change_buckets(
            r, k->map.live, (struct rollup_change){.action = ROLLUP_FREEZE, .last = end - 1},
            &k->body);
    } else if (!restore_tolerate(r, "the buckets of expired rows in", k->item->name)) {
        sql_fail(r->x->context, SQLSTATE_SERIALIZATION_FAILURE,
                 "old buckets of \"%s\" have changed meanwhile", k->item->name);
    }
}

/* A record without a bucket creates no series, but its tags must be valid. */
static void put_boundary(struct bucket_copy *k, int64_t frozen)
{
    const struct rollup_definition *d = &k->map.live->declared.rollup;
    const struct table *t = k->map.fields.live;
    struct rollup_tag_source tags[LIMIT_TAGS_MAX] = {{0}};
    struct bytes texts[LIMIT_TAGS_MAX];
    for (size_t i = 0; i < t->tag_count; i++) {
        enum value_type type = t->tags[i].type;
        texts[i] = bytes_str(type == VALUE_BOOL ? "false" : (type == VALUE_BYTES ? "\\x00" : "0"));
        tags[i] = (struct rollup_tag_source){t->tags[i].name, NULL, &texts[i]};
    }
    rollup_record_begin(&k->record, d, frozen);
    rollup_record_put_tags(&k->record, (struct bytes){0}, tags, t->tag_count);
    rollup_record_put_no_bucket(&k->record, d, INT64_MAX);
}

/* An unfinished RECOMPUTE FROZEN would overwrite the loaded buckets. */
static void await_recomputation(struct bucket_copy *k, const struct tsdb_view *v)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, k->map.live->id);
    if (s->frozen > INT64_MIN && !rollup_can_freeze(s, s->frozen - 1) &&
        !sql_failed(k->restorer->x->context)) {
        (void)sql_await_buckets(k->restorer->x, k->map.live, s->frozen - 1);
    }
}

/* A new view takes the old boundary by a load, which discards what it has computed before that. A
 * view that has survived keeps its buckets. */
static void raise_boundary(struct bucket_copy *k, const struct tsdb_view *v)
{
    bool is_same = restore_is_same(k->restorer, k->old, k->map.live);
    int64_t frozen = rollup_frozen_in(v, k->map.live);
    int64_t old_frozen = bucket_map_live_time(&k->map, rollup_frozen_in(k->source->view, k->old));
    if (!is_same && frozen < old_frozen) {
        put_boundary(k, old_frozen);
        end_record(k);
        flush(k);
        frozen = old_frozen;
    }
    int64_t lowest = frozen < old_frozen ? frozen : old_frozen;
    int64_t end = expired_end(k, v, is_same);
    k->item->frozen_min = lowest < k->item->frozen_min ? lowest : k->item->frozen_min;
    end = old_frozen > end ? old_frozen : end;
    if (frozen < end && !sql_failed(k->restorer->x->context)) {
        freeze_stored(k, end);
    }
}

/* --- the buckets --- */

static void copy_series(struct bucket_copy *k, struct bucket_walk *live, struct time_range times)
{
    struct bucket_walk *old = &k->old_buckets;
    int64_t before = INT64_MIN;
    bucket_walk_begin(old, k->series,
                      (struct time_range){bucket_map_old_time(&k->map, times.first),
                                          bucket_map_old_time(&k->map, times.last)});
    for (int64_t time = bucket_walk_seek(old, INT64_MIN); time != BUCKET_WALK_END;
         time = bucket_walk_seek(old, time + 1)) {
        int64_t start = bucket_map_live_time(&k->map, time);
        if (bucket_walk_seek(live, start) == start &&
            bucket_walk_words(live)[0] >= bucket_walk_words(old)[0]) {
            k->item->present_count += k->old == k->item->old ? 1 : 0;
            continue;
        }
        if (live->failure.code != ERR_OK || sql_failed(k->restorer->x->context)) {
            return;
        }
        if (k->record.size == 0) {
            bucket_map_begin_record(&k->map, tags_of(k), times.last + 1, &k->record);
            before = INT64_MIN;
        }
        bucket_map_put(&k->map, old, &k->record, &before);
        k->pending_count++;
        if (k->record.size >= RECORD_SIZE) {
            end_record(k);
        }
    }
    end_record(k);
}

/* Compares some series with one state, which is pinned for only that long. */
static void copy_some(struct bucket_copy *k, const struct tsdb_view *v, const struct table *view)
{
    struct sql_context *c = k->restorer->x->context;
    const struct rollup_state *state = rollups_find(v->version->rollups, view->id);
    int64_t first = rollup_round_up(&state->scale, view->time_floor);
    if (first >= state->frozen) {
        k->series = NULL;
        return;
    }
    const struct time_range times = {first, state->frozen - 1};
    size_t series_max = copy_pace_series_max(&k->restorer->pace, PINNED_SERIES_MAX);
    struct bucket_walk live;
    struct buf key = {0};
    bucket_walk_init(&live, c, v, view, view->id);
    for (size_t i = 0; i < series_max && k->series != NULL && restore_source_continue(k->source);
         i++) {
        const struct series *s = NULL;
        field_map_key(&k->map.fields, tags_of(k), &key);
        if (view_find_series(v, k->map.fields.live, buf_bytes(&key), &s, &live.failure) == ERR_OK) {
            bucket_walk_begin(&live, s, times);
            copy_series(k, &live, times);
        }
        (void)(live.failure.code == ERR_OK || sql_fail_with(c, &live.failure));
        (void)(k->old_buckets.failure.code == ERR_OK ||
               restore_source_fail(k->source, &k->old_buckets.failure));
        k->series = series_cursor_next(k->cursor);
        restore_report_progress(k->restorer, view->name, "series", ++k->series_count,
                                series_set_total(k->map.fields.old->series));
    }
    flush(k);
    bucket_walk_deinit(&live);
    buf_deinit(&key);
}

/* Warns if the old level has a bucket before the cutoff of the live one. */
static void warn_of_expired(struct bucket_copy *k)
{
    const struct table *live = k->map.live;
    if (!table_is_history(live) || live->time_floor == INT64_MIN) {
        return;
    }
    const struct time_range times = {k->old->time_floor,
                                     bucket_map_old_time(&k->map, live->time_floor - 1)};
    struct bucket_walk walk;
    bucket_walk_init(&walk, k->restorer->x->context, k->source->view, k->old, k->old->id);
    struct series_cursor *all =
        series_cursor_open(k->source->view, k->map.fields.old, series_all());
    for (const struct series *s = series_cursor_next(all);
         s != NULL && times.first <= times.last && restore_source_continue(k->source);
         s = series_cursor_next(all)) {
        bucket_walk_begin(&walk, s, times);
        if (bucket_walk_seek(&walk, INT64_MIN) != BUCKET_WALK_END) {
            RESTORE_WARN(k->restorer,
                         "the oldest buckets of \"%s\" have expired, and are not restored: extend "
                         "that level with KEEP and repeat the statement, or use AS",
                         live->name);
            break;
        }
    }
    struct err e;
    (void)(walk.failure.code == ERR_OK || restore_source_fail(k->source, &walk.failure));
    bucket_walk_deinit(&walk);
    (void)(series_cursor_close(all, ERR_OK, &e) == ERR_OK || restore_source_fail(k->source, &e));
}

bool restore_buckets(const struct restore_source *s, struct restore_item *item,
                     const struct table *old)
{
    struct restorer *r = s->restorer;
    struct sql_context *c = r->x->context;
    struct bucket_copy k = {.restorer = r, .source = s, .item = item, .old = old};
    k.cursor = series_cursor_open(
        s->view, catalog_table_of_id(s->catalog, old->declared.rollup.source_id), series_all());
    k.series = series_cursor_next(k.cursor);
    bucket_walk_init(&k.old_buckets, c, s->view, old, old->id);
    for (bool is_first = s == &r->source; (is_first || k.series != NULL) && !sql_failed(c);
         is_first = false) {
        struct tsdb_view *v = NULL;
        const struct table *view = restore_pin(r, item, &v);
        if (view == NULL) {
            break;
        }
        bool fits = bucket_map_init(&k.map, s, old, v->version->catalog, view);
        copy_pace_to_live(&r->pace, r->x, r->database, k.map.fields.old);
        if (fits && is_first) {
            warn_of_expired(&k);
            raise_boundary(&k, v);
            await_recomputation(&k, v);
        } else if (fits) {
            copy_some(&k, v, view);
        }
        bucket_map_deinit(&k.map);
        r->x->backend->unpin(r->x->backend->self, v);
    }
    struct err e;
    bucket_walk_deinit(&k.old_buckets);
    (void)(series_cursor_close(k.cursor, ERR_OK, &e) == ERR_OK || restore_source_fail(s, &e));
    buf_deinit(&k.record);
    buf_deinit(&k.body);
    return !sql_failed(c);
}
