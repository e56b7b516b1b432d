/* SPDX-License-Identifier: Apache-2.0 */
/* The reducer computes aggregates and selectors from rows, for the calls and sources that SQL does
 * not aggregate. Its rules for NaN and overflow also apply to tables, because their rows are sent
 * here if the SQL aggregate meets either.
 *
 * The reducer buffers the points of the current bucket. When the buffer grows large, it drops the
 * points that cannot be part of the result. */
#include <math.h>
#include <stdlib.h>

#include "base/random.h"
#include "influxql/influxql_stream.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"

enum { HELD_MIN = 4096 }; /* points buffered before unneeded ones are first dropped */

/* A running sum. Integers are added separately, so that they stay exact. */
struct total {
    sql_wide integers;
    double floats;
    bool has_floats;
};

struct reducer {
    struct influxql_run *run;
    struct influxql_reduction of;
    const struct influxql_expr *call; /* for count(distinct(x)), this is the inner call */
    const struct bytes *tags;
    struct influxql_range bucket;
    struct influxql_points held;
    /* Owns the strings and other column values of the points in 'held'. */
    struct sql_arena held_arena;
    uint64_t compact_at; /* the next seen_count at which points are dropped */
    uint64_t seen_count; /* points seen in the current bucket */
    struct total total;
    struct random random;
};

/* A point of a top() or bottom() call with tag arguments, wrapped for sorting by those tags. */
struct tagged {
    struct influxql_point point;
    const struct influxql_expr *call;
    size_t other_count;
};

static struct influxql_point keep_point(const struct reducer *r, struct sql_arena *a,
                                        struct influxql_point p)
{
    p.value = influxql_keep(a, p.value);
    if (r->of.other_count == 0 || p.others == NULL) {
        p.others = NULL;
        return p;
    }
    struct influxql_value *others = sql_take(a, r->of.other_count * sizeof *others);
    for (size_t i = 0; i < r->of.other_count; i++) {
        others[i] = influxql_keep(a, p.others[i]);
    }
    p.others = others;
    return p;
}

/* --- sort orders --- */

static int compare_times(const struct influxql_point *a, const struct influxql_point *b)
{
    return (a->time > b->time) - (a->time < b->time);
}

static int by_value(const void *a, const void *b)
{
    int order = influxql_compare(((const struct influxql_point *)a)->value,
                                 ((const struct influxql_point *)b)->value);
    return order != 0 ? order : compare_times(a, b);
}

static int by_falling_value(const void *a, const void *b)
{
    int order = influxql_compare(((const struct influxql_point *)b)->value,
                                 ((const struct influxql_point *)a)->value);
    return order != 0 ? order : compare_times(a, b);
}

static int by_time(const void *a, const void *b)
{
    int order = compare_times(a, b);
    return order != 0 ? order : by_falling_value(a, b);
}

static int by_falling_time(const void *a, const void *b)
{
    int order = compare_times(b, a);
    return order != 0 ? order : by_falling_value(a, b);
}

static int by_time_and_rising_value(const void *a, const void *b)
{
    int order = compare_times(a, b);
    return order != 0 ? order : by_value(a, b);
}

static int by_falling_time_and_rising_value(const void *a, const void *b)
{
    return by_time(b, a);
}

typedef int point_order(const void *a, const void *b);

/* Returns the comparator that sorts a selector's preferred points first. */
static point_order *order_of(const struct influxql_expr *call)
{
    enum influxql_function_id id = call->function->id;
    if (id == INFLUXQL_FIRST && call->type == INFLUXQL_BOOLEAN) {
        return by_time_and_rising_value;
    }
    if (id == INFLUXQL_FIRST || id == INFLUXQL_LAST) {
        return id == INFLUXQL_FIRST ? by_time : by_falling_time;
    }
    return id == INFLUXQL_MAX || id == INFLUXQL_TOP ? by_falling_value : by_value;
}

static point_order *order_of_result(enum influxql_function_id id, bool descends)
{
    if (id == INFLUXQL_BOTTOM) {
        return descends ? by_falling_time_and_rising_value : by_time_and_rising_value;
    }
    return descends ? by_falling_time : by_time;
}

