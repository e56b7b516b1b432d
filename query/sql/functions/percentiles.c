/* SPDX-License-Identifier: Apache-2.0 */
/* The ordered-set aggregates. They get their values unsorted. A percentile of values that fit in a
 * word is found by selection, in linear time. For the rest the values are sorted. */
#include <math.h>

#include "base/random.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_time.h"

/* Flags in sql_function.variant. */
enum { DESCENDING = 1, CONTINUOUS = 2, DENSE = 4, CUMULATIVE = 8 };
enum { CHUNK_COUNT_MIN = 4, CHUNK_COUNT_MAX = 4096, SELECTIONS_MAX = 16 };

struct chunk {
    struct chunk *previous;
    size_t count;
    size_t capacity;
    union sql_value values[];
};

struct collection {
    struct chunk *last;
    size_t count;
    union sql_value fractions; /* the first argument of a percentile */
};

static bool append(struct sql_call *call, struct collection *c, const union sql_value *values,
                   size_t count)
{
    enum sql_type type = call->types[call->count - 1];
    for (size_t done = 0; done < count;) {
        if (c->last == NULL || c->last->count == c->last->capacity) {
            size_t capacity = c->count + CHUNK_COUNT_MIN + (count - done - 1);
            capacity = capacity < CHUNK_COUNT_MAX ? capacity : CHUNK_COUNT_MAX;
            struct chunk *chunk =
                sql_take(call->arena, sizeof *chunk + (capacity * sizeof *values));
            *chunk = (struct chunk){c->last, 0, capacity};
            c->last = chunk;
        }
        size_t room = c->last->capacity - c->last->count;
        size_t part = count - done < room ? count - done : room;
        union sql_value *copies =
            memcpy(c->last->values + c->last->count, values + done, part * sizeof *values);
        for (size_t i = 0; i < part && !sql_is_by_value(sql_type_storage(type)); i++) {
            copies[i] = sql_copy(call->arena, type, copies[i]);
        }
        c->last->count += part;
        c->count += part;
        done += part;
    }
    return !sql_failed(call->context);
}

static bool collect(struct sql_call *call, void *state, const union sql_value *values, size_t count)
{
    struct collection *c = state;
    if (c->count == 0 && call->count > 1) {
        c->fractions = sql_copy(call->arena, call->types[0], call->args[0]);
    }
    if (call->count > 1 && call->types[0] == SQL_FLOAT8 &&
        call->args[0].integer != c->fractions.integer) {
        return sql_fail(call->context, SQLSTATE_GROUPING_ERROR,
                        "the fraction of a percentile must be the same for all rows of a group");
    }
    return append(call, c, values, count);
}

static bool collect_one(struct sql_call *call, void *state)
{
    return collect(call, state, &call->args[call->count - 1], 1);
}

/* The values of a group while its result is computed. */
struct ranking {
    struct sql_call *call;
    struct sql_arena arena;
    enum sql_type type;
    bool reals; /* the values are floats, mapped to integers that sort in the same order */
    bool sorted;
    union sql_value *values;
    size_t count;
    struct random pivots;
};

/* Maps the bits of a float to an integer of the same order, and back. */
static int64_t flip_if_negative(int64_t bits)
{
    return bits < 0 ? bits ^ INT64_MAX : bits;
}

static struct ranking ranking_open(struct sql_call *call, const struct collection *c)
{
    enum sql_type type = call->types[call->count - 1];
    struct ranking r = {.call = call,
                        .arena = {.context = call->context},
                        .type = type,
                        .reals = sql_type_storage(type) == SQL_AS_REAL,
                        .count = c->count,
                        .pivots = random_seeded(call->context->settings->random_seed)};
    r.values = sql_take(&r.arena, c->count * sizeof *r.values);
    size_t end = c->count;
    for (const struct chunk *chunk = c->last; chunk != NULL; chunk = chunk->previous) {
        end -= chunk->count;
        union sql_value *to = r.values + end;
        if (!r.reals) {
            memcpy(to, chunk->values, chunk->count * sizeof *to);
            continue;
        }
        for (size_t i = 0; i < chunk->count; i++) {
            union sql_value v = chunk->values[i];
            to[i].integer = isnan(v.real) ? INT64_MAX : flip_if_negative(v.integer);
        }
    }
    return r;
}

