/* SPDX-License-Identifier: Apache-2.0 */
/* Aggregates row groups from their statistics or from their chosen rows. */
#include "tsdb/unordered/unordered_totals.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/query/scan.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/unordered/row_choice.h"

enum { HELD_BUCKETS_SIZE = 8 * LIMIT_MIB }; /* of all partitions together */

struct totals_partition {
    const struct scan_request *request;
    struct row_choice *choice;
    size_t next; /* position */
    bool was_read_ahead;
    struct buckets buckets;
    struct rows rows; /* the chosen rows, with the columns of 'are_read' */
    bool *are_read;   /* for each column and the time */
};

struct unordered_totals {
    const struct source_list *list;
    struct totals_partition *partitions[SCAN_PARTITIONS_MAX];
    size_t count;
    struct buckets merged;
    size_t given; /* of 'merged' */
    bool has_read_all;
    uint64_t total;
};

struct unordered_totals *unordered_totals_open(const struct source_list *l)
{
    const struct scan_request *r = l->request;
    struct unordered_totals *s = mem_zalloc(sizeof *s);
    s->list = l;
    s->count = l->row_count >= r->rows_min && r->thread_count > 1 ? r->thread_count : 1;
    s->count = s->count < SCAN_PARTITIONS_MAX ? s->count : SCAN_PARTITIONS_MAX;
    buckets_init(&s->merged, r->aggregates, r->aggregate_count, &r->scale);
    for (size_t i = 0; i < s->count; i++) {
        struct totals_partition *p = mem_alloc(sizeof *p);
        *p = (struct totals_partition){.request = r, .choice = row_choice_open(l), .next = i};
        buckets_init(&p->buckets, r->aggregates, r->aggregate_count, &r->scale);
        rows_init(&p->rows, r->table, r->positions, r->read_count);
        p->are_read = mem_array(r->read_count + 1, sizeof *p->are_read);
        s->partitions[i] = p;
    }
    return s;
}

void unordered_totals_close(struct unordered_totals *s)
{
    if (s == NULL) {
        return;
    }
    for (size_t i = 0; i < s->count; i++) {
        struct totals_partition *p = s->partitions[i];
        row_choice_close(p->choice);
        buckets_deinit(&p->buckets);
        rows_deinit(&p->rows);
        mem_free(p->are_read);
        mem_free(p);
    }
    buckets_deinit(&s->merged);
    mem_free(s);
}

size_t unordered_totals_size(const struct unordered_totals *s)
{
    size_t size = buckets_size(&s->merged);
    for (size_t i = 0; i < s->count; i++) {
        const struct totals_partition *p = s->partitions[i];
        size += sizeof *p->choice + source_cursor_size(&p->choice->cursor) +
                buckets_size(&p->buckets) + rows_size(&p->rows);
    }
    return size;
}

/* --- one row group --- */

static enum err_code expand_column(struct totals_partition *p, size_t column, struct err *e)
{
    if (p->are_read[column]) {
        return ERR_OK;
    }
    const struct flat_rows rows = p->choice->rows;
    const struct flat_column *c = NULL;
    enum err_code code = source_cursor_column(&p->choice->cursor, column, &c, e);
    if (code != ERR_OK) {
        return code;
    }
    rows_reserve(&p->rows, rows.count - p->rows.count);
    p->rows.count = rows.count;
    p->are_read[column] = true;
    if (column == p->rows.column_count) {
        flat_column_words(c, rows, (uint64_t *)p->rows.times);
    } else {
        struct rows_column *to = &p->rows.columns[column];
        flat_column_words(c, rows, to->words);
        to->any_null = flat_column_nulls(c, rows, to->nulls);
    }
    return ERR_OK;
}

