/* SPDX-License-Identifier: Apache-2.0 */
/* candlestick_agg() and its accessors.
 *
 * Ties do not depend on the order of rows. Of the prices at one time, the lowest opens and the
 * highest closes. Of the times of the highest or lowest price, the earliest counts. */
#include "sql/functions/summaries/sql_summary.h"
#include "sql/functions/time/sql_timeline.h"

enum { OPEN, HIGH, LOW, CLOSE, PRICE_COUNT };

struct candle {
    struct sql_point prices[PRICE_COUNT];
    double volume;
    double turnover; /* the sum of price * volume */
    bool present;
    bool lacks_volume; /* some row had a null volume */
};

static inline bool is_before(struct sql_point a, struct sql_point b)
{
    return a.time < b.time || (a.time == b.time && sql_compare_reals(a.value, b.value) < 0);
}

static inline bool is_beyond(struct sql_point a, struct sql_point b, int sign)
{
    int order = sql_compare_reals(a.value, b.value);
    return order == sign || (order == 0 && a.time < b.time);
}

static inline void add_candle(struct candle *c, const struct candle *more)
{
    if (!c->present) {
        *c = *more;
        return;
    }
    if (is_before(more->prices[OPEN], c->prices[OPEN])) {
        c->prices[OPEN] = more->prices[OPEN];
    }
    if (is_beyond(more->prices[HIGH], c->prices[HIGH], 1)) {
        c->prices[HIGH] = more->prices[HIGH];
    }
    if (is_beyond(more->prices[LOW], c->prices[LOW], -1)) {
        c->prices[LOW] = more->prices[LOW];
    }
    if (is_before(c->prices[CLOSE], more->prices[CLOSE])) {
        c->prices[CLOSE] = more->prices[CLOSE];
    }
    c->volume += more->volume;
    c->turnover += more->turnover;
    c->lacks_volume |= more->lacks_volume;
}

static inline void add_trade(struct candle *c, struct sql_point p, struct sql_datum given)
{
    double volume = given.null ? 0 : given.value.real;
    add_candle(c, &(struct candle){{p, p, p, p}, volume, p.value * volume, true, given.null});
}

static bool step(struct sql_call *call, void *state)
{
    if (call->nulls[0] != 0 || call->nulls[1] != 0) {
        return true;
    }
    add_trade(state, (struct sql_point){call->args[0].integer, call->args[1].real},
              (struct sql_datum){call->args[2], call->nulls[2] != 0});
    return true;
}

static bool step_rows(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count)
{
    (void)call;
    for (size_t i = 0; i < count; i++) {
        add_trade(sql_state_of(states, i), (struct sql_point){args[0][i].integer, args[1][i].real},
                  (struct sql_datum){args[2][i], false});
    }
    return true;
}

static bool merge(struct sql_call *call, void *state, const void *later)
{
    (void)call;
    if (((const struct candle *)later)->present) {
        add_candle(state, later);
    }
    return true;
}

static void encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    const struct candle *c = state;
    if (!c->present) {
        return;
    }
    for (size_t i = 0; i < PRICE_COUNT; i++) {
        sql_put_signed(out, (sql_wide)c->prices[i].time - (i > OPEN ? c->prices[OPEN].time : 0));
        sql_put_real(out, c->prices[i].value);
    }
    buf_put_u8(out, !c->lacks_volume);
    if (!c->lacks_volume) {
        sql_put_real(out, c->volume);
        sql_put_real(out, c->turnover);
    }
}

static void decode(struct sql_call *call, void *state, struct cursor *in)
{
    (void)call;
    struct candle c = {.present = true};
    for (size_t i = 0; i < PRICE_COUNT; i++) {
        sql_wide time = c.prices[OPEN].time + sql_read_signed(in, UINT64_MAX);
        in->bad |= !sql_is_time_code(time);
        c.prices[i] = (struct sql_point){(int64_t)time, sql_read_real(in)};
    }
    c.lacks_volume = !sql_read_flag(in);
    if (!c.lacks_volume) {
        c.volume = sql_read_real(in);
        c.turnover = sql_read_real(in);
    }
    add_candle(state, &c);
}

static const struct sql_state_codec codec = {
    .format = SQL_FORMAT_CANDLESTICK, .encode = encode, .merge = decode};

/* Builds a candlestick from a time, four prices and a volume. For the turnover, the volume is
 * valued at the typical price. */
