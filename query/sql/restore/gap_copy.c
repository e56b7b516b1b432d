/* SPDX-License-Identifier: Apache-2.0 */
/* Closes, carries and adds the gaps of a restored view. */
#include "sql/restore/gap_copy.h"

#include "sql/dml/buckets/bucket_walk.h"
#include "tsdb/ended/series_cursor.h"

void gap_copy_note(struct time_range *times, const struct table *view, int64_t start)
{
    int64_t width = view->declared.rollup.width;
    int64_t last = start < INT64_MAX - width ? start + width - 1 : INT64_MAX - 1;
    times->first = start < times->first ? start : times->first;
    times->last = last > times->last ? last : times->last;
}

bool gap_copy_may_close(const struct rollup_state *live)
{
    bool may = false;
    for (size_t i = 0; live != NULL && i < live->coverage.count; i++) {
        enum gap_cause cause = live->coverage.gaps[i].cause;
        may |= cause == GAP_NOT_KEPT || cause == GAP_DELETED;
    }
    return may;
}

/* The functions of a live column that the old buckets have, or else those that they lack. */
static uint32_t functions_of(const struct bucket_map *map, uint32_t column_id, bool has)
{
    const struct rollup_definition *d = &map->live->declared.rollup;
    uint32_t functions = 0;
    for (size_t i = 0; i < d->measure_count; i++) {
        if (d->measures[i].column_id == column_id &&
            bucket_converter_has(map->converter, i) == has) {
            functions |= 1U << d->measures[i].function;
        }
    }
    return functions;
}

/* Closes the gaps of the measures that the old buckets have, or adds gaps for the others. */
static void put_columns(struct bucket_writer *w, const struct bucket_map *map,
                        struct time_range times, bool closes)
{
    const struct field_map *f = &map->fields;
    for (size_t i = 1; i < f->old->column_count; i++) {
        if (f->columns[i].place == FIELD_MISSING) {
            continue;
        }
        uint32_t id = f->live->columns[f->columns[i].place].id;
        uint32_t functions = functions_of(map, id, closes);
        if (functions != 0) {
            functions = functions_of(map, id, !closes) == 0 ? GAP_ALL_FUNCTIONS : functions;
            bucket_writer_put_gap(
                w, f->live,
                &(struct rollup_gap){GAP_NOT_KEPT, GAP_OF_COLUMN, id, functions, 0, times}, closes);
        }
    }
}

static void close_times(struct bucket_writer *w, const struct bucket_map *map,
                        struct time_range times)
{
    put_columns(w, map, times, true);
    bucket_writer_put_gap(w, map->fields.live,
                          &(struct rollup_gap){.cause = GAP_DELETED, .times = times}, true);
}

/* The hash of a series depends on the ids and types of its primary tags. */
static bool has_same_keys(const struct field_map *f)
{
    bool has = true;
    for (size_t i = 0; i < f->old->tag_count; i++) {
        has &=
            !f->old->tags[i].primary || (f->old->tags[i].id == f->live->tags[f->tags[i].place].id &&
                                         f->tags[i].from == f->tags[i].to);
    }
    return has;
}

static void carry(struct bucket_writer *w, const struct bucket_map *map, struct rollup_gap gap)
{
    const struct field_map *f = &map->fields;
    const char *name = rollup_gap_name(&gap, f->old);
    struct stored_index i;
    if (gap.subject != GAP_OF_ROWS) {
        if (name == NULL || !table_find_field(f->old, bytes_str(name), &i)) {
            return;
        }
        struct table_field old = table_field(f->old, i);
        size_t place = (old.is_tag ? f->tags : f->columns)[old.place].place;
        if (place == FIELD_MISSING) {
            return;
        }
        gap.id = old.is_tag ? f->live->tags[place].id : f->live->columns[place].id;
    }
    gap.series_hash = has_same_keys(f) ? gap.series_hash : 0;
    gap.times = (struct time_range){bucket_convert_time(map->converter, gap.times.first),
                                    bucket_convert_time(map->converter, gap.times.last)};
    bucket_writer_put_gap(w, f->live, &gap, false);
}

