/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which casts and function calls are immutable, with one rule for each set of functions. */
#include "sql/functions/sql_immutable.h"

#include <string.h>

struct signature {
    const char *name;
    enum sql_type result;
    const enum sql_type *types;
    size_t count;
};

static enum sql_type item_type(enum sql_type type)
{
    return type >= SQL_ARRAY ? sql_type_element(type) : type;
}

static bool is_time(enum sql_type type)
{
    return type >= SQL_DATE && type <= SQL_INTERVAL;
}

static bool is_text(enum sql_type type)
{
    return sql_type_category(type) == 'S' || type == SQL_JSON || type == SQL_JSONB;
}

/* Whether reading or printing a value needs a setting or the catalog. A record may hold any type. */
static bool has_varying_text(enum sql_type type)
{
    return is_time(type) || type == SQL_RECORD || (type >= SQL_REGCLASS && type <= SQL_REGROLE);
}

bool sql_cast_is_immutable(enum sql_type from, enum sql_type to)
{
    from = item_type(from);
    to = item_type(to);
    if (is_time(from) && is_time(to)) {
        return (from == SQL_TIMESTAMPTZ) == (to == SQL_TIMESTAMPTZ);
    }
    return !(is_text(from) && has_varying_text(to)) && !(has_varying_text(from) && is_text(to));
}

/* --- a rule for each set of functions --- */

/* False if the function turns an argument into text that depends on settings. Functions such as
 * concat() and to_json() print arguments of any type. */
static bool prints_no_varying_text(struct signature s)
{
    for (size_t i = 0; i < s.count && is_text(item_type(s.result)); i++) {
        if (has_varying_text(item_type(s.types[i]))) {
            return false;
        }
    }
    return true;
}

/* Arithmetic that yields a timestamptz is not immutable, because the length of a day or a month
 * depends on the session's zone. */
static bool shifts_without_zone(struct signature s)
{
    return s.result != SQL_TIMESTAMPTZ;
}

static bool extracts_without_zone(struct signature s)
{
    return s.types[s.count - 1] != SQL_TIMESTAMPTZ;
}

/* Only date_trunc() of a timestamptz without a zone argument depends on the session's zone.
 * time_bucket() defaults to UTC. */
static bool truncates_without_zone(struct signature s)
{
    return strcmp(s.name, "date_trunc") != 0 || s.result != SQL_TIMESTAMPTZ ||
           s.types[s.count - 1] == SQL_TEXT;
}

static bool reads_no_clock_or_zone(struct signature s)
{
    if (strcmp(s.name, "age") == 0) {
        return s.count == 2 && s.types[0] != SQL_TIMESTAMPTZ;
    }
    return s.count > 0 && strcmp(s.name, "make_timestamptz") != 0;
}

static bool is_always(struct signature s)
{
    (void)s;
    return true;
}

/* The interpolating accessors are not immutable, because they add an interval to a time in the
 * session's zone. */
static bool takes_no_interval(struct signature s)
{
    for (size_t i = 0; i < s.count; i++) {
        if (s.types[i] == SQL_INTERVAL) {
            return false;
        }
    }
    return true;
}

static const struct {
    const struct sql_function_set *set;
    bool (*rule)(struct signature s);
} rules[] = {
    {&sql_arithmetic_functions, prints_no_varying_text},
    {&sql_string_functions, prints_no_varying_text},
    {&sql_letter_functions, prints_no_varying_text},
    {&sql_quoting_functions, prints_no_varying_text},
    {&sql_like_functions, prints_no_varying_text},
    {&sql_regex_functions, prints_no_varying_text},
    {&sql_array_functions, prints_no_varying_text},
    {&sql_math_functions, prints_no_varying_text},
    {&sql_numeric_functions, prints_no_varying_text},
    {&sql_binary_functions, prints_no_varying_text},
    {&sql_json_builders, prints_no_varying_text},
    {&sql_json_part_functions, prints_no_varying_text},
    {&sql_json_edit_functions, prints_no_varying_text},
    {&sql_network_functions, prints_no_varying_text},
    {&sql_generic_functions, prints_no_varying_text},
    {&sql_time_operators, shifts_without_zone},
    {&sql_field_functions, extracts_without_zone},
    {&sql_bucket_functions, truncates_without_zone},
    {&sql_clock_functions, reads_no_clock_or_zone},
    {&sql_counter_functions, takes_no_interval},
    {&sql_state_agg_functions, takes_no_interval},
    {&sql_time_weight_functions, takes_no_interval},
    {&sql_stats_functions, is_always},
    {&sql_sketch_functions, is_always},
    {&sql_hyperloglog_functions, is_always},
    {&sql_candlestick_functions, is_always},
};

static bool has_function(const struct sql_function_set *set, const struct sql_function *f)
{
    for (size_t i = 0; i < set->count; i++) {
        if (&set->functions[i] == f) {
            return true;
        }
    }
    return false;
}

bool sql_call_is_immutable(const struct sql_function *f, enum sql_type result,
                           const enum sql_type *types, size_t count)
{
    if (strcmp(f->name, "cast") == 0) {
        return sql_cast_is_immutable(types[0], result);
    }
    if ((f->flags & (SQL_NOT_PARALLEL | SQL_SEES_EFFECTS)) != 0) {
        return false;
    }
    for (size_t i = 0; i < SQL_COUNT(rules); i++) {
        if (has_function(rules[i].set, f)) {
            return rules[i].rule((struct signature){f->name, result, types, count});
        }
    }
    return false;
}
