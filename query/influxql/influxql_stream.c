/* SPDX-License-Identifier: Apache-2.0 */
/* Streams, fill() and the transformations. influxql_reducer.c has the aggregates and selectors. */
#include "influxql/influxql_stream.h"

#include "influxql/influxql_history.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"

/* The state of fill() or a transformation while it rewrites one series. */
struct step {
    struct influxql_run *run;
    const struct influxql_plan *plan;
    const struct influxql_expr *call;
    struct influxql_range range;
    uint64_t limit;
    const struct bytes *tags;
    const struct influxql_point *points;
    size_t count;
    struct influxql_stream out;
};

void influxql_points_add(struct influxql_points *points, struct influxql_point point)
{
    if (points->count == points->capacity) {
        points->capacity += 16 + (points->capacity / 2);
        points->items = sql_resize(points->context, points->items, points->capacity * sizeof point);
    }
    sql_charge(SQL_WORK_STEP);
    points->items[points->count++] = point;
}

void influxql_points_deinit(struct influxql_points *points)
{
    sql_free(points->context, points->items);
    *points = (struct influxql_points){.context = points->context};
}

void influxql_stream_add(struct sql_arena *a, struct influxql_stream *stream,
                         const struct bytes *tags, struct influxql_point point)
{
    struct sql_list *list = &stream->series;
    struct influxql_series *series = list->count > 0 ? list->items[list->count - 1] : NULL;
    if (series == NULL || series->tags != tags) {
        series = sql_take(a, sizeof *series);
        *series = (struct influxql_series){tags, stream->points.count, 0};
        sql_list_add(a, list, series);
    }
    influxql_points_add(&stream->points, point);
    series->end = stream->points.count;
}

static int64_t clamped(sql_wide time)
{
    return time < INT64_MIN ? INT64_MIN : (int64_t)(time > INT64_MAX ? INT64_MAX : time);
}

struct influxql_range influxql_bucket_of(const struct influxql_plan *plan,
                                         struct influxql_range range, int64_t time)
{
    if (plan->bucket.width == 0) {
        return (struct influxql_range){range.first == INT64_MIN ? 0 : range.first, range.last};
    }
    sql_wide bounds[2];
    sql_bucket_range(&plan->bucket, time, bounds);
    return (struct influxql_range){clamped(bounds[0]), clamped(bounds[1] - 1)};
}

static void emit(struct step *s, int64_t time, struct influxql_value value)
{
    influxql_stream_add(s->run->arena, &s->out, s->tags,
                        (struct influxql_point){time, value, NULL});
}

static void rewrite(struct step *s, void (*rewrite_series)(struct step *s),
                    struct influxql_stream *stream)
{
    s->out.points.context = s->run->context;
    s->out.history = stream->history;
    for (uint32_t i = 0; i < stream->series.count && !sql_failed(s->run->context); i++) {
        const struct influxql_series *series = stream->series.items[i];
        if (!SQL_CHECK(s->run->context, series->first < series->end) ||
            !SQL_CHECK(s->run->context, series->end <= stream->points.count)) {
            break;
        }
        s->tags = series->tags;
        s->points = stream->points.items + series->first;
        s->count = series->end - series->first;
        rewrite_series(s);
    }
    influxql_points_deinit(&stream->points);
    *stream = s->out;
}

static double span(int64_t from, int64_t to)
{
    return (double)((sql_wide)to - from);
}

/* --- fill --- */

static struct influxql_value fill_number(const struct influxql_statement *s,
                                         enum influxql_type type)
{
    static const struct bytes empty = {(const uint8_t *)"", 0};
    if (type == INFLUXQL_STRING) {
        return (struct influxql_value){type, .text = &empty};
    }
    return type == INFLUXQL_BOOLEAN ? (struct influxql_value){type, .integer = 0}
                                    : influxql_cast(s->fill_value, type);
}

/* Interpolates linearly for fill(linear), over bucket numbers rather than timestamps. An integer
 * result is rounded toward zero. */
static struct influxql_value interpolate(const struct step *s, size_t next, int64_t time)
{
    const struct influxql_point *a = &s->points[next - 1];
    const struct influxql_point *b = &s->points[next];
    int64_t width = (int64_t)s->plan->bucket.width;
    double rise = influxql_real(influxql_operate(INFLUXQL_SUBTRACT, b->value, a->value));
    if (a->value.type == INFLUXQL_UNSIGNED) {
        rise = influxql_real(b->value) - influxql_real(a->value);
    }
    double slope = rise / span(a->time / width, b->time / width);
    double value = (slope * span(a->time / width, time / width)) + influxql_real(a->value);
    return b->value.type == INFLUXQL_FLOAT ? influxql_float(value)
                                           : influxql_cast(influxql_float(value), a->value.type);
}

