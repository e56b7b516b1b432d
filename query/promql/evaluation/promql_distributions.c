/* SPDX-License-Identifier: Apache-2.0 */
/* histogram_quantile() and histogram_fraction(), of classic and of native histograms. A classic
 * histogram is a set of float series that differ only in the label "le". */
#include <stdlib.h>

#include "promql/evaluation/promql_evaluation.h"
#include "sql/core/sql_strings.h"

#define BOUND_LABEL bytes_str("le")
/* Smaller relative differences between bucket counts are treated as rounding errors. */
#define TOLERANCE 1e-12

struct bucket_series {
    double bound;
    const struct promql_series *series;
};

struct distribution {
    struct sql_list buckets; /* of struct bucket_series */
    const struct promql_series *native;
    struct promql_steps steps; /* includes those of all its series */
};

/* A cumulative bucket of a classic histogram: 'count' observations are at most 'bound'. */
struct level {
    double bound;
    double count;
};

struct estimator {
    struct promql_task *task;
    const struct promql_node *input;
    const double *first; /* per step: the quantile, or the lower bound of histogram_fraction() */
    /* Per step: the upper bound of histogram_fraction(); NULL for a quantile. */
    const double *second;
    struct promql_map distributions;
    struct bytes labels; /* the labels of the histogram being estimated */
};

static struct distribution *put_distribution(struct estimator *e, struct bytes labels,
                                             const struct promql_series *s)
{
    struct promql_entry *entry = promql_map_put(&e->distributions, labels);
    if (entry->value == NULL) {
        entry->value = sql_new(e->task->arena, 1, sizeof(struct distribution));
    }
    struct distribution *d = entry->value;
    d->steps = promql_steps_unite(d->steps, promql_steps_of(s, e->task->grid));
    return d;
}

static void add_series(struct estimator *e, const struct promql_series *s)
{
    struct promql_task *t = e->task;
    bool has_floats = false;
    for (size_t i = 0; i < s->count && !has_floats; i++) {
        has_floats = promql_has_float(s, i);
    }
    if (s->histograms != NULL) {
        put_distribution(e, s->labels, s)->native = s;
    }
    struct bytes text = promql_labels_get(s->labels, BOUND_LABEL);
    double bound = 0;
    if (has_floats && (!promql_read_number(text, &bound) || isnan(bound))) {
        promql_note_metric(
            t, PROMQL_WARNING, e->input,
            sql_printf(t->scratch, "bucket label \"le\" is missing or has a malformed value of %s",
                       promql_quote(t->scratch, text)),
            s->labels);
    } else if (has_floats) {
        struct bucket_series *b = sql_take(t->arena, sizeof *b);
        *b = (struct bucket_series){bound, s};
        struct bytes labels = promql_labels_set(t->scratch, s->labels, BOUND_LABEL, bytes_str(""));
        sql_list_add(t->arena, &put_distribution(e, labels, s)->buckets, b);
    }
}

static int compare_bounds(const void *a, const void *b)
{
    double x = (*(const struct bucket_series *const *)a)->bound;
    double y = (*(const struct bucket_series *const *)b)->bound;
    return (x > y) - (x < y);
}

/* --- classic histograms --- */

/* Reads the cumulative buckets at 'step' into 'levels', and returns their number. Series with
 * numerically equal bounds are summed. */
static size_t read_levels(struct sql_list buckets, struct promql_grid grid, size_t step,
                          struct level *levels)
{
    size_t count = 0;
    sql_charge((size_t)buckets.count * SQL_WORK_STEP);
    for (uint32_t i = 0; i < buckets.count; i++) {
        const struct bucket_series *b = buckets.items[i];
        struct promql_sample sample = promql_at_step(b->series, grid, step);
        if (!promql_is_float(sample)) {
            continue;
        }
        if (count > 0 && levels[count - 1].bound == b->bound) {
            levels[count - 1].count += sample.value;
        } else {
            levels[count++] = (struct level){b->bound, sample.value};
        }
    }
    return count;
}

static void make_monotonic(const struct estimator *e, struct level *levels, size_t count)
{
    double before = levels[0].count;
    for (size_t i = 1; i < count; i++) {
        double own = levels[i].count;
        bool is_near = fabs(own - before) < TOLERANCE * (fabs(own) + fabs(before));
        if (!is_near && own < before) {
            promql_note_metric(e->task, PROMQL_INFO, e->input,
                               "input to histogram_quantile needed to be fixed for monotonicity "
                               "(a bucket has a lower count than the one before it)",
                               e->labels);
        }
        before = is_near || own < before ? before : own;
        levels[i].count = before;
    }
}

/* Returns the lower bound of bucket i and the count below it. The lowest bucket starts at zero if
 * its upper bound is positive. */
static struct level level_before(const struct level *levels, size_t i)
{
    if (i > 0) {
        return levels[i - 1];
    }
    return (struct level){levels[0].bound > 0 ? 0 : -INFINITY, 0};
}

