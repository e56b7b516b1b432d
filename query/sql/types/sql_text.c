/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and prints SQL values in PostgreSQL's text format, including arrays and the output of
 * records. */
#include "sql/types/sql_text.h"

#include <math.h>
#include <stdlib.h>

#include "base/lsn.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/quote.h"
#include "proto/number_text.h"
#include "sql/core/sql_guard.h"
#include "sql/types/sql_inet.h"
#include "sql/types/sql_json.h"
#include "sql/types/sql_jsonb.h"
#include "sql/types/sql_time.h"
#include "sql/types/sql_uuid.h"

enum { TID_OFFSET_BITS = 16 };

static bool invalid(struct sql_context *c, enum sql_type type, struct bytes text)
{
    return sql_fail(c, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                    "invalid input syntax for type %s: \"%.*s\"", sql_type_name(type),
                    (int)text.size, (const char *)text.data);
}

static bool out_of_range(struct sql_context *c, enum sql_type type, struct bytes text)
{
    return sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                    "value \"%.*s\" is out of range for type %s", (int)text.size,
                    (const char *)text.data, sql_type_name(type));
}

static bool fits(enum sql_type type, int64_t value)
{
    if (type == SQL_INT2 || type == SQL_INT4) {
        return value == (type == SQL_INT2 ? (int16_t)value : (int32_t)value);
    }
    return type == SQL_INT8 || (value >= 0 && value <= UINT32_MAX);
}

bool sql_check_integer(struct sql_context *c, enum sql_type type, int64_t value)
{
    return fits(type, value) ||
           sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range", sql_type_name(type));
}

static bool input_integer(struct sql_context *c, enum sql_type type, struct bytes text,
                          int64_t *out)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    size_t at = negative || (text.size > 0 && text.data[0] == '+') ? 1 : 0;
    bool overflow = false;
    if (at == text.size) {
        return invalid(c, type, text);
    }
    for (*out = 0; at < text.size; at++) {
        int digit = text.data[at] - '0';
        if (digit < 0 || digit > 9) {
            return invalid(c, type, text);
        }
        overflow |= __builtin_mul_overflow(*out, 10, out);
        overflow |= __builtin_add_overflow(*out, negative ? -digit : digit, out);
    }
    return (!overflow && fits(type, *out)) || out_of_range(c, type, text);
}

static bool input_real(struct sql_arena *a, enum sql_type type, struct bytes text, double *out)
{
    struct number n = type == SQL_FLOAT8 ? number_read(text) : (struct number){NUMBER_NONE, 0, 0};
    /* A zero result takes the slow path if the text is long enough to be an underflow, which is an
     * error. */
    if (n.type == NUMBER_FLOAT && n.size == text.size &&
        (n.word << 1 != 0 || text.size < strlen("1e-999"))) {
        memcpy(out, &n.word, sizeof *out);
        return true;
    }
    const char *copy = sql_string(a, text);
    char *end = NULL;
    *out = type == SQL_FLOAT4 ? strtof(copy, &end) : strtod(copy, &end);
    if (end == copy || *end != 0) {
        return invalid(a->context, type, text);
    }
    bool has_digit = strcspn(copy, "123456789") < strcspn(copy, "eE");
    return !has_digit || isnan(*out) || (*out != 0 && !isinf(*out)) ||
           out_of_range(a->context, type, text);
}

static bool input_bool(struct sql_context *c, struct bytes text, int64_t *out)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on", "0", "1"};
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        size_t size_min = words[i][0] == 'o' ? 2 : 1;
        if (text.size >= size_min && text.size <= strlen(words[i]) &&
            ascii_equal(text, bytes_of(words[i], text.size))) {
            *out = (int64_t)(i % 2);
            return true;
        }
    }
    return invalid(c, SQL_BOOL, text);
}

static bool decode_hex(struct sql_context *c, struct bytes text, uint8_t *data, size_t *size)
{
    for (size_t i = 2; i < text.size; i++) {
        if (ascii_is_space(text.data[i])) {
            continue;
        }
        int high = bytes_hex_digit(text.data[i++]);
        int low = i < text.size ? bytes_hex_digit(text.data[i]) : -1;
        if (high < 0 || low < 0) {
            return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "invalid hexadecimal data for type bytea");
        }
        data[(*size)++] = (uint8_t)((high * 16) + low);
    }
    return true;
}