/* Whether an empty bucket may have had points, which a frozen bucket counts at an earlier time. */
static bool is_counted_earlier(const struct step *s, size_t next, int64_t time)
{
    time = time > s->range.first ? time : s->range.first;
    int64_t start = s->out.history != NULL ? influxql_history_start(s->out.history, time) : time;
    size_t earlier = s->plan->descends ? next : next - 1;
    return start < time &&
           (start < s->range.first ||
            (earlier < s->count &&
             s->points[earlier].time >= influxql_bucket_of(s->plan, s->range, start).first));
}

/* Returns the value of an empty bucket that precedes s->points[next]. */
static struct influxql_value fill_value(const struct step *s, size_t next, int64_t time)
{
    const struct influxql_statement *statement = s->plan->statement;
    if ((statement->fill == INFLUXQL_FILL_NUMBER || statement->fill == INFLUXQL_FILL_NULL) &&
        is_counted_earlier(s, next, time)) {
        return (struct influxql_value){INFLUXQL_NULL, .integer = 0};
    }
    if (statement->fill == INFLUXQL_FILL_NUMBER) {
        return fill_number(statement, s->call->type);
    }
    if (statement->fill == INFLUXQL_FILL_PREVIOUS && next > 0) {
        return s->points[next - 1].value;
    }
    if (statement->fill == INFLUXQL_FILL_LINEAR && next > 0 && next < s->count &&
        influxql_is_number(s->call->type)) {
        return interpolate(s, next, time);
    }
    return statement->fill == INFLUXQL_FILL_NULL && s->call->function->id == INFLUXQL_COUNT
               ? influxql_integer(0)
               : (struct influxql_value){INFLUXQL_NULL, .integer = 0};
}

/* Fills the empty buckets of one series. Filling starts at the oldest point if the range has no
 * lower bound or starts after that point. The latter happens when the point is a wider bucket of a
 * subquery. */
static void fill_series(struct step *s)
{
    bool descends = s->plan->descends;
    int64_t oldest = s->points[descends ? s->count - 1 : 0].time;
    int64_t first =
        s->range.first != INT64_MIN && s->range.first < oldest ? s->range.first : oldest;
    int64_t last = s->range.last;
    uint64_t limit = s->limit > 0 ? s->limit : UINT64_MAX;
    if (limit > INFLUXQL_LIMIT_BUCKETS &&
        ((sql_wide)last - first) / s->plan->bucket.width >= INFLUXQL_LIMIT_BUCKETS) {
        sql_fail(s->run->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a series would have more than %d buckets: use a longer interval, a shorter "
                 "range of time or fill(none)",
                 INFLUXQL_LIMIT_BUCKETS);
        return;
    }
    struct influxql_range bucket = influxql_bucket_of(s->plan, s->range, descends ? last : first);
    for (size_t next = 0; limit > 0; limit--) {
        if (next < s->count && s->points[next].time == bucket.first) {
            influxql_stream_add(s->run->arena, &s->out, s->tags, s->points[next++]);
        } else {
            emit(s, bucket.first, fill_value(s, next, bucket.first));
        }
        if (descends ? bucket.first <= first : bucket.last >= last) {
            break;
        }
        bucket =
            influxql_bucket_of(s->plan, s->range, descends ? bucket.first - 1 : bucket.last + 1);
    }
}

void influxql_fill(struct influxql_run *run, const struct influxql_plan *plan,
                   const struct influxql_expr *call, struct influxql_range range, uint64_t limit,
                   struct influxql_stream *stream)
{
    struct step s = {.run = run, .plan = plan, .call = call, .range = range, .limit = limit};
    if (SQL_CHECK(run->context, plan->bucket.width > 0)) {
        rewrite(&s, fill_series, stream);
    }
}

/* --- transformations, which skip nulls --- */

static int64_t setting_of(const struct step *s, int64_t absent)
{
    return s->call->args.count > 1 ? influxql_arg(s->call, 1)->value.integer : absent;
}

