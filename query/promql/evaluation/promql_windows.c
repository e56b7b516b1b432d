/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the samples of selectors and subqueries, and slides a window over each series. */
#include "base/text/calendar.h"
#include "promql/evaluation/promql_evaluation.h"
#include "sql/core/sql_strings.h"

struct slider {
    struct promql_task *task;
    const struct promql_node *node; /* the selector or subquery */
    struct promql_sink output;
    void (*slide)(struct slider *s, const struct promql_series *samples);
    struct promql_task near;  /* the task, with only the steps that can see the current series */
    const double *parameters; /* the function's scalar argument at each step; may be NULL */
    bool gives_times;
    struct promql_history history;
    bool has_seen_histograms;
    bool has_seen_only_ends; /* the function has got the ends of spans for their samples */
    bool has_cut_span;
};

static int64_t lookback_of(const struct slider *s)
{
    return s->task->evaluator->request->lookback_ms;
}

/* --- the samples --- */

/* Finds the resets of counter histograms once, so that each window need not. */
static void mark_resets(const struct slider *s, struct promql_series *samples)
{
    struct sql_arena *a = s->task->scratch;
    const struct metric_histogram **marked = sql_new(a, samples->count, sizeof(void *));
    const struct metric_histogram *before = NULL;
    for (size_t i = 0; i < samples->count; i++) {
        const struct metric_histogram *h = samples->histograms[i];
        marked[i] = h;
        if (h != NULL && h->reset_hint != METRIC_RESET_GAUGE) {
            struct metric_histogram *copy = sql_take(a, sizeof *copy);
            *copy = *h;
            copy->reset_hint = METRIC_RESET_UNKNOWN;
            if (before != NULL && !promql_histogram_is_reset(a, before, h)) {
                copy->reset_hint = METRIC_RESET_NO;
            } else if (before != NULL && s->node->marks_resets &&
                       s->node->kind == PROMQL_SELECTOR) {
                copy->reset_hint = METRIC_RESET_YES;
            }
            marked[i] = copy;
        }
        before = promql_has(samples, i) ? h : before;
    }
    samples->histograms = marked;
}

static bool takes_spans(const struct slider *s, bool has_histograms)
{
    const struct promql_function *f = s->task->node->function;
    return s->node->type == PROMQL_VECTOR || (f != NULL && promql_takes_spans(f, has_histograms));
}

static void warn_of_omission(const struct slider *s, const char *text)
{
    promql_note(s->task, PROMQL_WARNING, s->node, "%s", text);
    promql_keep_first(s->task, &s->task->evaluator->omission, text);
}

static void warn_of_gap(const struct slider *s, const struct promql_gap *gap)
{
    if (gap->is_loss) {
        warn_of_omission(s, gap->warning);
        return;
    }
    promql_note(s->task, PROMQL_WARNING, s->node, "%s", gap->warning);
    promql_keep_first(s->task, &s->task->evaluator->inexactness, gap->warning);
}

static void warn_of_cut(const struct slider *s)
{
    static const char text[] =
        "the result may be inexact, because a step or a range needs a part of a bucket of expired "
        "samples; align steps and ranges with the buckets, also in subqueries";
    promql_note(s->task, PROMQL_WARNING, s->node, "%s", text);
    promql_keep_first(s->task, &s->task->evaluator->inexactness, text);
}

