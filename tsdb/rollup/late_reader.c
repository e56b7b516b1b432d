/* SPDX-License-Identifier: Apache-2.0 */
/* Divides a series' times into stretches. One without late rows is read from the store. In any
 * other, the buckets of the rows are merged with the frozen ones. */
#include "tsdb/rollup/late_reader.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/rollup/late_join.h"
#include "tsdb/rollup/rollup_plan.h"
#include "tsdb/rollup/rollup_twins.h"

enum stretch { STRETCH_NONE, STRETCH_PLAIN, STRETCH_LATE };

/* Reads all words of the store. */
struct frozen_reader {
    struct scan_request request;
    struct series_reader *reader;
    struct rows rows;
    size_t at;
    bool is_done;
    uint64_t *words; /* this and 'strings' are of the bucket that was taken last */
    struct buf strings;
};

struct late_reader {
    const struct rollup_state *state;
    struct series_reader *store;
    struct rollup_coverage *doubts;
    struct dirty_times late;
    struct dirty_times written; /* the part of 'late' whose rows are no copies */
    bool has_unmarked;          /* the reader's transaction has changed the table */
    struct late_join join;
    struct rollup_compute *rows; /* opened at the first late time, with the next two fields */
    struct frozen_reader frozen;
    struct bytes *strings; /* of one bucket, by word */
    /* The series that is being read. */
    const struct series *series;
    const struct series *twin; /* may be NULL */
    struct twin_room room;
    struct time_range rest; /* the starts after the current stretch */
    enum stretch stretch;
    size_t rows_at;
};

struct late_reader *late_reader_open(const struct tsdb_view *v, const struct table *view,
                                     struct series_reader *store, struct rollup_coverage *doubts)
{
    const struct catalog *catalog = v->version->catalog;
    const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
    if (s == NULL || !table_is_history(view) ||
        catalog_cluster_version(catalog) < CLUSTER_VERSION_6) {
        return NULL;
    }
    int64_t floor = catalog_table_of_id(catalog, s->source_id)->time_floor;
    bool has_unmarked = floor < s->frozen && rollup_source_is_changed(v, s->source_id);
    if (!has_unmarked && rollup_first_late(s) == INT64_MAX) {
        return NULL;
    }
    struct late_reader *r = mem_alloc(sizeof *r);
    *r = (struct late_reader){
        .state = s, .store = store, .doubts = doubts, .join = {.view = v, .level = view}};
    r->has_unmarked = has_unmarked;
    dirty_times_init(&r->late, &s->late);
    dirty_times_add(&r->late, &s->marks, MARK_ABSORB, MARK_ABSORB_COPIES);
    dirty_times_init(&r->written, &s->late);
    dirty_times_add(&r->written, &s->marks, MARK_ABSORB, MARK_ABSORB);
    if (has_unmarked) { /* the transaction's own rows may be anywhere, among rows that are counted */
        struct rollup_mark all = {.first = rollup_round_down(&s->scale, floor),
                                  .last = s->frozen - 1,
                                  .series_last = UINT64_MAX};
        dirty_times_add(&r->late, &(struct rollup_marks){&all, 1, 1}, all.kind, all.kind);
    }
    return r;
}

void late_reader_close(struct late_reader *r)
{
    if (r != NULL) {
        dirty_times_deinit(&r->late);
        dirty_times_deinit(&r->written);
        late_join_deinit(&r->join);
        rollup_compute_close(r->rows);
        series_reader_close(r->frozen.reader);
        rows_deinit(&r->frozen.rows);
        buf_deinit(&r->frozen.strings);
        scan_request_deinit(&r->frozen.request);
        mem_free(r);
    }
}