static int compare(const struct ranking *r, union sql_value a, union sql_value b)
{
    return sql_compare(r->reals ? SQL_INT8 : r->type, a, b);
}

static void merge(const struct ranking *r, size_t first, size_t middle, size_t end,
                  union sql_value *to)
{
    const union sql_value *from = r->values;
    for (size_t i = first, left = first, right = middle; i < end; i++) {
        bool takes_left =
            right == end || (left < middle && compare(r, from[left], from[right]) <= 0);
        to[i] = from[takes_left ? left++ : right++];
    }
}

static void sort(struct ranking *r)
{
    union sql_value *other = sql_take(&r->arena, r->count * sizeof *other);
    for (size_t width = 1; width < r->count && sql_continue(r->call->context); width *= 2) {
        for (size_t first = 0; first < r->count; first += 2 * width) {
            size_t middle = first + width < r->count ? first + width : r->count;
            merge(r, first, middle, middle + width < r->count ? middle + width : r->count, other);
        }
        union sql_value *merged = other;
        other = r->values;
        r->values = merged;
    }
    r->sorted = true;
}

/* Moves the values that are at most 'limit' to the front and counts them. It has no branch that
 * depends on the values, which a processor could not predict. */
static size_t partition(union sql_value *values, size_t count, int64_t limit)
{
    size_t front = 0;
    for (size_t i = 0; i < count; i++) {
        union sql_value v = values[i];
        values[i] = values[front];
        values[front] = v;
        front += v.integer <= limit ? 1 : 0;
    }
    return front;
}

/* Picks a pivot from a random sample: the value whose relative position is close to that of
 * 'rank'. */
static int64_t choose_pivot(struct ranking *r, const union sql_value *values, size_t count,
                            size_t rank)
{
    enum { SAMPLES = 15, SAMPLED_COUNT_MIN = 256 };
    int64_t samples[SAMPLES];
    size_t taken = count < SAMPLED_COUNT_MIN ? 1 : SAMPLES;
    for (size_t i = 0; i < taken; i++) {
        int64_t sample = values[random_below(&r->pivots, count)].integer;
        size_t at = i;
        for (; at > 0 && samples[at - 1] > sample; at--) {
            samples[at] = samples[at - 1];
        }
        samples[at] = sample;
    }
    /* Bias the pivot toward the middle, so that 'rank' probably falls in the smaller partition. */
    return samples[((rank * 3 / 4) + (count / 8)) * taken / count];
}

/* Quickselect: moves the value of the given rank to its sorted position, with no larger value
 * before it and no smaller value after it. */
static void select_rank(struct ranking *r, size_t rank)
{
    union sql_value *values = r->values;
    for (size_t count = r->count; count > 1;) {
        int64_t pivot = choose_pivot(r, values, count, rank);
        size_t front = partition(values, count, pivot);
        if (front == count) {
            /* The pivot is the maximum. Split off all its duplicates to make progress. */
            front = pivot == INT64_MIN ? 0 : partition(values, count, pivot - 1);
            count = rank < front ? front : 0;
        } else if (rank < front) {
            count = front;
        } else {
            values += front;
            count -= front;
            rank -= front;
        }
    }
}

static union sql_value decoded(const struct ranking *r, union sql_value value)
{
    return r->reals ? sql_integer(flip_if_negative(value.integer)) : value;
}

/* Finds the values at two sorted positions, which are equal or adjacent. */
static void find_ranks(struct ranking *r, size_t first, size_t second, union sql_value found[2])
{
    if ((r->call->function->variant & DESCENDING) != 0) {
        first = r->count - 1 - first;
        second = r->count - 1 - second;
    }
    size_t low = first < second ? first : second;
    if (!r->sorted) {
        select_rank(r, low);
    }
    union sql_value pair[] = {r->values[low], r->values[first < second ? second : first]};
    for (size_t i = low + 2; !r->sorted && first != second && i < r->count; i++) {
        pair[1].integer =
            r->values[i].integer < pair[1].integer ? r->values[i].integer : pair[1].integer;
    }
    found[0] = decoded(r, pair[first > second]);
    found[1] = decoded(r, pair[first <= second]);
}

