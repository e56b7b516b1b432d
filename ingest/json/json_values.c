/* SPDX-License-Identifier: Apache-2.0 */
/* Converts a JSON value for its column. A value of the wrong type is passed on as it is, so that
 * the writer rejects it with the same message as for line protocol. */
#include <float.h>
#include <math.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "base/text/json_reader.h"
#include "base/text/utc_text.h"
#include "ingest/json/json_parts.h"
#include "proto/number_text.h"

enum {
    SHOWN_SIZE_MAX = 40,
    SHIFT_MAX = 30, /* the largest exponent that is expanded into digits */
    NANOSECOND_DIGITS = 9,
};

/* A double represents every integer up to this exactly. */
#define EXACT_MAX (UINT64_C(1) << DBL_MANT_DIG)

static int shown(struct bytes text)
{
    return (int)(text.size < SHOWN_SIZE_MAX ? text.size : SHOWN_SIZE_MAX);
}

/* --- texts --- */

enum err_code json_values_unquote(struct bytes string, struct buf *out, struct err *e)
{
    enum json_fault fault = json_reader_unquote(string, out);
    return fault == JSON_FINE ? ERR_OK
                              : err_set(e, ERR_INVALID, "it has %s, which no text can hold",
                                        fault == JSON_ZERO ? "\\u0000" : "half a surrogate pair");
}

static void put_compact(struct bytes json, struct buf *out)
{
    bool in_string = false;
    for (size_t i = 0; i < json.size; i++) {
        uint8_t c = json.data[i];
        if (in_string || !ascii_is_space(c)) {
            buf_put_u8(out, c);
        }
        if (c == '\\') {
            buf_put_u8(out, json.data[++i]);
        }
        in_string ^= c == '"';
    }
}

enum err_code json_values_text(struct json_values *v, const struct json_member *m,
                               struct bytes *out, struct err *e)
{
    if (m->kind < JSON_KIND_ESCAPED) {
        *out = json_kind_is_string(m->kind) ? bytes_of(m->value.data + 1, m->value.size - 2)
                                            : m->value;
        return ERR_OK;
    }
    buf_reset(&v->scratch);
    enum err_code code = ERR_OK;
    if (m->kind == JSON_KIND_ESCAPED) {
        code = json_values_unquote(m->value, &v->scratch, e);
    } else {
        put_compact(m->value, &v->scratch);
    }
    *out = arena_copy(&v->arena, buf_bytes(&v->scratch));
    return code;
}

/* Converts a JSON array to a SQL array literal. A nested object or array becomes its JSON text. */
static enum err_code put_array(struct json_values *v, struct bytes array, struct bytes *out,
                               struct err *e)
{
    struct json_members members = {.text = array};
    struct buf literal = {0};
    enum err_code code = ERR_OK;
    buf_put_u8(&literal, '{');
    while (code == ERR_OK && json_reader_next(&members)) {
        buf_put_bytes(&literal, bytes_str(literal.size > 1 ? "," : ""));
        buf_reset(&v->scratch);
        if (members.value.data[0] == 'n') {
            buf_put_bytes(&literal, bytes_str("NULL"));
            continue;
        }
        if (members.value.data[0] == '"') {
            code = json_values_unquote(members.value, &v->scratch, e);
        } else {
            put_compact(members.value, &v->scratch);
        }
        buf_put_u8(&literal, '"');
        for (size_t i = 0; i < v->scratch.size; i++) {
            if (v->scratch.data[i] == '"' || v->scratch.data[i] == '\\') {
                buf_put_u8(&literal, '\\');
            }
            buf_put_u8(&literal, v->scratch.data[i]);
        }
        buf_put_u8(&literal, '"');
    }
    buf_put_u8(&literal, '}');
    *out = arena_copy(&v->arena, buf_bytes(&literal));
    buf_deinit(&literal);
    return code;
}

/* --- numbers --- */

static size_t find_exponent(struct bytes number)
{
    size_t at = 0;
    while (at < number.size && (number.data[at] | 0x20) != 'e') {
        at++;
    }
    return at;
}

static struct bytes whole_part(struct bytes number)
{
    const uint8_t *point = memchr(number.data, '.', number.size);
    return point == NULL ? number : bytes_of(number.data, (size_t)(point - number.data));
}

static void put_zeros(struct buf *text, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_put_u8(text, '0');
    }
}

