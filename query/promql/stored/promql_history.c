/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the spans of a series from frozen buckets. It estimates what a user's view does not store,
 * and decides between a bucket and the rows of its time. */
#include "promql/stored/promql_history.h"

#include "tsdb/catalog/series.h"

/* The reading of one stored series. */
struct pass {
    struct promql_history *history;
    struct sql_arena *scratch;
    struct promql_series *rows;
    size_t row;        /* the first row that is neither kept nor dropped yet */
    size_t kept_count; /* the kept rows have moved to the front */
    struct promql_span
        before; /* the previous bucket, if 'before_end_ms' is the start of this one */
    int64_t before_end_ms;
};

static bool is_sample(struct promql_sample s)
{
    return !metric_value_is_stale(s.value);
}

/* --- what a view lacks --- */

/* The view's last() is a stale marker, so the last sample is not stored. A counter ends at its
 * peak. */
static void estimate_last(const struct promql_history *h, struct promql_frozen *b)
{
    struct promql_span *s = &b->span;
    s->stale_ms = s->last_ms;
    int64_t from_ms = s->first_ms < s->stale_ms ? s->first_ms : b->start_ms;
    bool has_peak = h->summary == PROMQL_DROPS && b->measure == MEASURE_MAX;
    s->last = has_peak ? promql_float(s->summary) : s->first;
    s->last_ms = from_ms;
    if (!h->only_stored && s->count > 1) {
        s->last_ms += (int64_t)((double)(s->stale_ms - from_ms) * (s->count - 1) / s->count);
    }
    if (!is_sample(s->last) && b->measure != MEASURE_COUNT && s->count > 0) {
        s->last = promql_float(b->measure == MEASURE_SUM ? s->summary / s->count : s->summary);
    }
}

/* Without a first sample, the series is taken to go on from the previous bucket. */
static void estimate_first(const struct pass *p, struct promql_frozen *b)
{
    struct promql_span *s = &b->span;
    const struct promql_span *before = &p->before;
    enum promql_summary summary = p->history->summary;
    int64_t first_ms = (s->first_ms != PROMQL_NEVER ? s->first_ms : b->start_ms) + 1;
    bool goes_on = s->first_ms == PROMQL_NEVER && p->before_end_ms == b->start_ms &&
                   before->stale_ms == PROMQL_NEVER;
    s->first = s->last;
    s->first_ms = s->last_ms;
    if (p->history->only_stored || first_ms >= s->last_ms || s->count < 2) {
        return;
    }
    if (summary == PROMQL_TOTAL && b->measure == MEASURE_SUM) {
        s->first = promql_float(s->summary / s->count);
    } else if (summary == PROMQL_ENDS || summary == PROMQL_DROPS) {
        if (!goes_on) {
            return;
        }
        s->first = before->last;
    }
    s->first_ms = first_ms;
    if (summary == PROMQL_DROPS ? s->last.value > s->first.value : p->history->interpolates) {
        s->first.value += (s->last.value - s->first.value) * (double)(first_ms - before->last_ms) /
                          (double)(s->last_ms - before->last_ms);
    }
}

/* Returns whether the summary is a guess. */
static bool estimate_summary(enum promql_summary summary, struct promql_frozen *b)
{
    struct promql_span *s = &b->span;
    if (summary == PROMQL_ENDS || summary == PROMQL_NUMBER_OF || b->measure == MEASURE_DROPS ||
        b->measure == MEASURE_SUM) {
        return false;
    }
    /* SQL treats NaN as the greatest value, while PromQL ignores it. */
    bool has_extreme = b->measure != MEASURE_COUNT && !isnan(s->summary);
    if (summary == PROMQL_DROPS) {
        double peak = has_extreme ? fmax(s->summary, s->first.value) : s->first.value;
        s->summary = peak > s->last.value ? peak : 0;
        return s->count > 2; /* a reset can also pass unseen */
    }
    if (!has_extreme) {
        s->summary = promql_summary_add(summary, s->first.value, s->last.value) *
                     (summary == PROMQL_TOTAL ? s->count / 2 : 1);
    }
    return !has_extreme && s->count > 1;
}

/* --- buckets and rows --- */

static void keep_rows(struct pass *p, size_t end)
{
    struct promql_series *rows = p->rows;
    if (p->kept_count == p->row) {
        p->kept_count = end;
        p->row = end;
    }
    for (; p->row < end; p->row++) {
        ((int64_t *)(uintptr_t)rows->times)[p->kept_count] = rows->times[p->row];
        promql_set(p->scratch, rows, p->kept_count++, promql_at(rows, p->row));
    }
}

/* Whether the table has all rows of the bucket. Otherwise its rows of that time are late or partly
 * expired, and are dropped. */
static bool prefer_rows(struct pass *p, const struct promql_frozen *b)
{
    if (p->row == p->rows->count || p->rows->times[p->row] >= b->end_ms) {
        return false;
    }
    keep_rows(p, promql_skip_until(p->rows, p->row, b->start_ms - 1));
    size_t last = promql_skip_until(p->rows, p->row, b->span.last_ms - 1);
    size_t end = promql_skip_until(p->rows, p->row, b->end_ms - 1);
    if (end - p->row >= b->row_count && last < end && p->rows->times[last] == b->span.last_ms &&
        p->rows->times[p->row] <= b->span.first_ms) {
        return true;
    }
    p->row = end;
    return false;
}

