/* SPDX-License-Identifier: Apache-2.0 */
/* Aggregates a series from the clean stored buckets of materialized views, and from the raw rows
 * everywhere else. */
#include "tsdb/rollup/rollup_reader.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/late_reader.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_pieces.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/rollup/rollup_words.h"

enum { STATE_WORDS_MAX = 3 };

/* The columns of rollup_further_words(). */
struct further {
    size_t count;
    size_t columns[2];
};

/* Reads the stored buckets of one level of the plan. */
struct level_reader {
    struct scan_request request; /* scans the view's store table */
    size_t *columns;             /* for each aggregate, the column of its first word in 'rows' */
    struct aggregate *stored;    /* for each aggregate, the one whose words are read */
    struct further *further;     /* for each aggregate */
    struct twin_room twin;
    struct late_reader *late; /* NULL: the level has no late rows */
    struct series_reader *reader;
    struct rows rows;
};

struct rollup_reader {
    const struct scan_request *request;
    struct rollup_plan *plan; /* may be NULL */
    struct level_reader levels[ROLLUP_LEVELS_MAX];
    size_t level_count;
    struct series_reader *reader; /* reads the raw rows */
    struct rows rows;
    struct rollup_coverage doubts;
    size_t batch_max;
    uint64_t work;
    /* The series that is being read. */
    const struct series *series;
    struct rollup_pieces pieces;
    size_t at;
    bool begun;           /* reading of piece 'at' has started */
    bool has_counted;     /* 'counted_last' is valid */
    int64_t counted_last; /* end time of the last bucket counted in plan->computed_count */
};

/* Opens the reader of a level. The words of one measure become adjacent columns. */
static void open_level(struct level_reader *l, const struct tsdb_view *v,
                       const struct scan_request *r, const struct rollup_level *level)
{
    const struct rollup_definition *d = &level->view->declared.rollup;
    bool is_read[ROLLUP_WORDS_MAX] = {false};
    l->stored = mem_array(r->aggregate_count, sizeof *l->stored);
    l->further = mem_array(r->aggregate_count, sizeof *l->further);
    for (size_t i = 0; i < r->aggregate_count; i++) {
        l->stored[i] = history_stored_aggregate(r, i);
        size_t word = rollup_word_of(d, &l->stored[i]);
        CHECK(word != SIZE_MAX);
        for (size_t k = 0; k < rollup_state_word_count(&l->stored[i]); k++) {
            is_read[word + k] = true;
        }
        struct further *f = &l->further[i];
        f->count = rollup_further_words(d, &l->stored[i], f->columns);
        for (size_t k = 0; k < f->count; k++) {
            is_read[f->columns[k]] = is_read[f->columns[k] + 1] = true;
        }
    }
    if (r->rollup->is_history) {
        is_read[0] = is_read[1] = true; /* for is_loaded() */
    }
    struct scan_request *own = &l->request;
    *own = (struct scan_request){.table = level->view->store, .from = r->from, .until = r->until};
    size_t word_count = rollup_word_count(d);
    size_t *column_of_word = arena_array(&own->arena, word_count, sizeof *column_of_word);
    own->positions = arena_array(&own->arena, word_count, sizeof *own->positions);
    for (size_t word = 0; word < word_count; word++) {
        column_of_word[word] = own->read_count;
        if (is_read[word]) {
            own->positions[own->read_count++] = (uint32_t)word + 1;
        }
    }
    l->columns = arena_array(&own->arena, r->aggregate_count, sizeof *l->columns);
    for (size_t i = 0; i < r->aggregate_count; i++) {
        l->columns[i] = column_of_word[rollup_word_of(d, &l->stored[i])];
        for (size_t k = 0; k < l->further[i].count; k++) {
            l->further[i].columns[k] = column_of_word[l->further[i].columns[k]];
        }
    }
    l->reader = series_reader_new(v, own);
    rows_init(&l->rows, own->table, own->positions, own->read_count);
}

