/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes SQL values in PostgreSQL's binary wire format. */
#include "sql/types/sql_binary.h"

#include "base/utf8.h"
#include "sql/types/sql_inet.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"
#include "sql/types/sql_uuid.h"

#define EPOCH_DAYS INT64_C(10957) /* from 1970-01-01 to 2000-01-01 */
#define EPOCH_MICROS (EPOCH_DAYS * (SQL_DAY / 1000))

enum {
    JSONB_VERSION = 1,
    GROUP_DIGITS = 4,
    GROUP_BASE = 10000,
    SIGN_POSITIVE = 0,
    SIGN_NEGATIVE = 0x4000,
    SIGN_NAN = 0xc000,
    SIGN_INFINITY = 0xd000,
    SIGN_MINUS_INFINITY = 0xf000,
};

static void store(uint8_t *at, uint64_t value, size_t size)
{
    uint8_t all[sizeof value];
    bytes_put_u64(all, __builtin_bswap64(value));
    memcpy(at, all + sizeof all - size, size);
}

static void put(struct buf *out, int64_t value, size_t size)
{
    store(buf_extend(out, size), (uint64_t)value, size);
}

static uint64_t take_unsigned(struct cursor *in, size_t size)
{
    struct bytes data = cursor_take(in, size);
    uint64_t value = 0;
    for (size_t i = 0; i < data.size; i++) {
        value = value << 8 | data.data[i];
    }
    return value;
}

static int32_t take_int32(struct cursor *in)
{
    return (int32_t)take_unsigned(in, 4);
}

/* --- output --- */

/* The decimal digit of 'text' for 10^exponent. 'point' is the number of digits before the point. */
static int digit_at(struct bytes text, int64_t point, int64_t exponent)
{
    int64_t at = exponent >= 0 ? point - 1 - exponent : point - exponent;
    return at >= 0 && at < (int64_t)text.size ? text.data[at] - '0' : 0;
}

static int group_at(struct bytes text, int64_t point, int64_t weight)
{
    int group = 0;
    for (int i = GROUP_DIGITS - 1; i >= 0; i--) {
        group = (group * 10) + digit_at(text, point, (weight * GROUP_DIGITS) + i);
    }
    return group;
}

static void format_numeric(const struct sql_numeric *x, struct buf *out)
{
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        int infinity = sql_numeric_is_negative(x) ? SIGN_MINUS_INFINITY : SIGN_INFINITY;
        put(out, 0, 4);
        put(out, sql_numeric_kind(x) == SQL_NUMERIC_NAN ? SIGN_NAN : infinity, 2);
        put(out, 0, 2);
        return;
    }
    struct buf printed = {0};
    sql_numeric_print(x, &printed);
    size_t sign_size = sql_numeric_is_negative(x) ? 1 : 0;
    struct bytes text = bytes_of(printed.data + sign_size, printed.size - sign_size);
    const uint8_t *dot = memchr(text.data, '.', text.size);
    int64_t point = dot != NULL ? dot - text.data : (int64_t)text.size;
    int64_t scale = dot != NULL ? (int64_t)text.size - point - 1 : 0;
    int64_t first = (point - 1) / GROUP_DIGITS;
    int64_t last = -((scale + GROUP_DIGITS - 1) / GROUP_DIGITS);
    while (first >= last && group_at(text, point, first) == 0) {
        first--;
    }
    while (first >= last && group_at(text, point, last) == 0) {
        last++;
    }
    put(out, first - last + 1, 2);
    put(out, first >= last ? first : 0, 2);
    put(out, sql_numeric_is_negative(x) ? SIGN_NEGATIVE : SIGN_POSITIVE, 2);
    put(out, scale, 2);
    for (int64_t weight = first; weight >= last; weight--) {
        put(out, group_at(text, point, weight), 2);
    }
    buf_deinit(&printed);
}

