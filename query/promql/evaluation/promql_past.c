/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the steps that reach into the history of a series.
 *
 * A span that lies within a range counts exactly as its samples would. Where an edge of the range
 * cuts a span, its samples are taken to be evenly spaced, and a counter to rise steadily. */
#include "promql/evaluation/promql_evaluation.h"

/* A range over the spans of a series and the rows after them. A row is a span of one sample. */
struct range {
    struct promql_window window;
    struct promql_spans spans;
    const struct promql_series *rows;
    enum promql_summary summary;
    bool has_histograms;
    size_t first; /* the spans in [first, end) overlap the window */
    size_t end;
};

static inline struct promql_span span_at(const struct range *r, size_t i)
{
    if (i < r->spans.count) {
        return r->spans.items[i];
    }
    i -= r->spans.count;
    return promql_span_of(r->rows->times[i], promql_at(r->rows, i), r->summary);
}

/* The times of a span that lie within the window. */
static inline struct promql_period clip(const struct range *r, const struct promql_span *s)
{
    const struct promql_window *w = &r->window;
    return (struct promql_period){s->first_ms > w->start_ms ? s->first_ms : w->start_ms,
                                  s->last_ms < w->end_ms ? s->last_ms : w->end_ms};
}

static inline double share_of(const struct range *r, const struct promql_span *s)
{
    struct promql_period p = clip(r, s);
    return p.from_ms == s->first_ms && p.to_ms == s->last_ms
               ? 1
               : (double)(p.to_ms - p.from_ms) / (double)(s->last_ms - s->first_ms);
}

/* --- sums, counts and extremes --- */

static double count_until(const struct promql_span *s, int64_t ms)
{
    if (ms < s->first_ms || ms >= s->last_ms) {
        return ms < s->first_ms ? 0 : s->count;
    }
    return 1 +
           floor((double)(ms - s->first_ms) * (s->count - 1) / (double)(s->last_ms - s->first_ms));
}

/* The sum of 'count' samples of a span, which follow 'skipped' others. */
static double sum_of(const struct promql_span *s, double skipped, double count)
{
    if (count == s->count || count == 0) {
        return count > 0 ? s->summary : 0;
    }
    bool has_first = skipped == 0;
    bool has_last = skipped + count == s->count;
    double inner_count = count - has_first - has_last;
    double inner = isfinite(s->summary) ? s->summary - s->first.value - s->last.value : s->summary;
    return (has_first ? s->first.value : 0) + (has_last ? s->last.value : 0) +
           (inner_count > 0 ? inner * (inner_count / (s->count - 2)) : 0);
}

static struct promql_sample total_over(const struct range *r, enum promql_statistic statistic)
{
    double count = 0;
    double sum = 0;
    for (size_t i = r->first; i < r->end; i++) {
        const struct promql_span s = span_at(r, i);
        double skipped = count_until(&s, r->window.start_ms);
        double taken = count_until(&s, r->window.end_ms) - skipped;
        count += taken;
        sum += sum_of(&s, skipped, taken);
    }
    if (count == 0) {
        return PROMQL_NONE;
    }
    if (statistic == PROMQL_SUM || statistic == PROMQL_AVG) {
        return promql_float(statistic == PROMQL_SUM ? sum : sum / count);
    }
    return promql_float(statistic == PROMQL_COUNT ? count : 1);
}

static struct promql_sample extreme_over(const struct range *r)
{
    double extreme = NAN;
    for (size_t i = r->first; i < r->end; i++) {
        const struct promql_span s = span_at(r, i);
        bool only_first = s.first_ms == r->window.end_ms && s.first_ms < s.last_ms;
        extreme = promql_summary_add(r->summary, extreme, only_first ? s.first.value : s.summary);
    }
    return promql_float(extreme);
}

/* --- changes --- */

static inline double level_of(struct promql_sample s)
{
    return s.histogram != NULL ? s.histogram->count : s.value;
}

static inline double gain_of(const struct range *r, const struct promql_span *s)
{
    return level_of(s->last) - level_of(s->first) + (r->summary == PROMQL_DROPS ? s->summary : 0);
}

