/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates from the buckets of a native histogram. Observations are taken to be spread evenly
 * within custom buckets and the zero bucket, and evenly in their logarithm within the others. */
#include "promql/values/promql_values.h"

/* Lists the buckets. If all other buckets are on one side of zero, the zero bucket is narrowed to
 * that side. */
static struct promql_buckets list_buckets(struct sql_arena *a, const struct metric_histogram *h)
{
    struct promql_buckets list = promql_histogram_buckets(a, h);
    if (list.count > 1 && list.items[0].side == 0) {
        list.items[0].lower = 0;
    }
    if (list.count > 1 && list.items[list.count - 1].side == 0) {
        list.items[list.count - 1].upper = 0;
    }
    return list;
}

static bool is_linear(const struct metric_histogram *h, const struct promql_bucket *b)
{
    return promql_is_custom(h) || b->side == 0;
}

/* Returns a bucket's lower bound. The lowest custom bucket starts at zero if its upper bound is
 * positive. */
static double lower_end(const struct metric_histogram *h, const struct promql_bucket *b)
{
    return promql_is_custom(h) && b->lower == -INFINITY && b->upper > 0 ? 0 : b->lower;
}

/* Returns the value below which the fraction 'share' of a finite bucket's observations lies. */
static double value_at(const struct metric_histogram *h, const struct promql_bucket *b,
                       double share)
{
    if (is_linear(h, b)) {
        return lower_end(h, b) + ((b->upper - lower_end(h, b)) * share);
    }
    double from = log2(fabs(b->lower));
    double to = log2(fabs(b->upper));
    return b->side > 0 ? exp2(from + ((to - from) * share))
                       : -exp2(to + ((from - to) * (1 - share)));
}

/* Returns the fraction of a bucket's observations that are at most 'value'. */
static double share_below(const struct metric_histogram *h, const struct promql_bucket *b,
                          double value)
{
    double lower = lower_end(h, b);
    if (value <= lower || value >= b->upper) {
        return value > lower;
    }
    if (lower == -INFINITY) {
        return 1;
    }
    if (is_linear(h, b)) {
        return (value - lower) / (b->upper - lower);
    }
    double from = log2(fabs(lower));
    return (log2(fabs(value)) - from) / (log2(fabs(b->upper)) - from);
}

static double total_of(struct promql_buckets list)
{
    double total = 0;
    for (size_t i = 0; i < list.count; i++) {
        total += list.items[i].count;
    }
    return total;
}

bool promql_histogram_has_nan(struct sql_arena *a, const struct metric_histogram *h)
{
    return isnan(h->sum) && total_of(promql_histogram_buckets(a, h)) < h->count;
}

double promql_histogram_quantile(struct sql_arena *a, const struct metric_histogram *h, double q)
{
    if (q < 0 || q > 1) {
        return q < 0 ? -INFINITY : INFINITY;
    }
    struct promql_buckets list = list_buckets(a, h);
    if (h->count == 0 || isnan(q) || list.count == 0) {
        return NAN;
    }
    /* Counting from the nearer end is more exact. NaN observations are above all buckets. */
    bool from_top = q >= 0.5 && !isnan(h->sum);
    double rank = (from_top ? 1 - q : q) * h->count;
    double seen = 0;
    const struct promql_bucket *b = list.items;
    for (size_t i = 0; i < list.count && (i == 0 || seen < rank); i++) {
        b = &list.items[from_top ? list.count - 1 - i : i];
        seen += b->count;
    }
    if (promql_is_custom(h) && lower_end(h, b) == -INFINITY) {
        return b->upper;
    }
    if (promql_is_custom(h) && b->upper == INFINITY && b->lower != -INFINITY) {
        return b->lower;
    }
    seen = fmin(seen, h->count);
    if (seen < rank) {
        return isnan(h->sum) ? NAN : b->upper;
    }
    return value_at(h, b, (from_top ? seen - rank : rank - (seen - b->count)) / b->count);
}

