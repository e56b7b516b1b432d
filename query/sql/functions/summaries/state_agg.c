/* SPDX-License-Identifier: Apache-2.0 */
/* state_agg() and its accessors. A state is a text or an integer, and holds from its row until the
 * next row. Of the rows of one time, the lowest state counts.
 *
 *   body:  has integers u8 | first time | period ...
 *   period:  state value | its end minus its start, as codes: signed | another follows u8 */
#include <stdlib.h>

#include "base/check.h"
#include "sql/core/sql_guard.h"
#include "sql/functions/summaries/sql_summary.h"
#include "sql/functions/time/sql_timeline.h"
#include "sql/types/sql_time.h"

struct period {
    int64_t start, end;
    union sql_value state;
    bool is_integer;
    bool is_row;       /* it does not come from a summary */
    bool is_continued; /* the next period of its summary starts at 'end' */
};

/* The state of the aggregates is a struct sql_space of periods, in any order. */
struct periods {
    struct period *items;
    size_t count;
};

static struct periods periods_of(const struct sql_space *s)
{
    return (struct periods){(void *)s->data, s->size / sizeof(struct period)};
}

static int compare_states(const void *first, const void *second)
{
    const struct period *a = first;
    const struct period *b = second;
    if (a->is_integer) {
        return (a->state.integer > b->state.integer) - (a->state.integer < b->state.integer);
    }
    return bytes_compare(*a->state.text, *b->state.text);
}

static int compare_starts(const void *first, const void *second)
{
    const struct period *a = first;
    const struct period *b = second;
    return a->start != b->start ? (a->start > b->start) - (a->start < b->start)
                                : compare_states(a, b);
}

static bool check_kind(struct sql_call *call, const struct period *p, bool is_integer)
{
    return p->is_integer == is_integer ||
           sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "%s() cannot mix text and integer states", call->function->name);
}

static bool add_period(struct sql_call *call, struct sql_space *s, struct period p)
{
    CHECK(s->size == 0 || s->data != NULL);
    return (s->size == 0 || check_kind(call, periods_of(s).items, p.is_integer)) &&
           sql_space_append(call, s, bytes_of(&p, sizeof p));
}

/* --- aggregates --- */

static bool step(struct sql_call *call, void *state)
{
    struct periods all = periods_of(state);
    struct period p = {.start = call->args[0].integer,
                       .end = call->args[0].integer,
                       .state = call->args[1],
                       .is_integer = call->types[1] == SQL_INT8,
                       .is_row = true};
    const struct period *last = all.count > 0 ? &all.items[all.count - 1] : NULL;
    if (!p.is_integer) {
        bool repeats = last != NULL && !last->is_integer && compare_states(last, &p) == 0;
        p.state = repeats ? last->state : sql_text(call->arena, *p.state.text);
    }
    return sql_check_finite_time(call, p.start) && add_period(call, state, p);
}

static void put_period(struct buf *out, const struct period *p, int64_t end, bool is_continued)
{
    sql_put_value(out, p->is_integer ? SQL_INT8 : SQL_TEXT, p->state);
    sql_put_signed(out, (sql_wide)end - p->start);
    buf_put_u8(out, is_continued ? 1 : 0);
}

static void encode(struct sql_call *call, const void *state, struct buf *out)
{
    struct periods all = periods_of(state);
    if (all.count == 0) {
        return;
    }
    sql_charge(all.count * SQL_WORK_STEP);
    qsort(all.items, all.count, sizeof *all.items, compare_starts);
    const struct period *open = all.items;
    buf_put_u8(out, open->is_integer ? 1 : 0);
    sql_put_signed(out, open->start);
    for (const struct period *p = all.items + 1; p < all.items + all.count; p++) {
        const struct period *before = p - 1;
        bool follows = p->start > before->end || (p->start == before->end && before->is_continued);
        if (!follows && !(p->is_row && before->is_row)) {
            (void)sql_timeline_fail_overlap(call);
            return;
        }
        if (follows && compare_states(open, p) != 0) {
            put_period(out, open, p->start, true);
            open = p;
        }
    }
    put_period(out, open, all.items[all.count - 1].end, false);
}