static bool decode_escapes(struct sql_context *c, struct bytes text, uint8_t *data, size_t *size)
{
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t *at = text.data + i;
        if (at[0] != '\\' || (i + 1 < text.size && at[1] == '\\')) {
            data[(*size)++] = at[0];
            i += at[0] == '\\' ? 1 : 0;
        } else if (i + 3 < text.size && (at[1] & 0xfc) == '0' && (at[2] & 0xf8) == '0' &&
                   (at[3] & 0xf8) == '0') {
            data[(*size)++] = (uint8_t)((at[1] & 7) << 6 | (at[2] & 7) << 3 | (at[3] & 7));
            i += 3;
        } else {
            return invalid(c, SQL_BYTEA, text);
        }
    }
    return true;
}

static bool input_uuid(struct sql_arena *a, struct bytes text, union sql_value *out)
{
    uint8_t uuid[SQL_UUID_SIZE];
    if (!sql_uuid_parse(text, uuid)) {
        return invalid(a->context, SQL_UUID, text);
    }
    *out = sql_text(a, bytes_of(uuid, sizeof uuid));
    return true;
}

static bool input_inet(struct sql_arena *a, enum sql_type type, struct bytes text,
                       union sql_value *out)
{
    struct sql_inet inet;
    if (sql_inet_parse(type, text, &inet)) {
        *out = sql_inet_value(a, inet);
        return true;
    }
    invalid(a->context, type, text);
    if (sql_inet_parse(SQL_INET, text, &inet)) {
        sql_hint(a->context, "A cidr has only zeros after its prefix. Use inet or network().");
    }
    return false;
}

/* A "char" above 127 is not valid UTF-8, so its value is its octal escape, as it is printed. */
static union sql_value input_char(struct sql_arena *a, struct bytes text)
{
    uint8_t code = text.size > 0 ? text.data[0] : 0;
    if (text.size == 4 && code == '\\' && (text.data[1] & ~3) == '0' &&
        (text.data[2] & ~7) == '0' && (text.data[3] & ~7) == '0') {
        code = (uint8_t)((text.data[1] & 3) << 6 | (text.data[2] & 7) << 3 | (text.data[3] & 7));
    }
    const uint8_t escape[] = {'\\', (uint8_t)('0' + (code >> 6)), (uint8_t)('0' + (code >> 3 & 7)),
                              (uint8_t)('0' + (code & 7))};
    return sql_text(a, code > 127 ? bytes_of(escape, sizeof escape)
                                  : bytes_of(&code, code != 0 ? 1 : 0));
}

static bool input_string(struct sql_arena *a, enum sql_type type, struct bytes text,
                         union sql_value *out)
{
    if (type == SQL_JSONB) {
        return sql_jsonb_input(a, text, out);
    }
    if (type == SQL_UUID) {
        return input_uuid(a, text, out);
    }
    if (type == SQL_INET || type == SQL_CIDR) {
        return input_inet(a, type, text, out);
    }
    if (type == SQL_JSON && !sql_json_check(a->context, text)) {
        return false;
    }
    if (sql_type_is_bytes(type)) {
        uint8_t *data = sql_take(a, text.size);
        size_t size = 0;
        bool hex = text.size >= 2 && text.data[0] == '\\' && text.data[1] == 'x';
        bool ok = (hex ? decode_hex : decode_escapes)(a->context, text, data, &size);
        *out = sql_text_ref(a, bytes_of(data, size));
        return ok;
    }
    if (type == SQL_CHAR) {
        *out = input_char(a, text);
        return true;
    }
    size_t size = SQL_LIMIT_NAME_SIZE;
    if (type == SQL_NAME && text.size > size) {
        while (size > 0 && (text.data[size] & 0xc0) == 0x80) {
            size--;
        }
        text.size = size;
    }
    *out = sql_text(a, text);
    return true;
}

enum item_form { BARE, QUOTED, MALFORMED, NESTED };