static double change_of_floats(const struct range *r)
{
    double change = 0;
    double before = span_at(r, r->first).first.value;
    for (size_t i = r->first; i < r->end; i++) {
        const struct promql_span s = span_at(r, i);
        double share = share_of(r, &s);
        change +=
            s.first.value - (r->summary == PROMQL_DROPS && s.first.value < before ? 0 : before);
        change += share > 0 ? gain_of(r, &s) * share : 0;
        before = s.last.value;
    }
    return change;
}

/* Adds up the changes over runs of consecutive histograms. */
struct histogram_sum {
    struct promql_window run;
    const struct metric_histogram *total;
    bool has_failed;
};

static void add_scaled(struct histogram_sum *s, const struct metric_histogram *h, double factor)
{
    struct sql_arena *a = s->run.task->scratch;
    struct metric_histogram *part = promql_histogram_scale(a, h, promql_multiply, factor);
    part->reset_hint = METRIC_RESET_GAUGE;
    s->total = s->total != NULL ? promql_histogram_combine(a, s->total, part, promql_add) : part;
    if (s->total == NULL) {
        s->has_failed = true;
        promql_note_metric(s->run.task, PROMQL_WARNING, s->run.node, PROMQL_MIXED_SCHEMAS,
                           s->run.samples.labels);
    }
}

static void extend_run(struct histogram_sum *s, struct promql_sample sample)
{
    s->run.samples.histograms[s->run.samples.count++] = sample.histogram;
}

static void end_run(struct histogram_sum *s, double share)
{
    if (s->run.samples.count > 1) {
        const struct metric_histogram *change = promql_change_of_histograms(&s->run);
        s->has_failed |= change == NULL;
        if (change != NULL) {
            add_scaled(s, change, share);
        }
    }
    s->run.samples.count = 0;
}

static void add_span(struct histogram_sum *sum, const struct range *r, const struct promql_span *s)
{
    double share = share_of(r, s);
    extend_run(sum, s->first);
    if (r->summary == PROMQL_DROPS && s->summary > 0) {
        /* The observations before a reset are lost, but their number is known. */
        const struct metric_histogram *shape =
            level_of(s->last) > 0 ? s->last.histogram : s->first.histogram;
        end_run(sum, 1);
        add_scaled(sum, shape, shape->count > 0 ? share * gain_of(r, s) / shape->count : 0);
    } else if (share < 1) {
        end_run(sum, 1);
        extend_run(sum, s->first);
        extend_run(sum, s->last);
        end_run(sum, share);
    }
    if (s->first_ms < s->last_ms || sum->run.samples.count == 0) {
        extend_run(sum, s->last);
    }
}

static struct promql_sample change_over(const struct range *r)
{
    const struct promql_window *w = &r->window;
    size_t count = 0;
    for (size_t i = r->first; r->has_histograms && i < r->end; i++) {
        const struct promql_span s = span_at(r, i);
        count += (size_t)(s.first.histogram != NULL) + (s.last.histogram != NULL);
    }
    if (count == 0) {
        return promql_float(change_of_floats(r));
    }
    if (count < 2 * (r->end - r->first)) {
        promql_note_metric(w->task, PROMQL_WARNING, w->node, PROMQL_MIXED_TYPES, r->rows->labels);
        return PROMQL_NONE;
    }
    struct histogram_sum sum = {.run = *w};
    sum.run.samples = (struct promql_series){
        r->rows->labels, .histograms = sql_take(w->task->scratch, count * sizeof(void *))};
    for (size_t i = r->first; i < r->end; i++) {
        const struct promql_span s = span_at(r, i);
        add_span(&sum, r, &s);
    }
    end_run(&sum, 1);
    return promql_histogram(sum.has_failed ? NULL : sum.total);
}

static struct promql_sample scale(const struct range *r, struct promql_sample s, double factor)
{
    if (s.histogram != NULL) {
        return promql_histogram(
            promql_histogram_scale(r->window.task->scratch, s.histogram, promql_multiply, factor));
    }
    return metric_value_is_stale(s.value) ? s : promql_float(s.value * factor);
}

