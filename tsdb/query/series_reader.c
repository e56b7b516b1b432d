/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and filters the rows of one series. It takes them from the column cache, from whole blocks,
 * or from a row merge. It also counts rows and finds the newest row. */
#include "tsdb/query/series_reader.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/codec/block_column.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/query/run_reader.h"
#include "tsdb/query/series_span.h"

/* Which rows of the next block pass the filters, by its statistics. */
enum verdict { VERDICT_OPEN, VERDICT_NONE, VERDICT_SOME, VERDICT_ALL };

struct series_reader {
    const struct tsdb_view *view;
    const struct scan_request *request;
    struct row_merge *merge;
    /* Filter results, one byte for each of LIMIT_BLOCK_ROWS_MAX rows; NULL without predicates. */
    uint8_t *keep;
    enum verdict verdict;
    uint64_t work;
    uint64_t rows_read;          /* rows of 'merge' that are already counted in 'work' */
    const struct series *series; /* the current series */
    int64_t time;                /* see series_reader_time() */
    int64_t until;               /* rows after this time are unwanted or already examined */
    /* State for decoding whole blocks. The arrays have an entry for each column that is read,
     * followed by the time. */
    bool takes_blocks;
    uint32_t *ids;
    const struct block_column **columns; /* columns of the current block */
    bool *are_decoded;
    uint16_t *kept; /* rows that pass; NULL without predicates */

    struct run_reader *runs; /* NULL if the column cache is not used */
    bool has_tried_cache;
    /* State of the backward search for the newest row. */
    uint64_t reach; /* extra time by which the next window extends backward */
    bool reading;   /* the window from 'from' to 'until' is being read */
    int64_t from;
    bool knows_cold;
    int64_t cold_until; /* the latest time in cold parts; INT64_MIN: none */
    struct rows last;   /* the latest matching row of the window so far */
    struct rows rows;   /* scratch batch for this search and for counting */
};

/* Costs in units of rows read. SERIES_WORK locates the rows of a series, plus 1 for each part.
 * BLOCK_WORK examines a block's statistics. */
enum { SERIES_WORK = 16, BLOCK_WORK = 512 };
/* A scan of large blocks starts to use the column cache only after this much work. */
enum { UNCACHED_WORK = 16 * 1024 };

static bool is_listed(const struct scan_request *r, uint64_t series_id)
{
    size_t low = 0;
    size_t high = r->series_count;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (r->series[middle]->id <= series_id) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return r->series[low]->id == series_id;
}

static bool wants_series(const void *context, uint64_t series_id)
{
    const struct scan_request *r = context;
    if (r->has_ended) {
        return is_listed(r, series_id);
    }
    const struct series *s = active_series_of_id(r->table->series, series_id);
    return s != NULL && s->index_created <= r->index && scan_request_matches(r, s);
}

static void prepare_blocks(struct series_reader *reader)
{
    const struct scan_request *r = reader->request;
    reader->takes_blocks = true;
    reader->ids = mem_array(r->read_count + 1, sizeof *reader->ids);
    reader->columns = mem_array(r->read_count + 1, sizeof(struct block_column *));
    reader->are_decoded = mem_array(r->read_count + 1, sizeof *reader->are_decoded);
    for (size_t i = 0; i < r->read_count; i++) {
        reader->ids[i] = r->table->columns[r->positions[i]].id;
    }
    if (r->predicate_count > 0) {
        reader->keep = mem_alloc(LIMIT_BLOCK_ROWS_MAX);
        reader->kept = mem_alloc(LIMIT_BLOCK_ROWS_MAX * sizeof *reader->kept);
    }
    row_merge_stop_at_blocks(reader->merge);
}

