/* SPDX-License-Identifier: Apache-2.0 */
/* counter_agg(), gauge_agg() and their accessors. A value below the one before it means that a
 * counter has restarted at zero. The field sql_stretch.sum holds the total of the values just
 * before the restarts. A gauge ignores it.
 *
 * The summary of a counter is a jsonb object, whose member "state" has the encoded state as bytea
 * prints it. */
#include "base/text/quote.h"
#include "sql/functions/json/sql_json_values.h"
#include "sql/functions/summaries/sql_summary.h"
#include "sql/functions/time/sql_timeline.h"
#include "sql/types/sql_time.h"

struct counter {
    struct sql_timeline timeline;
    int64_t merged_count; /* rows in the summaries that were merged in */
};

static void add_change(struct sql_stretch *s, double before, double after)
{
    s->sum += after < before ? before : 0;
    s->resets += after < before ? 1 : 0;
    s->changes += after != before ? 1 : 0;
}

/* Summarizes sorted points. Among points with the same time only the first counts, which has the
 * lowest value. */
static struct sql_stretch summarize(const struct sql_point *points, size_t count)
{
    struct sql_stretch s = {.first = points[0],
                            .second = points[0],
                            .last_but_one = points[0],
                            .last = points[0],
                            .count = 1};
    for (size_t i = 1; i < count; i++) {
        if (points[i].time == s.last.time) {
            continue;
        }
        add_change(&s, s.last.value, points[i].value);
        if (s.count++ == 1) {
            s.second = points[i];
        }
        s.last_but_one = s.last;
        s.last = points[i];
    }
    return s;
}

static void extend(struct sql_stretch *total, const struct sql_stretch *next)
{
    add_change(total, total->last.value, next->first.value);
    total->second = total->count > 1 ? total->second : next->first;
    total->last_but_one = next->count > 1 ? next->last_but_one : total->last;
    total->sum += next->sum;
    total->count += next->count;
    total->resets += next->resets;
    total->changes += next->changes;
}

static const struct sql_timeline_rules rules = {summarize, extend};

static double increase_between(struct sql_point a, struct sql_point b)
{
    return b.value - (b.value < a.value ? 0 : a.value);
}

static double seconds_between(struct sql_point a, struct sql_point b)
{
    return sql_nanos_between(a.time, b.time) / (double)SQL_SECOND;
}

/* --- the stored state --- */

static void put_body(struct buf *out, const struct sql_stretch *s)
{
    buf_put_varint(out, (uint64_t)s->count);
    buf_put_varint(out, (uint64_t)s->resets);
    buf_put_varint(out, (uint64_t)s->changes);
    sql_put_real(out, s->sum);
    sql_put_point(out, s->first);
    sql_put_point(out, s->second);
    sql_put_point(out, s->last_but_one);
    sql_put_point(out, s->last);
}

static void encode(struct sql_call *call, const void *state, struct buf *out)
{
    struct sql_stretch s;
    if (sql_timeline_join(call, &((const struct counter *)state)->timeline, &rules, &s)) {
        put_body(out, &s);
    }
}

static void encode_gauge(struct sql_call *call, const void *state, struct buf *out)
{
    struct sql_stretch s;
    if (sql_timeline_join(call, &((const struct counter *)state)->timeline, &rules, &s)) {
        s.resets = 0;
        s.sum = 0;
        put_body(out, &s);
    }
}

static void decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct counter *c = state;
    struct sql_stretch s = {.count = sql_read_count(in, c->merged_count)};
    uint64_t resets = cursor_varint(in);
    uint64_t changes = cursor_varint(in);
    s.resets = (int64_t)resets;
    s.changes = (int64_t)changes;
    s.sum = sql_read_real(in);
    s.first = sql_read_point(in);
    s.second = sql_read_point(in);
    s.last_but_one = sql_read_point(in);
    s.last = sql_read_point(in);
    in->bad |= resets > changes || changes >= (uint64_t)s.count || s.first.time > s.last.time;
    if (!in->bad) {
        c->merged_count += s.count;
        sql_timeline_add(call, &c->timeline, &s);
    }
}

static const struct sql_state_codec gauge_codec = {.format = SQL_FORMAT_GAUGE,
                                                   .needs_disjoint_times = true,
                                                   .encode = encode_gauge,
                                                   .merge = decode};

