/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the list of empty series for a CHECKPOINT command, and removes those that are still empty
 * when it is applied. */
#include "tsdb/series/series_removal.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/ended_set.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"

void series_removal_put_table(struct buf *out, uint64_t table_id, const uint64_t *ids, size_t count,
                              size_t size_max)
{
    struct buf runs = {0};
    uint64_t run_count = 0;
    uint64_t end = 0;
    for (size_t i = 0; i < count && out->size + runs.size < size_max; run_count++) {
        size_t first = i++;
        while (i < count && ids[i] == ids[i - 1] + 1) {
            i++;
        }
        buf_put_varint(&runs, ids[first] - end);
        buf_put_varint(&runs, i - first);
        end = ids[i - 1] + 1;
    }
    if (run_count > 0) {
        buf_put_varint(out, table_id);
        buf_put_varint(out, run_count);
        buf_put_bytes(out, buf_bytes(&runs));
    }
    buf_deinit(&runs);
}

struct removal {
    const struct version *version;
    uint64_t index;    /* log index at which the listed series were found empty */
    size_t *positions; /* positions of the series to remove from the current table */
    size_t count;
    size_t capacity;
};

static bool was_written_since(const struct removal *r, const struct series *s)
{
    const struct memory_series *rows = memtable_find(r->version->frozen->tables[s->vgroup], s);
    if (rows == NULL) {
        return s->index_created > r->index;
    }
    size_t count = memory_chunk_rows(rows->last, UINT64_MAX);
    return memory_chunk_rows(rows->last, r->index) < count;
}

static void add_run(struct removal *r, const struct table *t, uint64_t first, uint64_t end)
{
    const struct series_set *set = t->series;
    const struct version *v = r->version;
    size_t count = active_series_count(set);
    for (size_t i = active_series_position(set, first);
         i < count && active_series_at(set, i)->id < end; i++) {
        const struct series *s = active_series_at(set, i);
        if (!was_written_since(r, s) && !rollups_have_twin(v->rollups, v->catalog, t->id, s->id)) {
            r->positions = mem_grow(r->positions, &r->capacity, r->count + 1, sizeof(size_t));
            r->positions[r->count++] = i;
        }
    }
}

/* Reads one table's id ranges and collects the series to remove. 't' is NULL if the table was
 * dropped. */
static void read_runs(struct removal *r, const struct table *t, struct cursor *in)
{
    uint64_t count = cursor_varint(in);
    uint64_t end = 0;
    r->count = 0;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        uint64_t first = 0;
        bool wraps = __builtin_add_overflow(end, cursor_varint(in), &first);
        wraps = __builtin_add_overflow(first, cursor_varint(in), &end) || wraps;
        in->bad = in->bad || wraps;
        if (t != NULL && !in->bad) {
            add_run(r, t, first, end);
        }
    }
}

/* Like read_runs(), for a table with ended series. Returns its new set, or NULL for malformed runs.
 * The woken series become active first. A series that is still ended has not changed since the
 * search, because any new row or bucket would have woken it. */
static struct series_set *remove_with_ended(struct removal *r, const struct table *t,
                                            struct cursor *in)
{
    struct cursor runs = *in;
    struct id_list ids = {0};
    id_list_decode(&ids, in, SERIES_REMOVAL_MAX);
    if (in->bad) {
        id_list_deinit(&ids);
        return NULL;
    }
    struct series_edit edit = {.activates = true};
    struct table *active = NULL;
    if (series_set_woken_count(t->series, UINT64_MAX) > 0) {
        edit.ended = ended_set_copy(series_set_ended(t->series));
        active = table_with_series(t, series_set_edit(t->series, &edit));
        t = active;
    }
    read_runs(r, t, &runs);
    edit.removed = r->positions;
    edit.removed_count = r->count;
    edit.ended = ended_set_copy(series_set_ended(t->series));
    (void)ended_set_mark_dead(edit.ended, &ids, r->index);
    struct series_set *rest = series_set_edit(t->series, &edit);
    table_unref(active);
    id_list_deinit(&ids);
    return rest;
}

/* Reads one table of the list. Returns its new set, or NULL if it keeps the old one. */
static struct series_set *remove_from(struct removal *r, const struct table *t, struct cursor *in)
{
    if (t != NULL && series_set_ended(t->series) != NULL) {
        return remove_with_ended(r, t, in);
    }
    read_runs(r, t, in);
    return t != NULL && !in->bad && r->count > 0
               ? series_set_without(t->series, r->positions, r->count)
               : NULL;
}

struct catalog *series_removal_apply(const struct version *v, uint64_t checkpoint_index,
                                     struct bytes list)
{
    struct cursor in = cursor_of(list);
    const struct catalog *catalog = v->catalog;
    struct removal r = {.version = v, .index = cursor_varint(&in)};
    if (r.index < checkpoint_index || catalog_cluster_version(catalog) < CLUSTER_VERSION_2) {
        return NULL;
    }
    struct catalog *changed = NULL;
    while (!in.bad && in.size > 0) {
        const struct catalog *now = changed != NULL ? changed : catalog;
        const struct table *t = catalog_table_of_id(now, cursor_varint(&in));
        struct series_set *rest = remove_from(&r, t, &in);
        if (rest != NULL) {
            struct catalog *next = catalog_with_table(now, table_with_series(t, rest));
            catalog_unref(changed);
            changed = next;
        }
    }
    mem_free(r.positions);
    return changed;
}
