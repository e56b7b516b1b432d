/* SPDX-License-Identifier: Apache-2.0 */
/* Gives the successor of a view or level the old gaps, and those that the rewrite causes
 * (view_successors.h). */
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "sql/transaction/relations/view_successors.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

static bool has_key_tags_of(const struct table *t, const struct table *other)
{
    bool has = true;
    for (size_t i = 0; i < other->tag_count && has; i++) {
        const struct tag *tag = &other->tags[i];
        size_t place = table_find_tag(t, bytes_str(tag->name), i);
        has = !tag->primary || (place != SIZE_MAX && t->tags[place].primary &&
                                t->tags[place].id == tag->id && t->tags[place].type == tag->type);
    }
    return has;
}

bool view_successors_keep_keys(const struct view_successors *s)
{
    return has_key_tags_of(s->added, s->removed) && has_key_tags_of(s->removed, s->added);
}

static void carry(const struct view_successors *s, struct bucket_writer *w, struct rollup_gap gap)
{
    const unsigned ends = 1U << MEASURE_FIRST | 1U << MEASURE_LAST;
    const char *name = rollup_gap_name(&gap, s->removed);
    struct stored_index index;
    if (gap.subject != GAP_OF_ROWS &&
        (name == NULL || !table_find_field(s->added, bytes_str(name), &index) ||
         table_field(s->added, index).is_tag != (gap.subject == GAP_OF_TAG))) {
        return;
    }
    /* Another type may take its count from another measure. */
    if (gap.cause != GAP_ROUNDED && (gap.functions & ~ends) != 0 &&
        sql_names_have(s->converted, name)) {
        gap.functions |= ~ends;
    }
    if (!view_successors_keep_keys(s)) {
        gap.series_hash = 0;
    }
    bucket_writer_put_gap(w, s->removed, &gap, false);
}

static uint32_t lost_functions(const struct rollup_definition *d,
                               const struct bucket_converter *converter, uint32_t column_id)
{
    uint32_t lost = 0;
    bool keeps_any = false;
    for (size_t i = 0; i < d->measure_count; i++) {
        if (d->measures[i].column_id == column_id) {
            keeps_any |= bucket_converter_has(converter, i);
            lost |= bucket_converter_has(converter, i) ? 0 : 1U << d->measures[i].function;
        }
    }
    return lost != 0 && !keeps_any ? GAP_ALL_FUNCTIONS : lost;
}

static void put_losses(const struct view_successors *s, struct bucket_writer *w,
                       const struct bucket_converter *converter, int64_t frozen)
{
    for (size_t i = 0; i < table_declared_count(s->added); i++) {
        struct table_field field = table_declared_field(s->added, (struct declared_index){i});
        struct stored_index before;
        if (!table_find_field(s->removed, bytes_str(field.name), &before) ||
            (field.is_tag && table_field(s->removed, before).is_tag)) {
            continue;
        }
        struct rollup_gap gap = {.cause = GAP_CONVERTED, .times = {INT64_MIN, frozen - 1}};
        if (field.is_tag) {
            gap.subject = GAP_OF_TAG;
            gap.id = s->added->tags[field.place].id;
        } else {
            gap.subject = GAP_OF_COLUMN;
            gap.id = s->added->columns[field.place].id;
            gap.functions = lost_functions(&w->view->declared.rollup, converter, gap.id);
        }
        bucket_writer_put_gap(w, s->added, &gap, false);
    }
}

void view_successors_put_rounded(const struct view_successors *s, const struct table *level,
                                 struct bucket_writer *w, size_t place)
{
    int64_t frozen = rollup_frozen_in(s->x->view, level);
    if (frozen > INT64_MIN) {
        const struct rollup_gap gap = {.cause = GAP_ROUNDED,
                                       .subject = GAP_OF_COLUMN,
                                       .id = s->added->columns[place].id,
                                       .functions = 1U << MEASURE_SUM,
                                       .times = {INT64_MIN, frozen - 1}};
        bucket_writer_put_gap(w, s->added, &gap, false);
    }
}

void view_successors_put_gaps(const struct view_successors *s, const struct table *view,
                              struct rollup_copy *copy, struct bucket_writer *w,
                              const struct bucket_converter *converter)
{
    const struct rollup_state *old = rollups_find(s->x->view->version->rollups, view->id);
    for (size_t i = 0; old != NULL && i < old->coverage.count; i++) {
        carry(s, w, old->coverage.gaps[i]);
    }
    for (struct rollup_gap gap; rollup_copy_take_gap(copy, &gap);) {
        carry(s, w, gap);
    }
    if (old != NULL && converter != NULL && old->frozen > INT64_MIN) {
        put_losses(s, w, converter, old->frozen);
    }
}
