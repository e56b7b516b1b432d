/* SPDX-License-Identifier: Apache-2.0 */
/* Returns rows in time order by reading one time window at a time and radix-sorting it. The window
 * width adapts to the density of the rows. */
#include "tsdb/query/time_scan.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/query/series_groups.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_span.h"
#include "tsdb/query/time_windows.h"

enum { FEW_ROWS = 1024 }; /* minimum rows for the first window; a smaller one would cost as much */
enum { DIGIT_MASK = 255 };

enum state { READING, RETURNING, ENDED };

static const unsigned allowed[] = {
    [READING] = 1U << RETURNING,
    [RETURNING] = 1U << READING | 1U << ENDED,
    [ENDED] = 0,
};

/* The sort key of one row of the window. Before sorting, the keys are ordered by series and then
 * time. */
struct sort_key {
    int64_t time;
    uint32_t row;
    uint32_t series;
};

struct time_scan {
    enum state state;
    const struct tsdb_view *view;
    const struct scan_request *request;
    uint64_t total;
    /* State of the READING phase. */
    struct series_groups groups; /* a single group with all series */
    struct series_reader *reader;
    struct time_windows windows;
    struct time_windows before; /* 'windows' before the current window was taken, for a retry */
    int64_t from, until;        /* the current window */
    size_t series;              /* position of the current or next series */
    bool begun;
    struct rows batch;
    struct rows rows;
    struct sort_key *keys; /* one for each row; sorted once the window is read */
    size_t capacity;
    /* State of the RETURNING phase. */
    size_t given;
    uint32_t *series_positions; /* for each series: 1 + its position in the batch, or 0 if absent */
};

static void set_state(struct time_scan *s, enum state next)
{
    CHECK((allowed[s->state] & 1U << next) != 0);
    s->state = next;
}

struct time_scan *time_scan_open(const struct tsdb_view *v, const struct scan_request *r)
{
    struct time_scan *s = mem_zalloc(sizeof *s);
    s->view = v;
    s->request = r;
    rows_init(&s->batch, r->table, r->positions, r->read_count);
    rows_init(&s->rows, r->table, r->positions, r->read_count);
    return s;
}

void time_scan_close(struct time_scan *s)
{
    if (s == NULL) {
        return;
    }
    series_reader_close(s->reader);
    series_groups_deinit(&s->groups);
    rows_deinit(&s->batch);
    rows_deinit(&s->rows);
    mem_free(s->keys);
    mem_free(s->series_positions);
    mem_free(s);
}

size_t time_scan_size(const struct time_scan *s)
{
    return sizeof *s + rows_size(&s->rows) + rows_size(&s->batch) + s->capacity * sizeof *s->keys +
           series_groups_size(&s->groups);
}

/* --- reading --- */

static size_t row_size(const struct time_scan *s)
{
    return sizeof(struct sort_key) + 8 + 9 * s->request->read_count;
}

/* Sizes the first window to hold the wanted number of rows, assuming that rows are spread evenly
 * over time. */
static void set_windows(struct time_scan *s)
{
    const struct scan_request *r = s->request;
    struct series_span x = {0};
    (void)series_span_add(&x, s->view, r, s->groups.series, s->groups.series_count);
    double wanted = (double)LIMIT_SORTED_SIZE_MAX / 2 / (double)row_size(s);
    if (r->rows_expected < UINT64_MAX) {
        double few = (double)(r->rows_expected > FEW_ROWS ? r->rows_expected : FEW_ROWS);
        wanted = few < wanted ? few : wanted;
    }
    uint64_t span = (uint64_t)x.last - (uint64_t)x.first;
    double width = (double)span * (wanted / (double)(x.row_count + 1)) + 1;
    s->windows = (struct time_windows){
        .down = r->order == SCAN_TIME_DESCENDING,
        .ended = x.row_count == 0,
        .from = x.first > r->from ? x.first : r->from,
        .until = x.last < r->until ? x.last : r->until,
        .width = width < (double)span ? (uint64_t)width : span + (span < UINT64_MAX ? 1 : 0),
        .width_max = UINT64_MAX,
    };
    s->windows.has_cold = series_span_cold_until(s->view, r->table, &s->windows.cold_until);
}

/* After an empty window, skips to the next time that may have rows. A single row from a wrong clock
 * may be decades away from all others. */
