/* SPDX-License-Identifier: Apache-2.0 */
/* Functions that take json and jsonb values apart, or search them. */
#include "sql/core/sql_guard.h"
#include "sql/functions/json/sql_json_values.h"
#include "sql/functions/sql_cast.h"
#include "sql/types/jsonb_members.h"
#include "sql/types/sql_text.h"
#include "tsdb/metrics/metric_labels.h"

static bool type_of(struct sql_call *call)
{
    return sql_return_part(call,
                           bytes_str(sql_json_kind_name(sql_json_kind_of(sql_json_arg(call, 0)))));
}

static bool require(struct sql_call *call, struct bytes value, enum sql_json_kind kind)
{
    const char *name = call->function->name;
    return sql_json_kind_of(value) == kind ||
           sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "%.*s() needs a JSON %s, but got a value of the kind %s",
                    (int)strcspn(name, " "), name, sql_json_kind_name(kind),
                    sql_json_kind_name(sql_json_kind_of(value)));
}

static bool array_length(struct sql_call *call)
{
    struct bytes value = sql_json_arg(call, 0);
    return require(call, value, SQL_JSON_ARRAY) &&
           sql_return_integer(call, sql_json_member_count(value));
}

static bool return_datum(struct sql_call *call, struct sql_datum datum)
{
    call->result = datum.value;
    call->result_null = datum.null;
    return !sql_failed(call->context);
}

static bool return_part(struct sql_call *call, struct bytes part)
{
    return return_datum(call, sql_json_datum(call->arena, call->result_type, part));
}

/* These two take a part of the call's first argument. */
static struct bytes field_of_part(const struct sql_call *call, struct bytes value, struct bytes key)
{
    return call->types[0] == SQL_JSONB && sql_jsonb_is_plain(key)
               ? sql_jsonb_field(value, key)
               : sql_json_field(call->context, value, key);
}

static struct bytes item_of_part(const struct sql_call *call, struct bytes value, int64_t index)
{
    return call->types[0] == SQL_JSONB && index >= 0 ? sql_jsonb_item(value, (size_t)index)
                                                     : sql_json_item(value, index);
}

static bool field(struct sql_call *call)
{
    return return_part(call, field_of_part(call, sql_json_arg(call, 0), sql_text_arg(call, 1)));
}

static bool item(struct sql_call *call)
{
    struct bytes value = sql_json_arg(call, 0);
    int64_t index = call->args[1].integer;
    /* In PostgreSQL a jsonb scalar is also an array of one item. */
    bool is_own_item = call->types[0] == SQL_JSONB && sql_json_kind_of(value) < SQL_JSON_ARRAY &&
                       (index == 0 || index == -1);
    return return_part(call, is_own_item ? value : item_of_part(call, value, index));
}

/* Extracts the value at a path, which is given as a text array or as the remaining arguments. */
static bool follow_path(struct sql_call *call)
{
    const struct sql_array *array = call->types[1] != SQL_TEXT ? call->args[1].array : NULL;
    const union sql_value *steps = array != NULL ? array->values : call->args + 1;
    size_t count = array != NULL ? array->count : call->count - 1;
    struct bytes value = sql_json_arg(call, 0);
    for (size_t i = 0; i < count && value.size > 0; i++) {
        if (array != NULL && array->nulls[i] != 0) {
            return sql_return_null(call);
        }
        int64_t index = 0;
        value = value.data[0] == '[' && sql_json_index(call->arena, *steps[i].text, &index)
                    ? item_of_part(call, value, index)
                    : field_of_part(call, value, *steps[i].text);
    }
    return return_part(call, value);
}

/* Moves a set-returning call to the next member of its argument. */
static bool next_member(struct sql_call *call, enum sql_json_kind kind, struct json_members *m)
{
    *m = (struct json_members){.text = sql_json_arg(call, 0), .at = (size_t)call->position.integer};
    if (!require(call, m->text, kind)) {
        return false;
    }
    call->done = !json_reader_next(m);
    call->position.integer = (int64_t)m->at;
    return true;
}

static bool elements(struct sql_call *call)
{
    struct json_members m;
    return next_member(call, SQL_JSON_ARRAY, &m) && (call->done || return_part(call, m.value));
}

static bool keys(struct sql_call *call)
{
    struct json_members m;
    return next_member(call, SQL_JSON_OBJECT, &m) && (call->done || return_part(call, m.key));
}

