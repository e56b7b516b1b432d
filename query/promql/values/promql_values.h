/* SPDX-License-Identifier: Apache-2.0 */
/* The values of PromQL: label sets, samples, series and native histograms.
 *
 * A label set is one string, so that it can be hashed, compared and copied as a whole:
 *
 *   labels:  (name blob | value blob) ...     sorted by name, without empty values
 *
 * All memory comes from arenas. Everything in sql/promql runs under a guard (sql_guard.h), and a
 * failure jumps out of the guard with longjmp(). */
#ifndef TIDEMARK_SQL_PROMQL_VALUES_PROMQL_VALUES_H
#define TIDEMARK_SQL_PROMQL_VALUES_PROMQL_VALUES_H

#include <math.h>

#include "base/check.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "tsdb/metrics/metric_histogram.h"
#include "tsdb/metrics/metric_labels.h"
#include "tsdb/metrics/metric_tables.h"

#define PROMQL_NAME bytes_str("__name__")

/* Aborts the query by jumping out of sql_guard_run(). 'c' must already hold the error. */
_Noreturn void promql_leave(struct sql_context *c);
/* Calls promql_leave() if the statement has failed or is interrupted. */
void promql_check(struct sql_context *c);
_Noreturn void promql_fail(struct sql_context *c, const char *state, const char *format, ...)
    ERR_FORMAT(3, 4);

/* An SQL_CHECK that leaves the guard if the fact does not hold. */
#define PROMQL_ASSERT(context, fact) (SQL_CHECK(context, fact) ? (void)0 : promql_leave(context))

/* --- promql_labels.c. A list of names has items of struct bytes. --- */

struct bytes promql_copy(struct sql_arena *a, struct bytes text);

/* Consumes one length-prefixed name or value from *rest. */
static inline struct bytes promql_labels_take(struct bytes *rest)
{
    size_t size = 0;
    const uint8_t *p = rest->data;
    unsigned shift = 0;
    for (; *p >= 0x80; shift += 7) {
        size |= (size_t)(*p++ & 0x7f) << shift;
    }
    size |= (size_t)*p++ << shift;
    *rest = bytes_of(p + size, rest->size - size - (size_t)(p - rest->data));
    return bytes_of(p, size);
}

/* Consumes the next label from *rest. Returns false at the end. */
static inline bool promql_labels_next(struct bytes *rest, struct metric_label *out)
{
    if (rest->size == 0) {
        return false;
    }
    out->name = promql_labels_take(rest);
    out->value = promql_labels_take(rest);
    return true;
}

struct bytes promql_labels_pack(struct sql_arena *a, const struct metric_labels *sorted);
/* Fast path that builds a label set from stored tags. Returns false if they are not in the form
 * that remote write produces, or if their JSON has escapes or is not ASCII. */
bool promql_labels_of_plain_tags(struct sql_arena *a, const struct bytes tags[METRIC_TAG_COUNT],
                                 struct bytes *out);
/* Empty if the label is absent. */
struct bytes promql_labels_get(struct bytes labels, struct bytes name);
/* An empty value removes the label. */
struct bytes promql_labels_set(struct sql_arena *a, struct bytes labels, struct bytes name,
                               struct bytes value);
struct bytes promql_labels_drop_name(struct sql_arena *a, struct bytes labels);
/* Keeps only the labels in 'names' if 'keeps' is set. Otherwise drops them. */
struct bytes promql_labels_filter(struct sql_arena *a, struct bytes labels, struct sql_list names,
                                  bool keeps);
bool promql_names_have(struct sql_list names, struct bytes name);
bool promql_labels_are_sorted(struct bytes labels);
int promql_labels_compare(struct bytes a, struct bytes b);

/* --- promql_map.c: a hash map that keeps insertion order. Initialize it as {.arena = a}. --- */

struct promql_entry {
    struct bytes key;
    void *value;
};

struct promql_map {
    struct sql_arena *arena;
    struct sql_list entries; /* after a caller has reordered them, no key can be looked up */
    struct promql_slot *slots;
    size_t slot_count;
};

void *promql_map_get(const struct promql_map *m, struct bytes key); /* NULL if the key is absent */
/* Finds or adds an entry. A new entry has a copy of the key and a NULL value. */
struct promql_entry *promql_map_put(struct promql_map *m, struct bytes key);

static inline struct promql_entry *promql_map_at(const struct promql_map *m, size_t index)
{
    return m->entries.items[index];
}

/* --- promql_series.c --- */

/* A float or histogram sample. 'value' is the stale marker for a missing sample, and 0 for a
 * histogram. */