static void warn_of_resolution(const struct slider *s, const char *name)
{
    struct sql_arena *a = s->task->arena;
    const char *text = NULL;
    bool is_estimated = false;
    for (uint32_t i = 0; i < s->history.sources.count; i++) {
        const struct promql_source *source = s->history.sources.items[i];
        if (promql_buckets_have_doubts(source->reader)) {
            warn_of_omission(s, "the result may be incomplete, because the history cannot tell "
                                "whether late samples repeat samples that it counts already");
        }
        if (source->is_used) {
            const char *own = promql_describe_view(a, source->view);
            text = text != NULL ? sql_printf(a, "%s; later %s", text, own) : own;
            is_estimated |= source->is_estimated && !s->has_seen_only_ends;
        }
        for (uint32_t k = 0; k < source->gaps.count; k++) {
            warn_of_gap(s, source->gaps.items[k]);
        }
        if (source->is_incomplete) {
            warn_of_omission(s, PROMQL_LACKS_LAST);
        }
    }
    if (is_estimated) {
        text = sql_printf(a, "%s; %s is an estimate, because %s", text, name,
                          s->history.summary == PROMQL_DROPS
                              ? "a bucket shows at most one reset unless KEEP has computed it"
                              : "some buckets lack its aggregate or had a NaN");
    }
    if (text != NULL) {
        promql_note(s->task, PROMQL_WARNING, s->node, "%s", text);
    }
}

static void warn_of_history(const struct slider *s)
{
    struct promql_task *t = s->task;
    const char *name = t->node->function != NULL ? t->node->function->name : "a range selector";
    warn_of_resolution(s, name);
    if (s->has_cut_span) {
        warn_of_cut(s);
    }
    if (s->has_seen_histograms && s->history.views.lacks_histograms) {
        warn_of_omission(s, PROMQL_LACKS_HISTOGRAMS);
    }
    if (s->has_seen_only_ends) {
        warn_of_omission(
            s, sql_printf(
                   t->arena,
                   "%s sees only the first and last sample of each bucket for expired times, so "
                   "its result may be wrong or missing",
                   name));
    }
}

static bool drops_stale_markers(const struct slider *s)
{
    const struct promql_function *f = s->task->node->function;
    if (f != NULL && (f->flags & PROMQL_SEES_STALE) != 0 && s->node->kind == PROMQL_SELECTOR) {
        return false;
    }
    return s->node->type == PROMQL_MATRIX || s->node->edges == PROMQL_SMOOTHED;
}