struct series_reader *series_reader_new(const struct tsdb_view *v, const struct scan_request *r)
{
    struct series_reader *reader = mem_zalloc(sizeof *reader);
    struct row_range range = {r->table, r->positions, r->read_count, r->from, r->until};
    reader->view = v;
    reader->request = r;
    reader->merge = row_merge_new(&range);
    row_merge_keep_last(reader->merge, v->last_rows);
    if (!r->newest && (r->series == NULL || r->has_ended)) {
        row_merge_expect(reader->merge, wants_series, r);
    }
    if (r->count_only) {
        row_merge_stop_at_blocks(reader->merge);
    }
    rows_init(&reader->rows, r->table, r->positions, r->read_count);
    rows_init(&reader->last, r->table, r->positions, r->read_count);
    if (r->predicate_count > 0 || table_has_row_ids(r->table) ||
        (r->shares_strings && rows_have_strings(&reader->rows))) {
        prepare_blocks(reader);
    }
    return reader;
}

void series_reader_close(struct series_reader *r)
{
    if (r == NULL) {
        return;
    }
    row_merge_close(r->merge);
    run_reader_close(r->runs);
    mem_free(r->ids);
    mem_free(r->columns);
    mem_free(r->are_decoded);
    mem_free(r->keep);
    mem_free(r->kept);
    rows_deinit(&r->rows);
    rows_deinit(&r->last);
    mem_free(r);
}

void series_reader_stop_at_blocks(struct series_reader *r)
{
    row_merge_stop_at_blocks(r->merge);
}

bool series_reader_takes_blocks(const struct series_reader *r)
{
    return r->takes_blocks;
}

static void open_range(struct series_reader *r, int64_t from, int64_t until)
{
    r->work += SERIES_WORK +
               view_parts_from(r->view, r->series->vgroup, r->request->table->id, from).count;
    r->verdict = VERDICT_OPEN;
    run_reader_drop_rows(r->runs);
    row_merge_begin(r->merge);
    row_merge_set_times(r->merge, from, until);
    view_add_sources(r->view, r->series, r->merge);
}