static void format_array(enum sql_type type, const struct sql_array *array, struct buf *out)
{
    if (type == SQL_RECORD) {
        put(out, (int64_t)array->count, 4);
    } else {
        bool has_dimension = array->count > 0 || type < SQL_ARRAY;
        put(out, has_dimension ? 1 : 0, 4);
        put(out, bytes_is_zero(bytes_of(array->nulls, array->count)) ? 0 : 1, 4);
        put(out, sql_type_oid(sql_type_element(type)), 4);
        if (has_dimension) {
            put(out, (int64_t)array->count, 4);
            put(out, array->lower, 4);
        }
    }
    for (size_t i = 0; i < array->count; i++) {
        enum sql_type item = type == SQL_RECORD ? array->types[i] : array->element;
        if (type == SQL_RECORD) {
            put(out, sql_type_oid(item), 4);
        }
        put(out, -1, 4);
        if (array->nulls[i] == 0) {
            size_t start = out->size;
            sql_binary_format(item, array->values[i], out);
            store(out->data + start - 4, out->size - start, 4);
        }
    }
}

static int64_t micros_of(int64_t code)
{
    if (!sql_time_is_finite(code)) {
        return code;
    }
    if (code >= 0 && code < SQL_TIME_EXACT) {
        return (code / 1000) - EPOCH_MICROS;
    }
    return (int64_t)sql_floor_divide(sql_time_nanos(code), 1000) - EPOCH_MICROS;
}

static void format_integer(enum sql_type type, int64_t value, struct buf *out)
{
    if (type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ) {
        value = micros_of(value);
    } else if (type == SQL_TIME) {
        value /= 1000;
    } else if (type == SQL_DATE) {
        int32_t infinity = value < 0 ? INT32_MIN : INT32_MAX;
        value = sql_time_is_finite(value) ? value - EPOCH_DAYS : infinity;
    }
    put(out, value, (size_t)sql_type_size(type));
}

static void format_real(enum sql_type type, double real, struct buf *out)
{
    if (type == SQL_FLOAT4) {
        float single = (float)real;
        int32_t bits;
        memcpy(&bits, &single, sizeof bits);
        put(out, bits, sizeof bits);
    } else {
        int64_t bits;
        memcpy(&bits, &real, sizeof bits);
        put(out, bits, sizeof bits);
    }
}

static void format_text(enum sql_type type, union sql_value value, struct buf *out)
{
    if (type == SQL_INET || type == SQL_CIDR) {
        sql_inet_encode(type, sql_inet_of(value), out);
        return;
    }
    if (type == SQL_JSONB) {
        buf_put_u8(out, JSONB_VERSION);
    } else if (type == SQL_CHAR && value.text->size == 0) {
        buf_put_u8(out, 0);
    } else if (type == SQL_CHAR && value.text->size == 4) { /* an octal escape */
        const uint8_t *digits = value.text->data + 1;
        buf_put_u8(out, (uint8_t)((digits[0] & 3) << 6 | (digits[1] & 7) << 3 | (digits[2] & 7)));
        return;
    }
    buf_put_bytes(out, *value.text);
}

void sql_binary_format(enum sql_type type, union sql_value value, struct buf *out)
{
    switch (sql_type_storage(type)) {
    case SQL_AS_INTEGER:
        format_integer(type, value.integer, out);
        break;
    case SQL_AS_REAL:
        format_real(type, value.real, out);
        break;
    case SQL_AS_TEXT:
        format_text(type, value, out);
        break;
    case SQL_AS_NUMERIC:
        format_numeric(value.numeric, out);
        break;
    case SQL_AS_INTERVAL:
        put(out, value.interval->micros, 8);
        put(out, value.interval->days, 4);
        put(out, value.interval->months, 4);
        break;
    case SQL_AS_ARRAY:
        format_array(type, value.array, out);
        break;
    }
}

/* --- input --- */

