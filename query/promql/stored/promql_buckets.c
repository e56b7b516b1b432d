/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the buckets of one series from a materialized view, whether storage or SQL computes it. */
#include "promql/stored/promql_history.h"
#include "sql/functions/sql_state_format.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/rollup/rollup_pieces.h"
#include "tsdb/rollup/rollup_stored.h"

/* What is read of a bucket that storage computes. */
enum item {
    ITEM_COUNT,
    ITEM_SUMMARY,
    ITEM_PEAK,     /* stands in for the drops */
    ITEM_LAST_ROW, /* its time; if that follows the last sample, the row is a stale marker */
    ITEM_FIRST,
    ITEM_FIRST_SUM, /* of a histogram, like the next */
    ITEM_FIRST_BUCKETS,
    ITEM_LAST,
    ITEM_LAST_SUM,
    ITEM_LAST_BUCKETS,
    ITEMS,
};

/* The words of a measure, as in rollup_definition.h. */
enum { WORD_STATE, WORD_VALUE, WORD_TIME, WORDS };
enum { STATE_HAS_VALUE = 1 };

struct promql_bucket_reader {
    struct sql_context *context;
    const struct promql_view *view;
    enum measure_function measure; /* gives the summary; MEASURE_COUNT: none does */
    enum measure_function counter; /* has the number of samples, if the view stores it */
    bool has_histograms;
    /* Buckets that KEEP took from a view lack some measures, and need further words. */
    bool reads_substitutes;
    int64_t units_per_ms;
    const struct tsdb_view *snapshot;
    struct rollup_plan plan;
    struct rollup_pieces pieces; /* without a plan while the reader is closed */
    struct metric_histogram decoded;
    /* The level of the plan that is being read: */
    size_t level;
    int64_t width_ms;
    struct rollup_stored *stored; /* may be NULL */
    size_t columns[ITEMS];        /* of each item's first word in 'rows'; 0: it is not stored */
    /* The series that is being read: */
    const struct series *series;
    bool has_doubts;
    size_t piece_next;
    bool is_in_piece;
    const struct rows *rows; /* may be NULL */
    size_t row;
};

static inline int64_t ms_of(const struct promql_bucket_reader *r, int64_t time)
{
    return r->units_per_ms == 1 ? time : table_time_ms(r->view->table, time);
}

static void finish_call(const struct promql_bucket_reader *r, bool was_paused, enum err_code code,
                        const struct err *e)
{
    sql_guard_resume(was_paused);
    if (code != ERR_OK) {
        sql_fail_with(r->context, e);
        promql_leave(r->context);
    }
}

static inline void begin_bucket(const struct promql_bucket_reader *r, int64_t start,
                                uint64_t row_count, struct promql_frozen *out)
{
    out->start_ms = ms_of(r, start);
    out->end_ms = out->start_ms + r->width_ms;
    out->row_count = row_count;
    out->span.stale_ms = PROMQL_NEVER;
}

/* Without a stored count, all rows count except the stale markers that show. */
static inline void count_samples(struct promql_frozen *b, uint64_t stored_count)
{
    struct promql_span *s = &b->span;
    s->count = (double)(int64_t)stored_count;
    if (stored_count == 0 && s->last_ms != PROMQL_NEVER) {
        s->count = (double)b->row_count - metric_value_is_stale(s->last.value) -
                   (s->first_ms < s->last_ms && metric_value_is_stale(s->first.value));
    }
    if (s->count == 1 && s->first_ms < s->last_ms && !metric_value_is_stale(s->first.value) &&
        !metric_value_is_stale(s->last.value)) {
        s->count = 2; /* a loaded bucket may not know its rows */
    }
}

/* --- a view that storage computes --- */

struct word_list {
    const struct rollup_definition *definition;
    size_t words[1 + (ITEMS * WORDS)];
    size_t count;
};

/* Lists the first words of a measure. Returns their place, or 0 if it is not stored. */
static size_t want(struct word_list *l, struct rollup_measure m, size_t count)
{
    size_t word = rollup_find_word(l->definition, &m);
    for (size_t i = 0; word != 0 && i < count; i++) {
        l->words[l->count++] = word + i;
    }
    return word != 0 ? l->count - count : 0;
}

static struct rollup_measure of_value(const struct promql_bucket_reader *r, enum measure_function f)
{
    const struct sample_view *offer = &r->view->offer;
    return (struct rollup_measure){f, offer->measures[f].exists && offer->measures[f].with_nulls,
                                   VALUE_DOUBLE, offer->column_id, 0};
}