/* rate(), increase() and delta(). */
static struct promql_sample rate_over(struct range r)
{
    const struct promql_window *w = &r.window;
    int64_t lookback_ms = w->task->evaluator->request->lookback_ms;
    bool is_anchored = w->node->edges == PROMQL_ANCHORED;
    if (is_anchored && r.first > 0 && span_at(&r, r.first).first_ms > w->start_ms &&
        span_at(&r, r.first - 1).last_ms > w->start_ms - lookback_ms) {
        r.window.start_ms = span_at(&r, --r.first).last_ms;
    }
    const struct promql_span first = span_at(&r, r.first);
    const struct promql_span last = span_at(&r, r.end - 1);
    struct promql_coverage c = {{clip(&r, &first).from_ms, clip(&r, &last).to_ms},
                                .interval_count = -1,
                                .first = level_of(first.first)};
    if (c.period.from_ms == c.period.to_ms && !is_anchored) {
        return PROMQL_NONE;
    }
    for (size_t i = r.first; i < r.end; i++) {
        const struct promql_span s = span_at(&r, i);
        c.interval_count += 1 + (s.first_ms < s.last_ms ? (s.count - 1) * share_of(&r, &s) : 0);
    }
    struct promql_sample change = change_over(&r);
    c.change = level_of(change);
    return scale(&r, change, (is_anchored ? 1 : promql_extension_of(w, &c)) / promql_divisor_of(w));
}

/* irate(): the rate of the last span, or from the sample before it if only one sample counts. */
static struct promql_sample last_rate_over(struct range r)
{
    const struct promql_span last = span_at(&r, r.end - 1);
    struct promql_period p = clip(&r, &last);
    if (p.from_ms < p.to_ms) {
        r.first = r.end - 1;
    } else if (r.end - r.first > 1) {
        r.first = r.end - 2;
        p.from_ms = span_at(&r, r.first).last_ms;
    } else {
        return PROMQL_NONE;
    }
    r.window.start_ms = p.from_ms;
    return scale(&r, change_over(&r), 1000 / (double)(p.to_ms - p.from_ms));
}

/* --- steps --- */

static struct promql_sample evaluate(const struct range *r)
{
    const struct promql_function *f = r->window.task->node->function;
    if (f->over == promql_over_change) {
        return rate_over(*r);
    }
    if (f->over == promql_over_last_change) {
        return last_rate_over(*r);
    }
    if (f->over == promql_over_first) {
        return span_at(r, r->first).first;
    }
    return r->summary == PROMQL_LEAST || r->summary == PROMQL_GREATEST
               ? extreme_over(r)
               : total_over(r, (enum promql_statistic)f->variant);
}

/* Whether evaluate() needs more of a span than its ends and its summary. */
static bool cuts_span(const struct range *r)
{
    const struct promql_window *w = &r->window;
    const struct promql_function *f = w->task->node->function;
    const struct promql_span first = span_at(r, r->first);
    const struct promql_span last = span_at(r, r->end - 1);
    if (f->over == promql_over_last_change) {
        return last.first_ms < last.last_ms && last.first_ms < w->end_ms;
    }
    /* A sum and a count can do without the first sample of a span. */
    bool subtracts = r->summary == PROMQL_TOTAL || r->summary == PROMQL_NUMBER_OF;
    bool cuts_start = first.first_ms < w->start_ms || (first.first_ms == w->start_ms && !subtracts);
    bool cuts_end = last.first_ms < w->end_ms && w->end_ms < last.last_ms;
    return cuts_start || (cuts_end && f->over != promql_over_first);
}

