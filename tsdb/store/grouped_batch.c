/* SPDX-License-Identifier: Apache-2.0 */
/* Reorders the rows of a write batch by series with a stable counting sort. */
#include "tsdb/store/grouped_batch.h"

#include "base/mem.h"

enum {
    ROWS_MIN = 256,
    RUN_ROWS_MIN = 3, /* grouping must reduce the number of same-series runs by this factor */
    VALUES_SIZE_MAX = 4 * LIMIT_MIB, /* capped because no memory limit accounts for the copy */
};

static size_t count_runs(const struct write_batch *w)
{
    size_t count = 1;
    for (size_t row = 1; row < w->row_count; row++) {
        count += w->series_of_row[row] != w->series_of_row[row - 1] ? 1 : 0;
    }
    return count;
}

/* Detects a request that may list the same series twice. It cannot be grouped, because the rows of
 * both entries must keep their relative order. */
static bool has_equal_hashes(const struct write_batch *w)
{
    size_t mask = 1;
    while (mask < 2 * w->series_count) {
        mask = 2 * mask + 1;
    }
    uint64_t *slots = mem_array(mask + 1, sizeof *slots);
    bool found = false;
    for (size_t i = 0; i < w->series_count && !found; i++) {
        uint64_t hash = w->series[i].hash | 1;
        size_t at = (size_t)(hash >> 8) & mask;
        while (slots[at] != 0 && slots[at] != hash) {
            at = (at + 1) & mask;
        }
        found = slots[at] == hash;
        slots[at] = hash;
    }
    mem_free(slots);
    return found;
}

/* Returns the original row for each position in grouped order. The caller frees the array. */
static uint32_t *sort_rows(const struct write_batch *w, uint32_t *series_of_row)
{
    uint32_t *starts = mem_array(w->series_count + 1, sizeof *starts);
    uint32_t *order = mem_array(w->row_count, sizeof *order);
    for (size_t row = 0; row < w->row_count; row++) {
        starts[w->series_of_row[row] + 1]++;
    }
    for (size_t i = 0; i < w->series_count; i++) {
        starts[i + 1] += starts[i];
    }
    for (size_t row = 0; row < w->row_count; row++) {
        uint32_t place = starts[w->series_of_row[row]]++;
        order[place] = (uint32_t)row;
        series_of_row[place] = w->series_of_row[row];
    }
    mem_free(starts);
    return order;
}

/* These return the bytes for a column's values and for its null bitmap. Both sizes preserve
 * alignment. */
static size_t values_size(const struct write_column *c, size_t row_count)
{
    return row_count * (value_is_long(c->type) ? sizeof(struct bytes) : sizeof(uint64_t));
}

static size_t nulls_size(const struct write_column *c)
{
    return (c->nulls.size + 7) / 8 * 8;
}

/* Copies a column's values in the given order into the buffer 'place', and points the column at the
 * copy. */
static void copy_column(struct write_column *c, const uint32_t *order, size_t count, uint8_t *place)
{
    const struct write_column from = *c;
    if (value_is_long(from.type)) {
        struct bytes *strings = (void *)place;
        for (size_t i = 0; i < count; i++) {
            strings[i] = from.strings[order[i]];
        }
        c->strings = strings;
    } else if (from.type == VALUE_BOOL) {
        for (size_t i = 0; i < count; i++) {
            place[i] = from.values.data[order[i]];
        }
    } else {
        for (size_t i = 0; i < count; i++) {
            memcpy(place + i * 8, from.values.data + (size_t)order[i] * 8, 8);
        }
    }
    c->values.data = place;
    uint8_t *nulls = memset(place + values_size(c, count), 0, nulls_size(c));
    for (size_t i = 0; i < count && from.nulls.size > 0; i++) {
        nulls[i / 8] |= (uint8_t)((write_column_is_null(&from, order[i]) ? 1U : 0U) << (i % 8));
    }
    c->nulls.data = nulls;
}

bool grouped_batch_init(struct grouped_batch *g, const struct write_batch *w)
{
    if (w->series_of_row == NULL || w->row_count < ROWS_MIN || table_has_row_ids(w->table) ||
        w->row_count < RUN_ROWS_MIN * w->series_count) {
        return false;
    }
    size_t size = 0;
    for (size_t i = 0; i < w->column_count; i++) {
        size += values_size(&w->columns[i], w->row_count) + nulls_size(&w->columns[i]);
    }
    if (size > VALUES_SIZE_MAX || count_runs(w) < RUN_ROWS_MIN * w->series_count ||
        has_equal_hashes(w)) {
        return false;
    }
    *g = (struct grouped_batch){.batch = *w,
                                .series_of_row = mem_array(w->row_count, sizeof(uint32_t)),
                                .values = mem_alloc(size)};
    g->batch.arena = (struct arena){0};
    g->batch.series_of_row = g->series_of_row;
    g->batch.columns = mem_dup(w->columns, w->column_count * sizeof *w->columns);
    uint32_t *order = sort_rows(w, g->series_of_row);
    uint8_t *place = g->values;
    for (size_t i = 0; i < w->column_count; i++) {
        struct write_column *c = &g->batch.columns[i];
        copy_column(c, order, w->row_count, place);
        place += values_size(c, w->row_count) + nulls_size(c);
    }
    mem_free(order);
    return true;
}

void grouped_batch_deinit(struct grouped_batch *g)
{
    mem_free(g->batch.columns);
    mem_free(g->series_of_row);
    mem_free(g->values);
}
