/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the chosen rows of each row group into a batch. */
#include "tsdb/unordered/unordered_rows.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_span.h"
#include "tsdb/unordered/row_choice.h"
#include "tsdb/unordered/top_bound.h"

enum { PROBED_POSITIONS = 128 };

struct unordered_rows {
    const struct source_list *list;
    struct row_choice *choice;
    struct top_bound top; /* zeroed if the request has none */
    size_t next;          /* the positions [next, end) have not begun */
    size_t end;
    bool is_divided; /* this scan has forks, or is a fork */
    uint64_t total;
    /* Looking ahead. */
    bool wants_probes;
    size_t probed_end;
    bool are_empty[PROBED_POSITIONS]; /* the positions before 'probed_end', modulo their number */
};

struct unordered_rows *unordered_rows_open(const struct source_list *l)
{
    const struct scan_request *r = l->request;
    const struct query_top top = r->unordered->top;
    struct unordered_rows *s = mem_alloc(sizeof *s);
    *s = (struct unordered_rows){.list = l, .choice = row_choice_open(l), .end = l->position_count};
    if (top.count > 0) {
        CHECK(top.column <= r->result_count);
        top_bound_init(&s->top, top,
                       r->table->columns[top.column > 0 ? r->positions[top.column - 1] : 0].type);
    }
    return s;
}

void unordered_rows_close(struct unordered_rows *s)
{
    if (s != NULL) {
        row_choice_close(s->choice);
        top_bound_deinit(&s->top);
        mem_free(s);
    }
}

size_t unordered_rows_size(const struct unordered_rows *s)
{
    return sizeof *s->choice + source_cursor_size(&s->choice->cursor) +
           s->top.wanted.count * sizeof *s->top.ranks;
}

/* --- the batch --- */

/* 'column' is a position in the batch, where the time comes first. */
static enum err_code find_flat(struct unordered_rows *s, size_t column,
                               const struct flat_column **out, struct err *e)
{
    return source_cursor_column(&s->choice->cursor,
                                column > 0 ? column - 1 : s->list->request->read_count, out, e);
}

static enum err_code put_chosen_series(struct unordered_rows *s, struct batch_builder *out,
                                       struct err *e)
{
    size_t count = s->choice->rows.count;
    const struct chosen_series *chosen = NULL;
    enum err_code code = row_choice_series(s->choice, &chosen, e);
    uint32_t *series_of_row = batch_builder_series_of_row(out, count);
    for (uint32_t i = 0, first = 0; code == ERR_OK && first < count; first = chosen[i++].end) {
        const struct series *series = s->list->series.by_age[chosen[i].rank];
        struct bytes tags = series_tags(series, s->list->view->index);
        (void)batch_builder_add_series(out, (struct batch_series){series->id, tags, first, series});
        for (size_t row = first, end = chosen[0].end < count ? chosen[i].end : 0; row < end;
             row++) {
            series_of_row[row] = i;
        }
    }
    return code;
}

static enum err_code put_chosen(struct unordered_rows *s, size_t column_end,
                                struct batch_builder *out, struct err *e)
{
    const struct scan_request *r = s->list->request;
    const struct flat_rows rows = s->choice->rows;
    enum err_code code = r->unordered->ignores_tags ? ERR_OK : put_chosen_series(s, out, e);
    batch_builder_set_row_count(out, rows.count);
    for (size_t i = r->ignores_times ? 1 : 0; i < column_end && code == ERR_OK; i++) {
        struct batch_column *to = &out->batch.columns[i];
        if (to->words != NULL) {
            continue; /* an early column, all of whose rows were kept */
        }
        const struct flat_column *c = NULL;
        code = find_flat(s, i, &c, e);
        if (code == ERR_OK) {
            const struct column_buffer buffer = batch_builder_column(out, i);
            flat_column_words(c, rows, buffer.words);
            to->nulls = flat_column_nulls(c, rows, buffer.nulls) ? buffer.nulls : NULL;
            to->dictionary = (struct batch_dictionary){c->entries, c->entry_count, c->heap};
        }
    }
    return code;
}