/* Returns the number of steps whose window ends before 'time_ms'. */
static size_t count_steps_before(const struct slider *s, int64_t time_ms)
{
    size_t low = 0;
    size_t high = s->task->grid.count;
    /* Most series live through all steps. */
    if (promql_end_at(s->task, s->node, 0) >= time_ms) {
        return 0;
    }
    if (promql_end_at(s->task, s->node, high - 1) < time_ms) {
        return high;
    }
    while (low < high) {
        size_t middle = low + ((high - low) / 2);
        if (promql_end_at(s->task, s->node, middle) < time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Returns the steps that can see a sample or span of the current series, which is not empty. */
static struct promql_steps find_steps(const struct slider *s, const struct promql_series *samples)
{
    struct promql_period life = {INT64_MAX, INT64_MIN};
    if (samples->count > 0) {
        life = (struct promql_period){samples->times[0], samples->times[samples->count - 1]};
    }
    for (size_t i = 0; i < s->history.spans.count; i++) {
        const struct promql_span *span = &s->history.spans.items[i];
        life.from_ms = span->first_ms < life.from_ms ? span->first_ms : life.from_ms;
        life.to_ms = span->last_ms > life.to_ms ? span->last_ms : life.to_ms;
    }
    int64_t reach_ms = s->node->type == PROMQL_VECTOR ? lookback_of(s) : s->node->range_ms;
    size_t first = count_steps_before(s, life.from_ms);
    return (struct promql_steps){first, count_steps_before(s, life.to_ms + reach_ms) - first};
}

static void take_samples(void *slider, const struct promql_series *given)
{
    struct slider *s = slider;
    struct promql_series samples = *given;
    sql_charge(samples.count * SQL_WORK_STEP);
    struct promql_history *h = &s->history;
    s->has_seen_histograms |= h->has_histograms;
    if (h->spans.count > 0 && !takes_spans(s, h->has_histograms)) {
        samples =
            promql_spans_expand(s->task->scratch, &h->spans, given, h->summary == PROMQL_DROPS);
        h->spans.count = 0;
        s->has_seen_only_ends = true;
    }
    if (samples.histograms != NULL) {
        mark_resets(s, &samples);
    }
    if (drops_stale_markers(s)) {
        samples = promql_series_compact(s->task->scratch, &samples);
    }
    struct promql_steps steps =
        samples.count + h->spans.count > 0 ? find_steps(s, &samples) : (struct promql_steps){0};
    if (steps.count > 0) {
        s->near.grid = promql_grid_part(s->task->grid, steps);
        s->slide(s, &samples);
    }
    sql_arena_reset(s->task->scratch);
}

static void read_subquery(struct slider *s, struct promql_period period)
{
    const struct promql_node *n = s->node;
    int64_t first_ms = (calendar_floor_div(period.from_ms - 1, n->step_ms) + 1) * n->step_ms;
    if ((period.to_ms - first_ms) / n->step_ms >= PROMQL_LIMIT_SUBQUERY_STEPS) {
        promql_fail(s->task->arena->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "a subquery has more than %d steps; give it a longer step or a shorter range",
                    PROMQL_LIMIT_SUBQUERY_STEPS);
    }
    struct promql_task inner = *s->task;
    inner.grid = promql_grid_make(inner.arena, first_ms, period.to_ms, n->step_ms);
    if (inner.grid.count > 0) {
        promql_each(&inner, promql_arg(n, 0), (struct promql_sink){take_samples, s});
    }
}

static bool is_plain(const struct promql_node *n)
{
    return n->edges == PROMQL_EDGES_PLAIN && !n->marks_resets;
}

struct promql_period promql_period_of(const struct promql_task *t, const struct promql_node *n)
{
    struct promql_period period = {promql_end_at(t, n, 0) - n->range_ms + 1,
                                   promql_end_at(t, n, t->grid.count - 1)};
    int64_t lookback_ms = n->kind == PROMQL_SELECTOR ? t->evaluator->request->lookback_ms : 0;
    period.from_ms -= n->type == PROMQL_VECTOR || !is_plain(n) ? lookback_ms : 0;
    period.to_ms += n->edges == PROMQL_SMOOTHED ? lookback_ms : 0;
    return period;
}

/* Chooses the views for expired samples, and returns the period of the rows to read. */
static struct promql_period begin_history(struct slider *s, struct promql_period period)
{
    struct promql_task *t = s->task;
    const struct promql_views views = t->evaluator->selected == s->node
                                          ? t->evaluator->views
                                          : promql_find_views(t->arena, period);
    s->history =
        (struct promql_history){t->arena, views, period, .only_stored = !takes_spans(s, false)};
    if (s->node->type == PROMQL_MATRIX && t->node->function != NULL) {
        s->history.summary = promql_summary_for(t->node->function);
        s->history.interpolates = t->node->function->over == promql_over_change;
    }
    for (uint32_t i = 0; i < views.warnings.count; i++) {
        warn_of_omission(s, views.warnings.items[i]);
    }
    return promql_widen(period, &views);
}

static void read_samples(struct slider *s)
{
    const struct promql_node *n = s->node;
    struct promql_task *t = s->task;
    struct promql_period period = promql_period_of(t, n);
    s->near = *t;
    s->near.sink = s->output;
    if (n->kind == PROMQL_SUBQUERY) {
        read_subquery(s, period);
        return;
    }
    period = begin_history(s, period);
    promql_read(&(struct promql_reading){
        .context = t->arena->context,
        .stored = t->evaluator->selected == n
                      ? t->evaluator->stored
                      : promql_select_with(t->arena, n->matchers, period,
                                           t->evaluator->request->external_labels),
        .period = period,
        .only_newest = n->type == PROMQL_VECTOR && is_plain(n) &&
                       (t->grid.count == 1 || n->has_at) && s->history.views.width_ms == 0,
        .take = take_samples,
        .self = s,
        .history = &s->history,
    });
    warn_of_history(s);
}

/* --- instant selectors --- */

static void slide_instants(struct slider *s, const struct promql_series *samples)
{
    struct promql_task *t = &s->near;
    struct promql_series *out = promql_series_new(t->scratch, samples->labels, t->grid);
    int64_t lookback_ms = lookback_of(s);
    size_t end = 0;
    for (size_t step = 0; step < out->count; step++) {
        int64_t time_ms = promql_end_at(t, s->node, step);
        end = promql_skip_until(samples, end, time_ms);
        if (end == 0 || samples->times[end - 1] <= time_ms - lookback_ms ||
            !promql_has(samples, end - 1)) {
            continue;
        }
        struct promql_sample sample = promql_at(samples, end - 1);
        if (s->gives_times) {
            sample = promql_float((double)samples->times[end - 1] / 1000);
        } else if (s->node->edges == PROMQL_SMOOTHED && samples->times[end - 1] < time_ms &&
                   end < samples->count && samples->times[end] <= time_ms + lookback_ms) {
            const struct promql_window w = {.task = t, .node = s->node, .samples = *samples};
            bool is_counter =
                sample.histogram != NULL && sample.histogram->reset_hint != METRIC_RESET_GAUGE;
            sample = promql_interpolate(&w, end - 1, time_ms, is_counter);
        }
        promql_set(t->scratch, out, step, sample);
    }
    if (s->history.spans.count > 0) {
        s->has_cut_span |= promql_slide_latest(
            &(struct promql_window){.task = t, .node = s->node, .samples = *samples}, &s->history,
            (struct promql_latest){lookback_ms, true, s->gives_times}, out);
    }
    promql_emit(t, out);
}

void promql_run_selector(struct promql_task *t)
{
    read_samples(&(struct slider){t, t->node, t->sink, .slide = slide_instants});
}

void promql_each_time(struct promql_task *t, const struct promql_node *selector,
                      struct promql_sink sink)
{
    read_samples(&(struct slider){t, selector, sink, slide_instants, .gives_times = true});
}

/* --- ranges --- */

static void set_samples(struct promql_window *w, const struct promql_series *all, size_t first,
                        size_t end)
{
    w->samples = (struct promql_series){all->labels, end - first, all->times + first,
                                        all->values + first, NULL};
    w->histogram_count = 0;
    for (size_t i = first; all->histograms != NULL && i < end; i++) {
        w->histogram_count += all->histograms[i] != NULL;
    }
    if (w->histogram_count > 0) {
        w->samples.histograms = all->histograms + first;
    }
}

/* Implements the anchored and smoothed modifiers by adding a sample at each edge of the window.
 * 'first' and 'end' delimit the samples inside the range. Returns false if the window is empty. */
static bool frame(const struct slider *s, struct promql_window *w, const struct promql_series *all,
                  size_t first, size_t end)
{
    struct sql_arena *a = w->task->scratch;
    const struct promql_function *f = w->task->node->function;
    bool is_counter = f != NULL && (f->flags & PROMQL_COUNTER) != 0;
    bool is_smoothed = w->node->edges == PROMQL_SMOOTHED;
    bool has_before = first > 0 && all->times[first - 1] > w->start_ms - lookback_of(s);
    bool has_after = is_smoothed && end > 0 && end < all->count &&
                     all->times[end - 1] < w->end_ms &&
                     all->times[end] <= w->end_ms + lookback_of(s);
    if (first == end && !(has_before && has_after)) {
        return false;
    }
    w->samples = *all;
    struct promql_sample left = promql_at(all, first - has_before);
    if (is_smoothed && has_before && all->times[first - 1] < w->start_ms) {
        left = promql_interpolate(w, first - 1, w->start_ms, is_counter);
    }
    struct promql_sample right =
        has_after ? promql_interpolate(w, end - 1, w->end_ms, is_counter) : promql_at(all, end - 1);
    size_t count = end - first + 2 - (all->times[end - 1] == w->end_ms);
    int64_t *times = sql_take(a, count * sizeof *times);
    struct promql_series *out =
        promql_series_new(a, all->labels, (struct promql_grid){times, count});
    for (size_t i = 1; i + 1 < count; i++) {
        times[i] = all->times[first + i - 1];
        promql_set(a, out, i, promql_at(all, first + i - 1));
    }
    times[0] = w->start_ms;
    times[count - 1] = w->end_ms;
    promql_set(a, out, 0, left);
    promql_set(a, out, count - 1, right);
    set_samples(w, out, 0, count);
    return promql_has(out, 0) && promql_has(out, count - 1);
}

/* Moves the window to 'step'. Returns false if it is empty. */
static bool move_window(const struct slider *s, struct promql_window *w, struct promql_bounds *p,
                        const struct promql_series *all, size_t step)
{
    w->time_ms = w->task->grid.times[step];
    w->end_ms = promql_end_at(w->task, s->node, step);
    w->start_ms = w->end_ms - s->node->range_ms;
    p->first = promql_skip_until(all, p->first, w->start_ms);
    p->end = promql_skip_until(all, p->end > p->first ? p->end : p->first, w->end_ms);
    if (s->node->edges != PROMQL_EDGES_PLAIN) {
        return frame(s, w, all, p->first, p->end);
    }
    set_samples(w, all, p->first, p->end);
    return p->end > p->first;
}

static void emit_range(struct slider *s, const struct promql_series *samples)
{
    struct promql_window w = {.task = s->task, .node = s->node};
    if (move_window(s, &w, &(struct promql_bounds){0}, samples, 0)) {
        VERIFY(promql_series_times_rise(&w.samples));
        s->output.take(s->output.self, &w.samples);
    }
}

void promql_run_range(struct promql_task *t)
{
    read_samples(&(struct slider){t, t->node, t->sink, .slide = emit_range});
}

/* Removes the histograms from a window. Returns false if it has no float samples. */
static bool drop_histograms(struct promql_window *w)
{
    struct promql_task *t = w->task;
    const struct promql_series *s = &w->samples;
    if (w->histogram_count == s->count) {
        return false;
    }
    promql_note_metric(t, PROMQL_INFO, w->node,
                       "ignored histograms in a range containing both floats and histograms",
                       s->labels);
    struct promql_series *floats =
        promql_series_new(t->scratch, s->labels, (struct promql_grid){s->times, s->count});
    for (size_t i = 0; i < s->count; i++) {
        floats->values[i] = s->histograms[i] == NULL ? s->values[i] : floats->values[i];
    }
    w->samples = promql_series_compact(t->scratch, floats);
    w->histogram_count = 0;
    return true;
}

static void check_counter_name(const struct slider *s, struct bytes labels)
{
    static const char *const suffixes[] = {"_total", "_sum", "_count", "_bucket"};
    struct bytes name = promql_labels_get(labels, PROMQL_NAME);
    bool fits = name.size == 0;
    for (size_t i = 0; i < SQL_COUNT(suffixes); i++) {
        size_t size = strlen(suffixes[i]);
        fits |= name.size >= size && memcmp(name.data + name.size - size, suffixes[i], size) == 0;
    }
    if (!fits) {
        promql_note(s->task, PROMQL_INFO, s->node,
                    "metric might not be a counter, name does not end in "
                    "_total/_sum/_count/_bucket: %s",
                    promql_quote(s->task->scratch, name));
    }
}

static void slide_windows(struct slider *s, const struct promql_series *samples,
                          const double *parameters, struct promql_series *out)
{
    struct promql_task *t = &s->near;
    const struct promql_function *f = t->node->function;
    /* Use a separate arena, so that each window's memory is freed before the next window. */
    struct sql_arena scratch = {.context = t->arena->context};
    struct promql_task one = *t;
    one.scratch = &scratch;
    struct promql_window w = {.task = &one, .node = s->node};
    struct promql_bounds place = {0};
    for (size_t step = 0; step < out->count; step++) {
        if (scratch.size > 0) {
            sql_arena_reset(&scratch);
        }
        if (!move_window(s, &w, &place, samples, step) ||
            (w.histogram_count > 0 && (f->flags & PROMQL_FLOATS_ONLY) != 0 &&
             !drop_histograms(&w))) {
            continue;
        }
        /* A function without 'slide' reads only a few floats of a window. */
        sql_charge(f->slide != NULL || samples->histograms != NULL ? w.samples.count * 4
                                                                   : SQL_WORK_STEP);
        w.parameter = parameters != NULL ? parameters[step] : 0;
        struct promql_sample sample = f->over(&w);
        if (sample.histogram != NULL) {
            sample.histogram = promql_histogram_copy(t->scratch, sample.histogram);
        }
        promql_set(t->scratch, out, step, sample);
    }
    sql_arena_deinit(&scratch);
}

static void slide_function(struct slider *s, const struct promql_series *samples)
{
    struct promql_task *t = &s->near;
    const struct promql_function *f = t->node->function;
    struct promql_series *out = promql_series_new(t->scratch, samples->labels, t->grid);
    if ((f->flags & PROMQL_KEEPS_NAME) == 0) {
        out->labels = promql_labels_drop_name(t->scratch, out->labels);
    }
    const struct promql_window all = {.task = t, .node = s->node, .samples = *samples};
    const double *parameters =
        s->parameters != NULL ? s->parameters + promql_steps_of(out, s->task->grid).first : NULL;
    if (f->slide != NULL && samples->histograms == NULL && s->node->edges == PROMQL_EDGES_PLAIN) {
        f->slide(&(struct promql_sliding){all, promql_find_bounds(&all), parameters, out->values,
                                          out->count});
    } else if (samples->count > 0) {
        slide_windows(s, samples, parameters, out);
    }
    if (s->history.spans.count > 0 && f->over == promql_over_last) {
        s->has_cut_span |= promql_slide_latest(
            &all, &s->history,
            (struct promql_latest){s->node->range_ms, !drops_stale_markers(s), false}, out);
    } else if (s->history.spans.count > 0) {
        s->has_cut_span |= promql_slide_spans(&all, &s->history, out);
    }
    bool has_floats = false;
    for (size_t step = 0; step < out->count && !has_floats; step++) {
        has_floats = promql_has_float(out, step);
    }
    if (has_floats && f->over == promql_over_change && (f->flags & PROMQL_COUNTER) != 0) {
        check_counter_name(s, samples->labels);
    }
    promql_emit(t, out);
}

void promql_run_over_time(struct promql_task *t)
{
    const struct promql_function *f = t->node->function;
    size_t range = f->signature[1] == PROMQL_MATRIX ? 0 : 1;
    struct slider s = {t, promql_arg(t->node, range), t->sink, .slide = slide_function};
    bool is_anchored = s.node->edges == PROMQL_ANCHORED;
    if (s.node->edges != PROMQL_EDGES_PLAIN &&
        (f->flags & (is_anchored ? PROMQL_TAKES_ANCHORED : PROMQL_TAKES_SMOOTHED)) == 0) {
        promql_fail(t->arena->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "%s modifier can only be used with: %s - not with %s",
                    is_anchored ? "anchored" : "smoothed",
                    is_anchored ? "changes, delta, increase, rate, resets"
                                : "delta, increase, rate",
                    f->name);
    }
    if (t->node->args.count > 1) {
        s.parameters = f->slide == promql_slide_quantile
                           ? promql_quantiles(t, promql_arg(t->node, 0))
                           : promql_scalar(t, promql_arg(t->node, 1));
    }
    read_samples(&s);
}
