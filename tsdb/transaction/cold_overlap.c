/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of a write that would have to be combined with rows in cold parts. The time ranges
 * of those parts are sorted once for each write, and each row is looked up by binary search. */
#include "tsdb/transaction/cold_overlap.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/command.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "tsdb/tier/tier_state.h"

/* The time range of the table's rows in one cold part. */
struct cold_span {
    const struct part_info *info;
    int64_t first;
    int64_t last;
    int64_t reach; /* highest 'last' among this and the earlier spans of the VGroup */
};

static int compare_spans(const void *a, const void *b)
{
    const struct cold_span *x = a;
    const struct cold_span *y = b;
    if (x->info->vgroup != y->info->vgroup) {
        return x->info->vgroup < y->info->vgroup ? -1 : 1;
    }
    return x->first < y->first ? -1 : x->first > y->first;
}

static void add_span(struct cold_overlap *o, const struct part *p, struct hidden times)
{
    const struct extent *x = extents_find(part_extents(p), o->batch->table->id);
    if (x != NULL && x->time_first <= times.until && x->time_last >= times.from) {
        o->spans = mem_grow(o->spans, &o->span_capacity, o->span_count + 1, sizeof *o->spans);
        o->spans[o->span_count++] =
            (struct cold_span){part_info(p), x->time_first, x->time_last, x->time_last};
    }
}

static void list_spans(struct cold_overlap *o, unsigned vgroup, struct hidden times)
{
    const struct tier_state *tier = tier_state_of(o->version);
    for (size_t i = 0; i < tier->part_counts[vgroup]; i++) {
        add_span(o, tier->parts[vgroup][i].part, times);
    }
    for (size_t i = 0; i < tier->upload_count; i++) {
        const struct tier_place *place = &tier->uploads[i].place;
        if (place->vgroup == vgroup && tier_state_find(tier, place) == NULL) {
            const struct part *p = tier_place_find(o->version->parts, place);
            CHECK(p != NULL);
            add_span(o, p, times);
        }
    }
}

/* Returns the time range of the write's rows, cut off at the table's retention cutoff. */
static struct hidden times_of(const struct write_batch *w)
{
    struct hidden times = {0, INT64_MAX, INT64_MIN};
    for (size_t row = 0; row < w->row_count; row++) {
        int64_t time = write_batch_time(w, row);
        times.from = time < times.from ? time : times.from;
        times.until = time > times.until ? time : times.until;
    }
    times.from = w->table->time_floor > times.from ? w->table->time_floor : times.from;
    return times;
}

static void sort_spans(struct cold_overlap *o)
{
    qsort(o->spans, o->span_count, sizeof *o->spans, compare_spans);
    for (size_t i = 1; i < o->span_count; i++) {
        struct cold_span *s = &o->spans[i];
        if (s[-1].info->vgroup == s->info->vgroup && s[-1].reach > s->reach) {
            s->reach = s[-1].reach;
        }
    }
}

static bool guards_any(const struct tier_state *tier)
{
    return tier->upload_count > 0 || tier_state_part_count(tier) > 0;
}

static bool combines(const struct version *v, const struct table *t)
{
    enum dedup_rule rule = memtable_rule_for(t, memtable_rule(v->active->tables[0]));
    return rule == DEDUP_MERGE || rule == DEDUP_DISCARD;
}

void cold_overlap_init(struct cold_overlap *o, const struct version *v, const struct write_batch *w,
                       const struct row_tombstones *recalled)
{
    o->version = v;
    o->batch = w;
    o->recalled = recalled;
    o->spans = NULL;
    o->span_count = 0;
    o->span_capacity = 0;
    o->named = NULL;
    o->hidden = NULL;
    if (!combines(v, w->table) || !guards_any(tier_state_of(v))) {
        return;
    }
    struct hidden times = times_of(w);
    for (unsigned g = 0; g < HASH_VGROUP_COUNT && times.from <= times.until; g++) {
        if (tier_state_guards(tier_state_of(v), g, w->table->id, times.from, times.until)) {
            list_spans(o, g, times);
        }
    }
    if (o->span_count > 0) {
        sort_spans(o);
        o->hidden = mem_array(tombstones_count(v->tombstones) + 1, sizeof *o->hidden);
    }
}

void cold_overlap_deinit(struct cold_overlap *o)
{
    mem_free(o->spans);
    mem_free(o->hidden);
}

