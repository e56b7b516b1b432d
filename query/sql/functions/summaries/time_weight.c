/* SPDX-License-Identifier: Apache-2.0 */
/* Averages that weigh values by their durations: twa(), and time_weight() with its accessors.
 * Several values of one time count as their mean. The field sql_stretch.sum holds the integral. */
#include "sql/functions/summaries/sql_summary.h"
#include "sql/functions/time/sql_time_unit.h"
#include "sql/functions/time/sql_timeline.h"
#include "sql/types/sql_time.h"

enum method { NO_METHOD, LINEAR, LOCF };

struct weighted {
    struct sql_timeline timeline;
    enum method method;
};

static double area_between(enum method method, struct sql_point a, struct sql_point b)
{
    return (method == LINEAR ? (a.value + b.value) / 2 : a.value) *
           sql_nanos_between(a.time, b.time);
}

static struct sql_stretch summarize(enum method method, const struct sql_point *points,
                                    size_t count)
{
    struct sql_stretch s = {0};
    for (size_t first = 0, end = 0; first < count; first = end) {
        struct sql_point p = {points[first].time, 0};
        for (; end < count && points[end].time == p.time; end++) {
            p.value += points[end].value;
        }
        p.value /= (double)(end - first);
        if (first == 0) {
            s.first = p;
        } else {
            s.sum += area_between(method, s.last, p);
        }
        s.last = p;
    }
    return s;
}

static struct sql_stretch summarize_line(const struct sql_point *points, size_t count)
{
    return summarize(LINEAR, points, count);
}

static struct sql_stretch summarize_steps(const struct sql_point *points, size_t count)
{
    return summarize(LOCF, points, count);
}

static void extend_line(struct sql_stretch *total, const struct sql_stretch *next)
{
    total->sum += area_between(LINEAR, total->last, next->first) + next->sum;
}

static void extend_steps(struct sql_stretch *total, const struct sql_stretch *next)
{
    total->sum += area_between(LOCF, total->last, next->first) + next->sum;
}

static bool join(struct sql_call *call, const struct weighted *w, struct sql_stretch *out)
{
    static const struct sql_timeline_rules line = {summarize_line, extend_line};
    static const struct sql_timeline_rules steps = {summarize_steps, extend_steps};
    return sql_timeline_join(call, &w->timeline, w->method == LOCF ? &steps : &line, out);
}

static bool adopt_method(struct sql_call *call, enum method *held, enum method method)
{
    if (*held != NO_METHOD && *held != method) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "%s() cannot mix the methods 'Linear' and 'LOCF'", call->function->name);
    }
    *held = method;
    return true;
}

/* --- aggregates --- */

static bool twa_step(struct sql_call *call, void *state)
{
    struct weighted *w = state;
    w->method = LINEAR;
    return sql_points_add(call, &w->timeline.points,
                          (struct sql_point){call->args[0].integer, call->args[1].real});
}

static bool twa_finish(struct sql_call *call, void *state)
{
    struct sql_stretch s;
    if (!join(call, state, &s)) {
        return !sql_failed(call->context) && sql_return_null(call);
    }
    double span = sql_nanos_between(s.first.time, s.last.time);
    return sql_return_real(call, span > 0 ? s.sum / span : s.last.value);
}

static bool weight_step(struct sql_call *call, void *state)
{
    struct weighted *w = state;
    bool is_locf = sql_summary_word_is(call, 0, "locf");
    if (!is_locf && !sql_summary_word_is(call, 0, "linear") &&
        !sql_summary_word_is(call, 0, "trapezoidal")) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the method of time_weight() must be 'Linear' or 'LOCF'");
    }
    return adopt_method(call, &w->method, is_locf ? LOCF : LINEAR) &&
           sql_points_add(call, &w->timeline.points,
                          (struct sql_point){call->args[1].integer, call->args[2].real});
}

static void encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct weighted *w = state;
    struct sql_stretch s;
    if (join(call, w, &s)) {
        buf_put_u8(out, (uint8_t)w->method);
        sql_put_point(out, s.first);
        sql_put_point(out, s.last);
        sql_put_real(out, s.sum);
    }
}

