/* SPDX-License-Identifier: Apache-2.0 */
/* Freezes a live view as far as its rows will be missing, so that it can take the old buckets. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/restore/bucket_map.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Returns the end of the closed buckets that begin before 'cutoff'. */
static int64_t end_before(const struct restorer *r, const struct table *view, int64_t cutoff)
{
    const struct rollup_definition *d = &view->declared.rollup;
    int64_t end = rollup_round_up(&(struct bucket_scale){d->width, d->origin}, cutoff);
    int64_t closed = rollup_watermark_at(view, sql_now_ms(r->x->context));
    return end < closed ? end : closed;
}

/* Returns the end of the old buckets whose rows do not come back, in the old precision. */
static int64_t old_end(const struct restorer *r, const struct restore_item *item)
{
    const struct restore_item *table = restore_table_of(r, item);
    int64_t frozen = rollup_frozen_in(r->source.view, item->old);
    return table != NULL && item->old->declared.rollup.parent_id == 0
               ? later(frozen, end_before(r, item->old, table->expired_end))
               : frozen;
}

static void freeze_stored(struct restorer *r, const struct table *view, int64_t end)
{
    if (sql_await_buckets(r->x, view, end - 1)) {
        (void)restore_change_buckets(
            r, view, (struct rollup_change){.action = ROLLUP_FREEZE, .last = end - 1});
    } else if (!sql_failed(r->x->context)) {
        sql_fail(r->x->context, SQLSTATE_SERIALIZATION_FAILURE,
                 "old buckets of \"%s\" have changed meanwhile", view->name);
    }
}

/* A record without a bucket creates no series, but its tags must be valid. */
static void load_boundary(struct restorer *r, const struct bucket_map *map, int64_t frozen)
{
    const struct rollup_definition *d = &map->live->declared.rollup;
    const struct table *t = map->fields.live;
    struct rollup_tag_source tags[LIMIT_TAGS_MAX] = {{0}};
    struct bytes texts[LIMIT_TAGS_MAX];
    for (size_t i = 0; i < t->tag_count; i++) {
        enum value_type type = t->tags[i].type;
        texts[i] = bytes_str(type == VALUE_BOOL ? "false" : (type == VALUE_BYTES ? "\\x00" : "0"));
        tags[i] = (struct rollup_tag_source){t->tags[i].name, NULL, &texts[i]};
    }
    struct bucket_writer w = restore_bucket_writer(r, map->live);
    struct buf *record = bucket_writer_begin_series(&w, frozen);
    rollup_record_put_tags(record, (struct bytes){0}, tags, t->tag_count);
    bucket_writer_put(
        &w, (struct bucket_words){.start = rollup_round_down(
                                      &(struct bucket_scale){d->width, d->origin}, INT64_MAX)});
    bucket_writer_end(&w);
}

/* A load discards what the view has computed. That suits only a view without rows, or one that RESTORE has created and that should be as it was. History always counts the live rows. */
static void raise_boundary(struct restorer *r, const struct restore_item *item,
                           const struct bucket_map *map, const struct tsdb_view *v)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, map->live->id);
    if (s->frozen > INT64_MIN && !rollup_can_freeze(s, s->frozen - 1)) {
        /* An unfinished RECOMPUTE FROZEN would overwrite the loaded buckets. */
        (void)sql_await_buckets(r->x, map->live, s->frozen - 1);
    }
    if (s->frozen >= item->frozen || sql_failed(r->x->context)) {
        return;
    }
    if ((item->is_created && !table_is_history(item->old)) ||
        series_set_total(map->fields.live->series) == 0) {
        load_boundary(r, map, item->frozen);
    } else {
        freeze_stored(r, map->live, item->frozen);
    }
}

/* A view that is created has no buckets where its input has expired. Returns that time in the old precision. */
static int64_t old_cutoff(const struct restorer *r, const struct table *old)
{
    const struct rollup_definition *d = &old->declared.rollup;
    const struct table *input =
        catalog_table_of_id(r->source.catalog, d->parent_id != 0 ? d->parent_id : d->source_id);
    const struct table *live = restore_counterpart(r, input);
    if (live == NULL || live->time_floor == INT64_MIN) {
        return INT64_MIN;
    }
    int64_t cutoff = live->time_floor;
    for (uint32_t i = d->precision; i < (live->store != NULL ? live->store : live)->precision;
         i++) {
        cutoff /= 10;
    }
    return cutoff;
}

/* Returns the end of the live buckets whose rows the copy may have dropped. Writes are dropped as
 * soon as they are due, which is before an expiry moves the table's cutoff. */
static int64_t overdue_end(const struct restorer *r, const struct restore_item *item,
                           const struct bucket_map *map, const struct version *v)
{
    const struct restore_item *table = restore_table_of(r, item);
    const struct rollup_definition *d = &map->live->declared.rollup;
    if (table == NULL || !table->has_overdue_rows || d->parent_id != 0) {
        return INT64_MIN;
    }
    int64_t due = table_floor_at(map->fields.live, v->rollups->time_ms);
    return end_before(r, map->live,
                      rollup_round_down(&(struct bucket_scale){d->width, d->origin}, due));
}

bool restore_freeze(struct restorer *r, struct restore_item *item)
{
    int64_t end = later(old_end(r, item), end_before(r, item->old, old_cutoff(r, item->old)));
    if (item->live_id == 0) {
        item->frozen = end;
        return true;
    }
    struct tsdb_view *v = NULL;
    const struct table *view = restore_pin(r, item, &v);
    if (view == NULL) {
        return false;
    }
    struct bucket_map map;
    if (bucket_map_init(&map, &r->source, item->old, v->version->catalog, view)) {
        item->frozen_min =
            bucket_convert_time(map.converter, rollup_frozen_in(r->source.view, item->old));
        item->frozen = later(rollup_frozen_in(v, view), bucket_convert_time(map.converter, end));
        if (!restore_is_planning(r)) {
            item->frozen = later(item->frozen, overdue_end(r, item, &map, v->version));
            raise_boundary(r, item, &map, v);
        }
    }
    bucket_map_deinit(&map);
    restore_unpin(r, v);
    return !sql_failed(r->x->context);
}