/* Adds some adjacent ones of the chosen rows to one state. */
static enum err_code total_rows(struct totals_partition *p, const struct aggregate *a,
                                struct aggregate_state *state, struct flat_rows rows, struct err *e)
{
    size_t column = a->position > 0 ? a->column : p->rows.column_count;
    bool has_statistic = a->position > 0 || a->function >= AGGREGATE_MIN; /* times have no sum */
    enum err_code code = ERR_OK;
    if (rows.count == p->choice->cursor.group->row_count && has_statistic &&
        aggregate_may_know_blocks(a)) {
        struct block_column summary;
        bool is_known = false;
        code = source_cursor_summary(&p->choice->cursor, column, &summary, &is_known, e);
        const struct block_column *values = is_known && summary.value_count > 0 ? &summary : NULL;
        if (is_known && aggregate_knows_block(a, values)) {
            aggregate_add_block(a, state, &(struct block_header){0}, values);
            return ERR_OK;
        }
    }
    code = code == ERR_OK ? expand_column(p, column, e) : code;
    if (code == ERR_OK) {
        aggregate_add(a, state, &p->rows, rows.first, rows.first + rows.count);
    }
    return code;
}

static enum err_code total_bucket(struct totals_partition *p, size_t group, int64_t start,
                                  struct flat_rows rows, struct err *e)
{
    struct aggregate_state *states = NULL;
    enum err_code code = buckets_find_states(&p->buckets, group, start, &states, e);
    for (size_t i = 0; i < p->request->aggregate_count && code == ERR_OK; i++) {
        const struct aggregate *a = &p->request->aggregates[i];
        if (a->position == 0 && a->function == AGGREGATE_COUNT) {
            states[i].count += rows.count;
        } else {
            code = total_rows(p, a, &states[i], rows, e);
        }
    }
    return code;
}

/* Adds the chosen rows [first, end), which belong to one group of series. */
static enum err_code total_series(struct totals_partition *p, size_t group, size_t first,
                                  size_t end, struct err *e)
{
    const struct row_group *g = p->choice->cursor.group;
    int64_t start = 0;
    int64_t last = 0;
    bucket_range(&p->request->scale, g->time_first, &start, &last);
    if (g->time_last <= last) {
        return total_bucket(p, group, start, (struct flat_rows){first, NULL, end - first}, e);
    }
    enum err_code code = expand_column(p, p->rows.column_count, e);
    const int64_t *times = p->rows.times;
    for (size_t row = first; first < end && code == ERR_OK; first = row) {
        bucket_range(&p->request->scale, times[row], &start, &last);
        while (row < end &&
               (uint64_t)times[row] - (uint64_t)start <= (uint64_t)last - (uint64_t)start) {
            row++;
        }
        code = total_bucket(p, group, start, (struct flat_rows){first, NULL, row - first}, e);
    }
    return code;
}

static enum err_code total_row_group(struct totals_partition *p, struct err *e)
{
    const struct series_groups *series = &p->choice->cursor.list->series;
    size_t count = p->choice->rows.count;
    p->rows.count = 0;
    memset(p->are_read, 0, (p->rows.column_count + 1) * sizeof *p->are_read);
    if (series->count == 1) {
        return total_series(p, 0, 0, count, e);
    }
    const struct chosen_series *s = NULL;
    enum err_code code = row_choice_series(p->choice, &s, e);
    for (size_t first = 0; first < count && code == ERR_OK; first = s++->end) {
        code = total_series(p, series->places[s->rank] / HASH_VGROUP_COUNT, first, s->end, e);
    }
    return code;
}

/* --- partitions --- */

static bool has_positions(const struct unordered_totals *s, const struct totals_partition *p)
{
    return p->next < s->list->position_count || source_cursor_has_more(&p->choice->cursor);
}

static bool holds_many(const struct unordered_totals *s, const struct totals_partition *p)
{
    return p->buckets.count * s->count * buckets_item_size(p->request->aggregate_count) >=
           HELD_BUCKETS_SIZE;
}

size_t unordered_totals_partition_count(const struct unordered_totals *s)
{
    return s->given == s->merged.count && !s->has_read_all ? s->count : 0;
}