static double count_below(const struct metric_histogram *h, struct promql_buckets list,
                          double value)
{
    double count = 0;
    for (size_t i = 0; i < list.count; i++) {
        count += list.items[i].count * share_below(h, &list.items[i], value);
    }
    bool is_above_all = list.count == 0 || value >= list.items[list.count - 1].upper;
    return is_above_all && !isnan(h->sum) ? h->count : fmin(count, h->count);
}

double promql_histogram_fraction(struct sql_arena *a, const struct metric_histogram *h,
                                 double lower, double upper)
{
    if (h->count == 0 || isnan(lower) || isnan(upper)) {
        return NAN;
    }
    if (lower >= upper) {
        return 0;
    }
    struct promql_buckets list = list_buckets(a, h);
    return (count_below(h, list, upper) - count_below(h, list, lower)) / h->count;
}

static double middle_of(bool linear, double lower, double upper)
{
    return linear ? (lower + upper) / 2 : copysign(sqrt(lower * upper), lower + upper);
}

double promql_histogram_variance(struct sql_arena *a, const struct metric_histogram *h)
{
    struct promql_buckets list = promql_histogram_buckets(a, h);
    double mean = h->sum / h->count;
    double squares = 0;
    for (size_t i = 0; i < list.count; i++) {
        const struct promql_bucket *b = &list.items[i];
        double distance = middle_of(is_linear(h, b), b->lower, b->upper) - mean;
        squares += b->count * distance * distance;
    }
    return squares / h->count;
}

/* --- trimming --- */

/* Returns the fraction of a bucket that remains after trimming at 'cut'. Nothing is known about the
 * inside of an infinite bucket, so its observations are taken to be at the infinite end. */
static double share_kept(const struct metric_histogram *h, const struct promql_bucket *b,
                         double cut, bool keeps_lower)
{
    if (keeps_lower ? b->upper <= cut : b->lower >= cut) {
        return 1;
    }
    if (isnan(cut) || (keeps_lower ? b->lower >= cut : b->upper <= cut) ||
        (b->lower == -INFINITY && (b->upper == INFINITY || cut < lower_end(h, b)))) {
        return 0;
    }
    return keeps_lower ? share_below(h, b, cut) : 1 - share_below(h, b, cut);
}

/* Returns the midpoint of the part of a bucket that remains after trimming at 'cut'. */
static double middle_kept(const struct metric_histogram *h, const struct promql_bucket *b,
                          double cut, bool keeps_lower)
{
    double lower = keeps_lower ? lower_end(h, b) : fmax(lower_end(h, b), cut);
    double upper = keeps_lower ? fmin(b->upper, cut) : b->upper;
    if (lower == -INFINITY || upper == INFINITY) {
        return lower == -INFINITY ? upper : lower;
    }
    return middle_of(is_linear(h, b), lower, upper);
}

struct metric_histogram *promql_histogram_trim(struct sql_arena *a,
                                               const struct metric_histogram *h, double cut,
                                               bool keeps_lower)
{
    struct promql_buckets list = list_buckets(a, h);
    struct metric_histogram *out = promql_histogram_copy(a, h);
    size_t negative_count = 0;
    while (negative_count < list.count && list.items[negative_count].side < 0) {
        negative_count++;
    }
    out->negative.count = negative_count;
    out->positive.count = 0;
    bool is_trimmed = false;
    double count = 0;
    double sum = 0;
    for (size_t i = 0; i < list.count; i++) {
        const struct promql_bucket *b = &list.items[i];
        double share = share_kept(h, b, cut, keeps_lower);
        struct metric_bucket kept = {b->index, share > 0 ? b->count * share : 0};
        is_trimmed |= share < 1;
        count += kept.count;
        sum += share > 0 ? kept.count * middle_kept(h, b, cut, keeps_lower) : 0;
        if (b->side == 0) {
            out->zero_count = kept.count;
        } else if (b->side < 0) {
            out->negative.items[negative_count - 1 - i] = kept;
        } else {
            out->positive.items[out->positive.count++] = kept;
        }
    }
    if (is_trimmed) {
        out->count = count;
        out->sum = sum;
    }
    return out;
}