static void sort_held(struct reducer *r, point_order *order)
{
    sql_charge(r->held.count * SQL_WORK_STEP);
    qsort(r->held.items, r->held.count, sizeof *r->held.items, order);
}

/* --- dropping points --- */

static uint64_t count_of(const struct influxql_expr *call)
{
    return call->args.count > 1 ? influxql_arg(call, call->args.count - 1)->value.natural : 1;
}

/* Compares two points by the tag arguments of top() or bottom(), which are the last items of
 * 'others'. */
static int compare_call_tags(const struct tagged *a, const struct tagged *b)
{
    size_t other_count = a->other_count;
    int order = 0;
    for (size_t i = other_count - (a->call->args.count - 2); i < other_count && order == 0; i++) {
        struct influxql_value x = a->point.others[i];
        struct influxql_value y = b->point.others[i];
        order = x.type != y.type || x.type == INFLUXQL_NULL ? (int)x.type - (int)y.type
                                                            : influxql_compare(x, y);
    }
    return order;
}

static int by_call_tags(const void *a, const void *b)
{
    const struct tagged *x = a;
    const struct tagged *y = b;
    int order = compare_call_tags(x, y);
    return order != 0 ? order : order_of(x->call)(&x->point, &y->point);
}

static void keep_best_of_each_tag(struct reducer *r)
{
    size_t count = r->held.count;
    struct tagged *all = sql_resize(r->run->context, NULL, count * sizeof *all);
    for (size_t i = 0; i < count; i++) {
        all[i] = (struct tagged){r->held.items[i], r->call, r->of.other_count};
    }
    qsort(all, count, sizeof *all, by_call_tags);
    r->held.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || compare_call_tags(&all[i - 1], &all[i]) != 0) {
            r->held.items[r->held.count++] = all[i].point;
        }
    }
    sql_free(r->run->context, all);
}

/* Removes the points with duplicate values, keeping the first of each in query order. */
static void keep_distinct(struct reducer *r)
{
    sort_held(r, by_value);
    struct influxql_point *points = r->held.items;
    size_t kept = 1;
    for (size_t i = 1; i < r->held.count; i++) {
        if (influxql_compare(points[kept - 1].value, points[i].value) != 0) {
            points[kept++] = points[i];
        } else if (r->of.plan->descends) {
            points[kept - 1] = points[i];
        }
    }
    r->held.count = kept;
}

static void keep_candidates(struct reducer *r)
{
    enum influxql_function_id id = r->call->function->id;
    struct influxql_points *held = &r->held;
    if (id == INFLUXQL_DISTINCT) {
        keep_distinct(r);
    } else if (id == INFLUXQL_TOP || id == INFLUXQL_BOTTOM) {
        if (r->call->args.count > 2) {
            keep_best_of_each_tag(r);
        }
        sort_held(r, order_of(r->call));
        held->count = held->count < count_of(r->call) ? held->count : count_of(r->call);
    } else if (id == INFLUXQL_SPREAD && held->count > 2) {
        sort_held(r, by_value);
        held->items[1] = held->items[held->count - 1];
        held->count = 2;
    }
}

static void compact(struct reducer *r)
{
    struct sql_arena fresh = {.context = r->run->context};
    keep_candidates(r);
    for (size_t i = 0; i < r->held.count; i++) {
        r->held.items[i] = keep_point(r, &fresh, r->held.items[i]);
    }
    sql_arena_deinit(&r->held_arena);
    r->held_arena = fresh;
    r->compact_at = r->seen_count + HELD_MIN + r->held.count;
}

/* --- results --- */

static void emit(struct reducer *r, struct influxql_point p)
{
    influxql_stream_add(r->run->arena, r->of.out, r->tags, keep_point(r, r->run->arena, p));
}

/* 'sign' is 1 or -1. */
static void add_to_total(struct total *t, struct influxql_value v, int sign)
{
    if (v.type == INFLUXQL_FLOAT) {
        t->floats += sign * v.real;
        t->has_floats = true;
    } else {
        t->integers += sign * influxql_wide(v);
    }
}

