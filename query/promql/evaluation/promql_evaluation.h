/* SPDX-License-Identifier: Apache-2.0 */
/* The evaluation of a PromQL tree.
 *
 * A node is evaluated for all evaluation times (the grid) at once, and passes one series after
 * another to its parent. A scalar is one series without labels. So a sum of rates holds one series
 * of samples and the sums of its groups, and nothing else. A series includes only the steps from its
 * first to its last sample, so a short-lived one takes little time and memory on a long grid.
 *
 *   storage ──► window ──► function ──► aggregation ──► result
 *
 * A node that must see all its input collects it, as topk() and one side of an operator do. Where a
 * node may give two series the same labels, its output is collected and merged. */
#ifndef TIDEMARK_SQL_PROMQL_EVALUATION_PROMQL_EVALUATION_H
#define TIDEMARK_SQL_PROMQL_EVALUATION_PROMQL_EVALUATION_H

#include "promql/stored/promql_history.h"

enum promql_level { PROMQL_WARNING, PROMQL_INFO, PROMQL_LEVEL_COUNT };

struct promql_result {
    enum promql_type type;
    struct bytes text;      /* the value of a string result */
    struct sql_list series; /* of struct promql_series, none of them empty; a scalar has one */
    struct sql_list notes[PROMQL_LEVEL_COUNT]; /* warning and info messages, as C strings */
    const char *omission;    /* a warning which says that expired samples are missing, or NULL */
    const char *inexactness; /* a warning which says that a stored bucket is cut, or NULL */
};

/* The result lives in the arena. */
struct promql_result promql_evaluate(struct sql_arena *a, const struct promql_request *request,
                                     const struct promql_node *root);

/* --- between the files of the evaluator --- */

struct promql_evaluator {
    const struct promql_request *request;
    /* Maps each message to its position in the query text. */
    struct promql_map notes[PROMQL_LEVEL_COUNT];
    const char *omission; /* this and the next are as in the result */
    const char *inexactness;
    bool is_ordered; /* a function has chosen the order of series */
    /* A selector whose series have already been looked up; may be NULL. */
    const struct promql_node *selected;
    struct sql_list stored; /* struct promql_stored: the series that 'selected' matches */
    /* The materialized views that cover the expired samples of those series. */
    struct promql_views views;
};

struct promql_sink {
    void (*take)(void *self, const struct promql_series *s); /* borrows 's', which has a sample */
    void *self;
};

/* The evaluation of one node. */
struct promql_task {
    struct promql_evaluator *evaluator;
    const struct promql_node *node;
    struct promql_grid grid;
    struct promql_sink sink;
    struct sql_arena *arena;   /* lives as long as the task */
    struct sql_arena *scratch; /* reset after each input series */
};

/* Evaluates a scalar or a vector on the task's grid. */
void promql_each(struct promql_task *t, const struct promql_node *n, struct promql_sink sink);
/* Evaluates 'n' and returns all its series as a list of struct promql_series in the task's arena. */
struct sql_list promql_collect(struct promql_task *t, const struct promql_node *n);
const double *promql_scalar(struct promql_task *t, const struct promql_node *n);

/* Allocates an empty output series for some steps of the task's grid, in its scratch arena. */
static inline struct promql_series *promql_begin(struct promql_task *t, struct bytes labels,
                                                 struct promql_steps steps)
{
    return promql_series_new(t->scratch, labels, promql_grid_part(t->grid, steps));
}

static inline struct promql_series *promql_begin_scalar(struct promql_task *t)
{
    return promql_series_new(t->scratch, (struct bytes){0}, t->grid);
}

/* Passes a series on the task's grid to the sink, unless it has no sample. */
void promql_emit(struct promql_task *t, const struct promql_series *s);

/* Adds a warning or info message to the response. Duplicates are dropped. */
void promql_note(struct promql_task *t, enum promql_level level, const struct promql_node *at,
                 const char *format, ...) ERR_FORMAT(4, 5);
/* Copies 'text', which may be NULL, to a warning of the evaluator that is not set yet. */
void promql_keep_first(struct promql_task *t, const char **warning, const char *text);
/* Like promql_note(), but appends the metric name to 'text' if 'labels' has one. */
void promql_note_metric(struct promql_task *t, enum promql_level level,
                        const struct promql_node *at, const char *text, struct bytes labels);
/* Evaluates the quantile argument 'n' at each step, and warns of values outside 0 to 1. */
const double *promql_quantiles(struct promql_task *t, const struct promql_node *n);

#define PROMQL_MIXED_TYPES "encountered a mix of histograms and floats"
#define PROMQL_MIXED_SCHEMAS                                                                       \
    "vector contains a mix of histograms with exponential and custom buckets schemas"

/* --- promql_slices.c: several cores --- */

/* Work that folds the series of a node into a map in the task's arena. */
struct promql_folding {
    const struct promql_node *input;
    void (*fold)(struct promql_task *t, struct promql_map *out);
    /* Adds the map of later series. It may adopt that map's arena. */
    void (*merge)(struct promql_task *t, struct promql_map *out, const struct promql_map *later);
};