static void decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct period p = {.is_integer = sql_read_flag(in)};
    p.end = sql_read_time(in);
    in->bad |= !sql_time_is_finite(p.end);
    do {
        p.start = p.end;
        p.state = sql_read_value(in, call->arena, p.is_integer ? SQL_INT8 : SQL_TEXT);
        sql_wide end = p.start + sql_read_signed(in, UINT64_MAX);
        p.is_continued = sql_read_flag(in);
        p.end = (int64_t)end;
        in->bad |= end < p.start || (end == p.start && p.is_continued) || !sql_is_time_code(end) ||
                   !sql_time_is_finite(p.end);
    } while (!in->bad && add_period(call, state, p) && p.is_continued);
}

static const struct sql_state_codec codec = {.format = SQL_FORMAT_STATE_AGG,
                                             .needs_disjoint_times = true,
                                             .encode = encode,
                                             .merge = decode};

/* --- accessors --- */

/* The bits of a variant. The arguments are: summary [, state] [, start [, interval [, prev]]]. */
enum { OF_INTEGERS = 1, OF_ONE_STATE = 2, INTERPOLATES = 4 };

static bool has(const struct sql_call *call, int bit)
{
    return (call->function->variant & bit) != 0;
}

static size_t start_index(const struct sql_call *call)
{
    return has(call, OF_ONE_STATE) ? 2 : 1;
}

/* Only 'prev' may be null, and the interval of duration_in(). */
static bool lacks_argument(const struct sql_call *call)
{
    size_t needed = start_index(call) + (has(call, INTERPOLATES) ? 2 : 1);
    return memchr(call->nulls, 1, needed < call->count ? needed : call->count) != NULL;
}

/* The times that the arguments 'start' and 'interval' give. */
static struct period read_bounds(struct sql_call *call)
{
    struct sql_context *c = call->context;
    size_t i = start_index(call);
    struct period bounds = {.start = i < call->count ? call->args[i].integer : INT64_MIN,
                            .end = INT64_MAX};
    if (i + 1 < call->count && call->nulls[i + 1] == 0 &&
        sql_check_finite_time(call, bounds.start)) {
        bounds.end =
            sql_time_add(c, c->settings->zone, bounds.start, call->args[i + 1].interval, 1);
    }
    return bounds;
}

/* Returns the periods in order, or none after an error. */
static struct periods read_summary(struct sql_call *call, size_t index)
{
    struct sql_space s = {0};
    bool ok = sql_summary_read(call, index, &codec, &s) && s.data != NULL &&
              check_kind(call, periods_of(&s).items, has(call, OF_INTEGERS));
    return ok ? periods_of(&s) : (struct periods){0};
}

/* Extends the last state to the end of the bucket, and begins with the last state of 'prev'. */
static struct periods interpolate(struct sql_call *call, struct periods all)
{
    size_t prev = call->count - 1;
    struct period bounds = read_bounds(call);
    struct period *last = &all.items[all.count - 1];
    last->end = bounds.end > last->end ? bounds.end : last->end;
    bool has_prev = call->nulls[prev] == 0 && sql_text_arg(call, prev).size > 0;
    struct periods before = has_prev ? read_summary(call, prev) : (struct periods){0};
    if (before.count == 0 || bounds.start >= all.items[0].start) {
        return all;
    }
    if (compare_states(&before.items[before.count - 1], all.items) != 0) {
        struct period *items = sql_new(call->arena, all.count + 1, sizeof *items);
        memcpy(items + 1, all.items, all.count * sizeof *items);
        items[0] = before.items[before.count - 1];
        items[0].end = items[1].start;
        all = (struct periods){items, all.count + 1};
    }
    all.items[0].start = bounds.start;
    return all;
}