struct bytes json_values_write_out(struct json_values *v, struct bytes number)
{
    size_t end = find_exponent(number);
    struct bytes exponent = bytes_of(number.data + end, number.size - end);
    bool shifts_left = exponent.size > 0 && exponent.data[1] == '-';
    while (exponent.size > 0 && !ascii_is_digit(exponent.data[0])) {
        exponent = bytes_of(exponent.data + 1, exponent.size - 1);
    }
    uint64_t shift = 0;
    if (exponent.size > 0 && !digits_read(exponent, SHIFT_MAX, &shift)) {
        return number;
    }
    size_t sign_size = number.data[0] == '-' ? 1 : 0;
    size_t point = whole_part(bytes_of(number.data, end)).size;
    size_t fraction = point < end ? point + 1 : end;
    struct buf *text = &v->scratch;
    buf_reset(text);
    buf_put(text, number.data, sign_size);
    put_zeros(text, shifts_left ? (size_t)shift : 0);
    buf_put(text, number.data + sign_size, point - sign_size);
    buf_put(text, number.data + fraction, end - fraction);
    put_zeros(text, (size_t)shift + 1);
    point += shifts_left ? 0 : (size_t)shift;
    memmove(text->data + point + 1, text->data + point, text->size - point - 1);
    text->data[point] = '.';
    while (text->size > point && (text->size == point + 1 || text->data[text->size - 1] == '0')) {
        text->size--;
    }
    return arena_copy(&v->arena, buf_bytes(text));
}

bool json_values_as_number(struct json_values *v, struct bytes *text, enum json_kind *kind)
{
    if (text->size == 0 || json_stream_is_number(*text, kind)) {
        return text->size > 0;
    }
    const uint8_t *at = text->data + (text->data[0] == '+' || text->data[0] == '-' ? 1 : 0);
    const uint8_t *end = text->data + text->size;
    while (end - at > 1 && at[0] == '0' && ascii_is_digit(at[1])) {
        at++;
    }
    if (at == end || (*at != '.' && !ascii_is_digit(*at))) {
        return false;
    }
    buf_reset(&v->scratch);
    buf_printf(&v->scratch, "%s%s", text->data[0] == '-' ? "-" : "", *at == '.' ? "0" : "");
    buf_put(&v->scratch, at, (size_t)(end - at));
    if (*at != '.' && end[-1] == '.') {
        buf_put_u8(&v->scratch, '0');
    }
    if (!json_stream_is_number(buf_bytes(&v->scratch), kind)) {
        return false;
    }
    *text = arena_copy(&v->arena, buf_bytes(&v->scratch));
    return true;
}

static void set_real(struct sql_record_value *out, double real)
{
    out->type = SQL_RECORD_FLOAT;
    memcpy(&out->word, &real, sizeof real);
}

/* Converts a JSON integer. A new column becomes double, so that later values may have fractions. It
 * becomes an integer column only if a double might not hold the value exactly. */
static enum err_code convert_whole(struct bytes text, enum json_target target,
                                   struct sql_record_value *out, struct err *e)
{
    bool is_negative = text.data[0] == '-';
    struct bytes digits = is_negative ? bytes_of(text.data + 1, text.size - 1) : text;
    uint64_t size = 0;
    if (!digits_read(digits, is_negative ? (uint64_t)INT64_MAX + 1 : UINT64_MAX, &size)) {
        return err_set(e, ERR_RANGE,
                       "the integer %.*s does not fit in 64 bits: send it as a string, or use a "
                       "numeric column",
                       shown(text), (const char *)text.data);
    }
    if (size <= EXACT_MAX && (target == JSON_TO_DOUBLE || target == JSON_TO_NEW)) {
        set_real(out, is_negative ? -(double)(int64_t)size : (double)(int64_t)size);
        return ERR_OK;
    }
    out->type = is_negative || size <= INT64_MAX ? SQL_RECORD_INTEGER : SQL_RECORD_UNSIGNED;
    out->word = is_negative ? 0 - size : size;
    return ERR_OK;
}

static enum err_code convert_fraction(struct json_values *v, struct bytes text,
                                      enum json_target target, struct sql_record_value *out,
                                      struct err *e)
{
    if (target == JSON_TO_INTEGER) {
        struct bytes plain = json_values_write_out(v, text);
        if (whole_part(plain).size == plain.size && find_exponent(plain) == plain.size) {
            return convert_whole(plain, target, out, e);
        }
        return err_set(e, ERR_INVALID,
                       "%.*s does not fit in a column of integers: change its type to double "
                       "precision with ALTER TABLE",
                       shown(text), (const char *)text.data);
    }
    struct number n = number_read(text);
    out->type = SQL_RECORD_FLOAT;
    out->word = n.word;
    return n.type == NUMBER_FLOAT ? ERR_OK
                                  : err_set(e, ERR_RANGE, "%.*s is outside the range of a double",
                                            shown(text), (const char *)text.data);
}