static bool add_summary(struct sql_call *call, struct counter *c, struct bytes summary)
{
    struct sql_arena scratch = {.context = call->context};
    struct sql_call reading = *call;
    reading.arena = &scratch;
    struct sql_datum encoded = sql_json_read_member(&reading, json_reader_trim(summary), "state",
                                                    SQL_BYTEA, "counter_agg");
    struct cursor in =
        sql_state_body(encoded.null ? bytes_str("") : *encoded.value.text, SQL_FORMAT_COUNTER);
    decode(call, c, &in);
    sql_arena_deinit(&scratch);
    return cursor_done(&in) || sql_state_fail_malformed(call);
}

static void restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    if (!values[0].null) {
        add_summary(call, state, *values[0].value.text);
    }
}

/* --- aggregates --- */

static bool step(struct sql_call *call, void *state)
{
    return sql_points_add(call, &((struct counter *)state)->timeline.points,
                          (struct sql_point){call->args[0].integer, call->args[1].real});
}

static bool roll_up(struct sql_call *call, void *state)
{
    return add_summary(call, state, sql_text_arg(call, 0));
}

static void put_rate(struct sql_call *call, const char *key, double increase, double seconds,
                     struct buf *out)
{
    if (seconds > 0) {
        sql_json_put_member(call, ",", key, SQL_FLOAT8, sql_real(increase / seconds), out);
    } else {
        buf_printf(out, ",\"%s\":null", key);
    }
}

static void put_state(const struct sql_stretch *s, struct buf *out)
{
    struct buf encoded = {0};
    buf_put_u8(&encoded, SQL_FORMAT_COUNTER);
    buf_put_u8(&encoded, SQL_STATE_VERSION);
    put_body(&encoded, s);
    quote_put_hex(out, ",\"state\":\"\\\\x", buf_bytes(&encoded));
    buf_put_u8(out, '"');
    buf_deinit(&encoded);
}

static bool finish(struct sql_call *call, void *state)
{
    struct sql_stretch s;
    if (!sql_timeline_join(call, &((struct counter *)state)->timeline, &rules, &s)) {
        return !sql_failed(call->context) && sql_return_null(call);
    }
    double increase = s.last.value - s.first.value + s.sum;
    double seconds = seconds_between(s.first, s.last);
    struct buf text = {0};
    sql_json_put_member(call, "{", "delta", SQL_FLOAT8, sql_real(increase), &text);
    sql_json_put_member(call, ",", "time_delta", SQL_FLOAT8, sql_real(seconds), &text);
    sql_json_put_member(call, ",", "num_resets", SQL_INT8, sql_integer(s.resets), &text);
    put_rate(call, "rate", increase, seconds, &text);
    put_rate(call, "irate_right", increase_between(s.last_but_one, s.last),
             seconds_between(s.last_but_one, s.last), &text);
    put_state(&s, &text);
    buf_put_u8(&text, '}');
    return sql_return_json(call, &text);
}

/* --- accessors --- */

/* Returns the member of the JSON summary that has the same name as the function. */
static bool access_member(struct sql_call *call)
{
    struct sql_datum datum = sql_json_read_member(call, sql_json_arg(call, 0), call->function->name,
                                                  call->function->result, "counter_agg");
    call->result = datum.value;
    call->result_null = datum.null;
    return !sql_failed(call->context);
}

enum accessor {
    ELEMENTS,
    CHANGES,
    FIRST_VALUE,
    LAST_VALUE,
    FIRST_TIME,
    LAST_TIME,
    LEFT_DELTA,
    RIGHT_DELTA,
    LEFT_RATE,
    RIGHT_RATE,
    DELTA,
    RATE,
    SECONDS,
};

enum argument { SUMMARY, START, LENGTH, PREVIOUS, NEXT };

static bool is_of_gauge(const struct sql_call *call)
{
    return call->types[SUMMARY] == SQL_GAUGE;
}

static double change_between(const struct sql_call *call, struct sql_point a, struct sql_point b)
{
    return is_of_gauge(call) ? b.value - a.value : increase_between(a, b);
}

static bool read_summary(struct sql_call *call, size_t index, struct sql_stretch *s)
{
    struct counter c = {0};
    bool ok = is_of_gauge(call) ? sql_summary_read(call, index, &gauge_codec, &c)
                                : add_summary(call, &c, sql_text_arg(call, index));
    return ok && sql_timeline_join(call, &c.timeline, &rules, s);
}