void series_reader_begin_within(struct series_reader *r, const struct series *s, int64_t from,
                                int64_t until)
{
    r->series = s;
    r->time = from;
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

int64_t series_reader_time(const struct series_reader *r)
{
    return r->time;
}

void series_reader_end_at(struct series_reader *r, int64_t until)
{
    CHECK(!r->request->newest);
    CHECK(until >= r->time);
    r->until = until;
    row_merge_set_times(r->merge, row_merge_range(r->merge)->from, until);
}

/* --- filters --- */

/* Sets r->keep for the rows from 'from' on. */
static void judge_rows(struct series_reader *r, const struct rows *rows, size_t from)
{
    size_t count = rows->count - from;
    CHECK(count <= LIMIT_BLOCK_ROWS_MAX);
    memset(r->keep, 1, count);
    for (size_t i = 0; i < r->request->predicate_count; i++) {
        predicate_judge(&r->request->predicates[i], rows, from, rows->count, r->keep);
    }
}

/* Tests the filters against a block's statistics. This is valid only for a block that no other
 * source overlaps. Otherwise skipping it could expose an older version of a row. */
static enum verdict judge_head(const struct scan_request *r, const struct block_header *h,
                               const struct block_column *columns)
{
    enum verdict verdict = VERDICT_ALL;
    for (size_t i = 0; i < r->predicate_count; i++) {
        const struct predicate *p = &r->predicates[i];
        const struct block_column *c = block_find_column(h, columns, p->column_id);
        if (!predicate_may_hold(p, h, c)) {
            return VERDICT_NONE;
        }
        if (!predicate_must_hold(p, h, c)) {
            verdict = VERDICT_SOME;
        }
    }
    return verdict;
}

enum err_code series_reader_open_block(struct series_reader *r, struct part_source *s,
                                       struct block_header *h, struct block_column **columns,
                                       struct err *e)
{
    enum err_code code = part_source_columns(s, h, columns, e);
    if (code != ERR_OK) {
        return code;
    }
    r->verdict = judge_head(r->request, h, *columns);
    if (r->verdict != VERDICT_ALL) {
        mem_free(*columns);
        *columns = NULL;
    }
    return ERR_OK;
}

/* --- a whole block --- */

struct block_task {
    struct series_reader *reader;
    struct rows *out;
    bool counts_only; /* only count the rows; 'out' is scratch space */
    const struct block_input *in;
    const struct block_header *header;
    struct block_choice choice; /* the rows that pass; choice.count is set even if all do */
    bool has_decoded;
};

static enum err_code load_column(const struct block_task *t, size_t index, struct err *e)
{
    const struct block_column *c = t->reader->columns[index];
    return c != NULL ? block_column_load(t->in, t->header, c, e) : ERR_OK;
}

static enum err_code decode_column(struct block_task *t, size_t index, struct err *e)
{
    enum err_code code = load_column(t, index, e);
    t->reader->are_decoded[index] = true;
    t->has_decoded = true;
    return code != ERR_OK ? code
                          : block_column_values(t->header, t->reader->columns[index], &t->choice,
                                                t->out, &t->out->columns[index], e);
}

/* Sets t->choice to the rows that pass the filters. It decodes only the columns whose statistics do
 * not decide the filter. */
static enum err_code choose_rows(struct block_task *t, struct err *e)
{
    struct series_reader *r = t->reader;
    const struct predicate *first = r->request->predicates;
    size_t count = t->header->row_count;
    for (size_t i = 0; i < r->request->predicate_count; i++) {
        if (!predicate_may_hold(&first[i], t->header, r->columns[first[i].column])) {
            return ERR_OK;
        }
    }
    for (size_t i = 0; i < r->request->predicate_count; i++) {
        const struct predicate *p = &first[i];
        if (predicate_must_hold(p, t->header, r->columns[p->column])) {
            continue;
        }
        if (!t->has_decoded) {
            memset(r->keep, 1, count);
        }
        enum err_code code = r->are_decoded[p->column] ? ERR_OK : decode_column(t, p->column, e);
        if (code != ERR_OK) {
            return code;
        }
        predicate_judge(p, t->out, t->out->count, t->out->count + count, r->keep);
        if (memchr(r->keep, 1, count) == NULL) {
            return ERR_OK;
        }
    }
    t->choice.count = t->has_decoded ? column_loops()->list_kept(r->keep, count, r->kept) : count;
    t->choice.rows = t->choice.count < count ? r->kept : NULL;
    return ERR_OK;
}

static enum err_code decode_chosen(struct block_task *t, struct err *e)
{
    struct series_reader *r = t->reader;
    size_t width = t->out->column_count;
    enum err_code code = load_column(t, width, e);
    if (code == ERR_OK) {
        code = block_column_times(t->header, r->columns[width], &t->choice, t->out, e);
    }
    t->has_decoded = true;
    for (size_t i = 0; i < width && code == ERR_OK; i++) {
        if (r->are_decoded[i]) {
            block_column_narrow(&t->choice, t->out, &t->out->columns[i]);
        } else {
            code = decode_column(t, i, e);
        }
    }
    return code;
}

static enum err_code decode_block(struct block_task *t, struct err *e)
{
    struct series_reader *r = t->reader;
    size_t heap_size = t->out->heap.size;
    memset(r->are_decoded, 0, t->out->column_count * sizeof *r->are_decoded);
    t->choice = (struct block_choice){.shares_strings = r->request->shares_strings};
    t->has_decoded = false;
    rows_reserve(t->out, t->header->row_count);
    enum err_code code = choose_rows(t, e);
    bool has_rows = t->choice.count > 0 && !t->counts_only;
    if (code == ERR_OK && has_rows) {
        code = decode_chosen(t, e);
    }
    if (code == ERR_OK && has_rows) {
        t->out->count += t->choice.count;
    } else {
        t->out->heap.size = heap_size;
    }
    return code;
}

static enum err_code decode_from_file(void *context, const struct block_input *in,
                                      const struct block_header *h,
                                      const struct block_column *columns, struct err *e)
{
    struct block_task *t = context;
    for (size_t i = 0; i <= t->out->column_count; i++) {
        t->reader->columns[i] = block_find_column(h, columns, t->reader->ids[i]);
    }
    t->in = in;
    t->header = h;
    return decode_block(t, e);
}

/* Appends or counts the rows of the next block that pass the filters, and passes over it. */
static enum err_code take_block(struct part_source *s, struct block_task *t, struct err *e)
{
    struct series_reader *r = t->reader;
    const struct part_block b = *part_source_peek(s);
    enum err_code code = part_source_decode(s, decode_from_file, t, e);
    if (code == ERR_OK) {
        r->work += t->has_decoded ? b.row_count : 0;
        r->work += t->has_decoded && !t->counts_only ? 0 : BLOCK_WORK;
        r->time = b.time_last;
        r->verdict = VERDICT_OPEN;
        part_source_skip(s);
    }
    return code;
}

/* --- rows --- */

static enum err_code read_merge(struct series_reader *r, struct rows *out, size_t max, bool *done,
                                struct err *e)
{
    size_t from = out->count;
    size_t most = from + LIMIT_BLOCK_ROWS_MAX;
    r->verdict = VERDICT_OPEN;
    enum err_code code = row_merge_next(r->merge, out, max < most ? max : most, done, e);
    r->work += row_merge_rows_read(r->merge) - r->rows_read;
    r->rows_read = row_merge_rows_read(r->merge);
    if (code == ERR_OK && out->count > from) {
        r->time = out->times[out->count - 1];
        if (r->time > r->until) { /* the sources were opened before series_reader_end_at() */
            out->count = rows_find_after(out, from, r->until);
            *done = true;
        }
    }
    return code;
}

/* Whether the next rows come from the column cache. */
static bool has_run(struct series_reader *r)
{
    bool is_ordinary = table_has_row_ids(r->request->table);
    if (!r->has_tried_cache && (is_ordinary || r->work >= UNCACHED_WORK)) {
        r->has_tried_cache = true;
        r->runs = run_reader_open(r->view, r->request, &r->rows);
        if (r->runs != NULL && !is_ordinary) {
            row_merge_stop_at_runs(r->merge);
        }
    }
    return r->runs != NULL &&
           (run_reader_has_rows(r->runs) || run_reader_take(r->runs, r->merge, &r->time));
}

/* Appends the next rows that pass the filters. It may append none although more rows follow. */
static enum err_code next_rows(struct series_reader *r, struct rows *out, size_t max, bool *done,
                               struct err *e)
{
    *done = false;
    if (has_run(r)) {
        r->work += run_reader_read(r->runs, out, max - out->count);
        return ERR_OK;
    }
    struct part_source *s = r->takes_blocks ? row_merge_whole_block(r->merge) : NULL;
    size_t block_rows = s == NULL ? 0 : part_source_peek(s)->row_count;
    if (block_rows > 1 && block_rows <= max - out->count && r->verdict != VERDICT_NONE) {
        return take_block(s, &(struct block_task){.reader = r, .out = out}, e);
    }
    if (r->request->predicate_count == 0) {
        return read_merge(r, out, max, done, e);
    }
    /* For a single row, reading the statistics would save nothing. */
    if (block_rows > 1 && r->verdict == VERDICT_OPEN) {
        struct block_header h;
        struct block_column *columns = NULL;
        enum err_code code = series_reader_open_block(r, s, &h, &columns, e);
        mem_free(columns);
        if (code != ERR_OK) {
            return code;
        }
    }
    if (s != NULL && r->verdict == VERDICT_NONE) {
        series_reader_skip_block(r, s);
        return ERR_OK;
    }
    size_t from = out->count;
    size_t proven = r->verdict == VERDICT_ALL ? block_rows : 0;
    enum err_code code = read_merge(r, out, max, done, e);
    if (code == ERR_OK && out->count > from + proven) {
        judge_rows(r, out, from + proven);
        rows_select(out, from + proven, r->keep);
    }
    return code;
}

/* Returns the start of the next window of the backward search. The window extends before 'from' by
 * a distance that doubles after each miss. This avoids rescanning the rows in memory once for every
 * row. */
static int64_t reach_back(struct series_reader *r, int64_t from)
{
    int64_t first = r->request->from;
    uint64_t reach = r->reach;
    if (reach > 0 && !r->knows_cold) {
        r->knows_cold = true;
        r->cold_until = INT64_MIN;
        (void)series_span_cold_until(r->view, r->request->table, &r->cold_until);
    }
    if (reach > 0 && from > r->cold_until && first <= r->cold_until && r->cold_until > INT64_MIN) {
        /* Stop before the cold rows, because the newer rows may be enough. */
        first = r->cold_until + 1;
    }
    r->reach = reach <= UINT64_MAX / 4 ? 2 * reach + 1 : reach;
    return from > first && (uint64_t)from - (uint64_t)first > reach
               ? (int64_t)((uint64_t)from - reach)
               : first;
}

/* Does one step of the backward search for the newest matching row. Once a window is fully read,
 * its last matching row is returned. If there is none, the next call tries an earlier window. */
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
    if (!end) {
        if (r->rows.count > 0) { /* replaces the previous row */
            rows_clear(&r->last);
            rows_append(&r->last, &r->rows, r->rows.count - 1, r->rows.count);
        }
        return ERR_OK;
    }
    r->reading = false;
    const struct rows *found = r->rows.count > 0 ? &r->rows : &r->last;
    if (found->count > 0) {
        rows_append(out, found, found->count - 1, found->count);
    }
    *done = found->count > 0 || r->from <= r->request->from;
    if (!*done) {
        r->until = r->from - 1;
    }
    return ERR_OK;
}