/* Returns the periods that the call asks for, or none after an error. */
static struct periods select_periods(struct sql_call *call)
{
    struct periods all = lacks_argument(call) ? (struct periods){0} : read_summary(call, 0);
    if (all.count > 0 && has(call, INTERPOLATES)) {
        all = interpolate(call, all);
    }
    size_t count = 0;
    for (size_t i = 0; i < all.count && !sql_failed(call->context); i++) {
        if (!has(call, OF_ONE_STATE) ||
            compare_states(&all.items[i], &(struct period){.state = call->args[1]}) == 0) {
            all.items[count++] = all.items[i];
        }
    }
    return (struct periods){all.items, count};
}

static sql_wide nanos_between(int64_t start, int64_t end)
{
    return start < end ? sql_time_nanos(end) - sql_time_nanos(start) : 0;
}

static union sql_value interval_of(struct sql_call *call, sql_wide nanos)
{
    return sql_interval_value(
        call->arena,
        sql_interval_make(call->context, 0, (int64_t)(nanos / SQL_DAY), nanos % SQL_DAY));
}

static bool duration_in(struct sql_call *call)
{
    if (lacks_argument(call)) {
        return sql_return_null(call);
    }
    struct period bounds = read_bounds(call);
    struct periods all = select_periods(call);
    sql_wide nanos = 0;
    for (size_t i = 0; i < all.count; i++) {
        const struct period *p = &all.items[i];
        nanos += nanos_between(p->start > bounds.start ? p->start : bounds.start,
                               p->end < bounds.end ? p->end : bounds.end);
    }
    call->result = interval_of(call, nanos);
    return !sql_failed(call->context);
}

static bool state_at(struct sql_call *call)
{
    struct periods all = read_summary(call, 0);
    call->result_null = true;
    for (size_t i = 0; i < all.count && all.items[i].start <= call->args[1].integer; i++) {
        call->result = all.items[i].state;
        call->result_null = false;
    }
    return !sql_failed(call->context);
}

/* The periods that a set-returning call has not yet returned. */
static struct periods *remaining(struct sql_call *call)
{
    if (call->index == 0) {
        struct periods *all = sql_new(call->arena, 1, sizeof *all);
        *all = select_periods(call);
        call->position.integer = (intptr_t)all;
    }
    struct periods *left = (struct periods *)(uintptr_t)call->position.integer;
    call->done = left->count == 0;
    return left;
}

static bool list_periods(struct sql_call *call)
{
    struct periods *left = remaining(call);
    if (!call->done) {
        const struct period *p = left->items++;
        size_t column = has(call, OF_ONE_STATE) ? 0 : 1;
        left->count--;
        call->row[0] = (struct sql_datum){.value = p->state};
        call->row[column] = (struct sql_datum){.value = sql_integer(p->start)};
        call->row[column + 1] = (struct sql_datum){.value = sql_integer(p->end)};
    }
    return !sql_failed(call->context);
}

static bool list_totals(struct sql_call *call)
{
    struct periods *left = remaining(call);
    if (call->done) {
        return !sql_failed(call->context);
    }
    if (call->index == 0) {
        qsort(left->items, left->count, sizeof *left->items, compare_states);
    }
    const struct period *first = left->items;
    sql_wide nanos = 0;
    for (; left->count > 0 && compare_states(first, left->items) == 0; left->count--) {
        nanos += nanos_between(left->items->start, left->items->end);
        left->items++;
    }
    call->row[0] = (struct sql_datum){.value = first->state};
    call->row[1] = (struct sql_datum){.value = interval_of(call, nanos)};
    return !sql_failed(call->context);
}

static const struct sql_aggregate of_rows = {.state_size = sizeof(struct sql_space),
                                             .step = step,
                                             .finish = sql_summary_finish,
                                             .codec = &codec};
static const struct sql_aggregate of_summaries = {.state_size = sizeof(struct sql_space),
                                                  .step = sql_summary_roll_up,
                                                  .finish = sql_summary_finish,
                                                  .codec = &codec};

/* Indexed by OF_INTEGERS. */
static const struct sql_column total_columns[2][3] = {
    {{"state", SQL_TEXT, -1}, {"duration", SQL_INTERVAL, -1}},
    {{"state", SQL_INT8, -1}, {"duration", SQL_INTERVAL, -1}}};