struct rollup_reader *rollup_reader_new(const struct tsdb_view *v, const struct scan_request *r)
{
    struct rollup_reader *x = mem_zalloc(sizeof *x);
    x->request = r;
    x->plan = r->rollup;
    x->level_count = x->plan != NULL ? x->plan->level_count : 0;
    for (size_t i = 0; i < x->level_count; i++) {
        open_level(&x->levels[i], v, r, &x->plan->levels[i]);
        if (x->plan->reads_frozen) {
            x->levels[i].late =
                late_reader_open(v, x->plan->levels[i].view, x->levels[i].reader, &x->doubts);
        }
    }
    rollup_pieces_init(&x->pieces, x->plan);
    x->reader = series_reader_new(v, r);
    rows_init(&x->rows, r->table, r->positions, r->read_count);
    x->batch_max = rows_batch_max(STATE_WORDS_MAX * r->aggregate_count);
    return x;
}

void rollup_reader_close(struct rollup_reader *r)
{
    if (r == NULL) {
        return;
    }
    for (size_t i = 0; i < r->level_count; i++) {
        struct level_reader *l = &r->levels[i];
        late_reader_close(l->late);
        series_reader_close(l->reader);
        rows_deinit(&l->rows);
        mem_free(l->stored);
        mem_free(l->further);
        scan_request_deinit(&l->request);
    }
    series_reader_close(r->reader);
    rows_deinit(&r->rows);
    rollup_pieces_deinit(&r->pieces);
    rollup_coverage_deinit(&r->doubts);
    mem_free(r);
}

void rollup_reader_begin(struct rollup_reader *r, const struct series *s, int64_t from,
                         int64_t until)
{
    r->series = s;
    r->at = 0;
    r->begun = false;
    r->has_counted = false;
    rollup_pieces_divide(&r->pieces, s->id, from, until);
    r->work += 1 + r->pieces.count;
}

/* --- reading --- */

static void count_computed(struct rollup_reader *r)
{
    const struct rows *rows = &r->rows;
    uint64_t count = 0;
    size_t row = r->has_counted ? rows_find_after(rows, 0, r->counted_last) : 0;
    for (; row < rows->count; count++) {
        int64_t start = 0;
        bucket_range(&r->plan->levels[0].state->scale, rows->times[row], &start, &r->counted_last);
        r->has_counted = true;
        row = rows_find_after(rows, row, r->counted_last);
    }
    (void)atomic_fetch_add_explicit(&r->plan->computed_count, count, memory_order_relaxed);
}

static enum err_code read_rows(struct rollup_reader *r, struct buckets *out, size_t group,
                               bool *done, struct err *e)
{
    const struct rollup_piece *p = &r->pieces.items[r->at];
    if (!r->begun) {
        series_reader_begin_within(r->reader, r->series, p->first, p->last);
    }
    rows_clear(&r->rows);
    enum err_code code = series_reader_next(r->reader, &r->rows, r->batch_max, done, e);
    r->rows.series_id = r->series->id;
    if (code == ERR_OK && r->plan != NULL) {
        count_computed(r);
    }
    return code == ERR_OK ? buckets_add(out, group, &r->rows, e) : code;
}

/* A bucket that LOAD HISTORY has made may lack aggregates. It counts fewer times, in word 1, than rows, in word 0. */
static bool is_loaded(const struct level_reader *l, size_t row)
{
    return l->rows.columns[1].words[row] < l->rows.columns[0].words[row];
}

/* Returns the column of an aggregate's first word. The rows of a loaded bucket stand in for the count of a NOT NULL column, which it may lack. */
static size_t column_of(const struct rollup_reader *r, const struct level_reader *l,
                        size_t aggregate, size_t row)
{
    const struct aggregate *a = &r->request->aggregates[aggregate];
    bool counts_rows = a->function == AGGREGATE_COUNT && r->plan->is_history &&
                       r->request->predicate_count == 0 &&
                       r->request->table->columns[a->position].not_null && is_loaded(l, row);
    return counts_rows ? 0 : l->columns[aggregate];
}