static void skip_blanks(struct bytes text, size_t *at, uint8_t separator)
{
    while (*at < text.size && ascii_is_space(text.data[*at]) && text.data[*at] != separator) {
        ++*at;
    }
}

/* Reads a quoted array item, from its opening quote up to the separator. */
static enum item_form read_quoted_item(struct bytes text, size_t *at, uint8_t separator,
                                       struct buf *item)
{
    for (++*at; *at < text.size && text.data[*at] != '"'; ++*at) {
        *at += text.data[*at] == '\\' && *at + 1 < text.size ? 1 : 0;
        buf_put_u8(item, text.data[*at]);
    }
    if (*at == text.size) {
        return MALFORMED;
    }
    ++*at;
    skip_blanks(text, at, separator);
    return *at == text.size || text.data[*at] == separator ? QUOTED : MALFORMED;
}

/* Reads one item up to its separator into 'item'. Quotes must enclose the whole item. */
static enum item_form read_item(struct bytes text, size_t *at, uint8_t separator, struct buf *item)
{
    skip_blanks(text, at, 0);
    if (*at < text.size && text.data[*at] == '"') {
        return read_quoted_item(text, at, separator, item);
    }
    enum item_form form = BARE;
    size_t kept = 0;
    for (; *at < text.size && text.data[*at] != separator; ++*at) {
        uint8_t c = text.data[*at];
        bool escaped = c == '\\';
        if (escaped ? ++*at == text.size : c == '"' || c == '{' || c == '}') {
            return c == '{' && item->size == 0 ? NESTED : MALFORMED;
        }
        if (escaped) {
            form = QUOTED;
        }
        buf_put_u8(item, text.data[*at]);
        if (!ascii_is_space(c)) {
            kept = item->size;
        }
    }
    item->size = kept;
    return item->size == 0 ? MALFORMED : form;
}

static bool input_items(struct sql_arena *a, struct bytes text, uint8_t separator,
                        struct sql_array *array)
{
    struct buf item = {0};
    array->count = 0;
    for (size_t at = 0; text.size > 0 && at <= text.size && !sql_failed(a->context); at++) {
        buf_reset(&item);
        buf_reserve(&item, 1);
        enum item_form form = read_item(text, &at, separator, &item);
        size_t i = array->count++;
        if (form == NESTED) {
            sql_fail(a->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "an array of several dimensions is not supported");
        } else if (form == MALFORMED) {
            sql_fail(a->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                     "malformed array literal: item %zu is empty, or has a stray brace, quote or "
                     "backslash",
                     i + 1);
            sql_hint(a->context, "Put the whole item in double quotes.");
        } else if (form == BARE && ascii_is_word(buf_bytes(&item), "null")) {
            array->nulls[i] = 1;
        } else {
            sql_input(a, array->element, buf_bytes(&item), &array->values[i]);
        }
    }
    buf_deinit(&item);
    return !sql_failed(a->context);
}

/* Reads [lower:upper]= if the text starts with it. 'bounds' is unchanged otherwise. */
static bool take_bounds(struct sql_context *c, struct bytes *text, int64_t bounds[2])
{
    const uint8_t *start = text->data;
    const uint8_t *end = text->size > 0 && start[0] == '[' ? memchr(start, ']', text->size) : NULL;
    const uint8_t *colon = end != NULL ? memchr(start, ':', (size_t)(end - start)) : NULL;
    if (colon == NULL || end + 1 == start + text->size || end[1] != '=') {
        return true;
    }
    *text = bytes_of(end + 2, text->size - (size_t)(end + 2 - start));
    return input_integer(c, SQL_INT4, bytes_of(start + 1, (size_t)(colon - start - 1)),
                         &bounds[0]) &&
           input_integer(c, SQL_INT4, bytes_of(colon + 1, (size_t)(end - colon - 1)), &bounds[1]) &&
           ((bounds[0] <= bounds[1] && bounds[1] < INT32_MAX) ||
            sql_fail(c, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "the bounds of the array are invalid"));
}

