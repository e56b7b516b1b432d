/* SPDX-License-Identifier: Apache-2.0 */
/* The functions and operators of arrays. */
#include <inttypes.h>

#include "sql/core/sql_guard.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_text.h"

enum measure { LOWER, UPPER, LENGTH };

static struct sql_datum item_at(const struct sql_array *array, size_t i)
{
    return (struct sql_datum){array->values[i], array->nulls[i] != 0};
}

static struct sql_datum argument_at(const struct sql_call *call, size_t i)
{
    return (struct sql_datum){call->args[i], call->nulls[i] != 0};
}

static void set_item(struct sql_array *array, size_t i, struct sql_datum item)
{
    array->values[i] = item.value;
    array->nulls[i] = item.null;
}

/* Whether item i equals 'wanted'. Two nulls count as equal. */
static bool item_is(const struct sql_array *array, size_t i, struct sql_datum wanted)
{
    if (wanted.null || array->nulls[i] != 0) {
        return wanted.null && array->nulls[i] != 0;
    }
    return sql_compare(array->element, array->values[i], wanted.value) == 0;
}

static bool measure(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    int64_t count = (int64_t)array->count;
    const int64_t results[] = {
        [LOWER] = array->lower, [UPPER] = array->lower + count - 1, [LENGTH] = count};
    call->result_null = count == 0 || call->args[1].integer != 1;
    return sql_return_integer(call, results[call->function->variant]);
}

static bool cardinality(struct sql_call *call)
{
    return sql_return_integer(call, (int64_t)call->args[0].array->count);
}

static bool dimension_count(struct sql_call *call)
{
    call->result_null = call->args[0].array->count == 0;
    return sql_return_integer(call, 1);
}

static bool dimensions(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    struct buf out = {0};
    buf_printf(&out, "[%d:%" PRId64 "]", array->lower, array->lower + (int64_t)array->count - 1);
    call->result_null = array->count == 0;
    return sql_return_buf(call, &out);
}

/* Each argument is an array or one item. A null array has no items. */
static bool concatenate(struct sql_call *call)
{
    size_t counts[2];
    bool is_array[2];
    for (size_t i = 0; i < 2; i++) {
        is_array[i] = call->function->args[i] == SQL_ANYARRAY;
        counts[i] = is_array[i] && call->nulls[i] == 0 ? call->args[i].array->count : !is_array[i];
    }
    call->result_null = is_array[0] && is_array[1] && call->nulls[0] != 0 && call->nulls[1] != 0;
    struct sql_array *array = sql_return_array(call, counts[0] + counts[1]);
    for (size_t i = 2, end = array->count; i-- > 0 && end > 0; end -= counts[i]) {
        for (size_t j = 0; j < counts[i]; j++) {
            set_item(array, end - counts[i] + j,
                     is_array[i] ? item_at(call->args[i].array, j) : argument_at(call, i));
        }
        if (is_array[i] && counts[i] > 0) {
            array->lower = call->args[i].array->lower;
        }
    }
    return !sql_failed(call->context);
}

static bool array_position(struct sql_call *call)
{
    if (call->nulls[0] != 0 || call->args[0].array->count == 0) {
        return sql_return_null(call);
    }
    if (call->count == 3 && call->nulls[2] != 0) {
        return sql_fail(call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                        "initial position must not be null");
    }
    const struct sql_array *array = call->args[0].array;
    for (size_t i = 0; i < array->count; i++) {
        int64_t subscript = array->lower + (int64_t)i;
        if ((call->count == 2 || subscript >= call->args[2].integer) &&
            item_is(array, i, argument_at(call, 1))) {
            return sql_return_integer(call, subscript);
        }
    }
    return sql_return_null(call);
}

static bool array_positions(struct sql_call *call)
{
    if (call->nulls[0] != 0) {
        return sql_return_null(call);
    }
    const struct sql_array *array = call->args[0].array;
    struct sql_array *found = sql_return_array(call, array->count);
    size_t count = found->count;
    found->count = 0;
    for (size_t i = 0; i < count; i++) {
        if (item_is(array, i, argument_at(call, 1))) {
            found->values[found->count++].integer = array->lower + (int64_t)i;
        }
    }
    return true;
}

/* Replaces the items that equal the second argument by the third, or removes them. */
static bool array_replace(struct sql_call *call)
{
    if (call->nulls[0] != 0) {
        return sql_return_null(call);
    }
    const struct sql_array *array = call->args[0].array;
    struct sql_array *result = sql_return_array(call, array->count);
    size_t count = result->count;
    result->lower = array->lower;
    result->count = 0;
    for (size_t i = 0; i < count; i++) {
        if (!item_is(array, i, argument_at(call, 1))) {
            set_item(result, result->count++, item_at(array, i));
        } else if (call->count == 3) {
            set_item(result, result->count++, argument_at(call, 2));
        }
    }
    return true;
}

static bool trim_array(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    int64_t count = call->args[1].integer;
    if (count < 0 || count > (int64_t)array->count) {
        return sql_fail(call->context, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                        "number of elements to trim must be between 0 and %zu", array->count);
    }
    struct sql_array *result = sql_return_array(call, array->count - (size_t)count);
    for (size_t i = 0; i < result->count; i++) {
        set_item(result, i, item_at(array, i));
    }
    return true;
}