struct promql_sample {
    double value;
    const struct metric_histogram *histogram;
};

#define PROMQL_NONE ((struct promql_sample){metric_value_of(METRIC_STALE_BITS), NULL})

/* Stored samples, or the results at consecutive steps of a grid. The times of results point into
 * those of the grid, and the other steps have no sample. */
struct promql_series {
    struct bytes labels;
    size_t count;
    const int64_t *times; /* ascending, in milliseconds */
    double *values;
    const struct metric_histogram **histograms; /* NULL if the series has no histograms */
};

/* The times at which an expression is evaluated. */
struct promql_grid {
    const int64_t *times;
    size_t count;
};

static inline struct promql_sample promql_float(double value)
{
    return (struct promql_sample){value, NULL};
}

/* NULL gives a missing sample. */
static inline struct promql_sample promql_histogram(const struct metric_histogram *h)
{
    return h != NULL ? (struct promql_sample){0, h} : PROMQL_NONE;
}

static inline bool promql_has(const struct promql_series *s, size_t i)
{
    return !metric_value_is_stale(s->values[i]);
}

static inline struct promql_sample promql_at(const struct promql_series *s, size_t i)
{
    return (struct promql_sample){s->values[i], s->histograms != NULL ? s->histograms[i] : NULL};
}

static inline bool promql_has_float(const struct promql_series *s, size_t i)
{
    return promql_has(s, i) && (s->histograms == NULL || s->histograms[i] == NULL);
}

/* Borrows the histogram. */
static inline void promql_set(struct sql_arena *a, struct promql_series *s, size_t i,
                              struct promql_sample sample)
{
    s->values[i] = sample.value;
    if (sample.histogram != NULL && s->histograms == NULL) {
        s->histograms = sql_new(a, s->count, sizeof(void *));
    }
    if (s->histograms != NULL) {
        s->histograms[i] = sample.histogram;
    }
}

struct promql_grid promql_grid_make(struct sql_arena *a, int64_t start_ms, int64_t end_ms,
                                    int64_t step_ms);
/* Creates a series whose samples are all missing. Borrows 'labels'. */
struct promql_series *promql_series_new(struct sql_arena *a, struct bytes labels,
                                        struct promql_grid grid);
bool promql_series_times_rise(const struct promql_series *s);
/* Returns some steps of 's', which it borrows. */
struct promql_series promql_series_part(const struct promql_series *s, size_t first, size_t count);
/* Returns 's' without its missing samples. The result borrows from 's'. */
struct promql_series promql_series_compact(struct sql_arena *a, const struct promql_series *s);
/* Returns a deep copy. */
struct promql_series *promql_series_copy(struct sql_arena *a, const struct promql_series *s);
/* Copies a series into 'vector', a map from labels to struct promql_series, merging it with any
 * series that has equal labels. Returns false if both have a sample at the same step. */
bool promql_series_merge(struct promql_map *vector, const struct promql_series *s,
                         struct promql_grid grid);
void promql_series_sort(struct sql_list series); /* by labels */

/* --- promql_held.c: memory for the steps in which a series lives, not for the whole grid --- */

/* Consecutive steps of a grid. */
struct promql_steps {
    size_t first;
    size_t count;
};

/* The steps that a series on the grid includes. */
static inline struct promql_steps promql_steps_of(const struct promql_series *s,
                                                  struct promql_grid grid)
{
    return (struct promql_steps){(size_t)(s->times - grid.times), s->count};
}

static inline struct promql_grid promql_grid_part(struct promql_grid grid,
                                                  struct promql_steps steps)
{
    return (struct promql_grid){grid.times + steps.first, steps.count};
}

/* The fewest consecutive steps that include both. 'a' may be empty. */
struct promql_steps promql_steps_unite(struct promql_steps a, struct promql_steps b);
/* Returns the part of 's' from its first to its last sample. */
struct promql_series promql_series_trim(const struct promql_series *s);

/* An item for each of some steps. Zero-initialize it. */
struct promql_strip {
    struct promql_steps steps;
    void *items;
};

/* Adds zeroed items until the strip includes 'steps', and returns the item of the first of them. */
void *promql_strip_cover(struct sql_arena *a, struct promql_strip *s, size_t item_size,
                         struct promql_steps steps, size_t step_count);

static inline struct promql_sample promql_at_step(const struct promql_series *s,
                                                  struct promql_grid grid, size_t step)
{
    size_t first = promql_steps_of(s, grid).first;
    return step >= first && step - first < s->count ? promql_at(s, step - first) : PROMQL_NONE;
}

static inline bool promql_is_float(struct promql_sample s)
{
    return s.histogram == NULL && !metric_value_is_stale(s.value);
}

