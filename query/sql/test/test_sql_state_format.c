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
    {"count", SQL_TEXT, "a;b;c", "\\x010103"},
    {"sum", SQL_INT8, "-9223372036854775808;-9223372036854775808", "\\x020102ffffffffffffffffff03"},
    {"avg", SQL_FLOAT8, "1;2", "\\x0201020000000000000840"},
    {"sum", SQL_NUMERIC, "-1234567890.5;0.25", "\\x020102010202210c3a1b7b000000"},
    {"sum", SQL_INTERVAL, "1 mon -2 days;3 us", "\\x0201020203f02e"},
    {"min", SQL_TEXT, "é;ü", "\\x030102c3a9"},
    {"max", SQL_NUMERIC, "NaN", "\\x030104"},
    {"max", SQL_DATE, "1970-01-03", "\\x030104"},
    {"max", SQL_TIMESTAMPTZ, "9999-01-01", "\\x03018080899696be9299ff01"},
    {"max", SQL_INET, "10.0.0.1/8", "\\x030108020800040a000001"},
    {"max", SQL_JSONB, "[1]", "\\x030104015b315d"},
    {"max", SQL_ARRAY_OF(SQL_INT4), "{-1,NULL}", "\\x03010202000101"},
    {"bit_or", SQL_INT4, "1;4", "\\x03010a"},
    {"last", SQL_INT4, "7|1;9|2", "\\x0401040012"},
    {"stddev", SQL_FLOAT8, "1;3", "\\x05010200000000000010400000000000000040"},
    {"stddev", SQL_INT8, "4294967296;-3", "\\x060102faffffff1f1202"},
    {"stddev", SQL_NUMERIC, "1.5;2", "\\x0701020001012300000000020171020000"},
    {"corr", SQL_FLOAT8, "1|2;3|6",
     ("\\x08010200000000000010400000000000000040000000000000204000000000000020400000000000"
      "001040")},
    {"histogram", SQL_INT4, "1|0|4|2;9|0|4|2", "\\x0901000000000000000000000000000010400400010001"},
    {"elapsed", SQL_INTERVAL, (T1 "|1 s;" T3 "|1 s"),
     "\\x0a0180a8d6b90780f882ad160000000065cdcd41"},
    {"twa", SQL_FLOAT8, (T1 "|1;" T3 "|2"),
     "\\x0b010180a8d6b907000000000000f03f80f882ad160000000000000040000000c00b5ae641"},
    {"time_weight", SQL_FLOAT8, ("locf|" T1 "|1;locf|" T3 "|2"),
     "\\x0b010280a8d6b907000000000000f03f80f882ad1600000000000000400000000065cddd41"},
    {"counter_agg", SQL_FLOAT8, (T1 "|2;" T3 "|1"),
     ("\\x0c01020101000000000000004080a8d6b907000000000000004080f882ad16000000000000f03f80"
      "a8d6b907000000000000004080f882ad16000000000000f03f")},
    {"gauge_agg", SQL_FLOAT8, (T1 "|2;" T3 "|1"),
     ("\\x1201020001000000000000000080a8d6b907000000000000004080f882ad16000000000000f03f80"
      "a8d6b907000000000000004080f882ad16000000000000f03f")},
    {"state_agg", SQL_TEXT, (T1 "|a;" T3 "|b"), "\\x13010080a8d6b907016180d0acf30e0101620000"},
    {"state_agg", SQL_INT8, (T1 "|-1;" T3 "|-1"), "\\x13010180a8d6b9070180d0acf30e00"},
    {"stats_agg", SQL_FLOAT8, "1;3",
     ("\\x0d010200000000000010400000000000000040000000000000004000000000000000000000000000"
      "000040")},
    {"stats_agg", SQL_FLOAT8, "1|2;3|6",
     ("\\x0e010200000000000010400000000000000040000000000000004000000000000000000000000000"
      "00004000000000000020400000000000001040000000000000204000000000000000000000000000"
      "0040400000000000001040")},
    {"candlestick_agg", SQL_FLOAT8, (T1 "|2|1;" T3 "|1|3"),
     ("\\x0f0180a8d6b907000000000000004000000000000000004080d0acf30e000000000000f03f80d0ac"
      "f30e000000000000f03f0100000000000010400000000000001440")},
    {"percentile_agg", SQL_FLOAT8, "-2;0;1;1;1.003;NaN",
     ("\\x1001c801fca9f1d24d62503f0006041f0080808080189eb5bce90da48c2005079efdffffffffff17"
      "07d3828080808080080ff8ffffffffffff070107f7ffffffffffff17")},
    {"uddsketch", SQL_FLOAT8,
     "8|0.1|1;8|0.1|2;8|0.1|3;8|0.1|4;8|0.1|5;8|0.1|7;8|0.1|9;8|0.1|12;8|0.1|20",
     "\\x1001089a9999999999b93f0109002000008080e00f000807f9ffffffffffff2301000008000000"},
    {"hyperloglog", SQL_INT4, "16|1;16|2;16|3", "\\x1101040000000200000001000000000001000000"},
    {"approx_count_distinct", SQL_INT8, "1;2", "\\x11010f0282c2cab702bf93f3ae0a"},
    {"approx_count_distinct", SQL_FLOAT8, "1.5;NaN", "\\x11010f0281ddee6781a388f504"},
    {"approx_count_distinct", SQL_TEXT, "a", "\\x11010f0181e598b60e"},
    {"approx_count_distinct", SQL_NUMERIC, "1.50", "\\x11010f01c1d581e803"},
    {"approx_count_distinct", SQL_INTERVAL, "1 day", "\\x11010f01c1a59a9703"},
    {"approx_count_distinct", SQL_JSONB, "{\"a\": [1.0]}", "\\x11010f0182c1f0de01"},
    {"approx_count_distinct", SQL_ARRAY_OF(SQL_INET), "{::1,NULL}", "\\x11010f01c1a3a8d203"},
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