/* A total that the type cannot hold becomes a float. */
static struct influxql_value value_of_total(struct total t, enum influxql_type type)
{
    const struct influxql_value integer = {type, .natural = (uint64_t)t.integers};
    bool fits = (type == INFLUXQL_INTEGER || type == INFLUXQL_UNSIGNED) && !t.has_floats &&
                influxql_wide(integer) == t.integers;
    return fits ? integer : influxql_float(t.floats + (double)t.integers);
}

static double median_of(struct reducer *r)
{
    sort_held(r, by_value);
    struct influxql_value low = r->held.items[(r->held.count - 1) / 2].value;
    struct influxql_value high = r->held.items[r->held.count / 2].value;
    if (low.type != INFLUXQL_FLOAT && high.type != INFLUXQL_FLOAT) {
        return (double)(influxql_wide(low) + influxql_wide(high)) / 2;
    }
    double x = influxql_real(low);
    double y = influxql_real(high);
    return isfinite(y - x) ? x + ((y - x) / 2) : (x / 2) + (y / 2);
}

/* Returns the most frequent value. A tie goes to the smallest value, or for booleans to true. */
static struct influxql_value mode_of(struct reducer *r)
{
    sort_held(r, r->call->type == INFLUXQL_BOOLEAN ? by_falling_value : by_value);
    const struct influxql_point *points = r->held.items;
    size_t best = 0;
    size_t best_count = 0;
    for (size_t i = 0, first = 0; i < r->held.count; i++) {
        first = influxql_compare(points[first].value, points[i].value) == 0 ? first : i;
        if (i - first >= best_count) {
            best = first;
            best_count = i - first + 1;
        }
    }
    return points[best].value;
}

/* Returns the sample standard deviation. For a single point it is NaN, which is shown as null but
 * not replaced by fill(). */
static double deviation_of(const struct reducer *r)
{
    double mean = 0;
    double squares = 0;
    for (size_t i = 0; i < r->held.count; i++) {
        mean += (influxql_real(r->held.items[i].value) - mean) / (double)(i + 1);
    }
    for (size_t i = 0; i < r->held.count; i++) {
        double distance = influxql_real(r->held.items[i].value) - mean;
        squares += distance * distance;
    }
    return r->held.count < 2 ? (double)NAN : sqrt(squares / (double)(r->held.count - 1));
}

static struct influxql_value aggregate(struct reducer *r)
{
    enum influxql_function_id id = r->of.call->function->id;
    if (id == INFLUXQL_COUNT) {
        return influxql_integer((int64_t)(r->call != r->of.call ? r->held.count : r->seen_count));
    }
    if (id == INFLUXQL_SUM) {
        return value_of_total(r->total, r->call->type);
    }
    if (id == INFLUXQL_MEAN) {
        return influxql_float(value_of_total(r->total, INFLUXQL_FLOAT).real /
                              (double)r->seen_count);
    }
    if (id == INFLUXQL_SPREAD) {
        sort_held(r, by_value);
        add_to_total(&r->total, r->held.items[r->held.count - 1].value, 1);
        add_to_total(&r->total, r->held.items[0].value, -1);
        return value_of_total(r->total, r->call->type);
    }
    if (id == INFLUXQL_MODE) {
        return mode_of(r);
    }
    return influxql_float(id == INFLUXQL_MEDIAN ? median_of(r) : deviation_of(r));
}

static void keep_percentile(struct reducer *r)
{
    double percent = influxql_real(influxql_arg(r->call, 1)->value);
    double rank = floor(((double)r->held.count * percent / 100.0) + 0.5);
    bool exists = rank >= 1 && rank <= (double)r->held.count;
    if (exists) {
        sort_held(r, by_value);
        r->held.items[0] = r->held.items[(size_t)rank - 1];
    }
    r->held.count = exists ? 1 : 0;
}

