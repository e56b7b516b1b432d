/* SPDX-License-Identifier: Apache-2.0 */
/* The table of casts between SQL types, their conversion functions, and the application of type
 * modifiers. */
#include "sql/functions/sql_cast.h"

#include <float.h>
#include <math.h>

#include "sql/core/sql_check.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_inet.h"
#include "sql/types/sql_jsonb.h"
#include "sql/types/sql_loops.h"
#include "sql/types/sql_skipped_times.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"

typedef bool converter(struct sql_arena *a, enum sql_type from, enum sql_type to,
                       union sql_value *v);

static bool narrow_integer(struct sql_arena *a, enum sql_type from, enum sql_type to,
                           union sql_value *v)
{
    (void)from;
    if (to == SQL_BOOL) {
        v->integer = v->integer != 0;
    }
    return sql_check_integer(a->context, to, v->integer);
}

static bool from_real(struct sql_arena *a, enum sql_type from, enum sql_type to, union sql_value *v)
{
    double real = v->real;
    if (to == SQL_NUMERIC) {
        v->numeric = sql_numeric_of_real(a, real, from == SQL_FLOAT4 ? FLT_DIG : DBL_DIG);
        return true;
    }
    if (to == SQL_FLOAT4) {
        v->real = (float)real;
        return (isinf(v->real) == isinf(real) && (v->real == 0) == (real == 0)) ||
               sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "value out of range for type real");
    }
    real = rint(real);
    if (!(real >= -0x1p63 && real < 0x1p63)) {
        return sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range",
                        sql_type_name(to));
    }
    v->integer = (int64_t)real;
    return sql_check_integer(a->context, to, v->integer);
}

static bool from_integer(struct sql_arena *a, enum sql_type from, enum sql_type to,
                         union sql_value *v)
{
    (void)from;
    if (to == SQL_NUMERIC) {
        v->numeric = sql_numeric_of(a, v->integer, 0);
    } else {
        v->real = to == SQL_FLOAT4 ? (double)(float)v->integer : (double)v->integer;
    }
    return true;
}

static bool from_numeric(struct sql_arena *a, enum sql_type from, enum sql_type to,
                         union sql_value *v)
{
    const struct sql_numeric *x = v->numeric;
    if (to >= SQL_FLOAT4) {
        v->real = sql_numeric_real(x);
        if (sql_numeric_limb_count(x) > 0 && (isinf(v->real) || v->real == 0)) {
            return sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                            "value out of range for type %s", sql_type_name(to));
        }
        return to == SQL_FLOAT8 || from_real(a, from, to, v);
    }
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        return sql_fail(a->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "cannot convert NaN or infinity to %s", sql_type_name(to));
    }
    if (!sql_numeric_integer(x, &v->integer)) {
        return sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range",
                        sql_type_name(to));
    }
    return sql_check_integer(a->context, to, v->integer);
}

static bool between_times(struct sql_arena *a, enum sql_type from, enum sql_type to,
                          union sql_value *v)
{
    const struct time_zone *zone = a->context->settings->zone;
    if (from == SQL_TIME) {
        *v = sql_interval_value(a, sql_interval_make(a->context, 0, 0, v->integer));
        return true;
    }
    if (from != SQL_INTERVAL && !sql_time_is_finite(v->integer)) {
        return to != SQL_TIME || sql_fail(a->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                                          "an infinite timestamp has no time of day");
    }
    sql_wide local =
        from == SQL_INTERVAL ? sql_interval_nanos(v->interval) : sql_time_nanos(v->integer);
    if (from == SQL_DATE) {
        local = local * SQL_DAY;
    }
    if (from == SQL_TIMESTAMPTZ) {
        local = sql_to_local(zone, local);
    }
    if (to == SQL_DATE || to == SQL_TIME) {
        sql_wide days = sql_floor_divide(local, SQL_DAY);
        v->integer = (int64_t)(to == SQL_DATE ? days : local - (days * SQL_DAY));
    } else {
        v->integer = sql_time_make(
            a->context, to == SQL_TIMESTAMPTZ ? sql_session_to_utc(a->context, local) : local);
    }
    return !sql_failed(a->context);
}

