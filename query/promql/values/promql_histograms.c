/* SPDX-License-Identifier: Apache-2.0 */
/* Arithmetic and comparisons of native histograms. */
#include <float.h>

#include "base/text/calendar.h"
#include "promql/values/promql_values.h"

/* Beyond this exponent, a power of two is zero or infinite as a double. */
enum { EXPONENT_MAX = 2 * DBL_MAX_EXP };

double promql_add(double x, double y)
{
    return x + y;
}

double promql_subtract(double x, double y)
{
    return x - y;
}

double promql_multiply(double x, double y)
{
    return x * y;
}

double promql_divide(double x, double y)
{
    return x / y;
}

/* --- copies --- */

static void assign_side(struct sql_arena *a, struct metric_buckets *to,
                        const struct metric_buckets *from)
{
    if (to->capacity < from->count) {
        to->capacity = from->count > 2 * to->capacity ? from->count : 2 * to->capacity;
        to->items = sql_take(a, to->capacity * sizeof *to->items);
    }
    to->count = from->count;
    if (from->count > 0) {
        memcpy(to->items, from->items, from->count * sizeof *to->items);
    }
}

void promql_histogram_assign(struct sql_arena *a, struct metric_histogram *to,
                             const struct metric_histogram *from)
{
    struct metric_histogram old = *to;
    assign_side(a, &old.positive, &from->positive);
    assign_side(a, &old.negative, &from->negative);
    if (old.bound_capacity < from->bound_count) {
        old.bound_capacity = from->bound_count;
        old.bounds = sql_take(a, from->bound_count * sizeof *old.bounds);
    }
    if (from->bound_count > 0) {
        memcpy(old.bounds, from->bounds, from->bound_count * sizeof *old.bounds);
    }
    *to = *from;
    to->positive = old.positive;
    to->negative = old.negative;
    to->bounds = old.bounds;
    to->bound_capacity = old.bound_capacity;
}

struct metric_histogram *promql_histogram_copy(struct sql_arena *a,
                                               const struct metric_histogram *h)
{
    struct metric_histogram *copy = sql_new(a, 1, sizeof *copy);
    promql_histogram_assign(a, copy, h);
    return copy;
}

/* --- bounds --- */

static double power_of_two(double factor, int64_t exponent)
{
    exponent = exponent > EXPONENT_MAX ? EXPONENT_MAX : exponent;
    return ldexp(factor, exponent < -EXPONENT_MAX ? -EXPONENT_MAX : (int)exponent);
}

/* Returns the upper bound of the positive bucket 'index'. */
static double bound_of(const struct metric_histogram *h, int64_t index)
{
    if (promql_is_custom(h)) {
        if (index < 0) {
            return -INFINITY;
        }
        return (size_t)index < h->bound_count ? h->bounds[index] : INFINITY;
    }
    int64_t parts = h->schema > 0 ? INT64_C(1) << h->schema : 1;
    int64_t scaled = h->schema < 0 ? index * (INT64_C(1) << -h->schema) : index;
    if (scaled == DBL_MAX_EXP * parts) {
        return DBL_MAX; /* only infinite observations are in the next bucket */
    }
    return power_of_two(exp2((double)calendar_floor_rest(scaled, parts) / (double)parts),
                        calendar_floor_div(scaled, parts));
}

static void list_bucket(struct promql_buckets *out, const struct metric_histogram *h,
                        struct metric_bucket b, int side)
{
    if (b.count == 0) {
        return;
    }
    double inner = bound_of(h, (int64_t)b.index - 1);
    double outer = bound_of(h, b.index);
    if (!promql_is_custom(h) && inner < h->zero_threshold) {
        inner = h->zero_threshold;
    }
    out->items[out->count++] = side > 0
                                   ? (struct promql_bucket){inner, outer, b.count, b.index, 1}
                                   : (struct promql_bucket){-outer, -inner, b.count, b.index, -1};
}

struct promql_buckets promql_histogram_buckets(struct sql_arena *a,
                                               const struct metric_histogram *h)
{
    size_t count = h->negative.count + 1 + h->positive.count;
    struct promql_buckets out = {sql_take(a, count * sizeof *out.items), 0};
    for (size_t i = h->negative.count; i-- > 0;) {
        list_bucket(&out, h, h->negative.items[i], -1);
    }
    if (h->zero_count != 0 && !promql_is_custom(h)) {
        out.items[out.count++] =
            (struct promql_bucket){-h->zero_threshold, h->zero_threshold, h->zero_count, 0, 0};
    }
    for (size_t i = 0; i < h->positive.count; i++) {
        list_bucket(&out, h, h->positive.items[i], 1);
    }
    return out;
}