/* Of the rows of one series and time, the newest is the one that was written last. */
static enum err_code keep_last_rows(struct unordered_rows *s, struct err *e)
{
    uint16_t kept[LIMIT_BLOCK_ROWS_MAX];
    const struct chosen_series *chosen = NULL;
    enum err_code code = row_choice_series(s->choice, &chosen, e);
    size_t count = 0;
    for (size_t end = 0; code == ERR_OK && end < s->choice->rows.count; count++) {
        end = chosen[count].end;
        kept[count] = (uint16_t)(end - 1);
    }
    row_choice_narrow(s->choice, kept, count);
    return code;
}

static enum err_code keep_top(struct unordered_rows *s, struct err *e)
{
    struct row_choice *c = s->choice;
    if (s->top.wanted.count == 0 || c->rows.count == 0) {
        return ERR_OK;
    }
    const struct flat_column *key = NULL;
    enum err_code code = find_flat(s, s->top.wanted.column, &key, e);
    if (code != ERR_OK) {
        return code;
    }
    uint16_t kept[LIMIT_BLOCK_ROWS_MAX];
    row_choice_narrow(c, kept, top_bound_add(&s->top, key, c->rows, kept));
    if (s->top.wanted.column == 0) {
        top_bound_narrow(&s->top, &c->cursor.from, &c->cursor.until);
    }
    return ERR_OK;
}

enum err_code unordered_rows_complete(struct unordered_rows *s, const uint16_t *kept, size_t count,
                                      struct batch_builder *out, struct err *e)
{
    row_choice_narrow(s->choice, kept, count);
    enum err_code code = keep_top(s, e);
    if (code == ERR_OK && s->list->request->newest && s->choice->rows.count > 0) {
        code = keep_last_rows(s, e);
    }
    if (s->choice->rows.count != out->batch.row_count) {
        batch_builder_clear(out);
    }
    out->batch.series_count = 0;
    out->batch.is_incomplete = false;
    s->total += s->choice->rows.count;
    out->batch.rows_total = s->total;
    return code == ERR_OK && s->choice->rows.count > 0
               ? put_chosen(s, out->batch.column_count, out, e)
               : code;
}

/* --- reading --- */

static bool may_probe(const struct unordered_rows *s)
{
    return !s->is_divided && s->list->request->thread_count > 1 && s->next >= s->probed_end &&
           s->next < s->end;
}

static void ask_for_probes(struct unordered_rows *s)
{
    s->wants_probes = true;
    s->probed_end = s->end - s->next < PROBED_POSITIONS ? s->end : s->next + PROBED_POSITIONS;
    memset(s->are_empty, 0, sizeof s->are_empty);
}

enum err_code unordered_rows_next(struct unordered_rows *s, struct batch_builder *out,
                                  struct err *e)
{
    const struct scan_request *r = s->list->request;
    struct row_choice *c = s->choice;
    uint64_t work_before = c->cursor.work;
    enum err_code code = ERR_OK;
    s->wants_probes = false;
    c->rows.count = 0;
    while (code == ERR_OK && c->rows.count == 0 && !s->wants_probes &&
           c->cursor.work - work_before < SERIES_READER_STEP) {
        if (source_cursor_has_more(&c->cursor)) {
            code = row_choice_step(c, e);
        } else if (s->next == s->end) {
            break;
        } else if (c->cursor.work - work_before >= r->rows_min && may_probe(s)) {
            ask_for_probes(s);
        } else if (s->next < s->probed_end && s->are_empty[s->next % PROBED_POSITIONS]) {
            s->next++;
        } else {
            source_cursor_begin(&c->cursor, s->next++);
        }
    }
    out->batch.done = s->next == s->end && !source_cursor_has_more(&c->cursor);
    out->batch.is_incomplete = c->rows.count > 0 && r->unordered->early_count > 0;
    if (code != ERR_OK) {
        return code;
    }
    return out->batch.is_incomplete ? put_chosen(s, r->unordered->early_count, out, e)
                                    : unordered_rows_complete(s, NULL, c->rows.count, out, e);
}