static bool from_text(struct sql_arena *a, enum sql_type from, enum sql_type to, union sql_value *v)
{
    (void)from;
    return sql_input(a, to, *v->text, v);
}

static bool to_text(struct sql_arena *a, enum sql_type from, enum sql_type to, union sql_value *v)
{
    if (from == SQL_BOOL) {
        return sql_input(a, to, bytes_str(v->integer != 0 ? "true" : "false"), v);
    }
    struct buf text = {0};
    /* Formatting as cidr always includes the prefix length. */
    sql_format(a->context, from == SQL_INET ? SQL_CIDR : from, *v, &text);
    bool ok = sql_check_size(a->context, text.size) && sql_input(a, to, buf_bytes(&text), v);
    buf_deinit(&text);
    return ok;
}

static bool unpad(struct sql_arena *a, enum sql_type from, enum sql_type to, union sql_value *v)
{
    (void)from;
    return sql_input(a, to, sql_unpadded(*v->text), v);
}

static bool to_network(struct sql_arena *a, enum sql_type from, enum sql_type to,
                       union sql_value *v)
{
    (void)from;
    (void)to;
    *v = sql_inet_value(a, sql_inet_network(sql_inet_of(*v)));
    return true;
}

static bool from_jsonb(struct sql_arena *a, enum sql_type from, enum sql_type to,
                       union sql_value *v)
{
    enum sql_json_kind kind = sql_json_kind_of(*v->text);
    if (kind != (to == SQL_BOOL ? SQL_JSON_BOOLEAN : SQL_JSON_NUMBER)) {
        return sql_fail(a->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "cannot cast jsonb %s to type %s", sql_json_kind_name(kind),
                        sql_type_name(to));
    }
    enum sql_type own = to == SQL_BOOL ? SQL_BOOL : SQL_NUMERIC;
    return from_text(a, from, own, v) && sql_cast(a, own, to, v);
}

static bool between_arrays(struct sql_arena *a, enum sql_type from, enum sql_type to,
                           union sql_value *v)
{
    const struct sql_array *source = v->array;
    struct sql_array *array = sql_array_new(a, sql_type_element(to), source->count);
    array->lower = source->lower;
    v->array = array;
    for (size_t i = 0; i < source->count; i++) {
        array->values[i] = source->values[i];
        array->nulls[i] = source->nulls[i];
        if (array->nulls[i] == 0 &&
            !sql_cast(a, sql_type_element(from), array->element, &array->values[i])) {
            return false;
        }
    }
    return true;
}

