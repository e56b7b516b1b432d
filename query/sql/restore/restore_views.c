/* SPDX-License-Identifier: Apache-2.0 */
/* Relates views to tables of the other side: old views to live tables, and live views to old rows. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_walk.h"
#include "sql/normal/sql_normal_form.h"
#include "sql/restore/gap_copy.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/bucket_sum.h"
#include "tsdb/rollup/rollup_copy.h"

/* --- the query of an old view --- */

/* Frozen buckets have the values of the old column. */
static bool keeps_values(const struct restorer *r, const struct table *t, struct table_field f,
                         const struct table *live)
{
    struct field_map map;
    bool keeps = field_map_init_partly(&map, r, t, live) &&
                 (f.is_tag ? map.tags : map.columns)[f.place].place != FIELD_MISSING;
    field_map_deinit(&map);
    return keeps;
}

/* Returns the live name of a relation or field that the view reads. NULL after an error. */
static const char *live_name_of(struct restorer *r, const struct table *view, const struct table *t,
                                const char *field)
{
    struct sql_context *c = r->x->context;
    const struct restore_item *item = restore_item_of(r, table_relation_id(t));
    if (item != NULL && item->is_created && !item->is_left_out) {
        return field != NULL ? field : item->name;
    }
    const struct table *live = restore_counterpart(r, t);
    struct stored_index i;
    if (live == NULL) {
        sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" %s", t->name,
                 item != NULL ? "is not restored" : "does not exist");
        sql_hint(c, "The view reads that relation. Restore it first, or the database with AS.");
        return NULL;
    }
    if (field == NULL || !table_find_field(t, bytes_str(field), &i)) {
        return field != NULL ? field : live->name;
    }
    struct table_field f = table_field(t, i);
    bool has_buckets = table_is_base_table(t) && rollup_frozen_in(r->source.view, view) > INT64_MIN;
    if (field_map_find(r, t, f, live, &i) && (!has_buckets || keeps_values(r, t, f, live))) {
        return table_field(live, i).name;
    }
    sql_fail(c, SQLSTATE_DATATYPE_MISMATCH, "column \"%s\" of \"%s\" was dropped or converted",
             field, live->name);
    sql_hint(c, "The view reads that column. Restore its table first, or the database with AS.");
    return NULL;
}

const char *restore_view_query(struct restorer *r, const struct table *old)
{
    const struct sql_renaming *renamings = NULL;
    for (size_t i = 0; i < old->declared.dependency_count; i++) {
        const struct dependency *d = &old->declared.dependencies[i];
        const struct table *t = catalog_relation(r->source.catalog, d->relation_id);
        const char *name = live_name_of(r, old, t, d->field);
        if (name == NULL) {
            return NULL;
        }
        if (strcmp(name, d->field != NULL ? d->field : t->name) != 0) {
            struct sql_renaming *renaming = sql_new(r->x->arena, 1, sizeof *renaming);
            *renaming = (struct sql_renaming){t, d->field, name, renamings};
            renamings = renaming;
        }
    }
    struct sql_normal_query query = {.text = old->declared.query};
    if (renamings != NULL && !sql_normal_query_renamed(r->old_arena, old, *renamings, &query)) {
        r->x->context->error = r->old_arena->context->error;
        r->old_arena->context->error = (struct sql_error){0};
        return NULL;
    }
    return query.text;
}

bool restore_has_same_query(struct restorer *r, const struct table *old, const struct table *live)
{
    const char *query = restore_view_query(r, old);
    return query != NULL && strcmp(query, live->declared.query) == 0;
}

/* --- live views that the source lacks --- */

/* Gives 'probe' the definition of a view on the old table, up to the first measure that does not fit. */
static bool define_probe(struct sql_arena *a, const struct field_map *map,
                         const struct rollup_definition *live, struct rollup_definition *probe)
{
    int64_t factor = map->columns[0].factor;
    bool fits = factor == 1 && !rollup_has_states(live);
    *probe = (struct rollup_definition){
        .source_id = map->old->id,
        .precision = map->old->precision,
        .width = live->width / factor,
        .origin = live->origin / factor,
        .measures = sql_new(a, live->measure_count + 1, sizeof *live->measures)};
    for (size_t i = 0; fits && i < live->measure_count; i++) {
        size_t place =
            field_map_old_column(map, table_place_of_id(map->live, live->measures[i].column_id));
        fits = place != FIELD_MISSING && map->columns[place].from == map->columns[place].to;
        probe->measures[i] = live->measures[i];
        probe->measures[i].column_id = fits ? map->old->columns[place].id : 0;
        probe->measure_count += fits ? 1 : 0;
    }
    return live->width % factor == 0 && live->origin % factor == 0 &&
           map->old->columns[0].type == VALUE_TIMESTAMP;
}