/* --- threads --- */

struct scan_progress unordered_rows_progress(const struct unordered_rows *s)
{
    const struct source_list *l = s->list;
    const struct source_cursor *c = &s->choice->cursor;
    struct scan_progress p = {s->next, s->end, 0};
    for (size_t i = 0; i < l->count && p.work_left < l->request->rows_min; i++) {
        const struct listed_source *x = &l->items[i];
        if (x->position_end > s->next && x->time_last >= c->from && x->time_first <= c->until) {
            const struct series_span span = {x->row_count, x->time_first, x->time_last};
            p.work_left += series_span_rows_within(&span, c->from, c->until);
        }
    }
    return p;
}

void unordered_rows_cut(struct unordered_rows *s)
{
    const struct source_list *l = s->list;
    if (s->is_divided || s->end == 0 || s->end < l->position_count || l->goes_backward) {
        return;
    }
    struct listed_source *last = &l->items[l->count - 1];
    const struct row_groups *groups =
        last->time_last > l->request->until ? source_list_groups(l, last) : NULL;
    if (groups == NULL) {
        return;
    }
    size_t needed = groups->count;
    while (needed > 0 && groups->items[needed - 1].time_first > l->request->until) {
        needed--;
    }
    while (s->end > s->next && s->end > last->position_first &&
           source_list_share(last, s->end - 1, groups->count) >= needed) {
        s->end--;
    }
}

static struct row_choice *open_like(const struct unordered_rows *s)
{
    struct row_choice *c = row_choice_open(s->list);
    c->cursor.from = s->choice->cursor.from;
    c->cursor.until = s->choice->cursor.until;
    return c;
}

struct unordered_rows *unordered_rows_fork(const struct unordered_rows *s, size_t first, size_t end)
{
    CHECK(first <= end);
    struct unordered_rows *fork = mem_dup(s, sizeof *s);
    fork->choice = open_like(s);
    fork->next = first;
    fork->end = end;
    fork->is_divided = true;
    fork->total = 0;
    if (s->top.wanted.count > 0) {
        top_bound_copy(&fork->top, &s->top);
    }
    return fork;
}

void unordered_rows_trim(struct unordered_rows *s, size_t end)
{
    CHECK(s->next <= end);
    CHECK(end <= s->end);
    s->end = end;
    s->is_divided = true;
}

size_t unordered_rows_partition_count(const struct unordered_rows *s)
{
    size_t count = s->wants_probes && !s->is_divided ? s->list->request->thread_count : 0;
    return count < SCAN_PARTITIONS_MAX ? count : SCAN_PARTITIONS_MAX;
}

void unordered_rows_read_partition(struct unordered_rows *s, size_t partition)
{
    size_t count = unordered_rows_partition_count(s);
    CHECK(partition < count);
    struct row_choice *c = open_like(s);
    bool may_end_early = s->top.wanted.count > 0 || s->list->request->rows_expected < UINT64_MAX;
    bool goes_on = true;
    for (size_t at = s->next + partition; at < s->probed_end && goes_on; at += count) {
        source_cursor_begin(&c->cursor, at);
        bool is_empty = c->cursor.is_stored; /* other rows would not stay in the cache */
        while (is_empty && source_cursor_has_more(&c->cursor)) {
            struct err e;
            is_empty = row_choice_step(c, &e) == ERR_OK && c->rows.count == 0;
        }
        s->are_empty[at % PROBED_POSITIONS] = is_empty;
        goes_on = is_empty || !may_end_early;
    }
    row_choice_close(c);
}