enum promql_summary promql_summary_for(const struct promql_function *f)
{
    static const enum promql_summary summaries[PROMQL_STDVAR + 1] = {
        [PROMQL_SUM] = PROMQL_TOTAL,       [PROMQL_AVG] = PROMQL_TOTAL,
        [PROMQL_COUNT] = PROMQL_NUMBER_OF, [PROMQL_GROUP] = PROMQL_NUMBER_OF,
        [PROMQL_MIN] = PROMQL_LEAST,       [PROMQL_MAX] = PROMQL_GREATEST,
    };
    if ((f->flags & PROMQL_COUNTER) != 0 || f->over == promql_over_resets) {
        return PROMQL_DROPS;
    }
    return f->over == promql_over_statistic ? summaries[f->variant] : PROMQL_ENDS;
}

bool promql_takes_spans(const struct promql_function *f, bool has_histograms)
{
    if (f->over == promql_over_statistic) {
        enum promql_summary summary = promql_summary_for(f);
        return summary == PROMQL_NUMBER_OF || (summary != PROMQL_ENDS && !has_histograms);
    }
    return f->over == promql_over_change || f->over == promql_over_first ||
           f->over == promql_over_last || (f->flags & PROMQL_COUNTER) != 0;
}

bool promql_slide_spans(const struct promql_window *all, const struct promql_history *h,
                        struct promql_series *out)
{
    struct promql_task *t = all->task;
    struct sql_arena scratch = {.context = t->arena->context};
    struct promql_task one = *t;
    one.scratch = &scratch;
    struct range r = {*all, h->spans, &all->samples, h->summary,
                      .has_histograms = h->has_histograms};
    struct promql_window *w = &r.window;
    w->task = &one;
    bool cuts = false;
    size_t count = h->spans.count + all->samples.count;
    int64_t until_ms =
        h->spans.items[h->spans.count - 1].last_ms +
        (w->node->edges != PROMQL_EDGES_PLAIN ? t->evaluator->request->lookback_ms : 0);
    for (size_t step = 0; step < out->count; step++) {
        w->end_ms = promql_end_at(t, w->node, step);
        w->start_ms = w->end_ms - w->node->range_ms;
        if (w->start_ms >= until_ms) {
            break;
        }
        while (r.first < count && span_at(&r, r.first).last_ms <= w->start_ms) {
            r.first++;
        }
        while (r.end < count && span_at(&r, r.end).first_ms <= w->end_ms) {
            r.end++;
        }
        if (r.first >= r.end) {
            continue;
        }
        sql_charge((r.end - r.first) * SQL_WORK_STEP);
        cuts = cuts || cuts_span(&r);
        struct promql_sample sample = evaluate(&r);
        if (sample.histogram != NULL) {
            sample.histogram = promql_histogram_copy(t->scratch, sample.histogram);
        }
        promql_set(t->scratch, out, step, sample);
        if (scratch.size > 0) {
            sql_arena_reset(&scratch);
        }
    }
    sql_arena_deinit(&scratch);
    return cuts;
}

bool promql_slide_latest(const struct promql_window *all, const struct promql_history *h,
                         struct promql_latest rule, struct promql_series *out)
{
    int64_t rows_from_ms = all->samples.count > 0 ? all->samples.times[0] : PROMQL_NEVER;
    const struct promql_span *s = h->spans.items;
    const struct promql_span *last = s + h->spans.count - 1;
    bool cuts = false;
    for (size_t step = 0; step < out->count; step++) {
        int64_t time_ms = promql_end_at(all->task, all->node, step);
        if (time_ms >= rows_from_ms || time_ms - rule.age_max_ms >= last->last_ms) {
            break;
        }
        while (s < last && s[1].first_ms <= time_ms) {
            s++;
        }
        if (time_ms < s->first_ms || time_ms - rule.age_max_ms >= s->last_ms ||
            (rule.sees_stale && time_ms >= s->stale_ms)) {
            continue;
        }
        bool is_within = time_ms < s->last_ms;
        cuts |= is_within && time_ms > s->first_ms;
        struct promql_sample sample = is_within ? s->first : s->last;
        if (rule.gives_times) {
            sample = promql_float((double)(is_within ? s->first_ms : s->last_ms) / 1000);
        }
        promql_set(all->task->scratch, out, step, sample);
    }
    return cuts;
}