struct view_probe {
    const struct table *view;
    struct table probe;
    int64_t factor;
    bool takes_late_rows;
    struct time_range lacking;
};

/* Whether the live bucket counts the old rows, or will take them as late rows. */
static bool counts_bucket(struct view_probe *p, struct bucket_words old, struct bucket_words live)
{
    enum { TIME_MEASURE_COUNT = 2 };
    const struct rollup_definition *probe = &p->probe.declared.rollup;
    const struct rollup_definition *d = &p->view->declared.rollup;
    bool lacks = old.words[0] > live.words[0];
    if (p->takes_late_rows && probe->measure_count >= TIME_MEASURE_COUNT) {
        const struct time_range then = bucket_row_span(d, old);
        const struct time_range now = bucket_row_span(d, live);
        if (now.last < then.first || then.last < now.first) {
            return true;
        }
        lacks |= then.first < now.first || now.last < then.last;
    }
    if (lacks && p->takes_late_rows) {
        gap_copy_note(&p->lacking, p->view, live.start);
    }
    return !lacks && old.words[0] == live.words[0] &&
           (rollup_has_states(d) || probe->measure_count < d->measure_count ||
            rollup_buckets_match(d, old, live));
}

static bool counts_series(struct view_probe *p, struct bucket_walk *old, struct bucket_walk *live)
{
    bool counts = true;
    for (int64_t time = INT64_MIN, start = 0;
         (time = bucket_walk_seek(old, time)) != BUCKET_WALK_END; time++) {
        counts &= __builtin_mul_overflow(time, p->factor, &start) ||
                          bucket_walk_seek(live, start) != start
                      ? p->takes_late_rows
                      : counts_bucket(p, bucket_walk_current(old), bucket_walk_current(live));
    }
    return counts && old->failure.code == ERR_OK && live->failure.code == ERR_OK;
}

/* Whether each frozen bucket that has old rows equals them. A failed read gives false. History gets a gap where it lacks some. */
static bool counts_old_rows(struct restorer *r, const struct field_map *map,
                            const struct tsdb_view *v, const struct table *view)
{
    struct sql_context *c = r->x->context;
    int64_t factor = map->columns[0].factor;
    const struct time_range times = {view->time_floor, rollup_frozen_in(v, view) - 1};
    struct view_probe p = {.view = view,
                           .factor = factor,
                           .takes_late_rows = table_is_history(view),
                           .lacking = GAP_COPY_NO_TIMES};
    if (!define_probe(r->x->arena, map, &view->declared.rollup, &p.probe.declared.rollup)) {
        return false;
    }
    struct series_cursor *cursor = series_cursor_open(r->source.view, map->old, series_all());
    struct bucket_walk old;
    struct bucket_walk live;
    struct buf key = {0};
    struct err e;
    bool counts = true;
    bucket_walk_init(&old, c, r->source.view, &p.probe, 0);
    bucket_walk_init(&live, c, v, view, view->id);
    for (const struct series *s = NULL;
         sql_continue(c) && (s = series_cursor_next(cursor)) != NULL;) {
        bucket_walk_begin(&old, s, (struct time_range){times.first / factor, times.last / factor});
        field_map_key(map, series_tags(s, r->source.view->index), &key);
        bool is_read = view_find_series(v, map->live, buf_bytes(&key), &s, &e) == ERR_OK;
        bucket_walk_begin(&live, s, times);
        counts &= is_read && counts_series(&p, &old, &live);
    }
    bucket_walk_deinit(&old);
    bucket_walk_deinit(&live);
    buf_deinit(&key);
    gap_copy_commit_lack(r, map->live, view, p.lacking);
    return series_cursor_close(cursor, ERR_OK, &e) == ERR_OK && counts;
}

struct sql_list restore_find_short_views(struct restorer *r, const struct restore_item *item)
{
    struct sql_list names = {0};
    struct tsdb_view *v = NULL;
    const struct table *t = item->is_created ? NULL : restore_pin(r, item, &v);
    if (t == NULL) {
        return names;
    }
    struct field_map map;
    const struct table *view = NULL;
    (void)field_map_init(&map, r, item->old, t);
    for (size_t at = 0; !sql_failed(r->x->context) &&
                        (view = sql_next_view_of(v->version->catalog, t, &at)) != NULL;) {
        const struct restore_item *own = restore_item_of_live(r, view->id);
        if (table_is_among(view, TABLES_NAMED) && rollup_frozen_in(v, view) > INT64_MIN &&
            (own == NULL || own->is_left_out) && !counts_old_rows(r, &map, v, view)) {
            sql_list_add(r->x->arena, &names, sql_string(r->x->arena, bytes_str(view->name)));
        }
    }
    field_map_deinit(&map);
    restore_unpin(r, v);
    return names;
}
