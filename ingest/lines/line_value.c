/* SPDX-License-Identifier: Apache-2.0 */
/* Converts line protocol values and timestamps to the types and precision of a table. */
#include "ingest/lines/line_value.h"

#include <float.h>
#include <math.h>

#include "base/check.h"
#include "base/utf8.h"

enum value_type line_value_type(enum line_type type)
{
    switch (type) {
    case LINE_FLOAT:
        return VALUE_DOUBLE;
    case LINE_INTEGER:
        return VALUE_INT64;
    case LINE_UNSIGNED:
        return VALUE_UINT64;
    case LINE_BOOL:
        return VALUE_BOOL;
    case LINE_STRING:
        return VALUE_STRING;
    }
    PANIC("line type %d", (int)type);
}

static bool is_whole(const struct line_field *f)
{
    return f->type == LINE_INTEGER || f->type == LINE_UNSIGNED;
}

static enum err_code out_of_range(enum value_type type, struct err *e)
{
    return err_set(e, ERR_RANGE, "it is outside the range of the column's type, %s",
                   value_type_name(type));
}

static enum err_code convert_float(struct line_field *f, struct err *e)
{
    double wide = 0;
    memcpy(&wide, &f->word, sizeof wide);
    float narrow = (float)wide;
    if (isinf(narrow)) {
        return out_of_range(VALUE_FLOAT, e);
    }
    uint32_t bits = 0;
    memcpy(&bits, &narrow, sizeof bits);
    f->word = bits;
    return ERR_OK;
}

/* The significant bits of the integer must fit in the type's significand. */
static enum err_code convert_whole(enum value_type type, struct line_field *f, struct err *e)
{
    bool is_negative = f->type == LINE_INTEGER && f->word > INT64_MAX;
    uint64_t magnitude = is_negative ? 0 - f->word : f->word;
    uint64_t significand = magnitude == 0 ? 0 : magnitude >> __builtin_ctzll(magnitude);
    if (significand >> (type == VALUE_FLOAT ? FLT_MANT_DIG : DBL_MANT_DIG) != 0) {
        return err_set(e, ERR_RANGE, "the column's type, %s, cannot hold this integer exactly",
                       value_type_name(type));
    }
    double real = is_negative ? -(double)magnitude : (double)magnitude;
    memcpy(&f->word, &real, sizeof real);
    return type == VALUE_FLOAT ? convert_float(f, e) : ERR_OK;
}

static enum err_code check_text(enum value_type type, uint32_t size_max, struct bytes text,
                                struct err *e)
{
    if (text.size > size_max) {
        return err_set(e, ERR_RANGE, "it has %zu bytes, at most %u are allowed", text.size,
                       size_max);
    }
    return value_kind(type) == VALUE_KIND_BYTES || utf8_is_valid(text)
               ? ERR_OK
               : err_set(e, ERR_INVALID, UTF8_REFUSAL);
}

bool line_value_matches(enum value_type type, const struct line_field *f)
{
    switch (value_kind(type)) {
    case VALUE_KIND_REAL:
        return f->type == LINE_FLOAT || is_whole(f);
    case VALUE_KIND_TIME:
    case VALUE_KIND_SIGNED:
    case VALUE_KIND_UNSIGNED:
        return is_whole(f);
    case VALUE_KIND_BOOL:
        return f->type == LINE_BOOL;
    case VALUE_KIND_TEXT:
    case VALUE_KIND_BYTES:
        return f->type == LINE_STRING;
    case VALUE_KIND_NONE:
        break;
    }
    PANIC("value type %d", (int)type);
}

enum err_code line_value_convert(enum value_type type, uint32_t size_max, struct line_field *f,
                                 struct err *e)
{
    if (!line_value_matches(type, f)) {
        return err_set(e, ERR_INVALID, "it is %s %s, but the column's type is %s",
                       is_whole(f) ? "an" : "a", line_type_name(f->type), value_type_name(type));
    }
    if (f->type == LINE_STRING) {
        return check_text(type, size_max, f->text, e);
    }
    if (value_is_real(type) && is_whole(f)) {
        return convert_whole(type, f, e);
    }
    if (type == VALUE_FLOAT) {
        return convert_float(f, e);
    }
    /* A word with its top bit set would change its value when converted between signed and
     * unsigned. */
    bool sign_differs = (f->type == LINE_UNSIGNED) != value_is_unsigned(type);
    return (sign_differs && f->word > INT64_MAX) || !value_word_is_valid(type, f->word)
               ? out_of_range(type, e)
               : ERR_OK;
}

int64_t line_value_unit(uint32_t precision)
{
    return precision == 9 ? 1 : precision == 6 ? 1000 : 1000000;
}

int64_t line_value_guess_ns(int64_t time)
{
    const int64_t microseconds_end = INT64_C(5000000000000000);
    for (int i = 0; i < 3 && time > -microseconds_end && time < microseconds_end; i++) {
        time *= 1000;
    }
    return time;
}

enum err_code line_value_time(int64_t time, int64_t unit_ns, int64_t table_unit_ns, int64_t *out,
                              struct err *e)
{
    if (unit_ns == table_unit_ns) { /* the usual case needs no division */
        *out = time;
        return ERR_OK;
    }
    if (unit_ns > table_unit_ns) {
        return __builtin_mul_overflow(time, unit_ns / table_unit_ns, out)
                   ? err_set(e, ERR_RANGE, "the time is out of range")
                   : ERR_OK;
    }
    int64_t count = table_unit_ns / unit_ns;
    *out = time / count;
    return time % count == 0
               ? ERR_OK
               : err_set(e, ERR_INVALID, "the time has more digits than the table's precision");
}
