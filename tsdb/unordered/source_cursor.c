/* SPDX-License-Identifier: Apache-2.0 */
/* Steps through the stored row groups of a position, or makes row groups from a row merge. */
#include "tsdb/unordered/source_cursor.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/column_loops.h"

enum { VISIT_WORK = 16, STEP_SERIES_MAX = 4096 };

void source_cursor_init(struct source_cursor *c, const struct source_list *l)
{
    const struct scan_request *r = l->request;
    *c = (struct source_cursor){.list = l, .from = l->from, .until = r->until, .source = l->items};
    c->reader = row_group_reader_open(l->view->column_cache, r->table, r->positions, r->read_count);
    c->merge = row_merge_new(
        &(struct row_range){r->table, r->positions, r->read_count, l->from, r->until});
    c->columns = mem_array(r->read_count + 1, sizeof *c->columns);
    rows_init(&c->rows, r->table, r->positions, r->read_count);
}

static void drop_flat_columns(struct source_cursor *c)
{
    for (size_t i = 0; i <= c->rows.column_count; i++) {
        flat_column_deinit(&c->columns[i]);
    }
}

void source_cursor_deinit(struct source_cursor *c)
{
    drop_flat_columns(c);
    row_group_reader_close(c->reader);
    row_merge_close(c->merge);
    rows_deinit(&c->rows);
    mem_free(c->columns);
    mem_free(c->series);
}

size_t source_cursor_size(const struct source_cursor *c)
{
    return row_group_reader_size(c->reader) + 2 * rows_size(&c->rows);
}

void source_cursor_begin(struct source_cursor *c, size_t position)
{
    CHECK(position < c->list->position_count);
    CHECK(position >= c->source->position_first);
    while (position >= c->source->position_end) {
        c->source++;
    }
    struct listed_source *s = c->source;
    c->at = c->end = 0;
    c->is_merging = false;
    c->work++;
    if (s->time_last < c->from || s->time_first > c->until) {
        return;
    }
    c->groups = source_list_groups(c->list, s);
    c->is_stored = c->groups != NULL;
    size_t count = c->groups != NULL ? c->groups->count : c->list->series.series_count;
    c->at = source_list_share(s, position, count);
    c->end = source_list_share(s, position + 1, count);
}

/* Returns false if the source has no rows of the series. */
static bool begin_merge(struct source_cursor *c, const struct series *series)
{
    const struct listed_source *s = c->source;
    struct view_memory memory[VIEW_MEMORY_MAX];
    size_t count = s->part == NULL ? view_find_memory(c->list->view, series, memory) : 0;
    int64_t from = c->from > s->time_first ? c->from : s->time_first;
    int64_t until = c->until < s->time_last ? c->until : s->time_last;
    if (from > until ||
        (s->part == NULL ? count == 0 : part_info(s->part)->vgroup != series->vgroup)) {
        return false;
    }
    row_merge_begin(c->merge);
    row_merge_set_times(c->merge, from, until);
    row_merge_hide(c->merge, c->list->view->version->tombstones, series->id);
    for (size_t i = 0; i < count; i++) {
        row_merge_add_memory(c->merge, memory[i].rows, memory[i].index);
    }
    if (s->part != NULL) {
        row_merge_add_part(c->merge, s->part, series->id);
    }
    return true;
}

static enum err_code merge_group(struct source_cursor *c, struct err *e)
{
    struct rows *rows = &c->rows;
    size_t max = rows_batch_max(rows->column_count + 1);
    size_t end = c->end - c->at < STEP_SERIES_MAX ? c->end : c->at + STEP_SERIES_MAX;
    size_t count = 0;
    drop_flat_columns(c);
    rows_clear(rows);
    while (c->at < end && rows->count < max && rows->heap.size <= ROWS_HEAP_SIZE) {
        const struct series *series = c->list->series.by_age[c->at];
        size_t before = rows->count;
        bool done = !c->is_merging && !begin_merge(c, series);
        enum err_code code = done ? ERR_OK : row_merge_next(c->merge, rows, max, &done, e);
        if (code != ERR_OK) {
            return code;
        }
        if (rows->count > before) {
            c->series = mem_grow(c->series, &c->series_capacity, count + 1, sizeof *c->series);
            c->series[count++] = (struct series_rows){series->id, rows->count};
        }
        c->is_merging = !done;
        c->at += done ? 1 : 0;
        c->work += VISIT_WORK + rows->count - before;
    }
    if (count > 0) {
        const struct whole_bounds times =
            column_loops()->bound_whole(0, (const uint64_t *)rows->times, rows->count);
        c->merged = (struct row_group){.row_count = (uint32_t)rows->count,
                                       .time_first = times.least,
                                       .time_last = times.greatest,
                                       .series_first = c->series[0].id,
                                       .series_last = c->series[count - 1].id};
        c->group = &c->merged;
    }
    return ERR_OK;
}

enum err_code source_cursor_step(struct source_cursor *c, struct err *e)
{
    CHECK(source_cursor_has_more(c));
    c->group = NULL;
    if (c->groups == NULL) {
        return merge_group(c, e);
    }
    size_t at = c->at++;
    const struct row_group *g =
        &c->groups->items[c->list->goes_backward ? c->groups->count - 1 - at : at];
    c->work += VISIT_WORK;
    if (g->time_last >= c->from && g->time_first <= c->until &&
        source_list_rank(c->list, g->series_first) <
            source_list_rank(c->list, g->series_last + 1)) {
        row_group_reader_move(c->reader, c->source->part, g);
        c->group = g;
        c->work += g->row_count;
    }
    return ERR_OK;
}

enum err_code source_cursor_column(struct source_cursor *c, size_t column,
                                   const struct flat_column **out, struct err *e)
{
    if (c->is_stored) {
        return row_group_reader_column(c->reader, column, out, e);
    }
    if (c->columns[column].codes == NULL) {
        flat_column_init_coded(&c->columns[column], &c->rows,
                               column < c->rows.column_count ? &c->rows.columns[column] : NULL);
    }
    *out = &c->columns[column];
    return ERR_OK;
}

enum err_code source_cursor_summary(struct source_cursor *c, size_t column,
                                    struct block_column *out, bool *is_known, struct err *e)
{
    *is_known = column == c->rows.column_count;
    if (*is_known) {
        *out = (struct block_column){.type = c->rows.table->columns[0].type,
                                     .value_count = c->group->row_count,
                                     .statistics = {.least = (uint64_t)c->group->time_first,
                                                    .greatest = (uint64_t)c->group->time_last}};
        return ERR_OK;
    }
    return c->is_stored ? row_group_reader_summary(c->reader, column, out, is_known, e) : ERR_OK;
}

enum err_code source_cursor_series(struct source_cursor *c, const struct series_rows **out,
                                   struct err *e)
{
    *out = c->series;
    return c->is_stored ? row_group_reader_series(c->reader, out, e) : ERR_OK;
}