static void open_sources(struct late_reader *r)
{
    const struct table *level = r->join.level;
    struct frozen_reader *f = &r->frozen;
    size_t count = rollup_word_count(&level->declared.rollup);
    f->request = (struct scan_request){
        .table = level->store, .read_count = count, .from = INT64_MIN, .until = INT64_MAX};
    f->request.positions = arena_array(&f->request.arena, count, sizeof *f->request.positions);
    for (size_t i = 0; i < count; i++) {
        f->request.positions[i] = (uint32_t)i + 1;
    }
    f->words = arena_array(&f->request.arena, count, sizeof *f->words);
    f->reader = series_reader_new(r->join.view, &f->request);
    rows_init(&f->rows, level->store, f->request.positions, count);
    r->strings = arena_array(&f->request.arena, count, sizeof *r->strings);
    r->rows = rollup_compute_open(r->join.view, level, 0, NULL);
}

void late_reader_begin(struct late_reader *r, const struct series *s, int64_t first, int64_t last)
{
    r->series = s;
    r->twin = rollup_twin_find(r->join.level->store, s->id, &r->room);
    r->rest = (struct time_range){rollup_round_up(&r->state->scale, first),
                                  last < INT64_MAX ? last : last - 1};
    r->stretch = STRETCH_NONE;
}

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static enum err_code begin_stretch(struct late_reader *r, struct err *e)
{
    struct time_range times = r->rest;
    const struct time_range late = dirty_times_from(&r->late, r->series->id, times.first);
    bool has_rows = false;
    if (late.first > times.first) {
        times.last = earlier(times.last, late.first - 1);
    } else if (times.first < r->state->frozen) {
        if (r->rows == NULL) {
            open_sources(r);
        }
        int64_t end = rollup_round_up(&r->state->scale, earlier(times.last, late.last) + 1);
        int64_t reached = 0;
        enum err_code code = rollup_compute_run(r->rows, r->series, times.first,
                                                earlier(end, r->state->frozen) - 1, &reached, e);
        if (code != ERR_OK) {
            return code;
        }
        times.last = earlier(times.last, reached);
        has_rows = rollup_compute_count(r->rows) > 0;
    }
    r->rest.first = times.last + 1;
    if (r->twin != NULL) {
        r->stretch = STRETCH_PLAIN;
        series_reader_begin_within(has_rows ? r->frozen.reader : r->store, r->twin, times.first,
                                   times.last);
    }
    if (has_rows) {
        r->stretch = STRETCH_LATE;
        r->rows_at = 0;
        r->frozen.at = r->frozen.rows.count;
        r->frozen.is_done = r->twin == NULL;
    }
    return ERR_OK;
}

/* --- a stretch with late rows --- */

static enum err_code fill_frozen(struct frozen_reader *f, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && f->at == f->rows.count && !f->is_done) {
        rows_clear(&f->rows);
        f->at = 0;
        code = series_reader_next(f->reader, &f->rows, rows_batch_max(f->rows.column_count),
                                  &f->is_done, e);
    }
    return code;
}

static struct bucket_words take_frozen(struct frozen_reader *f)
{
    buf_reset(&f->strings);
    for (size_t i = 0; i < f->rows.column_count; i++) {
        f->words[i] = f->rows.columns[i].words[f->at];
        if (value_is_long(f->rows.columns[i].type)) {
            struct bytes string = rows_string(&f->rows, f->words[i]);
            f->words[i] = string.size;
            buf_put_bytes(&f->strings, string);
        }
    }
    return (struct bucket_words){f->rows.times[f->at++], f->words, buf_bytes(&f->strings)};
}

static void put_bucket(struct late_reader *r, struct bucket_words b, struct rows *out)
{
    struct cursor in = cursor_of(b.strings);
    for (size_t i = 0; i < r->frozen.rows.column_count; i++) {
        bool has_string = value_is_long(r->frozen.rows.columns[i].type) && b.words[i] > 0;
        r->strings[i] = has_string ? cursor_take(&in, b.words[i]) : (struct bytes){0};
    }
    rows_reserve(out, 1);
    for (size_t i = 0; i < out->column_count; i++) {
        struct rows_column *c = &out->columns[i];
        size_t word = c->place - 1;
        c->words[out->count] =
            value_is_long(c->type) ? rows_put_string(out, r->strings[word]) : b.words[word];
        c->nulls[out->count] = 0;
    }
    out->times[out->count++] = b.start;
}