static void skip_gap(struct time_scan *s)
{
    struct time_windows *w = &s->windows;
    int64_t at = 0;
    if (w->ended || s->rows.count > 0) {
        return;
    }
    w->ended = !series_span_nearest(s->view, s->request->table, &s->groups, w->down,
                                    w->down ? w->until : w->from, &at);
    time_windows_skip(w, at);
}

static size_t size_of_rows(const struct time_scan *s)
{
    return s->rows.count * row_size(s) + s->rows.heap.size;
}

static bool next_window(struct time_scan *s)
{
    skip_gap(s);
    if (size_of_rows(s) < LIMIT_SORTED_SIZE_MAX / 8) {
        time_windows_widen(&s->windows); /* undo the narrowing for an earlier, denser period */
    }
    s->before = s->windows;
    s->series = 0;
    s->given = 0;
    rows_clear(&s->rows);
    return time_windows_next(&s->windows, &s->from, &s->until);
}

/* Restarts the current window with a quarter of its width. */
static void narrow(struct time_scan *s)
{
    uint64_t width = (uint64_t)s->until - (uint64_t)s->from;
    s->windows = s->before;
    s->windows.width = width / 4 + 1;
    s->windows.width_max = s->windows.width;
    s->begun = false;
    bool more = next_window(s);
    CHECK(more);
}

static void add_keys(struct time_scan *s, size_t from)
{
    s->keys = mem_grow(s->keys, &s->capacity, s->rows.count, sizeof *s->keys);
    for (size_t row = from; row < s->rows.count; row++) {
        s->keys[row] = (struct sort_key){s->rows.times[row], (uint32_t)row, (uint32_t)s->series};
    }
}

static enum err_code read_batch(struct time_scan *s, struct err *e)
{
    if (!s->begun) {
        series_reader_begin_within(s->reader, s->groups.series[s->series], s->from, s->until);
        s->begun = true;
    }
    bool done = false;
    size_t before = s->rows.count;
    rows_clear(&s->batch);
    enum err_code code = series_reader_next(s->reader, &s->batch, LIMIT_BLOCK_ROWS_MAX, &done, e);
    if (code != ERR_OK) {
        return code;
    }
    rows_append(&s->rows, &s->batch, 0, s->batch.count);
    if (size_of_rows(s) > LIMIT_SORTED_SIZE_MAX && s->from < s->until) {
        narrow(s);
        return ERR_OK;
    }
    if (s->rows.count > before) {
        add_keys(s, before);
    }
    if (done) {
        s->begun = false;
        s->series++;
    }
    return ERR_OK;
}

/* Returns the distance of 'time' from the window's start in the scan direction. */
static uint64_t rank_of(const struct time_scan *s, int64_t time)
{
    return s->windows.down ? (uint64_t)s->until - (uint64_t)time
                           : (uint64_t)time - (uint64_t)s->from;
}

static void sort_by_digit(const struct time_scan *s, const struct sort_key *from,
                          struct sort_key *to, unsigned shift)
{
    uint32_t starts[DIGIT_MASK + 2] = {0};
    size_t count = s->rows.count;
    for (size_t i = 0; i < count; i++) {
        starts[(rank_of(s, from[i].time) >> shift & DIGIT_MASK) + 1]++;
    }
    for (size_t digit = 1; digit <= DIGIT_MASK; digit++) {
        starts[digit] += starts[digit - 1];
    }
    for (size_t i = 0; i < count; i++) {
        to[starts[rank_of(s, from[i].time) >> shift & DIGIT_MASK]++] = from[i];
    }
}

/* A radix sort. It is stable, so rows of one time stay in the order of their series. */
static void sort(struct time_scan *s)
{
    bool sorted = true;
    uint64_t varying = 0; /* the bits in which the ranks differ */
    for (size_t i = 1; i < s->rows.count; i++) {
        uint64_t before = rank_of(s, s->keys[i - 1].time);
        uint64_t rank = rank_of(s, s->keys[i].time);
        sorted = sorted && before <= rank;
        varying |= before ^ rank;
    }
    if (sorted) {
        return;
    }
    struct sort_key *spare = mem_alloc(s->rows.count * sizeof *spare);
    s->capacity = s->rows.count;
    while (varying != 0) {
        unsigned shift = (unsigned)__builtin_ctzll(varying);
        struct sort_key *keys = s->keys;
        sort_by_digit(s, keys, spare, shift);
        s->keys = spare;
        spare = keys;
        varying &= ~((uint64_t)DIGIT_MASK << shift);
    }
    mem_free(spare);
}

