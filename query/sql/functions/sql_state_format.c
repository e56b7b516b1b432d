/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and validates the fields of stored aggregate states. sql_state_format.h describes the
 * layouts. */
#include "sql/functions/sql_state_format.h"

#include "sql/core/sql_guard.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_time.h"

__extension__ typedef unsigned __int128 unsigned_wide;

enum { LIMB_BASE = 1000 * 1000 * 1000, LIMB_DIGITS = 9, WIDE_DIGITS_MAX = 34 };
enum numeric_class { POSITIVE, NEGATIVE, PLUS_INFINITY, MINUS_INFINITY, NOT_A_NUMBER };

#define WORD_MAGNITUDE ((sql_wide)1 << 63)

struct cursor sql_state_body(struct bytes encoded, enum sql_state_format format)
{
    if (encoded.size < SQL_STATE_HEADER_SIZE || encoded.data[0] != format ||
        encoded.data[1] != SQL_STATE_VERSION) {
        return (struct cursor){.bad = true};
    }
    return cursor_of(
        bytes_of(encoded.data + SQL_STATE_HEADER_SIZE, encoded.size - SQL_STATE_HEADER_SIZE));
}

bool sql_state_fail_malformed(struct sql_call *call)
{
    if (!sql_failed(call->context)) {
        sql_fail(call->context, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                 "%s() cannot read the state of an aggregate", call->function->name);
        sql_hint(call->context,
                 "The bytes are corrupt, of another aggregate, or from a newer version.");
    }
    return false;
}

void sql_state_fail_parts(struct sql_call *call)
{
    sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
             "the values given for %s() are out of range or contradict each other",
             call->function->name);
}

/* --- writing --- */

void sql_put_real(struct buf *out, double real)
{
    buf_put_u64(out, (uint64_t)sql_real(real).integer);
}

void sql_put_signed(struct buf *out, sql_wide value)
{
    unsigned_wide bits = value < 0 ? ~((unsigned_wide)value << 1) : (unsigned_wide)value << 1;
    for (; bits > UINT64_MAX; bits >>= 7) {
        buf_put_u8(out, (uint8_t)(bits | 0x80));
    }
    buf_put_varint(out, (uint64_t)bits);
}

static void put_text(struct buf *out, enum sql_type type, union sql_value value)
{
    struct buf form = {0};
    sql_binary_format(type, value, &form);
    buf_put_blob(out, buf_bytes(&form));
    buf_deinit(&form);
}

static void put_numeric(struct buf *out, const struct sql_numeric *x)
{
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        uint8_t infinity = sql_numeric_is_negative(x) ? MINUS_INFINITY : PLUS_INFINITY;
        buf_put_u8(out, sql_numeric_kind(x) == SQL_NUMERIC_NAN ? NOT_A_NUMBER : infinity);
        return;
    }
    buf_put_u8(out, sql_numeric_is_negative(x) ? NEGATIVE : POSITIVE);
    buf_put_varint(out, (uint64_t)sql_numeric_scale(x));
    buf_put_varint(out, sql_numeric_limb_count(x));
    for (uint32_t i = 0; i < sql_numeric_limb_count(x); i++) {
        buf_put_u32(out, sql_numeric_limb(x, i));
    }
}

static void put_array(struct buf *out, enum sql_type element, const struct sql_array *array)
{
    sql_put_signed(out, array->lower);
    buf_put_varint(out, array->count);
    for (size_t i = 0; i < array->count; i++) {
        sql_charge(SQL_WORK_STEP);
        buf_put_u8(out, array->nulls[i]);
        if (array->nulls[i] == 0) {
            sql_put_value(out, element, array->values[i]);
        }
    }
}

