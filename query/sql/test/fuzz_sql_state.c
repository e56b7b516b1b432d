/* SPDX-License-Identifier: Apache-2.0 */
/* The stored states of aggregates. An input is a byte that chooses the type of the arguments, and a
 * state. Each aggregate of its format refuses the state with an error of the data, or takes it.
 * What it has taken is encoded to bytes that it reads back unchanged. Accessors read it too. */
#include "sql/test/state_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_error(struct state_fixture *f)
{
    CHECK(!sql_failed(&f->context) || strncmp(f->context.error.state, "XX", 2) != 0);
    f->context.error = (struct sql_error){0};
}

static void merge(const struct sql_state_call *call, struct bytes encoded)
{
    struct state_fixture f;
    state_fixture_open(&f);
    struct state_row rows[] = {state_row_of(&f, encoded), state_row_of(&f, encoded)};
    struct sql_datum once = state_step(&f, call, SQL_STATE_COMBINE, rows, 1);
    if (!once.null) {
        rows[1].args[0] = once;
        struct sql_datum again = state_step(&f, call, SQL_STATE_COMBINE, rows + 1, 1);
        CHECK(!again.null);
        CHECK(bytes_equal(*again.value.text, *once.value.text));
        for (size_t count = 1; count <= SQL_COUNT(rows); count++) {
            (void)state_print(&f, call->result, state_step(&f, call, SQL_STATE_FINAL, rows, count));
            check_error(&f);
        }
    }
    check_error(&f);
    state_fixture_close(&f);
}

static void access_with(const struct sql_function *function, struct bytes encoded)
{
    struct state_fixture f;
    state_fixture_open(&f);
    struct sql_state_call call = state_call_of(function, SQL_NONE);
    struct state_row row = {0};
    bool has_summary = false;
    for (size_t i = 0; i < call.count; i++) {
        has_summary |= sql_type_is_summary(call.types[i]);
        row.args[i].value = sql_text(&f.arena, encoded);
        if (!sql_type_is_summary(call.types[i])) {
            const char *text = call.types[i] == SQL_TEXT ? "pop" : "0.9";
            row.args[i].null =
                !sql_input(&f.arena, call.types[i], bytes_str(text), &row.args[i].value);
        }
    }
    if (has_summary) {
        (void)state_run(&f, &call, &row, 1);
    }
    check_error(&f);
    state_fixture_close(&f);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sql_function_set *const summaries[] = {
        &sql_time_weight_functions, &sql_stats_functions,       &sql_sketch_functions,
        &sql_hyperloglog_functions, &sql_candlestick_functions, &sql_counter_functions,
        &sql_state_agg_functions};
    enum sql_type element = size > 1 ? (enum sql_type)(data[0] % SQL_ARRAY_END) : SQL_NONE;
    if (element % SQL_ARRAY < SQL_BOOL || element % SQL_ARRAY >= SQL_TYPE_END) {
        return 0;
    }
    struct bytes encoded = bytes_of(data + 1, size - 1);
    const struct sql_function *f = NULL;
    for (size_t i = 0; (f = state_aggregate_at(i)) != NULL; i++) {
        struct sql_state_call call = state_call_of(f, element);
        if (sql_state_merging(&call) != SQL_MERGES_NEVER &&
            f->aggregate->codec->format == data[1]) {
            merge(&call, encoded);
        }
    }
    for (size_t i = 0; i < SQL_COUNT(summaries); i++) {
        for (size_t j = 0; j < summaries[i]->count; j++) {
            access_with(&summaries[i]->functions[j], encoded);
        }
    }
    return 0;
}