static enum method read_body(struct cursor *in, struct sql_stretch *s)
{
    uint8_t method = cursor_u8(in);
    *s = (struct sql_stretch){.first = sql_read_point(in)};
    s->last = sql_read_point(in);
    s->sum = sql_read_real(in);
    in->bad |= (method != LINEAR && method != LOCF) || s->first.time > s->last.time;
    return method == LOCF ? LOCF : LINEAR;
}

static void decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct weighted *w = state;
    struct sql_stretch s;
    enum method method = read_body(in, &s);
    if (!in->bad && adopt_method(call, &w->method, method)) {
        sql_timeline_add(call, &w->timeline, &s);
    }
}

/* --- accessors --- */

enum accessor { AVERAGE, INTEGRAL, FIRST_VALUE, LAST_VALUE, FIRST_TIME, LAST_TIME };
enum argument { SUMMARY, START, LENGTH, PREVIOUS, NEXT };

static bool read_summary(struct sql_call *call, size_t index, enum method *method,
                         struct sql_stretch *s)
{
    struct cursor in = sql_state_body(sql_text_arg(call, index), SQL_FORMAT_TIME_WEIGHT);
    enum method found = read_body(&in, s);
    return cursor_done(&in) ? adopt_method(call, method, found) : sql_state_fail_malformed(call);
}

/* Returns 'area', converted from nanoseconds to the time unit in the call's last argument. */
static bool return_integral(struct sql_call *call, double area)
{
    enum sql_time_unit unit = sql_time_unit_of(sql_text_arg(call, call->count - 1));
    if (unit > SQL_UNIT_WEEK) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the unit of %s() must be one from 'microsecond' to 'week'",
                        call->function->name);
    }
    return sql_return_real(call, area / (double)sql_time_unit_length(unit));
}

static bool return_part(struct sql_call *call, const struct sql_stretch *s)
{
    int wanted = call->function->variant;
    if (wanted == INTEGRAL) {
        return return_integral(call, s->sum);
    }
    if (wanted == AVERAGE) {
        double span = sql_nanos_between(s->first.time, s->last.time);
        return sql_summary_return(call, span > 0, s->sum / span);
    }
    struct sql_point p = wanted == FIRST_VALUE || wanted == FIRST_TIME ? s->first : s->last;
    return wanted >= FIRST_TIME ? sql_return_integer(call, p.time) : sql_return_real(call, p.value);
}

static bool access_summary(struct sql_call *call)
{
    enum method method = NO_METHOD;
    struct sql_stretch s;
    return read_summary(call, SUMMARY, &method, &s) && return_part(call, &s);
}

static struct sql_point point_at(enum method method, struct sql_point a, struct sql_point b,
                                 int64_t time)
{
    double share = sql_nanos_between(a.time, time) / sql_nanos_between(a.time, b.time);
    return (struct sql_point){time,
                              method == LINEAR ? a.value + ((b.value - a.value) * share) : a.value};
}

/* Reads the summary of the previous or the next bucket. Returns false if it is null or was omitted,
 * which gives an empty value. */
static bool read_neighbour(struct sql_call *call, size_t index, enum method *method,
                           struct sql_stretch *s)
{
    return call->nulls[index] == 0 && sql_text_arg(call, index).size > 0 &&
           read_summary(call, index, method, s);
}

/* Extends the summary to the bounds of its bucket, as far as its neighbours determine the values. */
static bool access_bucket(struct sql_call *call)
{
    if (memchr(call->nulls, 1, PREVIOUS) != NULL ||
        (call->function->variant == INTEGRAL && call->nulls[call->count - 1] != 0)) {
        return sql_return_null(call);
    }
    struct sql_context *c = call->context;
    enum method method = NO_METHOD;
    struct sql_stretch s;
    struct sql_stretch previous;
    struct sql_stretch next;
    int64_t start = call->args[START].integer;
    if (!read_summary(call, SUMMARY, &method, &s) || !sql_check_finite_time(call, start)) {
        return false;
    }
    int64_t end = sql_time_add(c, c->settings->zone, start, call->args[LENGTH].interval, 1);
    bool has_previous = read_neighbour(call, PREVIOUS, &method, &previous);
    bool has_next = read_neighbour(call, NEXT, &method, &next);
    if (!sql_stretch_check_bucket(call, &s, start, end, has_previous ? &previous : NULL,
                                  has_next ? &next : NULL)) {
        return false;
    }
    if (has_previous && start < s.first.time) {
        struct sql_point p = point_at(method, previous.last, s.first, start);
        s.sum += area_between(method, p, s.first);
        s.first = p;
    }
    if (has_next || method == LOCF) {
        struct sql_point p = has_next ? point_at(method, s.last, next.first, end)
                                      : (struct sql_point){end, s.last.value};
        s.sum += area_between(method, s.last, p);
        s.last = p;
    }
    return return_part(call, &s);
}