/* Returns whether a bucket of history has a value for some aggregate. */
static bool check_values(const struct rollup_reader *r, const struct level_reader *l, size_t row)
{
    const struct rows_column *columns = l->rows.columns;
    size_t empty_count = 0;
    for (size_t i = 0; i < r->request->aggregate_count; i++) {
        empty_count += columns[column_of(r, l, i, row)].words[row] == 0 ? 1 : 0;
    }
    if (empty_count > 0 && is_loaded(l, row)) {
        atomic_store_explicit(&r->plan->lacks_aggregates, true, memory_order_relaxed);
    }
    return empty_count < r->request->aggregate_count;
}

static enum err_code add_stored(const struct rollup_reader *r, const struct level_reader *l,
                                struct buckets *out, size_t group, struct err *e)
{
    const struct rows *rows = &l->rows;
    for (size_t row = 0; row < rows->count; row++) {
        if (r->plan->is_history && !check_values(r, l, row) && r->request->predicate_count > 0) {
            continue; /* no row of the bucket passes IS NOT NULL */
        }
        enum err_code code = buckets_add_empty(out, group, rows->times[row], e);
        if (code != ERR_OK) {
            return code;
        }
        struct aggregate_state *states = out->states + out->items[out->recent].states_at;
        for (size_t i = 0; i < r->request->aggregate_count; i++) {
            const struct aggregate *a = &r->request->aggregates[i];
            struct aggregate_state s;
            rollup_state_of_words(&l->stored[i], rows, column_of(r, l, i, row), row, &s);
            if (l->stored[i].function != a->function) {
                s = (struct aggregate_state){.count = s.count, .extreme = (uint64_t)s.end.time};
            }
            if (l->further[i].count > 0) {
                rollup_state_complete(a, rows, l->further[i].columns, row, &s);
            }
            if (!aggregate_has_string(a)) {
                aggregate_merge(a, &states[i], &s);
            } else if (buckets_merge_string(out, i, &s, rows_string(rows, s.end.word), e) !=
                       ERR_OK) {
                return ERR_FULL;
            }
        }
    }
    (void)atomic_fetch_add_explicit(&r->plan->stored_count, rows->count, memory_order_relaxed);
    return ERR_OK;
}

static enum err_code read_stored(struct rollup_reader *r, struct buckets *out, size_t group,
                                 bool *done, struct err *e)
{
    const struct rollup_piece *p = &r->pieces.items[r->at];
    struct level_reader *l = &r->levels[p->level];
    if (!r->begun && l->late != NULL) {
        late_reader_begin(l->late, r->series, p->first, p->last);
    } else if (!r->begun) {
        const struct series *twin = rollup_twin_find(l->request.table, r->series->id, &l->twin);
        if (twin == NULL) {
            *done = true;
            return ERR_OK;
        }
        series_reader_begin_within(l->reader, twin, p->first, p->last);
    }
    rows_clear(&l->rows);
    enum err_code code = l->late != NULL
                             ? late_reader_next(l->late, &l->rows, r->batch_max, done, e)
                             : series_reader_next(l->reader, &l->rows, r->batch_max, done, e);
    if (r->doubts.count > 0) {
        atomic_store_explicit(&r->plan->has_doubts, true, memory_order_relaxed);
    }
    l->rows.series_id = r->series->id;
    return code == ERR_OK ? add_stored(r, l, out, group, e) : code;
}

enum err_code rollup_reader_read(struct rollup_reader *r, struct buckets *out, size_t group,
                                 bool *done, struct err *e)
{
    enum err_code code = ERR_OK;
    if (r->at < r->pieces.count) {
        bool ended = false;
        code = r->pieces.items[r->at].level == ROLLUP_FROM_ROWS
                   ? read_rows(r, out, group, &ended, e)
                   : read_stored(r, out, group, &ended, e);
        r->begun = !ended;
        r->at += ended ? 1 : 0;
    }
    *done = r->at == r->pieces.count;
    return code;
}

struct rollup_coverage *rollup_reader_doubts(struct rollup_reader *r)
{
    return &r->doubts;
}

uint64_t rollup_reader_work(const struct rollup_reader *r)
{
    uint64_t work = r->work + series_reader_work(r->reader);
    for (size_t i = 0; i < r->level_count; i++) {
        work += series_reader_work(r->levels[i].reader) + late_reader_work(r->levels[i].late);
    }
    return work;
}
