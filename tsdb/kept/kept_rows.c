/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates row counts from the extents of parts, and from a sample of the series in memory. */
#include "tsdb/kept/kept_rows.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/resident_series.h"

enum { SAMPLED_SERIES_MAX = 256, EXAMINED_SERIES_MAX = 64 * 1024 };

static uint64_t count_within(const struct extent *x, int64_t first, int64_t last)
{
    if (x == NULL || x->time_last < first || x->time_first > last) {
        return 0;
    }
    uint64_t whole = (uint64_t)x->time_last - (uint64_t)x->time_first;
    uint64_t span = (uint64_t)(last < x->time_last ? last : x->time_last) -
                    (uint64_t)(first > x->time_first ? first : x->time_first);
    return span == whole ? x->row_count
                         : 1 + (uint64_t)((double)x->row_count * ((double)span / (double)whole));
}

uint64_t kept_rows_in_parts(const struct version *v, const struct table *t, int64_t first,
                            int64_t last)
{
    uint64_t count = 0;
    first = first > t->time_floor ? first : t->time_floor;
    for (unsigned i = 0; i < VGROUP_COUNT && first <= last; i++) {
        for (size_t j = 0; j < v->parts->counts[i]; j++) {
            const struct part *p = v->parts->items[i][j];
            count += count_within(extents_find(part_extents(p), t->id), first, last);
        }
    }
    return count;
}

static const struct memory_chunk *first_chunk(const struct memory *m, const struct series *s)
{
    const struct memory_series *rows = m != NULL ? memtable_find(m->tables[s->vgroup], s) : NULL;
    return rows != NULL ? memory_series_first(rows) : NULL;
}

static uint64_t count_chunks(const struct memory_chunk *c)
{
    uint64_t count = 0;
    for (; c != NULL; c = memory_chunk_next(c)) {
        count += atomic_load_explicit(&c->count, memory_order_relaxed);
    }
    return count;
}

uint64_t kept_rows_in_memory(const struct version *v, const struct table *t)
{
    size_t series_count = active_series_count(t->series);
    size_t stride = (series_count / SAMPLED_SERIES_MAX) + 1;
    uint64_t count = 0;
    for (size_t i = 0; i < series_count; i += stride) {
        const struct series *s = active_series_at(t->series, i);
        count += count_chunks(first_chunk(v->active, s)) + count_chunks(first_chunk(v->frozen, s));
    }
    return count * stride;
}

bool kept_rows_are_newer(const struct version *v, const struct table *t, uint64_t index)
{
    const struct resident_series all = resident_series_of(t->series, index);
    for (size_t i = 0; i < all.count && i < EXAMINED_SERIES_MAX; i++) {
        const struct memory_chunk *c = first_chunk(v->active, resident_series_at(&all, i));
        if (c != NULL && c->index_base < index) {
            return true;
        }
    }
    return all.count > EXAMINED_SERIES_MAX;
}
