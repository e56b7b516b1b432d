/* SPDX-License-Identifier: Apache-2.0 */
/* The evaluation of a PromQL tree.
 *
 * A node is evaluated for all times of a grid at once, and passes one series after another to its
 * parent. A scalar is one series without labels. So a sum of rates holds one series of samples and
 * the sums of its groups, and nothing else.
 *
 *   storage ──► window ──► function ──► aggregation ──► result
 *
 * A node that must see all its input collects it, as topk() and one side of an operator do. Where
 * a node may give two series the same labels, its output is collected and merged. */
#ifndef TIDEMARK_SQL_PROMQL_EVALUATION_PROMQL_EVALUATION_H
#define TIDEMARK_SQL_PROMQL_EVALUATION_PROMQL_EVALUATION_H

#include "promql/stored/promql_stored.h"

enum promql_level { PROMQL_WARNING, PROMQL_INFO, PROMQL_LEVEL_COUNT };

struct promql_result {
    enum promql_type type;
    struct bytes text;      /* of a string */
    struct sql_list series; /* of struct promql_series, none of them empty; a scalar has one */
    struct sql_list notes[PROMQL_LEVEL_COUNT]; /* terminated texts */
};

/* The result lives in the arena. */
struct promql_result promql_evaluate(struct sql_arena *a, const struct promql_request *request,
                                     const struct promql_node *root);

/* --- between the files of the evaluator --- */

struct promql_evaluator {
    const struct promql_request *request;
    struct promql_map notes[PROMQL_LEVEL_COUNT]; /* from the text to its position */
    bool is_ordered;                             /* a function has chosen the order of series */
    const struct promql_node *selected; /* a selector whose series are known; may be NULL */
    struct sql_list stored;             /* those series */
    struct promql_views views;          /* that have their expired samples */
};

struct promql_sink {
    void (*take)(void *self, const struct promql_series *s); /* borrows 's', which may be empty */
    void *self;
};

/* The evaluation of one node. */
struct promql_task {
    struct promql_evaluator *evaluator;
    const struct promql_node *node;
    struct promql_grid grid;
    struct promql_sink sink;
    struct sql_arena *arena;   /* lives as long as the task */
    struct sql_arena *scratch; /* is reset after each series that the task takes */
};

/* Evaluates a scalar or a vector on the task's grid. */
void promql_each(struct promql_task *t, const struct promql_node *n, struct promql_sink sink);
/* The same, as a list in the task's arena. */
struct sql_list promql_collect(struct promql_task *t, const struct promql_node *n);
const double *promql_scalar(struct promql_task *t, const struct promql_node *n);

/* A series of the task's grid in its scratch arena. */
static inline struct promql_series *promql_begin(struct promql_task *t, struct bytes labels)
{
    return promql_series_new(t->scratch, labels, t->grid);
}

static inline void promql_emit(struct promql_task *t, const struct promql_series *s)
{
    PROMQL_ASSERT(t->arena->context, t->node->type == PROMQL_MATRIX || s->count == t->grid.count);
    VERIFY(promql_labels_are_sorted(s->labels));
    VERIFY(promql_series_times_rise(s));
    t->sink.take(t->sink.self, s);
}

/* Adds a note to the response, once for each text. */
void promql_note(struct promql_task *t, enum promql_level level, const struct promql_node *at,
                 const char *format, ...) ERR_FORMAT(4, 5);
/* The same for 'text', which is followed by the metric name if the labels have one. */
void promql_note_metric(struct promql_task *t, enum promql_level level,
                        const struct promql_node *at, const char *text, struct bytes labels);
/* Warns of each quantile of that argument which is not from 0 to 1. */
const double *promql_quantiles(struct promql_task *t, const struct promql_node *n);

#define PROMQL_MIXED_TYPES "encountered a mix of histograms and floats"
#define PROMQL_MIXED_SCHEMAS                                                                       \
    "vector contains a mix of histograms with exponential and custom buckets schemas"

/* --- promql_windows.c: selectors and subqueries --- */

/* Where the samples of a series come from frozen buckets. */
struct promql_frozen {
    int64_t width_ms;
    const int64_t *times; /* of those samples, up to one width past the last window */
    size_t count;         /* 0: nowhere */
};

/* The samples of one series in the range before one time of the grid. It has at least one. */
struct promql_window {
    struct promql_task *task;
    const struct promql_node *node; /* that has the range */
    struct promql_series samples;   /* 'histograms' is NULL unless the window has one */
    struct promql_frozen frozen;
    size_t histogram_count;
    double folded_count; /* of the further samples that sums from buckets stand for */
    int64_t start_ms;    /* not included */
    int64_t end_ms;
    int64_t time_ms;  /* of the evaluation */
    double parameter; /* the scalar argument of the function */
    bool only_rises;  /* no float is less than the one before it; false may mean unknown */
};