/* The table of casts. Each row covers ranges of enum sql_type, and the first matching row wins. */
static const struct conversion {
    enum sql_type from_first;
    enum sql_type from_last;
    enum sql_type to_first;
    enum sql_type to_last;
    enum sql_cast_level level;
    converter *convert; /* NULL: the value stays as it is */
} conversions[] = {
    {SQL_INT2, SQL_INT4, SQL_INT4, SQL_INT8, SQL_CAST_IMPLICIT, NULL},
    {SQL_INT4, SQL_INT8, SQL_INT2, SQL_INT4, SQL_CAST_ASSIGNMENT, narrow_integer},
    {SQL_INT2, SQL_INT8, SQL_NUMERIC, SQL_FLOAT8, SQL_CAST_IMPLICIT, from_integer},
    {SQL_NUMERIC, SQL_NUMERIC, SQL_FLOAT4, SQL_FLOAT8, SQL_CAST_IMPLICIT, from_numeric},
    {SQL_NUMERIC, SQL_NUMERIC, SQL_INT2, SQL_INT8, SQL_CAST_ASSIGNMENT, from_numeric},
    {SQL_FLOAT4, SQL_FLOAT4, SQL_FLOAT8, SQL_FLOAT8, SQL_CAST_IMPLICIT, NULL},
    {SQL_FLOAT4, SQL_FLOAT8, SQL_INT2, SQL_FLOAT4, SQL_CAST_ASSIGNMENT, from_real},
    {SQL_BOOL, SQL_BOOL, SQL_INT4, SQL_INT4, SQL_CAST_EXPLICIT, NULL},
    {SQL_INT4, SQL_INT4, SQL_BOOL, SQL_BOOL, SQL_CAST_EXPLICIT, narrow_integer},
    {SQL_INT2, SQL_INT8, SQL_OID, SQL_REGROLE, SQL_CAST_IMPLICIT, narrow_integer},
    {SQL_OID, SQL_OID, SQL_REGCLASS, SQL_REGROLE, SQL_CAST_IMPLICIT, NULL},
    {SQL_REGCLASS, SQL_REGROLE, SQL_OID, SQL_OID, SQL_CAST_IMPLICIT, NULL},
    {SQL_REGPROC, SQL_REGPROCEDURE, SQL_REGPROC, SQL_REGPROCEDURE, SQL_CAST_IMPLICIT, NULL},
    {SQL_OID, SQL_REGROLE, SQL_INT4, SQL_INT8, SQL_CAST_ASSIGNMENT, narrow_integer},
    {SQL_DATE, SQL_TIMESTAMP, SQL_TIMESTAMP, SQL_TIMESTAMPTZ, SQL_CAST_IMPLICIT, between_times},
    {SQL_TIMESTAMP, SQL_TIMESTAMPTZ, SQL_DATE, SQL_TIME, SQL_CAST_ASSIGNMENT, between_times},
    {SQL_TIME, SQL_TIME, SQL_INTERVAL, SQL_INTERVAL, SQL_CAST_IMPLICIT, between_times},
    {SQL_INTERVAL, SQL_INTERVAL, SQL_TIME, SQL_TIME, SQL_CAST_ASSIGNMENT, between_times},
    {SQL_JSON, SQL_JSON, SQL_JSONB, SQL_JSONB, SQL_CAST_ASSIGNMENT, from_text},
    {SQL_JSONB, SQL_JSONB, SQL_JSON, SQL_JSON, SQL_CAST_ASSIGNMENT, NULL},
    {SQL_JSONB, SQL_JSONB, SQL_BOOL, SQL_FLOAT8, SQL_CAST_EXPLICIT, from_jsonb},
    {SQL_CIDR, SQL_CIDR, SQL_INET, SQL_INET, SQL_CAST_IMPLICIT, NULL},
    {SQL_INET, SQL_INET, SQL_CIDR, SQL_CIDR, SQL_CAST_ASSIGNMENT, to_network},
    {SQL_TIME_WEIGHT, SQL_STATE_AGG, SQL_BYTEA, SQL_BYTEA, SQL_CAST_ASSIGNMENT, NULL},
    {SQL_BYTEA, SQL_BYTEA, SQL_TIME_WEIGHT, SQL_STATE_AGG, SQL_CAST_EXPLICIT, NULL},
    {SQL_BPCHAR, SQL_BPCHAR, SQL_TEXT, SQL_NAME, SQL_CAST_IMPLICIT, unpad},
    {SQL_TEXT, SQL_CHAR, SQL_TEXT, SQL_VARCHAR, SQL_CAST_IMPLICIT, NULL},
    {SQL_TEXT, SQL_CHAR, SQL_BPCHAR, SQL_NAME, SQL_CAST_IMPLICIT, from_text},
    {SQL_TEXT, SQL_NAME, SQL_CHAR, SQL_CHAR, SQL_CAST_ASSIGNMENT, from_text},
    {SQL_TEXT, SQL_VARCHAR, SQL_REGCLASS, SQL_REGCLASS, SQL_CAST_IMPLICIT, from_text},
    {SQL_UNKNOWN, SQL_UNKNOWN, SQL_BOOL, SQL_ARRAY_END, SQL_CAST_IMPLICIT, from_text},
    {SQL_TEXT, SQL_NAME, SQL_BOOL, SQL_ARRAY_END, SQL_CAST_EXPLICIT, from_text},
    {SQL_BOOL, SQL_ARRAY_END, SQL_TEXT, SQL_NAME, SQL_CAST_ASSIGNMENT, to_text},
};