/* --- times --- */

/* Converts a value for a timestamp column, rounded as by INSERT. A table written through SQL
 * accepts more string formats than a plain table, and resolves a time in a clock change to the
 * later instant. */
static enum err_code convert_instant(struct json_values *v, const struct json_member *m,
                                     struct sql_record_value *out, struct err *e)
{
    int64_t time_ns = 0;
    /* SQL reads 03/04/2026 with the month first, so the next record must not get the other order. */
    enum time_kind named = v->date_format.kind;
    v->date_format.kind = named == TIME_AUTO && v->unit_ns == 0 ? TIME_RFC3339 : named;
    enum err_code code = json_times_read(v, m, &time_ns, e);
    v->date_format.kind = named;
    if (code == ERR_STATE && v->options.always_refuses) {
        return ERR_INVALID;
    }
    if (code != ERR_OK && (code != ERR_STATE || v->unit_ns != 0)) {
        out->type = SQL_RECORD_STRING;
        return v->unit_ns == 0 && json_kind_is_string(m->kind) && !json_times_have_format(v)
                   ? json_values_text(v, m, &out->text, e)
                   : ERR_INVALID;
    }
    if (v->unit_ns != 0) {
        bool rounds_up = 2 * calendar_floor_rest(time_ns, v->unit_ns) >= v->unit_ns;
        out->type = SQL_RECORD_INTEGER;
        out->word = (uint64_t)(calendar_floor_div(time_ns, v->unit_ns) + (rounds_up ? 1 : 0));
        return ERR_OK;
    }
    char text[UTC_TEXT_SIZE];
    out->type = SQL_RECORD_STRING;
    out->text = arena_copy(&v->arena, bytes_str(utc_text_print(time_ns, NANOSECOND_DIGITS, text)));
    return ERR_OK;
}

/* --- values --- */

/* Converts a value for a numeric, boolean or new column. */
static enum err_code convert_scalar(struct json_values *v, const struct json_member *m,
                                    enum json_target target, struct sql_record_value *out,
                                    struct err *e)
{
    struct bytes text = m->value;
    enum json_kind kind = m->kind;
    if (kind == JSON_KIND_BOOL) {
        out->type = SQL_RECORD_BOOL;
        out->word = text.data[0] == 't' ? 1 : 0;
        return ERR_OK;
    }
    if (!json_kind_is_number(kind)) {
        enum err_code code = json_values_text(v, m, &text, e);
        if (code != ERR_OK || target == JSON_TO_NEW || target == JSON_TO_BOOL ||
            !json_values_as_number(v, &text, &kind)) {
            out->type = SQL_RECORD_STRING;
            out->text = text;
            return code;
        }
    }
    return kind == JSON_KIND_WHOLE ? convert_whole(text, target, out, e)
                                   : convert_fraction(v, text, target, out, e);
}

enum err_code json_values_convert(struct json_values *v, const struct json_member *m,
                                  enum json_target target, struct sql_record_value *out,
                                  struct err *e)
{
    out->type = SQL_RECORD_STRING;
    switch (target) {
    case JSON_TO_NEW:
    case JSON_TO_DOUBLE:
    case JSON_TO_FLOAT:
    case JSON_TO_INTEGER:
    case JSON_TO_BOOL:
        return convert_scalar(v, m, target, out, e);
    case JSON_TO_INSTANT:
        return convert_instant(v, m, out, e);
    case JSON_TO_DATE:
        if (json_times_have_format(v)) {
            return json_times_read_day(v, m, &out->text, e);
        }
        return json_kind_is_number(m->kind) ? convert_instant(v, m, out, e)
                                            : json_values_text(v, m, &out->text, e);
    case JSON_TO_JSON:
        out->text = m->value;
        return ERR_OK;
    case JSON_TO_ARRAY:
        return m->kind == JSON_KIND_ARRAY ? put_array(v, m->value, &out->text, e)
                                          : json_values_text(v, m, &out->text, e);
    case JSON_TO_NUMERIC:
    case JSON_TO_TEXT:
        return json_values_text(v, m, &out->text, e);
    }
    PANIC("JSON target %d", (int)target);
}
