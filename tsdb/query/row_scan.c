/* SPDX-License-Identifier: Apache-2.0 */
/* Returns or counts rows series by series, and splits such a scan by series and time for parallel
 * readers. */
#include "tsdb/query/row_scan.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/query/row_fetch.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_search.h"
#include "tsdb/query/series_span.h"

/* A scan of more series counts as long, because each may need a block read. */
enum { FEW_SERIES = 8 };
enum { LISTED_ROWS_STEP = 4096 }; /* row ids fetched per batch; each may need a block read */
enum { BLOCK_BATCH_ROWS_MIN = 512, SMALL_BLOCKS_BATCH_ROWS = 2048 };
/* A batch that has rows ends after this much work, because a scan can be split among threads only
 * between batches. */
enum { WAIT_WORK = 32 * 1024 };
/* With this many series per thread, splitting by time is unnecessary. */
enum { SERIES_PER_THREAD = 4 };
/* A series is split by time only after rows_min / CUT_TRIAL_PART of its rows were read. */
enum { CUT_TRIAL_PART = 8 };

/* An inclusive time range of one series. */
struct piece {
    const struct series *series;
    int64_t from;
    int64_t until;
    uint64_t row_count; /* estimated */
};

struct row_scan {
    const struct tsdb_view *view;
    const struct scan_request *request;
    struct series_reader *reader;
    struct row_fetch *fetch; /* used instead of 'reader' for a list of row ids */
    /* The read position. */
    size_t listed_at;
    struct series_search search;
    struct piece *pieces;        /* if not NULL, the positions of 'search' index this array */
    bool is_fork;                /* another scan owns the pieces and the list of the search */
    bool is_divided;             /* this scan has forks, or is a fork */
    bool may_cut;                /* the current series may still be long enough to split by time */
    uint64_t series_work;        /* series_reader_work() at the start of the current series */
    const struct series *series; /* the current series, or NULL */
    bool ended;
    bool by_blocks; /* a large block is a batch of its own, which needs no copy */
    uint64_t total;
    struct rows rows; /* rows of the current batch */
};

struct row_scan *row_scan_open(const struct tsdb_view *v, const struct scan_request *r)
{
    struct row_scan *s = mem_zalloc(sizeof *s);
    s->view = v;
    s->request = r;
    rows_init(&s->rows, r->table, r->positions, r->read_count);
    if (r->row_ids != NULL) {
        CHECK(r->series == NULL && !r->newest && !r->count_only && !r->series_only);
        s->fetch = row_fetch_open(v, r->table);
        return s;
    }
    s->reader = series_reader_new(v, r);
    series_search_init_active(&s->search, v, r);
    s->by_blocks = series_reader_takes_blocks(s->reader) && r->shares_strings;
    return s;
}

void row_scan_close(struct row_scan *s)
{
    if (s == NULL) {
        return;
    }
    series_reader_close(s->reader);
    row_fetch_close(s->fetch);
    if (!s->is_fork) {
        series_search_deinit(&s->search);
        mem_free(s->pieces);
    }
    rows_deinit(&s->rows);
    mem_free(s);
}