static bool return_part(struct sql_call *call, const struct sql_stretch *s)
{
    int wanted = call->function->variant;
    double delta = s->last.value - s->first.value + s->sum;
    double seconds = seconds_between(s->first, s->last);
    if (wanted == LEFT_DELTA || wanted == LEFT_RATE) {
        delta = change_between(call, s->first, s->second);
        seconds = seconds_between(s->first, s->second);
    } else if (wanted == RIGHT_DELTA || wanted == RIGHT_RATE) {
        delta = change_between(call, s->last_but_one, s->last);
        seconds = seconds_between(s->last_but_one, s->last);
    }
    if (wanted == RATE || wanted == LEFT_RATE || wanted == RIGHT_RATE) {
        return sql_summary_return(call, seconds > 0, delta / seconds);
    }
    const union sql_value results[] = {
        [ELEMENTS] = sql_integer(s->count),
        [CHANGES] = sql_integer(s->changes),
        [FIRST_VALUE] = sql_real(s->first.value),
        [LAST_VALUE] = sql_real(s->last.value),
        [FIRST_TIME] = sql_integer(s->first.time),
        [LAST_TIME] = sql_integer(s->last.time),
        [LEFT_DELTA] = sql_real(delta),
        [RIGHT_DELTA] = sql_real(delta),
        [DELTA] = sql_real(delta),
        [SECONDS] = sql_real(seconds),
    };
    call->result = results[wanted];
    return true;
}

static bool access_state(struct sql_call *call)
{
    struct sql_stretch s;
    return read_summary(call, SUMMARY, &s) && return_part(call, &s);
}

/* Returns false if the summary is null or was omitted. */
static bool read_neighbour(struct sql_call *call, size_t index, struct sql_stretch *s)
{
    struct bytes omitted = bytes_str(is_of_gauge(call) ? "" : "null");
    return call->nulls[index] == 0 && !bytes_equal(sql_text_arg(call, index), omitted) &&
           read_summary(call, index, s);
}

/* Extends the summary to the bounds of its bucket. It gets its share of the change between its
 * rows and those of each neighbour. */
static bool access_bucket(struct sql_call *call)
{
    if (memchr(call->nulls, 1, PREVIOUS) != NULL) {
        return sql_return_null(call);
    }
    struct sql_context *c = call->context;
    struct sql_stretch s;
    struct sql_stretch previous;
    struct sql_stretch next;
    int64_t start = call->args[START].integer;
    if (!read_summary(call, SUMMARY, &s) || !sql_check_finite_time(call, start)) {
        return false;
    }
    int64_t end = sql_time_add(c, c->settings->zone, start, call->args[LENGTH].interval, 1);
    bool has_previous = read_neighbour(call, PREVIOUS, &previous);
    bool has_next = read_neighbour(call, NEXT, &next);
    if (!sql_stretch_check_bucket(call, &s, start, end, has_previous ? &previous : NULL,
                                  has_next ? &next : NULL)) {
        return false;
    }
    if (has_previous && start < s.first.time) {
        double share = sql_nanos_between(start, s.first.time) /
                       sql_nanos_between(previous.last.time, s.first.time);
        s.sum += share * change_between(call, previous.last, s.first);
        s.first.time = start;
    }
    if (has_next) {
        double share =
            sql_nanos_between(s.last.time, end) / sql_nanos_between(s.last.time, next.first.time);
        s.sum += share * change_between(call, s.last, next.first);
        s.last.time = end;
    }
    return return_part(call, &s);
}

static const struct sql_state_codec codec = {.format = SQL_FORMAT_COUNTER,
                                             .needs_disjoint_times = true,
                                             .encode = encode,
                                             .merge = decode,
                                             .restore = restore};
static const struct sql_aggregate of_rows = {
    .state_size = sizeof(struct counter), .step = step, .finish = finish, .codec = &codec};
static const struct sql_aggregate of_summaries = {
    .state_size = sizeof(struct counter), .step = roll_up, .finish = finish, .codec = &codec};
static const struct sql_aggregate gauge_of_rows = {.state_size = sizeof(struct counter),
                                                   .step = step,
                                                   .finish = sql_summary_finish,
                                                   .codec = &gauge_codec};
