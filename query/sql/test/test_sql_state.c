/* SPDX-License-Identifier: Apache-2.0 */
/* Every aggregate of the registry, with arguments of many types: its rows are the reference. */
#include "sql/functions/sql_state.h"

#include <math.h>

#include "base/random.h"
#include "sql/test/sql_fixture.h"
#include "sql/test/state_fixture.h"

enum { ROWS = 24, PIECES = 4 };

static const struct {
    enum sql_type type;
    const char *texts[4];
} samples[] = {
    {SQL_BOOL, {"t", "f", "t", "t"}},
    {SQL_INT2, {"-32768", "7", "0", "32767"}},
    {SQL_INT4, {"-5", "70000", "12", "2147483647"}},
    {SQL_INT8, {"9223372036854775807", "9223372036854775806", "-3", "-9223372036854775808"}},
    {SQL_NUMERIC, {"1.50", "-0.001", "123456789012345678901234567890", "0"}},
    {SQL_FLOAT4, {"1.5", "-2", "100", "0.25"}},
    {SQL_FLOAT8, {"1.5", "-2", "100", "0.25"}},
    {SQL_TEXT, {"", "größe", "a", "zz"}},
    {SQL_BPCHAR, {"a  ", "b", "c ", ""}},
    {SQL_BYTEA, {"\\x00ff", "", "a", "\\x80"}},
    {SQL_DATE, {"infinity", "2024-02-29", "0001-01-01 BC", "1970-01-01"}},
    {SQL_TIMESTAMP, {"-infinity", "9999-12-31", "2024-01-01 00:00:00.123456789", "1000-01-01"}},
    {SQL_TIME, {"00:00", "24:00", "12:00:00.000000001", "01:02"}},
    {SQL_INTERVAL, {"1 mon", "-3 days", "1500 ns", "5 hours"}},
    {SQL_JSONB, {"{\"a\": [1.50]}", "null", "\"x\"", "2"}},
    {SQL_UUID, {"a0eebc999c0b4ef8bb6d6bb9bd380a11", "00000000000000000000000000000000"}},
    {SQL_INET, {"10.0.0.1/8", "::1"}},
    {SQL_ARRAY_OF(SQL_TEXT), {"{}", "{a,NULL}", "{b}"}},
    {SQL_ARRAY_OF(SQL_NUMERIC), {"{NaN,Infinity,-Infinity}", "{-1.0}"}},
};

/* The arguments that are the same for all rows. */
static const char *constant_of(const struct sql_function *f, size_t index)
{
    static const struct {
        const char *name;
        const char *texts[4];
    } constants[] = {{"histogram", {NULL, "0", "10", "3"}},
                     {"elapsed", {NULL, "1 s"}},
                     {"time_weight", {"locf"}},
                     {"uddsketch", {"8", "0.01"}},
                     {"hyperloglog", {"16"}},
                     {"last value until", {NULL, NULL, "1970-01-01 00:00:17"}}};
    for (size_t i = 0; i < SQL_COUNT(constants); i++) {
        if (strcmp(constants[i].name, f->name) == 0) {
            return constants[i].texts[index];
        }
    }
    return NULL;
}

/* The times of the rows ascend. */
static void make_rows(struct state_fixture *f, const struct sql_state_call *call, struct random *r,
                      struct state_row *rows)
{
    for (size_t n = 0; n < ROWS * call->count; n++) {
        size_t i = n % call->count;
        struct sql_datum *datum = &rows[n / call->count].args[i];
        const char *text = constant_of(call->function, i);
        for (size_t k = 0; k < SQL_COUNT(samples) && text == NULL; k++) {
            text = samples[k].type == call->types[i] ? samples[k].texts[random_below(r, 4)] : NULL;
        }
        if (text == NULL && call->types[i] == SQL_TIMESTAMPTZ) {
            *datum =
                (struct sql_datum){sql_integer((int64_t)(n / call->count) * SQL_SECOND), false};
        } else if (text == NULL || random_chance(r, 1, 8)) {
            *datum = (struct sql_datum){.null = true};
        } else {
            datum->null = !sql_input(&f->arena, call->types[i], bytes_str(text), &datum->value);
        }
    }
}

static void expect_same(struct state_fixture *f, enum sql_type type, struct sql_datum got,
                        struct sql_datum want, bool is_rounded)
{
    EXPECT_STR(f->context.error.message, "");
    if (got.null || want.null || (type != SQL_FLOAT8 && !(is_rounded && type == SQL_NUMERIC))) {
        EXPECT_STR(state_print(f, type, got), state_print(f, type, want));
        return;
    }
    double a = type == SQL_NUMERIC ? sql_numeric_real(got.value.numeric) : got.value.real;
    double b = type == SQL_NUMERIC ? sql_numeric_real(want.value.numeric) : want.value.real;
    /* A large stddev() of integers has no decimals, so it keeps only about nine digits. */
    EXPECT(fabs(a - b) <= (type == SQL_NUMERIC ? 1e-8 : 1e-12) * (1 + fabs(b)));
}