/* Adds missing samples until the series includes 'steps'. Returns the index of the first of them. */
size_t promql_series_cover(struct sql_arena *a, struct promql_series *s, struct promql_steps steps,
                           struct promql_grid grid);

/* --- promql_histograms.c. A histogram in an arena is immutable, and must not be released. --- */

struct promql_bucket {
    double lower;
    double upper;
    double count;
    int32_t index;
    int side; /* -1, 0 for the zero bucket, or 1; custom buckets have 1 */
};

struct promql_buckets {
    struct promql_bucket *items; /* the non-empty buckets, in ascending order */
    size_t count;
};

static inline bool promql_is_custom(const struct metric_histogram *h)
{
    return h->schema == METRIC_SCHEMA_CUSTOM;
}

struct metric_histogram *promql_histogram_copy(struct sql_arena *a,
                                               const struct metric_histogram *h);
/* Copies 'from' into 'to', reusing the arrays of 'to' if they are large enough. Zero-initialize
 * 'to' before its first use. */
void promql_histogram_assign(struct sql_arena *a, struct metric_histogram *to,
                             const struct metric_histogram *from);
struct promql_buckets promql_histogram_buckets(struct sql_arena *a,
                                               const struct metric_histogram *h);
/* Applies 'apply' to the counts and sums of 'x' and 'y', in their finest common bucket layout.
 * Returns NULL if only one of them has custom buckets. The result has the reset hint of 'x'. */
struct metric_histogram *promql_histogram_combine(struct sql_arena *a,
                                                  const struct metric_histogram *x,
                                                  const struct metric_histogram *y,
                                                  double (*apply)(double x, double y));
/* Applies 'apply' to each count and the sum, with 'operand' on the right. */
struct metric_histogram *promql_histogram_scale(struct sql_arena *a,
                                                const struct metric_histogram *h,
                                                double (*apply)(double x, double y),
                                                double operand);
bool promql_histogram_same_bounds(const struct metric_histogram *x,
                                  const struct metric_histogram *y);
bool promql_histogram_equal(const struct metric_histogram *x, const struct metric_histogram *y);
/* Whether a counter reset must have occurred between 'before' and 'after'. */
bool promql_histogram_is_reset(struct sql_arena *a, const struct metric_histogram *before,
                               const struct metric_histogram *after);

double promql_add(double x, double y);
double promql_subtract(double x, double y);
double promql_multiply(double x, double y);
double promql_divide(double x, double y);

/* --- promql_estimates.c: what buckets tell about the observations --- */

/* Whether the histogram has NaN observations, which are in its count but in no bucket. */
bool promql_histogram_has_nan(struct sql_arena *a, const struct metric_histogram *h);
double promql_histogram_quantile(struct sql_arena *a, const struct metric_histogram *h, double q);
double promql_histogram_fraction(struct sql_arena *a, const struct metric_histogram *h,
                                 double lower, double upper);
double promql_histogram_variance(struct sql_arena *a, const struct metric_histogram *h);
/* Keeps the observations on one side of 'cut'. */
struct metric_histogram *promql_histogram_trim(struct sql_arena *a,
                                               const struct metric_histogram *h, double cut,
                                               bool keeps_lower);

/* --- promql_text.c: values as Prometheus prints them --- */

/* Selects when a number is printed with an exponent. Each form uses the fewest digits that read
 * back exactly. */
enum promql_number_form {
    PROMQL_NUMBER_PLAIN,   /* never an exponent */
    PROMQL_NUMBER_JSON,    /* an exponent below 1e-6 and from 1e21 on */
    PROMQL_NUMBER_GENERAL, /* an exponent below 1e-4 and from 1e6 on */
};

struct json_writer;

void promql_put_number(struct buf *out, double value, enum promql_number_form form);
/* These three return terminated texts, for messages and label values. */
const char *promql_quote(struct sql_arena *a, struct bytes text);
const char *promql_print_labels(struct sql_arena *a, struct bytes labels);
const char *promql_print_sample(struct sql_arena *a, struct promql_sample sample);
void promql_json_labels(struct json_writer *j, struct bytes labels);
/* Writes the number as a JSON string. */
void promql_json_number(struct json_writer *j, double value);
void promql_json_histogram(struct sql_arena *a, struct json_writer *j,
                           const struct metric_histogram *h);

static inline bool promql_is_character(uint32_t code)
{
    return code < 0xd800 || (code > 0xdfff && code <= 0x10ffff);
}

/* Returns false unless the entire text is a number. */
bool promql_read_number(struct bytes text, double *out);

#endif