static const struct sql_state_codec twa_codec = {.format = SQL_FORMAT_TIME_WEIGHT,
                                                 .needs_disjoint_times = true,
                                                 .encode = encode,
                                                 .merge = decode};
static const struct sql_state_codec codec = {.format = SQL_FORMAT_TIME_WEIGHT,
                                             .needs_disjoint_times = true,
                                             .time_argument = 1,
                                             .encode = encode,
                                             .merge = decode};
static const struct sql_aggregate twa = {.state_size = sizeof(struct weighted),
                                         .step = twa_step,
                                         .finish = twa_finish,
                                         .codec = &twa_codec};
static const struct sql_aggregate of_rows = {.state_size = sizeof(struct weighted),
                                             .step = weight_step,
                                             .finish = sql_summary_finish,
                                             .codec = &codec};
static const struct sql_aggregate of_summaries = {.state_size = sizeof(struct weighted),
                                                  .step = sql_summary_roll_up,
                                                  .finish = sql_summary_finish,
                                                  .codec = &codec};

static const struct sql_function functions[] = {
    {"twa", SQL_FLOAT8, {SQL_TIMESTAMPTZ, SQL_FLOAT8}, .aggregate = &twa},
    {"time_weight",
     SQL_TIME_WEIGHT,
     {SQL_TEXT, SQL_TIMESTAMPTZ, SQL_FLOAT8},
     .parameters = "method,ts,value",
     .aggregate = &of_rows},
    {"rollup", SQL_TIME_WEIGHT, {SQL_TIME_WEIGHT}, .aggregate = &of_summaries},
    {"average", SQL_FLOAT8, {SQL_TIME_WEIGHT}, access_summary, .variant = AVERAGE},
    {"integral",
     SQL_FLOAT8,
     {SQL_TIME_WEIGHT, SQL_TEXT},
     access_summary,
     .variant = INTEGRAL,
     .parameters = "tws,unit=second"},
    {"first_val", SQL_FLOAT8, {SQL_TIME_WEIGHT}, access_summary, .variant = FIRST_VALUE},
    {"last_val", SQL_FLOAT8, {SQL_TIME_WEIGHT}, access_summary, .variant = LAST_VALUE},
    {"first_time", SQL_TIMESTAMPTZ, {SQL_TIME_WEIGHT}, access_summary, .variant = FIRST_TIME},
    {"last_time", SQL_TIMESTAMPTZ, {SQL_TIME_WEIGHT}, access_summary, .variant = LAST_TIME},
    {"interpolated_average",
     SQL_FLOAT8,
     {SQL_TIME_WEIGHT, SQL_TIMESTAMPTZ, SQL_INTERVAL, SQL_TIME_WEIGHT, SQL_TIME_WEIGHT},
     access_bucket,
     SQL_CALLED_ON_NULL,
     AVERAGE,
     .parameters = "tws,start,interval,prev=,next="},
    {"interpolated_integral",
     SQL_FLOAT8,
     {SQL_TIME_WEIGHT, SQL_TIMESTAMPTZ, SQL_INTERVAL, SQL_TIME_WEIGHT, SQL_TIME_WEIGHT, SQL_TEXT},
     access_bucket,
     SQL_CALLED_ON_NULL,
     INTEGRAL,
     .parameters = "tws,start,interval,prev=,next=,unit=second"},
};

const struct sql_function_set sql_time_weight_functions = {functions, SQL_COUNT(functions)};