bool sql_check_encoding(struct sql_context *c, struct bytes text)
{
    if (text.size == 0 || (utf8_is_valid(text) && memchr(text.data, 0, text.size) == NULL)) {
        return true;
    }
    while (text.data[0] != 0 && utf8_size(text) > 0) {
        size_t size = utf8_size(text);
        text = bytes_of(text.data + size, text.size - size);
    }
    return sql_fail(c, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                    "invalid byte sequence for encoding \"UTF8\": 0x%02x", text.data[0]);
}

static bool malformed(struct sql_context *c, enum sql_type type)
{
    return sql_fail(c, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                    "incorrect binary data format for type %s", sql_type_name(type));
}

/* Prints the validated base-10,000 digits of a finite numeric, truncated to 'scale' decimals. */
static void print_groups(struct cursor digits, int weight, size_t scale, struct buf *text)
{
    size_t point = 0;
    for (int at = weight > 0 ? weight : 0; point == 0 || text->size < point + scale; at--) {
        uint64_t group = at <= weight && digits.size > 0 ? take_unsigned(&digits, 2) : 0;
        buf_printf(text, "%04u", (unsigned)group);
        if (at == 0) {
            buf_put_u8(text, '.');
            point = text->size;
        }
    }
    text->size = point + scale;
}

static bool input_numeric(struct sql_arena *a, struct cursor *in, union sql_value *out)
{
    size_t count = take_unsigned(in, 2);
    int weight = (int16_t)take_unsigned(in, 2);
    uint64_t sign = take_unsigned(in, 2);
    size_t scale = take_unsigned(in, 2);
    struct cursor digits = cursor_of(cursor_take(in, 2 * count));
    for (struct cursor check = digits; check.size > 0;) {
        in->bad |= take_unsigned(&check, 2) >= GROUP_BASE;
    }
    const char *special = sign == SIGN_NAN              ? "NaN"
                          : sign == SIGN_INFINITY       ? "Infinity"
                          : sign == SIGN_MINUS_INFINITY ? "-Infinity"
                                                        : NULL;
    if (in->bad || (special == NULL && sign != SIGN_POSITIVE && sign != SIGN_NEGATIVE)) {
        return malformed(a->context, SQL_NUMERIC);
    }
    struct buf text = {0};
    if (special != NULL) {
        buf_put_bytes(&text, bytes_str(special));
    } else {
        buf_put_u8(&text, sign == SIGN_NEGATIVE ? '-' : '+');
        print_groups(digits, weight, scale, &text);
    }
    out->numeric = sql_numeric_parse(a, buf_bytes(&text));
    buf_deinit(&text);
    return !sql_failed(a->context);
}

static bool input_array(struct sql_arena *a, enum sql_type type, struct cursor *in,
                        union sql_value *out)
{
    struct sql_context *c = a->context;
    if (type == SQL_RECORD) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "input of type record is not supported");
    }
    enum sql_type element = sql_type_element(type);
    int32_t dimensions = take_int32(in);
    (void)take_int32(in);
    uint32_t oid = (uint32_t)take_int32(in);
    if (!in->bad && dimensions > 1) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "an array of several dimensions is not supported");
    }
    int32_t count = dimensions == 1 ? take_int32(in) : 0;
    int32_t lower = dimensions == 1 ? take_int32(in) : 1;
    if (in->bad || dimensions < 0 || count < 0 || (size_t)count > in->size / 4 ||
        lower > INT32_MAX - count) {
        return malformed(c, type);
    }
    if (oid != sql_type_oid(element)) {
        return sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                        "binary data has array element type %u instead of %u (%s)", oid,
                        sql_type_oid(element), sql_type_name(element));
    }
    if (!sql_check_size(c, (uint64_t)count * sizeof *out)) {
        return false;
    }
    struct sql_array *array = sql_array_new(a, element, (size_t)count);
    array->lower = lower;
    out->array = array;
    for (size_t i = 0; i < array->count && !in->bad && !sql_failed(c); i++) {
        int32_t size = take_int32(in);
        if (size == -1) {
            array->nulls[i] = 1;
        } else {
            (void)sql_binary_input(a, element, cursor_take(in, (uint32_t)size), &array->values[i]);
        }
    }
    return !sql_failed(c);
}