static bool input_array(struct sql_arena *a, enum sql_type type, struct bytes text,
                        union sql_value *out)
{
    bool braces = type >= SQL_ARRAY;
    uint8_t separator = braces ? ',' : ' ';
    if (type == SQL_RECORD) {
        return sql_fail(a->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "input of type record is not supported");
    }
    int64_t bounds[2] = {braces ? 1 : 0, INT64_MIN};
    if (braces && !take_bounds(a->context, &text, bounds)) {
        return false;
    }
    if (braces && (text.size < 2 || text.data[0] != '{' || text.data[text.size - 1] != '}')) {
        return sql_fail(a->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                        "malformed array literal: \"%.*s\"", (int)text.size,
                        (const char *)text.data);
    }
    if (braces) {
        text = bytes_of(text.data + 1, text.size - 2);
    }
    text.size = ascii_trim(text, ascii_is_space).size > 0 ? text.size : 0;
    size_t count_max = 1;
    for (size_t i = 0; i < text.size; i++) {
        count_max += text.data[i] == separator ? 1 : 0;
    }
    if (!sql_check_size(a->context, count_max * sizeof *out)) {
        return false;
    }
    struct sql_array *array = sql_array_new(a, sql_type_element(type), count_max);
    array->lower = (int32_t)bounds[0];
    out->array = array;
    return input_items(a, text, separator, array) &&
           (bounds[1] == INT64_MIN || bounds[1] - bounds[0] + 1 == (int64_t)array->count ||
            sql_fail(a->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                     "malformed array literal: its bounds do not match its items"));
}

static bool input_lsn(struct sql_context *c, struct bytes text, int64_t *out)
{
    uint64_t index = 0;
    if (!lsn_parse(text, &index)) {
        return invalid(c, SQL_LSN, text);
    }
    *out = (int64_t)index;
    return index <= INT64_MAX || out_of_range(c, SQL_LSN, text);
}

/* Parses "(block,offset)". */
static bool input_tid(struct sql_context *c, struct bytes text, int64_t *out)
{
    static const int64_t limits[] = {UINT32_MAX, UINT16_MAX};
    size_t at = 0;
    *out = 0;
    for (size_t i = 0; i < SQL_COUNT(limits); i++) {
        if (at == text.size || text.data[at] != (i == 0 ? '(' : ',')) {
            return invalid(c, SQL_TID, text);
        }
        size_t start = ++at;
        int64_t number = 0;
        for (; at < text.size && ascii_is_digit(text.data[at]) && number <= limits[i]; at++) {
            number = (10 * number) + (text.data[at] - '0');
        }
        if (at == start || number > limits[i]) {
            return invalid(c, SQL_TID, text);
        }
        *out = *out << TID_OFFSET_BITS | number;
    }
    return (at + 1 == text.size && text.data[at] == ')') || invalid(c, SQL_TID, text);
}

static bool is_object_name(enum sql_type type)
{
    return type >= SQL_REGCLASS && type <= SQL_REGROLE;
}

bool sql_input(struct sql_arena *a, enum sql_type type, struct bytes text, union sql_value *out)
{
    struct sql_context *c = a->context;
    if (text.data == NULL) {
        text = bytes_str("");
    }
    enum sql_storage storage = sql_type_storage(type);
    if (storage == SQL_AS_TEXT) {
        return input_string(a, type, text, out);
    }
    text = ascii_trim(text, ascii_is_space);
    if (storage == SQL_AS_REAL) {
        return input_real(a, type, text, &out->real);
    }
    if (storage == SQL_AS_ARRAY) {
        return input_array(a, type, text, out);
    }
    if (type == SQL_BOOL) {
        return input_bool(c, text, &out->integer);
    }
    if (type == SQL_LSN) {
        return input_lsn(c, text, &out->integer);
    }
    if (type == SQL_TID) {
        return input_tid(c, text, &out->integer);
    }
    if (type == SQL_NUMERIC) {
        out->numeric = sql_numeric_parse(a, text);
    } else if (type == SQL_INTERVAL) {
        *out = sql_interval_value(a, sql_interval_parse(c, text));
    } else if (type >= SQL_DATE && type <= SQL_TIME) {
        out->integer = sql_time_parse(c, type, text);
    } else if (is_object_name(type) && (text.size == 0 || !ascii_is_digit(text.data[0]))) {
        return sql_object_find(a, type, text, &out->integer);
    } else {
        return input_integer(c, type, text, &out->integer);
    }
    return !sql_failed(c);
}