/* NULL names the time. */
static struct rollup_measure of_column(const struct table *t, const char *name,
                                       enum measure_function f)
{
    size_t place = name != NULL ? table_find_column(t, bytes_str(name), 0) : 0;
    return (struct rollup_measure){f, false, t->columns[place].type, t->columns[place].id, 0};
}

static void want_end(struct promql_bucket_reader *r, struct word_list *l, enum item item,
                     enum measure_function f)
{
    const struct table *t = r->view->table;
    r->columns[item] = want(l, of_value(r, f), WORDS);
    if (r->has_histograms) {
        r->columns[item + 1] = want(l, of_column(t, METRIC_SUM_COLUMN, f), WORD_TIME);
        r->columns[item + 2] = want(l, of_column(t, METRIC_BUCKETS_COLUMN, f), WORD_TIME);
    }
}

static struct rollup_stored *open_words(struct promql_bucket_reader *r, const struct table *view)
{
    const struct table *t = r->view->table;
    struct word_list l = {&view->declared.rollup, .count = 1}; /* the first word counts the rows */
    size_t summary = r->measure != MEASURE_COUNT ? want(&l, of_value(r, r->measure), WORD_TIME) : 0;
    r->columns[ITEM_SUMMARY] = summary;
    /* The first word of a summary counts its values. */
    r->columns[ITEM_COUNT] = summary != 0 ? summary : want(&l, of_value(r, r->counter), 1);
    if (r->measure == MEASURE_COUNT || r->reads_substitutes) {
        r->columns[ITEM_LAST_ROW] = want(&l, of_column(t, NULL, MEASURE_MAX), WORD_TIME);
    }
    if (r->measure == MEASURE_DROPS && r->reads_substitutes) {
        r->columns[ITEM_PEAK] = want(&l, of_value(r, MEASURE_MAX), WORD_TIME);
    }
    want_end(r, &l, ITEM_FIRST, MEASURE_FIRST);
    want_end(r, &l, ITEM_LAST, MEASURE_LAST);
    return rollup_stored_open_words(r->snapshot, view, l.words, l.count);
}

static inline uint64_t word_of(const struct promql_bucket_reader *r, size_t item, size_t word)
{
    return r->columns[item] != 0 ? r->rows->columns[r->columns[item] + word].words[r->row] : 0;
}

static inline struct promql_sample read_end(const struct promql_bucket_reader *r, enum item item,
                                            int64_t *ms)
{
    uint64_t state = word_of(r, item, WORD_STATE);
    uint64_t value = word_of(r, item, WORD_VALUE);
    uint64_t time = (uint64_t)r->rows->times[r->row] + word_of(r, item, WORD_TIME);
    *ms = state != 0 ? ms_of(r, (int64_t)time) : PROMQL_NEVER;
    return promql_float(metric_value_of(state == STATE_HAS_VALUE ? value : METRIC_STALE_BITS));
}

static struct promql_sample read_histogram(struct promql_bucket_reader *r, struct sql_arena *a,
                                           enum item item)
{
    if (word_of(r, item, WORD_STATE) != STATE_HAS_VALUE ||
        word_of(r, item + 2, WORD_STATE) != STATE_HAS_VALUE) {
        return PROMQL_NONE;
    }
    r->decoded.count = metric_value_of(word_of(r, item, WORD_VALUE));
    r->decoded.sum = metric_value_of(word_of(r, item + 1, WORD_VALUE));
    return promql_decode(a, &r->decoded, rows_string(r->rows, word_of(r, item + 2, WORD_VALUE)));
}

/* The time of the first closing stale marker. Several are taken to be evenly spaced. */
static int64_t find_marker(const struct promql_frozen *b, int64_t last_row_ms)
{
    int64_t last_ms = b->span.last_ms;
    if (last_ms >= last_row_ms) {
        return last_ms == PROMQL_NEVER ? last_row_ms : PROMQL_NEVER;
    }
    double count = fmax((double)b->row_count - b->span.count, 1);
    return last_ms + (int64_t)ceil((double)(last_row_ms - last_ms) / count);
}

static bool read_batch(struct promql_bucket_reader *r)
{
    struct err e;
    bool was_paused = sql_guard_pause();
    finish_call(r, was_paused, rollup_stored_next_words(r->stored, &r->rows, &e), &e);
    r->has_doubts |= rollup_stored_has_doubts(r->stored);
    r->row = 0;
    sql_charge(r->rows != NULL ? r->rows->count * SQL_WORK_STEP : SQL_WORK_STEP);
    return r->rows != NULL;
}