static void add_bucket(struct pass *p, struct promql_source *source, struct promql_frozen *b)
{
    struct promql_history *h = p->history;
    struct promql_span *s = &b->span;
    if (s->last_ms != PROMQL_NEVER && prefer_rows(p, b)) {
        return;
    }
    if (s->last_ms != PROMQL_NEVER && !is_sample(s->last)) {
        estimate_last(h, b);
    }
    if (!is_sample(s->last)) {
        source->is_incomplete |= s->count > 0 && b->end_ms > h->period.from_ms;
        promql_spans_end(&h->spans, s->stale_ms);
        return;
    }
    bool lacks_first = !is_sample(s->first) || s->first_ms > s->last_ms;
    if (lacks_first) {
        promql_spans_end(&h->spans, s->first_ms);
        estimate_first(p, b);
    }
    bool is_estimated = estimate_summary(h->summary, b);
    if (lacks_first) {
        p->before = *s;
        p->before_end_ms = b->end_ms;
    }
    /* A loaded bucket can have any times, but spans must ascend. */
    if (s->first_ms < b->start_ms || s->last_ms >= b->end_ms) {
        s->last_ms = b->end_ms - 1;
        s->first_ms = b->start_ms;
    }
    if (s->last_ms >= h->period.from_ms && s->first_ms <= h->period.to_ms) {
        *promql_spans_add(h->arena, &h->spans) = *s;
        source->is_used = true;
        source->is_estimated |= is_estimated;
    }
}

static struct promql_source *source_of(struct promql_history *h, const struct promql_view *view)
{
    for (uint32_t i = 0; i < h->sources.count; i++) {
        if (((struct promql_source *)h->sources.items[i])->view == view) {
            return h->sources.items[i];
        }
    }
    struct promql_source *s = sql_take(h->arena, sizeof *s);
    *s = (struct promql_source){view, .reader = promql_buckets_open(h->arena, view, h->summary)};
    sql_list_add(h->arena, &h->sources, s);
    return s;
}

/* Reads the buckets that start at 'from_ms' or later. */
static void read_view(struct pass *p, const struct promql_view *view, const struct series *series,
                      int64_t from_ms)
{
    struct promql_history *h = p->history;
    /* estimate_first() needs the bucket before the period. */
    struct promql_period starts = {h->period.from_ms - (2 * view->width_ms) + 1, h->period.to_ms};
    starts.from_ms = from_ms > starts.from_ms ? from_ms : starts.from_ms;
    starts.to_ms = view->until_ms <= starts.to_ms ? view->until_ms - 1 : starts.to_ms;
    struct promql_source *source = source_of(h, view);
    for (uint32_t i = 0; i < view->gaps.count; i++) {
        struct promql_gap *gap = view->gaps.items[i];
        if ((gap->series_hash == 0 || gap->series_hash == series->hash) &&
            (source->cause_bits & gap->cause_bit) == 0) {
            source->cause_bits |= gap->cause_bit;
            sql_list_add(h->arena, &source->gaps, gap);
        }
    }
    promql_buckets_begin(source->reader, series, starts);
    struct promql_frozen bucket;
    while (!(h->only_presence && h->spans.count > 0) &&
           promql_buckets_next(source->reader, p->scratch, &bucket)) {
        add_bucket(p, source, &bucket);
    }
}

/* Returns the first view that contains the series, or else the last view, or NULL. */
static const struct promql_view *view_for(struct promql_history *h, const struct promql_stored *s)
{
    struct sql_list views = h->views.chosen[s->table];
    for (uint32_t i = 0; i < views.count; i++) {
        if (i + 1 == views.count ||
            promql_buckets_cover(source_of(h, views.items[i])->reader, s->series)) {
            return views.items[i];
        }
    }
    return NULL;
}

void promql_history_add(struct promql_history *h, struct sql_arena *scratch,
                        const struct promql_stored *stored, struct promql_series *rows)
{
    struct pass p = {h, scratch, rows, .before_end_ms = PROMQL_NEVER};
    size_t middle = h->spans.count;
    int64_t from_ms = INT64_MIN;
    for (const struct promql_view *view = view_for(h, stored); view != NULL; view = view->finer) {
        read_view(&p, view, stored->series, from_ms);
        from_ms = view->until_ms > from_ms ? view->until_ms : from_ms;
    }
    keep_rows(&p, rows->count);
    rows->count = p.kept_count;
    promql_spans_merge(scratch, &h->spans, middle, h->summary);
}

void promql_history_finish(struct promql_history *h, struct sql_arena *scratch,
                           struct promql_series *rows)
{
    size_t middle = h->spans.count;
    size_t count = middle > 0 ? promql_skip_until(rows, 0, h->spans.items[middle - 1].last_ms) : 0;
    if (count == 0) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        *promql_spans_add(h->arena, &h->spans) =
            promql_span_of(rows->times[i], promql_at(rows, i), h->summary);
    }
    promql_spans_merge(scratch, &h->spans, middle, h->summary);
    *rows = promql_series_part(rows, count, rows->count - count);
}

void promql_history_release(struct promql_history *h)
{
    for (uint32_t i = 0; i < h->sources.count; i++) {
        promql_buckets_close(((struct promql_source *)h->sources.items[i])->reader);
    }
}
