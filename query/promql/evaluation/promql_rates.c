/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that compare the samples of a window: rate(), increase(), delta(), irate(),
 * idelta(), resets() and changes(). */
#include "promql/evaluation/promql_evaluation.h"

static bool is_for_counters(const struct promql_window *w)
{
    return (w->task->node->function->flags & PROMQL_COUNTER) != 0;
}

static struct promql_sample give_up(const struct promql_window *w, const char *reason)
{
    promql_note_metric(w->task, PROMQL_WARNING, w->node, reason, w->samples.labels);
    return PROMQL_NONE;
}

static bool is_reset(const struct promql_window *w, const struct metric_histogram *before,
                     const struct metric_histogram *after)
{
    return after->reset_hint != METRIC_RESET_NO &&
           promql_histogram_is_reset(w->task->scratch, before, after);
}

static void check_flavor(const struct promql_window *w, const struct metric_histogram *h)
{
    if (is_for_counters(w) == (h->reset_hint == METRIC_RESET_GAUGE)) {
        struct bytes name = promql_labels_get(w->samples.labels, PROMQL_NAME);
        promql_note(w->task, PROMQL_WARNING, w->node,
                    "this native histogram metric is not a %s: %s",
                    is_for_counters(w) ? "counter" : "gauge", promql_quote(w->task->scratch, name));
    }
}

/* Adds or subtracts two histograms. Warns and returns NULL if their bucket layouts are
 * incompatible. */
static struct metric_histogram *combine(const struct promql_window *w,
                                        const struct metric_histogram *x,
                                        const struct metric_histogram *y,
                                        double (*apply)(double x, double y))
{
    struct metric_histogram *h = promql_histogram_combine(w->task->scratch, x, y, apply);
    if (h == NULL) {
        give_up(w, PROMQL_MIXED_SCHEMAS);
    } else if (!promql_histogram_same_bounds(x, y)) {
        promql_note(w->task, PROMQL_INFO, w->node,
                    "mismatched custom buckets were reconciled during %s",
                    apply == promql_add ? "addition" : "subtraction");
    }
    return h;
}

struct promql_sample promql_interpolate(const struct promql_window *w, size_t i, int64_t time_ms,
                                        bool is_counter)
{
    struct sql_arena *a = w->task->scratch;
    const int64_t *times = w->samples.times;
    double share = (double)(time_ms - times[i]) / (double)(times[i + 1] - times[i]);
    struct promql_sample x = promql_at(&w->samples, i);
    struct promql_sample y = promql_at(&w->samples, i + 1);
    if ((x.histogram == NULL) != (y.histogram == NULL)) {
        return give_up(w, PROMQL_MIXED_TYPES);
    }
    if (x.histogram == NULL) {
        double from = is_counter && y.value < x.value ? 0 : x.value;
        return promql_float(from + ((y.value - from) * share));
    }
    struct metric_histogram *h = combine(w, y.histogram, x.histogram, promql_subtract);
    if (h != NULL && is_counter && is_reset(w, x.histogram, y.histogram)) {
        h = promql_histogram_scale(a, y.histogram, promql_multiply, share);
    } else if (h != NULL) {
        h = promql_histogram_combine(
            a, x.histogram, promql_histogram_scale(a, h, promql_multiply, share), promql_add);
    }
    if (h != NULL && h->reset_hint != METRIC_RESET_GAUGE) {
        h->reset_hint = METRIC_RESET_UNKNOWN;
    }
    return promql_histogram(h);
}

/* --- rate(), increase() and delta() --- */

static double change_of_floats(const struct promql_window *w)
{
    const double *values = w->samples.values;
    double change = values[w->samples.count - 1] - values[0];
    for (size_t i = 1; is_for_counters(w) && i < w->samples.count; i++) {
        change += values[i] < values[i - 1] ? values[i - 1] : 0;
    }
    return change;
}

struct metric_histogram *promql_change_of_histograms(const struct promql_window *w)
{
    const struct metric_histogram *const *all = w->samples.histograms;
    size_t count = w->samples.count;
    bool is_counter = is_for_counters(w);
    check_flavor(w, all[0]);
    check_flavor(w, all[count - 1]);
    /* If a reset follows the first sample, ignore that sample entirely, including its bucket
     * layout. */
    struct metric_histogram base = *all[0];
    if (is_counter && is_reset(w, all[0], all[1]) &&
        (w->node->edges == PROMQL_EDGES_PLAIN ||
         promql_is_custom(all[0]) == promql_is_custom(all[1]))) {
        base = (struct metric_histogram){
            .schema = all[1]->schema, .bounds = all[1]->bounds, .bound_count = all[1]->bound_count};
    }
    struct metric_histogram *change = combine(w, all[count - 1], &base, promql_subtract);
    for (size_t i = 1; is_counter && change != NULL && i + 1 < count; i++) {
        check_flavor(w, all[i]);
        if (promql_is_custom(all[i]) != promql_is_custom(change)) {
            give_up(w, PROMQL_MIXED_SCHEMAS);
            return NULL;
        }
        if (all[i]->schema < change->schema) {
            metric_histogram_reduce(change, all[i]->schema);
        }
        if (is_reset(w, all[i], all[i + 1])) {
            change = combine(w, change, all[i], promql_add);
        }
    }
    if (change != NULL) {
        change->reset_hint = METRIC_RESET_GAUGE;
    }
    return change;
}

