/* SPDX-License-Identifier: Apache-2.0 */
/* Functions for values of any type, and those that the binder calls for special syntax. The
 * binder's internal functions have a blank in their names, so that a statement does not call them
 * by accident. */
#include "sql/functions/sql_function.h"

static bool extreme(struct sql_call *call)
{
    call->result_null = true;
    for (size_t i = 0; i < call->count; i++) {
        if (call->nulls[i] == 0 &&
            (call->result_null || sql_compare(call->result_type, call->args[i], call->result) ==
                                      call->function->variant)) {
            call->result = call->args[i];
            call->result_null = false;
        }
    }
    return true;
}

static bool null_if(struct sql_call *call)
{
    call->result = call->args[0];
    call->result_null =
        call->nulls[0] != 0 ||
        (call->nulls[1] == 0 && sql_compare(call->types[0], call->args[0], call->args[1]) == 0);
    return true;
}

static bool is_distinct(struct sql_call *call)
{
    call->result.integer =
        call->nulls[0] != call->nulls[1] ||
        (call->nulls[0] == 0 && sql_compare(call->types[0], call->args[0], call->args[1]) != 0);
    return true;
}

/* Null if the values are equal, 0 if one is null, and else -1 or 1. */
static bool difference_of(struct sql_call *call)
{
    if (call->nulls[0] != 0 || call->nulls[1] != 0) {
        return sql_return_integer(call, 0);
    }
    int order = sql_compare(call->types[0], call->args[0], call->args[1]);
    return order != 0 ? sql_return_integer(call, order) : sql_return_null(call);
}

static bool count_nulls(struct sql_call *call)
{
    call->result.integer = 0;
    for (size_t i = 0; i < call->count; i++) {
        call->result.integer += call->nulls[i] == call->function->variant;
    }
    return true;
}

static bool construct(struct sql_call *call)
{
    struct sql_array *array =
        sql_array_new(call->arena, sql_type_element(call->result_type), call->count);
    memcpy(array->values, call->args, call->count * sizeof *call->args);
    memcpy(array->nulls, call->nulls, call->count);
    if (call->result_type == SQL_RECORD) {
        array->types = memcpy(sql_take(call->arena, call->count * sizeof *call->types), call->types,
                              call->count * sizeof *call->types);
    }
    call->result.array = array;
    return true;
}

static bool name_fields(struct sql_call *call)
{
    struct sql_array *row = sql_take(call->arena, sizeof *row);
    *row = *call->args[0].array;
    row->names = call->args[1].array;
    call->result.array = row;
    return true;
}

static bool subscript(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    int64_t index = call->args[1].integer - array->lower;
    if (index < 0 || index >= (int64_t)array->count || array->nulls[index] != 0) {
        return sql_return_null(call);
    }
    call->result = array->values[index];
    return true;
}

static bool slice(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    int64_t first = call->args[1].integer - array->lower;
    int64_t end = call->args[2].integer - array->lower + 1;
    first = first < 0 ? 0 : first;
    end = end > (int64_t)array->count ? (int64_t)array->count : end;
    struct sql_array *part = sql_array_new(call->arena, array->element, 0);
    if (first < end) {
        part->count = (size_t)(end - first);
        part->values = array->values + first;
        part->nulls = array->nulls + first;
    }
    call->result.array = part;
    return true;
}

/* Implements OVERLAPS for two periods, each with its endpoints in any order. A null endpoint is
 * unknown. */
static bool overlaps(struct sql_call *call)
{
    enum sql_type type = call->types[0];
    union sql_value starts[2];
    struct sql_datum ends[2];
    for (size_t i = 0; i < 2; i++) {
        const union sql_value *pair = call->args + (2 * i);
        const uint8_t *nulls = call->nulls + (2 * i);
        if (nulls[0] != 0 && nulls[1] != 0) {
            return sql_return_null(call);
        }
        size_t first = nulls[0] != 0 || (nulls[1] == 0 && sql_compare(type, pair[0], pair[1]) > 0);
        starts[i] = pair[first];
        ends[i] = (struct sql_datum){pair[1 - first], nulls[1 - first] != 0};
    }
    int order = sql_compare(type, starts[0], starts[1]);
    size_t earlier = order > 0 ? 1 : 0;
    bool inside = order != 0 && !ends[earlier].null &&
                  sql_compare(type, starts[1 - earlier], ends[earlier].value) < 0;
    call->result.integer = inside || order == 0;
    call->result_null = !inside && (ends[0].null || ends[1].null);
    return true;
}