void promql_fold_in_slices(struct promql_task *t, const struct promql_folding *folding,
                           struct promql_map *out);

/* --- promql_windows.c: selectors and subqueries --- */

/* The samples of one series in the range that ends at one evaluation time. A window is never
 * empty. */
struct promql_window {
    struct promql_task *task;
    const struct promql_node *node; /* the range selector or subquery */
    /* samples.histograms is NULL unless the window contains a histogram. */
    struct promql_series samples;
    size_t histogram_count;
    int64_t start_ms; /* exclusive */
    int64_t end_ms;
    int64_t time_ms;  /* the evaluation time */
    double parameter; /* the scalar argument of the function */
};

/* Returns the end of the window at 'step' in ms, after applying @ and offset. */
static inline int64_t promql_end_at(const struct promql_task *t, const struct promql_node *n,
                                    size_t step)
{
    return (n->has_at ? n->at_ms : t->grid.times[step]) - n->offset_ms;
}

/* Extends a period to the buckets of history that can overlap it. */
static inline struct promql_period promql_widen(struct promql_period p,
                                                const struct promql_views *views)
{
    return (struct promql_period){p.from_ms - views->width_ms, p.to_ms + views->width_ms};
}

/* The times of the samples that a selector or subquery needs on the task's grid. */
struct promql_period promql_period_of(const struct promql_task *t, const struct promql_node *n);
void promql_run_selector(struct promql_task *t);
/* Evaluates an instant selector, but outputs each sample's timestamp in seconds instead of its
 * value. */
void promql_each_time(struct promql_task *t, const struct promql_node *selector,
                      struct promql_sink sink);
/* Emits the samples of a range, at their own times. */
void promql_run_range(struct promql_task *t);
/* Runs a range function, calling its 'over' callback for each window. */
void promql_run_over_time(struct promql_task *t);

/* --- promql_sliding.c: all windows of a float series at once --- */

/* The samples from index 'first' up to 'end', which is excluded. */
struct promql_bounds {
    size_t first;
    size_t end;
};

/* The argument of a function's 'slide', whose time must not grow with the overlap of the windows.
 * The arrays have an item for each step of the task's grid. */
struct promql_sliding {
    struct promql_window all;           /* the whole series, without histograms */
    const struct promql_bounds *bounds; /* they only move forward, and may be empty */
    const double *parameters;           /* the scalar argument; NULL: there is none */
    double *results;                    /* missing samples at first */
    size_t count;
};

/* Describes a summary of consecutive samples, which can be joined with that of the next ones. */
struct promql_reducer {
    size_t size;
    /* The bounds are not empty. */
    void (*summarize)(const struct promql_sliding *s, struct promql_bounds b, void *out);
    void (*join)(const struct promql_sliding *s, void *earlier, const void *later);
    double (*conclude)(const struct promql_sliding *s, const void *summary, size_t step);
};

const struct promql_bounds *promql_find_bounds(const struct promql_window *all);
/* Sets the result of each window that has samples. */
void promql_reduce(const struct promql_sliding *s, const struct promql_reducer *r);
/* The 'over' of a function that takes only floats and has a 'slide'. */
struct promql_sample promql_over_floats(const struct promql_window *w);

void promql_slide_variance(const struct promql_sliding *s);   /* promql_moments.c */
void promql_slide_regression(const struct promql_sliding *s); /* promql_moments.c */
void promql_slide_quantile(const struct promql_sliding *s);   /* promql_quantiles.c */
/* promql_quantiles.c; it reorders 'values'. */
double promql_quantile_of(double q, double *values, size_t count);

/* --- promql_past.c: steps that reach into history --- */

enum promql_summary promql_summary_for(const struct promql_function *f);
/* Whether a range function can use spans. Others see only the first and last sample of each. */
bool promql_takes_spans(const struct promql_function *f, bool has_histograms);

/* How a step finds the latest sample. */
struct promql_latest {
    int64_t age_max_ms; /* exclusive */
    bool sees_stale;
    bool gives_times;
};

/* These two set the steps of 'out' that depend on h->spans, which must not be empty. 'all' holds
 * the rows after the spans. They return whether a step needs samples from within a span. */
bool promql_slide_spans(const struct promql_window *all, const struct promql_history *h,
                        struct promql_series *out);
bool promql_slide_latest(const struct promql_window *all, const struct promql_history *h,
                         struct promql_latest rule, struct promql_series *out);

/* --- promql_rates.c --- */

/* The part of a window from its first to its last sample. */
struct promql_coverage {
    struct promql_period period;
    double interval_count;
    double first; /* the first value, or the count of a histogram */
    double change;
};

/* The factor that extrapolates the change toward the edges of the window. */
double promql_extension_of(const struct promql_window *w, const struct promql_coverage *c);
double promql_divisor_of(const struct promql_window *w); /* the seconds of a rate(), or 1 */
/* Returns the change over two or more histograms. Warns and returns NULL if there is none. */
struct metric_histogram *promql_change_of_histograms(const struct promql_window *w);