static void enter_series(struct cold_overlap *o, const struct write_series *named)
{
    const struct table *t = o->batch->table;
    const struct tombstones *deletes = o->version->tombstones;
    o->named = named;
    o->series = series_set_find(t->series, named->hash, named->key);
    if (o->series != NULL) {
        row_tombstones_find(tombstones_of_rows(deletes), o->series->id, &o->tombstones);
        row_tombstones_find(o->recalled, o->series->id, &o->recalled_tombstones);
        o->hidden_count = tombstones_find(deletes, t->id, o->series->id, o->hidden);
    }
}

static bool is_hidden(const struct cold_overlap *o, const struct part_info *part, int64_t time)
{
    for (size_t i = 0; i < o->hidden_count; i++) {
        const struct hidden *h = &o->hidden[i];
        if (h->index > part->index_deletes && h->from <= time && h->until >= time) {
            return true;
        }
    }
    return series_tombstones_touch(&o->tombstones, part->index_deletes, time, time) ||
           series_tombstones_touch(&o->recalled_tombstones, part->index_deletes, time, time);
}

/* The position after the last span of the VGroup that begins at 'time' or before it. */
static size_t find_end(const struct cold_overlap *o, unsigned vgroup, int64_t time)
{
    size_t low = 0;
    for (size_t high = o->span_count; low < high;) {
        size_t middle = low + ((high - low) / 2);
        const struct cold_span *s = &o->spans[middle];
        if (s->info->vgroup < vgroup || (s->info->vgroup == vgroup && s->first <= time)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool needs_cold_part(const struct cold_overlap *o, int64_t time)
{
    unsigned vgroup = o->series->vgroup;
    for (size_t i = find_end(o, vgroup, time); i > 0; i--) {
        const struct cold_span *s = &o->spans[i - 1];
        if (s->info->vgroup != vgroup || s->reach < time) {
            break;
        }
        if (s->last >= time && o->series->index_created <= s->info->index_until &&
            !is_hidden(o, s->info, time)) {
            return true;
        }
    }
    return false;
}

bool cold_overlap_next(struct cold_overlap *o, size_t *row)
{
    const struct write_batch *w = o->batch;
    for (; o->span_count > 0 && *row < w->row_count; ++*row) {
        int64_t time = write_batch_time(w, *row);
        if (write_batch_series(w, *row) != o->named) {
            enter_series(o, write_batch_series(w, *row));
        }
        if (o->series != NULL && time >= w->table->time_floor && needs_cold_part(o, time)) {
            return true;
        }
    }
    return false;
}

/* Returns the lowest timestamp of an encoded write request. The first column holds the
 * timestamps. */
static int64_t lowest_time(struct bytes request)
{
    struct cursor c = cursor_of(request);
    struct wire_field f = {0};
    while (wire_next(&c, &f) && f.number != PB_WRITE_REQUEST_COLUMNS) {
    }
    int64_t lowest = INT64_MAX;
    for (c = cursor_of(wire_bytes(&c, &f)); wire_next(&c, &f);) {
        if (f.number != PB_COLUMN_INT64_VALUES) {
            continue;
        }
        for (struct cursor times = cursor_of(wire_bytes(&c, &f)); times.size >= sizeof lowest;) {
            int64_t time = (int64_t)cursor_u64(&times);
            lowest = time < lowest ? time : lowest;
        }
    }
    return c.bad ? INT64_MIN : lowest;
}

bool cold_overlap_is_likely(const struct version *v, struct bytes request)
{
    const struct tier_state *tier = tier_state_of(v);
    if (!guards_any(tier)) {
        return false;
    }
    struct command_object o = command_object(&(struct command){COMMAND_WRITE, .body = request});
    struct table *t = NULL;
    if (catalog_find(v->catalog, o.database, o.table, &t, NULL) != ERR_OK || !combines(v, t)) {
        return false;
    }
    int64_t lowest = lowest_time(request);
    bool is_likely = false;
    for (unsigned g = 0; g < HASH_VGROUP_COUNT && !is_likely; g++) {
        is_likely = tier_state_guards(tier, g, t->id, lowest, INT64_MAX);
    }
    return is_likely;
}

enum err_code cold_overlap_check(const struct version *v, const struct write_batch *w,
                                 const struct row_tombstones *recalled, struct err *e)
{
    struct cold_overlap o;
    size_t row = 0;
    cold_overlap_init(&o, v, w, recalled);
    bool overlaps = cold_overlap_next(&o, &row);
    cold_overlap_deinit(&o);
    return overlaps
               ? err_set(e, ERR_UNAVAILABLE,
                         "the write needs old rows of table \"%s\" from the object store; retry",
                         w->table->name)
               : ERR_OK;
}