void sql_put_value(struct buf *out, enum sql_type type, union sql_value value)
{
    switch (sql_type_storage(type)) {
    case SQL_AS_INTEGER:
        sql_put_signed(out, value.integer);
        break;
    case SQL_AS_REAL:
        sql_put_real(out, value.real);
        break;
    case SQL_AS_TEXT:
        put_text(out, type, value);
        break;
    case SQL_AS_NUMERIC:
        put_numeric(out, value.numeric);
        break;
    case SQL_AS_INTERVAL:
        sql_put_signed(out, value.interval->months);
        sql_put_signed(out, value.interval->days);
        sql_put_signed(out, sql_interval_nanos(value.interval));
        break;
    case SQL_AS_ARRAY:
        put_array(out, sql_type_element(type), value.array);
        break;
    }
}

/* --- reading --- */

static int64_t checked(struct cursor *in, bool is_valid, sql_wide value)
{
    in->bad |= !is_valid;
    return in->bad ? 0 : (int64_t)value;
}

double sql_read_real(struct cursor *in)
{
    return sql_integer((int64_t)cursor_u64(in)).real;
}

sql_wide sql_read_signed(struct cursor *in, sql_wide magnitude_max)
{
    enum { BITS_MAX = 126 };
    unsigned_wide bits = 0;
    for (size_t i = 0; i < in->size && i * 7 < BITS_MAX && !in->bad; i++) {
        bits |= (unsigned_wide)(in->data[i] & 0x7f) << (i * 7);
        if (in->data[i] < 0x80) {
            sql_wide value = (bits & 1) != 0 ? -(sql_wide)(bits >> 1) - 1 : (sql_wide)(bits >> 1);
            in->data += i + 1;
            in->size -= i + 1;
            in->bad = value > magnitude_max || value < -magnitude_max;
            return in->bad ? 0 : value;
        }
    }
    in->bad = true;
    return 0;
}

bool sql_read_flag(struct cursor *in)
{
    uint8_t flag = cursor_u8(in);
    return checked(in, flag <= 1, flag) != 0;
}

int64_t sql_read_count(struct cursor *in, int64_t held)
{
    sql_wide count = cursor_varint(in);
    return checked(in, count > 0 && count + held <= SQL_STATE_COUNT_MAX, count);
}

bool sql_is_time_code(sql_wide code)
{
    if (code > -SQL_TIME_EXACT && code < SQL_TIME_EXACT) {
        return true;
    }
    return code == (int64_t)code && (!sql_time_is_finite((int64_t)code) ||
                                     sql_time_clamp(sql_time_nanos((int64_t)code)) == code);
}

int64_t sql_read_time(struct cursor *in)
{
    sql_wide code = sql_read_signed(in, WORD_MAGNITUDE);
    return checked(in, sql_is_time_code(code), code);
}

static bool is_value_of(struct sql_context *c, enum sql_type type, int64_t value)
{
    if (type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ) {
        return sql_is_time_code(value);
    }
    if (type == SQL_DATE) {
        return !sql_time_is_finite(value) || sql_date_make(c, value) == value;
    }
    if (type == SQL_INT2 || type == SQL_INT4) {
        return value == (type == SQL_INT2 ? (int16_t)value : (int32_t)value);
    }
    if (type == SQL_BOOL || type == SQL_TIME) {
        return value >= 0 && value <= (type == SQL_BOOL ? 1 : SQL_DAY);
    }
    if (type == SQL_TID) {
        return value >= 0 && value < INT64_C(1) << (8 * sql_type_size(type));
    }
    return type == SQL_INT8 || (value >= 0 && (type == SQL_LSN || value <= UINT32_MAX));
}

static int64_t read_integer(struct cursor *in, struct sql_context *c, enum sql_type type)
{
    sql_wide value = sql_read_signed(in, WORD_MAGNITUDE);
    return checked(in, value <= INT64_MAX && is_value_of(c, type, (int64_t)value), value);
}