enum promql_rate_variant { PROMQL_PER_RANGE, PROMQL_PER_SECOND };

/* rate(), increase() and delta(). */
struct promql_sample promql_over_change(const struct promql_window *w);
void promql_slide_change(const struct promql_sliding *s);
/* irate() and idelta(). */
struct promql_sample promql_over_last_change(const struct promql_window *w);
struct promql_sample promql_over_resets(const struct promql_window *w);
struct promql_sample promql_over_changes(const struct promql_window *w);
void promql_slide_events(const struct promql_sliding *s); /* resets() and changes() */
/* Interpolates the value at 'time_ms' between sample 'i' and the next. A counter that decreases is
 * assumed to have restarted at zero. */
struct promql_sample promql_interpolate(const struct promql_window *w, size_t i, int64_t time_ms,
                                        bool is_counter);

/* --- promql_statistics.c: what aggregations and the functions over time share --- */

enum promql_statistic {
    PROMQL_SUM,
    PROMQL_AVG,
    PROMQL_MIN,
    PROMQL_MAX,
    PROMQL_COUNT,
    PROMQL_GROUP,
    PROMQL_STDDEV,
    PROMQL_STDVAR,
};

struct promql_histogram_sum;

/* The running state of a statistic. Zero-initialize it. */
struct promql_accumulator {
    double count; /* the number of float samples; for COUNT and GROUP, of all samples */
    double value;
    union {
        double rounding_error;    /* SUM and AVG: what rounding has dropped from 'value' */
        double squared_distances; /* STDDEV and STDVAR: their sum, from the mean in 'value' */
    };
    struct promql_histogram_sum *histograms;
};

/* Adds a sample to the accumulator. Only SUM, AVG, COUNT and GROUP accept histograms. 'keep' is the
 * arena that owns the accumulator. */
void promql_accumulate(struct promql_task *t, struct sql_arena *keep, struct promql_accumulator *a,
                       struct promql_sample sample);
/* Adds each float of a series to the accumulator of its time. */
void promql_accumulate_floats(enum promql_statistic statistic, struct promql_accumulator *each,
                              const struct promql_series *s);
/* Merges more[i] into each[i] for i < count. No accumulator may hold histograms. */
void promql_merge_floats(const struct promql_task *t, struct promql_accumulator *each,
                         const struct promql_accumulator *more, size_t count);
/* Returns the accumulator's final value, which may live in the scratch arena. 'labels' supplies the
 * metric name for warnings. */
struct promql_sample promql_conclude(struct promql_task *t, const struct promql_accumulator *a,
                                     struct bytes labels);

struct promql_sample promql_over_first(const struct promql_window *w); /* promql_functions.c */
struct promql_sample promql_over_last(const struct promql_window *w);  /* promql_functions.c */
struct promql_sample promql_over_statistic(const struct promql_window *w);
void promql_slide_statistic(const struct promql_sliding *s); /* SUM, AVG, MIN and MAX */

/* --- the other kinds of nodes --- */

void promql_run_binary(struct promql_task *t);       /* promql_operators.c */
void promql_run_matching(struct promql_task *t);     /* promql_matching.c */
void promql_run_aggregate(struct promql_task *t);    /* promql_aggregates.c */
void promql_run_quantile(struct promql_task *t);     /* promql_aggregates.c */
void promql_run_count_values(struct promql_task *t); /* promql_aggregates.c */
/* promql_aggregates.c; the variant is 1 for topk and -1 for bottomk. */
void promql_run_top(struct promql_task *t);
void promql_run_sort(struct promql_task *t);               /* promql_aggregates.c */
void promql_run_label_replace(struct promql_task *t);      /* promql_relabeling.c */
void promql_run_label_join(struct promql_task *t);         /* promql_relabeling.c */
void promql_run_absent(struct promql_task *t);             /* promql_relabeling.c */
void promql_run_histogram_estimate(struct promql_task *t); /* promql_distributions.c */

/* Applies the binary operator of the task's node to two samples. It must not be a set operator. */
struct promql_sample promql_apply(struct promql_task *t, struct promql_sample left,
                                  struct promql_sample right);
/* Returns the string argument 'n'. Fails unless it is a valid label name. */
struct bytes promql_label_name(struct promql_task *t, const struct promql_node *n);
/* Appends 'rest', with $1 and $name replaced by the groups of the last match in 'source'. Stops once
 * 'out' has more than 'size_max' bytes. */
void promql_put_replacement(const struct sql_regex *r, struct bytes source, struct bytes rest,
                            size_t size_max, struct buf *out);

/* The labels by which the task's node groups or matches a series: by, without, on or ignoring. */
static inline struct bytes promql_group_of(struct promql_task *t, struct bytes labels)
{
    const struct promql_node *n = t->node;
    labels = promql_labels_filter(t->scratch, labels, n->labels, n->keeps_labels);
    return n->keeps_labels ? labels : promql_labels_drop_name(t->scratch, labels);
}

#endif
