/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the tests of a row group, from the cheapest on, until no row is left. */
#include "tsdb/unordered/row_choice.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/query/flat_filter.h"

enum { SIEVE_REST = 15 }; /* groups for which a sieve is skipped after it let most rows pass */

struct row_choice *row_choice_open(const struct source_list *l)
{
    struct row_choice *c = mem_alloc(sizeof *c);
    source_cursor_init(&c->cursor, l);
    c->rows = (struct flat_rows){0};
    c->are_open = mem_array(l->request->predicate_count + 1, sizeof *c->are_open);
    c->rests = mem_array(l->request->sieve_count + 1, sizeof *c->rests);
    c->hidden = mem_array(tombstones_count(l->view->version->tombstones) + 1, sizeof *c->hidden);
    return c;
}

void row_choice_close(struct row_choice *c)
{
    if (c != NULL) {
        source_cursor_deinit(&c->cursor);
        mem_free(c->are_open);
        mem_free(c->rests);
        mem_free(c->hidden);
        mem_free(c);
    }
}

static uint8_t *marks_of(struct row_choice *c)
{
    if (!c->has_marks) {
        memset(c->keep, 1, c->rows.count);
        c->has_marks = true;
    }
    return c->keep;
}

static bool has_rows_left(struct row_choice *c)
{
    if (c->has_marks && memchr(c->keep, 1, c->rows.count) == NULL) {
        c->rows.count = 0;
    }
    return c->rows.count > 0;
}

static enum err_code choose_by_statistics(struct row_choice *c, struct err *e)
{
    const struct scan_request *r = c->cursor.list->request;
    const struct block_header h = {.row_count = c->cursor.group->row_count};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < r->predicate_count && c->rows.count > 0 && code == ERR_OK; i++) {
        const struct predicate *p = &r->predicates[i];
        struct block_column summary;
        bool is_known = false;
        if (!value_is_long(p->type) || p->comparison >= COMPARISON_IS_NULL) {
            code = source_cursor_summary(&c->cursor, p->column, &summary, &is_known, e);
        }
        const struct block_column *values = is_known && summary.value_count > 0 ? &summary : NULL;
        c->are_open[i] = !is_known || !predicate_must_hold(p, &h, values);
        if (is_known && !predicate_may_hold(p, &h, values)) {
            c->rows.count = 0;
        }
    }
    return code;
}

static enum err_code sift_by_statistics(struct row_choice *c, struct err *e)
{
    const struct scan_request *r = c->cursor.list->request;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < r->sieve_count && c->rows.count > 0 && code == ERR_OK; i++) {
        const struct query_sieve *s = &r->sieves[i];
        struct block_column x;
        bool is_known = false;
        if (s->texts == NULL && c->rests[i] == 0) {
            code = source_cursor_summary(&c->cursor, s->column, &x, &is_known, e);
        }
        if (is_known && x.value_count == c->rows.count && !value_is_real(x.type) &&
            value_order_bit(x.type) == 0 &&
            !flat_filter_may_pass(s, (int64_t)x.statistics.least, (int64_t)x.statistics.greatest)) {
            c->rows.count = 0;
        }
    }
    return code;
}

static enum err_code read_times(struct row_choice *c, const struct flat_column **out, struct err *e)
{
    return source_cursor_column(&c->cursor, c->cursor.list->request->read_count, out, e);
}