/* The first sample from 'at' on that is later than the time. */
static inline size_t promql_skip_until(const struct promql_series *samples, size_t at,
                                       int64_t time_ms)
{
    while (at < samples->count && samples->times[at] <= time_ms) {
        at++;
    }
    return at;
}

/* The times of the samples that a selector or subquery needs on the task's grid. */
struct promql_period promql_period_of(const struct promql_task *t, const struct promql_node *n);
void promql_run_selector(struct promql_task *t);
/* The same, but each value is the time of its sample, in seconds. */
void promql_each_time(struct promql_task *t, const struct promql_node *selector,
                      struct promql_sink sink);
/* Emits the samples of a range, at their own times. */
void promql_run_range(struct promql_task *t);
/* Runs a function that has 'over'. */
void promql_run_over_time(struct promql_task *t);

/* --- promql_rates.c --- */

/* Does promql_over_change() for each time of 'out', in one loop. 'all' has a whole series of floats,
 * and a range with plain edges and without @. False: a counter has a reset, and nothing is done. */
bool promql_slide_changes(const struct promql_window *all, struct promql_series *out);
enum promql_rate_variant { PROMQL_PER_RANGE, PROMQL_PER_SECOND };

struct promql_sample promql_over_change(const struct promql_window *w);      /* rate(), ... */
struct promql_sample promql_over_last_change(const struct promql_window *w); /* irate(), ... */
struct promql_sample promql_over_resets(const struct promql_window *w);
struct promql_sample promql_over_changes(const struct promql_window *w);
/* The value at a time between sample 'i' and the next. A counter that falls has begun at zero. */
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

/* Starts as zeros. */
struct promql_accumulator {
    double count; /* of the floats; with COUNT and GROUP, of all samples */
    double value;
    union {
        double rounding_error;    /* SUM and AVG: what rounding has dropped from 'value' */
        double squared_distances; /* STDDEV and STDVAR: their sum, from the mean in 'value' */
    };
    struct promql_histogram_sum *histograms;
};

/* Only SUM, AVG, COUNT and GROUP take histograms. 'keep' is the arena of the accumulator. */
void promql_accumulate(struct promql_task *t, struct sql_arena *keep, struct promql_accumulator *a,
                       struct promql_sample sample);
/* Adds each float of a series to the accumulator of its time. */
void promql_accumulate_floats(enum promql_statistic statistic, struct promql_accumulator *each,
                              const struct promql_series *s);
/* Adds the accumulators of each time to others. None has histograms. */
void promql_merge_floats(const struct promql_task *t, struct promql_accumulator *each,
                         const struct promql_accumulator *more);
/* Notes name the metric of 'labels'. The result may be in the scratch arena. */
struct promql_sample promql_conclude(struct promql_task *t, const struct promql_accumulator *a,
                                     struct bytes labels);
double promql_quantile_of(double q, double *values, size_t count); /* sorts them */

struct promql_sample promql_over_statistic(const struct promql_window *w);
struct promql_sample promql_over_quantile(const struct promql_window *w);
struct promql_sample promql_over_regression(const struct promql_window *w);

/* --- the other kinds of nodes --- */

void promql_run_binary(struct promql_task *t);             /* promql_operators.c */
void promql_run_matching(struct promql_task *t);           /* promql_matching.c */
void promql_run_aggregate(struct promql_task *t);          /* promql_aggregates.c */
void promql_run_quantile(struct promql_task *t);           /* the same */
void promql_run_count_values(struct promql_task *t);       /* the same */
void promql_run_top(struct promql_task *t);                /* the same; the variant is 1 or -1 */
void promql_run_sort(struct promql_task *t);               /* the same */
void promql_run_label_replace(struct promql_task *t);      /* promql_relabeling.c */
void promql_run_label_join(struct promql_task *t);         /* the same */
void promql_run_absent(struct promql_task *t);             /* the same */
void promql_run_histogram_estimate(struct promql_task *t); /* promql_distributions.c */

/* Adds the input of an aggregation to its groups, which have an accumulator for each time. */
void promql_fold(struct promql_task *t, struct promql_map *groups);
void promql_fold_in_slices(struct promql_task *t, struct promql_map *groups); /* promql_slices.c */
/* The operator of the task's node, without a set operator. */
struct promql_sample promql_apply(struct promql_task *t, struct promql_sample left,
                                  struct promql_sample right);
/* Fails unless the argument can be the name of a label. */
struct bytes promql_label_name(struct promql_task *t, const struct promql_node *n);

#endif
