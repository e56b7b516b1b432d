/* SPDX-License-Identifier: Apache-2.0 */
/* The table of functions and aggregations, and the functions that map each sample by itself. */
#include "base/text/ascii.h"
#include "base/text/calendar.h"
#include "promql/evaluation/promql_evaluation.h"

enum bounds { BOTH_BOUNDS, LOWER_BOUND, UPPER_BOUND };
enum date_field {
    YEAR,
    MONTH,
    DAY_OF_MONTH,
    DAY_OF_WEEK,
    DAY_OF_YEAR,
    DAYS_IN_MONTH,
    HOUR,
    MINUTE
};
enum histogram_field { COUNT, SUM, MEAN, VARIANCE, DEVIATION };

struct mapping {
    struct promql_task *task;
    struct promql_sample (*map)(const struct mapping *m, struct promql_sample sample, size_t step);
    bool takes_histograms;    /* 'map' accepts histograms as well as floats */
    const double *scalars[2]; /* the arguments after the first; NULL: not given */
};

static void map_series(void *mapping, const struct promql_series *s)
{
    const struct mapping *m = mapping;
    struct promql_task *t = m->task;
    struct promql_steps steps = promql_steps_of(s, t->grid);
    struct promql_series *out =
        promql_begin(t, promql_labels_drop_name(t->scratch, s->labels), steps);
    for (size_t i = 0; i < s->count; i++) {
        if (m->takes_histograms ? promql_has(s, i) : promql_has_float(s, i)) {
            promql_set(t->scratch, out, i, m->map(m, promql_at(s, i), steps.first + i));
        }
    }
    promql_emit(t, out);
}

static struct promql_series *make_times(struct promql_task *t)
{
    struct promql_series *s = promql_begin_scalar(t);
    for (size_t i = 0; i < s->count; i++) {
        s->values[i] = (double)s->times[i] / 1000;
    }
    return s;
}

/* Applies m.map to each sample of the first argument, or to the evaluation times if the call has no
 * arguments. */
static void run_mapping(struct mapping m)
{
    struct promql_task *t = m.task;
    for (size_t i = 1; i < t->node->args.count; i++) {
        m.scalars[i - 1] = promql_scalar(t, promql_arg(t->node, i));
    }
    if (t->node->args.count == 0) {
        map_series(&m, make_times(t));
    } else {
        promql_each(t, promql_arg(t->node, 0), (struct promql_sink){map_series, &m});
    }
}

static int variant_of(const struct mapping *m)
{
    return m->task->node->function->variant;
}

/* --- numbers --- */

static double to_degrees(double radians)
{
    return radians * (180 / M_PI);
}

static double to_radians(double degrees)
{
    return degrees * (M_PI / 180);
}

static double sign_of(double value)
{
    return value == 0 || isnan(value) ? value : copysign(1, value);
}

static struct promql_sample map_math(const struct mapping *m, struct promql_sample s, size_t step)
{
    (void)step;
    return promql_float(m->task->node->function->math(s.value));
}

static void run_math(struct promql_task *t)
{
    run_mapping((struct mapping){.task = t, .map = map_math});
}

static struct promql_sample map_round(const struct mapping *m, struct promql_sample s, size_t step)
{
    /* Using the inverse keeps a step such as 0.1 exact. */
    double inverse = m->scalars[0] != NULL ? 1 / m->scalars[0][step] : 1;
    return promql_float(floor((s.value * inverse) + 0.5) / inverse);
}

static void run_round(struct promql_task *t)
{
    run_mapping((struct mapping){.task = t, .map = map_round});
}

static struct promql_sample map_clamp(const struct mapping *m, struct promql_sample s, size_t step)
{
    double lower = variant_of(m) == UPPER_BOUND ? -INFINITY : m->scalars[0][step];
    double upper =
        variant_of(m) == LOWER_BOUND ? INFINITY : m->scalars[variant_of(m) == BOTH_BOUNDS][step];
    if (lower > upper) {
        return PROMQL_NONE;
    }
    bool has_nan = isnan(lower) || isnan(upper) || isnan(s.value);
    return promql_float(has_nan ? NAN : fmax(lower, fmin(upper, s.value)));
}

static void run_clamp(struct promql_task *t)
{
    run_mapping((struct mapping){.task = t, .map = map_clamp});
}

