/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a materialized view the buckets that it cannot compute, because their rows are gone.
 *
 * It first freezes the live view as far as rows are missing. Each old bucket before that boundary is
 * then loaded, unless the live one counts at least as many rows. Buckets are never added up, so a
 * restored row counts once. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_copy.h"
#include "sql/restore/bucket_map.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"

enum { LOAD_SIZE = 256 * LIMIT_KIB, PINNED_SERIES_MAX = 1024 };

struct view_restore {
    struct restorer *restorer;
    const struct restore_source *source;
    struct restore_item *item;
    const struct table *old;
    struct bucket_map map;
    const struct rollup_tag_source *tags; /* from bucket_map_tags() */
    struct series_cursor *cursor;
    const struct series *series; /* the next old one; NULL at the end */
    uint64_t series_count;
    struct bucket_walk old_buckets;
};

static void commit_load(const struct bucket_writer *w, struct bytes change)
{
    const struct view_restore *k = w->owner;
    (void)restore_commit_buckets(k->restorer, w->view, change);
}

static struct bucket_writer writer_of(const struct view_restore *k)
{
    return (struct bucket_writer){.x = k->restorer->x,
                                  .view = k->map.live,
                                  .commit = commit_load,
                                  .owner = k,
                                  .pace = &k->restorer->pace,
                                  .change_size = LOAD_SIZE};
}

static struct bytes tags_of(const struct view_restore *k)
{
    return series_tags(k->series, k->source->view->index);
}

/* --- the boundary --- */

/* Returns the end of the buckets whose rows or finer buckets the source has, but the live state
 * cannot hold. */
static int64_t expired_end(const struct view_restore *k, const struct tsdb_view *v, bool is_same)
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

static void freeze_stored(struct view_restore *k, int64_t end)
{
    struct restorer *r = k->restorer;
    if (sql_await_buckets(r->x, k->map.live, end - 1)) {
        (void)restore_change_buckets(
            r, k->map.live, (struct rollup_change){.action = ROLLUP_FREEZE, .last = end - 1});
    } else if (!restore_tolerate(r, "the buckets of expired rows in", k->item->name)) {
        sql_fail(r->x->context, SQLSTATE_SERIALIZATION_FAILURE,
                 "old buckets of \"%s\" have changed meanwhile", k->item->name);
    }
}

/* A record without a bucket creates no series, but its tags must be valid. */
static void load_boundary(struct view_restore *k, int64_t frozen)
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
    struct bucket_writer w = writer_of(k);
    struct buf *record = bucket_writer_begin_series(&w, frozen);
    rollup_record_put_tags(record, (struct bytes){0}, tags, t->tag_count);
    bucket_writer_put(
        &w, (struct bucket_words){.start = rollup_round_down(
                                      &(struct bucket_scale){d->width, d->origin}, INT64_MAX)});
    bucket_writer_end(&w);
}

/* An unfinished RECOMPUTE FROZEN would overwrite the loaded buckets. */
static void await_recomputation(struct view_restore *k, const struct tsdb_view *v)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, k->map.live->id);
    if (s->frozen > INT64_MIN && !rollup_can_freeze(s, s->frozen - 1) &&
        !sql_failed(k->restorer->x->context)) {
        (void)sql_await_buckets(k->restorer->x, k->map.live, s->frozen - 1);
    }
}

/* A new view takes the old boundary by a load, which discards what it has computed before that. A
 * view that has survived keeps its buckets. */
static void raise_boundary(struct view_restore *k, const struct tsdb_view *v)
{
    bool is_same = restore_is_same(k->restorer, k->old, k->map.live);
    int64_t frozen = rollup_frozen_in(v, k->map.live);
    int64_t old_frozen =
        bucket_convert_time(k->map.converter, rollup_frozen_in(k->source->view, k->old));
    if (!is_same && frozen < old_frozen) {
        load_boundary(k, old_frozen);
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

/* Returns the name of a tag whose null keeps the old series from being created, or NULL. */
static const char *lacking_tag(const struct view_restore *k)
{
    const struct table *t = k->map.fields.live;
    for (size_t i = 0; i < t->tag_count; i++) {
        const struct rollup_tag_source *tag = &k->tags[i];
        struct bytes value;
        if (t->tags[i].not_null && !t->tags[i].primary && tag->text == NULL &&
            (tag->kept == NULL || !tags_find(tags_of(k), tag->kept->id, &value))) {
            return tag->name;
        }
    }
    return NULL;
}

static void copy_series(struct view_restore *k, const struct tsdb_view *v, struct bucket_copy *copy,
                        const struct series *live, struct time_range times)
{
    bucket_walk_begin(&copy->own, live, times);
    bucket_walk_begin(copy->source, k->series,
                      (struct time_range){bucket_map_old_time(&k->map, times.first),
                                          bucket_map_old_time(&k->map, times.last)});
    const struct table *t = k->map.fields.live;
    const char *lacking = lacking_tag(k);
    struct buf *record = bucket_writer_begin_series(&copy->writer, times.last + 1);
    if (lacking == NULL) {
        rollup_record_put_tags(record, tags_of(k), k->tags, t->tag_count);
    } else if (live != NULL) {
        rollup_record_put_own_tags(record, series_tags(live, v->index), t);
    } else if (bucket_walk_seek(copy->source, INT64_MIN) != BUCKET_WALK_END) {
        sql_fail(k->restorer->x->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "an old series has no value for the tag \"%.63s\": drop its NOT NULL and repeat "
                 "the statement, or use AS",
                 lacking);
    }
    bucket_copy_series(copy);
    (void)(copy->source->failure.code == ERR_OK ||
           restore_source_fail(k->source, &copy->source->failure));
}

/* Compares some series with one state, which is pinned for only that long. */
static void copy_some(struct view_restore *k, const struct tsdb_view *v, const struct table *view)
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
    struct bucket_copy copy = {.source = &k->old_buckets,
                               .converter = k->map.converter,
                               .merge = {.rule = BUCKET_MERGE_WHOLE},
                               .writer = writer_of(k)};
    struct buf key = {0};
    bucket_walk_init(&copy.own, c, v, view, view->id);
    for (size_t i = 0; i < series_max && k->series != NULL && restore_source_continue(k->source);
         i++) {
        const struct series *s = NULL;
        field_map_key(&k->map.fields, tags_of(k), &key);
        struct err e;
        if (view_find_series(v, k->map.fields.live, buf_bytes(&key), &s, &e) == ERR_OK ||
            sql_fail_with(c, &e)) {
            copy_series(k, v, &copy, s, times);
        }
        k->series = series_cursor_next(k->cursor);
        restore_report_progress(k->restorer, view->name, "series", ++k->series_count,
                                series_set_total(k->map.fields.old->series));
    }
    bucket_copy_end(&copy);
    k->item->restored_count += copy.writer.loaded_count;
    k->item->present_count += k->old == k->item->old ? copy.present_count : 0;
    buf_deinit(&key);
}

/* Warns if the old level has a bucket before the cutoff of the live one. */
static void warn_of_expired(struct view_restore *k)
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
    struct view_restore k = {.restorer = r, .source = s, .item = item, .old = old};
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
            k.tags = bucket_map_tags(&k.map, r->x->arena, v);
            copy_some(&k, v, view);
        }
        bucket_map_deinit(&k.map);
        r->x->backend->unpin(r->x->backend->self, v);
    }
    struct err e;
    bucket_walk_deinit(&k.old_buckets);
    (void)(series_cursor_close(k.cursor, ERR_OK, &e) == ERR_OK || restore_source_fail(s, &e));
    return !sql_failed(c);
}