static void format_item(struct bytes item, bool in_record, struct buf *out)
{
    bool quote = item.size == 0 || (!in_record && ascii_is_word(item, "null"));
    for (size_t i = 0; i < item.size; i++) {
        sql_charge(1);
        quote |= ascii_is_space(item.data[i]) ||
                 strchr(in_record ? "(),\"\\" : "{},\"\\", item.data[i]) != NULL;
    }
    if (quote) {
        buf_put_u8(out, '"');
    }
    for (size_t i = 0; i < item.size; i++) {
        if (item.data[i] == '"' || item.data[i] == '\\') {
            buf_put_u8(out, in_record ? item.data[i] : '\\');
        }
        buf_put_u8(out, item.data[i]);
    }
    if (quote) {
        buf_put_u8(out, '"');
    }
}

static void format_array(const struct sql_context *c, enum sql_type type,
                         const struct sql_array *array, struct buf *out)
{
    bool record = type == SQL_RECORD;
    bool vector = !record && type < SQL_ARRAY;
    const char *brackets = record ? "()" : "{}";
    struct buf item = {0};
    if (type >= SQL_ARRAY && array->lower != 1 && array->count > 0) {
        buf_printf(out, "[%d:%lld]=", array->lower, (long long)array->count + array->lower - 1);
    }
    buf_put(out, brackets, vector ? 0 : 1);
    /* Nested records double their quotes at each level, so the size needs a bound. */
    for (size_t i = 0; i < array->count && item.size <= SQL_LIMIT_VALUE_SIZE; i++) {
        sql_charge(SQL_WORK_STEP);
        buf_put(out, vector ? " " : ",", i > 0 ? 1 : 0);
        if (array->nulls[i] != 0) {
            buf_put(out, "NULL", record ? 0 : 4);
            continue;
        }
        buf_reset(&item);
        sql_format(c, record ? array->types[i] : array->element, array->values[i], &item);
        format_item(buf_bytes(&item), record, out);
    }
    buf_put(out, brackets + 1, vector ? 0 : 1);
    buf_deinit(&item);
}

void sql_format(const struct sql_context *c, enum sql_type type, union sql_value value,
                struct buf *out)
{
    enum sql_storage storage = sql_type_storage(type);
    uint8_t digits[DIGITS_SIZE];
    if (storage == SQL_AS_REAL) {
        buf_put(out, digits,
                digits_of_real(value.real, type == SQL_FLOAT4, DIGITS_POSTGRES, digits));
    } else if (sql_type_is_bytes(type)) {
        quote_put_hex(out, "\\x", *value.text);
    } else if (type == SQL_UUID) {
        sql_uuid_print(value.text->data, out);
    } else if (type == SQL_INET || type == SQL_CIDR) {
        sql_inet_print(sql_inet_of(value),
                       type == SQL_CIDR ? SQL_PREFIX_ALWAYS : SQL_PREFIX_OF_NETWORK, out);
    } else if (storage == SQL_AS_TEXT) {
        buf_put_bytes(out, *value.text);
    } else if (storage == SQL_AS_ARRAY) {
        format_array(c, type, value.array, out);
    } else if (type == SQL_NUMERIC) {
        sql_numeric_print(value.numeric, out);
    } else if (type == SQL_INTERVAL) {
        sql_interval_print(c, value.interval, out);
    } else if (type == SQL_LSN) {
        char text[LSN_TEXT_SIZE];
        buf_put_bytes(out, bytes_str(lsn_print((uint64_t)value.integer, text)));
    } else if (type == SQL_TID) {
        buf_printf(out, "(%lld,%d)", (long long)(value.integer >> TID_OFFSET_BITS),
                   (uint16_t)value.integer);
    } else if (type == SQL_BOOL) {
        buf_put_u8(out, value.integer != 0 ? 't' : 'f');
    } else if (type >= SQL_DATE && type <= SQL_TIME) {
        sql_time_print(c, type, value.integer, out);
    } else if (!is_object_name(type) || !sql_object_print(c, type, value.integer, out)) {
        buf_put(out, digits, digits_of_integer(value.integer, digits));
    }
}
