/* SPDX-License-Identifier: Apache-2.0 */
/* Compares an old materialized view with a live one. */
#include "sql/restore/bucket_map.h"

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/types/sql_time.h"

/* Returns whether the live view gets all that it needs. */
static bool open_converter(struct bucket_map *m, const struct rollup_definition *old)
{
    const struct field_map *f = &m->fields;
    const struct rollup_definition *d = &m->live->declared.rollup;
    struct bucket_origin *origins = mem_array(f->live->column_count, sizeof *origins);
    int32_t digits = (int32_t)f->live->precision - (int32_t)f->old->precision;
    for (size_t i = 0; i < f->old->column_count; i++) {
        if (f->columns[i].place != FIELD_MISSING) {
            origins[f->columns[i].place] = (struct bucket_origin){
                true, f->old->columns[i].id, f->columns[i].factor > 1 ? digits : 0};
        }
    }
    m->converter = bucket_converter_open(old, d, f->live, origins);
    mem_free(origins);
    bool fits = d->width == bucket_convert_time(m->converter, old->width) &&
                rollup_divides(d, d->width, bucket_convert_time(m->converter, old->origin));
    for (size_t i = 0; i < d->measure_count && !d->history.is_level; i++) {
        fits &= bucket_converter_has(m->converter, i);
    }
    return fits;
}

static bool has_same_series(const struct restorer *r, const struct field_map *f)
{
    const struct restore_item *item = restore_item_of(r, table_relation_id(f->old));
    const struct table *live = restore_counterpart(r, f->old);
    bool is_same = item != NULL
                       ? !item->is_left_out && item->live_id == f->live->id
                       : live != NULL && table_relation_id(live) == table_relation_id(f->live);
    for (size_t i = 0; i < f->old->tag_count; i++) {
        is_same &= !f->old->tags[i].primary || f->tags[i].place != FIELD_MISSING;
    }
    return is_same;
}

/* The signature of a state view has only the types of its expressions. */
static bool has_same_states(struct restorer *r, const struct table *old, const struct table *live)
{
    return old->declared.rollup.precision == live->declared.rollup.precision &&
           (restore_is_same(r, old, live) ||
            restore_item_of(r, table_relation_id(old))->is_created ||
            restore_has_same_query(r, old, live));
}

bool bucket_map_init(struct bucket_map *m, const struct restore_source *s, const struct table *old,
                     const struct catalog *catalog, const struct table *live)
{
    struct restorer *r = s->restorer;
    const struct rollup_definition *d = &live->declared.rollup;
    *m = (struct bucket_map){.live = table_ref((struct table *)(uintptr_t)live)};
    if (!field_map_init_partly(&m->fields, r,
                               catalog_table_of_id(s->catalog, old->declared.rollup.source_id),
                               catalog_table_of_id(catalog, d->source_id))) {
        return false;
    }
    bool fits = has_same_series(r, &m->fields) &&
                d->states.signature == old->declared.rollup.states.signature &&
                (!rollup_has_states(d) || has_same_states(r, old, live)) &&
                open_converter(m, &old->declared.rollup);
    if (!fits) {
        sql_fail(r->x->context, SQLSTATE_DATATYPE_MISMATCH,
                 "\"%s\" cannot take the old buckets, because its query or its table has changed",
                 live->name);
        sql_hint(r->x->context, "Restore the view or its database under another name with AS.");
    }
    return fits;
}

void bucket_map_deinit(struct bucket_map *m)
{
    bucket_converter_close(m->converter);
    field_map_deinit(&m->fields);
    table_unref(m->live);
}

int64_t bucket_map_old_time(const struct bucket_map *m, int64_t live_time)
{
    return live_time == INT64_MIN
               ? INT64_MIN
               : (int64_t)sql_floor_divide(live_time, m->fields.columns[0].factor);
}

const struct rollup_tag_source *bucket_map_tags(const struct bucket_map *m, struct sql_arena *a,
                                                struct tsdb_view *v)
{
    const struct field_map *f = &m->fields;
    struct rollup_tag_source *tags = sql_new(a, f->live->tag_count, sizeof *tags);
    for (size_t i = 0; i < f->live->tag_count; i++) {
        size_t place = field_map_old_tag(f, i);
        tags[i].name = f->live->tags[i].name;
        if (place != FIELD_MISSING) {
            tags[i].kept = &f->old->tags[place];
        } else if (!sql_failed(a->context)) {
            tags[i].text = sql_tag_default(a, v, f->live, i);
        }
    }
    return tags;
}
