/* SPDX-License-Identifier: Apache-2.0 */
/* The list of all function sets, lookup by name, and the helpers with which functions set their
 * results. */
#include "sql/functions/sql_function.h"

#include "base/check.h"

/* clang-format off */
static const struct sql_function_set *const sets[] = {
    &sql_arithmetic_functions,
    &sql_string_functions,
    &sql_letter_functions,
    &sql_quoting_functions,
    &sql_like_functions,
    &sql_regex_functions,
    &sql_array_functions,
    &sql_series_functions,
    &sql_bucket_functions,
    &sql_math_functions,
    &sql_numeric_functions,
    &sql_field_functions,
    &sql_clock_functions,
    &sql_statistics_functions,
    &sql_time_series_functions,
    &sql_binary_functions,
    &sql_time_format_functions,
    &sql_time_parse_functions,
    &sql_number_format_functions,
    &sql_time_operators,
    &sql_json_builders,
    &sql_json_part_functions,
    &sql_json_edit_functions,
    &sql_network_functions,
    &sql_generic_functions,
    &sql_basic_aggregates,
    &sql_window_functions,
    &sql_percentile_functions,
    /* These sets have accessors with the same names as aggregates above. They come later, so that
     * sql_function_named() finds the aggregate. */
    &sql_counter_functions,
    &sql_time_weight_functions,
    &sql_stats_functions,
    &sql_sketch_functions,
    &sql_hyperloglog_functions,
    &sql_candlestick_functions,
    &sql_state_agg_functions,
    &sql_session_functions,
    &sql_object_functions, &sql_definition_functions,
    &sql_privilege_functions,
    &sql_size_functions,
    &sql_slot_functions,
    &sql_change_functions,
    &sql_activity_functions,
    &sql_settings_functions,
    &sql_lsn_functions,
    &sql_transaction_id_functions,
    &sql_statement_functions,
    &sql_archive_functions,
    &sql_accept_clock_functions,
    &sql_sequence_functions, &sql_hypertable_functions, &sql_policy_functions, &sql_job_functions,
    &sql_refresh_functions, &sql_bucket_export_functions,
    &sql_advisory_functions,
    &sql_tier_functions,
    &sql_uuid_functions,
    &sql_server_functions,
};
/* clang-format on */

/* The sets of other components, which follow the built-in sets. */
static const struct sql_function_set *registered[2];

void sql_function_set_register(const struct sql_function_set *set)
{
    size_t i = registered[0] == NULL || registered[0] == set ? 0 : 1;
    if (registered[i] != set) {
        CHECK(registered[i] == NULL);
        registered[i] = set;
    }
}

const struct sql_function_set *sql_function_set_at(size_t index)
{
    if (index < SQL_COUNT(sets)) {
        return sets[index];
    }
    index -= SQL_COUNT(sets);
    return index < SQL_COUNT(registered) ? registered[index] : NULL;
}

size_t sql_function_arity(const struct sql_function *f)
{
    size_t count = 0;
    while (count < SQL_SIGNATURE_SIZE && f->args[count] != SQL_NONE) {
        count++;
    }
    return count;
}

const struct sql_function *sql_function_named(const char *name)
{
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++) {
        for (size_t j = 0; j < set->count; j++) {
            const struct sql_function *f = &set->functions[j];
            if (f->name[0] == name[0] && strcmp(f->name, name) == 0) {
                return f;
            }
        }
    }
    return NULL;
}

size_t sql_run_end(const union sql_value *values, size_t first, size_t end)
{
    /* Usually all values are equal, and memcmp() confirms that fastest. */
    if (values[end - 1].integer == values[first].integer &&
        memcmp(values + first, values + first + 1, (end - first - 1) * sizeof *values) == 0) {
        return end;
    }
    size_t i = first + 1;
    while (i < end && values[i].integer == values[first].integer) {
        i++;
    }
    return i;
}

bool sql_return_integer(struct sql_call *call, int64_t integer)
{
    call->result.integer = integer;
    return !sql_failed(call->context);
}

bool sql_return_real(struct sql_call *call, double real)
{
    call->result.real = real;
    return !sql_failed(call->context);
}

bool sql_return_part(struct sql_call *call, struct bytes text)
{
    call->result = sql_text_ref(call->arena, text);
    return !sql_failed(call->context);
}

struct sql_array *sql_return_array(struct sql_call *call, size_t count)
{
    bool fits = sql_check_size(call->context, count * sizeof(union sql_value));
    struct sql_array *array =
        sql_array_new(call->arena, sql_type_element(call->result_type), fits ? count : 0);
    call->result.array = array;
    return array;
}

bool sql_return_text(struct sql_call *call, struct bytes text)
{
    if (!sql_check_size(call->context, text.size)) {
        return false;
    }
    call->result = sql_text(call->arena, text);
    return !sql_failed(call->context);
}

bool sql_return_buf(struct sql_call *call, struct buf *text)
{
    bool ok = sql_return_text(call, buf_bytes(text));
    buf_deinit(text);
    return ok;
}

bool sql_return_null(struct sql_call *call)
{
    call->result_null = true;
    return true;
}