/* --- times --- */

static struct promql_sample map_date(const struct mapping *m, struct promql_sample s, size_t step)
{
    (void)step;
    if (!(fabs(s.value) < 0x1p63)) {
        return promql_float(NAN);
    }
    int64_t seconds = (int64_t)s.value;
    int64_t days = calendar_floor_div(seconds, CALENDAR_DAY_S);
    int64_t minutes = calendar_floor_rest(seconds, CALENDAR_DAY_S) / 60;
    struct calendar_date date = calendar_date_of(days);
    const int64_t fields[] = {
        [YEAR] = date.year,
        [MONTH] = date.month,
        [DAY_OF_MONTH] = date.day,
        [DAY_OF_WEEK] = calendar_weekday(days),
        [DAY_OF_YEAR] = days - calendar_days((struct calendar_date){date.year, 1, 1}) + 1,
        [DAYS_IN_MONTH] = calendar_month_days(date.year, date.month),
        [HOUR] = minutes / 60,
        [MINUTE] = minutes % 60,
    };
    return promql_float((double)fields[variant_of(m)]);
}

static void run_date(struct promql_task *t)
{
    run_mapping((struct mapping){.task = t, .map = map_date});
}

static void run_time(struct promql_task *t)
{
    promql_emit(t, make_times(t));
}

static struct promql_sample map_same(const struct mapping *m, struct promql_sample s, size_t step)
{
    (void)m;
    (void)step;
    return s;
}

static struct promql_sample map_time(const struct mapping *m, struct promql_sample s, size_t step)
{
    (void)s;
    return promql_float((double)m->task->grid.times[step] / 1000);
}

/* timestamp() returns the stored sample times for a selector, and the evaluation time for any other
 * input. */
static void run_timestamp(struct promql_task *t)
{
    const struct promql_node *input = promql_arg(t->node, 0);
    struct mapping m = {.task = t, .map = map_time, .takes_histograms = true};
    if (input->kind == PROMQL_SELECTOR) {
        m.map = map_same;
        promql_each_time(t, input, (struct promql_sink){map_series, &m});
    } else {
        run_mapping(m);
    }
}

/* Start timestamps are not stored, so the result is empty, as in a Prometheus that is not
 * configured to keep them. */
static void run_start_timestamp(struct promql_task *t)
{
    promql_note(t, PROMQL_INFO, t->node, "start timestamps are not stored");
}

/* --- histograms --- */

static struct promql_sample map_histogram(const struct mapping *m, struct promql_sample s,
                                          size_t step)
{
    (void)step;
    const struct metric_histogram *h = s.histogram;
    if (h == NULL) {
        return PROMQL_NONE;
    }
    if (variant_of(m) == VARIANCE || variant_of(m) == DEVIATION) {
        double variance = promql_histogram_variance(m->task->scratch, h);
        return promql_float(variant_of(m) == DEVIATION ? sqrt(variance) : variance);
    }
    const double fields[] = {[COUNT] = h->count, [SUM] = h->sum, [MEAN] = h->sum / h->count};
    return promql_float(fields[variant_of(m)]);
}

static void run_histogram(struct promql_task *t)
{
    run_mapping((struct mapping){.task = t, .map = map_histogram, .takes_histograms = true});
}

/* --- scalars --- */

static void run_vector(struct promql_task *t)
{
    promql_each(t, promql_arg(t->node, 0), t->sink);
}

static void run_pi(struct promql_task *t)
{
    struct promql_series *s = promql_begin_scalar(t);
    for (size_t i = 0; i < s->count; i++) {
        s->values[i] = M_PI;
    }
    promql_emit(t, s);
}

static void take_scalar(void *scalar, const struct promql_series *s)
{
    struct promql_series *out = scalar;
    size_t first = (size_t)(s->times - out->times);
    for (size_t i = 0; i < s->count; i++) {
        if (promql_has_float(s, i)) {
            out->values[first + i] = promql_has(out, first + i) ? NAN : s->values[i];
        }
    }
}

static void run_scalar(struct promql_task *t)
{
    struct promql_series *out = promql_series_new(t->arena, (struct bytes){0}, t->grid);
    promql_each(t, promql_arg(t->node, 0), (struct promql_sink){take_scalar, out});
    for (size_t i = 0; i < out->count; i++) {
        out->values[i] = promql_has(out, i) ? out->values[i] : NAN;
    }
    promql_emit(t, out);
}