bool promql_histogram_same_bounds(const struct metric_histogram *x,
                                  const struct metric_histogram *y)
{
    bool same = x->bound_count == y->bound_count;
    for (size_t i = 0; same && i < x->bound_count; i++) {
        same = x->bounds[i] == y->bounds[i];
    }
    return same;
}

/* --- a common layout --- */

/* If the zero threshold 'threshold' would split a non-empty bucket, returns that bucket's upper
 * bound. Otherwise returns 'threshold'. */
static double widen(const struct metric_histogram *h, double threshold)
{
    const struct metric_buckets *sides[] = {&h->positive, &h->negative};
    for (size_t s = 0; s < SQL_COUNT(sides) && threshold != h->zero_threshold; s++) {
        for (size_t i = 0; i < sides[s]->count; i++) {
            struct metric_bucket b = sides[s]->items[i];
            if (b.count != 0 && bound_of(h, (int64_t)b.index - 1) < threshold &&
                bound_of(h, b.index) > threshold) {
                return bound_of(h, b.index);
            }
        }
    }
    return threshold;
}

static void move_into_zero(struct metric_histogram *h, struct metric_buckets *side,
                           double threshold)
{
    while (threshold != h->zero_threshold && side->count > 0 &&
           bound_of(h, (int64_t)side->items[0].index - 1) < threshold) {
        h->zero_count += side->items[0].count;
        side->items++;
        side->count--;
    }
}

static const struct metric_histogram *coarsen(struct sql_arena *a, const struct metric_histogram *h,
                                              int32_t schema, double threshold)
{
    if (h->schema == schema && h->zero_threshold == threshold) {
        return h;
    }
    struct metric_histogram *out = promql_histogram_copy(a, h);
    move_into_zero(out, &out->positive, threshold);
    move_into_zero(out, &out->negative, threshold);
    out->zero_threshold = threshold;
    if (out->schema != schema) {
        metric_histogram_reduce(out, schema);
    }
    return out;
}

/* Returns a copy of 'h' with only the custom bucket bounds that 'other' also has. */
static const struct metric_histogram *share_bounds(struct sql_arena *a,
                                                   const struct metric_histogram *h,
                                                   const struct metric_histogram *other)
{
    struct metric_histogram *out = promql_histogram_copy(a, h);
    int32_t *places = sql_take(a, (h->bound_count + 1) * sizeof *places);
    out->bound_count = 0;
    for (size_t i = 0, k = 0; i < h->bound_count; i++) {
        places[i] = (int32_t)out->bound_count;
        while (k < other->bound_count && other->bounds[k] < h->bounds[i]) {
            k++;
        }
        if (k < other->bound_count && other->bounds[k] == h->bounds[i]) {
            out->bounds[out->bound_count++] = h->bounds[i];
        }
    }
    places[h->bound_count] = (int32_t)out->bound_count;
    struct metric_buckets *side = &out->positive;
    side->count = 0;
    for (size_t i = 0; i < h->positive.count; i++) {
        struct metric_bucket b = h->positive.items[i];
        if (side->count > 0 && side->items[side->count - 1].index == places[b.index]) {
            side->items[side->count - 1].count += b.count;
        } else {
            side->items[side->count++] = (struct metric_bucket){places[b.index], b.count};
        }
    }
    return out;
}

static bool align(struct sql_arena *a, const struct metric_histogram **x,
                  const struct metric_histogram **y)
{
    if (promql_is_custom(*x) != promql_is_custom(*y)) {
        return false;
    }
    if (promql_is_custom(*x)) {
        if (!promql_histogram_same_bounds(*x, *y)) {
            *x = share_bounds(a, *x, *y);
            *y = share_bounds(a, *y, *x);
        }
        return true;
    }
    double threshold = fmax((*x)->zero_threshold, (*y)->zero_threshold);
    double wider = widen(*x, widen(*y, threshold));
    while (wider > threshold) {
        sql_charge(((*x)->positive.count + (*y)->positive.count + 1) * SQL_WORK_STEP);
        threshold = wider;
        wider = widen(*x, widen(*y, threshold));
    }
    int32_t schema = (*x)->schema < (*y)->schema ? (*x)->schema : (*y)->schema;
    *x = coarsen(a, *x, schema, threshold);
    *y = coarsen(a, *y, schema, threshold);
    return true;
}

/* Iterates over two bucket lists together, visiting each index that occurs in either. */
struct pairing {
    struct metric_buckets x;
    struct metric_buckets y;
    int32_t index;
    double counts[2];
};