/* Goes on from the current bucket with further words. */
static bool read_substitutes(struct promql_bucket_reader *r)
{
    int64_t start = r->rows->times[r->row];
    bool was_paused = sql_guard_pause();
    r->reads_substitutes = true;
    rollup_stored_close(r->stored);
    r->stored = open_words(r, r->plan.levels[r->level].view);
    rollup_stored_begin_series(r->stored, r->series, start,
                               r->pieces.items[r->piece_next - 1].last);
    sql_guard_resume(was_paused);
    return read_batch(r);
}

/* Makes a bucket what it was in the view that KEEP took it from. */
static void substitute(const struct promql_bucket_reader *r, struct promql_frozen *b)
{
    if (b->measure == MEASURE_COUNT && word_of(r, ITEM_PEAK, WORD_STATE) != 0) {
        b->measure = MEASURE_MAX;
        b->span.summary = metric_value_of(word_of(r, ITEM_PEAK, WORD_VALUE));
    }
    bool has_values = b->span.first_ms != PROMQL_NEVER || word_of(r, ITEM_COUNT, WORD_STATE) != 0;
    if (b->span.last_ms == PROMQL_NEVER && has_values &&
        word_of(r, ITEM_LAST_ROW, WORD_STATE) != 0) {
        b->span.last_ms = ms_of(r, (int64_t)word_of(r, ITEM_LAST_ROW, WORD_VALUE));
    }
}

static bool next_words(struct promql_bucket_reader *r, struct sql_arena *a,
                       struct promql_frozen *out)
{
    if ((r->rows == NULL || ++r->row == r->rows->count) && !read_batch(r)) {
        return false;
    }
    bool needs_substitutes =
        (word_of(r, ITEM_LAST, WORD_STATE) == 0 || word_of(r, ITEM_COUNT, WORD_STATE) == 0) &&
        !r->has_histograms && table_is_history(r->view->offer.view);
    if (needs_substitutes && !r->reads_substitutes && !read_substitutes(r)) {
        return false;
    }
    struct promql_span *s = &out->span;
    begin_bucket(r, r->rows->times[r->row], r->rows->columns[0].words[r->row], out);
    s->first = read_end(r, ITEM_FIRST, &s->first_ms);
    s->last = read_end(r, ITEM_LAST, &s->last_ms);
    if (r->has_histograms) {
        s->first = read_histogram(r, a, ITEM_FIRST);
        s->last = read_histogram(r, a, ITEM_LAST);
        s->last_ms = s->last.histogram != NULL ? s->last_ms : PROMQL_NEVER;
    }
    out->measure = word_of(r, ITEM_SUMMARY, WORD_STATE) != 0 ? r->measure : MEASURE_COUNT;
    s->summary = metric_value_of(word_of(r, ITEM_SUMMARY, WORD_VALUE));
    if (needs_substitutes) {
        substitute(r, out);
    }
    count_samples(out, word_of(r, ITEM_COUNT, WORD_STATE));
    if (word_of(r, ITEM_LAST_ROW, WORD_STATE) != 0) {
        s->stale_ms = find_marker(out, ms_of(r, (int64_t)word_of(r, ITEM_LAST_ROW, WORD_VALUE)));
    }
    return true;
}

/* --- a view that stores SQL aggregate states (see state_views.h and sql_state_format.h) --- */

static void merge_extreme(struct aggregate_state *s, struct cursor *in, int sign)
{
    uint64_t word = cursor_u64(in);
    union sql_value value = {.real = metric_value_of(word)};
    union sql_value held = {.real = metric_value_of(s->extreme)};
    if (s->count++ == 0 || sql_compare(SQL_FLOAT8, value, held) == sign) {
        s->extreme = word;
    }
}

static void merge_end(struct aggregate_state *s, struct cursor *in, const struct table *t,
                      bool is_last)
{
    sql_wide nanos = sql_time_nanos(sql_read_time(in));
    struct end_value end = {
        .time = (int64_t)sql_floor_divide(nanos, time_unit_of_precision(t->precision))};
    end.is_null = sql_read_flag(in);
    end.word = end.is_null ? 0 : cursor_u64(in);
    if (s->count++ == 0 || (end.time > s->end.time) == is_last) {
        s->end = end;
    }
}