static int64_t input_integer(struct sql_context *c, enum sql_type type, struct cursor *in)
{
    uint64_t bits = take_unsigned(in, (size_t)sql_type_size(type));
    int64_t value = (int64_t)bits;
    if (type == SQL_BOOL) {
        return bits != 0 ? 1 : 0;
    }
    if (type == SQL_INT2 || type == SQL_INT4) {
        return type == SQL_INT2 ? (int16_t)bits : (int32_t)bits;
    }
    if (type == SQL_DATE && ((int32_t)bits == INT32_MIN || (int32_t)bits == INT32_MAX)) {
        return (int32_t)bits < 0 ? INT64_MIN : INT64_MAX;
    }
    if (type == SQL_DATE) {
        return sql_date_make(c, (int32_t)bits + EPOCH_DAYS);
    }
    if (type == SQL_LSN && value < 0) {
        sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "pg_lsn out of range");
    }
    if (type == SQL_TIME) {
        bool in_range = bits <= SQL_DAY / 1000 ||
                        sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "time out of range");
        return in_range ? value * 1000 : 0;
    }
    if ((type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ) && sql_time_is_finite(value)) {
        return sql_time_make(c, ((sql_wide)value + EPOCH_MICROS) * 1000);
    }
    return value;
}

static double input_real(enum sql_type type, struct cursor *in)
{
    if (type == SQL_FLOAT4) {
        int32_t bits = take_int32(in);
        float single;
        memcpy(&single, &bits, sizeof single);
        return single;
    }
    uint64_t bits = take_unsigned(in, sizeof bits);
    double real;
    memcpy(&real, &bits, sizeof real);
    return real;
}

static bool input_text(struct sql_arena *a, enum sql_type type, struct bytes data,
                       union sql_value *out)
{
    if (sql_type_is_bytes(type) || type == SQL_UUID) {
        *out = sql_text(a, data);
        return type != SQL_UUID || data.size == SQL_UUID_SIZE || malformed(a->context, type);
    }
    if (type == SQL_INET || type == SQL_CIDR) {
        struct sql_inet inet;
        if (!sql_inet_decode(type, data, &inet)) {
            return malformed(a->context, type);
        }
        *out = sql_inet_value(a, inet);
        return true;
    }
    if (type == SQL_JSONB) {
        if (data.size == 0 || data.data[0] != JSONB_VERSION) {
            return malformed(a->context, type);
        }
        data = bytes_of(data.data + 1, data.size - 1);
    }
    if (type == SQL_CHAR && data.size == 1) {
        return sql_input(a, type, data, out);
    }
    return sql_check_encoding(a->context, data) && sql_input(a, type, data, out);
}

static union sql_value input_interval(struct sql_arena *a, struct cursor *in)
{
    int64_t micros = (int64_t)take_unsigned(in, 8);
    int32_t days = take_int32(in);
    int32_t months = take_int32(in);
    return sql_interval_value(a,
                              sql_interval_make(a->context, months, days, (sql_wide)micros * 1000));
}

bool sql_binary_input(struct sql_arena *a, enum sql_type type, struct bytes data,
                      union sql_value *out)
{
    if (data.data == NULL) {
        data = bytes_str("");
    }
    struct cursor in = cursor_of(data);
    switch (sql_type_storage(type)) {
    case SQL_AS_TEXT:
        return input_text(a, type, data, out);
    case SQL_AS_INTEGER:
        out->integer = input_integer(a->context, type, &in);
        break;
    case SQL_AS_REAL:
        out->real = input_real(type, &in);
        break;
    case SQL_AS_NUMERIC:
        (void)input_numeric(a, &in, out);
        break;
    case SQL_AS_INTERVAL:
        *out = input_interval(a, &in);
        break;
    case SQL_AS_ARRAY:
        (void)input_array(a, type, &in, out);
        break;
    }
    return !sql_failed(a->context) && (cursor_done(&in) || malformed(a->context, type));
}
