/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_reader.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/query/series_span.h"

struct series_reader {
    const struct tsdb_view *view;
    const struct scan_request *request;
    struct row_merge *merge;
    uint8_t *keep; /* a byte a row, for LIMIT_BLOCK_ROWS_MAX rows; NULL without predicates */
    uint64_t work;
    uint64_t rows_read;          /* of the merge, counted as work already */
    const struct series *series; /* being read */
    /* Of a request for the newest row. */
    int64_t until;  /* later rows have been looked at */
    uint64_t reach; /* how far before the next rows to begin */
    bool reading;   /* 'from' up to 'until' */
    int64_t from;
    struct rows last; /* of those, the last one that is wanted */
    struct rows rows; /* a batch of those that may be it */
};

/* To find the rows of a series (and one more for each part), or look at a block's statistics, takes
 * as long as to read so many. */
enum { SERIES_WORK = 16, BLOCK_WORK = 512 };

struct series_reader *series_reader_new(const struct tsdb_view *v, const struct scan_request *r)
{
    struct series_reader *reader = mem_zalloc(sizeof *reader);
    struct row_range range = {r->table, r->positions, r->read_count, r->from, r->until};
    reader->view = v;
    reader->request = r;
    reader->merge = row_merge_new(&range);
    row_merge_keep_last(reader->merge, v->last_rows);
    reader->keep = r->predicate_count > 0 ? mem_alloc(LIMIT_BLOCK_ROWS_MAX) : NULL;
    rows_init(&reader->rows, r->table, r->positions, r->read_count);
    rows_init(&reader->last, r->table, r->positions, r->read_count);
    return reader;
}

void series_reader_close(struct series_reader *r)
{
    if (r == NULL) {
        return;
    }
    row_merge_close(r->merge);
    mem_free(r->keep);
    rows_deinit(&r->rows);
    rows_deinit(&r->last);
    mem_free(r);
}

static void open_range(struct series_reader *r, int64_t from, int64_t until)
{
    r->work += SERIES_WORK + r->view->version->parts->counts[r->series->vgroup];
    row_merge_begin(r->merge);
    row_merge_set_times(r->merge, from, until);
    view_add_sources(r->view, r->series, r->merge);
}

void series_reader_begin_within(struct series_reader *r, const struct series *s, int64_t from,
                                int64_t until)
{
    r->series = s;
    r->until = until;
    r->reach = 0;
    r->reading = false;
    if (!r->request->newest) {
        open_range(r, from, until);
    }
}

void series_reader_begin(struct series_reader *r, const struct series *s)
{
    series_reader_begin_within(r, s, r->request->from, r->request->until);
}

static void filter(struct series_reader *r, struct rows *out, size_t from)
{
    size_t count = out->count - from;
    CHECK(count <= LIMIT_BLOCK_ROWS_MAX);
    memset(r->keep, 1, count);
    for (size_t i = 0; i < r->request->predicate_count; i++) {
        predicate_judge(&r->request->predicates[i], out, from, out->count, r->keep);
    }
    rows_select(out, from, r->keep);
}

/* Whether the next block has no row that is wanted. Only where nothing else has rows in its
 * time: an older row could come up instead of one that is passed over. */
static enum err_code judge_block(struct series_reader *r, bool *unwanted, struct err *e)
{
    const struct scan_request *request = r->request;
    struct part_source *s = row_merge_whole_block(r->merge);
    struct block_header h;
    struct block_column *columns = NULL;
    *unwanted = false;
    if (s == NULL || part_source_peek(s)->row_count == 1) {
        return ERR_OK; /* to read one row takes no longer */
    }
    enum err_code code = part_source_columns(s, &h, &columns, e);
    for (size_t i = 0; i < request->predicate_count && code == ERR_OK && !*unwanted; i++) {
        const struct predicate *p = &request->predicates[i];
        *unwanted = !predicate_may_hold(p, &h, block_find_column(&h, columns, p->column_id));
    }
    if (*unwanted) {
        series_reader_skip_block(r, s);
    }
    mem_free(columns);
    return code;
}

/* The rows of the merge that are wanted; there may be none although more follow. */
static enum err_code next_rows(struct series_reader *r, struct rows *out, size_t max, bool *done,
                               struct err *e)
{
    size_t from = out->count;
    size_t most = from + LIMIT_BLOCK_ROWS_MAX;
    enum err_code code = ERR_OK;
    bool unwanted = false;
    *done = false;
    if (r->request->predicate_count > 0) {
        code = judge_block(r, &unwanted, e);
    }
    if (code == ERR_OK && !unwanted) {
        code = row_merge_next(r->merge, out, max < most ? max : most, done, e);
    }
    if (code != ERR_OK || unwanted) {
        return code;
    }
    r->work += row_merge_rows_read(r->merge) - r->rows_read;
    r->rows_read = row_merge_rows_read(r->merge);
    if (r->request->predicate_count > 0 && out->count > from) {
        filter(r, out, from);
    }
    return ERR_OK;
}

/* Where to begin, when rows from 'from' on come next: further and further before them, each time
 * that nothing was wanted. So the rows in memory are not gone through for each of them. */
static int64_t reach_back(struct series_reader *r, int64_t from)
{
    int64_t first = r->request->from;
    uint64_t reach = r->reach;
    r->reach = reach <= UINT64_MAX / 4 ? 2 * reach + 1 : reach;
    return from > first && (uint64_t)from - (uint64_t)first > reach
               ? (int64_t)((uint64_t)from - reach)
               : first;
}

/* A batch of the newest rows; once all of them are read, the last one that is wanted is given.
 * If there is none, the next call goes on with what is before. */
static enum err_code next_newest(struct series_reader *r, struct rows *out, bool *done,
                                 struct err *e)
{
    *done = false;
    if (!r->reading) {
        int64_t from = 0;
        if (r->until < r->request->from ||
            !series_span_newest(r->view, r->request->table, r->series, r->until, &from)) {
            *done = true;
            return ERR_OK;
        }
        r->from = reach_back(r, from);
        open_range(r, r->from, r->until);
        rows_clear(&r->last);
        r->reading = true;
    }
    bool end = false;
    rows_clear(&r->rows);
    enum err_code code = next_rows(r, &r->rows, LIMIT_BLOCK_ROWS_MAX, &end, e);
    if (code != ERR_OK) {
        return code;
    }
    if (r->rows.count > 0) { /* replaces the previous row */
        rows_clear(&r->last);
        rows_append(&r->last, &r->rows, r->rows.count - 1, r->rows.count);
    }
    if (!end) {
        return ERR_OK;
    }
    r->reading = false;
    rows_append(out, &r->last, 0, r->last.count);
    *done = r->last.count > 0 || r->from <= r->request->from;
    r->until = *done ? r->until : r->from - 1;
    return ERR_OK;
}

enum err_code series_reader_next(struct series_reader *r, struct rows *out, size_t max, bool *done,
                                 struct err *e)
{
    CHECK(max > out->count);
    return r->request->newest ? next_newest(r, out, done, e) : next_rows(r, out, max, done, e);
}

struct part_source *series_reader_whole_block(struct series_reader *r)
{
    bool all = !r->request->newest && r->request->predicate_count == 0;
    return all ? row_merge_whole_block(r->merge) : NULL;
}

void series_reader_skip_block(struct series_reader *r, struct part_source *s)
{
    part_source_skip(s);
    r->work += BLOCK_WORK;
}

uint64_t series_reader_work(const struct series_reader *r)
{
    return r->work;
}
