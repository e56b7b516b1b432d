/* SPDX-License-Identifier: Apache-2.0 */
/* Finds replaced rows by comparing, series by series, the timestamps in each pair of parts whose
 * time ranges overlap. */
#include "tsdb/transaction/replaced_rows.h"

#include "base/mem.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/view.h"

/* Work limits for one call of replaced_rows_find(): rows found, and comparisons of two parts for
 * one series. */
enum { FOUND_MAX = 16384, COMPARISONS_MAX = 16384 };

/* The time range in which two parts of a VGroup both have rows of the table. */
struct overlap {
    struct part *parts[2];
    int64_t from;
    int64_t until;
};

struct overlaps {
    struct overlap *items;
    size_t count;
    size_t capacity;
};

/* Reads the timestamps of one series in one part, skipping deleted rows. */
struct time_reader {
    struct row_merge *merge;
    struct rows rows;
    size_t at;
    bool done;
};

struct search {
    const struct tsdb_view *view;
    const struct series_set *set;
    struct overlaps overlaps[VGROUP_COUNT];
    struct time_reader readers[2];
    struct wanted_rows *found;
};

static void add_overlap(struct overlaps *all, struct part *a, struct part *b, uint64_t table_id)
{
    const struct extent *x = extents_find(part_extents(a), table_id);
    const struct extent *y = extents_find(part_extents(b), table_id);
    if (x == NULL || y == NULL || x->time_first > y->time_last || y->time_first > x->time_last) {
        return;
    }
    all->items = mem_grow(all->items, &all->capacity, all->count + 1, sizeof *all->items);
    all->items[all->count++] = (struct overlap){
        .parts = {a, b},
        .from = x->time_first > y->time_first ? x->time_first : y->time_first,
        .until = x->time_last < y->time_last ? x->time_last : y->time_last,
    };
}

/* Lists the pairs of parts whose time ranges for the table overlap. Returns the number of pairs. */
static size_t list_overlaps(struct search *s, uint64_t table_id, uint64_t index)
{
    const struct part_set *parts = s->view->version->parts;
    size_t count = 0;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        struct part *const *items = parts->items[vgroup];
        for (size_t i = 0; i < parts->counts[vgroup]; i++) {
            bool counts = part_info(items[i])->index_from <= index &&
                          extents_find(part_extents(items[i]), table_id) != NULL;
            for (size_t older = i + 1; counts && older < parts->counts[vgroup]; older++) {
                add_overlap(&s->overlaps[vgroup], items[i], items[older], table_id);
            }
        }
        count += s->overlaps[vgroup].count;
    }
    return count;
}

/* Reads batches until the reader has a current row or reaches the end. */
static enum err_code fill(struct time_reader *r, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && r->at == r->rows.count && !r->done) {
        rows_clear(&r->rows);
        r->at = 0;
        code = row_merge_next(r->merge, &r->rows, rows_batch_max(1), &r->done, e);
    }
    return code;
}

static enum err_code compare(struct search *s, const struct series *series, const struct overlap *o,
                             struct err *e)
{
    for (size_t i = 0; i < 2; i++) {
        struct time_reader *r = &s->readers[i];
        row_merge_begin(r->merge);
        row_merge_set_times(r->merge, o->from, o->until);
        row_merge_hide(r->merge, s->view->version->tombstones, series->id);
        row_merge_add_part(r->merge, o->parts[i], series->id);
        rows_clear(&r->rows);
        r->at = 0;
        r->done = false;
    }
    struct time_reader *a = &s->readers[0];
    struct time_reader *b = &s->readers[1];
    struct wanted_rows *found = s->found;
    while (found->count < FOUND_MAX) {
        enum err_code code = fill(a, e);
        if (code == ERR_OK && a->at < a->rows.count) {
            code = fill(b, e);
        }
        if (code != ERR_OK || a->at == a->rows.count || b->at == b->rows.count) {
            return code;
        }
        int64_t time = a->rows.times[a->at];
        int64_t other = b->rows.times[b->at];
        if (time == other) {
            code = view_keep_series(s->view, s->set, &series, e);
            if (code != ERR_OK) {
                return code;
            }
            found->items =
                mem_grow(found->items, &found->capacity, found->count + 1, sizeof *found->items);
            found->items[found->count++] = (struct wanted_row){series, time};
        }
        a->at += time <= other ? 1 : 0;
        b->at += other <= time ? 1 : 0;
    }
    return ERR_OK;
}

enum err_code replaced_rows_find(const struct tsdb_view *v, const struct table *t, uint64_t index,
                                 uint64_t *series_id, struct wanted_rows *out, struct err *e)
{
    struct search s = {.view = v, .set = view_series_set(v, t), .found = out};
    bool replaces = table_has_row_ids(t) || table_traits(t)->replaces_duplicates;
    struct series_cursor *cursor = series_cursor_open(v, t, series_all());
    series_cursor_seek(cursor,
                       replaces && list_overlaps(&s, t->id, index) > 0 ? *series_id : UINT64_MAX);
    for (size_t i = 0; i < 2; i++) {
        s.readers[i].merge = row_merge_new(&(struct row_range){t, NULL, 0, INT64_MIN, INT64_MAX});
        rows_init(&s.readers[i].rows, t, NULL, 0);
    }
    enum err_code code = ERR_OK;
    for (size_t count = 0; code == ERR_OK && count < COMPARISONS_MAX && out->count < FOUND_MAX;) {
        const struct series *series = series_cursor_next(cursor);
        if (series == NULL) {
            break;
        }
        const struct overlaps *all = &s.overlaps[series->vgroup];
        for (size_t i = 0; code == ERR_OK && i < all->count; i++, count++) {
            code = compare(&s, series, &all->items[i], e);
        }
    }
    *series_id = series_cursor_peek(cursor);
    code = series_cursor_close(cursor, code, e);
    for (size_t i = 0; i < 2; i++) {
        row_merge_close(s.readers[i].merge);
        rows_deinit(&s.readers[i].rows);
    }
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        mem_free(s.overlaps[i].items);
    }
    return code;
}