static union sql_value between_intervals(struct sql_call *call, const struct sql_interval *a,
                                         const struct sql_interval *b, double part)
{
    struct sql_context *c = call->context;
    struct sql_interval step =
        sql_interval_make(c, (int64_t)b->months - a->months, (int64_t)b->days - a->days,
                          sql_interval_nanos(b) - sql_interval_nanos(a));
    step = sql_interval_scale(c, &step, part, 1);
    return sql_interval_value(call->arena,
                              sql_interval_make(c, (int64_t)a->months + step.months,
                                                (int64_t)a->days + step.days,
                                                sql_interval_nanos(a) + sql_interval_nanos(&step)));
}

static union sql_value percentile(struct ranking *r, double fraction)
{
    struct sql_call *call = r->call;
    union sql_value found[2];
    if (!(fraction >= 0 && fraction <= 1)) {
        sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                 "percentile value %g is not between 0 and 1", fraction);
        fraction = 0;
    }
    if ((call->function->variant & CONTINUOUS) == 0) {
        size_t rank = (size_t)fmax(ceil(fraction * (double)r->count) - 1, 0);
        find_ranks(r, rank, rank, found);
        return sql_copy(call->arena, r->type, found[0]);
    }
    double place = fraction * (double)(r->count - 1);
    double part = place - floor(place);
    find_ranks(r, (size_t)floor(place), (size_t)ceil(place), found);
    if (part == 0) {
        return sql_copy(call->arena, r->type, found[0]);
    }
    return r->reals ? sql_real(found[0].real + (part * (found[1].real - found[0].real)))
                    : between_intervals(call, found[0].interval, found[1].interval, part);
}

static bool percentile_finish(struct sql_call *call, void *state)
{
    const struct collection *c = state;
    if (c->count == 0) {
        return sql_return_null(call);
    }
    struct ranking r = ranking_open(call, c);
    const struct sql_array *fractions = call->types[0] >= SQL_ARRAY ? c->fractions.array : NULL;
    if (!sql_is_by_value(sql_type_storage(r.type)) ||
        (fractions != NULL && fractions->count > SELECTIONS_MAX)) {
        sort(&r);
    }
    if (fractions == NULL) {
        call->result = percentile(&r, c->fractions.real);
    } else {
        struct sql_array *results = sql_return_array(call, fractions->count);
        for (size_t i = 0; i < results->count; i++) {
            results->nulls[i] = fractions->nulls[i];
            if (results->nulls[i] == 0) {
                results->values[i] = percentile(&r, fractions->values[i].real);
            }
        }
    }
    sql_arena_deinit(&r.arena);
    return !sql_failed(call->context);
}

/* Returns the end of the run of equal sorted values that begins at 'first'. */
static size_t end_of_peers(const struct ranking *r, size_t first)
{
    size_t end = first + 1;
    while (end < r->count &&
           sql_compare(r->type, decoded(r, r->values[end]), decoded(r, r->values[first])) == 0) {
        end++;
    }
    return end;
}

/* Computes mode(). Among equally frequent values, the first in sort order wins. */
static bool mode_finish(struct sql_call *call, void *state)
{
    const struct collection *c = state;
    if (c->count == 0) {
        return sql_return_null(call);
    }
    struct ranking r = ranking_open(call, c);
    sort(&r);
    size_t later_wins = (size_t)call->function->variant & DESCENDING;
    size_t best_count = 0;
    for (size_t first = 0, end = 0; first < r.count; first = end) {
        end = end_of_peers(&r, first);
        if (end - first + later_wins > best_count) {
            best_count = end - first;
            call->result = decoded(&r, r.values[first]);
        }
    }
    call->result = sql_copy(call->arena, r.type, call->result);
    sql_arena_deinit(&r.arena);
    return !sql_failed(call->context);
}

/* The state of a hypothetical-set aggregate, which finds the rank that its first argument would
 * have. A null sorts above all values. */
struct hypothesis {
    int64_t count;
    int64_t before;
    int64_t peers;
    bool null_before;
    struct collection earlier; /* the values that sort before the argument, for dense_rank() */
};

static bool hypothesis_step(struct sql_call *call, void *state)
{
    struct hypothesis *h = state;
    int order = call->nulls[1] != 0 || call->nulls[0] != 0
                    ? call->nulls[1] - call->nulls[0]
                    : sql_compare(call->types[1], call->args[1], call->args[0]);
    if ((call->function->variant & DESCENDING) != 0) {
        order = -order;
    }
    h->count++;
    h->before += order < 0 ? 1 : 0;
    h->peers += order == 0 ? 1 : 0;
    h->null_before |= order < 0 && call->nulls[1] != 0;
    return order >= 0 || call->nulls[1] != 0 || (call->function->variant & DENSE) == 0 ||
           append(call, &h->earlier, &call->args[1], 1);
}

