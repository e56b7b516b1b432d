/* SPDX-License-Identifier: Apache-2.0 */
/* Sums, means, extremes and variances of samples. Sums use compensated
 * (Kahan) summation, so that the order of the samples hardly matters. */
#include "promql/evaluation/promql_evaluation.h"

/* The sum of a mean is multiplied by this factor once it would overflow. Scaling by a power of two
 * is exact. */
#define SCALE 0x1p-64

struct promql_histogram_sum {
    struct metric_histogram sum;
    struct metric_histogram error;
    double count;
    unsigned hints; /* a bit for each counter reset hint seen */
    bool has_error;
    bool is_scaled;
    bool is_incompatible;
    bool is_reconciled;
};

static enum promql_statistic statistic_of(const struct promql_task *t)
{
    return (enum promql_statistic)t->node->function->variant;
}

/* Returns the rounding error of x + y. */
static inline double error_of_sum(double x, double y)
{
    double sum = x + y;
    if (!isfinite(sum)) {
        return 0;
    }
    return fabs(x) >= fabs(y) ? (x - sum) + y : (y - sum) + x;
}

static inline void add_exactly(struct promql_accumulator *a, double value)
{
    a->rounding_error += error_of_sum(a->value, value);
    a->value += value;
}

static double total_of(const struct promql_accumulator *a)
{
    return a->value + a->rounding_error;
}

/* --- floats. A negative count marks a mean whose sum is multiplied by SCALE. --- */

static struct promql_accumulator scale_mean(struct promql_accumulator a)
{
    return a.count < 0 ? a
                       : (struct promql_accumulator){
                             -a.count, a.value * SCALE, {a.rounding_error * SCALE}, a.histograms};
}

/* 'more' has at least one float. */
static inline void add_to_mean(struct promql_accumulator *a, struct promql_accumulator more)
{
    if (a->count < 0 || more.count < 0 ||
        (isinf(a->value + more.value) && isfinite(a->value) && isfinite(more.value))) {
        *a = scale_mean(*a);
        more = scale_mean(more);
    }
    add_exactly(a, more.value);
    a->rounding_error += more.rounding_error;
    a->count += more.count;
}

static inline void add_float(enum promql_statistic statistic, struct promql_accumulator *a,
                             double value)
{
    switch (statistic) {
    case PROMQL_SUM:
        add_exactly(a, value);
        break;
    case PROMQL_AVG:
        add_to_mean(a, (struct promql_accumulator){.count = 1, .value = value});
        return;
    case PROMQL_MIN:
        a->value = a->count == 0 || value < a->value || isnan(a->value) ? value : a->value;
        break;
    case PROMQL_MAX:
        a->value = a->count == 0 || value > a->value || isnan(a->value) ? value : a->value;
        break;
    case PROMQL_STDDEV:
    case PROMQL_STDVAR: {
        double distance = value - a->value;
        a->value += distance / (a->count + 1);
        a->squared_distances += distance * (value - a->value);
        break;
    }
    case PROMQL_COUNT:
    case PROMQL_GROUP:
        break;
    }
    a->count++;
}

void promql_accumulate_floats(enum promql_statistic statistic, struct promql_accumulator *each,
                              const struct promql_series *s)
{
    const double *values = s->values;
    for (size_t i = 0, count = s->count; i < count; i++) {
        if (statistic == PROMQL_SUM && metric_value_bits(values[i]) == 0) {
            each[i].count++; /* most counters are idle, and their rate adds nothing */
        } else if (!metric_value_is_stale(values[i])) {
            add_float(statistic, &each[i], values[i]);
        }
    }
}

static void merge_floats(enum promql_statistic statistic, struct promql_accumulator *a,
                         const struct promql_accumulator *more)
{
    double count = a->count + more->count;
    if (a->count == 0) {
        *a = *more;
    } else if (statistic == PROMQL_AVG) {
        add_to_mean(a, *more);
    } else if (statistic == PROMQL_STDDEV || statistic == PROMQL_STDVAR) {
        double distance = more->value - a->value;
        a->value += distance * (more->count / count);
        a->squared_distances +=
            more->squared_distances + (distance * distance * (a->count * more->count / count));
        a->count = count;
    } else {
        add_float(statistic, a, more->value);
        a->rounding_error += more->rounding_error;
        a->count = count;
    }
}

void promql_merge_floats(const struct promql_task *t, struct promql_accumulator *each,
                         const struct promql_accumulator *more, size_t count)
{
    sql_charge(count * SQL_WORK_STEP);
    for (size_t i = 0; i < count; i++) {
        if (more[i].count != 0) {
            merge_floats(statistic_of(t), &each[i], &more[i]);
        }
    }
}

