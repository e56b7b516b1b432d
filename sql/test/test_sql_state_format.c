/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/sql_state_format.h"

#include "sql/test/sql_fixture.h"
#include "sql/test/state_fixture.h"

#define T1 "1970-01-01 00:00:01"
#define T3 "1970-01-01 00:00:03"

/* Views hold these bytes. Never change a case: a new layout needs a new version. */
static const struct golden {
    const char *name;
    enum sql_type type; /* of the last argument */
    const char *rows;   /* "a|b;a|b" */
    const char *state;
} goldens[] = {
    {"count", SQL_TEXT, "a;b;c", "@"},
    {"sum", SQL_INT8, "-9223372036854775808;-9223372036854775808", "@"},
    {"avg", SQL_FLOAT8, "1;2", "@"},
    {"sum", SQL_NUMERIC, "-1234567890.5;0.25", "@"},
    {"sum", SQL_INTERVAL, "1 mon -2 days;3 us", "@"},
    {"min", SQL_TEXT, "é;ü", "@"},
    {"max", SQL_NUMERIC, "NaN", "@"},
    {"max", SQL_DATE, "1970-01-03", "@"},
    {"max", SQL_TIMESTAMPTZ, "9999-01-01", "@"},
    {"max", SQL_INET, "10.0.0.1/8", "@"},
    {"max", SQL_JSONB, "[1]", "@"},
    {"max", SQL_ARRAY_OF(SQL_INT4), "{-1,NULL}", "@"},
    {"bit_or", SQL_INT4, "1;4", "@"},
    {"last", SQL_INT4, "7|1;9|2", "@"},
    {"stddev", SQL_FLOAT8, "1;3", "@"},
    {"stddev", SQL_INT8, "4294967296;-3", "@"},
    {"stddev", SQL_NUMERIC, "1.5;2", "@"},
    {"corr", SQL_FLOAT8, "1|2;3|6", "@"},
    {"histogram", SQL_INT4, "1|0|4|2;9|0|4|2", "@"},
    {"elapsed", SQL_INTERVAL, (T1 "|1 s;" T3 "|1 s"), "@"},
    {"twa", SQL_FLOAT8, (T1 "|1;" T3 "|2"), "@"},
    {"time_weight", SQL_FLOAT8, ("locf|" T1 "|1;locf|" T3 "|2"), "@"},
    {"counter_agg", SQL_FLOAT8, (T1 "|2;" T3 "|1"), "@"},
    {"stats_agg", SQL_FLOAT8, "1;3", "@"},
    {"stats_agg", SQL_FLOAT8, "1|2;3|6", "@"},
    {"candlestick_agg", SQL_FLOAT8, (T1 "|2|1;" T3 "|1|3"), "@"},
    {"percentile_agg", SQL_FLOAT8, "-2;0;1;1;1.003;NaN", "@"},
    {"uddsketch", SQL_FLOAT8,
     "8|0.1|1;8|0.1|2;8|0.1|3;8|0.1|4;8|0.1|5;8|0.1|7;8|0.1|9;8|0.1|12;8|0.1|20", "@"},
    {"hyperloglog", SQL_INT4, "16|1;16|2;16|3", "@"},
    {"approx_count_distinct", SQL_INT8, "1;2", "@"},
    {"approx_count_distinct", SQL_FLOAT8, "1.5;NaN", "@"},
    {"approx_count_distinct", SQL_TEXT, "a", "@"},
    {"approx_count_distinct", SQL_NUMERIC, "1.50", "@"},
    {"approx_count_distinct", SQL_INTERVAL, "1 day", "@"},
    {"approx_count_distinct", SQL_JSONB, "{\"a\": [1.0]}", "@"},
    {"approx_count_distinct", SQL_ARRAY_OF(SQL_INET), "{::1,NULL}", "@"},
};

