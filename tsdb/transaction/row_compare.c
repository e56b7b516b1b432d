/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the stored rows of a series in two read views, to detect write conflicts with changes
 * that are no longer in memory. */
#include "tsdb/transaction/row_compare.h"

#include "base/mem.h"
#include "tsdb/query/series_span.h"
#include "tsdb/tier/tier_state.h"

/* Reads the merged rows of parts and memory tables in the time ranges to compare. */
struct reader {
    struct row_merge *merge;
    struct rows rows;
    size_t at;
    bool done;
};

static void open_reader(struct reader *r, const struct row_range *range)
{
    *r = (struct reader){.merge = row_merge_new(range)};
    rows_init(&r->rows, range->table, range->places, range->place_count);
    row_merge_begin(r->merge);
}

static void close_reader(struct reader *r)
{
    rows_deinit(&r->rows);
    row_merge_close(r->merge);
}

static bool has_row(const struct reader *r)
{
    return r->at < r->rows.count;
}

/* Advances the reader until its current row lies in 'times', or to the end. */
static enum err_code seek(struct reader *r, struct hidden_list times, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && (has_row(r) || !r->done)) {
        if (!has_row(r)) {
            rows_clear(&r->rows);
            r->at = 0;
            code = row_merge_next(r->merge, &r->rows, rows_batch_max(r->rows.column_count + 1),
                                  &r->done, e);
            continue;
        }
        size_t next = hidden_list_find(times, r->rows.times[r->at]);
        if (next < times.count && times.items[next].from <= r->rows.times[r->at]) {
            break;
        }
        r->at++;
    }
    return code;
}

static bool are_equal(const struct reader *a, const struct reader *b)
{
    bool equal = a->rows.times[a->at] == b->rows.times[b->at];
    for (size_t i = 0; equal && i < a->rows.column_count; i++) {
        const struct rows_column *x = &a->rows.columns[i];
        const struct rows_column *y = &b->rows.columns[i];
        if (x->nulls[a->at] != 0 || y->nulls[b->at] != 0) {
            equal = x->nulls[a->at] == y->nulls[b->at];
        } else if (value_is_long(x->type)) {
            equal = bytes_equal(rows_string(&a->rows, x->words[a->at]),
                                rows_string(&b->rows, y->words[b->at]));
        } else {
            equal = x->words[a->at] == y->words[b->at];
        }
    }
    return equal;
}

static enum err_code compare_values(const struct compared_rows *c, const struct row_range *range,
                                    bool *changed, struct err *e)
{
    const struct compared_side *sides[] = {&c->before, &c->now};
    struct reader r[2];
    for (size_t i = 0; i < 2; i++) {
        open_reader(&r[i], range);
        if (sides[i]->series != NULL) {
            view_add_sources(sides[i]->view, sides[i]->series, r[i].merge);
        }
    }
    enum err_code code = ERR_OK;
    while (!*changed) {
        code = seek(&r[0], c->times, e);
        if (code == ERR_OK) {
            code = seek(&r[1], c->times, e);
        }
        if (code != ERR_OK || (!has_row(&r[0]) && !has_row(&r[1]))) {
            break;
        }
        *changed = has_row(&r[0]) != has_row(&r[1]) || !are_equal(&r[0], &r[1]);
        r[0].at++;
        r[1].at++;
    }
    close_reader(&r[0]);
    close_reader(&r[1]);
    return code;
}

/* Looks for rows in the parts that consist only of entries after the earlier view. Unlike a
 * comparison of values, this also finds a row that was rewritten with the same values. */
static enum err_code search_new_parts(const struct compared_rows *c, const struct row_range *range,
                                      bool *changed, struct err *e)
{
    const struct series *s = c->now.series;
    const struct part_set *parts = c->now.view->version->parts;
    struct reader r;
    open_reader(&r, &(struct row_range){range->table, NULL, 0, range->from, range->until});
    for (size_t i = 0; i < parts->counts[s->vgroup]; i++) {
        struct part *p = parts->items[s->vgroup][i];
        if (part_info(p)->index_from > c->before.view->index) {
            row_merge_add_part(r.merge, p, s->id);
        }
    }
    enum err_code code = seek(&r, c->times, e);
    *changed = code == ERR_OK && has_row(&r);
    close_reader(&r);
    return code;
}

/* The next part from *at on with rows of the table in the range; NULL: none. */
static const struct part *next_part(const struct compared_side *side, const struct row_range *range,
                                    size_t *at)
{
    const struct part_set *parts = side->view->version->parts;
    while (*at < parts->counts[side->series->vgroup]) {
        const struct part *p = parts->items[side->series->vgroup][(*at)++];
        const struct extent *x = extents_find(part_extents(p), range->table->id);
        if (x != NULL && x->time_first <= range->until && x->time_last >= range->from) {
            return p;
        }
    }
    return NULL;
}

/* Whether 'a' and the later 'b' are the same part. A part that has become cold has a new struct, so
 * comparing pointers is not enough. */
static bool is_same_part(const struct part *a, const struct part *b)
{
    if (a == NULL || b == NULL || !part_is_cold(b)) {
        return a == b;
    }
    struct tier_place before = tier_place_of(part_info(a));
    struct tier_place now = tier_place_of(part_info(b));
    return tier_place_equal(&before, &now);
}

/* Whether both views read the range from the same parts, so that no rows need comparing. Deletes
 * need no check here: a tombstone lasts as long as the part that it affects, so the caller has seen
 * it. */
static bool has_same_sources(const struct compared_rows *c, const struct row_range *range)
{
    struct view_memory memory[VIEW_MEMORY_MAX];
    if (c->before.series == NULL || c->now.series == NULL ||
        c->before.series->id != c->now.series->id) {
        return false;
    }
    for (size_t i = view_find_memory(c->before.view, c->before.series, memory); i > 0; i--) {
        struct series_span span = {0};
        series_span_add_memory(&span, memory[i - 1].rows, memory[i - 1].index);
        if (span.row_count > 0 && span.first <= range->until && span.last >= range->from) {
            return false;
        }
    }
    size_t before_at = 0;
    size_t now_at = 0;
    const struct part *p = NULL;
    do {
        p = next_part(&c->before, range, &before_at);
        if (!is_same_part(p, next_part(&c->now, range, &now_at))) {
            return false;
        }
    } while (p != NULL);
    return true;
}

enum err_code row_compare(const struct compared_rows *rows, bool *changed, struct err *e)
{
    size_t count = rows->table->column_count - 1;
    uint32_t *places = mem_array(count + 1, sizeof *places);
    for (size_t i = 0; i < count; i++) {
        places[i] = (uint32_t)i + 1;
    }
    const struct row_range range = {rows->table, places, count, rows->times.items[0].from,
                                    rows->times.items[rows->times.count - 1].until};
    enum err_code code = ERR_OK;
    *changed = false;
    if (!has_same_sources(rows, &range)) {
        code = rows->now.series != NULL ? search_new_parts(rows, &range, changed, e) : ERR_OK;
        if (code == ERR_OK && !*changed) {
            code = compare_values(rows, &range, changed, e);
        }
    }
    mem_free(places);
    return code;
}