static double conclude_floats(enum promql_statistic statistic, const struct promql_accumulator *a)
{
    switch (statistic) {
    case PROMQL_SUM:
        return total_of(a);
    case PROMQL_AVG:
        return a->count < 0 ? total_of(a) / -a->count / SCALE : total_of(a) / a->count;
    case PROMQL_MIN:
    case PROMQL_MAX:
        return a->value;
    case PROMQL_STDDEV:
        return sqrt(a->squared_distances / a->count);
    case PROMQL_STDVAR:
        return a->squared_distances / a->count;
    case PROMQL_COUNT:
        return a->count;
    case PROMQL_GROUP:
        break;
    }
    return 1;
}

/* --- histograms --- */

static bool is_zero(const struct metric_histogram *h)
{
    return h->count == 0 && h->sum == 0 && h->zero_count == 0 && h->positive.count == 0 &&
           h->negative.count == 0;
}

static void add_histogram(struct promql_task *t, struct sql_arena *keep,
                          struct promql_histogram_sum *s, const struct metric_histogram *h)
{
    struct sql_arena *a = t->scratch;
    s->hints |= 1U << h->reset_hint;
    if (s->count++ == 0) {
        promql_histogram_assign(keep, &s->sum, h);
        return;
    }
    if (statistic_of(t) == PROMQL_AVG && !s->is_scaled &&
        (isinf(s->sum.count + h->count) || isinf(s->sum.sum + h->sum))) {
        s->is_scaled = true;
        promql_histogram_assign(keep, &s->sum,
                                promql_histogram_scale(a, &s->sum, promql_multiply, SCALE));
        promql_histogram_assign(keep, &s->error,
                                promql_histogram_scale(a, &s->error, promql_multiply, SCALE));
    }
    h = s->is_scaled ? promql_histogram_scale(a, h, promql_multiply, SCALE) : h;
    const struct metric_histogram *sum = promql_histogram_combine(a, &s->sum, h, promql_add);
    if (sum == NULL) {
        s->is_incompatible = true;
        return;
    }
    s->is_reconciled |= !promql_histogram_same_bounds(&s->sum, h);
    const struct metric_histogram *error = promql_histogram_combine(a, &s->sum, h, error_of_sum);
    if (!is_zero(error)) {
        error = s->has_error ? promql_histogram_combine(a, error, &s->error, promql_add) : error;
        promql_histogram_assign(keep, &s->error, promql_histogram_copy(a, error));
        s->has_error = true;
    }
    promql_histogram_assign(keep, &s->sum, promql_histogram_copy(a, sum));
}

static enum metric_reset_hint hint_of(const struct promql_histogram_sum *s)
{
    if ((s->hints & (1U << METRIC_RESET_GAUGE)) != 0) {
        return METRIC_RESET_GAUGE;
    }
    return s->hints == 1U << s->sum.reset_hint ? s->sum.reset_hint : METRIC_RESET_UNKNOWN;
}

static struct promql_sample conclude_histograms(struct promql_task *t,
                                                const struct promql_histogram_sum *s,
                                                struct bytes labels)
{
    const unsigned conflict = (1U << METRIC_RESET_YES) | (1U << METRIC_RESET_NO);
    const struct promql_node *at = promql_arg(t->node, 0);
    struct sql_arena *a = t->scratch;
    if (s->is_incompatible) {
        promql_note_metric(t, PROMQL_WARNING, at, PROMQL_MIXED_SCHEMAS, labels);
        return PROMQL_NONE;
    }
    if (s->is_reconciled) {
        promql_note(t, PROMQL_INFO, at,
                    "mismatched custom buckets were reconciled during aggregation");
    }
    if ((s->hints & conflict) == conflict) {
        promql_note(t, PROMQL_WARNING, at,
                    "conflicting counter resets during histogram aggregation");
    }
    struct metric_histogram *h = s->has_error
                                     ? promql_histogram_combine(a, &s->sum, &s->error, promql_add)
                                     : promql_histogram_copy(a, &s->sum);
    h->reset_hint = hint_of(s);
    if (statistic_of(t) == PROMQL_AVG) {
        h = promql_histogram_scale(a, h, promql_divide, s->is_scaled ? s->count * SCALE : s->count);
    }
    return promql_histogram(h);
}

/* --- floats and histograms --- */