static struct sql_state_call call_of(const struct golden *g)
{
    size_t count = 1;
    for (size_t i = 0; i < strcspn(g->rows, ";"); i++) {
        count += g->rows[i] == '|' ? 1 : 0;
    }
    for (size_t i = 0;; i++) {
        const struct sql_function *f = state_aggregate_at(i);
        CHECK(f != NULL);
        struct sql_state_call call = state_call_of(f, g->type);
        if (strcmp(f->name, g->name) == 0 && call.count == count &&
            call.types[count - 1] == g->type) {
            return call;
        }
    }
}

TEST(sql_state_format, the_bytes_of_version_1_are_written_and_read)
{
    for (const struct golden *g = goldens; g < goldens + SQL_COUNT(goldens); g++) {
        test_context("%s of %s", g->name, g->rows);
        struct state_fixture f;
        state_fixture_open(&f);
        struct sql_state_call call = call_of(g);
        struct state_row rows[10] = {0};
        size_t n = 0;
        for (const char *at = g->rows; *at != 0; n++) {
            size_t size = strcspn(at, "|;");
            EXPECT(sql_input(&f.arena, call.types[n % call.count], bytes_of(at, size),
                             &rows[n / call.count].args[n % call.count].value));
            at += size + (at[size] != 0 ? 1 : 0);
        }
        struct sql_datum state = state_step(&f, &call, SQL_STATE_PARTIAL, rows, n / call.count);
        EXPECT_STR(state_print(&f, SQL_BYTEA, state), g->state);
        struct state_row stored = {0};
        EXPECT(sql_input(&f.arena, SQL_BYTEA, bytes_str(g->state), &stored.args[0].value));
        const char *want = state_print(&f, call.result, state_run(&f, &call, rows, n / call.count));
        EXPECT_STR(state_print(&f, call.result, state_step(&f, &call, SQL_STATE_FINAL, &stored, 1)),
                   want);
        state_fixture_close(&f);
    }
}

TEST(sql_state_format, signed_numbers_of_every_width_come_back)
{
    for (int bits = 0; bits < 124; bits++) {
        sql_wide limit = (sql_wide)1 << bits;
        struct buf out = {0};
        sql_put_signed(&out, limit);
        sql_put_signed(&out, -limit);
        sql_put_signed(&out, limit + 1);
        struct cursor in = cursor_of(buf_bytes(&out));
        EXPECT(sql_read_signed(&in, limit) == limit);
        EXPECT(sql_read_signed(&in, limit) == -limit);
        EXPECT(!in.bad);
        EXPECT(sql_read_signed(&in, limit) == 0);
        EXPECT(in.bad);
        buf_deinit(&out);
    }
}

TEST(sql_state_format, a_value_outside_its_type_is_malformed)
{
    static const struct {
        enum sql_type type;
        const char *bytes;
    } cases[] = {
        {SQL_BOOL, "\\x04"},
        {SQL_INT2, "\\x808004"},
        {SQL_TIME, "\\x01"},
        {SQL_DATE, "\\x8080808080808001"},
        {SQL_TIMESTAMP, "\\xfcffffffffffffffff01"},
        {SQL_TEXT, "\\x01ff"},
        {SQL_UUID, "\\x0100"},
        {SQL_JSONB, "\\x02017b"},
        {SQL_NUMERIC, "\\x05"},
        {SQL_NUMERIC, "\\x010000"},
        {SQL_NUMERIC, "\\x00000100000000"},
        {SQL_NUMERIC, "\\x000001ffffffff"},
        {SQL_ARRAY_OF(SQL_INT4), "\\x02ffffffff0f"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        test_context("%s", cases[i].bytes);
        struct state_fixture f;
        state_fixture_open(&f);
        union sql_value bytes;
        REQUIRE(sql_input(&f.arena, SQL_BYTEA, bytes_str(cases[i].bytes), &bytes));
        struct cursor in = cursor_of(*bytes.text);
        (void)sql_read_value(&in, &f.arena, cases[i].type);
        EXPECT(in.bad);
        state_fixture_close(&f);
    }
}