/* Merges an encoded SQL aggregate state into 's'. Returns false if it is malformed. */
static bool merge_state(struct aggregate_state *s, enum measure_function f, const struct table *t,
                        struct bytes encoded)
{
    static const enum sql_state_format formats[] = {
        [MEASURE_COUNT] = SQL_FORMAT_COUNT,        [MEASURE_SUM] = SQL_FORMAT_SUM,
        [MEASURE_MIN] = SQL_FORMAT_CHOICE,         [MEASURE_MAX] = SQL_FORMAT_CHOICE,
        [MEASURE_FIRST] = SQL_FORMAT_KEYED_CHOICE, [MEASURE_LAST] = SQL_FORMAT_KEYED_CHOICE,
        [MEASURE_DROPS] = SQL_FORMAT_COUNTER};
    struct cursor in = sql_state_body(encoded, formats[f]);
    if (in.size == 0) {
        return !in.bad;
    }
    if (f == MEASURE_DROPS) {
        s->count += (uint64_t)sql_read_count(&in, (int64_t)s->count);
        (void)cursor_varint(&in); /* resets */
        (void)cursor_varint(&in); /* changes */
        s->real_sum.value += sql_read_real(&in);
        return !in.bad;
    }
    if (f == MEASURE_FIRST || f == MEASURE_LAST) {
        merge_end(s, &in, t, f == MEASURE_LAST);
    } else if (f == MEASURE_MIN || f == MEASURE_MAX) {
        merge_extreme(s, &in, f == MEASURE_MAX ? 1 : -1);
    } else {
        s->count += (uint64_t)sql_read_count(&in, (int64_t)s->count);
        s->real_sum.value += f == MEASURE_SUM ? sql_read_real(&in) : 0;
    }
    return cursor_done(&in);
}

static void merge_group(const struct promql_view *view, struct sql_arena *a, struct cursor *in,
                        struct aggregate_state *states)
{
    const struct sample_view *offer = &view->offer;
    for (uint32_t i = 0; i < offer->keys.count; i++) {
        if (!sql_read_flag(in) && !in->bad) {
            (void)sql_read_value(in, a, sql_expr_at(offer->keys, i)->type);
        }
    }
    for (size_t place = 0; place < offer->state_count; place++) {
        struct bytes encoded = cursor_blob(in);
        for (enum measure_function f = 0; f <= MEASURE_DROPS && !in->bad; f++) {
            if (offer->measures[f].exists && offer->measures[f].place == place) {
                in->bad = !merge_state(&states[f], f, view->table, encoded);
            }
        }
    }
}

static struct promql_sample end_of(const struct promql_bucket_reader *r,
                                   const struct aggregate_state *s, int64_t *ms)
{
    *ms = s->count > 0 ? ms_of(r, s->end.time) : PROMQL_NEVER;
    return s->count > 0 && !s->end.is_null ? promql_float(metric_value_of(s->end.word))
                                           : PROMQL_NONE;
}

static bool next_states(const struct promql_bucket_reader *r, struct sql_arena *a,
                        struct promql_frozen *out)
{
    struct rollup_bucket bucket;
    struct err e;
    bool was_paused = sql_guard_pause();
    finish_call(r, was_paused, rollup_stored_next(r->stored, &bucket, &e), &e);
    if (bucket.row_count == 0) {
        return false;
    }
    struct aggregate_state states[SAMPLE_MEASURE_COUNT];
    memset(states, 0, sizeof states);
    struct cursor in = cursor_of(bucket.states);
    sql_charge(in.size);
    while (in.size > 0 && !in.bad) {
        merge_group(r->view, a, &in, states);
    }
    if (in.bad) {
        promql_fail(r->context, SQLSTATE_DATA_CORRUPTED,
                    "a stored bucket of \"%s\" does not fit the query of the view",
                    r->view->offer.view->name);
    }
    struct promql_span *s = &out->span;
    const struct aggregate_state *summary = &states[r->measure];
    begin_bucket(r, bucket.start, bucket.row_count, out);
    s->first = end_of(r, &states[MEASURE_FIRST], &s->first_ms);
    s->last = end_of(r, &states[MEASURE_LAST], &s->last_ms);
    out->measure = summary->count > 0 ? r->measure : MEASURE_COUNT;
    s->summary = r->measure == MEASURE_MIN || r->measure == MEASURE_MAX
                     ? metric_value_of(summary->extreme)
                     : summary->real_sum.value;
    count_samples(out, states[r->counter].count);
    return true;
}

/* --- the reader --- */