/* --- the function table --- */

struct promql_sample promql_over_first(const struct promql_window *w)
{
    return promql_at(&w->samples, 0);
}

struct promql_sample promql_over_last(const struct promql_window *w)
{
    return promql_at(&w->samples, w->samples.count - 1);
}

enum {
    FRAMED = PROMQL_TAKES_ANCHORED | PROMQL_TAKES_SMOOTHED,
    SORTS = PROMQL_KEEPS_NAME | PROMQL_ORDERS,
    TOTALS = PROMQL_READS_TOTALS,
    BUCKETS = PROMQL_READS_BUCKETS,
    FLOATS = PROMQL_FLOATS_ONLY,
};

#define MATH(name, function) {name, "vv", run_math, .math = (function)}
#define DATE(name, field) {name, "vv", run_date, .optional_count = 1, .variant = (field)}
#define OVER(name, function, ...)                                                                  \
    {name, "vm", promql_run_over_time, .over = (function), .flags = __VA_ARGS__}
#define SLIDE(name, function, slider, ...) OVER(name, function, __VA_ARGS__, .slide = (slider))
#define AGGREGATE(name, statistic)                                                                 \
    {name, "vv", promql_run_aggregate, PROMQL_AGGREGATES, .variant = (statistic)}

static const struct promql_function functions[] = {
    AGGREGATE("sum", PROMQL_SUM),
    AGGREGATE("avg", PROMQL_AVG),
    AGGREGATE("min", PROMQL_MIN),
    AGGREGATE("max", PROMQL_MAX),
    AGGREGATE("count", PROMQL_COUNT),
    AGGREGATE("group", PROMQL_GROUP),
    AGGREGATE("stddev", PROMQL_STDDEV),
    AGGREGATE("stdvar", PROMQL_STDVAR),
    {"quantile", "vnv", promql_run_quantile, .flags = PROMQL_AGGREGATES},
    {"count_values", "vsv", promql_run_count_values, .flags = PROMQL_AGGREGATES | PROMQL_RELABELS},
    {"topk", "vnv", promql_run_top, PROMQL_AGGREGATES | SORTS, .variant = 1},
    {"bottomk", "vnv", promql_run_top, PROMQL_AGGREGATES | SORTS, .variant = -1},

    SLIDE("rate", promql_over_change, promql_slide_change, PROMQL_COUNTER | FRAMED,
          .variant = PROMQL_PER_SECOND),
    SLIDE("increase", promql_over_change, promql_slide_change, PROMQL_COUNTER | FRAMED),
    SLIDE("delta", promql_over_change, promql_slide_change, FRAMED),
    OVER("irate", promql_over_last_change, PROMQL_COUNTER),
    OVER("idelta", promql_over_last_change, 0),
    SLIDE("resets", promql_over_resets, promql_slide_events, PROMQL_TAKES_ANCHORED),
    SLIDE("changes", promql_over_changes, promql_slide_events, PROMQL_TAKES_ANCHORED),
    SLIDE("deriv", promql_over_floats, promql_slide_regression, FLOATS),
    {"predict_linear", "vmn", promql_run_over_time, FLOATS, .over = promql_over_floats,
     .slide = promql_slide_regression},
    SLIDE("sum_over_time", promql_over_statistic, promql_slide_statistic, 0, .variant = PROMQL_SUM),
    SLIDE("avg_over_time", promql_over_statistic, promql_slide_statistic, 0, .variant = PROMQL_AVG),
    SLIDE("min_over_time", promql_over_statistic, promql_slide_statistic, FLOATS,
          .variant = PROMQL_MIN),
    SLIDE("max_over_time", promql_over_statistic, promql_slide_statistic, FLOATS,
          .variant = PROMQL_MAX),
    OVER("count_over_time", promql_over_statistic, 0, .variant = PROMQL_COUNT),
    OVER("present_over_time", promql_over_statistic, 0, .variant = PROMQL_GROUP),
    SLIDE("stddev_over_time", promql_over_floats, promql_slide_variance, FLOATS,
          .variant = PROMQL_STDDEV),
    SLIDE("stdvar_over_time", promql_over_floats, promql_slide_variance, FLOATS,
          .variant = PROMQL_STDVAR),
    {"quantile_over_time", "vnm", promql_run_over_time, FLOATS, .over = promql_over_floats,
     .slide = promql_slide_quantile},
    OVER("first_over_time", promql_over_first, PROMQL_KEEPS_NAME),
    OVER("last_over_time", promql_over_last, PROMQL_KEEPS_NAME),
    /* A MetricsQL function, which vmalert uses to restore its alerts. */
    OVER("default_rollup", promql_over_last, PROMQL_KEEPS_NAME | PROMQL_SEES_STALE),

    {"absent", "vv", promql_run_absent, .flags = 0},
    {"absent_over_time", "vm", promql_run_absent, .variant = PROMQL_GROUP,
     .over = promql_over_statistic},
    {"label_replace", "vvssss", promql_run_label_replace, .flags = PROMQL_RELABELS},
    {"label_join", "vvsss", promql_run_label_join, PROMQL_RELABELS | PROMQL_VARIADIC,
     .optional_count = 1},
    {"sort", "vv", promql_run_sort, SORTS, .variant = -1},
    {"sort_desc", "vv", promql_run_sort, SORTS, .variant = 1},

    {"histogram_quantile", "vnv", promql_run_histogram_estimate, .flags = BUCKETS},
    {"histogram_fraction", "vnnv", promql_run_histogram_estimate, .flags = BUCKETS},
    {"histogram_count", "vv", run_histogram, TOTALS, .variant = COUNT},
    {"histogram_sum", "vv", run_histogram, TOTALS, .variant = SUM},
    {"histogram_avg", "vv", run_histogram, TOTALS, .variant = MEAN},
    {"histogram_stdvar", "vv", run_histogram, .variant = VARIANCE},
    {"histogram_stddev", "vv", run_histogram, .variant = DEVIATION},

    {"scalar", "nv", run_scalar, .flags = 0},
    {"vector", "vn", run_vector, .flags = 0},
    {"pi", "n", run_pi, .flags = 0},
    {"time", "n", run_time, .flags = 0},
    {"timestamp", "vv", run_timestamp, .flags = 0},
    {"start_timestamp", "vv", run_start_timestamp, .flags = 0},
    DATE("year", YEAR),
    DATE("month", MONTH),
    DATE("day_of_month", DAY_OF_MONTH),
    DATE("day_of_week", DAY_OF_WEEK),
    DATE("day_of_year", DAY_OF_YEAR),
    DATE("days_in_month", DAYS_IN_MONTH),
    DATE("hour", HOUR),
    DATE("minute", MINUTE),

    {"round", "vvn", run_round, .optional_count = 1},
    {"clamp", "vvnn", run_clamp, .variant = BOTH_BOUNDS},
    {"clamp_min", "vvn", run_clamp, .variant = LOWER_BOUND},
    {"clamp_max", "vvn", run_clamp, .variant = UPPER_BOUND},
    MATH("abs", fabs),
    MATH("ceil", ceil),
    MATH("floor", floor),
    MATH("sgn", sign_of),
    MATH("sqrt", sqrt),
    MATH("exp", exp),
    MATH("ln", log),
    MATH("log2", log2),
    MATH("log10", log10),
    MATH("sin", sin),
    MATH("cos", cos),
    MATH("tan", tan),
    MATH("asin", asin),
    MATH("acos", acos),
    MATH("atan", atan),
    MATH("sinh", sinh),
    MATH("cosh", cosh),
    MATH("tanh", tanh),
    MATH("asinh", asinh),
    MATH("acosh", acosh),
    MATH("atanh", atanh),
    MATH("deg", to_degrees),
    MATH("rad", to_radians),
};

/* Aggregation names are keywords and ignore case. Function names are case-sensitive. */
const struct promql_function *promql_function_named(struct bytes name)
{
    for (const struct promql_function *f = functions; f < functions + SQL_COUNT(functions); f++) {
        if ((f->flags & PROMQL_AGGREGATES) != 0 ? ascii_is_word(name, f->name)
                                                : bytes_equal(name, bytes_str(f->name))) {
            return f;
        }
    }
    return NULL;
}
