/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a scan is unordered, and lists its sources. */
#include "tsdb/unordered/source_list.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "tsdb/query/series_span.h"

enum {
    UNORDERED_ROWS_MIN = 32 * 1024, /* fewer rows are read quickly in any way */
    POSITION_ROWS = 16 * 1024,
    LOOKED_UP_SERIES_MAX = 64, /* finding so many series in each part costs little */
    SPARSE_SHARE = 16,         /* a selection of a smaller share of the series is sparse */
    NARROW_COLUMNS_MAX = 3,
    /* A scan for the first times reads memory in windows, each this many bits wider than the last. */
    MEMORY_WINDOWS = 5,
    MEMORY_WINDOW_BITS = 3,
};

/* --- the decision --- */

/* The series of a narrow table share bundles, which are decoded series by series anyway. */
static bool may_be_bundled(const struct table *t)
{
    bool may = t->tag_count > 0 && t->column_count <= NARROW_COLUMNS_MAX;
    for (size_t i = 1; i < t->column_count && may; i++) {
        may = !value_is_long(t->columns[i].type);
    }
    return may;
}

bool source_list_suits(const struct table *t, uint64_t row_count, uint64_t rows_min)
{
    return table_traits(t)->keeps_equal_times && t->column_count > 1 && !may_be_bundled(t) &&
           (row_count >= UNORDERED_ROWS_MIN || row_count >= rows_min) &&
           fast_path_take(FAST_PATH_UNORDERED_SCANS);
}

static bool ranks_by_time(const struct scan_request *r)
{
    return r->unordered->top.count > 0 && r->unordered->top.column == 0;
}

static bool needs_no_order(const struct scan_request *r)
{
    bool needs_none = r->unordered != NULL && r->order == SCAN_BY_SERIES && r->rollup == NULL &&
                      r->limit == UINT64_MAX && !r->count_only && !r->series_only && !r->empty &&
                      (!r->newest || ranks_by_time(r) || r->predicate_count > 0);
    for (size_t i = 0; i < r->aggregate_count && needs_none; i++) {
        const struct aggregate *a = &r->aggregates[i];
        needs_none = a->partial && a->function <= AGGREGATE_MAX && !aggregate_has_string(a);
    }
    for (size_t i = 1; i < r->series_count && needs_none; i++) {
        needs_none = r->series[i - 1]->id < r->series[i]->id;
    }
    return needs_none;
}

/* Row groups mix series, so a sparse selection pays only if its series are long. */
static bool selects_enough(const struct source_list *l)
{
    const struct scan_request *r = l->request;
    size_t count = l->series.series_count;
    if (r->newest && r->predicate_count == 0 && count <= LOOKED_UP_SERIES_MAX) {
        return false;
    }
    /* A search from the end of a long series may stop early. */
    if (r->newest && !ranks_by_time(r) && l->row_count / LIMIT_BLOCK_ROWS_MAX > count) {
        return false;
    }
    size_t share = count <= LOOKED_UP_SERIES_MAX ? SPARSE_SHARE : SPARSE_SHARE * SPARSE_SHARE;
    if (count >= series_set_total(r->table->series) / share) {
        return true;
    }
    struct series_span x = {0};
    if (count <= LOOKED_UP_SERIES_MAX) {
        (void)series_span_add(&x, l->view, r, l->series.by_age, count);
    }
    return series_span_rows_within(&x, l->from, r->until) > count * LIMIT_BLOCK_ROWS_MAX;
}

/* --- the sources --- */

static void list_source(struct source_list *l, struct part *p, struct series_span x)
{
    if (x.row_count == 0 || x.last < l->from || x.first > l->request->until) {
        return;
    }
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    l->items[l->count++] = (struct listed_source){
        .part = p, .time_first = x.first, .time_last = x.last, .row_count = x.row_count};
    l->row_count += x.row_count;
}

static void list_table_parts(struct source_list *l)
{
    uint64_t table_id = l->request->table->id;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        const struct view_parts parts = view_parts_from(l->view, vgroup, table_id, l->from);
        for (size_t i = 0; i < parts.count; i++) {
            const struct extent *x = extents_find(part_extents(parts.items[i]), table_id);
            if (x != NULL) {
                list_source(l, parts.items[i],
                            (struct series_span){x->row_count, x->time_first, x->time_last});
            }
        }
    }
}

static void list_memory_rows(struct source_list *l)
{
    struct series_span rest = {0};
    for (size_t i = 0; i < l->series.series_count; i++) {
        series_span_add_resident(&rest, l->view, l->series.by_age[i]);
    }
    rest.first = rest.first > l->from ? rest.first : l->from;
    rest.last = rest.last < l->request->until ? rest.last : l->request->until;
    for (unsigned i = MEMORY_WINDOWS - 1; i > 0 && ranks_by_time(l->request); i--) {
        struct series_span x = rest;
        uint64_t width = ((uint64_t)x.last - (uint64_t)x.first) >> (i * MEMORY_WINDOW_BITS);
        x.row_count >>= i * MEMORY_WINDOW_BITS;
        if (x.first >= x.last || x.row_count < l->series.series_count || x.row_count == 0) {
            continue;
        }
        if (l->goes_backward) {
            x.first = x.last - (int64_t)width;
            rest.last = x.first - 1;
        } else {
            x.last = x.first + (int64_t)width;
            rest.first = x.last + 1;
        }
        list_source(l, NULL, x);
    }
    list_source(l, NULL, rest);
}