static enum err_code drop_deleted(struct row_choice *c, uint64_t series_id, struct flat_rows rows,
                                  struct err *e)
{
    const struct source_list *l = c->cursor.list;
    const struct row_group *g = c->cursor.group;
    const struct tombstones *all = l->view->version->tombstones;
    uint64_t applied = part_info(c->cursor.source->part)->index_deletes;
    size_t count = tombstones_find(all, l->request->table->id, series_id, c->hidden);
    const struct flat_column *times = NULL;
    enum err_code code = ERR_OK;
    for (const struct hidden *h = c->hidden; h < c->hidden + count; h++) {
        if (h->index <= applied || h->until < g->time_first || h->from > g->time_last) {
            continue;
        }
        if (h->from <= g->time_first && h->until >= g->time_last) {
            memset(marks_of(c) + rows.first, 0, rows.count);
            return ERR_OK;
        }
        code = read_times(c, &times, e);
        if (code != ERR_OK) {
            return code;
        }
        flat_column_drop_range(times, rows, h->from, h->until, marks_of(c) + rows.first);
    }
    struct series_tombstones own;
    row_tombstones_find(tombstones_of_rows(all), series_id, &own);
    if (series_tombstones_cover(&own, applied, g->time_first, g->time_last)) {
        memset(marks_of(c) + rows.first, 0, rows.count);
    } else if (series_tombstones_touch(&own, applied, g->time_first, g->time_last)) {
        code = read_times(c, &times, e);
        if (code == ERR_OK) {
            uint64_t words[LIMIT_BLOCK_ROWS_MAX];
            flat_column_words(times, rows, words);
            series_tombstones_strike(&own, applied, (const int64_t *)words, rows.count,
                                     marks_of(c) + rows.first);
        }
    }
    return code;
}

/* Even a scan of all series needs this: a part keeps the expired rows of a removed series. */
static enum err_code choose_by_series(struct row_choice *c, struct err *e)
{
    const struct source_list *l = c->cursor.list;
    const struct row_group *g = c->cursor.group;
    bool has_deletes = c->cursor.source->has_deletes;
    size_t selected =
        source_list_rank(l, g->series_last + 1) - source_list_rank(l, g->series_first);
    if (!c->cursor.is_stored || (!has_deletes && selected > g->series_last - g->series_first)) {
        return ERR_OK;
    }
    const struct series_rows *s = NULL;
    enum err_code code = source_cursor_series(&c->cursor, &s, e);
    for (size_t first = 0; code == ERR_OK && first < g->row_count; first = s++->end) {
        size_t rank = source_list_rank(l, s->id);
        if (rank == l->series.series_count || l->ids[rank] != s->id) {
            memset(marks_of(c) + first, 0, s->end - first);
        } else if (has_deletes) {
            code = drop_deleted(c, s->id, (struct flat_rows){first, NULL, s->end - first}, e);
        }
    }
    return code;
}

static enum err_code choose_by_time(struct row_choice *c, struct err *e)
{
    const struct source_cursor *at = &c->cursor;
    if (at->group->time_first >= at->from && at->group->time_last <= at->until) {
        return ERR_OK;
    }
    const struct flat_column *times = NULL;
    enum err_code code = read_times(c, &times, e);
    if (code == ERR_OK) {
        flat_column_keep_range(times, c->rows, at->from, at->until, marks_of(c));
    }
    return code;
}

static enum err_code test_predicates(struct row_choice *c, bool of_texts, struct err *e)
{
    const struct scan_request *r = c->cursor.list->request;
    for (size_t i = 0; i < r->predicate_count; i++) {
        const struct predicate *p = &r->predicates[i];
        if (!c->are_open[i] || value_is_long(p->type) != of_texts || !has_rows_left(c)) {
            continue;
        }
        const struct flat_column *column = NULL;
        enum err_code code = source_cursor_column(&c->cursor, p->column, &column, e);
        if (code != ERR_OK) {
            return code;
        }
        flat_filter_test(p, column, c->rows, marks_of(c));
    }
    return ERR_OK;
}

static enum err_code choose_by_predicates(struct row_choice *c, struct err *e)
{
    enum err_code code = test_predicates(c, false, e);
    return code == ERR_OK ? test_predicates(c, true, e) : code;
}

static size_t count_left(const struct row_choice *c)
{
    return c->has_marks ? column_loops()->count_kept(c->keep, c->rows.count) : c->rows.count;
}