enum err_code unordered_totals_read_partition(struct unordered_totals *s, size_t partition,
                                              struct err *e)
{
    CHECK(partition < s->count);
    struct totals_partition *p = s->partitions[partition];
    struct source_cursor *c = &p->choice->cursor;
    uint64_t work_end = c->work + SERIES_READER_STEP;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c->work < work_end && has_positions(s, p) && !holds_many(s, p)) {
        if (!source_cursor_has_more(c)) {
            source_cursor_begin(c, p->next);
            p->next += s->count;
            continue;
        }
        code = row_choice_step(p->choice, e);
        if (code == ERR_OK && p->choice->rows.count > 0) {
            code = total_row_group(p, e);
        }
    }
    p->was_read_ahead = true;
    return code;
}

static enum err_code merge_partitions(struct unordered_totals *s, struct err *e)
{
    enum err_code code = ERR_OK;
    buckets_clear(&s->merged);
    s->given = 0;
    for (size_t i = 0; i < s->count; i++) {
        struct buckets *own = &s->partitions[i]->buckets;
        for (size_t at = 0; at < own->count && code == ERR_OK;) {
            code = buckets_merge(&s->merged, own->items[at].group, own, &at, e);
        }
        buckets_clear(own);
    }
    buckets_sort(&s->merged, SCAN_BY_SERIES);
    return code;
}

static enum err_code read_partitions(struct unordered_totals *s, struct err *e)
{
    enum err_code code = ERR_OK;
    bool is_full = false;
    s->has_read_all = true;
    for (size_t i = 0; i < s->count && code == ERR_OK; i++) {
        struct totals_partition *p = s->partitions[i];
        code = p->was_read_ahead ? ERR_OK : unordered_totals_read_partition(s, i, e);
        p->was_read_ahead = false;
        s->has_read_all &= !has_positions(s, p);
        is_full |= holds_many(s, p);
    }
    return code == ERR_OK && (s->has_read_all || is_full) ? merge_partitions(s, e) : code;
}

/* --- the batch --- */

static void put_totals(struct unordered_totals *s, size_t count, struct batch_builder *out)
{
    const struct series_groups *groups = &s->list->series;
    const struct bucket *items = s->merged.items + s->given;
    size_t width = s->merged.aggregate_count;
    uint32_t *group_of_row = batch_builder_series_of_row(out, count);
    for (size_t i = 0; i < count; i++) {
        size_t group = items[i].group;
        if (i == 0 || group != items[i - 1].group) {
            struct bytes tags =
                series_tags(groups->series[groups->ends[group] - 1], s->list->view->index);
            (void)batch_builder_add_series(out, (struct batch_series){group, tags, i, NULL});
        }
        group_of_row[i] = (uint32_t)out->batch.series_count - 1;
    }
    batch_builder_set_row_count(out, count);
    struct aggregate_state *states = batch_builder_states(out, width);
    uint64_t *starts = s->merged.scale.width > 0 ? batch_builder_column(out, 0).words : NULL;
    for (size_t i = 0; i < count; i++) {
        memcpy(states + i * width, buckets_states(&s->merged, s->given + i),
               width * sizeof *states);
        if (starts != NULL) {
            starts[i] = (uint64_t)items[i].start;
        }
    }
    s->given += count;
    s->total += count;
}

enum err_code unordered_totals_next(struct unordered_totals *s, size_t row_count_max,
                                    struct batch_builder *out, struct err *e)
{
    enum err_code code = unordered_totals_partition_count(s) > 0 ? read_partitions(s, e) : ERR_OK;
    size_t count = s->merged.count - s->given;
    if (code == ERR_OK && count > 0) {
        put_totals(s, count < row_count_max ? count : row_count_max, out);
    }
    out->batch.done = s->has_read_all && s->given == s->merged.count;
    out->batch.rows_total = s->total;
    return code;
}