static double classic_quantile(const struct estimator *e, double q, struct level *levels,
                               size_t count)
{
    if (!(q >= 0 && q <= 1)) {
        return isnan(q) ? NAN : copysign(INFINITY, q);
    }
    if (levels[count - 1].bound != INFINITY) {
        return NAN;
    }
    make_monotonic(e, levels, count);
    if (count < 2 || levels[count - 1].count == 0) {
        return NAN;
    }
    double rank = q * levels[count - 1].count;
    size_t i = 0;
    while (i + 1 < count && !(levels[i].count >= rank)) {
        i++;
    }
    struct level before = level_before(levels, i);
    if (i + 1 == count || (i == 0 && before.bound < 0)) {
        return i == 0 ? levels[0].bound : before.bound;
    }
    return before.bound + ((levels[i].bound - before.bound) *
                           ((rank - before.count) / (levels[i].count - before.count)));
}

static double classic_count_below(const struct level *levels, size_t count, double value)
{
    for (size_t i = 0; i < count; i++) {
        struct level before = level_before(levels, i);
        if (value <= before.bound) {
            return before.count;
        }
        if (value < levels[i].bound) {
            return before.bound == -INFINITY
                       ? levels[i].count
                       : before.count + ((levels[i].count - before.count) * (value - before.bound) /
                                         (levels[i].bound - before.bound));
        }
    }
    return levels[count - 1].count;
}

static double classic_fraction(double lower, double upper, const struct level *levels, size_t count)
{
    double total = levels[count - 1].count;
    if (levels[count - 1].bound != INFINITY || total == 0 || isnan(lower) || isnan(upper)) {
        return NAN;
    }
    return lower >= upper ? 0
                          : (fmin(classic_count_below(levels, count, upper), total) -
                             fmin(classic_count_below(levels, count, lower), total)) /
                                total;
}

/* --- classic and native histograms --- */

static double estimate_native(const struct estimator *e, const struct metric_histogram *h,
                              size_t step)
{
    struct sql_arena *a = e->task->scratch;
    double first = e->first[step];
    double value = e->second != NULL ? promql_histogram_fraction(a, h, first, e->second[step])
                                     : promql_histogram_quantile(a, h, first);
    if (!promql_histogram_has_nan(a, h)) {
        return value;
    }
    if (e->second != NULL) {
        promql_note_metric(e->task, PROMQL_INFO, e->input,
                           "input to histogram_fraction has NaN observations, which are excluded "
                           "from all fractions",
                           e->labels);
    } else if (first >= 0 && first <= 1) {
        promql_note_metric(
            e->task, PROMQL_INFO, e->input,
            isnan(value)
                ? "input to histogram_quantile has NaN observations, result is NaN"
                : "input to histogram_quantile has NaN observations, result is skewed higher",
            e->labels);
    }
    return value;
}

static void estimate(struct estimator *e, const struct distribution *d)
{
    struct promql_task *t = e->task;
    struct promql_series *out =
        promql_begin(t, promql_labels_drop_name(t->scratch, e->labels), d->steps);
    struct level *levels = sql_take(t->scratch, d->buckets.count * sizeof *levels);
    if (d->buckets.count > 1) {
        qsort((void *)d->buckets.items, d->buckets.count, sizeof(void *), compare_bounds);
    }
    for (size_t i = 0; i < out->count; i++) {
        size_t step = d->steps.first + i;
        size_t count = read_levels(d->buckets, t->grid, step, levels);
        const struct metric_histogram *h =
            d->native != NULL ? promql_at_step(d->native, t->grid, step).histogram : NULL;
        if (h != NULL && count > 0) {
            promql_note_metric(t, PROMQL_WARNING, e->input,
                               "vector contains a mix of classic and native histograms", e->labels);
        } else if (h != NULL) {
            out->values[i] = estimate_native(e, h, step);
        } else if (count > 0 && e->second != NULL) {
            out->values[i] = classic_fraction(e->first[step], e->second[step], levels, count);
        } else if (count > 0) {
            out->values[i] = classic_quantile(e, e->first[step], levels, count);
        }
    }
    promql_emit(t, out);
}

void promql_run_histogram_estimate(struct promql_task *t)
{
    const struct promql_node *n = t->node;
    bool is_quantile = n->args.count == 2;
    struct estimator e = {
        .task = t, .input = promql_arg(n, n->args.count - 1), .distributions = {.arena = t->arena}};
    e.first =
        is_quantile ? promql_quantiles(t, promql_arg(n, 0)) : promql_scalar(t, promql_arg(n, 0));
    e.second = is_quantile ? NULL : promql_scalar(t, promql_arg(n, 1));
    struct sql_list all = promql_collect(t, e.input);
    for (uint32_t i = 0; i < all.count; i++) {
        add_series(&e, all.items[i]);
        sql_arena_reset(t->scratch);
    }
    for (uint32_t i = 0; i < e.distributions.entries.count; i++) {
        e.labels = promql_map_at(&e.distributions, i)->key;
        estimate(&e, promql_map_at(&e.distributions, i)->value);
        sql_arena_reset(t->scratch);
    }
}