static const struct sql_column period_columns[2][4] = {{{"state", SQL_TEXT, -1},
                                                        {"start_time", SQL_TIMESTAMPTZ, -1},
                                                        {"end_time", SQL_TIMESTAMPTZ, -1}},
                                                       {{"state", SQL_INT8, -1},
                                                        {"start_time", SQL_TIMESTAMPTZ, -1},
                                                        {"end_time", SQL_TIMESTAMPTZ, -1}}};

#define BUCKET SQL_TIMESTAMPTZ, SQL_INTERVAL, SQL_STATE_AGG
#define DURATION(name, bits, names, ...)                                                           \
    {name,                                                                                         \
     SQL_INTERVAL,                                                                                 \
     {SQL_STATE_AGG, __VA_ARGS__},                                                                 \
     duration_in,                                                                                  \
     SQL_CALLED_ON_NULL,                                                                           \
     OF_ONE_STATE | (bits),                                                                        \
     .parameters = "agg,state" names}
#define PERIODS(name, bits, names, ...)                                                            \
    {name,                                                                                         \
     SQL_RECORD,                                                                                   \
     {__VA_ARGS__},                                                                                \
     list_periods,                                                                                 \
     SQL_RETURNS_SET | SQL_CALLED_ON_NULL,                                                         \
     bits,                                                                                         \
     .parameters = "agg" names,                                                                    \
     .columns = &period_columns[(bits) & OF_INTEGERS][((bits) & OF_ONE_STATE) != 0]}
#define FOR_STATES_OF(type, bits, infix)                                                           \
    DURATION("duration_in", bits, "", type),                                                       \
        DURATION("duration_in", bits, ",start", type, SQL_TIMESTAMPTZ),                            \
        DURATION("duration_in", bits, ",start,interval", type, SQL_TIMESTAMPTZ, SQL_INTERVAL),     \
        DURATION("interpolated_duration_in", INTERPOLATES | (bits), ",start,interval,prev=", type, \
                 BUCKET),                                                                          \
        PERIODS("state" infix "_timeline", bits, "", SQL_STATE_AGG),                               \
        PERIODS("interpolated_state" infix "_timeline", INTERPOLATES | (bits),                     \
                ",start,interval,prev=", SQL_STATE_AGG, BUCKET),                                   \
        PERIODS("state_periods", OF_ONE_STATE | (bits), ",state", SQL_STATE_AGG, type),            \
        PERIODS("interpolated_state_periods", OF_ONE_STATE | INTERPOLATES | (bits),                \
                ",state,start,interval,prev=", SQL_STATE_AGG, type, BUCKET)

static const struct sql_function functions[] = {
    {"state_agg", SQL_STATE_AGG, {SQL_TIMESTAMPTZ, SQL_TEXT}, .aggregate = &of_rows},
    {"state_agg", SQL_STATE_AGG, {SQL_TIMESTAMPTZ, SQL_INT8}, .aggregate = &of_rows},
    {"rollup", SQL_STATE_AGG, {SQL_STATE_AGG}, .aggregate = &of_summaries},
    {"state_at", SQL_TEXT, {SQL_STATE_AGG, SQL_TIMESTAMPTZ}, .call = state_at},
    {"state_at_int", SQL_INT8, {SQL_STATE_AGG, SQL_TIMESTAMPTZ}, state_at, .variant = OF_INTEGERS},
    {"into_values",
     SQL_RECORD,
     {SQL_STATE_AGG},
     list_totals,
     SQL_RETURNS_SET,
     .columns = total_columns[0]},
    {"into_int_values",
     SQL_RECORD,
     {SQL_STATE_AGG},
     list_totals,
     SQL_RETURNS_SET,
     OF_INTEGERS,
     .columns = total_columns[OF_INTEGERS]},
    FOR_STATES_OF(SQL_TEXT, 0, ""),
    FOR_STATES_OF(SQL_INT8, OF_INTEGERS, "_int"),
};

const struct sql_function_set sql_state_agg_functions = {functions, SQL_COUNT(functions)};