enum err_code series_reader_next(struct series_reader *r, struct rows *out, size_t max, bool *done,
                                 struct err *e)
{
    CHECK(max > out->count);
    return r->request->newest ? next_newest(r, out, done, e) : next_rows(r, out, max, done, e);
}

/* --- whole blocks and counts --- */

struct part_source *series_reader_whole_block(struct series_reader *r)
{
    return r->request->newest || run_reader_has_rows(r->runs) ? NULL
                                                              : row_merge_whole_block(r->merge);
}

void series_reader_skip_block(struct series_reader *r, struct part_source *s)
{
    r->time = part_source_peek(s)->time_last;
    part_source_skip(s);
    r->verdict = VERDICT_OPEN;
    r->work += BLOCK_WORK;
}

/* How many of r->rows pass the filters. */
static uint64_t count_wanted(struct series_reader *r)
{
    if (r->request->predicate_count == 0 || r->rows.count == 0) {
        return r->rows.count;
    }
    judge_rows(r, &r->rows, 0);
    return column_loops()->count_kept(r->keep, r->rows.count);
}

/* Counts the matching rows of a whole block. Without filters, the part's index already has the
 * count. */
static enum err_code count_block(struct series_reader *r, struct part_source *s, uint64_t *count,
                                 struct err *e)
{
    if (r->request->predicate_count == 0) {
        *count = part_source_peek(s)->row_count;
        series_reader_skip_block(r, s);
        return ERR_OK;
    }
    struct block_task t = {.reader = r, .out = &r->rows, .counts_only = true};
    rows_clear(&r->rows);
    enum err_code code = take_block(s, &t, e);
    *count = t.choice.count;
    return code;
}

enum err_code series_reader_count(struct series_reader *r, uint64_t max, uint64_t *count,
                                  bool *done, struct err *e)
{
    CHECK(max > 0);
    CHECK(!r->request->newest);
    struct part_source *s = series_reader_whole_block(r);
    enum err_code code = ERR_OK;
    *done = false;
    bool may_take_run = r->request->predicate_count > 0 && r->request->scale.width == 0;
    if (may_take_run ? has_run(r) : run_reader_has_rows(r->runs)) {
        rows_clear(&r->rows);
        r->work += run_reader_read(r->runs, &r->rows, LIMIT_BLOCK_ROWS_MAX);
        *count = r->rows.count;
    } else if (s != NULL) {
        code = count_block(r, s, count, e);
    } else {
        rows_clear(&r->rows);
        size_t most = max < LIMIT_BLOCK_ROWS_MAX ? (size_t)max : LIMIT_BLOCK_ROWS_MAX;
        code = read_merge(r, &r->rows, most, done, e);
        *count = code == ERR_OK ? count_wanted(r) : 0;
    }
    *count = *count < max ? *count : max;
    return code;
}

uint64_t series_reader_work(const struct series_reader *r)
{
    return r->work;
}