static struct conversion find(enum sql_type from, enum sql_type to)
{
    if (from == to) {
        return (struct conversion){.level = SQL_CAST_IMPLICIT};
    }
    if (to >= SQL_ARRAY && sql_type_element(from) != SQL_NONE) {
        return (struct conversion){.level =
                                       sql_cast_level(sql_type_element(from), sql_type_element(to)),
                                   .convert = between_arrays};
    }
    for (size_t i = 0; i < SQL_COUNT(conversions); i++) {
        const struct conversion *c = &conversions[i];
        if (from >= c->from_first && from <= c->from_last && to >= c->to_first &&
            to <= c->to_last) {
            return *c;
        }
    }
    return (struct conversion){.level = SQL_CAST_NEVER};
}

enum sql_cast_level sql_cast_level(enum sql_type from, enum sql_type to)
{
    return find(from, to).level;
}

bool sql_cast_is_free(enum sql_type from, enum sql_type to)
{
    struct conversion c = find(from, to);
    return c.level != SQL_CAST_NEVER && c.convert == NULL;
}

bool sql_cast(struct sql_arena *a, enum sql_type from, enum sql_type to, union sql_value *value)
{
    struct conversion c = find(from, to);
    return SQL_CHECK(a->context, c.level != SQL_CAST_NEVER) &&
           (c.convert == NULL || c.convert(a, from, to, value));
}

static bool limit_numeric(struct sql_arena *a, int32_t modifier, union sql_value *value)
{
    int32_t precision = sql_numeric_limit_of(modifier).precision;
    int32_t scale = sql_numeric_limit_of(modifier).scale;
    const struct sql_numeric *x = sql_numeric_round(a, value->numeric, scale, SQL_ROUND_HALF_AWAY);
    value->numeric = x;
    if (sql_numeric_kind(x) == SQL_NUMERIC_INFINITE ||
        (sql_numeric_limb_count(x) > 0 && sql_numeric_magnitude(x) > precision - scale)) {
        return sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "numeric field overflow: the value does not fit numeric(%d,%d)", precision,
                        scale);
    }
    return true;
}

static sql_wide round_digits(sql_wide nanos, int32_t digits)
{
    sql_wide unit = 1;
    for (; digits < 9; digits++) {
        unit *= 10;
    }
    return (nanos + (nanos < 0 ? -unit / 2 : unit / 2)) / unit * unit;
}

/* Rounds a time to 'digits' fractional digits. Ties round away from 2000-01-01, PostgreSQL's
 * epoch. */
static int64_t round_time(struct sql_context *c, enum sql_type type, int64_t code, int32_t digits)
{
    sql_wide origin = type == SQL_TIME ? 0 : (sql_wide)sql_days_of(2000, 1, 1) * SQL_DAY;
    return sql_time_make(c, origin + round_digits(sql_time_nanos(code) - origin, digits));
}

/* Applies the length of char(n) or varchar(n). Excess trailing blanks are always cut off, and other
 * characters only with 'may_cut'. */
