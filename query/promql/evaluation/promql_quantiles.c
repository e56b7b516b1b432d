/* SPDX-License-Identifier: Apache-2.0 */
/* Exact quantiles of floats, among which NaN is the least.
 *
 * A single quantile is found by quickselect. Windows that overlap much share two heaps instead: one
 * has the values up to the wanted rank and the other the rest, so the quantile lies between their
 * tops. Each sample enters and leaves the heaps once. */
#include "base/fast_path.h"
#include "base/random.h"
#include "promql/evaluation/promql_evaluation.h"

/* The heaps are faster if the average sample lies in more windows than this. */
enum { SELECTED_OVERLAP_MAX = 8 };

/* A quantile lies at 'weight' of the way from the sorted value 'index' to the next. */
struct rank {
    size_t index;
    double weight;
};

static bool is_valid(double q)
{
    return q >= 0 && q <= 1;
}

static double result_of_invalid(double q)
{
    return isnan(q) ? NAN : copysign(INFINITY, q);
}

static struct rank rank_of(double q, size_t count)
{
    double rank = q * (double)(count - 1);
    size_t index = (size_t)rank;
    return (struct rank){index, rank - (double)index};
}

static double interpolate(double lower, double upper, double weight)
{
    /* An infinite neighbor times 0 would give NaN. */
    return weight == 0 ? lower : (lower * (1 - weight)) + (upper * weight);
}

/* --- quickselect --- */

/* Moves NaN and the values below 'pivot' to the front without branching, and returns their end. */
static size_t partition(double *values, struct promql_bounds b, double pivot)
{
    sql_charge((b.end - b.first) * 4);
    size_t end = b.first;
    for (size_t i = b.first; i < b.end; i++) {
        double value = values[i];
        values[i] = values[end];
        values[end] = value;
        end += !(value >= pivot);
    }
    return end;
}

/* Returns the median of three random values, so that no order of the samples is slow. */
static double choose_pivot(const double *values, struct promql_bounds b, struct random *random)
{
    enum { BITS = 21, MASK = (1 << BITS) - 1 };
    uint64_t bits = random_u64(random);
    size_t count = b.end - b.first;
    double x = values[b.first + ((bits & MASK) * count >> BITS)];
    double y = values[b.first + ((bits >> BITS & MASK) * count >> BITS)];
    double z = values[b.first + ((bits >> 2 * BITS & MASK) * count >> BITS)];
    double low = x < y ? x : y;
    double high = x > y ? x : y;
    high = z < high ? z : high;
    return low > high ? low : high;
}

/* The bounds include the rank and no NaN. */
static double select_rank(double *values, struct promql_bounds b, struct rank rank)
{
    struct random random = random_seeded(b.end);
    double above = INFINITY; /* the least value after the bounds */
    while (b.end - b.first > 1) {
        double pivot = choose_pivot(values, b, &random);
        size_t middle = partition(values, b, pivot);
        if (rank.index < middle) {
            b.end = middle;
            above = pivot;
            continue;
        }
        if (middle == b.first) { /* the pivot is the least value, so split off its copies */
            middle = pivot < INFINITY ? partition(values, b, nextafter(pivot, INFINITY)) : b.end;
        }
        if (rank.index < middle) {
            break;
        }
        b.first = middle;
    }
    for (size_t i = rank.index + 1; i < b.end; i++) {
        above = values[i] < above ? values[i] : above;
    }
    return interpolate(values[rank.index], above, rank.weight);
}

double promql_quantile_of(double q, double *values, size_t count)
{
    if (!is_valid(q)) {
        return result_of_invalid(q);
    }
    struct rank rank = rank_of(q, count);
    struct promql_bounds numbers = {0, count};
    for (size_t i = 0; i < count; i++) {
        if (isnan(values[i])) {
            values[i] = values[numbers.first];
            values[numbers.first++] = NAN;
        }
    }
    return rank.index < numbers.first ? NAN : select_rank(values, numbers, rank);
}

static void select_in_windows(const struct promql_sliding *s, size_t count_max)
{
    double *copy = sql_take(s->all.task->scratch, count_max * sizeof *copy);
    for (size_t step = 0; step < s->count; step++) {
        size_t count = s->bounds[step].end - s->bounds[step].first;
        if (count > 0) {
            sql_charge(count * 4);
            memcpy(copy, s->all.samples.values + s->bounds[step].first, count * sizeof *copy);
            s->results[step] = promql_quantile_of(s->parameters[step], copy, count);
        }
    }
}

/* --- two heaps --- */

struct item {
    double key;
    size_t sample;
};

