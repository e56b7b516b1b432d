/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/row_scan.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/query/scan_response.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_search.h"
#include "tsdb/query/series_span.h"

enum { FEW_SERIES = 8 }; /* each may take the reading of a block */

/* Rows of the message being made that are of one series, from 'row' on. */
struct segment {
    const struct series *series;
    size_t row;
};

struct row_scan {
    const struct tsdb_view *view;
    const struct scan_request *request;
    struct series_reader *reader;
    /* Where it is. */
    struct series_search search;
    const struct series *series; /* being read; NULL: none */
    bool ended;
    bool started; /* the first message is out */
    uint64_t total;
    /* The message being made. */
    struct rows rows;
    struct segment *segments;
    size_t segment_count;
    size_t segment_capacity;
};

struct row_scan *row_scan_open(const struct tsdb_view *v, const struct scan_request *r)
{
    struct row_scan *s = mem_zalloc(sizeof *s);
    s->view = v;
    s->request = r;
    s->reader = series_reader_new(v, r);
    rows_init(&s->rows, r->table, r->places, r->read_count);
    series_search_init(&s->search, v, r);
    return s;
}

void row_scan_close(struct row_scan *s)
{
    if (s == NULL) {
        return;
    }
    series_reader_close(s->reader);
    series_search_deinit(&s->search);
    rows_deinit(&s->rows);
    mem_free(s->segments);
    mem_free(s);
}

bool row_scan_is_long(const struct row_scan *s)
{
    const struct series_search *x = &s->search;
    bool is_long = x->end - x->at > FEW_SERIES;
    for (size_t i = x->at; i < x->end && !is_long; i++) {
        is_long = !series_span_is_ordered(s->view, series_search_at(x, i));
    }
    return is_long;
}

bool row_scan_reads_parts(const struct row_scan *s)
{
    const struct series_search *x = &s->search;
    bool reads = false;
    for (size_t i = x->at; i < x->end && !reads; i++) {
        reads = series_span_is_in_parts(s->view, s->request, series_search_at(x, i));
    }
    return reads;
}

/* --- collecting rows --- */

/* The next series that matches; false: there is none. */
static bool next_series(struct row_scan *s)
{
    s->series = series_search_next(&s->search);
    if (s->series != NULL) {
        series_reader_begin(s->reader, s->series);
    }
    return s->series != NULL;
}

static void add_segment(struct row_scan *s, size_t row)
{
    s->segments =
        mem_grow(s->segments, &s->segment_capacity, s->segment_count + 1, sizeof *s->segments);
    s->segments[s->segment_count++] = (struct segment){s->series, row};
}

/* Up to 'max' rows, or as many as 'size_max' bytes of strings and tags allow, or a step of
 * work gives. */
static enum err_code collect(struct row_scan *s, size_t max, size_t size_max, struct err *e)
{
    rows_clear(&s->rows);
    s->segment_count = 0;
    uint64_t left = s->request->limit - s->total;
    uint64_t work_end = series_reader_work(s->reader) + SERIES_READER_STEP;
    size_t tags_size = 0;
    max = max < left ? max : (size_t)left;
    while (s->rows.count < max && s->rows.heap.size + tags_size < size_max &&
           series_reader_work(s->reader) < work_end) {
        if (s->series == NULL && !next_series(s)) {
            s->ended = true;
            break;
        }
        size_t before = s->rows.count;
        bool done = false;
        enum err_code code = series_reader_next(s->reader, &s->rows, max, &done, e);
        if (code != ERR_OK) {
            return code;
        }
        if (s->rows.count > before) {
            add_segment(s, before);
            tags_size += series_tags(s->series, s->view->index).size;
        }
        if (done) {
            s->series = NULL;
        }
    }
    s->total += s->rows.count;
    s->ended = s->ended || s->total == s->request->limit ||
               (s->series == NULL && s->search.at == s->search.end);
    return ERR_OK;
}