static bool limit_length(struct sql_arena *a, enum sql_type type, int32_t length, bool may_cut,
                         union sql_value *value)
{
    struct bytes text = *value->text;
    size_t size = 0;
    size_t left = (size_t)length;
    for (; size < text.size && (left > 0 || (text.data[size] & 0xc0) == 0x80); size++) {
        left -= (text.data[size] & 0xc0) != 0x80 ? 1 : 0;
    }
    if (!may_cut && sql_unpadded(text).size > size) {
        return sql_fail(a->context, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                        "value too long for type %s(%d)", sql_type_name(type), length);
    }
    if (type == SQL_BPCHAR && left > 0) {
        if (!sql_check_size(a->context, size + left)) {
            return false;
        }
        uint8_t *padded = memset(sql_take(a, size + left), ' ', size + left);
        *value = sql_text_ref(a, bytes_of(memcpy(padded, text.data, size), size + left));
    } else if (size < text.size) {
        *value = sql_text_ref(a, bytes_of(text.data, size));
    }
    return true;
}

static bool modify(struct sql_arena *a, enum sql_type type, int32_t modifier, bool may_cut,
                   union sql_value *value)
{
    if (modifier < 0) {
        return true;
    }
    if (type == SQL_NUMERIC) {
        return limit_numeric(a, modifier, value);
    }
    if (type == SQL_VARCHAR || type == SQL_BPCHAR) {
        return limit_length(a, type, modifier - SQL_MODIFIER_BIAS, may_cut, value);
    }
    if (type == SQL_INTERVAL) {
        const struct sql_interval *i = value->interval;
        *value =
            sql_interval_value(a, sql_interval_make(a->context, i->months, i->days,
                                                    round_digits(sql_interval_nanos(i), modifier)));
    } else if (type >= SQL_TIMESTAMP && type <= SQL_TIME && sql_time_is_finite(value->integer)) {
        value->integer = round_time(a->context, type, value->integer, modifier);
    } else if (type >= SQL_ARRAY) {
        between_arrays(a, type, type, value); /* copy the array before modifying it */
        const struct sql_array *array = value->array;
        for (size_t i = 0; i < array->count && !sql_failed(a->context); i++) {
            if (array->nulls[i] == 0) {
                modify(a, array->element, modifier, may_cut, &array->values[i]);
            }
        }
    }
    return !sql_failed(a->context);
}

bool sql_apply_modifier(struct sql_arena *a, enum sql_type type, int32_t modifier,
                        union sql_value *value)
{
    return modify(a, type, modifier, true, value);
}

bool sql_assign_modifier(struct sql_arena *a, enum sql_type type, int32_t modifier,
                         union sql_value *value)
{
    return modify(a, type, modifier, false, value);
}

static bool cast_kernel(struct sql_call *call, const union sql_value *const *args, size_t count,
                        union sql_value *results)
{
    enum sql_type from = call->types[0];
    enum sql_type to = call->result_type;
    converter *convert = find(from, to).convert;
    if (convert == NULL && call->modifier < 0) {
        memcpy(results, args[0], count * sizeof *results);
        return true;
    }
    if (convert == from_integer && to == SQL_FLOAT8 && sql_loop_to_reals(args[0], count, results)) {
        return true;
    }
    if (convert == from_integer && to == SQL_NUMERIC && call->modifier < 0 &&
        sql_loop_to_numerics(args[0], 0, count, results)) {
        return true;
    }
    if (convert == from_real && (to == SQL_INT4 || to == SQL_INT8) &&
        sql_loop_to_integers(args[0], to == SQL_INT4 ? INT32_MAX : INT64_C(1) << 51, count,
                             results)) {
        return true;
    }
    for (size_t i = 0; i < count && !sql_failed(call->context); i++) {
        results[i] = args[0][i];
        if ((convert == NULL || convert(call->arena, from, to, &results[i])) &&
            call->modifier >= 0) {
            sql_apply_modifier(call->arena, to, call->modifier, &results[i]);
        }
    }
    return !sql_failed(call->context);
}

const struct sql_function sql_cast_function = {"cast", SQL_ANY, {SQL_ANY}, .kernel = cast_kernel};