static void finish_bucket(struct reducer *r)
{
    if (r->seen_count == 0 || !SQL_CHECK(r->run->context, r->held.count <= r->seen_count)) {
        return;
    }
    const struct influxql_plan *plan = r->of.plan;
    const struct influxql_function *f = r->of.call->function;
    bool keeps_times = influxql_selects_several(f) ||
                       (plan->bucket.width == 0 && influxql_plan_selects_points(plan));
    keep_candidates(r);
    if (f->id == INFLUXQL_PERCENTILE) {
        keep_percentile(r);
    }
    if (influxql_is_selector(f) || f->id == INFLUXQL_DISTINCT) {
        sort_held(r, order_of_result(f->id, plan->descends));
        for (struct influxql_point *p = r->held.items; p < r->held.items + r->held.count; p++) {
            p->time = keeps_times ? p->time : r->bucket.first;
            emit(r, *p);
        }
    } else {
        emit(r, (struct influxql_point){r->bucket.first, aggregate(r), NULL});
    }
    r->held.count = 0;
    r->seen_count = 0;
    r->compact_at = HELD_MIN;
    sql_arena_reset(&r->held_arena);
}

/* --- the sink --- */

static void hold(struct reducer *r, struct influxql_point p)
{
    enum influxql_function_id id = r->call->function->id;
    size_t place = r->held.count;
    if (influxql_selects_extreme(r->call->function) && place > 0) {
        if (order_of(r->call)(&p, &r->held.items[0]) >= 0) {
            return;
        }
        place = 0;
    } else if (id == INFLUXQL_SAMPLE && place == count_of(r->call)) {
        place = random_below(&r->random, r->seen_count);
        if (place >= r->held.count) {
            return;
        }
    }
    p = keep_point(r, &r->held_arena, p);
    if (place == r->held.count) {
        influxql_points_add(&r->held, p);
    } else {
        r->held.items[place] = p;
    }
    if (r->seen_count >= r->compact_at) {
        compact(r);
    }
}

static void take_row(void *reducer, int64_t time, const struct influxql_value *values)
{
    struct reducer *r = reducer;
    const struct influxql_point p = {time, values[0], values + 1};
    /* count() includes NaN, because storage counts points without reading their values. */
    bool counts = r->call != NULL && r->call->function->id == INFLUXQL_COUNT;
    if (p.value.type == INFLUXQL_NULL || (!counts && influxql_is_nan(p.value))) {
        return;
    }
    if (r->call == NULL) {
        emit(r, p);
        return;
    }
    if (r->of.plan->bucket.width > 0 && (time < r->bucket.first || time > r->bucket.last)) {
        /* Rows arrive in the order of the query, so a finished bucket gets no more. */
        VERIFY(r->seen_count == 0 || r->of.plan->descends == (time < r->bucket.first));
        finish_bucket(r);
    }
    if (r->seen_count++ == 0) {
        r->bucket = influxql_bucket_of(r->of.plan, r->of.range, time);
        r->total = (struct total){0};
    }
    if (!influxql_needs_only_total(r->call->function)) {
        hold(r, p);
    } else if (!counts) {
        add_to_total(&r->total, p.value, 1);
    }
}

static void take_series(void *reducer, const struct bytes *tags)
{
    struct reducer *r = reducer;
    finish_bucket(r);
    r->tags = influxql_keep_tags(r->run->arena, tags, r->of.tag_count);
}

struct influxql_sink influxql_reducer_open(struct influxql_run *run,
                                           const struct influxql_reduction *reduction)
{
    struct sql_context *c = run->context;
    struct reducer *r = sql_take(run->arena, sizeof *r);
    *r = (struct reducer){.run = run,
                          .of = *reduction,
                          .call = reduction->call,
                          .held.context = c,
                          .held_arena.context = c,
                          .compact_at = HELD_MIN,
                          .random = random_seeded(c->settings->random_seed)};
    if (r->call != NULL && influxql_arg(r->call, 0)->kind == INFLUXQL_CALL) {
        r->call = influxql_arg(r->call, 0);
    }
    return (struct influxql_sink){r, take_series, take_row};
}

void influxql_reducer_close(struct influxql_sink reducer)
{
    struct reducer *r = reducer.self;
    finish_bucket(r);
    influxql_points_deinit(&r->held);
    sql_arena_deinit(&r->held_arena);
}