/* The index of a part knows how many rows a block has, if nothing else touches them. */
static bool count_block(struct row_scan *s, uint64_t left)
{
    struct part_source *p = series_reader_whole_block(s->reader);
    uint64_t count = p == NULL ? 0 : part_source_peek(p)->row_count;
    if (p == NULL || count > left) {
        return false;
    }
    s->total += count;
    series_reader_skip_block(s->reader, p);
    return true;
}

static enum err_code count_batch(struct row_scan *s, uint64_t left, struct err *e)
{
    bool done = false;
    rows_clear(&s->rows);
    size_t max = left < LIMIT_BLOCK_ROWS_MAX ? (size_t)left : LIMIT_BLOCK_ROWS_MAX;
    enum err_code code = series_reader_next(s->reader, &s->rows, max, &done, e);
    s->total += s->rows.count;
    s->series = done ? NULL : s->series;
    rows_clear(&s->rows);
    return code;
}

static enum err_code count_rows(struct row_scan *s, struct err *e)
{
    uint64_t work_end = series_reader_work(s->reader) + SERIES_READER_STEP;
    enum err_code code = ERR_OK;
    while (!s->ended && series_reader_work(s->reader) < work_end && code == ERR_OK) {
        uint64_t left = s->request->limit - s->total;
        if (left == 0 || (s->series == NULL && !next_series(s))) {
            s->ended = true;
        } else if (!count_block(s, left)) {
            code = count_batch(s, left, e);
        }
    }
    return code;
}

/* --- the answer --- */

static void put_series(const struct row_scan *s, const struct tag_choice *tags, struct buf *b)
{
    for (size_t i = 0; i < s->segment_count; i++) {
        scan_response_put_series(b, tags, series_tags(s->segments[i].series, s->view->index));
    }
    if (s->segment_count < 2) {
        return;
    }
    uint32_t *places = mem_array(s->rows.count, sizeof *places);
    for (size_t i = 0; i < s->segment_count; i++) {
        size_t end = i + 1 < s->segment_count ? s->segments[i + 1].row : s->rows.count;
        for (size_t row = s->segments[i].row; row < end; row++) {
            places[row] = (uint32_t)i;
        }
    }
    scan_response_put_places(b, places, s->rows.count);
    mem_free(places);
}

static void put_rows(const struct row_scan *s, const struct tag_choice *tags, struct buf *b)
{
    const struct column *columns = s->request->table->columns;
    const struct rows *rows = &s->rows;
    if (rows->count == 0) {
        return;
    }
    put_series(s, tags, b);
    const void *times = rows->times;
    struct answer_column time = {
        .name = columns[0].name, .type = VALUE_TIMESTAMP, .words = times, .rows = rows};
    scan_response_put_column(b, &time, rows->count);
    for (size_t i = 0; i < s->request->place_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        struct answer_column column = {.name = columns[c->place].name,
                                       .type = c->type,
                                       .words = c->words,
                                       .nulls = c->any_null ? c->nulls : NULL,
                                       .rows = rows};
        scan_response_put_column(b, &column, rows->count);
    }
    scan_response_put_row_count(b, rows->count);
}

enum err_code row_scan_next(struct row_scan *s, size_t row_count_max, size_t size_max,
                            struct buf *answer, bool *done, struct err *e)
{
    enum err_code code = ERR_OK;
    if (s->request->count_only) {
        code = count_rows(s, e);
    } else if (!s->ended) {
        code = collect(s, row_count_max, size_max > 0 ? size_max : 1, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    uint32_t all[LIMIT_TAGS_MAX];
    struct tag_choice tags = scan_response_all_tags(s->request->table, all);
    if (!s->started) {
        scan_response_put_head(answer, &tags, s->view->index);
        s->started = true;
    }
    put_rows(s, &tags, answer);
    if (s->ended) {
        scan_response_put_end(answer, s->total);
        *done = true;
    }
    return ERR_OK;
}