static bool has_only_copies(struct late_reader *r, int64_t start)
{
    return dirty_times_from(&r->written, r->series->id, start).first > start;
}

static void add_doubt(struct late_reader *r, int64_t start)
{
    int64_t end = rollup_round_up(&r->state->scale, start + 1);
    rollup_coverage_add(r->doubts, (struct rollup_gap){.cause = GAP_LATE_ROWS,
                                                       .series_hash = r->series->hash,
                                                       .times = {start, end - 1}});
}

/* Whether the bucket froze before a column became a primary tag. The bucket of another series may
 * then count the stored rows. */
static bool precedes_tag(const struct rollup_coverage *c, int64_t start)
{
    for (size_t i = 0; i < c->count; i++) {
        const struct rollup_gap *gap = &c->gaps[i];
        if (gap->subject == GAP_OF_TAG && gap->cause == GAP_CONVERTED &&
            gap->times.first <= start && start <= gap->times.last) {
            return true;
        }
    }
    return false;
}

static enum err_code put_joined(struct late_reader *r, struct rows *out, struct err *e)
{
    const struct bucket_words frozen = take_frozen(&r->frozen);
    bool are_copies = has_only_copies(r, frozen.start);
    enum err_code code = late_join_run(&r->join, r->series, frozen, are_copies, e);
    if (code != ERR_OK) {
        return code;
    }
    if (r->join.is_in_doubt) {
        add_doubt(r, frozen.start);
    }
    put_bucket(r, r->join.sum.total, out);
    return ERR_OK;
}

static enum err_code put_next(struct late_reader *r, struct rows *out, struct err *e)
{
    struct frozen_reader *f = &r->frozen;
    enum err_code code = fill_frozen(f, e);
    int64_t frozen = f->at < f->rows.count ? f->rows.times[f->at] : INT64_MAX;
    int64_t late = r->rows_at < rollup_compute_count(r->rows)
                       ? rollup_compute_start(r->rows, r->rows_at)
                       : INT64_MAX;
    bool may_be_counted =
        late < INT64_MAX && late <= frozen && precedes_tag(&r->state->coverage, late);
    /* A purge leaves rows only in the last such bucket. Earlier ones may never have been counted. */
    bool may_be_lost =
        may_be_counted && late < frozen &&
        precedes_tag(&r->state->coverage, rollup_round_up(&r->state->scale, late + 1));
    if (may_be_lost || (may_be_counted && (r->has_unmarked || !has_only_copies(r, late)))) {
        add_doubt(r, late);
    }
    if (code != ERR_OK || earlier(frozen, late) == INT64_MAX) {
        r->stretch = STRETCH_NONE;
    } else if (may_be_counted && has_only_copies(r, late)) {
        r->rows_at++;
    } else if (frozen < late) {
        put_bucket(r, take_frozen(f), out);
    } else if (late < frozen) {
        put_bucket(r, rollup_compute_bucket(r->rows, r->rows_at++), out);
    } else {
        r->rows_at++;
        code = put_joined(r, out, e);
    }
    return code;
}

enum err_code late_reader_next(struct late_reader *r, struct rows *out, size_t max, bool *done,
                               struct err *e)
{
    enum err_code code = ERR_OK;
    if (r->stretch == STRETCH_NONE && r->rest.first <= r->rest.last) {
        code = begin_stretch(r, e);
    }
    if (r->stretch == STRETCH_PLAIN) {
        code = series_reader_next(r->store, out, max, done, e);
        r->stretch = *done ? STRETCH_NONE : STRETCH_PLAIN;
    }
    while (code == ERR_OK && r->stretch == STRETCH_LATE && out->count < max &&
           out->heap.size < ROWS_HEAP_SIZE) {
        code = put_next(r, out, e);
    }
    *done = r->stretch == STRETCH_NONE && r->rest.first > r->rest.last;
    return code;
}

uint64_t late_reader_work(const struct late_reader *r)
{
    return r != NULL && r->rows != NULL
               ? rollup_compute_work(r->rows) + series_reader_work(r->frozen.reader)
               : 0;
}