void promql_accumulate(struct promql_task *t, struct sql_arena *keep, struct promql_accumulator *a,
                       struct promql_sample sample)
{
    enum promql_statistic statistic = statistic_of(t);
    if (sample.histogram == NULL || statistic == PROMQL_COUNT || statistic == PROMQL_GROUP) {
        add_float(statistic, a, sample.value);
    } else if (statistic == PROMQL_SUM || statistic == PROMQL_AVG) {
        if (a->histograms == NULL) {
            a->histograms = sql_new(keep, 1, sizeof *a->histograms);
        }
        add_histogram(t, keep, a->histograms, sample.histogram);
    } else {
        promql_note(t, PROMQL_INFO, promql_arg(t->node, 0), "ignored histogram in %s aggregation",
                    t->node->function->name);
    }
}

struct promql_sample promql_conclude(struct promql_task *t, const struct promql_accumulator *a,
                                     struct bytes labels)
{
    if (a->histograms == NULL) {
        return a->count != 0 ? promql_float(conclude_floats(statistic_of(t), a)) : PROMQL_NONE;
    }
    if (a->count == 0) {
        return conclude_histograms(t, a->histograms, labels);
    }
    bool aggregates = (t->node->function->flags & PROMQL_AGGREGATES) != 0;
    promql_note_metric(t, PROMQL_WARNING, promql_arg(t->node, 0),
                       aggregates ? PROMQL_MIXED_TYPES " for aggregation" : PROMQL_MIXED_TYPES,
                       labels);
    return PROMQL_NONE;
}

/* Sums a window without branches, tracking the rounding error with Knuth's TwoSum. Returns false if
 * the sum is not finite, in which case add_float() must be used. */
static bool sum_quickly(const struct promql_series *s, struct promql_accumulator *out)
{
    double sum = 0;
    double error = 0;
    for (size_t i = 0; i < s->count; i++) {
        double next = sum + s->values[i];
        double taken = next - sum;
        error += (sum - (next - taken)) + (s->values[i] - taken);
        sum = next;
    }
    if (!isfinite(sum) || !isfinite(error)) {
        return false;
    }
    *out = (struct promql_accumulator){
        .count = (double)s->count, .value = sum, .rounding_error = error};
    return true;
}

/* Returns the greatest value if 'sign' is 1, and the least if it is -1. NaN counts only if all are. */
static double extreme_of(const struct promql_series *s, double sign)
{
    size_t i = 0;
    while (i + 1 < s->count && isnan(s->values[i])) {
        i++;
    }
    double greatest = s->values[i] * sign;
    for (i++; i < s->count; i++) {
        double value = s->values[i] * sign;
        greatest = value > greatest ? value : greatest;
    }
    return greatest * sign;
}

static void summarize_floats(const struct promql_sliding *s, struct promql_bounds b, void *out)
{
    enum promql_statistic statistic = statistic_of(s->all.task);
    const struct promql_series part = {.count = b.end - b.first,
                                       .values = s->all.samples.values + b.first};
    struct promql_accumulator *a = out;
    *a = (struct promql_accumulator){0};
    if (statistic == PROMQL_MIN || statistic == PROMQL_MAX) {
        a->count = (double)part.count;
        a->value = extreme_of(&part, statistic == PROMQL_MAX ? 1 : -1);
    } else if (!sum_quickly(&part, a)) {
        for (size_t i = 0; i < part.count; i++) {
            add_float(statistic, a, part.values[i]);
        }
    }
}

static void join_floats(const struct promql_sliding *s, void *earlier, const void *later)
{
    merge_floats(statistic_of(s->all.task), earlier, later);
}

static double conclude_window(const struct promql_sliding *s, const void *summary, size_t step)
{
    (void)step;
    return conclude_floats(statistic_of(s->all.task), summary);
}

void promql_slide_statistic(const struct promql_sliding *s)
{
    static const struct promql_reducer reducer = {sizeof(struct promql_accumulator),
                                                  summarize_floats, join_floats, conclude_window};
    promql_reduce(s, &reducer);
}

struct promql_sample promql_over_statistic(const struct promql_window *w)
{
    struct promql_accumulator a = {0};
    enum promql_statistic statistic = statistic_of(w->task);
    if (statistic == PROMQL_COUNT || statistic == PROMQL_GROUP) {
        a.count = (double)w->samples.count;
    } else {
        for (size_t i = 0; i < w->samples.count; i++) {
            promql_accumulate(w->task, w->task->scratch, &a, promql_at(&w->samples, i));
        }
    }
    return promql_conclude(w->task, &a, w->samples.labels);
}