/* 'variant' is 1 for any field and 0 for all fields. */
static bool fields_are_null(struct sql_call *call)
{
    int any = call->function->variant;
    const struct sql_array *row = call->args[0].array;
    call->result.integer =
        call->nulls[0] != 0 || (memchr(row->nulls, any, row->count) != NULL) == (any != 0);
    return true;
}

static bool type_of(struct sql_call *call)
{
    call->result.integer = sql_type_oid(call->types[0]);
    return true;
}

enum { ANY_COUNT = SQL_CALLED_ON_NULL | SQL_VARIADIC };

/* An overload of NULLIF. The result keeps the first argument's narrower type where PostgreSQL
 * compares the two types without a cast. */
#define NULL_IF(type, other) {"nullif", type, {type, other}, null_if, .flags = SQL_CALLED_ON_NULL}

static const struct sql_function functions[] = {
    {"greatest", SQL_ANYELEMENT, {SQL_ANYELEMENT}, extreme, ANY_COUNT, .variant = 1},
    {"least", SQL_ANYELEMENT, {SQL_ANYELEMENT}, extreme, ANY_COUNT, .variant = -1},
    NULL_IF(SQL_ANYELEMENT, SQL_ANYELEMENT),
    NULL_IF(SQL_BPCHAR, SQL_BPCHAR),
    NULL_IF(SQL_TEXT, SQL_TEXT),
    NULL_IF(SQL_NAME, SQL_TEXT),
    NULL_IF(SQL_FLOAT8, SQL_FLOAT8),
    NULL_IF(SQL_FLOAT4, SQL_FLOAT8),
    NULL_IF(SQL_NUMERIC, SQL_NUMERIC),
    NULL_IF(SQL_INT8, SQL_INT8),
    NULL_IF(SQL_INT4, SQL_INT8),
    NULL_IF(SQL_INT2, SQL_INT8),
    {"num_nulls", SQL_INT4, {SQL_ANY}, count_nulls, ANY_COUNT, .variant = 1},
    {"num_nonnulls", SQL_INT4, {SQL_ANY}, count_nulls, ANY_COUNT, .variant = 0},
    {"overlaps",
     SQL_BOOL,
     {SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_ANYELEMENT},
     overlaps,
     .flags = SQL_CALLED_ON_NULL},
    {"pg_typeof", SQL_REGTYPE, {SQL_ANY}, type_of, .flags = SQL_CALLED_ON_NULL},
    {"difference of",
     SQL_INT4,
     {SQL_ANYELEMENT, SQL_ANYELEMENT},
     difference_of,
     .flags = SQL_CALLED_ON_NULL},
    {"is distinct",
     SQL_BOOL,
     {SQL_ANYELEMENT, SQL_ANYELEMENT},
     is_distinct,
     .flags = SQL_CALLED_ON_NULL},
    {"any field is null",
     SQL_BOOL,
     {SQL_RECORD},
     fields_are_null,
     SQL_CALLED_ON_NULL,
     .variant = 1},
    {"all fields are null",
     SQL_BOOL,
     {SQL_RECORD},
     fields_are_null,
     SQL_CALLED_ON_NULL,
     .variant = 0},
    {"array of", SQL_ANYARRAY, {SQL_ANYELEMENT}, construct, .flags = ANY_COUNT},
    {"row of", SQL_RECORD, {SQL_ANY}, construct, .flags = ANY_COUNT},
    {"named row", SQL_RECORD, {SQL_RECORD, SQL_ARRAY_OF(SQL_TEXT)}, .call = name_fields},
    {"item of", SQL_ANYELEMENT, {SQL_ANYARRAY, SQL_INT4}, .call = subscript},
    {"slice of", SQL_ANYARRAY, {SQL_ANYARRAY, SQL_INT4, SQL_INT4}, .call = slice},
};

const struct sql_function_set sql_generic_functions = {functions, SQL_COUNT(functions)};