static int oldest_source_first(const void *a, const void *b)
{
    const struct listed_source *x = a;
    const struct listed_source *y = b;
    if (x->part == NULL && y->part == NULL) {
        return x->time_first < y->time_first ? -1 : x->time_first > y->time_first;
    }
    if (x->part == NULL || y->part == NULL) {
        return x->part == NULL ? 1 : -1;
    }
    const struct part_info *p = part_info(x->part);
    const struct part_info *q = part_info(y->part);
    if (p->index_until != q->index_until) {
        return p->index_until < q->index_until ? -1 : 1;
    }
    return (int)p->vgroup - (int)q->vgroup;
}

static int newest_source_first(const void *a, const void *b)
{
    return -oldest_source_first(a, b);
}

static bool may_have_deletes(const struct source_list *l, const struct listed_source *s)
{
    const struct part_info *p = part_info(s->part);
    const struct stored_place place = {
        l->request->table->id, p->vgroup, {p->index_deletes, s->time_first, s->time_last}};
    return tombstones_concern(l->view->version->tombstones, &place, UINT64_MAX);
}

/* Leaves out the parts of the VGroups without a selected series, which may be corrupt. */
static void assign_positions(struct source_list *l)
{
    unsigned vgroups = 0;
    l->ids = mem_array(l->series.series_count + 1, sizeof *l->ids);
    for (size_t i = 0; i < l->series.series_count; i++) {
        l->ids[i] = l->series.by_age[i]->id;
        vgroups |= 1U << l->series.by_age[i]->vgroup;
    }
    size_t count = l->count;
    if (count > 1) {
        qsort(l->items, count, sizeof *l->items,
              l->goes_backward ? newest_source_first : oldest_source_first);
    }
    l->count = 0;
    l->row_count = 0;
    for (size_t i = 0; i < count; i++) {
        struct listed_source *s = memmove(&l->items[l->count], &l->items[i], sizeof *s);
        if (s->part == NULL || (vgroups >> part_info(s->part)->vgroup & 1) != 0) {
            s->has_deletes = s->part != NULL && may_have_deletes(l, s);
            s->position_first = l->position_count;
            l->position_count += (s->row_count + POSITION_ROWS - 1) / POSITION_ROWS;
            s->position_end = l->position_count;
            l->row_count += s->row_count;
            l->count++;
        }
    }
}

struct source_list *source_list_open(const struct tsdb_view *v, const struct scan_request *r)
{
    if (!needs_no_order(r) || v->column_cache == NULL) {
        return NULL;
    }
    /* The caller has given up a scan in time order, so nothing else would end early. */
    bool is_needed = ranks_by_time(r) && !r->newest;
    int64_t from = r->from > r->table->time_floor ? r->from : r->table->time_floor;
    if (!is_needed && view_touches_cold(v, r->table->id, from, r->until)) {
        return NULL;
    }
    struct source_list *l = mem_zalloc(sizeof *l);
    *l = (struct source_list){
        .view = v,
        .request = r,
        .from = from,
        .goes_backward = r->newest || (ranks_by_time(r) && r->unordered->top.is_descending)};
    list_table_parts(l);
    bool suits = source_list_suits(r->table, is_needed ? UINT64_MAX : l->row_count, r->rows_min);
    if (suits) {
        series_groups_init(&l->series, v, r);
    }
    if (!suits || !(is_needed || selects_enough(l))) {
        source_list_close(l);
        return NULL;
    }
    list_memory_rows(l);
    assign_positions(l);
    return l;
}

void source_list_close(struct source_list *l)
{
    if (l == NULL) {
        return;
    }
    for (size_t i = 0; i < l->count; i++) {
        cached_unref((struct cached *)atomic_load(&l->items[i].groups));
    }
    series_groups_deinit(&l->series);
    mem_free(l->ids);
    mem_free(l->items);
    mem_free(l);
}

size_t source_list_size(const struct source_list *l)
{
    return series_groups_size(&l->series) + l->series.series_count * sizeof *l->ids +
           l->capacity * sizeof *l->items;
}

size_t source_list_rank(const struct source_list *l, uint64_t series_id)
{
    size_t count = l->series.series_count;
    uint64_t guess = series_id - l->ids[0]; /* right if the ids have no gaps */
    if (guess < count && l->ids[guess] == series_id) {
        return (size_t)guess;
    }
    size_t low = 0;
    for (; count > 0; count /= 2) {
        low += l->ids[low + count / 2] < series_id ? count - count / 2 : 0;
    }
    return low;
}

const struct row_groups *source_list_groups(const struct source_list *l, struct listed_source *s)
{
    struct row_groups *groups = atomic_load(&s->groups);
    if (groups == NULL && s->part != NULL) {
        struct row_groups *own = row_groups_open(l->view->column_cache, s->part, l->request->table);
        if (atomic_compare_exchange_strong(&s->groups, &groups, own)) {
            groups = own;
        } else {
            cached_unref(&own->cached);
        }
    }
    return groups != NULL && groups->count > 0 ? groups : NULL;
}