typedef void checker(struct state_fixture *f, const struct sql_state_call *call,
                     const struct state_row *rows);

/* test_sql_summary.c has rollup(), and stats_agg(), whose bytes have rounded floats. */
static size_t check_aggregates(checker *check)
{
    size_t checked = 0;
    const struct sql_function *function = NULL;
    struct random r = random_seeded(1);
    for (size_t i = 0; (function = state_aggregate_at(i)) != NULL; i++) {
        bool is_open = memcmp(state_call_of(function, SQL_NONE).types, function->args,
                              sizeof function->args) != 0;
        for (size_t k = 0; k < (is_open ? SQL_COUNT(samples) : 3); k++) {
            struct sql_state_call call = state_call_of(function, samples[k].type);
            if (sql_state_merging(&call) == SQL_MERGES_NEVER ||
                strncmp(function->name, "roll", 4) == 0 ||
                strcmp(function->name, "stats_agg") == 0) {
                continue;
            }
            test_context("%s(%s)", function->name, sql_type_name(call.types[0]));
            struct state_fixture f;
            struct state_row rows[ROWS] = {0};
            state_fixture_open(&f);
            make_rows(&f, &call, &r, rows);
            check(&f, &call, rows);
            state_fixture_close(&f);
            checked++;
        }
    }
    return checked;
}

static void check_pieces(struct state_fixture *f, const struct sql_state_call *call,
                         const struct state_row *rows)
{
    static const size_t starts[PIECES + 1] = {0, 1, 9, 9, ROWS};
    bool is_reversed = sql_state_merging(call) == SQL_MERGES_DISJOINT_TIMES;
    struct state_row states[PIECES + 1] = {[PIECES] = {{{.null = true}}}};
    for (size_t i = 0; i < PIECES; i++) {
        states[is_reversed ? PIECES - 1 - i : i].args[0] =
            state_step(f, call, SQL_STATE_PARTIAL, rows + starts[i], starts[i + 1] - starts[i]);
    }
    struct sql_datum want = state_run(f, call, rows, ROWS);
    expect_same(f, call->result, state_step(f, call, SQL_STATE_FINAL, states, PIECES + 1), want,
                false);
    struct state_row all = {{state_step(f, call, SQL_STATE_COMBINE, states, PIECES + 1)}};
    expect_same(f, call->result, state_step(f, call, SQL_STATE_FINISH, &all, 1), want, false);

    want = state_run(f, call, rows, 0);
    struct state_row none = {{state_step(f, call, SQL_STATE_PARTIAL, rows, 0)}};
    expect_same(f, call->result, state_step(f, call, SQL_STATE_FINISH, &none, 1), want, false);
    expect_same(f, call->result, state_step(f, call, SQL_STATE_FINISH, states + PIECES, 1), want,
                false);
}

TEST(sql_state, merged_pieces_give_the_result_of_all_rows)
{
    EXPECT(check_aggregates(check_pieces) > 400);
}

static struct sql_datum finished_part(struct state_fixture *f, const struct sql_state_call *call,
                                      struct sql_state_part part, const struct state_row *rows,
                                      size_t count)
{
    if (part.function == NULL) {
        return state_run(f, call, rows, count);
    }
    size_t first = (part.arguments & 1) != 0 ? 0 : 1;
    struct state_row moved[ROWS];
    for (size_t i = 0; i < count; i++) {
        moved[i] = (struct state_row){{rows[i].args[first], rows[i].args[1]}};
    }
    const struct sql_function *function = NULL;
    for (size_t i = 0; (function = state_aggregate_at(i)) != NULL; i++) {
        struct sql_state_call other = state_call_of(function, call->types[first]);
        if (strcmp(function->name, part.function) == 0 && other.types[0] == call->types[first]) {
            EXPECT_INT(other.result, part.type);
            return state_run(f, &other, moved, count);
        }
    }
    REQUIRE(function != NULL);
    return (struct sql_datum){.null = true};
}

static void check_restored(struct state_fixture *f, const struct sql_state_call *call,
                           const struct state_row *rows)
{
    struct sql_state_part parts[SQL_STATE_PARTS_MAX];
    size_t part_count = sql_state_parts(call, parts);
    const char *name = call->function->name;
    EXPECT((part_count == 0) == (strcmp(name, "twa") == 0 || strcmp(name, "elapsed") == 0));
    /* An average of intervals has lost digits. The key of first(value) is not known. */
    bool is_exact = (call->result != SQL_INTERVAL || strcmp(name, "avg") != 0) &&
                    strstr(name, " value") == NULL;
    for (size_t split = 0; split < ROWS && part_count > 0; split = (2 * split) + 1) {
        struct state_row values = {0};
        for (size_t i = 0; i < part_count; i++) {
            values.args[i] = finished_part(f, call, parts[i], rows, split);
        }
        struct state_row states[] = {
            {{state_step(f, call, SQL_STATE_RESTORE, &values, 1)}},
            {{state_step(f, call, SQL_STATE_PARTIAL, rows + split, ROWS - split)}}};
        expect_same(f, call->result, state_step(f, call, SQL_STATE_FINISH, states, 1),
                    state_run(f, call, rows, split), true);
        if (is_exact) {
            expect_same(f, call->result, state_step(f, call, SQL_STATE_FINAL, states, 2),
                        state_run(f, call, rows, ROWS), true);
        }
    }
}