static bool each(struct sql_call *call)
{
    struct json_members m;
    if (next_member(call, SQL_JSON_OBJECT, &m) && !call->done) {
        call->row[0] = sql_json_datum(call->arena, SQL_TEXT, m.key);
        call->row[1] = sql_json_datum(call->arena, call->function->columns[1].type, m.value);
    }
    return !sql_failed(call->context);
}

/* --- records; the binder calls "NAME source" for the objects and "json field" for each column
 * --- */

static bool record_without_columns(struct sql_call *call)
{
    sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
             "could not determine row type for result of %s", call->function->name);
    sql_hint(call->context, "Call it in FROM, followed by AS t (name type, ...).");
    return false;
}

static bool record_source(struct sql_call *call)
{
    struct bytes value = sql_json_arg(call, 0);
    return require(call, value, SQL_JSON_OBJECT) && return_part(call, value);
}

static bool recordset_source(struct sql_call *call)
{
    struct json_members m;
    return next_member(call, SQL_JSON_ARRAY, &m) &&
           (call->done || (require(call, m.value, SQL_JSON_OBJECT) && return_part(call, m.value)));
}

static struct sql_datum scalar_of(struct sql_arena *a, enum sql_type type, struct bytes part)
{
    struct sql_datum datum = sql_json_datum(a, SQL_TEXT, part);
    if (!datum.null && !sql_failed(a->context)) {
        sql_input(a, type, type == SQL_JSON || type == SQL_JSONB ? part : *datum.value.text,
                  &datum.value);
    }
    return datum;
}

static bool fill_array(struct sql_call *call, struct bytes part)
{
    struct sql_array *array = sql_return_array(call, (size_t)sql_json_member_count(part));
    struct json_members m = {.text = part};
    for (size_t i = 0; i < array->count && !sql_failed(call->context) && json_reader_next(&m);
         i++) {
        if (m.value.data[0] == '[') {
            return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "an array of several dimensions is not supported");
        }
        struct sql_datum datum = scalar_of(call->arena, array->element, m.value);
        array->values[i] = datum.value;
        array->nulls[i] = datum.null;
    }
    return !sql_failed(call->context);
}

static bool typed_field(struct sql_call *call)
{
    enum sql_type type = call->result_type;
    struct bytes part = sql_json_field(call->context, sql_json_arg(call, 0), sql_text_arg(call, 1));
    bool ok = type >= SQL_ARRAY && part.size > 0 && part.data[0] == '['
                  ? fill_array(call, part)
                  : return_datum(call, scalar_of(call->arena, type, part));
    return ok && (call->result_null ||
                  sql_assign_modifier(call->arena, type, call->modifier, &call->result));
}

/* --- the tests of jsonb --- */

/* 'variant' is the index of the argument that may contain the other. */
static bool contains(struct sql_call *call)
{
    size_t whole = (size_t)call->function->variant;
    return sql_return_integer(
        call, sql_jsonb_contains(sql_text_arg(call, whole), sql_text_arg(call, 1 - whole)));
}

/* Whether a text is a key of an object, an item of an array, or the value itself. */
static bool has_string(struct sql_context *c, struct bytes value, struct bytes text)
{
    enum sql_json_kind kind = sql_json_kind_of(value);
    bool found = sql_json_string_is(c, value, text);
    for (struct json_members m = {.text = value}; !found && sql_jsonb_next(&m);) {
        found = sql_json_string_is(c, kind == SQL_JSON_OBJECT ? m.key : m.value, text);
    }
    return found;
}

static bool exists(struct sql_call *call)
{
    return sql_return_integer(
        call, has_string(call->context, sql_text_arg(call, 0), sql_text_arg(call, 1)));
}

enum { ANY, ALL };

static bool several_exist(struct sql_call *call)
{
    const struct sql_array *texts = call->args[1].array;
    bool all = call->function->variant == ALL;
    bool result = all;
    for (size_t i = 0; i < texts->count && result == all && sql_keep_going(call, i); i++) {
        if (texts->nulls[i] == 0) {
            result = has_string(call->context, sql_text_arg(call, 0), *texts->values[i].text);
        }
    }
    return sql_return_integer(call, result);
}

static const struct sql_column json_pair[] = {{"key", SQL_TEXT, -1}, {"value", SQL_JSON, -1}, {0}};
static const struct sql_column jsonb_pair[] = {
    {"key", SQL_TEXT, -1}, {"value", SQL_JSONB, -1}, {0}};