static enum err_code read_window(struct time_scan *s, struct err *e)
{
    uint64_t end = series_reader_work(s->reader) + SERIES_READER_STEP;
    while (s->series < s->groups.series_count && size_of_rows(s) <= LIMIT_SORTED_SIZE_MAX) {
        enum err_code code = read_batch(s, e);
        if (code != ERR_OK || series_reader_work(s->reader) >= end) {
            return code;
        }
    }
    sort(s);
    set_state(s, RETURNING);
    return ERR_OK;
}

/* --- returning results --- */

/* Adds the series of the next 'count' rows. Stops early, after at least one row, when tags
 * and strings reach size_max bytes. Returns the number of rows. */
static size_t add_series(struct time_scan *s, size_t count, size_t size_max,
                         struct batch_builder *out)
{
    const struct sort_key *keys = s->keys + s->given;
    uint32_t *series_of_row = batch_builder_series_of_row(out, count);
    size_t size = 0;
    size_t fit = 0;
    while (fit < count && (fit == 0 || size < size_max)) {
        const struct sort_key *p = &keys[fit];
        uint32_t *position = &s->series_positions[p->series];
        if (*position == 0) {
            const struct series *series = s->groups.series[p->series];
            struct bytes tags = series_tags(series, s->view->index);
            size +=
                batch_builder_add_series(out, (struct batch_series){series->id, tags, fit, series});
            *position = (uint32_t)out->batch.series_count;
        }
        series_of_row[fit++] = *position - 1;
        size += s->rows.heap.size > 0 ? rows_string_size(&s->rows, p->row) : 0;
    }
    for (size_t i = 0; i < fit; i++) {
        s->series_positions[keys[i].series] = 0;
    }
    return fit;
}

/* The batch borrows the strings. They stay intact until the next window is read. */
static void set_columns(const struct time_scan *s, size_t count, struct batch_builder *out)
{
    const struct sort_key *keys = s->keys + s->given;
    batch_builder_set_row_count(out, count);
    out->batch.strings = buf_bytes(&s->rows.heap);
    uint64_t *times = batch_builder_column(out, 0).words;
    for (size_t i = 0; i < count; i++) {
        times[i] = (uint64_t)keys[i].time;
    }
    for (size_t column = 1; column < out->batch.column_count; column++) {
        const struct rows_column *c = &s->rows.columns[column - 1];
        struct column_buffer sorted = batch_builder_column(out, column);
        for (size_t i = 0; i < count; i++) {
            sorted.words[i] = c->words[keys[i].row];
            sorted.nulls[i] = c->nulls[keys[i].row];
        }
        out->batch.columns[column].nulls = c->any_null ? sorted.nulls : NULL;
    }
}

static void fill_batch(struct time_scan *s, size_t max, size_t size_max, struct batch_builder *out)
{
    uint64_t left = s->request->limit - s->total;
    size_t count = s->rows.count - s->given;
    count = count < max ? count : max;
    count = count < left ? count : (size_t)left;
    if (count > 0) {
        count = add_series(s, count, size_max, out);
        set_columns(s, count, out);
    }
    s->given += count;
    s->total += count;
    if (s->total == s->request->limit) {
        set_state(s, ENDED);
    } else if (s->given == s->rows.count && s->series < s->groups.series_count) {
        s->given = 0;
        rows_clear(&s->rows);
        set_state(s, READING);
    } else if (s->given == s->rows.count) {
        set_state(s, next_window(s) ? READING : ENDED);
    }
}

/* Lists the series and sets up the windows. This is deferred until the first batch, because it is
 * slow for a table with many series. */
static void begin_reading(struct time_scan *s)
{
    s->reader = series_reader_new(s->view, s->request);
    series_groups_init(&s->groups, s->view, s->request);
    s->series_positions = mem_array(s->groups.series_count + 1, sizeof *s->series_positions);
    set_windows(s);
    if (!next_window(s)) {
        s->series = s->groups.series_count;
    }
}

enum err_code time_scan_next(struct time_scan *s, size_t row_count_max, size_t size_max,
                             struct batch_builder *out, struct err *e)
{
    CHECK(row_count_max > 0);
    enum err_code code = ERR_OK;
    if (s->reader == NULL) {
        begin_reading(s);
    }
    if (s->state == READING) {
        code = read_window(s, e);
    }
    if (s->state == RETURNING) {
        fill_batch(s, row_count_max, size_max, out);
    }
    out->batch.done = s->state == ENDED;
    out->batch.rows_total = s->total;
    return code;
}