static enum err_code apply_sieves(struct row_choice *c, bool of_lists, struct err *e)
{
    const struct scan_request *r = c->cursor.list->request;
    for (size_t i = 0; i < r->sieve_count; i++) {
        const struct query_sieve *s = &r->sieves[i];
        if ((s->words == NULL) != of_lists || !has_rows_left(c)) {
            continue;
        }
        if (c->rests[i] > 0) {
            c->rests[i]--;
            continue;
        }
        const struct flat_column *column = NULL;
        enum err_code code = source_cursor_column(&c->cursor, s->column, &column, e);
        if (code != ERR_OK) {
            return code;
        }
        size_t before = count_left(c);
        if (of_lists) {
            flat_filter_sift(s, column, c->rows, marks_of(c));
        } else {
            c->rows.count = flat_column_list_members(column, c->rows, s->words, c->listed);
            c->rows.listed = c->listed;
        }
        c->rests[i] = before > SIEVE_REST && count_left(c) > before - before / 4 ? SIEVE_REST : 0;
    }
    return ERR_OK;
}

/* The last test. It turns the marks into a list. */
static enum err_code choose_by_sieves(struct row_choice *c, struct err *e)
{
    enum err_code code = apply_sieves(c, true, e);
    if (c->has_marks && memchr(c->keep, 0, c->rows.count) != NULL) {
        c->rows.count = column_loops()->list_kept(c->keep, c->rows.count, c->listed);
        c->rows.listed = c->listed;
    }
    c->has_marks = false;
    return code == ERR_OK ? apply_sieves(c, false, e) : code;
}

enum err_code row_choice_step(struct row_choice *c, struct err *e)
{
    static enum err_code (*const tests[])(struct row_choice *, struct err *) = {
        choose_by_series, choose_by_statistics, sift_by_statistics,
        choose_by_time,   choose_by_predicates, choose_by_sieves};
    enum err_code code = source_cursor_step(&c->cursor, e);
    c->rows = (struct flat_rows){.count = c->cursor.group != NULL ? c->cursor.group->row_count : 0};
    c->has_marks = false;
    CHECK(c->rows.count <= LIMIT_BLOCK_ROWS_MAX);
    for (size_t i = 0; i < sizeof tests / sizeof *tests && code == ERR_OK && has_rows_left(c);
         i++) {
        code = tests[i](c, e);
    }
    return code;
}

void row_choice_narrow(struct row_choice *c, const uint16_t *kept, size_t count)
{
    CHECK(count <= c->rows.count);
    if (count == c->rows.count) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        c->listed[i] = c->rows.listed != NULL ? c->listed[kept[i]] : kept[i];
    }
    c->rows = (struct flat_rows){0, c->listed, count};
}

/* The number of chosen rows before row 'end' of the group, which is at least 'low'. */
static size_t count_chosen_before(const struct row_choice *c, size_t low, size_t end)
{
    if (c->rows.listed == NULL) {
        return end;
    }
    size_t most = c->listed[low] < end ? end - c->listed[low] : 0;
    for (size_t n = most < c->rows.count - low ? most : c->rows.count - low; n > 0; n /= 2) {
        low += c->listed[low + n / 2] < end ? n - n / 2 : 0;
    }
    return low;
}

enum err_code row_choice_series(struct row_choice *c, const struct chosen_series **out,
                                struct err *e)
{
    const struct source_list *l = c->cursor.list;
    const struct series_rows *s = NULL;
    enum err_code code = source_cursor_series(&c->cursor, &s, e);
    struct chosen_series *next = c->series;
    *out = next;
    for (size_t first = 0; code == ERR_OK && first < c->rows.count; s++) {
        size_t end = count_chosen_before(c, first, s->end);
        if (end == first) {
            continue;
        }
        size_t rank = source_list_rank(l, s->id);
        if (rank == l->series.series_count || l->ids[rank] != s->id) {
            return err_set(e, ERR_CORRUPT, "a shared block has a series outside its range");
        }
        *next++ = (struct chosen_series){(uint32_t)rank, (uint32_t)end};
        first = end;
    }
    return code;
}