static enum measure_function measure_for(const struct sample_view *offer,
                                         enum promql_summary summary)
{
    static const enum measure_function measures[] = {
        [PROMQL_ENDS] = MEASURE_COUNT, [PROMQL_DROPS] = MEASURE_DROPS,
        [PROMQL_LEAST] = MEASURE_MIN,  [PROMQL_GREATEST] = MEASURE_MAX,
        [PROMQL_TOTAL] = MEASURE_SUM,  [PROMQL_NUMBER_OF] = MEASURE_COUNT};
    enum measure_function f = measures[summary];
    f = f == MEASURE_DROPS && !offer->measures[f].exists ? MEASURE_MAX : f;
    return offer->measures[f].exists ? f : MEASURE_COUNT;
}

struct promql_bucket_reader *promql_buckets_open(struct sql_arena *a, const struct promql_view *h,
                                                 enum promql_summary summary)
{
    struct promql_bucket_reader *r = sql_new(a, 1, sizeof *r);
    r->context = a->context;
    r->view = h;
    r->measure = measure_for(&h->offer, summary);
    /* A sum from LOAD FROZEN may have no count. */
    r->counter = h->offer.measures[MEASURE_COUNT].exists ? MEASURE_COUNT : MEASURE_SUM;
    r->has_histograms = strcmp(h->table->name, METRIC_HISTOGRAMS_TABLE) == 0;
    r->units_per_ms = table_units_per_ms(h->table);
    r->snapshot = promql_gaps_of(a->context, h->table, (struct promql_period){0}).view;
    rollup_plan_for_states(&r->plan, r->snapshot,
                           &(struct rollup_demand){.source = h->table,
                                                   .view_id = h->offer.view->id,
                                                   .is_content = true,
                                                   .stored_from = INT64_MIN});
    return r;
}

void promql_buckets_close(struct promql_bucket_reader *r)
{
    rollup_stored_close(r->stored);
    rollup_pieces_deinit(&r->pieces);
    metric_histogram_deinit(&r->decoded);
    r->stored = NULL;
    r->pieces = (struct rollup_pieces){0};
    r->decoded = (struct metric_histogram){0};
}

static void begin_piece(struct promql_bucket_reader *r, struct rollup_piece p)
{
    const struct table *view = r->plan.levels[p.level].view;
    bool was_paused = sql_guard_pause();
    if (r->stored == NULL || r->level != p.level) {
        rollup_stored_close(r->stored);
        r->level = p.level;
        r->width_ms = ms_of(r, view->declared.rollup.width);
        r->stored = r->view->offer.state_count > 0 ? rollup_stored_open(r->snapshot, view)
                                                   : open_words(r, view);
    }
    rollup_stored_begin_series(r->stored, r->series, p.first, p.last);
    sql_guard_resume(was_paused);
    r->rows = NULL;
}

bool promql_buckets_cover(struct promql_bucket_reader *r, const struct series *series)
{
    if (r->plan.level_count == 0) {
        return false;
    }
    r->series = series;
    begin_piece(r, (struct rollup_piece){0});
    return rollup_stored_has_series(r->stored);
}

bool promql_buckets_have_doubts(const struct promql_bucket_reader *r)
{
    return r->has_doubts;
}

void promql_buckets_begin(struct promql_bucket_reader *r, const struct series *series,
                          struct promql_period starts)
{
    int64_t from = promql_table_time(r->view->table, starts.from_ms);
    int64_t end = promql_table_time(r->view->table, starts.to_ms + 1);
    bool was_paused = sql_guard_pause();
    if (r->pieces.plan == NULL) {
        rollup_pieces_init(&r->pieces, &r->plan);
    }
    rollup_pieces_divide(&r->pieces, series->id, from, end > INT64_MIN ? end - 1 : end);
    sql_guard_resume(was_paused);
    r->series = series;
    r->piece_next = 0;
    r->is_in_piece = false;
}

bool promql_buckets_next(struct promql_bucket_reader *r, struct sql_arena *scratch,
                         struct promql_frozen *out)
{
    bool has_states = r->view->offer.state_count > 0;
    while (!r->is_in_piece ||
           !(has_states ? next_states(r, scratch, out) : next_words(r, scratch, out))) {
        if (r->piece_next == r->pieces.count) {
            return false;
        }
        /* Times without stored buckets still have their rows, which the caller reads. */
        struct rollup_piece p = r->pieces.items[r->piece_next++];
        r->is_in_piece = p.level != ROLLUP_FROM_ROWS;
        if (r->is_in_piece) {
            begin_piece(r, p);
        }
    }
    return true;
}