static struct influxql_value change_between(const struct step *s, const struct influxql_point *a,
                                            const struct influxql_point *b)
{
    enum influxql_function_id id = s->call->function->id;
    if (id == INFLUXQL_ELAPSED) {
        return influxql_integer(clamped(((sql_wide)b->time - a->time) / setting_of(s, 1)));
    }
    struct influxql_value rise = influxql_operate(INFLUXQL_SUBTRACT, b->value, a->value);
    if (id == INFLUXQL_DIFFERENCE) {
        return rise;
    }
    bool wraps = rise.type == INFLUXQL_UNSIGNED && b->value.natural < a->value.natural;
    int64_t width = (int64_t)s->plan->bucket.width;
    double units = (s->plan->descends ? span(b->time, a->time) : span(a->time, b->time)) /
                   (double)setting_of(s, width > 0 ? width : SQL_SECOND);
    return influxql_float((wraps ? -(double)(0 - rise.natural) : influxql_real(rise)) / units);
}

static bool has_fallen(const struct influxql_point *a, const struct influxql_point *b)
{
    return influxql_operate(INFLUXQL_LESS, b->value, a->value).integer != 0;
}

static void compare_neighbours(struct step *s)
{
    const struct influxql_function *f = s->call->function;
    const struct influxql_point *previous = NULL;
    for (const struct influxql_point *p = s->points; p < s->points + s->count; p++) {
        if (p->value.type == INFLUXQL_NULL ||
            (previous != NULL && previous->time == p->time && f->id != INFLUXQL_ELAPSED)) {
            continue;
        }
        if (previous != NULL && !(f->drops_negative && has_fallen(previous, p))) {
            emit(s, p->time, change_between(s, previous, p));
        }
        previous = p;
    }
}

/* A cumulative sum, or the moving average, whose sum loses its oldest value in each step. */
static void accumulate(struct step *s)
{
    uint64_t size = (uint64_t)setting_of(s, 0);
    struct influxql_value sum = influxql_integer(0);
    const struct influxql_point *oldest = s->points;
    uint64_t count = 0;
    for (const struct influxql_point *p = s->points; p < s->points + s->count; p++) {
        if (p->value.type == INFLUXQL_NULL) {
            continue;
        }
        for (; size > 0 && count == size; oldest++) {
            if (oldest->value.type != INFLUXQL_NULL) {
                sum = influxql_operate(INFLUXQL_SUBTRACT, sum, oldest->value);
                count--;
            }
        }
        sum = influxql_operate(INFLUXQL_ADD, sum, p->value);
        if (++count >= size) {
            emit(s, p->time, size > 0 ? influxql_float(influxql_real(sum) / (double)size) : sum);
        }
    }
}

/* Computes integral() by the trapezoidal rule. A segment that crosses buckets is split at the end
 * of its first point's bucket. The rest counts toward its second point's bucket. */
static void integrate(struct step *s)
{
    bool descends = s->plan->descends;
    double unit = (double)setting_of(s, SQL_SECOND);
    int64_t time = s->points[0].time;
    double value = influxql_real(s->points[0].value);
    double area = 0;
    struct influxql_range bucket = influxql_bucket_of(s->plan, s->range, time);
    for (const struct influxql_point *p = s->points + 1; p < s->points + s->count; p++) {
        double next = influxql_real(p->value);
        if (s->plan->bucket.width > 0 && (p->time < bucket.first || p->time > bucket.last)) {
            int64_t edge = descends ? bucket.first : bucket.last + 1;
            double cut = ((next - value) / span(time, p->time) * span(time, edge)) + value;
            area += 0.5 * (cut + value) * (span(time, edge) / unit);
            emit(s, bucket.first, influxql_float(area));
            bucket = influxql_bucket_of(s->plan, s->range, p->time);
            area = 0;
            time = edge;
            value = cut;
        }
        area += 0.5 * (next + value) * (span(time, p->time) / unit);
        time = p->time;
        value = next;
    }
    /* InfluxDB gives the integral of floats the time 0, whatever the range is. */
    bool is_at_zero = s->plan->bucket.width == 0 && s->points[0].value.type == INFLUXQL_FLOAT;
    int64_t start = is_at_zero ? 0 : bucket.first;
    if (time != start) {
        emit(s, start, influxql_float(area));
    }
}

void influxql_transform(struct influxql_run *run, const struct influxql_plan *plan,
                        const struct influxql_expr *call, struct influxql_range range,
                        struct influxql_stream *stream)
{
    struct step s = {.run = run, .plan = plan, .call = call, .range = range};
    enum influxql_function_id id = call->function->id;
    if (id == INFLUXQL_INTEGRAL) {
        rewrite(&s, integrate, stream);
    } else if (id == INFLUXQL_MOVING_AVERAGE || id == INFLUXQL_CUMULATIVE_SUM) {
        rewrite(&s, accumulate, stream);
    } else {
        rewrite(&s, compare_neighbours, stream);
    }
}