/* The extrapolation of a rate, in seconds: the span from a window's first to its last sample, and
 * the extension toward each window edge. If an edge is much farther away than the sample interval,
 * the series is assumed to end half an interval out. */
struct reach {
    double sampled;
    double before;
    double after;
};

static inline struct reach reach_of(struct promql_period p, double interval_count, int64_t start_ms,
                                    int64_t end_ms)
{
    double sampled = (double)(p.to_ms - p.from_ms) / 1000;
    double distance = sampled / interval_count;
    double before = (double)(p.from_ms - start_ms) / 1000;
    double after = (double)(end_ms - p.to_ms) / 1000;
    return (struct reach){sampled, before < distance * 1.1 ? before : distance / 2,
                          after < distance * 1.1 ? after : distance / 2};
}

/* Returns the extrapolation factor. A counter is not extrapolated below zero. */
static inline double extend(struct reach r, bool is_counter, double first, double change)
{
    if (is_counter && change > 0 && first >= 0 && r.sampled * (first / change) < r.before) {
        r.before = r.sampled * (first / change);
    }
    return (r.sampled + r.before + r.after) / r.sampled;
}

double promql_extension_of(const struct promql_window *w, const struct promql_coverage *c)
{
    return extend(reach_of(c->period, c->interval_count, w->start_ms, w->end_ms),
                  is_for_counters(w), c->first, c->change);
}

static double extension_of(const struct promql_window *w, double first, double change)
{
    size_t last = w->samples.count - 1;
    const struct promql_period period = {w->samples.times[0], w->samples.times[last]};
    return promql_extension_of(w, &(struct promql_coverage){period, (double)last, first, change});
}

double promql_divisor_of(const struct promql_window *w)
{
    return w->task->node->function->variant == PROMQL_PER_SECOND ? (double)w->node->range_ms / 1000
                                                                 : 1;
}

/* Lists the samples of a counter that are less than the one before them, and then SIZE_MAX. */
static const size_t *list_resets(const struct promql_window *all)
{
    const double *values = all->samples.values;
    size_t end = is_for_counters(all) ? all->samples.count : 0;
    size_t count = 0;
    for (size_t i = 1; i < end; i++) {
        count += values[i] < values[i - 1];
    }
    if (count == 0) {
        static const size_t none = SIZE_MAX;
        return &none;
    }
    size_t *resets = sql_take(all->task->scratch, (count + 1) * sizeof *resets);
    for (size_t i = 1, n = 0; n < count; i++) {
        if (values[i] < values[i - 1]) {
            resets[n++] = i;
        }
    }
    resets[count] = SIZE_MAX;
    return resets;
}

/* Where the samples lie in a window. Scrapes are regular, so most windows are like the one before
 * and can skip its eight divisions. */
struct layout {
    struct promql_period period; /* relative to the window's end */
    size_t sample_count;
    double interval_count;
    struct reach reach;
    double factor; /* turns a change into the result, unless a counter is near zero */
};

static inline void set_layout(struct layout *l, struct promql_period p, size_t sample_count,
                              int64_t range_ms, double divisor)
{
    if (p.from_ms != l->period.from_ms || p.to_ms != l->period.to_ms ||
        sample_count != l->sample_count) {
        l->period = p;
        l->sample_count = sample_count;
        l->interval_count = (double)(sample_count - 1);
        l->reach = reach_of(p, l->interval_count, -range_ms, 0);
        l->factor = extend(l->reach, false, 0, 0) / divisor;
    }
}

void promql_slide_change(const struct promql_sliding *s)
{
    const struct promql_window *all = &s->all;
    const int64_t *times = all->samples.times;
    const double *values = all->samples.values;
    const size_t *resets = list_resets(all);
    bool is_counter = is_for_counters(all);
    double seconds = promql_divisor_of(all);
    struct layout l = {0};
    for (size_t step = 0; step < s->count; step++) {
        size_t first = s->bounds[step].first;
        size_t end = s->bounds[step].end;
        if (end < first + 2) {
            continue;
        }
        double change = values[end - 1] - values[first];
        while (*resets <= first) {
            resets++;
        }
        size_t reset_count = 0;
        while (resets[reset_count] < end) {
            change += values[resets[reset_count++] - 1];
        }
        if (reset_count > 0) {
            sql_charge(reset_count * 4);
        }
        if (change != 0) {
            int64_t end_ms = promql_end_at(all->task, all->node, step);
            const struct promql_period p = {times[first] - end_ms, times[end - 1] - end_ms};
            set_layout(&l, p, end - first, all->node->range_ms, seconds);
            /* The extrapolation goes back by less than two intervals. */
            bool may_reach_zero = is_counter && values[first] * l.interval_count <= 2 * change;
            change *=
                may_reach_zero ? extend(l.reach, true, values[first], change) / seconds : l.factor;
        }
        s->results[step] = change;
    }
}