static const struct sql_numeric *read_numeric(struct cursor *in, struct sql_arena *a)
{
    uint8_t class = cursor_u8(in);
    bool is_finite = class <= NEGATIVE;
    uint64_t scale = is_finite ? cursor_varint(in) : 0;
    uint64_t count = is_finite ? cursor_varint(in) : 0;
    in->bad |= class > NOT_A_NUMBER || scale > SQL_LIMIT_NUMERIC_DIGITS ||
               count > (2 * SQL_LIMIT_NUMERIC_DIGITS / LIMB_DIGITS) + 1 ||
               (class == NEGATIVE && count == 0);
    if (in->bad) {
        return NULL;
    }
    struct sql_long_numeric *made = sql_new(a, 1, sizeof *made + (count * sizeof(uint32_t)));
    enum sql_numeric_kind special = class == NOT_A_NUMBER ? SQL_NUMERIC_NAN : SQL_NUMERIC_INFINITE;
    made->kind = is_finite ? SQL_NUMERIC_FINITE : special;
    made->negative = class == NEGATIVE || class == MINUS_INFINITY;
    made->scale = (int32_t)scale;
    made->count = (uint32_t)count;
    for (size_t i = 0; i < count; i++) {
        made->limbs[i] = cursor_u32(in);
        in->bad |= made->limbs[i] >= LIMB_BASE || (i + 1 == count && made->limbs[i] == 0);
    }
    const struct sql_numeric *x = (const void *)made;
    in->bad = in->bad || (count > 0 && sql_numeric_magnitude(x) > SQL_LIMIT_NUMERIC_DIGITS);
    return x;
}

static union sql_value read_interval(struct cursor *in, struct sql_arena *a)
{
    int64_t months = read_integer(in, a->context, SQL_INT4);
    int64_t days = read_integer(in, a->context, SQL_INT4);
    sql_wide nanos = sql_read_signed(in, (WORD_MAGNITUDE + 1) * 1000);
    return sql_interval_value(a, sql_interval_make(a->context, months, days, nanos));
}

static const struct sql_array *read_array(struct cursor *in, struct sql_arena *a,
                                          enum sql_type element)
{
    int64_t lower = read_integer(in, a->context, SQL_INT4);
    uint64_t count = cursor_varint(in);
    in->bad |= count > in->size || lower + (sql_wide)count - 1 > INT32_MAX;
    struct sql_array *array = sql_array_new(a, element, in->bad ? 0 : count);
    array->lower = (int32_t)lower;
    for (size_t i = 0; i < array->count && !in->bad; i++) {
        sql_charge(SQL_WORK_STEP);
        array->nulls[i] = sql_read_flag(in);
        if (array->nulls[i] == 0) {
            array->values[i] = sql_read_value(in, a, element);
        }
    }
    return array;
}

union sql_value sql_read_value(struct cursor *in, struct sql_arena *a, enum sql_type type)
{
    union sql_value value = {0};
    switch (sql_type_storage(type)) {
    case SQL_AS_INTEGER:
        value.integer = read_integer(in, a->context, type);
        break;
    case SQL_AS_REAL:
        value.real = sql_read_real(in);
        break;
    case SQL_AS_TEXT: {
        struct bytes form = cursor_blob(in);
        in->bad = in->bad || !sql_binary_input(a, type, form, &value);
        break;
    }
    case SQL_AS_NUMERIC:
        value.numeric = read_numeric(in, a);
        break;
    case SQL_AS_INTERVAL:
        value = read_interval(in, a);
        break;
    case SQL_AS_ARRAY:
        value.array = read_array(in, a, sql_type_element(type));
        break;
    }
    in->bad |= sql_failed(a->context);
    return value;
}

bool sql_wide_of_numeric(struct sql_arena *a, const struct sql_numeric *x, sql_wide *out)
{
    x = sql_numeric_round(a, x, 0, SQL_ROUND_HALF_AWAY);
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE || sql_numeric_magnitude(x) > WIDE_DIGITS_MAX) {
        return false;
    }
    sql_wide magnitude = 0;
    for (uint32_t i = sql_numeric_limb_count(x); i-- > 0;) {
        magnitude = (magnitude * LIMB_BASE) + sql_numeric_limb(x, i);
    }
    *out = sql_numeric_is_negative(x) ? -magnitude : magnitude;
    return true;
}
