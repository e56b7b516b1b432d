/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the rows of a table from the extents of parts and from memtables, or counts them. */
#include "tsdb/query/table_statistics.h"

#include "base/work_meter.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/query/series_span.h"

enum { SAMPLED_SERIES_MAX = 64, STOP_SERIES = 1024, SERIES_WORK = 16 };

static struct table_estimate sum_parts(const struct part_set *parts, uint64_t table_id)
{
    struct table_estimate sum = {0};
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        for (size_t i = 0; i < parts->counts[vgroup]; i++) {
            const struct part *p = parts->items[vgroup][i];
            const struct extent *x = extents_find(part_extents(p), table_id);
            if (x != NULL) {
                sum.row_count += x->row_count;
                sum.size += x->size;
                sum.cold_size += part_is_cold(p) ? x->size : 0;
            }
        }
    }
    return sum;
}

static void add_memory(const struct memory *memory, const struct series *s, uint64_t index,
                       struct table_estimate *sum)
{
    const struct memory_series *rows =
        memory != NULL ? memtable_find(memory->tables[s->vgroup], s) : NULL;
    const struct memory_chunk *chunk = rows != NULL ? memory_series_first(rows) : NULL;
    for (; chunk != NULL; chunk = memory_chunk_next(chunk)) {
        size_t count = memory_chunk_rows(chunk, index);
        sum->row_count += count;
        sum->size += count * (chunk->is_sparse ? memory_chunk_column_count(chunk) * sizeof(uint64_t)
                                               : chunk->table->row_size);
    }
}

struct table_estimate table_estimate_rows(const struct tsdb_view *v, const struct table *t,
                                          enum estimate_scope scope, struct scan_stop stop)
{
    const struct tsdb_view *home = view_of_table(v, &t);
    struct table_estimate sum = sum_parts(home->version->parts, t->id);
    if (scope == ESTIMATE_PARTS) {
        return sum;
    }
    const struct resident_series all = resident_series_of(t->series, home->index);
    bool samples = scope == ESTIMATE_SAMPLED;
    size_t count = samples && all.count > SAMPLED_SERIES_MAX ? SAMPLED_SERIES_MAX : all.count;
    const struct memory *own = samples || home == v->temporary ? home->own : NULL;
    struct table_estimate seen = {0};
    for (size_t i = 0; i < count && (i % STOP_SERIES != 0 || !scan_stop_is_due(stop)); i++) {
        const struct series *s = resident_series_at(&all, i * all.count / count);
        add_memory(own, s, home->own_index, &seen);
        add_memory(home->version->active, s, home->index, &seen);
        add_memory(home->version->frozen, s, home->index, &seen);
    }
    double scale = count > 0 ? (double)all.count / (double)count : 0;
    sum.row_count += (uint64_t)((double)seen.row_count * scale);
    sum.size += (uint64_t)((double)seen.size * scale);
    return sum;
}

static int64_t first_in_parts(const struct tsdb_view *v, const struct table *t)
{
    int64_t first = INT64_MAX;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        struct view_parts parts = view_parts_from(v, vgroup, t->id, t->time_floor);
        for (size_t i = 0; i < parts.count; i++) {
            const struct extent *x = extents_find(part_extents(parts.items[i]), t->id);
            first = x != NULL && x->time_first < first ? x->time_first : first;
        }
    }
    return first;
}

static int64_t first_in_memory(const struct tsdb_view *v, const struct table *t)
{
    const struct resident_series all = resident_series_of(t->series, v->index);
    struct series_span span = {0};
    for (size_t i = 0; i < all.count; i++) {
        series_span_add_resident(&span, v, resident_series_at(&all, i));
        work_meter_charge(SERIES_WORK);
    }
    return span.row_count > 0 ? span.first : INT64_MAX;
}

int64_t table_estimate_first_time(const struct tsdb_view *v, const struct table *t)
{
    int64_t first = first_in_parts(v, t);
    first = first < INT64_MAX ? first : first_in_memory(v, t);
    return first > t->time_floor ? first : t->time_floor;
}

/* A block that no other data or tombstone overlaps is counted without being read. */
enum err_code table_count_rows(const struct tsdb_view *v, const struct table *t,
                               struct scan_stop stop, uint64_t *out, struct err *e)
{
    struct row_merge *merge = row_merge_new(&(struct row_range){t, NULL, 0, INT64_MIN, INT64_MAX});
    struct series_cursor *all = series_cursor_open(v, t, series_all());
    enum err_code code = ERR_OK;
    struct rows rows;
    rows_init(&rows, t, NULL, 0);
    *out = 0;
    for (const struct series *s; code == ERR_OK && (s = series_cursor_next(all)) != NULL;) {
        row_merge_begin(merge);
        view_add_sources(v, s, merge);
        for (bool done = false; !done && code == ERR_OK;) {
            struct part_source *block = row_merge_whole_block(merge);
            rows_clear(&rows);
            if (scan_stop_is_due(stop)) {
                code = err_set(e, ERR_CANCELLED, "counting the rows was stopped");
            } else if (block != NULL) {
                *out += part_source_peek(block)->row_count;
                part_source_skip(block);
            } else {
                code = row_merge_next(merge, &rows, rows_batch_max(1), &done, e);
                *out += rows.count;
            }
        }
    }
    rows_deinit(&rows);
    row_merge_close(merge);
    return series_cursor_close(all, code, e);
}