static const struct sql_column text_pair[] = {{"key", SQL_TEXT, -1}, {"value", SQL_TEXT, -1}, {0}};

#define TEXTS SQL_ARRAY_OF(SQL_TEXT)

/* clang-format off */
#define PARTS(prefix, type, pair)                                                                  \
    {"->", type, {type, SQL_TEXT}, .call = field},                                                 \
    {"->", type, {type, SQL_INT4}, .call = item},                                                  \
    {"->>", SQL_TEXT, {type, SQL_TEXT}, .call = field},                                            \
    {"->>", SQL_TEXT, {type, SQL_INT4}, .call = item},                                             \
    {"#>", type, {type, TEXTS}, .call = follow_path},                                              \
    {"#>>", SQL_TEXT, {type, TEXTS}, .call = follow_path},                                         \
    {prefix "_extract_path", type, {type, SQL_TEXT}, follow_path, .flags = SQL_VARIADIC},          \
    {prefix "_extract_path_text", SQL_TEXT, {type, SQL_TEXT}, follow_path, .flags = SQL_VARIADIC}, \
    {prefix "_typeof", SQL_TEXT, {type}, .call = type_of},                                         \
    {prefix "_array_length", SQL_INT4, {type}, .call = array_length},                              \
    {prefix "_array_elements", type, {type}, elements, .flags = SQL_RETURNS_SET},                  \
    {prefix "_array_elements_text", SQL_TEXT, {type}, elements, .flags = SQL_RETURNS_SET},         \
    {prefix "_object_keys", SQL_TEXT, {type}, keys, .flags = SQL_RETURNS_SET},                     \
    {prefix "_each", SQL_RECORD, {type}, each, SQL_RETURNS_SET, .columns = (pair)},                \
    {prefix "_each_text", SQL_RECORD, {type}, each, SQL_RETURNS_SET, .columns = text_pair},        \
    {prefix "_to_record", SQL_RECORD, {type}, .call = record_without_columns},                     \
    {prefix "_to_recordset", SQL_RECORD, {type}, record_without_columns, .flags = SQL_RETURNS_SET},\
    {prefix "_to_record source", type, {type}, .call = record_source},                             \
    {prefix "_to_recordset source", type, {type}, recordset_source, .flags = SQL_RETURNS_SET}
/* clang-format on */

/* Reads a label from the tag 'labels' as PromQL does. Null: the tag is not valid. */
static bool metric_label(struct sql_call *call)
{
    const struct bytes tags[METRIC_TAG_COUNT] = {[METRIC_TAG_LABELS] = *call->args[0].text};
    struct metric_labels labels = {0};
    struct err e;
    bool was_paused = sql_guard_pause();
    bool ok = metric_labels_from_tags(&labels, tags, &e) == ERR_OK
                  ? sql_return_text(call, metric_labels_get(&labels, *call->args[1].text))
                  : sql_return_null(call);
    metric_labels_deinit(&labels);
    sql_guard_resume(was_paused);
    return ok;
}

static const struct sql_function functions[] = {
    {"metric label", SQL_TEXT, {SQL_TEXT, SQL_TEXT}, .call = metric_label},
    PARTS("json", SQL_JSON, json_pair),
    PARTS("jsonb", SQL_JSONB, jsonb_pair),
    {"json field", SQL_ANY, {SQL_ANY, SQL_TEXT}, .call = typed_field},
    {"@>", SQL_BOOL, {SQL_JSONB, SQL_JSONB}, contains, .variant = 0},
    {"<@", SQL_BOOL, {SQL_JSONB, SQL_JSONB}, contains, .variant = 1},
    {"?", SQL_BOOL, {SQL_JSONB, SQL_TEXT}, .call = exists},
    {"?|", SQL_BOOL, {SQL_JSONB, TEXTS}, several_exist, .variant = ANY},
    {"?&", SQL_BOOL, {SQL_JSONB, TEXTS}, several_exist, .variant = ALL},
    /* Named forms of the operators above, for drivers that treat a question mark as a parameter. */
    {"jsonb_exists", SQL_BOOL, {SQL_JSONB, SQL_TEXT}, .call = exists},
    {"jsonb_exists_any", SQL_BOOL, {SQL_JSONB, TEXTS}, several_exist, .variant = ANY},
    {"jsonb_exists_all", SQL_BOOL, {SQL_JSONB, TEXTS}, several_exist, .variant = ALL},
};

const struct sql_function_set sql_json_part_functions = {functions, SQL_COUNT(functions)};