static double take_count(struct metric_buckets *side, int32_t index)
{
    if (side->count == 0 || side->items[0].index != index) {
        return 0;
    }
    side->count--;
    return side->items++->count;
}

static bool next_pair(struct pairing *p)
{
    if (p->x.count == 0 && p->y.count == 0) {
        return false;
    }
    bool from_x = p->y.count == 0 || (p->x.count > 0 && p->x.items->index < p->y.items->index);
    p->index = from_x ? p->x.items->index : p->y.items->index;
    p->counts[0] = take_count(&p->x, p->index);
    p->counts[1] = take_count(&p->y, p->index);
    return true;
}

/* --- arithmetic --- */

static struct metric_buckets combine_side(struct sql_arena *a, struct metric_buckets x,
                                          struct metric_buckets y,
                                          double (*apply)(double x, double y))
{
    struct metric_buckets out = {.items = sql_take(a, (x.count + y.count) * sizeof *out.items)};
    for (struct pairing p = {.x = x, .y = y}; next_pair(&p);) {
        double count = apply(p.counts[0], p.counts[1]);
        if (count != 0) {
            out.items[out.count++] = (struct metric_bucket){p.index, count};
        }
    }
    return out;
}

struct metric_histogram *promql_histogram_combine(struct sql_arena *a,
                                                  const struct metric_histogram *x,
                                                  const struct metric_histogram *y,
                                                  double (*apply)(double x, double y))
{
    if (!align(a, &x, &y)) {
        return NULL;
    }
    struct metric_histogram *out = sql_take(a, sizeof *out);
    *out = *x;
    out->count = apply(x->count, y->count);
    out->sum = apply(x->sum, y->sum);
    out->zero_count = apply(x->zero_count, y->zero_count);
    out->positive = combine_side(a, x->positive, y->positive, apply);
    out->negative = combine_side(a, x->negative, y->negative, apply);
    return out;
}

struct metric_histogram *promql_histogram_scale(struct sql_arena *a,
                                                const struct metric_histogram *h,
                                                double (*apply)(double x, double y), double operand)
{
    struct metric_histogram *out = promql_histogram_copy(a, h);
    out->count = apply(h->count, operand);
    out->sum = apply(h->sum, operand);
    out->zero_count = apply(h->zero_count, operand);
    if (apply == promql_divide && operand == 0) {
        out->positive.count = 0;
        out->negative.count = 0;
    }
    for (size_t i = 0; i < out->positive.count; i++) {
        out->positive.items[i].count = apply(out->positive.items[i].count, operand);
    }
    for (size_t i = 0; i < out->negative.count; i++) {
        out->negative.items[i].count = apply(out->negative.items[i].count, operand);
    }
    out->reset_hint = operand < 0 ? METRIC_RESET_GAUGE : out->reset_hint;
    return out;
}

/* --- comparisons --- */

static bool differs(double x, double y)
{
    return x != y && !(isnan(x) && isnan(y));
}

static bool falls(double before, double after)
{
    return after < before;
}

/* Whether the test holds for any pair of counts. */
static bool any_count(const struct metric_histogram *x, const struct metric_histogram *y,
                      bool (*test)(double x, double y))
{
    bool found = test(x->count, y->count) || test(x->zero_count, y->zero_count);
    sql_charge((x->positive.count + x->negative.count + 1) * SQL_WORK_STEP);
    for (struct pairing p = {.x = x->positive, .y = y->positive}; !found && next_pair(&p);) {
        found = test(p.counts[0], p.counts[1]);
    }
    for (struct pairing p = {.x = x->negative, .y = y->negative}; !found && next_pair(&p);) {
        found = test(p.counts[0], p.counts[1]);
    }
    return found;
}

bool promql_histogram_equal(const struct metric_histogram *x, const struct metric_histogram *y)
{
    return x->schema == y->schema && x->zero_threshold == y->zero_threshold &&
           !differs(x->sum, y->sum) && promql_histogram_same_bounds(x, y) &&
           !any_count(x, y, differs);
}

bool promql_histogram_is_reset(struct sql_arena *a, const struct metric_histogram *before,
                               const struct metric_histogram *after)
{
    int32_t schema = after->schema;
    double threshold = after->zero_threshold;
    /* Without a reset, a counter's bucket resolution can only decrease, so a finer layout also
     * means a reset. */
    return !align(a, &before, &after) || after->schema != schema ||
           after->zero_threshold != threshold || any_count(before, after, falls);
}
