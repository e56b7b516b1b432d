/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the list of empty series for a CHECKPOINT command, and removes those that are still empty
 * when it is applied. */
#include "tsdb/series/series_removal.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/rollup/rollup_state.h"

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
    size_t count = series_set_count(set);
    for (size_t i = series_set_position(set, first); i < count && series_set_at(set, i)->id < end;
         i++) {
        const struct series *s = series_set_at(set, i);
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
        read_runs(&r, t, &in);
        if (t != NULL && !in.bad && r.count > 0) {
            struct series_set *rest = series_set_without(t->series, r.positions, r.count);
            struct catalog *next = catalog_with_table(now, table_with_series(t, rest));
            catalog_unref(changed);
            changed = next;
        }
    }
    mem_free(r.positions);
    return changed;
}