TEST(sql_state, a_state_from_finished_values_merges_with_later_rows)
{
    EXPECT(check_aggregates(check_restored) > 400);
}

static void check_damaged(struct state_fixture *f, const struct sql_state_call *call,
                          const struct state_row *rows)
{
    struct buf encoded = {0};
    buf_put_bytes(&encoded, *state_step(f, call, SQL_STATE_PARTIAL, rows, ROWS).value.text);
    size_t whole = encoded.size;
    buf_put_u8(&encoded, 0);
    for (size_t size = 0; size <= encoded.size; size++) {
        encoded.data[1] = size == whole ? SQL_STATE_VERSION + 1 : SQL_STATE_VERSION;
        struct state_row row = state_row_of(f, bytes_of(encoded.data, size));
        (void)state_step(f, call, SQL_STATE_FINAL, &row, 1);
        EXPECT_STR(f->context.error.state, size == SQL_STATE_HEADER_SIZE ? "" : "22P03");
        f->context.error = (struct sql_error){0};
    }
    buf_deinit(&encoded);
}

TEST(sql_state, a_state_that_is_cut_or_longer_or_newer_is_refused)
{
    EXPECT(check_aggregates(check_damaged) > 400);
}

static struct sql_state_call call_named(const char *name, enum sql_type element)
{
    return state_call_of(sql_function_named(name), element);
}

TEST(sql_state, each_aggregate_says_how_it_merges)
{
    static const char *const never =
        " string_agg array_agg json_agg jsonb_agg json_object_agg jsonb_object_agg lttb ";
    const struct sql_function *f = NULL;
    for (size_t i = 0; (f = state_aggregate_at(i)) != NULL; i++) {
        char word[SQL_LIMIT_NAME_SIZE + 3];
        (void)snprintf(word, sizeof word, " %s ", f->name);
        struct sql_state_call call = state_call_of(f, SQL_TEXT);
        bool is_ordered = f->result == SQL_TIME_WEIGHT || f->result == SQL_JSONB ||
                          f->result == SQL_GAUGE || f->result == SQL_STATE_AGG ||
                          strcmp(f->name, "twa") == 0;
        enum sql_merging want = is_ordered ? SQL_MERGES_DISJOINT_TIMES : SQL_MERGES_ALWAYS;
        bool has_none = (f->flags & SQL_ORDERED_SET) != 0 || strstr(never, word) != NULL;
        test_context("%s", f->name);
        EXPECT_INT(sql_state_merging(&call), has_none ? SQL_MERGES_NEVER : want);
        if (is_ordered && !has_none && call.count > 1) {
            EXPECT_INT(call.types[sql_state_time_argument(&call)], SQL_TIMESTAMPTZ);
        }
    }
    struct sql_state_call of_records = call_named("first", SQL_RECORD);
    EXPECT_INT(sql_state_merging(&of_records), SQL_MERGES_NEVER);
}

static bool is_shared(const char *a, const char *b)
{
    struct sql_state_call calls[] = {call_named(a, SQL_INT4), call_named(b, SQL_INT4)};
    return sql_state_is_shared(&calls[0], &calls[1]);
}

TEST(sql_state, only_aggregates_of_the_same_sums_share_a_state)
{
    EXPECT(is_shared("stddev", "var_pop"));
    EXPECT(is_shared("corr", "regr_slope"));
    EXPECT(is_shared("min", "min"));
    EXPECT(!is_shared("min", "max"));
    EXPECT(!is_shared("sum", "avg"));
    EXPECT(!is_shared("first", "first value"));
}

TEST(sql_state, finished_values_that_contradict_each_other_are_refused)
{
    static const struct sql_datum counts[] = {{{0}, false}, {{-1}, false}, {{0}, true}};
    for (size_t i = 0; i < SQL_COUNT(counts); i++) {
        struct state_fixture f;
        state_fixture_open(&f);
        struct sql_state_call call = call_named("avg", SQL_NONE);
        struct state_row values = {
            {{{.numeric = sql_numeric_of(&f.arena, 5, 0)}, false}, counts[i]}};
        EXPECT(state_step(&f, &call, SQL_STATE_RESTORE, &values, 1).null);
        EXPECT_STR(f.context.error.state, "22023");
        state_fixture_close(&f);
    }
}