void gap_copy_commit(const struct gap_copy *g, struct restorer *r, const struct bucket_map *map,
                     const struct rollup_coverage *old, bool closes)
{
    struct bucket_writer w = restore_bucket_writer(r, map->live);
    if (closes && g->unmatched.first > g->unmatched.last) {
        close_times(&w, map, g->compared);
    } else if (closes && g->unmatched.first > INT64_MIN) {
        close_times(&w, map, (struct time_range){g->compared.first, g->unmatched.first - 1});
        close_times(&w, map, (struct time_range){g->unmatched.last + 1, g->compared.last});
    }
    for (size_t i = 0; i < old->count; i++) {
        carry(&w, map, old->gaps[i]);
    }
    put_columns(&w, map, g->copied, false);
    bucket_writer_end(&w);
    gap_copy_commit_lack(r, map->fields.live, map->live, g->lacking);
}

void gap_copy_commit_lack(struct restorer *r, const struct table *t, const struct table *view,
                          struct time_range times)
{
    struct bucket_writer w = restore_bucket_writer(r, view);
    bucket_writer_put_gap(&w, t, &(struct rollup_gap){.cause = GAP_RESTORED, .times = times},
                          false);
    bucket_writer_end(&w);
}

/* The cause is that of a rewrite which adds the column, so no later RESTORE closes the gap. */
void gap_copy_commit_default(struct restorer *r, struct restore_item *table,
                             const struct bucket_map *map, size_t place, struct time_range times)
{
    if (times.first > times.last) {
        return;
    }
    const struct column *column = &map->fields.live->columns[place];
    struct bucket_writer w = restore_bucket_writer(r, map->live);
    bucket_writer_put_gap(
        &w, map->fields.live,
        &(struct rollup_gap){GAP_CONVERTED, GAP_OF_COLUMN, column->id, GAP_ALL_FUNCTIONS, 0, times},
        false);
    bucket_writer_end(&w);
    if (!sql_failed(r->x->context) && !sql_names_have(table->defaulted, column->name)) {
        sql_names_add(r->x->arena, &table->defaulted,
                      sql_string(r->x->arena, bytes_str(column->name)));
        RESTORE_WARN(r,
                     "the history of \"%s\" lacks the default of \"%s\" for the restored rows that "
                     "frozen buckets already count",
                     table->name, column->name);
    }
}

/* Returns the start of the level's first bucket in 'times', or else times.last. A failed read can
 * only make the result later. */
static int64_t first_bucket(struct sql_context *c, const struct tsdb_view *v, const struct table *t,
                            const struct table *level, struct time_range times)
{
    struct series_cursor *all = series_cursor_open(v, t, series_all());
    struct bucket_walk walk;
    struct err e;
    bucket_walk_init(&walk, c, v, level, level->id);
    for (const struct series *s = NULL;
         times.first < times.last && sql_continue(c) && (s = series_cursor_next(all)) != NULL;) {
        bucket_walk_begin(&walk, s, times);
        int64_t start = bucket_walk_seek(&walk, times.first);
        times.last = start < times.last ? start : times.last;
    }
    bucket_walk_deinit(&walk);
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    return times.last;
}

void gap_copy_commit_absence(struct restorer *r, const struct restore_item *item)
{
    const struct restore_item *table = restore_table_of(r, item);
    if (table == NULL || table->is_created) {
        return;
    }
    bool is_replaced =
        !r->is_foreign && table->live_id == table->old->id && item->live_id != item->old->id;
    struct tsdb_view *v = NULL;
    const struct table *level = item->is_created || is_replaced ? restore_pin(r, item, &v) : NULL;
    if (level == NULL) {
        return;
    }
    const struct rollup_definition *d = &level->declared.rollup;
    const struct bucket_scale scale = {d->width, d->origin};
    const struct table *t = catalog_table_of_id(v->version->catalog, d->source_id);
    int64_t taken = rollup_time_at(level->store, (int64_t)(r->source.time_us / 1000));
    if (t->time_floor > taken) {
        const struct time_range expired = {rollup_round_up(&scale, taken), t->time_floor - 1};
        int64_t resumed = first_bucket(r->x->context, v, t, level, expired);
        if (item->is_created || resumed != expired.first) {
            gap_copy_commit_lack(r, t, level,
                                 (struct time_range){rollup_round_down(&scale, taken),
                                                     rollup_round_up(&scale, resumed + 1) - 1});
        }
    }
    restore_unpin(r, v);
}
