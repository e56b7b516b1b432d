/* SPDX-License-Identifier: Apache-2.0 */
/* stddev_over_time(), stdvar_over_time(), deriv() and predict_linear().
 *
 * All follow from the means of two variables x and y, and from the sums of products of distances
 * from those means. For a regression, x is the time and y the value. For a variance, both are the
 * value. Summaries are joined by the formula of Chan, Golub and LeVeque. A mean is relative to the
 * summary's first sample, so small changes of a large value keep their digits. */
#include "promql/evaluation/promql_evaluation.h"

struct moments {
    double count;
    double x_first;
    double y_first;
    double x_mean; /* the mean of x - x_first */
    double y_mean;
    double xx;
    double xy;
};

static void join(const struct promql_sliding *s, void *earlier, const void *later)
{
    (void)s;
    struct moments *a = earlier;
    const struct moments *b = later;
    double share = b->count / (a->count + b->count);
    double x = (b->x_first - a->x_first) + (b->x_mean - a->x_mean);
    double y = (b->y_first - a->y_first) + (b->y_mean - a->y_mean);
    a->xx += b->xx + (x * x * (a->count * share));
    a->xy += b->xy + (x * y * (a->count * share));
    a->x_mean += x * share;
    a->y_mean += y * share;
    a->count += b->count;
}

/* --- variances --- */

static void summarize_values(const struct promql_sliding *s, struct promql_bounds b, void *out)
{
    const double *values = s->all.samples.values;
    double count = (double)(b.end - b.first);
    double first = values[b.first];
    double sum = 0;
    for (size_t i = b.first; i < b.end; i++) {
        sum += values[i] - first;
    }
    double mean = sum / count;
    double squares = 0;
    for (size_t i = b.first; i < b.end; i++) {
        double distance = values[i] - first - mean;
        squares += distance * distance;
    }
    *(struct moments *)out = (struct moments){count, first, first, mean, mean, squares, squares};
}

static double conclude_variance(const struct promql_sliding *s, const void *summary, size_t step)
{
    (void)step;
    const struct moments *m = summary;
    double variance = m->xx / m->count;
    return s->all.task->node->function->variant == PROMQL_STDDEV ? sqrt(variance) : variance;
}

void promql_slide_variance(const struct promql_sliding *s)
{
    static const struct promql_reducer reducer = {sizeof(struct moments), summarize_values, join,
                                                  conclude_variance};
    promql_reduce(s, &reducer);
}

/* --- regressions, with x in milliseconds --- */

static void summarize_points(const struct promql_sliding *s, struct promql_bounds b, void *out)
{
    const int64_t *times = s->all.samples.times;
    const double *values = s->all.samples.values;
    struct moments m = {.count = (double)(b.end - b.first),
                        .x_first = (double)times[b.first],
                        .y_first = values[b.first]};
    for (size_t i = b.first; i < b.end; i++) {
        m.x_mean += (double)times[i] - m.x_first;
        m.y_mean += values[i] - m.y_first;
    }
    m.x_mean /= m.count;
    m.y_mean /= m.count;
    for (size_t i = b.first; i < b.end; i++) {
        double x = (double)times[i] - m.x_first - m.x_mean;
        m.xx += x * x;
        m.xy += x * (values[i] - m.y_first - m.y_mean);
    }
    *(struct moments *)out = m;
}

static double conclude_regression(const struct promql_sliding *s, const void *summary, size_t step)
{
    const struct moments *m = summary;
    if (m->count < 2) {
        return PROMQL_NONE.value;
    }
    double per_second = m->xy * 1000 / m->xx;
    if (s->parameters == NULL) {
        return per_second;
    }
    double elapsed_s = ((double)s->all.task->grid.times[step] - m->x_first - m->x_mean) / 1000;
    return m->y_first + (m->y_mean + (per_second * (elapsed_s + s->parameters[step])));
}

void promql_slide_regression(const struct promql_sliding *s)
{
    static const struct promql_reducer reducer = {sizeof(struct moments), summarize_points, join,
                                                  conclude_regression};
    promql_reduce(s, &reducer);
}