static bool make_candle(struct sql_call *call)
{
    enum { VOLUME = 1 + PRICE_COUNT };
    if (memchr(call->nulls, 1, VOLUME) != NULL) {
        return sql_return_null(call);
    }
    struct candle c = {.present = true, .lacks_volume = call->nulls[VOLUME] != 0};
    for (size_t i = 0; i < PRICE_COUNT; i++) {
        c.prices[i] = (struct sql_point){call->args[0].integer, call->args[1 + i].real};
    }
    if (c.prices[HIGH].value < c.prices[LOW].value) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the high of a candlestick is below its low: the order of the prices is "
                        "open, high, low, close");
    }
    c.volume = c.lacks_volume ? 0 : call->args[VOLUME].real;
    c.turnover =
        (c.prices[HIGH].value + c.prices[LOW].value + c.prices[CLOSE].value) / 3 * c.volume;
    struct buf encoded = {0};
    buf_put_u8(&encoded, SQL_FORMAT_CANDLESTICK);
    buf_put_u8(&encoded, SQL_STATE_VERSION);
    encode(call, &c, &encoded);
    return sql_return_buf(call, &encoded);
}

static bool access_price(struct sql_call *call)
{
    struct candle c = {0};
    const struct sql_point *p = &c.prices[call->function->variant];
    return sql_summary_read(call, 0, &codec, &c) &&
           (call->result_type == SQL_FLOAT8 ? sql_return_real(call, p->value)
                                            : sql_return_integer(call, p->time));
}

static bool access_volume(struct sql_call *call)
{
    struct candle c = {0};
    return sql_summary_read(call, 0, &codec, &c) &&
           sql_summary_return(call, !c.lacks_volume, c.volume);
}

static bool access_mean_price(struct sql_call *call)
{
    struct candle c = {0};
    return sql_summary_read(call, 0, &codec, &c) &&
           sql_summary_return(call, !c.lacks_volume && c.volume != 0, c.turnover / c.volume);
}

static const struct sql_aggregate of_rows = {.state_size = sizeof(struct candle),
                                             .step = step,
                                             .finish = sql_summary_finish,
                                             .step_rows = step_rows,
                                             .merge = merge,
                                             .codec = &codec};
static const struct sql_aggregate of_summaries = {.state_size = sizeof(struct candle),
                                                  .step = sql_summary_roll_up,
                                                  .finish = sql_summary_finish,
                                                  .merge = merge,
                                                  .codec = &codec};

static const struct sql_function functions[] = {
    {"candlestick_agg",
     SQL_CANDLESTICK,
     {SQL_TIMESTAMPTZ, SQL_FLOAT8, SQL_FLOAT8},
     .flags = SQL_CALLED_ON_NULL,
     .parameters = "ts,price,volume",
     .aggregate = &of_rows},
    {"candlestick",
     SQL_CANDLESTICK,
     {SQL_TIMESTAMPTZ, SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8},
     make_candle,
     SQL_CALLED_ON_NULL,
     .parameters = "ts,open,high,low,close,volume"},
    {"rollup", SQL_CANDLESTICK, {SQL_CANDLESTICK}, .aggregate = &of_summaries},
    {"open", SQL_FLOAT8, {SQL_CANDLESTICK}, access_price, .variant = OPEN},
    {"high", SQL_FLOAT8, {SQL_CANDLESTICK}, access_price, .variant = HIGH},
    {"low", SQL_FLOAT8, {SQL_CANDLESTICK}, access_price, .variant = LOW},
    {"close", SQL_FLOAT8, {SQL_CANDLESTICK}, access_price, .variant = CLOSE},
    {"open_time", SQL_TIMESTAMPTZ, {SQL_CANDLESTICK}, access_price, .variant = OPEN},
    {"high_time", SQL_TIMESTAMPTZ, {SQL_CANDLESTICK}, access_price, .variant = HIGH},
    {"low_time", SQL_TIMESTAMPTZ, {SQL_CANDLESTICK}, access_price, .variant = LOW},
    {"close_time", SQL_TIMESTAMPTZ, {SQL_CANDLESTICK}, access_price, .variant = CLOSE},
    {"volume", SQL_FLOAT8, {SQL_CANDLESTICK}, .call = access_volume},
    {"vwap", SQL_FLOAT8, {SQL_CANDLESTICK}, .call = access_mean_price},
};

const struct sql_function_set sql_candlestick_functions = {functions, SQL_COUNT(functions)};