bool row_scan_is_long(const struct row_scan *s)
{
    const struct series_search *x = &s->search;
    const struct scan_request *r = s->request;
    bool is_long = s->fetch != NULL || x->end - x->at > FEW_SERIES;
    for (size_t i = x->at; i < x->end && !is_long; i++) {
        const struct series *series = series_search_at(x, i);
        /* Under a tombstone, any number of rows may be skipped before one is returned. */
        bool deleted = tombstones_overlap(s->view->version->tombstones, r->table->id, series->id,
                                          r->from, r->until);
        is_long = !series_span_is_ordered(s->view, series) ||
                  (deleted && scan_request_matches(r, series));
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

/* Makes batches end at block boundaries. This suits a scan that is split among threads: it is long,
 * and its consumer does not need large batches. */
static void read_by_blocks(struct row_scan *s)
{
    s->by_blocks = true;
    series_reader_stop_at_blocks(s->reader);
}

struct scan_progress row_scan_progress(const struct row_scan *s)
{
    struct scan_progress p = {s->search.at, s->search.end, 0};
    if (s->pieces == NULL && p.next > 0) {
        p.work_left = series_reader_work(s->reader) / p.next * (p.end - p.next);
    }
    for (size_t i = p.next; s->pieces != NULL && i < p.end; i++) {
        p.work_left += s->pieces[i].row_count;
    }
    return p;
}

/* Estimates the time range and number of a series' rows from time 'from' on. */
static struct piece estimate(const struct row_scan *s, const struct series *series, int64_t from)
{
    struct series_span x = {0};
    (void)series_span_add(&x, s->view, s->request, &series, 1);
    int64_t until = s->request->until;
    return (struct piece){series, x.first > from ? x.first : from, x.last < until ? x.last : until,
                          series_span_rows_within(&x, from, until)};
}

/* Writes up to 'count' pieces that cover the request's times, and returns their number. */
static size_t cut_series(const struct row_scan *s, struct piece likely, size_t count,
                         struct piece *out)
{
    uint64_t width =
        likely.row_count > 0 ? ((uint64_t)likely.until - (uint64_t)likely.from) / count : 0;
    count = width > 0 ? count : 1;
    int64_t from = s->request->from;
    for (size_t i = 0; i < count; i++) {
        int64_t end = (int64_t)((uint64_t)likely.from + (i + 1) * width);
        out[i] = (struct piece){likely.series, from, i + 1 < count ? end - 1 : s->request->until,
                                likely.row_count / count + 1};
        from = end;
    }
    return count;
}

void row_scan_cut(struct row_scan *s, size_t count, uint64_t rows_min)
{
    CHECK(count > 0);
    size_t left = s->search.end - s->search.at;
    if (!s->may_cut || s->is_divided || s->series == NULL || left >= SERIES_PER_THREAD * count ||
        series_reader_work(s->reader) - s->series_work < rows_min / CUT_TRIAL_PART) {
        return;
    }
    s->may_cut = false;
    struct piece rest = estimate(s, s->series, series_reader_time(s->reader));
    if (rest.row_count < rows_min) {
        return;
    }
    struct piece *pieces = mem_array((left + 1) * count, sizeof *pieces);
    size_t end = cut_series(s, rest, count, pieces);
    series_reader_end_at(s->reader, pieces[0].until);
    for (const struct series *series = series_search_next(&s->search); series != NULL;
         series = series_search_next(&s->search)) {
        end += cut_series(s, estimate(s, series, s->request->from), count, pieces + end);
    }
    s->pieces = pieces;
    s->search.at = 1;
    s->search.end = end;
}

struct row_scan *row_scan_fork(const struct row_scan *s, size_t first, size_t end)
{
    CHECK(first <= end);
    const struct scan_request *r = s->request;
    struct row_scan *fork = mem_zalloc(sizeof *fork);
    *fork = (struct row_scan){.view = s->view,
                              .request = r,
                              .reader = series_reader_new(s->view, r),
                              .search = {r, s->search.found, first, end},
                              .pieces = s->pieces,
                              .is_fork = true,
                              .is_divided = true};
    rows_init(&fork->rows, r->table, r->positions, r->read_count);
    read_by_blocks(fork);
    return fork;
}

void row_scan_trim(struct row_scan *s, size_t end)
{
    CHECK(s->search.at <= end);
    CHECK(end <= s->search.end);
    s->search.end = end;
    s->is_divided = true;
    read_by_blocks(s);
}

/* --- collecting rows --- */

/* The next series that matches; false: there is none. */
static bool next_series(struct row_scan *s)
{
    if (s->pieces != NULL) {
        const struct piece *p = s->search.at < s->search.end ? &s->pieces[s->search.at++] : NULL;
        if (p != NULL) {
            s->series = p->series;
            series_reader_begin_within(s->reader, p->series, p->from, p->until);
        }
        return p != NULL;
    }
    s->series = series_search_next(&s->search);
    if (s->series != NULL) {
        s->may_cut = !s->request->newest && !s->request->count_only;
        s->series_work = series_reader_work(s->reader);
        series_reader_begin(s->reader, s->series);
    }
    return s->series != NULL;
}

static size_t add_series(const struct row_scan *s, const struct series *series, size_t first_row,
                         struct batch_builder *out)
{
    struct bytes tags = series_tags(series, s->view->index);
    return batch_builder_add_series(out,
                                    (struct batch_series){series->id, tags, first_row, series});
}

/* A batch that has so many rows ends, so that the next block need not be split. */
static size_t count_enough(const struct row_scan *s, size_t max)
{
    if (!s->by_blocks || max <= BLOCK_BATCH_ROWS_MIN) {
        return max;
    }
    size_t block_rows = rows_block_max(s->request->table);
    if (block_rows >= BLOCK_BATCH_ROWS_MIN) {
        return BLOCK_BATCH_ROWS_MIN;
    }
    return max - block_rows < SMALL_BLOCKS_BATCH_ROWS ? max - block_rows : SMALL_BLOCKS_BATCH_ROWS;
}

/* Collects rows until it has 'max' rows or 'size_max' bytes of strings and tags, or has done one
 * step of work. */
static enum err_code collect(struct row_scan *s, size_t max, size_t size_max,
                             struct batch_builder *out, struct err *e)
{
    rows_clear(&s->rows);
    uint64_t left = s->request->limit - s->total;
    uint64_t work_end = series_reader_work(s->reader) + SERIES_READER_STEP;
    size_t tags_size = 0;
    max = max < left ? max : (size_t)left;
    size_t enough = count_enough(s, max);
    uint64_t wait_end =
        s->by_blocks && !s->is_divided ? work_end - SERIES_READER_STEP + WAIT_WORK : work_end;
    while (s->rows.count < enough && s->rows.heap.size + tags_size < size_max &&
           series_reader_work(s->reader) < (s->rows.count > 0 ? wait_end : work_end)) {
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
        size_t listed = out->batch.series_count;
        if (s->rows.count > before &&
            (listed == 0 || out->batch.series[listed - 1].series != s->series)) {
            tags_size += add_series(s, s->series, before, out);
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

static bool is_last_row_wanted(const struct row_scan *s, const struct series *series)
{
    const struct scan_request *r = s->request;
    size_t row = s->rows.count - 1;
    uint8_t keep = s->rows.times[row] >= r->from && s->rows.times[row] <= r->until && !r->empty;
    for (size_t i = 0; i < r->predicate_count; i++) {
        predicate_judge(&r->predicates[i], &s->rows, row, row + 1, &keep);
    }
    return keep != 0 && scan_request_matches(r, series);
}

/* Like collect(), for a list of row ids. */
static enum err_code collect_listed(struct row_scan *s, size_t max, size_t size_max,
                                    struct batch_builder *out, struct err *e)
{
    const struct scan_request *r = s->request;
    size_t end = s->listed_at + LISTED_ROWS_STEP;
    end = end < r->row_id_count ? end : r->row_id_count;
    max = max < r->limit - s->total ? max : (size_t)(r->limit - s->total);
    rows_clear(&s->rows);
    s->series = NULL;
    while (s->listed_at < end && s->rows.count < max && s->rows.heap.size < size_max) {
        const struct series *series = NULL;
        enum err_code code =
            row_fetch_append(s->fetch, r->row_ids[s->listed_at++], &s->rows, &series, e);
        if (code != ERR_OK) {
            return code;
        }
        if (series != NULL && !is_last_row_wanted(s, series)) {
            s->rows.count--;
        } else if (series != NULL && series != s->series) {
            s->series = series;
            (void)add_series(s, series, s->rows.count - 1, out);
        }
    }
    s->total += s->rows.count;
    s->ended = s->listed_at == r->row_id_count || s->total == r->limit;
    return ERR_OK;
}

static enum err_code count_rows(struct row_scan *s, struct err *e)
{
    uint64_t work_end = series_reader_work(s->reader) + SERIES_READER_STEP;
    enum err_code code = ERR_OK;
    while (!s->ended && series_reader_work(s->reader) < work_end && code == ERR_OK) {
        uint64_t left = s->request->limit - s->total;
        if (left == 0 || (s->series == NULL && !next_series(s))) {
            s->ended = true;
        } else {
            uint64_t count = 0;
            bool done = false;
            code = series_reader_count(s->reader, left, &count, &done, e);
            s->total += count;
            if (done) {
                s->series = NULL;
            }
        }
    }
    return code;
}

/* --- the batch --- */

static void set_series_of_row(struct batch_builder *out, size_t row_count)
{
    const struct scan_batch *batch = &out->batch;
    uint32_t *series_of_row = batch_builder_series_of_row(out, row_count);
    for (size_t i = 0; i < batch->series_count; i++) {
        size_t end = i + 1 < batch->series_count ? batch->series[i + 1].first_row : row_count;
        for (size_t row = batch->series[i].first_row; row < end; row++) {
            series_of_row[row] = (uint32_t)i;
        }
    }
}

/* The batch borrows the rows. */
static void set_rows(const struct rows *rows, struct batch_builder *out)
{
    struct scan_batch *batch = &out->batch;
    if (batch->series_count > 1) {
        set_series_of_row(out, rows->count);
    }
    batch_builder_set_row_count(out, rows->count);
    batch->strings = buf_bytes(&rows->heap);
    batch->columns[0].words = (const uint64_t *)rows->times;
    for (size_t i = 1; i < batch->column_count; i++) {
        const struct rows_column *c = &rows->columns[i - 1];
        batch->columns[i].words = c->words;
        batch->columns[i].nulls = c->any_null ? c->nulls : NULL;
    }
}

static void list_series(struct row_scan *s, size_t max, struct batch_builder *out)
{
    while (out->batch.series_count < max && !s->ended) {
        const struct series *series = series_search_next(&s->search);
        if (series != NULL) {
            (void)add_series(s, series, out->batch.series_count, out);
        }
        s->ended = s->search.at == s->search.end;
    }
    set_series_of_row(out, out->batch.series_count);
    batch_builder_set_row_count(out, out->batch.series_count);
    s->total += out->batch.series_count;
}

enum err_code row_scan_next(struct row_scan *s, size_t row_count_max, size_t size_max,
                            struct batch_builder *out, struct err *e)
{
    enum err_code code = ERR_OK;
    if (s->request->count_only) {
        code = count_rows(s, e);
    } else if (s->request->series_only) {
        list_series(s, row_count_max, out);
    } else if (s->fetch != NULL) {
        code = collect_listed(s, row_count_max, size_max > 0 ? size_max : 1, out, e);
    } else if (!s->ended) {
        code = collect(s, row_count_max, size_max > 0 ? size_max : 1, out, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (out->batch.series_count > 0 && !s->request->series_only) {
        set_rows(&s->rows, out);
    }
    out->batch.done = s->ended;
    out->batch.rows_total = s->total;
    return ERR_OK;
}