static bool hypothesis_finish(struct sql_call *call, void *state)
{
    const struct hypothesis *h = state;
    int kind = call->function->variant;
    if ((kind & CUMULATIVE) != 0) {
        return sql_return_real(call, (double)(h->before + h->peers + 1) / (double)(h->count + 1));
    }
    if (call->result_type == SQL_FLOAT8) {
        return sql_return_real(call, h->count > 0 ? (double)h->before / (double)h->count : 0);
    }
    if ((kind & DENSE) == 0) {
        return sql_return_integer(call, h->before + 1);
    }
    struct ranking r = ranking_open(call, &h->earlier);
    sort(&r);
    int64_t rank = h->null_before ? 2 : 1;
    for (size_t first = 0; first < r.count; first = end_of_peers(&r, first)) {
        rank++;
    }
    sql_arena_deinit(&r.arena);
    return sql_return_integer(call, rank);
}

static const struct sql_aggregate hypotheses = {
    .state_size = sizeof(struct hypothesis), .step = hypothesis_step, .finish = hypothesis_finish};
static const struct sql_aggregate percentiles = {.state_size = sizeof(struct collection),
                                                 .step = collect_one,
                                                 .finish = percentile_finish,
                                                 .step_many = collect};
static const struct sql_aggregate modes = {.state_size = sizeof(struct collection),
                                           .step = collect_one,
                                           .finish = mode_finish,
                                           .step_many = collect};

/* The binder calls the second entry for ORDER BY ... DESC. */
#define BOTH_WAYS(name, call_flags, kind, methods, result, ...)                                    \
    {name,                                                                                         \
     result,                                                                                       \
     {__VA_ARGS__},                                                                                \
     .flags = (call_flags),                                                                        \
     .variant = (kind),                                                                            \
     .aggregate = &(methods)},                                                                     \
    {                                                                                              \
        name " descending", result, {__VA_ARGS__}, .flags = (call_flags),                          \
            .variant = (kind) | DESCENDING, .aggregate = &(methods)                                \
    }
#define ORDERED(name, ...) BOTH_WAYS(name, SQL_ORDERED_SET, __VA_ARGS__)
#define HYPOTHETICAL(name, kind, result)                                                           \
    BOTH_WAYS(name, SQL_ORDERED_SET | SQL_CALLED_ON_NULL, kind, hypotheses, result,                \
              SQL_ANYELEMENT, SQL_ANYELEMENT)
#define FRACTIONS SQL_ARRAY_OF(SQL_FLOAT8)

static const struct sql_function functions[] = {
    ORDERED("percentile_cont", CONTINUOUS, percentiles, SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8),
    ORDERED("percentile_cont", CONTINUOUS, percentiles, FRACTIONS, FRACTIONS, SQL_FLOAT8),
    ORDERED("percentile_cont", CONTINUOUS, percentiles, SQL_INTERVAL, SQL_FLOAT8, SQL_INTERVAL),
    ORDERED("percentile_cont", CONTINUOUS, percentiles, SQL_ARRAY_OF(SQL_INTERVAL), FRACTIONS,
            SQL_INTERVAL),
    ORDERED("percentile_disc", 0, percentiles, SQL_ANYELEMENT, SQL_FLOAT8, SQL_ANYELEMENT),
    ORDERED("percentile_disc", 0, percentiles, SQL_ANYARRAY, FRACTIONS, SQL_ANYELEMENT),
    ORDERED("mode", 0, modes, SQL_ANYELEMENT, SQL_ANYELEMENT),
    HYPOTHETICAL("rank", 0, SQL_INT8),
    HYPOTHETICAL("dense_rank", DENSE, SQL_INT8),
    HYPOTHETICAL("percent_rank", 0, SQL_FLOAT8),
    HYPOTHETICAL("cume_dist", CUMULATIVE, SQL_FLOAT8),
};

const struct sql_function_set sql_percentile_functions = {functions, SQL_COUNT(functions)};