static bool array_fill(struct sql_call *call)
{
    const struct sql_array *sizes = call->nulls[1] == 0 ? call->args[1].array : NULL;
    if (sizes == NULL || memchr(sizes->nulls, 1, sizes->count) != NULL) {
        return sql_fail(call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                        "dimension values cannot be null");
    }
    if (sizes->count > 1) {
        return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "an array of several dimensions is not supported");
    }
    struct sql_array *result =
        sql_return_array(call, sizes->count > 0 ? (uint32_t)sizes->values[0].integer : 0);
    for (size_t i = 0; i < result->count; i++) {
        set_item(result, i, argument_at(call, 0));
    }
    return !sql_failed(call->context);
}

/* How many items of 'items' are in 'array'. A null is in no array. */
static size_t count_common(const struct sql_array *items, const struct sql_array *array)
{
    size_t count = 0;
    for (size_t i = 0; i < items->count; i++) {
        size_t j = 0;
        while (items->nulls[i] == 0 && j < array->count && !item_is(array, j, item_at(items, i))) {
            j++;
        }
        sql_charge(j);
        count += items->nulls[i] == 0 && j < array->count ? 1 : 0;
    }
    return count;
}

/* 'variant' is the position of the array that must be contained in the other. */
static bool contains(struct sql_call *call)
{
    const struct sql_array *inner = call->args[call->function->variant].array;
    const struct sql_array *outer = call->args[1 - call->function->variant].array;
    return sql_return_integer(call, count_common(inner, outer) == inner->count);
}

static bool overlaps(struct sql_call *call)
{
    return sql_return_integer(call, count_common(call->args[0].array, call->args[1].array) > 0);
}

static bool array_to_string(struct sql_call *call)
{
    if (call->nulls[0] != 0 || call->nulls[1] != 0) {
        return sql_return_null(call);
    }
    const struct sql_array *array = call->args[0].array;
    bool shows_nulls = call->count == 3 && call->nulls[2] == 0;
    struct buf out = {0};
    bool any = false;
    for (size_t i = 0; i < array->count && out.size <= SQL_LIMIT_VALUE_SIZE; i++) {
        if (array->nulls[i] != 0 && !shows_nulls) {
            continue;
        }
        if (any) {
            buf_put_bytes(&out, sql_text_arg(call, 1));
        }
        if (array->nulls[i] != 0) {
            buf_put_bytes(&out, sql_text_arg(call, 2));
        } else {
            sql_format(call->context, array->element, array->values[i], &out);
        }
        any = true;
    }
    return sql_return_buf(call, &out);
}

/* How many of the sorted thresholds are at most the value. */
static bool width_bucket(struct sql_call *call)
{
    const struct sql_array *array = call->args[1].array;
    if (memchr(array->nulls, 1, array->count) != NULL) {
        return sql_fail(call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                        "thresholds array must not contain NULLs");
    }
    size_t low = 0;
    for (size_t high = array->count; low < high;) {
        size_t middle = (low + high) / 2;
        if (sql_compare(array->element, call->args[0], array->values[middle]) < 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return sql_return_integer(call, (int64_t)low);
}

#define ARRAY SQL_ANYARRAY
#define ITEM SQL_ANYELEMENT
#define NULLS .flags = SQL_CALLED_ON_NULL

static const struct sql_function functions[] = {
    {"array_lower", SQL_INT4, {ARRAY, SQL_INT4}, measure, .variant = LOWER},
    {"array_upper", SQL_INT4, {ARRAY, SQL_INT4}, measure, .variant = UPPER},
    {"array_length", SQL_INT4, {ARRAY, SQL_INT4}, measure, .variant = LENGTH},
    {"cardinality", SQL_INT4, {ARRAY}, .call = cardinality},
    {"array_ndims", SQL_INT4, {ARRAY}, .call = dimension_count},
    {"array_dims", SQL_TEXT, {ARRAY}, .call = dimensions},
    {"||", ARRAY, {ARRAY, ARRAY}, concatenate, NULLS},
    {"||", ARRAY, {ARRAY, ITEM}, concatenate, NULLS},
    {"||", ARRAY, {ITEM, ARRAY}, concatenate, NULLS},
    {"array_cat", ARRAY, {ARRAY, ARRAY}, concatenate, NULLS},
    {"array_append", ARRAY, {ARRAY, ITEM}, concatenate, NULLS},
    {"array_prepend", ARRAY, {ITEM, ARRAY}, concatenate, NULLS},
    {"array_position", SQL_INT4, {ARRAY, ITEM}, array_position, NULLS},
    {"array_position", SQL_INT4, {ARRAY, ITEM, SQL_INT4}, array_position, NULLS},
    {"array_positions", SQL_ARRAY_OF(SQL_INT4), {ARRAY, ITEM}, array_positions, NULLS},
    {"array_remove", ARRAY, {ARRAY, ITEM}, array_replace, NULLS},
    {"array_replace", ARRAY, {ARRAY, ITEM, ITEM}, array_replace, NULLS},
    {"trim_array", ARRAY, {ARRAY, SQL_INT4}, .call = trim_array},
    {"array_fill", ARRAY, {ITEM, SQL_ARRAY_OF(SQL_INT4)}, array_fill, NULLS},
    {"@>", SQL_BOOL, {ARRAY, ARRAY}, contains, .variant = 1},
    {"<@", SQL_BOOL, {ARRAY, ARRAY}, contains, .variant = 0},
    {"&&", SQL_BOOL, {ARRAY, ARRAY}, .call = overlaps},
    {"array_to_string", SQL_TEXT, {ARRAY, SQL_TEXT}, array_to_string, NULLS},
    {"array_to_string", SQL_TEXT, {ARRAY, SQL_TEXT, SQL_TEXT}, array_to_string, NULLS},
    {"width_bucket", SQL_INT4, {ITEM, ARRAY}, .call = width_bucket},
};

const struct sql_function_set sql_array_functions = {functions, SQL_COUNT(functions)};
