/* SPDX-License-Identifier: Apache-2.0 */
/* The summaries that follow the order of time: time_weight() and counter_agg(). */
#include "sql/functions/time/sql_timeline.h"

#include "sql/test/sql_fixture.h"
#include "sql/test/state_fixture.h"

#define POINTS                                                                                     \
    "WITH p AS (SELECT t, to_timestamp(t) ts, v FROM (VALUES (25, 40), (0, 10), (5, 30), "         \
    "(15, 10), (17, NULL), (28, 40), (20, 20)) r (t, v)) "

TEST(sql_timeline, time_weight_follows_lines_or_steps)
{
    EXPECT_SQL(
        POINTS
        "SELECT integral(w), integral(w, 'ms'), average(w) = 645 / 28.0::float8, first_val(w), "
        "last_val(w), first_time(w), last_time(w) FROM (SELECT time_weight('Linear', ts, v) w FROM "
        "p) q",
        "645|645000|t|10|40|1970-01-01 00:00:00+00|1970-01-01 00:00:28+00");
    EXPECT_SQL(POINTS "SELECT integral(time_weight('LOCF', ts, v)) FROM p", "620");
    EXPECT_SQL("SELECT average(w), integral(w) FROM (SELECT time_weight('locf', now(), 1) w) q",
               "NULL|0");
    EXPECT_SQL("SELECT time_weight('cubic', now(), 1)", "ERROR 22023");
    EXPECT_SQL("SELECT integral(time_weight('locf', now(), 1), 'month')", "ERROR 22023");
    EXPECT_SQL("SELECT time_weight('locf', 'infinity', 1)", "ERROR 22008");
}

TEST(sql_timeline, rollup_joins_summaries_in_any_order)
{
    EXPECT_SQL(
        POINTS
        "SELECT integral(rollup(a ORDER BY k DESC)), integral(rollup(b)), "
        "rollup(c ORDER BY k DESC) = (SELECT counter_agg(ts, v) FROM p) FROM (SELECT t / 8 k, "
        "time_weight('linear', ts, v) a, time_weight('locf', ts, v) b, counter_agg(ts, v) c "
        "FROM p GROUP BY 1) q",
        "645|620|t");
    EXPECT_SQL(
        POINTS
        "SELECT delta(c), num_resets(c), num_changes(c), num_elements(c), idelta_left(c), "
        "irate_left(c), idelta_right(c), first_val(c), last_val(c), last_time(c) - first_time(c) "
        "FROM (SELECT rollup(c) c FROM (SELECT counter_agg(ts, v) c FROM p GROUP BY t) q) r",
        "60|1|4|6|20|4|0|10|40|00:00:28");
    EXPECT_SQL("SELECT irate_left(counter_agg(now(), 1))", "NULL");
}

TEST(sql_timeline, rollup_refuses_what_it_cannot_join)
{
    EXPECT_SQL("SELECT rollup(c) FROM (SELECT counter_agg(time, x) c FROM m GROUP BY host) q",
               "ERROR 22023");
    EXPECT_SQL(
        POINTS
        "SELECT rollup(w) FROM (SELECT time_weight('locf', ts, v) w FROM p GROUP BY t % 2) q",
        "ERROR 22023");
    EXPECT_SQL(
        POINTS
        "SELECT rollup(w) FROM (SELECT time_weight(CASE t WHEN 0 THEN 'locf' ELSE 'linear' END, "
        "ts, v) w FROM p GROUP BY t) q",
        "ERROR 22023");
    EXPECT_SQL("SELECT rollup('{\"delta\": 1}'::jsonb)", "ERROR 22023");
    EXPECT_SQL("SELECT rollup('{\"state\": null}'::jsonb)", "ERROR 22P03");
}

TEST(sql_timeline, neighbours_extend_a_summary_to_the_bounds_of_its_bucket)
{
    EXPECT_SQL(POINTS
               "SELECT interpolated_integral(a, b, '10 s', lag(a) OVER w, lead(a) OVER w), "
               "interpolated_average(s, b, '10 s', lag(s) OVER w, lead(s) OVER w), "
               "interpolated_average(s, b, '10 s') FROM (SELECT time_bucket('10 s', ts) b, "
               "time_weight('linear', ts, v) a, time_weight('locf', ts, v) s FROM p GROUP BY 1) q "
               "WINDOW w AS (ORDER BY b) ORDER BY b",
               "225|20|20\n150|20|10\n270|30|30");
    EXPECT_SQL(POINTS
               "SELECT interpolated_average(time_weight('locf', ts, v), 'epoch', '10 s') FROM p",
               "ERROR 22023");
}

TEST(sql_timeline, rows_may_lie_between_merged_states_but_not_inside_one)
{
    for (int64_t time = 0; time <= 6; time++) {
        struct state_fixture f;
        state_fixture_open(&f);
        struct sql_state_call of = state_call_of(sql_function_named("twa"), SQL_NONE);
        struct sql_call call = {.context = &f.context,
                                .function = of.function,
                                .arena = &f.arena,
                                .args = (union sql_value[]){sql_integer(time), sql_real(7)}};
        void *state = sql_new(&f.arena, 1, of.function->aggregate->state_size);
        for (int64_t first = 4; first > 0; first -= 3) {
            struct state_row rows[] = {{{{sql_integer(first), false}, {sql_real(7), false}}},
                                       {{{sql_integer(first + 1), false}, {sql_real(7), false}}}};
            EXPECT(sql_state_merge(&call, state,
                                   *state_step(&f, &of, SQL_STATE_PARTIAL, rows, 2).value.text));
        }
        EXPECT(of.function->aggregate->step(&call, state));
        EXPECT(of.function->aggregate->finish(&call, state) == (time % 3 == 0));
        EXPECT(time % 3 != 0 || call.result.real == 7);
        state_fixture_close(&f);
    }
}

TEST(sql_timeline, a_counter_has_one_row_of_each_time)
{
    EXPECT_SQL("SELECT idelta_left(c), idelta_right(c), irate_right(c), num_elements(c), "
               "num_changes(c), num_resets(c) FROM (SELECT counter_agg(to_timestamp(t), v) c FROM "
               "(VALUES (0, 10), (0, 10), (5, 99), (5, 15), (10, 35), (10, 35)) r(t, v)) s",
               "5|20|4|3|2|0");
}