struct promql_sample promql_over_change(const struct promql_window *w)
{
    if (w->histogram_count > 0 && w->histogram_count < w->samples.count) {
        return give_up(w, PROMQL_MIXED_TYPES);
    }
    if (w->samples.count < 2) {
        return PROMQL_NONE;
    }
    double seconds = promql_divisor_of(w);
    if (w->histogram_count == 0) {
        double change = change_of_floats(w);
        return promql_float(change * (extension_of(w, w->samples.values[0], change) / seconds));
    }
    const struct metric_histogram *change = promql_change_of_histograms(w);
    if (change == NULL) {
        return PROMQL_NONE;
    }
    double factor = extension_of(w, w->samples.histograms[0]->count, change->count) / seconds;
    return promql_histogram(
        promql_histogram_scale(w->task->scratch, change, promql_multiply, factor));
}

/* --- irate() and idelta() --- */

struct promql_sample promql_over_last_change(const struct promql_window *w)
{
    size_t last = w->samples.count - 1;
    if (last == 0) {
        return PROMQL_NONE;
    }
    struct promql_sample x = promql_at(&w->samples, last - 1);
    struct promql_sample y = promql_at(&w->samples, last);
    bool is_counter = is_for_counters(w);
    double seconds =
        is_counter ? (double)(w->samples.times[last] - w->samples.times[last - 1]) / 1000 : 1;
    if ((x.histogram == NULL) != (y.histogram == NULL)) {
        return give_up(w, PROMQL_MIXED_TYPES);
    }
    if (x.histogram == NULL) {
        return promql_float((is_counter && y.value < x.value ? y.value : y.value - x.value) /
                            seconds);
    }
    check_flavor(w, x.histogram);
    check_flavor(w, y.histogram);
    const struct metric_histogram *change =
        is_counter && is_reset(w, x.histogram, y.histogram)
            ? y.histogram
            : combine(w, y.histogram, x.histogram, promql_subtract);
    if (change == NULL) {
        return PROMQL_NONE;
    }
    struct metric_histogram *h =
        promql_histogram_scale(w->task->scratch, change, promql_divide, seconds);
    h->reset_hint = METRIC_RESET_GAUGE;
    return promql_histogram(h);
}

/* --- resets() and changes() --- */

static inline bool differ(double x, double y)
{
    return x != y && !(isnan(x) && isnan(y));
}

void promql_slide_events(const struct promql_sliding *s)
{
    const struct promql_series *all = &s->all.samples;
    bool counts_resets = s->all.task->node->function->over == promql_over_resets;
    size_t *totals = sql_new(s->all.task->scratch, all->count, sizeof *totals);
    for (size_t i = 1, total = 0; i < all->count; i++) {
        total += counts_resets ? all->values[i] < all->values[i - 1]
                               : differ(all->values[i], all->values[i - 1]);
        totals[i] = total;
    }
    for (size_t step = 0; step < s->count; step++) {
        struct promql_bounds b = s->bounds[step];
        if (b.first < b.end) {
            s->results[step] = (double)(totals[b.end - 1] - totals[b.first]);
        }
    }
}

struct promql_sample promql_over_resets(const struct promql_window *w)
{
    double count = 0;
    for (size_t i = 1; i < w->samples.count; i++) {
        struct promql_sample x = promql_at(&w->samples, i - 1);
        struct promql_sample y = promql_at(&w->samples, i);
        if (x.histogram != NULL && y.histogram != NULL) {
            count += is_reset(w, x.histogram, y.histogram) ||
                     (x.histogram->reset_hint == METRIC_RESET_GAUGE) !=
                         (y.histogram->reset_hint == METRIC_RESET_GAUGE);
        } else {
            count += x.histogram != y.histogram || y.value < x.value;
        }
    }
    return promql_float(count);
}

struct promql_sample promql_over_changes(const struct promql_window *w)
{
    double count = 0;
    for (size_t i = 1; i < w->samples.count; i++) {
        struct promql_sample x = promql_at(&w->samples, i - 1);
        struct promql_sample y = promql_at(&w->samples, i);
        if (x.histogram != NULL && y.histogram != NULL) {
            count += !promql_histogram_equal(x.histogram, y.histogram);
        } else {
            count += x.histogram != y.histogram || differ(x.value, y.value);
        }
    }
    return promql_float(count);
}