static const struct sql_aggregate gauge_of_summaries = {.state_size = sizeof(struct counter),
                                                        .step = sql_summary_roll_up,
                                                        .finish = sql_summary_finish,
                                                        .codec = &gauge_codec};

#define INTERPOLATED(name, accessor, type, omitted)                                                \
    {name,                                                                                         \
     SQL_FLOAT8,                                                                                   \
     {type, SQL_TIMESTAMPTZ, SQL_INTERVAL, type, type},                                            \
     access_bucket,                                                                                \
     SQL_CALLED_ON_NULL,                                                                           \
     accessor,                                                                                     \
     .parameters = "summary,start,interval,prev=" omitted ",next=" omitted}

static const struct sql_function functions[] = {
    {"counter_agg", SQL_JSONB, {SQL_TIMESTAMPTZ, SQL_FLOAT8}, .aggregate = &of_rows},
    {"rollup", SQL_JSONB, {SQL_JSONB}, .aggregate = &of_summaries},
    {"delta", SQL_FLOAT8, {SQL_JSONB}, .call = access_member},
    {"rate", SQL_FLOAT8, {SQL_JSONB}, .call = access_member},
    {"irate_right", SQL_FLOAT8, {SQL_JSONB}, .call = access_member},
    {"time_delta", SQL_FLOAT8, {SQL_JSONB}, .call = access_member},
    {"num_resets", SQL_INT8, {SQL_JSONB}, .call = access_member},
    {"num_elements", SQL_INT8, {SQL_JSONB}, access_state, .variant = ELEMENTS},
    {"num_changes", SQL_INT8, {SQL_JSONB}, access_state, .variant = CHANGES},
    {"first_val", SQL_FLOAT8, {SQL_JSONB}, access_state, .variant = FIRST_VALUE},
    {"last_val", SQL_FLOAT8, {SQL_JSONB}, access_state, .variant = LAST_VALUE},
    {"first_time", SQL_TIMESTAMPTZ, {SQL_JSONB}, access_state, .variant = FIRST_TIME},
    {"last_time", SQL_TIMESTAMPTZ, {SQL_JSONB}, access_state, .variant = LAST_TIME},
    {"idelta_left", SQL_FLOAT8, {SQL_JSONB}, access_state, .variant = LEFT_DELTA},
    {"idelta_right", SQL_FLOAT8, {SQL_JSONB}, access_state, .variant = RIGHT_DELTA},
    {"irate_left", SQL_FLOAT8, {SQL_JSONB}, access_state, .variant = LEFT_RATE},
    INTERPOLATED("interpolated_delta", DELTA, SQL_JSONB, "null"),
    INTERPOLATED("interpolated_rate", RATE, SQL_JSONB, "null"),

    {"gauge_agg", SQL_GAUGE, {SQL_TIMESTAMPTZ, SQL_FLOAT8}, .aggregate = &gauge_of_rows},
    {"rollup", SQL_GAUGE, {SQL_GAUGE}, .aggregate = &gauge_of_summaries},
    {"delta", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = DELTA},
    {"rate", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = RATE},
    {"time_delta", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = SECONDS},
    {"num_elements", SQL_INT8, {SQL_GAUGE}, access_state, .variant = ELEMENTS},
    {"num_changes", SQL_INT8, {SQL_GAUGE}, access_state, .variant = CHANGES},
    {"first_val", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = FIRST_VALUE},
    {"last_val", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = LAST_VALUE},
    {"first_time", SQL_TIMESTAMPTZ, {SQL_GAUGE}, access_state, .variant = FIRST_TIME},
    {"last_time", SQL_TIMESTAMPTZ, {SQL_GAUGE}, access_state, .variant = LAST_TIME},
    {"idelta_left", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = LEFT_DELTA},
    {"idelta_right", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = RIGHT_DELTA},
    {"irate_left", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = LEFT_RATE},
    {"irate_right", SQL_FLOAT8, {SQL_GAUGE}, access_state, .variant = RIGHT_RATE},
    INTERPOLATED("interpolated_delta", DELTA, SQL_GAUGE, ""),
    INTERPOLATED("interpolated_rate", RATE, SQL_GAUGE, ""),
};

const struct sql_function_set sql_counter_functions = {functions, SQL_COUNT(functions)};