/* The least key is on top. */
struct heap {
    struct item *items;
    size_t count;
    size_t *places; /* for each sample of the window, its index in the heap that has it */
};

/* The numbers of a window. No value in 'lower' exceeds one in 'upper'. */
struct halves {
    const double *values;
    struct heap lower; /* its keys are the negated values */
    struct heap upper;
};

/* Fills the hole at index 'at' with an item, and restores the order of the heap. */
static void settle(const struct heap *h, size_t at, struct item item)
{
    struct item *items = h->items;
    size_t *places = h->places;
    size_t count = h->count;
    for (; at > 0 && item.key < items[(at - 1) / 2].key; at = (at - 1) / 2) {
        items[at] = items[(at - 1) / 2];
        places[items[at].sample] = at;
    }
    for (size_t child = (2 * at) + 1; child < count; child = (2 * at) + 1) {
        child += child + 1 < count && items[child + 1].key < items[child].key;
        if (items[child].key >= item.key) {
            break;
        }
        items[at] = items[child];
        places[items[at].sample] = at;
        at = child;
    }
    items[at] = item;
    places[item.sample] = at;
}

static void push(struct heap *h, struct item item)
{
    settle(h, h->count++, item);
}

static void remove_at(struct heap *h, size_t at)
{
    if (at < --h->count) {
        settle(h, at, h->items[h->count]);
    }
}

static void move_top(struct heap *from, struct heap *to)
{
    struct item top = from->items[0];
    sql_charge((size_t)4 * SQL_WORK_STEP);
    remove_at(from, 0);
    push(to, (struct item){-top.key, top.sample});
}

static void enter(struct halves *h, size_t sample)
{
    double value = h->values[sample];
    sql_charge((size_t)2 * SQL_WORK_STEP);
    if (h->lower.count > 0 && value <= -h->lower.items[0].key) {
        push(&h->lower, (struct item){-value, sample});
    } else if (!isnan(value)) {
        push(&h->upper, (struct item){value, sample});
    }
}

static void leave(struct halves *h, size_t sample)
{
    sql_charge((size_t)2 * SQL_WORK_STEP);
    if (!isnan(h->values[sample])) {
        size_t at = h->lower.places[sample];
        bool is_lower = at < h->lower.count && h->lower.items[at].sample == sample;
        remove_at(is_lower ? &h->lower : &h->upper, at);
    }
}

/* 'count' includes the window's NaNs. */
static double quantile_of_halves(struct halves *h, double q, size_t count)
{
    if (!is_valid(q)) {
        return result_of_invalid(q);
    }
    struct rank rank = rank_of(q, count);
    size_t nan_count = count - h->lower.count - h->upper.count;
    if (rank.index < nan_count) {
        return NAN;
    }
    while (nan_count + h->lower.count > rank.index + 1) {
        move_top(&h->lower, &h->upper);
    }
    while (nan_count + h->lower.count < rank.index + 1) {
        move_top(&h->upper, &h->lower);
    }
    return interpolate(-h->lower.items[0].key, h->upper.count > 0 ? h->upper.items[0].key : NAN,
                       rank.weight);
}

static void slide_heaps(const struct promql_sliding *s, size_t count_max)
{
    struct sql_arena *a = s->all.task->scratch;
    size_t *places = sql_take(a, s->all.samples.count * sizeof *places);
    struct halves h = {s->all.samples.values,
                       {sql_take(a, count_max * sizeof(struct item)), 0, places},
                       {sql_take(a, count_max * sizeof(struct item)), 0, places}};
    struct promql_bounds held = {0};
    for (size_t step = 0; step < s->count; step++) {
        struct promql_bounds b = s->bounds[step];
        for (size_t i = held.first; i < held.end && i < b.first; i++) {
            leave(&h, i);
        }
        for (size_t i = held.end > b.first ? held.end : b.first; i < b.end; i++) {
            enter(&h, i);
        }
        held = b;
        if (b.first < b.end) {
            s->results[step] = quantile_of_halves(&h, s->parameters[step], b.end - b.first);
        }
    }
}

void promql_slide_quantile(const struct promql_sliding *s)
{
    size_t total = 0;
    size_t count_max = 0;
    for (size_t step = 0; step < s->count; step++) {
        size_t count = s->bounds[step].end - s->bounds[step].first;
        total += count;
        count_max = count > count_max ? count : count_max;
    }
    if (total > SELECTED_OVERLAP_MAX * s->all.samples.count &&
        fast_path_take(FAST_PATH_SLIDING_QUANTILES)) {
        slide_heaps(s, count_max);
    } else {
        select_in_windows(s, count_max);
    }
}
